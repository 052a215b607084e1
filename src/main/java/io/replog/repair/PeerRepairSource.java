package io.replog.repair;

import io.replog.replication.http.PeerCall;
import io.replog.replication.http.PeerHttp;
import io.replog.storage.log.RepairSource;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/**
 * Reads frames from another node with {@code GET /frames}, to repair this node's log. For use by
 * one thread.
 */
final class PeerRepairSource implements RepairSource {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  /** A response can be one frame of any size. Collecting it takes up to three times its length. */
  private static final long MAX_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private final URI url;
  private final PeerHttp peers;
  private final Duration responseTimeout;

  PeerRepairSource(URI url, PeerHttp peers) {
    this(url, peers, RESPONSE_TIMEOUT);
  }

  PeerRepairSource(URI url, PeerHttp peers, Duration responseTimeout) {
    this.responseTimeout = responseTimeout;
    this.url = url;
    this.peers = peers;
  }

  @Override
  public ByteBuffer frames(long from, long upTo) throws IOException {
    URI target = url.resolve("/frames?from=" + from + "&upTo=" + upTo);
    PeerCall call = peers.get(target, CONNECT_TIMEOUT).limitSilence(responseTimeout);
    try {
      byte[] body = call.collect(MAX_RESPONSE_BYTES, _ -> {}).get();
      int status = call.head().get().status().code();
      return switch (status) {
        case 200 -> ByteBuffer.wrap(body);
        case 404 -> ByteBuffer.allocate(0);
        default -> throw new IOException(url + " answered " + status);
      };
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (InterruptedException e) {
      call.cancel();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
