package io.replog.http.response;

import io.micronaut.http.MutableHttpResponse;
import io.replog.history.ReadExecutor;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.replication.http.StreamBody;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Sends response bodies that are completely in memory: responses of other nodes, frames of the log,
 * and files of the dashboard. A long body counts towards a {@link MemoryBudget} until the client
 * has received it, unless it stays in memory anyway.
 */
@Singleton
public final class BufferedResponses {
  private final MemoryBudget memory;

  private final ReadExecutor readers;

  BufferedResponses(@Named(ReaderThreads.READERS) ReadExecutor readers, MemoryBudget memory) {
    this.memory = memory;
    this.readers = readers;
  }

  /** Returns the limit that all long bodies share, also while they arrive from another node. */
  public MemoryBudget memory() {
    return memory;
  }

  /**
   * Returns the response with the given body.
   *
   * @throws ProblemException 503, if responses to slow clients already use all allowed memory
   */
  public MutableHttpResponse<?> of(
      MutableHttpResponse<?> response, byte[] body, ClientConnection connection) {
    if (body.length <= MemoryBudget.MIN_CHUNK_BYTES) {
      return response.body(body);
    }
    Share share = memory.newShare();
    if (connection.isNode()) { // slow clients must not keep nodes from repairing their logs
      share.setUsed(body.length);
    } else {
      share.require(body.length);
    }
    return response.body(
        new StreamBody(new ChunkPublisher(body, new End(share), connection, readers, readers)));
  }

  /**
   * Returns a response with a body that stays in memory anyway, such as a file of the dashboard.
   * The client gets the body in short chunks, so the response takes no part of the memory limit.
   */
  public MutableHttpResponse<?> ofCached(
      MutableHttpResponse<?> response, byte[] body, ClientConnection connection) {
    return body.length <= MemoryBudget.MIN_CHUNK_BYTES
        ? response.body(body)
        : response.body(new StreamBody(new ChunkPublisher(new Slices(body), connection, readers)));
  }

  /** Copies a cached body in chunks of 16 KiB. */
  private static final class Slices implements ChunkSource {
    private final byte[] body;
    private int position;

    Slices(byte[] body) {
      this.body = body;
    }

    @Override
    public byte @Nullable [] next() {
      int from = position;
      position = Math.min(body.length, from + MemoryBudget.MIN_CHUNK_BYTES);
      return from == position ? null : Arrays.copyOfRange(body, from, position);
    }
  }

  /** Has no chunks, and releases the memory of the body when the client has received it. */
  private record End(Share memory) implements ChunkSource {
    @Override
    public byte @Nullable [] next() {
      return null;
    }

    @Override
    public void closed() {
      memory.close();
    }
  }
}
