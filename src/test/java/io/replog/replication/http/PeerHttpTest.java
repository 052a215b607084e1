package io.replog.replication.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PeerHttpTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  private final PeerHttp peers = new PeerHttp(null);

  @Test
  void longRequestsAndResponsesShareOneConnection() throws Exception {
    Set<InetSocketAddress> clients = ConcurrentHashMap.newKeySet();
    HttpServer echo =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    echo.createContext(
        "/",
        exchange -> {
          clients.add(exchange.getRemoteAddress());
          byte[] body = exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    echo.start();
    try {
      for (int length : new int[] {3_000_001, 0, 32 << 10, 1}) {
        byte[] body = new byte[length];
        new Random(length).nextBytes(body);
        PeerCall call =
            peers.send(
                HttpMethod.POST,
                url(echo.getAddress().getPort()),
                new DefaultHttpHeaders(),
                body,
                LONG);
        call.head().get(); // the body waits for its subscriber
        assertThat(call.collect(length, _ -> {}).get()).isEqualTo(body);
      }
      assertThat(clients).hasSize(1);
    } finally {
      echo.stop(0);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 9\r\n\r\nab",
        "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n",
        "Content-"
      })
  void aTruncatedResponseFails(String rest) throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      PeerCall call = peers.get(url(listening.getLocalPort()), LONG);
      try (Socket peer = listening.accept()) {
        peer.getOutputStream().write(("HTTP/1.1 200 OK\r\n" + rest).getBytes(UTF_8));
        peer.shutdownOutput();

        assertThatThrownBy(call.collect(100, _ -> {})::get).hasCauseInstanceOf(IOException.class);
        assertThat(call.hasBegun()).isTrue();
      }
    }
  }

  private static URI url(int port) {
    return URI.create("http://127.0.0.1:" + port + "/");
  }
}
