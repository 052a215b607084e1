package io.replog.replication.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PeerHttpTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SILENCE = Duration.ofSeconds(1);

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

  @Test
  @Tag("slow")
  void aResponseThatAdvancesOutlastsTheLimitOnSilence() throws Exception {
    assertThat(respondInTwentyParts(8192).get()).hasSize(20 * 8192);
  }

  @Test
  @Tag("slow")
  void aTrickleCountsAsSilence() throws Exception {
    assertThatThrownBy(respondInTwentyParts(100)::get).hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  @Tag("slow")
  void aWaitForTheOwnSubscriberIsNoSilence() throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      PeerCall call = peers.get(url(listening.getLocalPort()), LONG);
      try (Socket peer = listening.accept()) {
        beginResponse(peer, 50_001);
        peer.getOutputStream().write(new byte[50_000]);
        call.limitSilence(SILENCE);
        Thread.sleep(SILENCE.multipliedBy(2));
        peer.getOutputStream().write(0);

        assertThat(call.collect(50_001, _ -> {}).get()).hasSize(50_001);
      }
    }
  }

  /** The kernel takes the whole request at once. */
  @Test
  @Tag("slow")
  @EnabledOnOs(OS.LINUX)
  void anUploadTimesOutOnlyAfterItStops() throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      listening.setReceiveBufferSize(4096);
      PeerCall call =
          peers.send(
              HttpMethod.POST,
              url(listening.getLocalPort()),
              new DefaultHttpHeaders(),
              new byte[200_000],
              LONG);
      try (Socket peer = listening.accept()) {
        call.limitSilenceBeforeHead(Duration.ofSeconds(3));
        SlowReader.readFor(Duration.ofSeconds(5), peer);

        assertThat(call.head()).isNotDone();
        assertThatThrownBy(call.head()::get).hasCauseInstanceOf(TimeoutException.class);
      }
    }
  }

  private CompletableFuture<byte[]> respondInTwentyParts(int partBytes) throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      PeerCall call = peers.get(url(listening.getLocalPort()), LONG);
      var body = call.collect(1 << 20, _ -> {});
      try (Socket peer = listening.accept()) {
        beginResponse(peer, 20 * partBytes);
        call.head().get();
        call.limitSilence(SILENCE);
        for (int i = 0; i < 20 && !body.isDone(); i++) {
          peer.getOutputStream().write(new byte[partBytes]);
          Thread.sleep(SILENCE.dividedBy(10));
        }
        await().until(body::isDone);
        return body;
      }
    }
  }

  private static void beginResponse(Socket peer, int length) throws IOException {
    peer.getOutputStream()
        .write("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n".formatted(length).getBytes(UTF_8));
  }

  private static URI url(int port) {
    return URI.create("http://127.0.0.1:" + port + "/");
  }
}
