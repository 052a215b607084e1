package io.replog.http.read;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MutableHttpResponse;
import io.replog.history.LogTruncatedException;
import io.replog.history.ReadExecutor;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.http.response.ReaderThreads;
import io.replog.replication.http.StreamBody;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends the lists of entries that controllers return: short lists in one piece, long lists as a
 * stream.
 */
@Singleton
public final class ListResponses {
  private final ReadExecutor readers;
  private final ReadExecutor longReaders;
  private final BufferedResponses buffered;
  private final ReadableLog log;

  ListResponses(
      @Named(ReaderThreads.READERS) ReadExecutor readers,
      @Named(ReaderThreads.LONG_READERS) ReadExecutor longReaders,
      BufferedResponses buffered,
      ReadableLog log) {
    this.readers = readers;
    this.longReaders = longReaders;
    this.buffered = buffered;
    this.log = log;
  }

  /**
   * Returns the response with the list as its body. The first chunk is read before the headers are
   * sent, so that a log that was truncated or trimmed still becomes an error status. A frame above
   * 128 KiB is read later, so its errors close the connection.
   */
  public CompletableFuture<MutableHttpResponse<?>> of(
      MutableHttpResponse<?> response,
      ClientConnection connection,
      Function<Share, EntryListSource> list) {
    EntryListSource chunks = list.apply(buffered.memory().newShare());
    uncached(response);
    chunks.allowLongReads(false);
    if (connection.acceptsGzip()) {
      chunks.compress();
      response.header("Content-Encoding", "gzip").header("Vary", "Accept-Encoding");
    }
    return connection
        .supply(readers.forData(chunks.readsOldData()), () -> firstChunk(chunks))
        .thenApply(first -> response.body(body(first, chunks, connection)));
  }

  /**
   * Returns the response with the messages that a secondary without a cluster received by {@code
   * POST /replicate}. They are in memory and have no hash.
   */
  public CompletableFuture<MutableHttpResponse<?>> ofManual(
      MutableHttpResponse<?> response,
      ClientConnection connection,
      List<String> messages,
      EntryListFormat format,
      long from,
      long end) {
    return connection.supply(
        readers,
        () -> {
          Utf8JsonWriter out = new Utf8JsonWriter(1024);
          format.begin(out);
          for (long sequence = from; sequence <= end; sequence++) {
            byte[] message = messages.get((int) sequence - 1).getBytes(StandardCharsets.UTF_8);
            format.manualEntry(out, sequence, message, sequence == from);
          }
          var _ = format.beforeEnd(out, Integer.MAX_VALUE);
          format.end(out, null);
          return buffered.of(uncached(response), out.take(), connection);
        });
  }

  /** Forbids caching: a rollback, a restore or a new cluster changes what a URL shows. */
  public static MutableHttpResponse<?> uncached(MutableHttpResponse<?> response) {
    return response.header(HttpHeaders.CACHE_CONTROL, "no-store");
  }

  private byte[] firstChunk(EntryListSource list) {
    try {
      byte[] chunk = list.next();
      return chunk == null ? new byte[0] : chunk;
    } catch (LogTruncatedException e) {
      list.closed();
      throw log.problem(e);
    } catch (IOException e) {
      list.closed();
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      list.closed();
      throw e;
    }
  }

  private Object body(byte[] first, EntryListSource list, ClientConnection connection) {
    if (list.isDone() && first.length <= MemoryBudget.MIN_CHUNK_BYTES) {
      list.closed();
      return first;
    }
    return new StreamBody(
        new ChunkPublisher(
            first.length == 0 ? null : first, list, connection, readers, longReaders));
  }
}
