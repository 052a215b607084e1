package io.replog.it.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.yaml.snakeyaml.Yaml;

/**
 * Sends a text of 8 MB in each member and as a member's name of each JSON body in {@code
 * openapi.yml}, six requests at once, to a node with a heap of 96 MiB.
 */
@Tag("slow")
class LongTextsIT {
  private static final int AT_ONCE = 6;
  private static final int BYTES = 8_000_000;
  private static final String SLOT = "?";

  /** One character beyond Latin-1 doubles the memory of a {@code String}. */
  private static final String TEXT = "x".repeat(BYTES) + "\u20ac";

  /** Valid bodies of {@code /v1/writes}, which reads some members only beside others. */
  private static final List<String> WRITES =
      List.of(
          """
          {"writes":[{"stream":"s","append":[1],"producer":{"id":"p","epoch":0,"seq":0}}]}\
          """,
          """
          {"writes":[{"stream":"s","base64":"MQ==","contentType":"application/json","key":"k"}]}\
          """,
          """
          {"writes":[{"stream":"s","reader":"r","position":"-1","from":"-1"}]}\
          """);

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static TestNode node;
  private static JsonObject api;

  @BeforeAll
  static void start() throws IOException {
    List<String> jvm = new ArrayList<>(ReplogProcess.SMALL);
    jvm.addAll(List.of("-Xmx96m", "-XX:+ExitOnOutOfMemoryError"));
    node = TestCluster.with(processes).secondaries(0).faults().jvm(jvm).make().start().master();
    node.api().put("/v1/stream/s", "").expect(201);
    Object yaml = new Yaml().load(Files.readString(Path.of("src/main/resources/openapi.yml")));
    api = new Gson().toJsonTree(yaml).getAsJsonObject();
  }

  @Test
  void noLongTextInAMemberOrItsNameEndsTheNode() throws Exception {
    List<String> swept = new ArrayList<>();
    for (var path : api.getAsJsonObject("paths").entrySet()) {
      for (String method : List.of("put", "post")) {
        JsonElement schema =
            at(
                path.getValue(),
                List.of(method, "requestBody", "content", "application/json", "schema"));
        String route = (method.equals("put") ? "PUT " : "POST ") + path.getKey();
        List<List<String>> slots = schema.isJsonObject() ? slots(schema, List.of()) : List.of();
        for (List<String> slot : slots) {
          swept.add(route + " " + String.join(".", slot));
          String body = with(surroundings(route, slot), slot).toString();
          assertSurvives(route, body, TEXT);
        }
      }
    }
    assertThat(swept)
        .contains(
            "POST /v1/writes writes.0.stream",
            "POST /v1/writes writes.0.create.?",
            "POST /messages keys.0",
            "POST /v1/poll streams.?",
            "PUT /v1/readers/{reader}/{name} ");
  }

  @Test
  void noLongNumberOrValidBase64EndsTheNode() throws Exception {
    String digits = "1".repeat(BYTES);
    assertSurvives("POST /messages", "{\"timeoutMs\":?}", digits);
    assertSurvives(
        "POST /v1/writes", "{\"writes\":[{\"stream\":\"s\",\"create\":{\"ttl\":?}}]}", digits);
    String binary =
        """
        {"writes":[{"stream":"b","create":{},"contentType":"a/b","base64":"?"}]}\
        """;
    assertSurvives("POST /v1/writes", binary, "/".repeat(BYTES));
    assertSurvives("POST /v1/writes", binary, "\\/" + "/".repeat(BYTES - 1));
  }

  @Test
  void noCrowdOfShorterTextsEndsTheNode() throws Exception {
    String ofMegabyte = "\"" + "x".repeat(BYTES / 8) + "\u20ac\"";
    String eight = String.join(",", Collections.nCopies(8, ofMegabyte));
    assertSurvives("POST /messages", "{\"messages\":[?]}", eight);
    assertSurvives("POST /read-index", "{\"renew\":[?]}", eight);
    String write =
        "{\"stream\":\"s\",\"append\":[1],\"at\":\"%s\u20ac\"}".formatted("x".repeat(4000));
    assertSurvives(
        "POST /v1/writes", "{\"writes\":[?]}", String.join(",", Collections.nCopies(1000, write)));
  }

  @Test
  void noLongTextInSingleQuotesEndsTheNode() throws Exception {
    assertSurvives("POST /messages", "'{?}' ", TEXT);
  }

  /**
   * Returns the path of each value below a schema, and one that ends with {@link #SLOT} for each
   * object.
   */
  private static List<List<String>> slots(JsonElement element, List<String> path) {
    JsonObject schema = element.getAsJsonObject();
    if (schema.has("$ref")) {
      List<String> steps = List.of(schema.get("$ref").getAsString().substring(2).split("/", -1));
      return slots(at(api, steps), path);
    }
    List<List<String>> slots = new ArrayList<>();
    for (String choice : List.of("oneOf", "anyOf", "allOf")) {
      if (schema.has(choice)) {
        schema.getAsJsonArray(choice).forEach(one -> slots.addAll(slots(one, path)));
      }
    }
    if (schema.has("items")) {
      slots.addAll(slots(schema.get("items"), plus(path, "0")));
    }
    if (schema.has("properties")) {
      schema
          .getAsJsonObject("properties")
          .asMap()
          .forEach((name, member) -> slots.addAll(slots(member, plus(path, name))));
    }
    if (schema.has("properties") || schema.has("additionalProperties")) {
      slots.add(plus(path, SLOT));
    }
    slots.add(path);
    return slots.stream().distinct().toList();
  }

  private static JsonElement surroundings(String route, List<String> slot) {
    if (!route.endsWith("/v1/writes")) {
      return new JsonObject();
    }
    List<JsonElement> bodies = WRITES.stream().map(JsonParser::parseString).toList();
    return bodies.stream()
        .filter(body -> !at(body, slot).isJsonNull())
        .findFirst()
        .orElse(bodies.getFirst());
  }

  /** Returns a value with {@link #SLOT} at a path. */
  private static JsonElement with(JsonElement value, List<String> path) {
    if (path.isEmpty()) {
      return new JsonPrimitive(SLOT);
    }
    String step = path.getFirst();
    JsonElement inner =
        step.equals(SLOT)
            ? new JsonPrimitive(1)
            : with(at(value, List.of(step)), path.subList(1, path.size()));
    if (step.equals("0")) {
      JsonArray array = new JsonArray();
      array.add(inner);
      return array;
    }
    JsonObject object = value.isJsonObject() ? value.getAsJsonObject() : new JsonObject();
    object.add(step, inner);
    return object;
  }

  private static JsonElement at(JsonElement root, List<String> path) {
    JsonElement value = root;
    for (String step : path) {
      value =
          switch (value) {
            case JsonArray array when step.equals("0") -> array.get(0);
            case JsonObject object when object.has(step) -> object.get(step);
            default -> JsonNull.INSTANCE;
          };
    }
    return value;
  }

  private static List<String> plus(List<String> path, String step) {
    return Stream.concat(path.stream(), Stream.of(step)).toList();
  }

  /** The node may refuse requests for lack of memory, but it must judge at least one. */
  private static void assertSurvives(String route, String template, String text) throws Exception {
    byte[] body = template.replace(SLOT, text).getBytes(UTF_8);
    String target = route.replace("{id}", node.id()).replaceAll("\\{\\w+}", "s");
    String type = template.startsWith("'") ? "" : "Content-Type: application/json\r\n";
    byte[] head =
        "%s HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n"
            .formatted(target, type, body.length)
            .getBytes(UTF_8);
    Callable<String> request = () -> statusOf(head, body);
    List<String> statuses;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      statuses =
          threads.invokeAll(Collections.nCopies(AT_ONCE, request)).stream()
              .map(
                  one ->
                      one.state() == Future.State.SUCCESS
                          ? one.resultNow()
                          : "" + one.exceptionNow())
              .toList();
    }
    assertThat(node.process().output()).as("%s %s", route, template).doesNotContain("OutOfMemory");
    assertThat(statuses)
        .as("%s %s", route, template)
        .allMatch(status -> status.matches("[24]..|503"))
        .anyMatch(status -> !status.equals("503"));
  }

  private static String statusOf(byte[] head, byte[] body) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(head);
      socket.getOutputStream().write(body);
      var response = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      return response.readLine().split(" ", 3)[1];
    }
  }
}
