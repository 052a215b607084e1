package io.replog.http.problem;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import java.net.http.HttpRequest.BodyPublishers;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors that the framework reports by itself have the same form as the node's own errors. */
class FrameworkErrorsTest {
  @AutoClose private static final Api api = Api.start();

  @BeforeAll
  static void start() {
    api.node.append("a");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/nothing",
        "/messages/1/2",
        "/cluster/nothing",
        "/health/nothing",
        "/health/..%2fmessages",
        "/beans",
        "/env",
        "/stop"
      })
  void anUnknownPathIsNotFound(String path) {
    Answer answer = api.get(path);

    assertThat(answer.status()).isEqualTo(404);
    assertThat(answer.problem()).isEqualTo("not-found");
  }

  @ParameterizedTest
  @CsvSource({
    "PUT, /messages, 'GET,HEAD,POST'",
    "DELETE, /messages/1, 'GET,HEAD'",
    "POST, /cluster, 'GET,HEAD'",
    "GET, /replicate, POST",
    "GET, /v1/starts/chat/1, PUT",
    "PATCH, /faults, 'DELETE,GET,HEAD,PUT'",
    "OPTIONS, /messages, 'GET,HEAD,POST'",
  })
  void anUnsupportedMethodIsRejectedWithTheAllowedOnes(String method, String path, String allowed) {
    Answer answer = api.send(api.request(path).method(method, BodyPublishers.noBody()).build());

    assertThat(answer.status()).isEqualTo(405);
    assertThat(answer.problem()).isEqualTo("method-not-allowed");
    assertThat(String.join(",", answer.response().headers().allValues("Allow")).split("[, ]+"))
        .containsExactlyInAnyOrder(allowed.split(","));
  }

  /** Also checks that the list of supported requests is complete. */
  @Test
  void anUnsupportedMethodIsRejectedWithTheRoutesOfThePath() {
    for (String route : api.routes()) {
      String path = route.substring(route.indexOf('/'));
      Answer answer =
          api.send(
              api.request(path.replaceAll("\\{[^}]*}", "1"))
                  .method("PATCH", BodyPublishers.noBody())
                  .build());

      assertThat(answer.problem()).isEqualTo("method-not-allowed");
      assertThat(answer.json().get("detail").toString())
          .startsWith("PATCH /")
          .contains(path.startsWith("/health") ? "GET /health (" : route + " (");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/message, POST /messages",
    "/messages/1/2, GET /messages/{sequence}",
    "/clusters, GET /cluster",
    "/cluster/nothing, GET /cluster",
    "/health/nothing, GET /health",
    "/append, POST /messages",
    "/a//, GET /messages",
  })
  void anUnknownPathIsRejectedWithSimilarRoutes(String path, String supported) {
    assertThat(api.get(path).json().get("detail").toString())
        .startsWith("there is no " + path + "; supported are")
        .contains(supported + " (");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/messages",
        "/cluster",
        "/messages/1",
        "/hash/1",
        "/cluster/events",
        "/secondaries"
      })
  void anUnsupportedMediaTypeIsNotAcceptable(String path) {
    Answer answer = api.get(path, "Accept", "image/png");

    assertThat(answer.status()).isEqualTo(406);
    assertThat(answer.problem()).isEqualTo("not-acceptable");
  }

  @Test
  void aBrowserGetsProblemDocumentsToo() {
    assertThat(api.get("/nothing", "Accept", "text/html").problem()).isEqualTo("not-found");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /messages?from=%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
        "GET /a|b^c HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
        "GET /messages HTTP/1.1\r\nHost: localhost\r\nBad Header: 1\r\nConnection: close\r\n\r\n",
        "GET /messages HTTP/1.1\r\nConnection: close\r\n\r\n",
        "GET /messages HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n",
        "nonsense\r\n\r\n",
        "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: x\r\n\r\n",
      })
  void aBadRequestIsAProblem(String request) throws Exception {
    String answer = api.raw(request.getBytes(ISO_8859_1));

    assertThat(answer).matches("(?s)HTTP/1.[01] 400 .*").contains("application/problem+json");
    String body = answer.substring(answer.indexOf("\r\n\r\n") + 4);
    assertThat(Api.json(body)).containsEntry("type", "urn:replog:problem:invalid-request");
    assertThat(answer).doesNotContain("io.micronaut", "java.");
  }

  @Test
  void anInternalErrorRevealsNoInternals() {
    var view = api.node.view;
    api.node.view = null;
    Answer answer = api.get("/cluster");
    api.node.view = view;

    assertThat(answer.status()).isEqualTo(500);
    assertThat(answer.problem()).isEqualTo("internal-error");
    assertThat(answer.body()).doesNotContain("java", "null", "view");
  }

  @Test
  void headReturnsTheHeadersOfGetWithoutABody() {
    Answer get = api.get("/messages");
    Answer head =
        api.send(api.request("/messages").method("HEAD", BodyPublishers.noBody()).build());

    assertThat(head.status()).isEqualTo(200);
    assertThat(head.body()).isEmpty();
    assertThat(head.type()).isEqualTo(get.type());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/messages", "/cluster/events", "/pages/swagger-ui-bundle.js"})
  void requestsAfterAHeadRequestAreAnswered(String path) throws Exception {
    int begun = api.node.appends.size();
    String body = "{\"message\":\"m\",\"w\":1}";
    String append =
        "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + "Content-Length: %d\r\n\r\n%s".formatted(body.length(), body);
    String last = append.replace("Host:", "Connection: close\r\nHost:");

    String answers =
        api.raw(
            ("HEAD " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n" + append.repeat(2) + last)
                .getBytes(UTF_8));

    String[] parts = answers.split("HTTP/1.1 201 ");
    assertThat(parts).hasSize(4);
    assertThat(parts[0])
        .startsWith("HTTP/1.1 200 ")
        .endsWith("\r\n\r\n")
        .containsOnlyOnce("\r\n\r\n");
    assertThat(api.node.appends).hasSize(begun + 3);
  }

  @Test
  void theRootListsTheMainRoutes() {
    assertThat(api.get("/").body()).contains("/messages", "/cluster", "/health");
  }

  @Test
  void noOtherOriginMayReadResponses() {
    assertThat(api.get("/cluster", "Origin", "http://elsewhere.example").response().headers().map())
        .doesNotContainKey("access-control-allow-origin");
  }
}
