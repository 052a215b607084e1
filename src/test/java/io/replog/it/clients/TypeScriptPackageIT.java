package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.OtherRuntimes;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.trust.TestJwt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the tests in {@code src/test/outside-clients/package-tests} against one node. They use the
 * TypeScript package as {@code src/build/outside-clients} has installed it.
 */
@Tag("slow")
@Timeout(400)
class TypeScriptPackageIT {
  private static final String TOKEN = "token-of-the-backend";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static TestNode node;

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    node =
        TestCluster.with(processes)
            .secondaries(0)
            .setting(
                "REPLOG_CLUSTER_SECRET_FILE",
                "" + Files.writeString(files.resolve("secret"), "s".repeat(40)))
            .setting(
                "REPLOG_AUTH_JWT_SECRET_FILE",
                "" + Files.writeString(files.resolve("jwt"), TestJwt.SECRET))
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                "" + Files.writeString(files.resolve("tokens"), "app operate " + TOKEN))
            .setting("REPLOG_TLS_REQUIRED", "false")
            .setting("REPLOG_COMPACTION_ENABLED", "false") // so that the node refuses caps
            .make()
            .master();
    node.start();
    node.awaitReady();
  }

  static List<String> files() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("src/test/outside-clients/package-tests"))) {
      return files
          .map(file -> "" + file.getFileName())
          .filter(name -> name.endsWith(".js") && !name.equals("support.js"))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("files")
  void eachTestRunsAndPasses(String file) {
    assumeTrue(
        !file.equals("browser.js") || Files.isExecutable(Path.of("/usr/bin/chromium")),
        "the pages are not tested: there is no /usr/bin/chromium (apt-get install chromium)");

    // with --test, Node would count a file without tests as one that has passed
    Processes.Finished run = passes("node --test-reporter=tap package-tests/" + file);

    assertThat(run.out())
        .containsPattern("(?m)^# pass [1-9]")
        .contains("\n# fail 0\n", "\n# cancelled 0\n", "\n# skipped 0\n", "\n# todo 0\n");
  }

  @ParameterizedTest(name = "{0}")
  @ValueSource(
      strings = {"outcomes.js", "failover.js", "history.js", "watch.js", "sharing.js", "calls.js"})
  void theOutcomesHoldOnBun(String file) {
    Processes.Finished run = passes("\"$BUN\" test --timeout 120000 ./package-tests/" + file);

    assertThat(run.err()).containsPattern("\n [1-9]\\d* pass\n 0 fail\nRan ");
  }

  @ParameterizedTest(name = "{0}")
  @ValueSource(strings = {"outcomes.js", "failover.js", "history.js", "watch.js"})
  void theOutcomesHoldOnDeno(String file) {
    Processes.Finished run = passes("\"$DENO\" test --allow-all --no-check package-tests/" + file);

    assertThat(run.out()).containsPattern("(?m)^ok \\| [1-9]\\d* passed[^|]*\\| 0 failed \\(");
  }

  private static Processes.Finished passes(String command) {
    Map<String, String> variables = new HashMap<>(OtherRuntimes.ENVIRONMENT);
    variables.putAll(
        Map.of(
            "REPLOG_URL",
            "" + node.url(),
            "REPLOG_TOKEN",
            TOKEN,
            "JWT_SECRET",
            TestJwt.SECRET,
            "CHECKOUT",
            "" + Path.of("").toAbsolutePath(),
            "LIBRARIES",
            "" + PrintedPrograms.LIBRARIES,
            "BUN",
            OtherRuntimes.BUN,
            "DENO",
            OtherRuntimes.DENO));
    Processes.Finished run = processes.shell(variables, "cd \"$LIBRARIES\" && exec " + command);
    assertThat(run.exitCode()).as("%s%s", run.out(), run.err()).isZero();
    return run;
  }
}
