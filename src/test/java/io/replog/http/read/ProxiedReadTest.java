package io.replog.http.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.Channel;
import io.replog.core.stream.Caps;
import io.replog.core.stream.StreamSettings;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ScriptedStreams;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what proxies and caches need of a read: a body that has an end, and exact validators. */
@Timeout(120)
class ProxiedReadTest {
  private static final String STREAMS = "/v1/stream/";
  private static final String JSON = "application/json";
  private static final String ENCODING = "Accept-Encoding";

  @AutoClose private static final Api api = Api.start();

  @BeforeAll
  static void fill() {
    var streams = new ScriptedStreams(api.node);
    streams.create("short", "text/plain");
    streams.append("short", "a");
    streams.create("long", "text/plain");
    IntStream.range(0, 6).forEach(i -> streams.append("long", "%x".formatted(i).repeat(500_000)));
    streams.create("json", JSON);
    streams.create("capped", new StreamSettings(JSON, null, null, false, null, new Caps(4, 0, 0)));
    for (int i = 0; i < 6; i++) {
      streams.append("json", "[" + i + ", \"" + "é".repeat(150_000) + "\"]");
      streams.append("capped", "\"" + "c".repeat(300_000 + i) + "\"");
    }
    streams.close("json");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "short",
        "long",
        "long?last=5",
        "long?offset=-1&live=long-poll",
        "json",
        "json?last=5",
        "json?offset=now",
        "capped"
      })
  void aReadOverHttp10HasItsLength(String read) throws IOException {
    Answer chunked = api.get(STREAMS + read);
    assertThat(chunked.response().headers().map().keySet()).noneMatch(h -> h.contains("streamed"));

    // the framework serves a target with a host
    for (String host : List.of("", "http://localhost")) {
      assertHasLength("GET " + host + STREAMS + read, "", chunked.body());
    }
  }

  @Test
  void aPollOverHttp10HasItsLength() throws IOException {
    String poll = "{\"streams\":{\"long\":\"-1\"}}";

    assertHasLength("POST /v1/poll", poll, api.post("/v1/poll", poll).body());
  }

  /** After {@code Connection: close}, Node.js takes chunks that break off for a whole body. */
  @Test
  void aStoppingNodeSendsALengthAndDoesNotCompress() {
    try (Api stopping = Api.start()) {
      String data = "a".repeat(500_000);
      var streams = new ScriptedStreams(stopping.node);
      streams.create("long", "text/plain");
      streams.append("long", data);
      stopping.bean(ConnectionDrain.class).begin();

      Answer answer = stopping.get(STREAMS + "long", ENCODING, "gzip");

      assertThat(answer.header("Connection")).isEqualTo("close");
      assertThat(answer.header("Content-Length")).isEqualTo("500000");
      assertThat(answer.response().headers().map())
          .doesNotContainKeys("transfer-encoding", "content-encoding");
      assertThat(answer.body().equals(data)).isTrue();
    }
  }

  /** nginx asks for {@code Connection: close} by default. */
  @Test
  void aClientThatClosesGetsALengthOrCompression() throws IOException {
    String request =
        "GET /v1/stream/long HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n%s\r\n";

    assertThat(api.raw(request.formatted("").getBytes(UTF_8)).split("\r\n\r\n", 2)[0])
        .containsIgnoringCase("content-length: 3000000")
        .doesNotContainIgnoringCase("chunked");
    assertThat(api.raw(request.formatted(ENCODING + ": gzip\r\n").getBytes(UTF_8)))
        .containsIgnoringCase("content-encoding: gzip");
  }

  /** A node that stops or dies closes its sockets without the help of a handler. */
  @Test
  void aListOverHttp10ThatIsCutEndsWithAReset() throws IOException {
    try (Socket socket = api.connect()) {
      String request =
          "GET /messages?show=entries HTTP/1.0\r\nAccept: application/x-ndjson\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      assertThat(socket.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.0 200");

      Channel connection = api.newestConnection();
      connection.pipeline().firstContext().close().syncUninterruptibly();

      assertThatThrownBy(socket.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
    }
  }

  @Test
  void aCompressedBodyHasAWeakTagAndEitherTagMatchesBothBodies() {
    String path = STREAMS + "json?offset=-1";
    Answer plain = api.get(path);
    Answer packed = api.get(path, ENCODING, "gzip");
    String strong = plain.header("ETag");
    String weak = "W/" + strong;

    assertThat(strong).startsWith("\"");
    assertThat(packed.header("Content-Encoding")).isEqualTo("gzip");
    assertThat(packed.header("ETag")).isEqualTo(weak);
    assertThat(List.of(plain, packed)).allSatisfy(ProxiedReadTest::assertVaries);
    for (String known : List.of(strong, weak)) {
      for (String encoding : List.of("identity", "gzip")) {
        Answer same = api.get(path, "If-None-Match", known, ENCODING, encoding);
        assertThat(same.status()).isEqualTo(304);
        assertThat(same.header("ETag")).isEqualTo(encoding.equals("gzip") ? weak : strong);
        assertVaries(same);
      }
    }
  }

  @Test
  void aBodyThatIsTooShortToCompressKeepsItsStrongTag() {
    Answer answer = api.get(STREAMS + "short", ENCODING, "gzip");

    assertThat(answer.body()).isEqualTo("a");
    assertThat(answer.header("ETag")).startsWith("\"");
    assertThat(answer.header("Cache-Control")).isEqualTo("private, no-cache");
    assertVaries(answer);
  }

  private static void assertVaries(Answer answer) {
    assertThat(answer.response().headers().allValues("Vary")).containsExactly(ENCODING);
  }

  private static void assertHasLength(String line, String body, String expected)
      throws IOException {
    String request =
        "%s HTTP/1.0\r\nHost: localhost\r\nAccept-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(line, body.length(), body);
    String[] answer = api.raw(request.getBytes(UTF_8)).split("\r\n\r\n", 2);

    assertThat(answer[0] + "\r\n")
        .startsWith("HTTP/1.0 200")
        .containsIgnoringCase("\ncontent-length: " + expected.getBytes(UTF_8).length + "\r")
        .doesNotContainIgnoringCase("content-encoding", "chunked", "streamed");
    assertThat(answer[1].equals(expected)).as("the body of %s", line).isTrue();
  }
}
