package io.replog.repair;

import io.replog.replication.http.PeerHttp;
import io.replog.storage.log.RepairSource;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Reads frames from another node with {@code GET /frames}, to repair this node's log. For use by
 * one thread.
 */
final class PeerRepairSource implements RepairSource, AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  /** A response can be one frame of any size. The JDK keeps the bytes twice. */
  private static final long MAX_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private final URI url;
  private final PeerHttp peers;
  private final Supplier<HttpClient> client;

  PeerRepairSource(URI url, PeerHttp peers) {
    this.url = url;
    this.peers = peers;
    this.client = peers.currentClient(CONNECT_TIMEOUT);
  }

  @Override
  public ByteBuffer frames(long from, long upTo) throws IOException {
    URI target = url.resolve("/frames?from=" + from + "&upTo=" + upTo);
    var body = BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_RESPONSE_BYTES);
    var sent = client.get().sendAsync(peers.request(target).build(), body);
    try {
      // the timeout of the JDK's request would cover only the head of the response
      HttpResponse<byte[]> response = sent.get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      return switch (response.statusCode()) {
        case 200 -> ByteBuffer.wrap(response.body());
        case 404 -> ByteBuffer.allocate(0);
        default -> throw new IOException(url + " answered " + response.statusCode());
      };
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException(url + " sent no complete response in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      sent.cancel(true);
    }
  }

  @Override
  public void close() {
    client.get().shutdownNow();
  }
}
