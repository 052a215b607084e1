package io.replog.it.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the commands of the README and of other pages. Starts the cluster as the README says, on
 * other ports, and then runs each command of the blocks marked {@code sh checked} in order.
 * Statuses, sequences, messages and roles in the output must equal those in the block after it;
 * times may differ.
 */
@Tag("quick")
class ReadmeIT {
  private static final Pattern STEP =
      Pattern.compile("(?ms)^```sh checked\n(.*?)\n```\n```\\w*\n(.*?)\n```$");
  private static final Pattern STREAM =
      Pattern.compile(STEP.pattern().replace("checked", "stream"));
  private static final Pattern FACT =
      Pattern.compile(
          "(?m)HTTP/1\\.1 \\d+|\"(?:sequence|w|j|satisfied)\":[^,}]+|\"messages\":\\[[^\\]]*\\]"
              + "|^(?:master|secondary)-\\d +(?:[A-Z]+ +[A-Z]+|yes|no)|\\(epoch \\d+\\)"
              + "|All nodes are equal|^If [^\n]* were lost[^\n]*|^[a-z]+-?[a-z]+ {2,}[A-Z].*");
  private static final List<String> PAGES =
      List.of("docs/reference/commands.md", "docs/start/learn.md");
  private static final int README_PORT = 8080;
  private static final int NODES = 3;
  private static final Duration TO_START = Duration.ofMinutes(3);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void theCommandsPrintWhatTheReadmeShows() throws IOException {
    String readme = Files.readString(Path.of("README.md"), UTF_8);
    assertThat(readme).contains("$ ./replog cluster --delays 0,2000");
    List<MatchResult> steps = STEP.matcher(readme).results().toList();
    assertThat(steps).hasSizeGreaterThanOrEqualTo(4);
    List<MatchResult> further = new ArrayList<>();
    for (String page : PAGES) {
      List<MatchResult> its =
          STEP.matcher(Files.readString(Path.of(page), UTF_8)).results().toList();
      assertThat(its).as(page).isNotEmpty();
      further.addAll(its);
    }
    int port = Ports.free(NODES);
    String data = processes.newDirectory("cluster").toString();
    ReplogProcess cluster =
        processes.add(
            "cluster",
            ReplogProcess.SMALL,
            List.of("cluster", "--delays", "0,2000", "--port", "" + port, "--data", data),
            Map.of());
    cluster.start();
    Wait.until(
        "the cluster starts",
        TO_START,
        cluster,
        () -> cluster.output().contains("The cluster is ready."));
    // a node's first read loads classes, and must not use up the delay that a step observes
    new NodeApi(TestNode.url(port + NODES - 1)).get("/messages").expect(200);
    steps.forEach(step -> check(step, port));
    MatchResult stream = STREAM.matcher(readme).results().findFirst().orElseThrow();
    assertThat(stream.start()).as("the README's order").isGreaterThan(steps.getLast().end());
    assertThat(run(stream.group(1), port)).isEqualTo(stream.group(2));
    further.forEach(step -> check(step, port));
    cluster.stop();
    assertThat(cluster.output()).contains("All nodes have stopped.");
  }

  private void check(MatchResult step, int port) {
    List<String> happened = facts(run(step.group(1), port));
    assertThat(happened).as(step.group(1)).isNotEmpty();
    assertThat(documented(step.group(2))).as(step.group(1)).contains(happened);
  }

  private String run(String command, int port) {
    String here = command.replace("./replog", ReplogProcess.shellCommand());
    for (int i = 0; i < NODES; i++) {
      here = here.replace("localhost:" + (README_PORT + i), "127.0.0.1:" + (port + i));
    }
    Processes.Finished finished =
        processes.shell(Map.of("REPLOG_URL", "http://127.0.0.1:" + port), here);
    assertThat(finished.exitCode()).as("%s%n%s", here, finished).isZero();
    return finished.out() + finished.err();
  }

  /**
   * Returns the facts of the whole block and of each of its lines, because a page may show a
   * command's output at several moments.
   */
  private static List<List<String>> documented(String block) {
    return Stream.concat(Stream.of(block), block.lines()).map(ReadmeIT::facts).toList();
  }

  private static List<String> facts(String text) {
    return FACT.matcher(text).results().map(fact -> fact.group().replaceAll(" +", " ")).toList();
  }
}
