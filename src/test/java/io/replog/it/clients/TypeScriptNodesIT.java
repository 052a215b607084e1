package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the tests of the TypeScript package that need nodes of their own. They lie in {@code
 * src/test/outside-clients/package-tests/nodes}.
 */
@Tag("slow")
@Timeout(400)
class TypeScriptNodesIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @BeforeAll
  static void requireLibraries() {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
  }

  @Test
  void testsStartTheirOwnNodesAndLeaveNothing() {
    Path jar = Path.of(System.getProperty("replog.jar")).toAbsolutePath();
    Path released = ReleasedJar.previous(processes).path();

    passes("testing.js", Map.of("REPLOG_COMMAND", "" + jar, "RELEASED_JAR", "" + released));
  }

  @Test
  void aClientThatTracesWritesThroughAMasterOfTheLastRelease() {
    TestCluster cluster =
        ReleasedJar.previous(processes).start(TestCluster.with(processes).secondaries(0));

    passes("released.js", Map.of("REPLOG_URL", "" + cluster.master().url()));
  }

  private void passes(String file, Map<String, String> environment) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.put("LIBRARIES", "" + PrintedPrograms.LIBRARIES);
    Processes.Finished run =
        processes.shell(
            variables,
            "cd \"$LIBRARIES\" && exec node --test-reporter=tap package-tests/nodes/" + file);

    assertThat(run.exitCode()).as("%s%s", run.out(), run.err()).isZero();
    assertThat(run.out()).containsPattern("(?m)^# pass [1-9]").contains("\n# skipped 0\n");
  }
}
