package io.replog.it.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.StubNode;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Python and JavaScript programs of {@code docs/recipes} while the master dies. */
class RecipeProgramsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Map<String, String> RECIPES =
      Map.of("python3", "docs/recipes/replog.py", "node", "docs/recipes/replog.mjs");
  private static final String FIRST = "café \u2028 \u0085 \ud83d\ude00";

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  @TempDir Path outputs;
  private final List<Process> programs = new ArrayList<>();

  /** Holds a writer's second attempt, so that the writer is still in doubt when the master dies. */
  @AutoClose private final StubNode gate = new StubNode();

  @AfterEach
  void endPrograms() {
    programs.forEach(Process::destroyForcibly);
  }

  @Test
  void eachMessageIsAppendedAndFollowedOnceOverAFailover() throws IOException {
    assumeRuntimes();
    TestCluster cluster = TestCluster.with(processes).masters(2).faults().make().start();
    TestNode master = cluster.active();
    TestNode standby = cluster.otherMaster(master);
    master.api().append(FIRST);
    // the master appends, but a writer learns it only from its next attempt
    master.api().put("/faults", "{\"errorRate\":1,\"errorPhase\":\"after\"}").expect(200);
    String urls = master.url() + "," + standby.url();
    for (String program : RECIPES.keySet()) {
      start(urls, program, "follow");
      Wait.untilAsserted(
          program + " has started",
          PATIENCE,
          () -> assertThat(output(program, "follow")).contains(FIRST));
    }
    CompletableFuture<Void> killed = new CompletableFuture<>();
    for (String program : RECIPES.keySet()) {
      gate.answersOnce(killed, 503, "application/problem+json", "{}");
      start(
          urls.replace(",", "," + gate.url() + ","),
          program,
          "append",
          program + "-1",
          program + "-2");
    }
    for (String program : RECIPES.keySet()) {
      Wait.untilAsserted(
          program + " follows",
          PATIENCE,
          () -> assertThat(output(program, "follow")).contains("python3-1", "node-1"));
      assertThat(output(program, "append")).isEmpty();
    }

    master.process().kill();
    killed.complete(null);

    for (String program : RECIPES.keySet()) {
      Wait.untilAsserted(
          program + " appends",
          PATIENCE,
          () -> assertThat(output(program, "append")).matches("\\d\n\\d\n"));
    }
    List<String> log = standby.api().messages();
    assertThat(log).containsExactlyInAnyOrder(FIRST, "python3-1", "python3-2", "node-1", "node-2");
    String followed =
        standby.api().records().stream()
            .map(record -> record.text("cursor") + " " + record.text("message") + "\n")
            .collect(Collectors.joining());
    for (String program : RECIPES.keySet()) {
      assertThat(
              output(program, "append")
                  .lines()
                  .map(sequence -> log.get(Integer.parseInt(sequence) - 1)))
          .containsExactly(program + "-1", program + "-2");
      Wait.untilAsserted(
          program + " follows the new master",
          PATIENCE,
          () -> assertThat(output(program, "follow")).isEqualTo(followed));
    }
  }

  @Test
  void aMessageThatGot202IsAppendedAnewOnlyAfterARollback() throws Exception {
    assumeRuntimes();
    String entry = "{\"sequence\":%d,\"epoch\":%d,\"satisfied\":false}";
    for (String program : RECIPES.keySet()) {
      try (StubNode node = new StubNode()) {
        node.answers(504, "application/problem+json", entry.formatted(8, 1));
        node.answers(412, "application/problem+json", "{\"nextSequence\":7}");
        node.answers(412, "application/problem+json", "{}");
        node.answers(200, "application/x-ndjson", entry.formatted(7, 2));
        node.answers(202, "application/json", entry.formatted(9, 2));
        node.answers(412, "application/problem+json", "{}");
        node.answers(503, "application/problem+json", "{}");
        node.answers(200, "application/x-ndjson", entry.formatted(9, 2));
        start("" + node.url(), program, "append", "m");
        programs.getLast().waitFor();

        assertThat(output(program, "append")).isEqualTo("9\n");
        assertThat(node.requests())
            .map(request -> request.line().split(" ", 2)[0])
            .containsExactly("POST", "POST", "POST", "GET", "POST", "POST", "GET", "GET");
        assertThat(node.requests().get(2).body()).containsPattern("\"expectedSequence\": ?7");
      }
    }
  }

  private void assumeRuntimes() {
    assumeTrue(
        processes.shell(Map.of(), "python3 --version && node -e fetch").exitCode() == 0,
        "the recipes are not tested: they need python3 and node");
  }

  private void start(String urls, String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(program, RECIPES.get(program)));
    command.addAll(List.of(arguments));
    programs.add(
        ReplogProcess.builder(
                command,
                Map.of(
                    "REPLOG_URL",
                    urls,
                    "PYTHONUTF8",
                    "1",
                    "NODE_NO_WARNINGS",
                    "1",
                    "no_proxy",
                    "127.0.0.1"))
            .redirectErrorStream(true)
            .redirectOutput(outputs.resolve(program + arguments[0]).toFile())
            .start());
  }

  private String output(String program, String command) throws IOException {
    return Files.readString(outputs.resolve(program + command));
  }
}
