package io.replog.it.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs those of {@code client/python/tests} that start nodes, or need a released one. */
@Tag("slow")
@Timeout(300)
class PythonTestingIT {
  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static Map<String, String> environment;

  @BeforeAll
  static void start() {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    ReleasedJar released = ReleasedJar.previous(processes);
    TestCluster cluster = released.start(TestCluster.with(processes).secondaries(0));
    environment =
        Map.of(
            "NODE_PORT",
            "" + cluster.awaitActive().port(),
            "NODE_TOKEN",
            "unused",
            "NODE_CA_FILE",
            "unused",
            "NODE_JWT_SECRET",
            "unused",
            "JAR",
            "" + Path.of(System.getProperty("replog.jar")).toAbsolutePath(),
            "RELEASED_JAR",
            "" + released.path());
  }

  @ParameterizedTest
  @ValueSource(strings = {"released_node", "started_nodes.WithoutNodes", "started_nodes.Nodes"})
  void thePackagePassesItsTests(String tests) {
    PythonTests.pass(processes, tests, environment);
  }
}
