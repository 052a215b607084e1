package io.replog.it.clients;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.StubNode;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Follows the traces of 32 concurrent callers of each library, with its real SDK. An even caller
 * appends, and an odd one commits. A worker then handles the jobs, and reads each stream once.
 */
@Tag("slow")
@Timeout(600)
class TracesIT {
  private static final int CALLERS = 32;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @BeforeAll
  static void requireLibraries() {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
  }

  @Test
  void eachTraceHasItsRequestItsWriteAndItsJobAfterATakeoverAndAnErasure() throws Exception {
    TestCluster cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(1)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    Map<String, List<Json>> written = new HashMap<>();
    for (String library : Libraries.NAMES) {
      written.put(library, run(library, "write", cluster));
    }

    TestNode former = cluster.awaitActive();
    long lastWrite = former.api().lastSequence();
    former.process().kill();
    TestNode successor = cluster.awaitActive();
    former.start();
    cluster.awaitWhole();
    erase(successor.api());
    assertThat(successor.api().cluster().number("compaction", "boundary")).isGreaterThan(lastWrite);

    for (String library : Libraries.NAMES) {
      List<Json> spans = new ArrayList<>(written.get(library));
      spans.addAll(run(library, "work", cluster));
      List<Integer> callers = new ArrayList<>();
      for (List<Json> trace : tracesOf(spans)) {
        assertThat(trace).as("%s: %s", library, trace).hasSize(4);
        int caller = (int) only(trace, "request").number("attributes", "caller");
        assertJob(trace, library + "/" + caller);
        assertChild(only(trace, "replog.job"), assertWrite(trace, library));
        callers.add(caller);
      }
      assertThat(callers)
          .as(library)
          .containsExactlyInAnyOrderElementsOf(IntStream.range(0, CALLERS).boxed().toList());
    }
  }

  @Test
  void aMasterOfThePreviousVersionStoresEachTracedWriteOnceAndEachJobBeginsATrace()
      throws Exception {
    TestCluster cluster =
        ReleasedJar.previous(processes).start(TestCluster.with(processes).secondaries(0));
    for (String library : Libraries.NAMES) {
      assertThat(tracesOf(run(library, "write", cluster)))
          .as(library)
          .hasSize(CALLERS)
          .allSatisfy(trace -> assertThat(trace).hasSize(2))
          .allSatisfy(trace -> assertWrite(trace, library));
      for (int caller = 0; caller < CALLERS; caller++) {
        Json values = cluster.api().get("/v1/stream/" + library + "/" + caller).expect(200).json();
        assertThat(values.strings()).containsExactly("secret-value");
      }

      assertThat(tracesOf(run(library, "work", cluster)))
          .as(library)
          .hasSize(CALLERS)
          .allSatisfy(
              trace -> {
                Json job = only(trace, "replog.job");
                assertThat(job.has("parentId")).as("%s", job).isFalse();
                assertJob(trace, job.text("attributes", "messaging.destination.name"));
              });
    }
  }

  @Test
  void aCommandLoadsNoClassOfOpenTelemetry() {
    try (var node = new StubNode()) {
      node.answers(
          200,
          "application/json",
          "[\"a value\"]",
          Map.of("Stream-Next-Offset", "1", "Stream-Up-To-Date", "true"));
      ReplogProcess command =
          processes.add(
              "command",
              List.of("-Xlog:class+load", "-XX:TieredStopAtLevel=1"),
              List.of("stream", "read", "s", "--url", "" + node.url()),
              Map.of());
      command.start();
      assertThat(command.awaitExit(TestNode.TO_LOAD)).isZero();
      assertThat(command.wholeOutput().lines())
          .anyMatch(line -> line.contains("a value"))
          .anyMatch(line -> line.contains("io.replog.client.Spans"))
          .noneMatch(line -> line.contains("io.opentelemetry"));
    }
  }

  /** Runs a library's program, and returns its spans. */
  private List<Json> run(String library, String action, TestCluster cluster)
      throws IOException, InterruptedException {
    String program =
        switch (library) {
          case "java" -> PrintedPrograms.JAVA + " " + JavaTraces.class.getName();
          case "typescript" ->
              "node '%s'".formatted(PrintedPrograms.LIBRARIES.resolve("traces.js"));
          default ->
              "venv/bin/python '%s' %s"
                  .formatted(PrintedPrograms.LIBRARIES.resolve("traces.py"), library);
        };
    String urls = cluster.masters().stream().map(one -> "" + one.url()).collect(joining(","));
    try (var programs = new PrintedPrograms(processes, Path.of("/dev/null"))) {
      String line = "REPLOG_URL=%s exec %s %s %s/".formatted(urls, program, action, library);
      List<String> spans = programs.start(library, "", line).finish();
      assertThat(spans).noneMatch(span -> span.contains("secret") || span.contains("error.type"));
      return spans.stream().map(Json::parse).toList();
    }
  }

  private static void erase(NodeApi master) {
    long seal = master.post("/erase", "").expect(202).json().number("sequence");
    Wait.until(
        "the erasure is complete",
        TestNode.TO_LOAD,
        () -> master.get("/erase").json().number("erasedBefore") >= seal);
  }

  private static Collection<List<Json>> tracesOf(List<Json> spans) {
    return spans.stream().collect(groupingBy(span -> span.text("traceId"))).values();
  }

  /** Checks the span of a caller's append or commit, and returns it. */
  private static Json assertWrite(List<Json> trace, String library) {
    Json request = only(trace, "request");
    long caller = request.number("attributes", "caller");
    Json write = spanOf(trace, caller % 2 == 0 ? "append" : "commit", "PRODUCER");
    assertChild(write, request);
    if (caller % 2 == 0) {
      assertStream(write, library + "/" + caller);
    }
    return write;
  }

  private static void assertJob(List<Json> trace, String stream) {
    Json job = spanOf(trace, "job", "CONSUMER");
    assertStream(job, stream);
    assertThat(job.text("attributes", "messaging.consumer.group.name")).isEqualTo("traces");
    assertThat(job.number("attributes", "replog.attempt")).isEqualTo(1);
    Json read = spanOf(trace, "read", "CLIENT");
    assertStream(read, stream);
    assertChild(read, job);
  }

  private static Json spanOf(List<Json> trace, String operation, String kind) {
    Json span = only(trace, "replog." + operation);
    assertThat(
            List.of(
                span.text("kind"),
                span.text("attributes", "messaging.system"),
                span.text("attributes", "messaging.operation.name")))
        .as("%s", span)
        .containsExactly(kind, "replog", operation);
    return span;
  }

  private static void assertStream(Json span, String stream) {
    assertThat(span.text("attributes", "messaging.destination.name"))
        .as("%s", span)
        .isEqualTo(stream);
  }

  private static void assertChild(Json child, Json parent) {
    assertThat(child.text("parentId"))
        .as("%s below %s", child, parent)
        .isEqualTo(parent.text("spanId"));
  }

  private static Json only(List<Json> trace, String name) {
    List<Json> found = trace.stream().filter(span -> span.text("name").equals(name)).toList();
    assertThat(found).as("%s in %s", name, trace).hasSize(1);
    return found.getFirst();
  }
}
