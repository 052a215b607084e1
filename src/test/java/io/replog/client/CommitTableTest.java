package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.NamedStream.Caps;
import io.replog.client.NamedStream.Settings;
import io.replog.client.StubNode.Request;
import io.replog.client.StubNode.Response;
import io.replog.json.JsonValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import tools.jackson.core.JsonGenerator;

/**
 * Plays the cases of {@code client-commits.json}, as the clients of the other languages do. A Java
 * handler defers or parks by throwing, so no call can follow these; a new attempt makes the next.
 */
class CommitTableTest {
  private static final String JSON = "application/json";
  private static final List<String> OF_JOB = List.of("finish", "defer", "park");

  private final Json table =
      Json.read(Files.readString(Path.of("src/test/resources/client-commits.json")));

  CommitTableTest() throws IOException {}

  @TestFactory
  Stream<DynamicTest> cases() {
    return table.objects("cases").stream()
        .map(one -> DynamicTest.dynamicTest(one.text("name"), () -> play(one.objects("calls"))));
  }

  @TestFactory
  Stream<DynamicTest> sharing() {
    return table.objects("sharing").stream()
        .map(one -> DynamicTest.dynamicTest(one.text("name"), () -> share(one)));
  }

  private void play(List<Json> calls) throws ClientException {
    try (var node = new StubNode();
        var client = new ReplogClient(node.url())) {
      var script = new Script(node, client);
      List<Json> inJob = calls.stream().dropWhile(call -> !isOfJob(call)).toList();
      calls.subList(0, calls.size() - inJob.size()).forEach(call -> script.run(call, null));
      if (inJob.isEmpty()) {
        return;
      }
      List<Json> finishes = inJob.stream().takeWhile(call -> !isWait(call)).toList();
      if (finishes.size() == inJob.size()) {
        script.runJob(finishes, null);
      } else if (finishes.isEmpty()) {
        script.runJob(List.of(), inJob.getFirst());
      } else {
        for (Json last : inJob.subList(finishes.size(), inJob.size())) {
          if (isWait(last)) {
            script.runJob(finishes, last);
          } else {
            script.runJob(Stream.concat(finishes.stream(), Stream.of(last)).toList(), null);
          }
        }
      }
    }
  }

  private static boolean isOfJob(Json call) {
    return OF_JOB.contains(call.text("call"));
  }

  private static boolean isWait(Json call) {
    return isOfJob(call) && !call.text("call").equals("finish");
  }

  /** The server and the checks of one case. */
  private final class Script {
    private final ReplogClient client;
    private final Queue<String> answers = new ConcurrentLinkedQueue<>();
    private final List<Request> exchanged = new CopyOnWriteArrayList<>();
    private final List<String> leaseActions = new CopyOnWriteArrayList<>();
    private final Map<String, Object> names = new HashMap<>();

    Script(StubNode node, ReplogClient client) {
      this.client = client;
      node.computes(this::respond);
    }

    private Response respond(Request request) {
      if (request.line().contains(" /v1/claims/")) {
        return answer("job");
      } else if (request.line().contains(" /v1/leases/")) {
        leaseActions.add(parse(request.body()).text("action"));
        return answer("done");
      } else if (request.line().contains(" /v1/readers/")) {
        return answer("done");
      }
      exchanged.add(request);
      return answer(requireNonNullElse(answers.poll(), "absent"));
    }

    /**
     * @param wait the deferral or parking that the handler throws after its calls, or null
     */
    void runJob(List<Json> calls, Json wait) throws ClientException {
      List<Throwable> thrown = new ArrayList<>();
      Worker[] worker = {null};
      var handler =
          new Claim.Handler() {
            @Override
            public Claim.Result handle(Claim claim) {
              worker[0].drain(Duration.ofDays(1));
              calls.forEach(call -> run(call, claim));
              if (wait == null) {
                return Claim.Result.DONE;
              }
              throw wait.text("call").equals("park")
                  ? Wait.park("no item")
                  : Wait.delay(Duration.ofMinutes(1));
            }

            @Override
            public void onWarning(String stream, String text, Throwable cause) {
              thrown.add(cause);
            }
          };
      leaseActions.clear();
      worker[0] = client.worker("pool", "jobs/", Worker.Options.DEFAULT, handler);
      worker[0].run();

      if (wait != null && wait.text("error") != null) {
        assertThat(thrown).map(CommitTableTest::kindOf).containsExactly(wait.text("error"));
        assertThat(leaseActions).isEmpty();
      } else {
        assertThat(thrown).isEmpty();
        assertThat(leaseActions).isEqualTo(wait == null ? List.of() : List.of(wait.text("call")));
      }
    }

    void run(Json call, Claim claim) {
      List<Json> exchanges = call.objects("exchanges");
      exchanges.forEach(exchange -> answers.add(exchange.text("answer")));
      exchanged.clear();
      Object result = null;
      Exception failure = null;
      try {
        result = make(call, claim);
      } catch (ClientException | IllegalArgumentException | IllegalStateException e) {
        failure = e;
      }

      String kind = failure == null ? null : kindOf(failure);
      if (claim != null
          && failure instanceof CommitRefusedException refused
          && refused.failures().containsKey(call.objects("writes").size())) {
        kind = "job-lost";
      }
      assertThat(kind).as("%s", failure).isEqualTo(call.text("error"));
      if (call.text("text") != null) {
        assertThat(failure).hasMessageContaining(call.text("text"));
      }
      assertThat(result).isEqualTo(call.members().get("result"));
      assertThat(exchanged).hasSameSizeAs(exchanges);
      for (int i = 0; i < exchanges.size(); i++) {
        match(exchanges.get(i).members().get("request"), describe(exchanged.get(i)), "", names);
      }
    }

    private Object make(Json call, Claim claim) throws ClientException {
      NamedStream stream = client.stream(call.text("stream", "none"));
      String key = call.text("key");
      switch (call.text("call")) {
        case "commit" -> {
          List<Write> writes = call.objects("writes", CommitTableTest::writeOf);
          return key == null ? client.commit(writes) : client.commit(writes, key);
        }
        case "finish" -> {
          return claim.finish(call.objects("writes", CommitTableTest::writeOf));
        }
        case "append" -> {
          return stream.appendWith(optionsOf(call), typeOf(call), dataOf(call));
        }
        case "create" -> stream.create(JSON, seconds(call.object("create"), "ttl"), false);
        case "fork" ->
            client.stream("source")
                .fork(call.text("stream"), NamedStream.NOW, seconds(call.object("create"), "ttl"));
        default -> throw new AssertionError(call);
      }
      return null;
    }
  }

  private void share(Json expected) throws Exception {
    var stored = new AtomicInteger();
    var calls = new AtomicInteger();
    var sharedRequests = new AtomicInteger();

    List<Object> writes = new CopyOnWriteArrayList<>();
    Json result = expected.object("result");
    try (var node = new StubNode();
        var client = new ReplogClient(node.url(), () -> new Credentials("token", null));
        var threads = Executors.newFixedThreadPool(16)) {
      node.computes(
          request -> {
            if (!request.line().equals("POST /v1/writes")) {
              LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
              stored.incrementAndGet();
              return answer("stored");
            }
            List<Json> shared = SharedWritesTest.writesOf(request);
            shared.forEach(write -> writes.add(withValues(write)));
            if (sharedRequests.incrementAndGet() == 1 && expected.text("first") != null) {
              return answer(expected.text("first"));
            }
            stored.addAndGet(result.number("status") == 200 ? shared.size() : 0);
            var results = Collections.nCopies(shared.size(), result.members());
            return new Response(200, JSON, format(Map.of("results", results)), Map.of());
          });
      long endNanos = System.nanoTime() + Duration.ofSeconds(30).toNanos();
      List<Callable<Void>> callers =
          IntStream.range(0, 16)
              .<Callable<Void>>mapToObj(
                  i ->
                      () -> {
                        while (sharedRequests.get() < 3 && System.nanoTime() - endNanos < 0) {
                          client.stream("s" + i)
                              .appendWith(optionsOf(expected), JSON, "[1]".getBytes(UTF_8));
                          calls.incrementAndGet();
                        }
                        return null;
                      })
              .toList();
      for (var caller : threads.invokeAll(callers)) {
        caller.get();
      }
    }

    assertThat(sharedRequests).hasValueGreaterThanOrEqualTo(3);
    assertThat(calls).hasValue(stored.get());
    writes.forEach(write -> match(expected.members().get("write"), write, "", new HashMap<>()));
  }

  private Response answer(String name) {
    Json answer = table.object("answers").object(name);
    if (answer.text("failure") != null) {
      return null;
    }
    Map<String, String> headers = answer.object("headers").membersExcept("Content-Type");
    return new Response(
        answer.number("status").intValue(),
        answer.object("headers").text("Content-Type", JSON),
        answer.object("body") == null ? "" : format(answer.object("body").members()),
        headers);
  }

  private static Write writeOf(Json write) {
    String stream = write.text("stream");
    Json create = write.object("create");
    Write change;
    if (write.members().containsKey("append") || write.text("text") != null) {
      change = Write.append(stream, optionsOf(write), typeOf(write), dataOf(write));
    } else if (create != null) {
      change = Write.create(stream, create.text("contentType", JSON), settingsOf(create));
    } else {
      return Write.close(stream);
    }
    return write.isTrue("close") ? change.andClose() : change;
  }

  private static AppendOptions optionsOf(Json write) {
    var options = new AppendOptions(write.text("key"), false, write.text("at"));
    Json create = write.object("create");
    return create == null ? options : options.withCreate(settingsOf(create));
  }

  private static Settings settingsOf(Json create) {
    return new Settings(
        seconds(create, "ttl"),
        new Caps(
            create.number("maxAppends"), create.number("maxBytes"), seconds(create, "maxAge")));
  }

  private static Duration seconds(Json object, String member) {
    return object.number(member) == null ? null : Duration.ofSeconds(object.number(member));
  }

  private static String typeOf(Json write) {
    return write.text("contentType", JSON);
  }

  private static byte[] dataOf(Json write) {
    return write.text("text", format(write.members().get("append"))).getBytes(UTF_8);
  }

  private static String kindOf(Throwable failure) {
    return switch (failure) {
      case ClientException e -> OutcomeTableTest.kindOf(e);
      case IllegalArgumentException _ -> "invalid";
      case IllegalStateException _ -> "ended";
      default -> throw new AssertionError(failure);
    };
  }

  private static Map<String, Object> describe(Request request) {
    Map<String, Object> parts = new HashMap<>();
    String[] line = request.line().split(" ", -1);
    parts.put("method", line[0]);
    parts.put("path", line[1]);
    if (line[1].equals("/v1/writes")) {
      Json body = parse(request.body());
      List<Object> writes = body.objects("writes", CommitTableTest::withValues);
      parts.put("body", Map.of("atomic", body.isTrue("atomic"), "writes", writes));
    } else if (!request.body().isEmpty()) {
      parts.put("body", valueOf(request.body()));
    }
    if (!request.header("Replog-create").isEmpty()) {
      parts.put("create", valueOf(request.header("Replog-create")));
    }
    if (!request.header("Producer-id").isEmpty()) {
      parts.put(
          "producer",
          Map.of(
              "id", request.header("Producer-id"),
              "epoch", valueOf(request.header("Producer-epoch")),
              "seq", valueOf(request.header("Producer-seq"))));
    }
    parts.put("at", request.header("If-match"));
    parts.put("ttl", request.header("Stream-ttl"));
    parts.values().removeIf(""::equals);
    return parts;
  }

  /** The Java client sends JSON in base64 too, and the node takes that like {@code append}. */
  private static Object withValues(Json write) {
    Map<Object, Object> members = new HashMap<>(write.members());
    if (JSON.equals(write.text("contentType"))) {
      byte[] data = Base64.getDecoder().decode(write.text("base64"));
      members.put("append", valueOf(new String(data, UTF_8)));
    }
    return members;
  }

  private static void match(Object pattern, Object value, String at, Map<String, Object> names) {
    switch (pattern) {
      case Map<?, ?> members -> {
        assertThat(value).as(at).isInstanceOf(Map.class);
        members.forEach(
            (name, inner) -> match(inner, ((Map<?, ?>) value).get(name), at + "." + name, names));
      }
      case List<?> items -> {
        assertThat((List<?>) value).as(at).hasSameSizeAs(items);
        for (int i = 0; i < items.size(); i++) {
          match(items.get(i), ((List<?>) value).get(i), at + "." + i, names);
        }
      }
      case String text when text.equals("$age") ->
          assertThat(((Number) value).longValue()).as(at).isNotNegative();
      case String text when text.equals("*") || text.startsWith("$") -> {
        assertThat(value).as(at).isNotNull();
        if (at.endsWith("create.call")) {
          assertThat((String) value).matches("[0-9a-f]{32}");
        }
        if (text.startsWith("$") && !names.containsKey(text)) {
          assertThat(value instanceof String && names.containsValue(value)).as(at).isFalse();
          names.put(text, value);
        }
        assertThat(value).as(at).isEqualTo(names.getOrDefault(text, value));
      }
      case null, default -> assertThat(value).as(at).isEqualTo(pattern);
    }
  }

  private static Json parse(String object) {
    try {
      return Json.read(object);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Object valueOf(String json) {
    return parse("{\"value\":" + json + "}").members().get("value");
  }

  private static String format(Object value) {
    return JsonValues.write(out -> write(out, value));
  }

  private static void write(JsonGenerator out, Object value) {
    switch (value) {
      case Map<?, ?> members -> {
        out.writeStartObject();
        members.forEach((name, inner) -> write(out.writeName((String) name), inner));
        out.writeEndObject();
      }
      case List<?> items -> {
        out.writeStartArray();
        items.forEach(item -> write(out, item));
        out.writeEndArray();
      }
      case String text -> out.writeString(text);
      case null, default -> out.writeRawValue(String.valueOf(value));
    }
  }
}
