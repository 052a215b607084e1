package io.replog.http.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RecordedStreams;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.RouteTable;
import io.replog.replication.http.PeerHttp;
import io.replog.trust.Caller;
import io.replog.trust.MutualTls;
import io.replog.trust.Scope;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A token with {@code streams=PREFIX} learns nothing outside its prefix. */
@Timeout(120)
class PrefixTokenTest {
  private static final String TOKEN = "token-of-the-application";
  private static final String OWN = "/v1/stream/caf%C3%A9+/1";
  private static final String FILE = "app append " + TOKEN + " streams=café+/ # a comment";
  private static final MutualTls TLS = TestIdentities.tls("ours");
  private static volatile Tokens tokens;

  @AutoClose private static final Api api = start();
  private final RecordedStreams streams = new RecordedStreams();

  private static Api start() {
    return Api.member(new AccessSettings(() -> tokens, TLS, false, false), Duration.ZERO);
  }

  @BeforeEach
  void reset() {
    tokens = Tokens.parse(FILE);
    api.node.streams = streams;
  }

  private static Answer send(Api to, String method, String path, String... headers) {
    return to.send(
        to.request(path, headers)
            .header("Authorization", "Bearer " + TOKEN)
            .header("Content-Type", path.startsWith("/v1/") ? "text/plain" : "application/json")
            .method(
                method,
                method.startsWith("P") && !path.startsWith("/v1/lifetimes/")
                    ? BodyPublishers.ofString("-1")
                    : BodyPublishers.noBody())
            .build());
  }

  @Test
  void aFeedNeedsEveryPrefixWithinItsOwn() {
    var written = new ScriptedStreams(api.node);
    for (String name : List.of("café+/1", "café/1")) {
      written.create(name, "text/plain");
      written.append(name, "x");
    }
    String feed = "/v1/feed?prefix=caf%C3%A9%2B/";
    assertThat(send(api, "GET", feed).body()).contains("café+/1").doesNotContain("café/1");
    assertThat(send(api, "GET", feed + "&prefix=caf%C3%A9/").status()).isEqualTo(403);
  }

  @Test
  void everyRouteRefusesItButThoseOfItsOwnStreams() {
    for (Route route : RouteTable.ROUTES) {
      if (route.permission() != Permission.OPEN
          && !List.of("/v1/streams", "/v1/poll", "/v1/pools", "/v1/writes")
              .contains(route.path())) {
        String query = route.path().endsWith("{reader}") ? "?prefix=caf" : "";
        Answer other = send(api, route.method(), route.path().replaceAll("\\{[^}]*}", "1") + query);
        assertThat(other.status()).as(route.name()).isEqualTo(403);
        assertThat(other.body()).contains("names begin with café+/");
      }
    }
    assertThat(streams.requests).isEmpty();
    assertThat(send(api, "GET", "/health").json())
        .containsEntry("status", "UP")
        .doesNotContainKey("details");

    for (Route route : RouteTable.ROUTES) {
      if (route.path().contains("{name") && !route.path().contains("/v1/leases/")) {
        String path =
            route.path().replaceAll("\\{name[^}]*}", "caf%C3%A9+/1").replace("{reader}", "r");
        String[] ttl =
            route.name().startsWith("PUT /v1/lifetimes/")
                ? new String[] {"Stream-TTL", "60"}
                : new String[0];
        assertThat(send(api, route.method(), path, ttl).problem())
            .as(route.name())
            .isEqualTo("not-found");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"append, 404 403 401 404 403 403", "read, 403 403 401 404 403 403"})
  void eachSharedWriteNeedsTheRoleAndThePrefixThatItNeedsAlone(String role, String statuses) {
    tokens = Tokens.parse(FILE.replace("append", role));
    String body =
        """
        {"writes":[
          {"stream":"café+/1","append":[1]},
          {"stream":"other","append":[1]},
          {"stream":"other","append":[1],"key":"k"},
          {"stream":"café+/1","reader":"r","position":"-1"},
          {"stream":"other","reader":"r","position":"-1"},
          {"stream":"other","create":{}}]}\
        """;

    Answer answer =
        api.send(
            api.request("/v1/writes", "Authorization", "Bearer " + TOKEN)
                .POST(BodyPublishers.ofString(body))
                .build());

    assertThat((List<?>) answer.json().get("results"))
        .map(result -> ((Map<?, ?>) result).get("status").toString())
        .containsExactly(statuses.split(" ", -1));
    assertThat(streams.requests).hasSize(role.equals("read") ? 1 : 2);
    assertThat(streams.requests).allMatch(request -> request.name().equals("café+/1"));

    streams.requests.clear();
    String commit =
        """
        {"atomic":true,"writes":[
          {"stream":"café+/1","reader":"r","position":"-1"},
          {"stream":"other","at":"-1"},
          {"stream":"café+/1","append":[1]}]}\
        """;
    Answer refused =
        api.send(
            api.request("/v1/writes", "Authorization", "Bearer " + TOKEN)
                .POST(BodyPublishers.ofString(commit))
                .build());
    assertThat(refused.status()).isEqualTo(403);
    assertThat((List<?>) refused.json().get("failed")).hasSize(role.equals("read") ? 2 : 1);
    assertThat(streams.requests).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "caf%C3%A9+",
        "caf%C3%A9%20/1",
        "Caf%C3%A9+/1",
        "caf%25C3%25A9+/1",
        "other/caf%C3%A9+/1",
        "caf%C3%A9+/../other",
        "caf%C3%A9+/%2E%2E%2Fother",
        "other?/v1/stream/caf%C3%A9+/1"
      })
  void noSpellingLeadsToAnotherStream(String name) {
    for (String method : List.of("GET", "HEAD", "PUT", "POST", "DELETE")) {
      assertThat(send(api, method, "/v1/stream/" + name).status()).as(method).isIn(400, 403);
    }
    for (String method : List.of("GET", "PUT", "DELETE")) {
      assertThat(send(api, method, "/v1/readers/r/" + name).status()).as(method).isIn(400, 403);
    }
    assertThat(send(api, "POST", "/v1/leases/r/" + name).status()).isIn(400, 403);
    assertThat(send(api, "DELETE", "/v1/lifetimes/" + name).status()).isIn(400, 403);
    var cut =
        api.request("/v1/starts/" + name, "Authorization", "Bearer " + TOKEN)
            .PUT(BodyPublishers.ofString("0000000000000001-00000001"));
    assertThat(api.send(cut.build()).status()).isIn(400, 403);
    assertThat(send(api, "PUT", OWN, "Stream-Forked-From", "/v1/stream/" + name).status())
        .isIn(400, 403);
    assertThat(streams.requests).isEmpty();
  }

  @Test
  void itClaimsOnlyWithinItsPrefix() {
    String claim = "/v1/claims/r?wait=0&prefix=";
    assertThat(send(api, "POST", claim + "caf%C3%A9%2B/").status()).isEqualTo(204);
    assertThat(send(api, "POST", claim + "caf%C3%A9%2B").status()).isEqualTo(403);
    assertThat(send(api, "POST", claim).status()).isEqualTo(403);
  }

  @Test
  void itReachesOnlyItsOwnPoolsAndLeases() {
    tokens = Tokens.parse("app read " + TOKEN);
    send(api, "POST", "/v1/claims/stranger?wait=0&prefix=caf");
    tokens = Tokens.parse(FILE.replace("append", "read"));
    send(api, "POST", "/v1/claims/r?wait=0&prefix=caf%C3%A9%2B/");
    assertThat(send(api, "GET", "/v1/pools").body()).contains("café+/").doesNotContain("stranger");
    assertThat(send(api, "GET", "/v1/pools/r?prefix=caf%C3%A9%2B/").status()).isEqualTo(200);
    var retry =
        api.request("/v1/leases/r/caf%C3%A9+/1", "Authorization", "Bearer " + TOKEN)
            .POST(BodyPublishers.ofString("{\"action\":\"retry\",\"from\":\"-1\"}"));
    assertThat(api.send(retry.build()).problem()).isEqualTo("not-found");
  }

  @Test
  void aListingShowsOnlyItsOwnStreams() {
    var table = new ScriptedStreams(api.node);
    List.of("another", "café+/1", "café+/2", "café+other", "zother")
        .forEach(name -> table.create(name, "text/plain"));

    for (String query : List.of("", "?prefix=caf", "?after=a&limit=2")) {
      assertThat(send(api, "GET", "/v1/streams" + query).body())
          .contains("café+/1", "café+/2", "\"next\":null")
          .doesNotContain("other");
    }
    assertThat(send(api, "GET", "/v1/streams?prefix=z").json()).containsEntry("streams", List.of());
  }

  @Test
  void aWatchShowsOnlyItsOwnStreams() throws Exception {
    try (Api own = start()) {
      var table = new ScriptedStreams(own.node);
      List.of("another", "café+/1", "café+other").forEach(name -> table.create(name, "text/plain"));

      var body = own.stream("/v1/streams?live=sse", "Authorization", "Bearer " + TOKEN);
      try (var events = new BufferedReader(new InputStreamReader(body, UTF_8))) {
        assertThat(events.lines().takeWhile(line -> !line.contains("synced")).toList().toString())
            .contains("café+/1")
            .doesNotContain("other");
        table.delete("another");
        table.append("café+other", "x");
        table.delete("café+/1");
        assertThat(events.lines().filter(line -> line.contains("name")).findFirst())
            .hasValue("data:{\"name\":\"café+/1\"}");
      }
      assertThat(send(own, "GET", "/v1/streams?live=sse&prefix=z/").body())
          .contains("403", "names begin with café+/");
    }
  }

  @Test
  void aStandbyAndTheMasterBothApplyThePrefix() throws Exception {
    try (Api standby = start()) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      ((RecordedStreams) standby.node.streams)
          .answer(StreamOutcome.refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port())));

      assertThat(send(standby, "POST", "/v1/stream/other").status()).isEqualTo(403);
      assertThat(send(standby, "PUT", OWN, "Stream-Forked-From", "/v1/stream/x").status())
          .isEqualTo(403);
      assertThat(send(standby, "PUT", "/v1/readers/r%2Fother/caf%C3%A9+/1").status())
          .isEqualTo(400);
      assertThat(send(standby, "PUT", OWN, "Stream-Forked-From", OWN + "/a").status())
          .isEqualTo(404);
      assertThat(streams.requests).extracting(StreamRequest::name).containsExactly("café+/1");
    }
    var headers =
        RequestAuthenticator.onBehalfOf(
            new Caller(false, "app", "append", null, Scope.of("café+/")));
    for (String path : List.of("/messages", "/v1/stream/other")) {
      var call =
          new PeerHttp(TLS)
              .send(
                  HttpMethod.GET,
                  api.request(path).build().uri(),
                  headers.copy(),
                  new byte[0],
                  Duration.ofSeconds(20));
      assertThat(call.head().get().status().code()).as(path).isEqualTo(403);
      call.cancel();
    }
  }

  @Test
  void aNewPrefixEndsTheReadsThatTheTokenHasOpen() throws IOException {
    tokens = Tokens.parse("app append " + TOKEN);
    try (var tail =
        api.stream(
            "/messages", "Accept", "text/event-stream", "Authorization", "Bearer " + TOKEN)) {
      tokens = Tokens.parse(FILE);
      api.bean(TokenRevocation.class).closeRevoked();

      assertThatThrownBy(tail::readAllBytes).isInstanceOf(IOException.class);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,b/", "\"a,b/\"", "'a,b/'", "“a,b/”"})
  void quotesAreNoPartOfAPrefix(String word) {
    assertThat(Tokens.parse("app read " + TOKEN + " streams=" + word).holder(TOKEN).streams())
        .isEqualTo("a,b/");
  }

  @Test
  void onlyAFencedProducerGets403() {
    String[] producer = {"Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "0"};
    Answer outside = send(api, "POST", "/v1/stream/other", producer);
    assertThat(outside.status()).isEqualTo(401);
    assertThat(outside.body()).contains("names begin with café+/");
    assertThat(outside.header("WWW-Authenticate")).contains("insufficient_scope");

    streams.answer(new StreamOutcome.StaleEpoch(2));
    assertThat(send(api, "POST", OWN, producer).status()).isEqualTo(403);
    streams.answer(new StreamOutcome.Disabled());
    Answer disabled = send(api, "POST", OWN, producer);
    assertThat(disabled.status()).isEqualTo(405);
    assertThat(disabled.body()).contains("replog.streams.enabled");

    tokens = Tokens.parse("app read " + TOKEN);
    assertThat(send(api, "POST", OWN, producer).json())
        .containsEntry("status", 401)
        .containsEntry("needs", "append");
    assertThat(send(api, "POST", OWN).status()).isEqualTo(403);
  }

  @ParameterizedTest
  @CsvSource({
    "append, streams=, beginning of names",
    "append, streams=/v1/stream/chat, without /v1/stream/",
    "read, streams=chat/*, or *",
    "read, stream=chat/, may end with streams=PREFIX",
    "operate, streams=chat/, read or append"
  })
  void aMistakenPrefixIsRefused(String role, String word, String cause) {
    assertThatThrownBy(() -> Tokens.parse("app " + role + " " + TOKEN + " " + word))
        .hasMessageContaining(cause);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "chat/,jobs/",
        "\"chat/\",\"jobs/\"",
        "chat,jobs",
        "chat/;jobs/",
        "[chat/]",
        "\"chat/",
        "http://localhost/v1/stream/chat/",
        "\"\"",
        "\"/chat/\""
      })
  void aDoubtfulPrefixKeepsItsReleasedMeaningWithAWarning(String prefix) {
    var logger = (Logger) LoggerFactory.getLogger(Tokens.class);
    var logged = new ListAppender<ILoggingEvent>();
    logged.start();
    logger.addAppender(logged);
    try {
      assertThat(Tokens.parse("app read " + TOKEN + " streams=" + prefix).holder(TOKEN).streams())
          .isEqualTo(prefix);
    } finally {
      logger.detachAppender(logged);
    }
    assertThat(logged.list.toString()).contains("WARN", "one prefix", prefix).doesNotContain(TOKEN);
  }
}
