package io.replog.http.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.replog.http.access.AccessSettings;
import io.replog.http.access.TokenRevocation;
import io.replog.http.harness.Api;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.stream.StreamWaiters;
import io.replog.observability.Meters;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cached read in front of the framework keeps the rules of every other request. */
@Timeout(60)
class ReadExchangeTest {
  private static final String PATH = "/v1/stream/s";
  private static final String TOKEN = "token-of-the-reader";
  private static final String NARROW = "token-of-other-streams";
  private static final String NARROW_LINE = "other read " + NARROW + " streams=other/";

  private volatile Tokens tokens = Tokens.parse(NARROW_LINE + "\nreader read " + TOKEN);

  @AutoClose
  private final Api api =
      Api.guarded(new AccessSettings(() -> tokens, TestIdentities.tls("ours"), false, false));

  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @BeforeEach
  void fillCache() {
    streams.create("s", "text/plain");
    streams.append("s", "a");
    assertThat(api.get(PATH, "Authorization", "Bearer " + TOKEN).body()).isEqualTo("a");
  }

  @Test
  void pipelinedReadsKeepTheirOrderAndTheirOwnTokens() throws IOException {
    try (Socket client = api.connect()) {
      var out = client.getOutputStream();
      out.write(get("?offset=now&live=long-poll", TOKEN));
      out.write(get("", NARROW));
      out.write(get("", TOKEN, "If-None-Match: *\r\nContent-Length: 7\r\n\r\nignored"));
      out.write(get("", "an-unknown-token"));
      out.write(get("", TOKEN, "Connection: close\r\n\r\n"));
      await().until(() -> waiters() == 1);

      streams.append("s", "b");

      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8).split("(?=HTTP/1.1 )"))
          .satisfiesExactly(
              poll -> assertThat(poll).endsWith("\r\n\r\nb"),
              narrow -> assertThat(narrow).startsWith("HTTP/1.1 403"),
              known -> assertThat(known).startsWith("HTTP/1.1 304").endsWith("\r\n\r\n"),
              unknown -> assertThat(unknown).startsWith("HTTP/1.1 401"),
              whole -> assertThat(whole).endsWith("\r\n\r\nab"));
    }
    MeterRegistry meters = api.bean(MeterRegistry.class);
    assertThat(meters.get(Meters.STREAMS_CACHE_MISSES).functionCounter().count()).isEqualTo(1);
    assertThat(meters.get(Meters.STREAMS_CACHE_HITS).functionCounter().count()).isEqualTo(3);
    assertThat(meters.get(Meters.STREAMS_CACHE).gauge().value()).isPositive();
    streams.reset();
    assertThat(meters.get(Meters.STREAMS_CACHE).gauge().value()).isZero();
  }

  @Test
  void pagesOfHistoryAndOfSingleAppendsComeFromTheCache() {
    streams.append("s", "b");
    String[] token = {"Authorization", "Bearer " + TOKEN};

    assertThat(api.get(PATH + "?before=now&last=10", token).body()).isEqualTo("ab");
    assertThat(api.get(PATH + "?before=now&last=1&show=appends", token).body())
        .contains("\"offset\":\"0000000000000002-", "Yg==")
        .doesNotContain("YQ==");
    assertThat(api.get(PATH + "?offset=-1&show=appends", token).body())
        .containsSubsequence("YQ==", "Yg==");

    MeterRegistry meters = api.bean(MeterRegistry.class);
    assertThat(meters.get(Meters.STREAMS_CACHE_MISSES).functionCounter().count()).isEqualTo(1);
    assertThat(meters.get(Meters.STREAMS_CACHE_HITS).functionCounter().count()).isEqualTo(3);
  }

  /** Unless the response says so, undici closes its connection after a HEAD. */
  @Test
  void theResponseToAHeadSaysWhetherTheConnectionStays() throws IOException {
    try (Socket client = api.connect()) {
      var out = client.getOutputStream();
      out.write(request("HEAD", "", TOKEN, "\r\n"));
      out.write(request("HEAD", "-absent", TOKEN, "\r\n"));
      out.write(request("HEAD", "", NARROW, "\r\n"));
      out.write(request("HEAD", "", TOKEN, "Connection: close\r\n\r\n"));

      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8).split("(?=HTTP/1.1 )"))
          .extracting(
              one -> one.replaceFirst("(?is)HTTP/1.1 (\\d+).*\nconnection: (\\S+).*", "$1 $2"))
          .containsExactly("200 keep-alive", "404 keep-alive", "403 keep-alive", "200 close");
    }
  }

  @Test
  void liveReadsEndAtOnceWhenTheirTokenIsRemoved() throws IOException {
    try (Socket poll = api.connect();
        Socket events = api.connect()) {
      poll.getOutputStream().write(get("?offset=now&live=long-poll", TOKEN));
      events.getOutputStream().write(get("?offset=now&live=sse", TOKEN));
      await().until(() -> waiters() == 2);

      tokens = Tokens.parse(NARROW_LINE);
      api.bean(TokenRevocation.class).closeRevoked();

      // the end of the grace period would reset the connections instead
      assertThat(poll.getInputStream().readAllBytes()).isEmpty();
      assertThat(new String(events.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 200")
          .doesNotEndWith("\r\n0\r\n\r\n");
      await().until(() -> waiters() == 0);
    }
  }

  private int waiters() {
    return api.bean(StreamWaiters.class).size();
  }

  private static byte[] get(String query, String token) {
    return get(query, token, "\r\n");
  }

  private static byte[] get(String query, String token, String rest) {
    return request("GET", query, token, rest);
  }

  private static byte[] request(String method, String query, String token, String rest) {
    return "%s %s%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n%s"
        .formatted(method, PATH, query, token, rest)
        .getBytes(UTF_8);
  }
}
