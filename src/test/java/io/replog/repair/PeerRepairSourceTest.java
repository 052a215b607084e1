package io.replog.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.replog.replication.http.PeerHttp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PeerRepairSourceTest {
  @Test
  void aPeerHasFiveSecondsToRespond() {
    assertThat(PeerRepairSource.RESPONSE_TIMEOUT).hasSeconds(5);
  }

  @Test
  @Timeout(60)
  void aResponseThatStopsInItsBodyTimesOut() throws IOException {
    HttpServer peer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.createContext(
        "/frames",
        exchange -> {
          exchange.sendResponseHeaders(200, 1000);
          exchange.getResponseBody().write(1);
          exchange.getResponseBody().flush();
        });
    peer.start();
    URI url = URI.create("http://127.0.0.1:" + peer.getAddress().getPort());
    try {
      PeerRepairSource source =
          new PeerRepairSource(url, new PeerHttp(null), Duration.ofMillis(500));
      assertThatThrownBy(() -> source.frames(1, 2))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("no complete response in time");
    } finally {
      peer.stop(0);
    }
  }
}
