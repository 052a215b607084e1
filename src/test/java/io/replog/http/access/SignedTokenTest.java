package io.replog.http.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.NodeRole;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.RouteTable;
import io.replog.replication.http.PeerHttp;
import io.replog.trust.Caller;
import io.replog.trust.MutualTls;
import io.replog.trust.SignedTokens;
import io.replog.trust.TestIdentities;
import io.replog.trust.TestJwt;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A signed token reads the streams that it names, and reaches nothing else. */
@Timeout(120)
class SignedTokenTest {
  private static final String OWN = "/v1/stream/chats/4";
  private static final String AUTHORIZATION = "Authorization";
  private static final MutualTls TLS = TestIdentities.tls("ours");
  private static final Tokens NOBODY = Tokens.parse("#");
  private static volatile SignedTokens secrets;

  @AutoClose
  private static final Api api =
      Api.member(new AccessSettings(() -> NOBODY, () -> secrets, TLS, false, false), Duration.ZERO);

  private String token = expiringIn(3600);

  @BeforeAll
  static void createStreams() {
    var streams = new ScriptedStreams(api.node);
    for (String name : List.of("chats/4", "chats/42", "users/ann/inbox")) {
      streams.create(name, "text/plain");
      streams.append(name, "data of " + name);
    }
  }

  @BeforeEach
  void reset() {
    secrets = SignedTokens.parse(TestJwt.SECRET);
  }

  @Test
  void aTokenWithAHundredNamesReadsItsStreams() {
    assertThat(send("GET", OWN).body()).isEqualTo("data of chats/4");
    assertThat(send("HEAD", "/v1/stream/users/ann/inbox").status()).isEqualTo(200);
    assertThat(send("GET", "/v1/stream/users/ann/none").status()).isEqualTo(404);
  }

  @Test
  void theFeedNeedsBothClaimsForEachPrefix() {
    token =
        TestJwt.sign(
            "{'exp':%d,'replog':{'read':['users/ann/','chats/'],'list':['users/']}}"
                .formatted(Instant.now().getEpochSecond() + 3600));
    assertThat(send("GET", "/v1/feed?prefix=users/ann/").body())
        .contains("users/ann/inbox")
        .doesNotContain("chats");
    assertThat(send("GET", "/v1/feed?prefix=users/ann/&prefix=chats/").body())
        .contains("403", "replog.list");
    assertThat(send("GET", "/v1/feed?prefix=users/").body()).contains("403", "replog.read");
    assertThat(send("GET", "/v1/feed").status()).isEqualTo(403);
  }

  @Test
  void noCacheMayKeepWhatItReads() {
    for (String query : List.of("", "?last=1", "?offset=now", "?offset=-1&live=long-poll", "2")) {
      assertThat(send("GET", OWN + query).header("Cache-Control")).as(query).isEqualTo("no-store");
    }
    String tag = send("GET", OWN).header("ETag");
    Answer same = api.get(OWN, AUTHORIZATION, "Bearer " + token, "If-None-Match", tag);
    assertThat(same.status()).isEqualTo(304);
    assertThat(same.header("Cache-Control")).isEqualTo("no-store");
  }

  @ParameterizedTest
  @EnumSource(NodeRole.class)
  void everyOtherRouteRefusesItAlsoForItsOwnStreams(NodeRole role) {
    var before = api.node.view;
    api.node.view = FakeNode.view(role, List.of());
    try {
      Set<String> allowed = Set.of("GET /v1/stream/{name}", "POST /v1/poll");
      for (Route route : RouteTable.ROUTES) {
        if (route.permission() != Permission.OPEN && !allowed.contains(route.name())) {
          String path =
              route
                  .path()
                  .replaceFirst("^(/v1/.*)\\{name}", "$1chats/4")
                  .replaceAll("\\{[^}]*}", "1");
          Answer answer = send(route.method(), path + "?prefix=users/ann/");
          assertThat(answer.status()).as(route.name()).isEqualTo(403);
          assertThat(answer.body()).contains("replog.read");
        }
      }
      assertThat(send("GET", "/v1/stream/chats/42").status()).isEqualTo(403);
      assertThat(send("GET", "/health").json()).doesNotContainKey("details");
    } finally {
      api.node.view = before;
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "chats/42?offset=-1&live=sse",
        "chats/42?offset=-1&live=long-poll",
        "chats/4%32",
        "chats/4;2",
        "chats/4/",
        "users/ann",
        "users/ann/../../chats/42",
        "users/ann/%2E%2E%2F%2E%2E%2Fchats/42",
        "chats/42?/v1/stream/chats/4"
      })
  void noSpellingLeadsToAnotherStream(String name) {
    assertThat(send("GET", "/v1/stream/" + name).status()).isIn(400, 403);
    assertThat(send("HEAD", "/v1/stream/" + name).status()).isIn(400, 403);
  }

  @Test
  void itListsAndWatchesOnlyWithinItsOwnClaimAndItsWatchEndsWithIt() {
    assertThat(send("GET", "/v1/streams?live=sse&prefix=users/ann/").status()).isEqualTo(403);
    String claims = "{'exp':%d,'replog':{'list':['users/ann/']}}";
    token = TestJwt.sign(claims.formatted(Instant.now().getEpochSecond() + 3600));

    assertThat(send("GET", "/v1/streams?prefix=users/ann/in").body())
        .contains("users/ann/inbox")
        .doesNotContain("readers", "chats");
    for (String prefix : List.of("", "users/", "users/ann", "users/anna/", "chats/")) {
      assertThat(send("GET", "/v1/streams?prefix=" + prefix).body()).contains("403", "replog.list");
      assertThat(send("GET", "/v1/streams?live=sse&prefix=" + prefix).status()).isEqualTo(403);
    }
    assertThat(send("GET", "/v1/stream/users/ann/inbox").status()).isEqualTo(403);

    token = TestJwt.sign(claims.formatted(Instant.now().getEpochSecond() + 3));
    assertThat(send("GET", "/v1/streams?live=sse&prefix=users/ann/").body())
        .containsSubsequence("users/ann/inbox", "event: synced")
        .doesNotContain("chats");

    token =
        TestJwt.sign(claims.replace("ann/", "ann").formatted(Instant.now().getEpochSecond() + 60));
    assertThat(send("GET", "/v1/streams?prefix=users/ann/").body())
        .contains("401", "replog.list[0]", "ends with /");
  }

  @Test
  void aRefusalDoesNotShowWhetherTheStreamExists() {
    assertThat(send("GET", "/v1/stream/chats/42").body())
        .isEqualTo(send("GET", "/v1/stream/chats/43").body());
  }

  @Test
  void aNodeThatActsForItHasNoRights() throws Exception {
    var caller = new Caller(false, null, null, null, secrets.verify(token, Instant.now()));
    var call =
        new PeerHttp(TLS)
            .send(
                HttpMethod.GET,
                api.request("/messages").build().uri(),
                RequestAuthenticator.onBehalfOf(caller),
                new byte[0],
                Duration.ofSeconds(20));
    assertThat(call.head().get().status().code()).isEqualTo(403);
    call.cancel();
  }

  @Test
  void removingItsSecretCutsOffItsReads() throws Exception {
    try (var events = api.stream(OWN + "?offset=-1&live=sse", AUTHORIZATION, "Bearer " + token)) {
      secrets = SignedTokens.parse("x".repeat(32));
      api.bean(TokenRevocation.class).closeRevoked();

      assertThatThrownBy(events::readAllBytes).isInstanceOf(IOException.class);
    }
    assertThat(send("GET", OWN).status()).isEqualTo(401);
  }

  @Test
  void neitherAnErrorNorTheLogShowsAToken() {
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Level level = root.getLevel();
    log.start();
    root.addAppender(log);
    root.setLevel(Level.TRACE);
    try (Api fresh = Api.guarded(api.bean(AccessSettings.class))) {
      for (String bad : List.of(token + ".x", expiringIn(-1), token + "AA", TestJwt.sign("{"))) {
        Answer answer = fresh.get(OWN, AUTHORIZATION, "Bearer " + bad);
        assertThat(answer.status()).isEqualTo(401);
        assertThat(answer.body()).contains("the signed token").doesNotContain("eyJ");
        assertThat(answer.header("WWW-Authenticate")).endsWith("error=\"invalid_token\"");
      }
    } finally {
      root.setLevel(level);
      root.detachAppender(log);
    }
    assertThat(log.list)
        .map(line -> line + ThrowableProxyUtil.asString(line.getThrowableProxy()))
        .anyMatch(line -> line.contains("rejected credentials"))
        .noneMatch(line -> line.contains("eyJ"));
  }

  private static String expiringIn(int seconds) {
    return TestJwt.sign(
        "{'exp':%d,'replog':{'read':[%s'chats/4','users/ann/']}}"
            .formatted(
                Instant.now().getEpochSecond() + seconds,
                "'chats/00000000-0000-4000-8000-000000000000',".repeat(98)));
  }

  private Answer send(String method, String path) {
    return api.send(
        api.request(path, AUTHORIZATION, "Bearer " + token, "Content-Type", "application/json")
            .method(
                method,
                method.startsWith("P") ? BodyPublishers.ofString("-1") : BodyPublishers.noBody())
            .build());
  }
}
