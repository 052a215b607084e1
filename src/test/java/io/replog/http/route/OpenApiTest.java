package io.replog.http.route;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.http.harness.Api;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.FakeNodeContext;
import io.replog.http.problem.Problem;
import io.replog.node.api.ClusterView;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.PathItem;
import io.swagger.v3.oas.models.examples.Example;
import io.swagger.v3.oas.models.media.Content;
import io.swagger.v3.oas.models.media.MediaType;
import io.swagger.v3.oas.models.media.Schema;
import io.swagger.v3.oas.models.responses.ApiResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the OpenAPI document with the server. */
@Timeout(60)
class OpenApiTest {

  @AutoClose private static final Api api = Api.start();
  private static ApiDocument document;

  @BeforeAll
  static void start() {
    document = ApiDocument.of(api);
  }

  @Test
  void documentAndRoutesMatch() {
    Set<String> described = new TreeSet<>();
    document
        .paths()
        .forEach(
            (path, item) ->
                item.readOperationsMap().keySet().forEach(m -> described.add(m + " " + path)));
    // the health endpoint has one route for both
    Set<String> served = new TreeSet<>(api.routes());
    assertThat(served.remove("GET /health/{selector}")).isTrue();
    served.addAll(List.of("GET /health/liveness", "GET /health/readiness"));
    served.add("HEAD /v1/stream/{name}"); // the only HEAD that says more than its GET
    assertThat(described).isEqualTo(served);
  }

  @Test
  void eachControllerHasARowAndNoOtherHandlerHasAController() {
    assertThat(
            RouteTable.ROUTES.stream()
                .filter(route -> route.handler().isController())
                .map(route -> route.method() + " " + route.path()))
        .as("a new route needs a row in RouteTable")
        .hasSameElementsAs(api.controllerRoutes().toList());
  }

  @Test
  void theTableAndTheDocumentAgreeOnWhichRoutesTakeABody() {
    for (Route route : RouteTable.ROUTES) {
      if (route.method().equals("POST") || route.method().equals("PUT")) {
        PathItem item = document.paths().get(route.path());
        Operation operation = route.method().equals("POST") ? item.getPost() : item.getPut();
        assertThat(route.maxBodyBytes() > 0)
            .as("%s takes a body", route.name())
            .isEqualTo(operation.getRequestBody() != null);
      }
    }
  }

  @Controller
  @Requires(property = "test.unlisted")
  static final class UnlistedController {
    @Get("/unlisted")
    String get() {
      return "served";
    }
  }

  @Test
  void aControllerWithoutARowIsRefusedAlsoWithoutTokens() {
    try (Api own =
        new Api(new FakeNodeContext().properties(Map.of("test.unlisted", "yes")).start())) {
      Api.Answer answer = own.get("/unlisted");
      assertThat(answer.problem()).isEqualTo("not-found");
      assertThat(answer.body()).contains("no row in RouteTable");
    }
  }

  @Test
  void everyProblemTypeIsDocumented() throws IOException {
    Set<String> names =
        Arrays.stream(Problem.Kind.values())
            .map(kind -> kind.name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .map(name -> "urn:replog:problem:" + name)
            .collect(Collectors.toCollection(TreeSet::new));
    names.add("urn:replog:problem:not-secondary"); // used only by replication streams
    Schema<?> type = (Schema<?>) document.schema("Problem").getProperties().get("type");
    assertThat(type.getEnum().stream().map(Object::toString))
        .containsExactlyElementsOf(
            type.getEnum().stream().map(Object::toString).distinct().toList());
    assertThat(new TreeSet<>(type.getEnum().stream().map(Object::toString).toList()))
        .isEqualTo(names);
    List<String> rows = errorRows();
    assertThat(names)
        .map(name -> "`" + name.substring(name.lastIndexOf(':') + 1) + "`")
        .allSatisfy(name -> assertThat(rows).anyMatch(row -> row.contains(name)));
  }

  /** Returns the first cell of each row in the table of errors, which {@code /api} shows. */
  private static List<String> errorRows() {
    String errors = api.get("/openapi.yml").body().split("<summary>Errors</summary>", 2)[1];
    return errors
        .substring(0, errors.indexOf("</details>"))
        .lines()
        .filter(line -> line.strip().startsWith("|"))
        .map(row -> row.split("\\|", 3)[1])
        .toList();
  }

  @Test
  void examplesMatchTheirSchemas() {
    int[] examples = {0};
    document
        .contents()
        .flatMap(content -> content.values().stream())
        .filter(media -> media.getExamples() != null)
        .forEach(
            media -> {
              for (Example example : media.getExamples().values()) {
                examples[0]++;
                document.assertFits(
                    ApiDocument.plain(example.getValue()), media.getSchema(), "example");
              }
            });
    assertThat(examples[0]).isGreaterThan(10);
  }

  @Test
  void everyResponseHasAnExampleWithItsStatus() {
    int[] answers = {0};
    document
        .paths()
        .forEach(
            (path, item) ->
                item.readOperationsMap()
                    .forEach(
                        (method, operation) ->
                            operation
                                .getResponses()
                                .forEach(
                                    (status, answer) -> {
                                      answers[0]++;
                                      assertShown(
                                          document.response(answer), status, method + " " + path);
                                    })));
    assertThat(answers[0]).isGreaterThan(100);
  }

  private static void assertShown(ApiResponse response, String status, String where) {
    Content content = response.getContent();
    if (content == null
        || content.keySet().stream()
            .anyMatch(type -> type.contains("frames") || type.endsWith(".kept"))) {
      return; // without a body, or with a binary one
    }
    assertThat(content.values())
        .as("an example of %s of %s", status, where)
        .anyMatch(media -> media.getExample() != null || media.getExamples() != null);
    MediaType problem = content.get("application/problem+json");
    if (problem != null) {
      problem
          .getExamples()
          .values()
          .forEach(
              example ->
                  assertThat(Api.json(example.getValue().toString()))
                      .as(where)
                      .containsEntry("status", Integer.valueOf(status)));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /messages, 200",
    "GET, /messages/{sequence}, 200",
    "GET, /messages/{sequence}, 404",
    "GET, /hash/{sequence}, 200",
    "GET, /cluster, 200",
    "GET, /secondaries, 200",
    "GET, /faults, 200",
    "PUT, /faults, 200",
    "PUT, /faults, 400",
    "POST, /messages, 201",
    "POST, /messages, 400",
    "POST, /secondaries, 201",
    "POST, /trim, 200",
    "POST, /trim, 400",
    "POST, /replicate, 409",
    "GET, /health, 200",
    "GET, /health/liveness, 200",
    "GET, /health/readiness, 200",
  })
  void responsesMatchTheDocument(String method, String path, int status) {
    api.post("/messages", "{\"message\":\"x\"}", "Idempotency-Key", "k");
    api.node.view =
        FakeNode.view(
            NodeRole.MASTER,
            List.of(
                new ClusterView.Secondary(
                    "s0",
                    "http://s0",
                    NodeStatus.HEALTHY,
                    true,
                    ReplicationState.STREAMING,
                    1,
                    0,
                    5L)));
    String at = path.replace("{sequence}", status == 404 ? "999999" : "1");
    boolean bad = status == 400;
    Api.Answer answer =
        switch (method) {
          case "GET" -> api.get(at);
          case "PUT" -> api.put(at, bad ? "{\"x\":1}" : "{\"delayMs\":0}");
          default ->
              api.post(
                  at,
                  switch (path) {
                    case "/messages" -> bad ? "{\"W\":1}" : "{\"message\":\"y\",\"w\":1}";
                    case "/trim" -> bad ? "{\"before\":0}" : "{\"before\":1}";
                    case "/secondaries" -> "{\"id\":\"s1\",\"url\":\"http://127.0.0.1:1\"}";
                    default -> "{\"sequence\":1,\"message\":\"x\"}";
                  });
        };
    assertThat(answer.status()).as(answer.body()).isEqualTo(status);
    document.assertDeclared(method, path, answer);
  }

  @Test
  void undocumentedMemberIsDetected() {
    assertThat(
            org.assertj.core.api.Assertions.catchThrowable(
                () ->
                    document.assertFits(
                        Map.of("node", "n", "secret", 1), document.schema("Copy"), "copy")))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void documentationMentionsTheDocument() throws IOException {
    assertThat(Files.readString(Path.of("docs/use/messages.md"), UTF_8))
        .contains("GET /openapi.yml");
  }
}
