package io.replog.http.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.evidence.Receipt;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.RouteTable;
import io.replog.node.api.Faults;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.replication.http.PeerHttp;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import io.replog.trust.Role;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends a request to every route as every kind of client. The results are a table in
 * docs/operate/security.md.
 */
@Timeout(60)
class AccessTest {
  private static final Path DOCUMENT = Path.of("docs/operate/security.md");
  private static final String BEGIN = "<!-- written by AccessTest: begin -->\n";
  private static final String END = "<!-- written by AccessTest: end -->\n";
  private static final String NOBODY = "nobody";
  private static final String PERMITTED = "yes";
  private static final String NO_TLS = "no TLS";

  private static final Map<Role, String> TOKENS =
      Map.of(
          Role.METRICS, "a-token-for-metrics",
          Role.READ, "a-token-for-reading",
          Role.APPEND, "a-token-for-appending",
          Role.OPERATE, "a-token-for-operators");
  private static final MutualTls CLUSTER_TLS = TestIdentities.tls("ours");
  private static final HttpClient CLIENT = client(null);

  @AutoClose private static Api api;

  private static HttpClient client(@Nullable MutualTls node) {
    return TestIdentities.client(node);
  }

  private static Tokens tokens() {
    return Tokens.parse(
        TOKENS.entrySet().stream()
            .map(e -> e.getKey().text() + "er " + e.getKey().text() + " " + e.getValue())
            .collect(Collectors.joining("\n")));
  }

  @BeforeAll
  static void start() {
    api = Api.guarded(new AccessSettings(AccessTest::tokens, CLUSTER_TLS, false, false));
    api.node.append("a");
  }

  @BeforeEach
  void reset() {
    api.node.faults = Faults.NONE;
    api.node.appends.clear();
  }

  /**
   * A kind of client.
   *
   * @param client uses TLS with a node's certificate, or plain HTTP
   * @param headers alternating names and values
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Caller(HttpClient client, String scheme, String... headers) {}

  private static Caller token(String token) {
    return new Caller(CLIENT, "http", "Authorization", "Bearer " + token);
  }

  private static Map<String, Caller> callers() {
    Map<String, Caller> callers = new LinkedHashMap<>();
    callers.put(NOBODY, new Caller(CLIENT, "http"));
    callers.put("a wrong token", token("a-token-that-nobody-has"));
    for (Role role : Role.values()) {
      callers.put(role.text(), token(TOKENS.get(role)));
    }
    callers.put("a node", new Caller(client(CLUSTER_TLS), "https"));
    callers.put(
        "another cluster's node", new Caller(client(TestIdentities.tls("theirs")), "https"));
    return callers;
  }

  @Tag("slow")
  @Test
  void everyRouteFollowsTheRouteTableAndTheDocumentShowsIt() throws IOException {
    Map<String, Caller> callers = callers();
    Map<String, List<String>> routes = new LinkedHashMap<>();
    for (Route line : RouteTable.ROUTES) {
      callers.forEach(
          (name, caller) ->
              assertThat(answer(line, caller))
                  .as("%s sent by %s", line.name(), name)
                  .isEqualTo(expected(line, name)));
      routes
          .computeIfAbsent(line.permission().text(), _ -> new ArrayList<>())
          .add("`" + line.name() + "`");
    }
    StringBuilder table = new StringBuilder("| needs | requests |\n|---|---|\n");
    routes.forEach(
        (needs, names) -> table.append("| %s | %s |\n".formatted(needs, String.join(", ", names))));
    String document = Files.readString(DOCUMENT, UTF_8);
    String expected =
        document.substring(0, document.indexOf(BEGIN) + BEGIN.length())
            + table
            + document.substring(document.indexOf(END));
    if ("write".equals(System.getProperty("access.table"))) {
      Files.writeString(DOCUMENT, expected, UTF_8);
    }
    assertThat(DOCUMENT)
        .as("write it with: mvn -q -Dtest=AccessTest -Daccess.table=write test")
        .content(UTF_8)
        .isEqualTo(expected);
  }

  /** Returns the expected result, independently of the node's own permission checks. */
  private static String expected(Route line, String caller) {
    Set<String> allowed =
        switch (line.permission()) {
          case OPEN -> callers().keySet();
          case METRICS -> Set.of("metrics", "read", "append", "operate", "a node");
          case READ -> Set.of("read", "append", "operate", "a node");
          case APPEND -> Set.of("append", "operate");
          case OPERATE -> Set.of("operate");
          case RAW, JOIN -> Set.of("operate", "a node");
          case NODE -> Set.of("a node");
        };
    boolean known = Set.of("metrics", "read", "append", "operate", "a node").contains(caller);
    if (caller.equals("another cluster's node")) {
      return NO_TLS;
    }
    return allowed.contains(caller)
        ? PERMITTED
        : known || line.permission() == Permission.NODE ? "403" : "401";
  }

  private static String answer(Route line, Caller caller) {
    String path =
        line.path().replaceAll("\\{[^}]*}", line.path().contains("health") ? "liveness" : "1");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(caller.scheme() + "://127.0.0.1:" + api.port() + path));
    String body =
        switch (line.name()) {
          case "POST /messages" -> "{\"message\":\"m\",\"w\":1}";
          case "POST /secondaries" -> "{\"id\":\"s1\",\"url\":\"http://127.0.0.1:1\"}";
          case "PUT /faults", "PUT /nodes/{id}/faults" -> "{\"delayMs\":7}";
          case "POST /read-index" -> "{}";
          case "POST /trim" -> "{\"before\":1}";
          case String name when name.endsWith("json)") -> "{\"sequence\":1,\"message\":\"x\"}";
          default -> "";
        };
    boolean stream = line.path().equals("/replicate") && line.mediaType() == null;
    request.method(
        line.method(), body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (!body.isEmpty() || stream) {
      request.header(
          "Content-Type", stream ? "application/vnd.replog.stream;version=1" : "application/json");
    }
    if (caller.headers().length > 0) {
      request.headers(caller.headers());
    }
    long lastBefore = api.node.log().lastSequence();
    Faults faultsBefore = api.node.faults;
    HttpResponse<InputStream> answer;
    try {
      answer = caller.client().send(request.build(), BodyHandlers.ofInputStream());
      if (answer.statusCode() == 401 || answer.statusCode() == 403) {
        assertRefused(line, answer, new String(answer.body().readAllBytes(), UTF_8));
        assertThat(api.node.log().lastSequence()).isEqualTo(lastBefore);
        assertThat(api.node.faults).isEqualTo(faultsBefore);
        return Integer.toString(answer.statusCode());
      }
      answer.body().close();
      assertThat(answer.statusCode()).as(line.name()).isLessThan(500);
      return PERMITTED;
    } catch (SSLException e) {
      return NO_TLS;
    } catch (IOException e) {
      throw new AssertionError(line.name(), e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void assertRefused(Route line, HttpResponse<?> answer, String body) {
    Map<String, Object> problem = Api.json(body);
    boolean known = answer.statusCode() == 403;
    assertThat(problem)
        .containsEntry("type", "urn:replog:problem:" + (known ? "forbidden" : "unauthenticated"))
        .containsEntry("needs", line.permission().text());
    assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
    if (!known) {
      assertThat(answer.headers().firstValue("WWW-Authenticate").orElse(""))
          .startsWith("Bearer realm=");
    }
  }

  @Test
  void onlyAnOperatorGetsTheReceiptOfARawEntry() {
    api.node.appendToStream("first part", "secret");
    long raw = api.node.log().lastSequence();
    Hash hash = api.node.log().lastHash();
    var receipt =
        new Receipt(FakeNode.CLUSTER, raw, 1, 1, null, "secret", hash, hash, hash, 3, List.of());
    var before = api.node.receipting;
    api.node.receipting = new ReceiptResult.Given(() -> Optional.of(receipt));
    String path = "/messages/" + raw + "/receipt";
    String appender = "Bearer " + TOKENS.get(Role.APPEND);
    try {
      assertThat(api.get(path, "Authorization", appender).problem()).isEqualTo("forbidden");
      assertThat(api.get("/messages/1/receipt", "Authorization", appender).status()).isEqualTo(200);
      assertThat(api.get(path, "Authorization", "Bearer " + TOKENS.get(Role.OPERATE)).body())
          .contains("secret");
    } finally {
      api.node.receipting = before;
    }
  }

  @Test
  void tokenMustComeInOneAuthorizationHeader() {
    String token = TOKENS.get(Role.OPERATE);

    assertThat(api.get("/cluster?access_token=" + token).status()).isEqualTo(401);
    assertThat(api.get("/cluster", "Cookie", "JWT=" + token).status()).isEqualTo(401);
    assertThat(api.get("/cluster", "X-Authorization", "Bearer " + token).status()).isEqualTo(401);
    assertThat(api.get("/cluster", "Authorization", "Basic " + token).status()).isEqualTo(401);
    assertThat(api.get("/cluster", "Authorization", "bearer  " + token).status()).isEqualTo(200);
    assertThat(
            api.get(
                    "/cluster",
                    "Authorization",
                    "Bearer " + token,
                    "Authorization",
                    "Bearer a-token-that-nobody-has")
                .status())
        .isEqualTo(401);
  }

  /** A node forwards requests of clients whose token it has checked. */
  @Test
  void aNodeMaySendARequestForAClientAndThenHasTheClientsRole() throws Exception {
    String body = "{\"message\":\"m\",\"w\":1}";
    for (String role : List.of("read", "append", "operate", "node", "nonsense")) {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + api.port() + "/messages"))
              .header("Content-Type", "application/json")
              .header(RequestAuthenticator.ON_BEHALF_OF, role)
              .POST(BodyPublishers.ofString(body));
      boolean may = role.equals("append") || role.equals("operate");
      assertThat(client(CLUSTER_TLS).send(request.build(), BodyHandlers.ofString()).statusCode())
          .as(role)
          .isEqualTo(may ? 201 : 403);
    }
    // the node ignores the header if a client sends it
    assertThat(api.get("/cluster", RequestAuthenticator.ON_BEHALF_OF, "operate").status())
        .isEqualTo(401);
  }

  @Test
  void aProxyWithANodesCertificateDoesNotMakeItsClientsNodes() throws Exception {
    for (String header : List.of("Forwarded", "X-Forwarded-For")) {
      var request =
          HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + api.port() + "/cluster"))
              .header(header, "192.0.2.1");
      var response = client(CLUSTER_TLS).send(request.build(), BodyHandlers.ofString());
      assertThat(response.statusCode()).isEqualTo(403);
      assertThat(response.body()).contains("a proxy has presented a node's certificate");
    }
  }

  /** The quotas would treat such a request as anonymous. */
  @Test
  void aPaddedAuthorizationHeaderIsRejected() {
    String token = TOKENS.get(Role.READ);
    assertThat(api.get("/cluster", "Authorization", "Bearer  " + token).status()).isEqualTo(200);
    assertThat(api.get("/cluster", "Authorization", "Bearer" + " ".repeat(1100) + token).status())
        .isEqualTo(401);
  }

  @Test
  void differentlyEncodedPathsDoNotBypassTheCheck() throws IOException {
    for (String path :
        List.of(
            "//faults",
            "/./faults",
            "/x/../faults",
            "/%66aults",
            "/faults/",
            "/faults;x=1",
            "/faults%2f",
            "/health/../faults",
            "/health/%2e%2e/faults",
            "/FAULTS",
            "http://x/faults",
            "/faults#/health",
            "/health/..;/faults")) {
      String answer =
          api.raw(
              ("DELETE " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                  .getBytes(UTF_8));
      assertThat(answer).as(path).matches("(?s)HTTP/1.1 (400|401|404|405) .*");
    }
  }

  @Test
  void headNeedsTheSamePermissionAsGet() {
    HttpRequest.Builder head = api.request("/messages").method("HEAD", BodyPublishers.noBody());
    assertThat(api.send(head.build()).status()).isEqualTo(401);
    head.header("Authorization", "Bearer " + TOKENS.get(Role.READ));
    assertThat(api.send(head.build()).status()).isEqualTo(200);
  }

  @Test
  void healthIsOpen() {
    assertThat(api.get("/health").json()).containsEntry("status", "UP");
  }

  @Test
  void metricsCanBeOpenToEverybody() {
    try (Api open = Api.guarded(new AccessSettings(AccessTest::tokens, CLUSTER_TLS, false, true))) {
      assertThat(open.get("/prometheus").status()).isEqualTo(200);
      assertThat(open.get("/metrics").status()).isEqualTo(200);
      assertThat(open.get("/cluster").status()).isEqualTo(401);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "TOKENS,TOKENS,200", "TOKENS,MIXED,200", "TOKENS,ANONYMOUS,401",
    "ANONYMOUS,TOKENS,401", "ANONYMOUS,ANONYMOUS,200", "MIXED,TOKENS,200"
  })
  void nodesWithTokensAndNodesWithoutRejectEachOther(
      ClientPolicy own, ClientPolicy other, int status) throws Exception {
    MutualTls tls = new MutualTls(CLUSTER_TLS::identity, () -> own);
    Supplier<Tokens> tokens = own == ClientPolicy.TOKENS ? AccessTest::tokens : null;
    PeerHttp peer = new PeerHttp(new MutualTls(CLUSTER_TLS::identity, () -> other));
    try (Api node = Api.guarded(new AccessSettings(tokens, tls, false, false))) {
      var call = peer.get(node.request("/cluster").build().uri(), Duration.ofSeconds(10));
      assertThat(call.head().get().status().code()).isEqualTo(status);
    }
  }

  @Test
  void withoutTokensOnlyNodesMustAuthenticate() {
    try (Api nodes = Api.guarded(new AccessSettings(null, CLUSTER_TLS, false, false))) {
      assertThat(nodes.post("/messages", "{\"message\":\"m\",\"w\":1}").status()).isEqualTo(201);
      assertThat(nodes.post("/secondaries", "{}").status()).isEqualTo(401);
      assertThat(
              nodes
                  .send(
                      nodes
                          .request(
                              "/replicate",
                              "Content-Type",
                              "application/vnd.replog.stream;version=1")
                          .POST(BodyPublishers.noBody())
                          .build())
                  .status())
          .isEqualTo(403);
    }
  }

  @Test
  void theRegistrationsOfATokenAreLimitedButNotThoseOfNodes() throws Exception {
    try (Api own = Api.guarded(new AccessSettings(AccessTest::tokens, CLUSTER_TLS, false, false))) {
      String body = "{\"id\":\"s\",\"url\":\"http://127.0.0.1:1\"}";
      String[] operator = {"Authorization", "Bearer " + TOKENS.get(Role.OPERATE)};
      for (int i = 0; i < 30; i++) {
        assertThat(own.post("/secondaries", body, operator).status()).isIn(200, 201);
      }
      assertThat(own.post("/secondaries", body, operator).body())
          .contains("too many registrations in 30 s");

      HttpClient node = client(CLUSTER_TLS);
      HttpRequest register =
          HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + own.port() + "/secondaries"))
              .header("Content-Type", "application/json")
              .POST(BodyPublishers.ofString(body))
              .build();
      for (int i = 0; i < 50; i++) {
        assertThat(node.send(register, BodyHandlers.discarding()).statusCode()).isIn(200, 201);
      }
    }
  }

  @Test
  void plainHttpIsRejectedIfTlsIsRequired() throws Exception {
    try (Api strict =
        Api.guarded(new AccessSettings(AccessTest::tokens, CLUSTER_TLS, true, false))) {
      assertThat(strict.raw("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8)))
          .startsWith("HTTP/1.1 400 ")
          .contains("Content-Type: application/problem+json\r\n")
          .contains("\"detail\":\"this port accepts only TLS: use https:// in place of http://\"");
      HttpRequest register =
          HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + strict.port() + "/secondaries"))
              .header("Content-Type", "application/json")
              .header("Authorization", "Bearer " + TOKENS.get(Role.OPERATE))
              .POST(BodyPublishers.ofString("{\"id\":\"s\",\"url\":\"http://127.0.0.1:1\"}"))
              .build();
      HttpResponse<String> answer = client(CLUSTER_TLS).send(register, BodyHandlers.ofString());
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body()).contains("must begin with https");
    }
  }
}
