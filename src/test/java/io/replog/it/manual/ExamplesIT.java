package io.replog.it.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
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
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs every example of the HTTP API's pages in their order, on other ports, after the three
 * appends of the README. Status, headers and body must equal the printed ones, except for times,
 * hashes and ids. The text after {@code console} says how to change the cluster before the example.
 * Finally runs the benchmark of {@code docs/reference/commands.md}.
 */
@Timeout(180)
class ExamplesIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```console ?([a-z-]*)\n(.*?)\n```$");
  private static final Pattern BENCH =
      Pattern.compile("(?ms)^```console\n\\$ \\./replog (bench [^\n]*)\n(.*?)\n```$");
  private static final Pattern EVENTS = Pattern.compile("(?<=\"timeline\":\\[)[^\\]]*");
  private static final List<String> LEFT_OUT =
      List.of("date", "replog-cluster", "content-length", "transfer-encoding");
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final int LATER_MS = 3000;
  private static final int TIMED_OUT = 28;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** The page's ports, and the ports that replace them in this test. */
  private final Map<Integer, Integer> ports = new TreeMap<>();

  /** One run names all outdated examples. */
  private final SoftAssertions softly = new SoftAssertions();

  private TestCluster cluster;

  @Test
  void everyExamplePrintsWhatThePageShows() throws Exception {
    start();
    List<MatchResult> blocks = new ArrayList<>();
    for (String name :
        List.of("use/messages.md", "reference/cluster-api.md", "internals/node-routes.md")) {
      BLOCK.matcher(page(name)).results().forEach(blocks::add);
    }
    assertThat(blocks).hasSizeGreaterThan(40);
    List<Map.Entry<Example, String>> completed = new ArrayList<>();
    for (MatchResult block : blocks) {
      prepare(block.group(1), block.group(2));
      for (Example example : examples(block.group(2))) {
        completed.add(Map.entry(example, curl(example.command()).strip()));
      }
      undo(block.group(1));
    }
    // The first soft assertion can take longer than the delay of secondary-1, so none runs earlier.
    completed.forEach(run -> compare(run.getKey(), run.getValue()));
    softly.assertAll();
    assertThat(completed).hasSizeGreaterThan(40);
    benchmark();
  }

  private static String page(String name) throws IOException {
    return Files.readString(Path.of("docs", name), UTF_8);
  }

  private void start() {
    int port = Ports.free();
    Path data = processes.newDirectory("hand");
    ReplogProcess process =
        processes.add(
            "hand",
            ReplogProcess.SMALL,
            List.of("secondary", "--id", "hand", "--port", "" + port, "--data", data.toString()),
            Map.of());
    TestNode hand = new TestNode("hand", port, data, process, new NodeApi(TestNode.url(port)));
    hand.start();
    cluster = TestCluster.with(processes).delaysMs(0, LATER_MS).faults().make().start();
    ports.put(8080, cluster.master().port());
    ports.put(8081, cluster.secondary(0).port());
    ports.put(8082, cluster.secondary(1).port());
    hand.awaitLive();
    ports.put(8084, port);
    cluster.api().append(Append.of("first").w(1)).expect(201);
    cluster.api().append(Append.of("second").w(3)).expect(201);
    cluster.api().append(Append.of("third").w(3)).expect(201);
  }

  /** Brings the cluster into the state that the page names. */
  private void prepare(String where, String commands) {
    switch (where) {
      case "" -> {
        if (!commands.contains(" -d ")) {
          awaitAllCommitted();
        }
      }
      case "full-disk" -> cluster.api().put("/faults", "{\"diskFull\":true}").expect(200);
      case "no-quorum" -> {
        cluster
            .api()
            .put("/faults", "{\"partitionedFrom\":[\"secondary-0\",\"secondary-1\"]}")
            .expect(200);
        Wait.until(
            "no secondary answers the master",
            SOON,
            () -> cluster.api().cluster().number("quorum", "available") == 1);
      }
      case "killed" -> cluster.secondary(1).process().kill();
      default -> throw new AssertionError("what is " + where);
    }
  }

  private void undo(String where) {
    if (where.equals("full-disk") || where.equals("no-quorum")) {
      cluster.api().delete("/faults").expect(204);
      cluster.awaitWhole();
    } else if (where.equals("killed")) {
      cluster.secondary(1).start();
      cluster.awaitWhole();
    }
  }

  private void awaitAllCommitted() {
    Wait.until(
        "all nodes have committed all entries",
        SOON,
        () -> {
          long last = cluster.api().lastSequence();
          return cluster.nodes().stream()
              .map(node -> node.api().poll("/messages?limit=1").expect(200).json())
              .allMatch(list -> list.number("last") == last && list.number("committed") == last);
        });
  }

  /** A command and its printed output. */
  private record Example(String command, String output) {}

  private static List<Example> examples(String block) {
    return Arrays.stream(block.split("(?m)^\\$ "))
        .filter(part -> part.startsWith("curl "))
        .map(part -> part.split("\n", 2))
        .map(parts -> new Example(parts[0], parts.length == 1 ? "" : parts[1].strip()))
        .toList();
  }

  private void compare(Example example, String output) {
    if (example.command().contains(" -i ")) {
      Head documented = Head.of(example.output());
      Head real = Head.of(output);
      softly.assertThat(real.status()).as(example.command()).isEqualTo(documented.status());
      softly.assertThat(real.headers()).as(example.command()).isEqualTo(documented.headers());
    }
    softly
        .assertThat(comparable(body(example, output)))
        .as(example.command())
        .isEqualTo(comparable(body(example, example.output())));
  }

  private static String body(Example example, String output) {
    int end = output.indexOf("\n\n");
    return example.command().contains(" -i ")
        ? (end < 0 ? "" : output.substring(end).strip())
        : output;
  }

  /** The status and the headers of a response, without the headers that the page omits. */
  private record Head(String status, Map<String, String> headers) {
    static Head of(String response) {
      List<String> lines = response.lines().takeWhile(line -> !line.isEmpty()).toList();
      return new Head(
          lines.getFirst().replaceAll("^(HTTP/1\\.1 \\d{3}).*", "$1"),
          lines.stream()
              .skip(1)
              .map(line -> line.split(": ", 2))
              .filter(header -> !LEFT_OUT.contains(header[0].toLowerCase(Locale.ROOT)))
              .collect(
                  Collectors.toMap(
                      header -> header[0].toLowerCase(Locale.ROOT),
                      header -> header[1].strip(),
                      (one, two) -> one + ", " + two,
                      TreeMap::new)));
    }
  }

  private String curl(String command) {
    String here = command.replaceFirst("^curl ", "curl -s ").replace("localhost:", "127.0.0.1:");
    for (Map.Entry<Integer, Integer> port : ports.entrySet()) {
      here = here.replace("127.0.0.1:" + port.getKey(), "127.0.0.1:" + port.getValue());
    }
    Processes.Finished finished = processes.shell(Map.of(), here);
    assertThat(finished.exitCode())
        .as("%s%n%s", here, finished)
        .isIn(0, here.contains(" -m ") ? TIMED_OUT : 0);
    String output = (finished.out() + finished.err()).replace("\r\n", "\n");
    for (Map.Entry<Integer, Integer> port : ports.entrySet()) {
      output = output.replace("127.0.0.1:" + port.getValue(), "127.0.0.1:" + port.getKey());
    }
    return output;
  }

  /** Returns the document as a value that does not depend on the order of members. */
  private static Object comparable(String body) {
    String masked = masked(body);
    return masked.startsWith("{") ? Json.parse(masked) : masked;
  }

  /** Masks values that differ between runs, and sorts events by time. */
  private static String masked(String text) {
    String same =
        text.replaceAll(
                "\"(ms|at|timestamp|lastContactMs|activeTasks|version|(?:log|free|other)Bytes)\":[0-9.]+",
                "\"$1\":0")
            .replaceAll("\"version\":\"[^\"]+\"", "\"version\":\"VERSION\"")
            .replaceAll("\\b[0-9a-f]{64}\\b", "HASH")
            .replaceAll("\\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\\b", "ID")
            .replaceAll("\\b([0-9]+)-[0-9a-f]{8}\\b", "$1-HASH");
    return EVENTS
        .matcher(same)
        .replaceAll(
            events ->
                Arrays.stream(events.group().split("(?<=\\}),"))
                    .sorted()
                    .collect(Collectors.joining(",")));
  }

  private void benchmark() throws IOException {
    MatchResult bench =
        BENCH.matcher(page("reference/commands.md")).results().findFirst().orElseThrow();
    List<String> command = List.of(bench.group(1).split(" "));
    Processes.Finished done =
        processes.run(
            Map.of("REPLOG_URL", cluster.master().url().toString()),
            "",
            command.toArray(String[]::new));
    assertThat(done.exitCode()).as("%s", done).isZero();
    assertThat(numbered(done.out())).isEqualTo(numbered(bench.group(2)));
  }

  private static String numbered(String text) {
    return text.strip().replaceAll("[0-9]+(\\.[0-9]+)?", "N").replaceAll(" +", " ");
  }
}
