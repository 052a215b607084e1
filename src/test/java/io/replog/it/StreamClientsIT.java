package io.replog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the conformance suite and the clients of the Durable Streams protocol against a master, a
 * standby and two secondaries. The programs are in {@code src/test/outside-clients}, and make their
 * own assertions. Skipped unless {@code src/build/outside-clients} has installed them.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class StreamClientsIT {
  private static final Path PROGRAMS = Path.of("target", "outside-clients");

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static TestCluster cluster;

  @BeforeAll
  static void start() {
    requires("node_modules");
    cluster =
        TestCluster.with(processes)
            .masters(2)
            .setting("REPLOG_HTTP_ORIGINS", "https://example.com")
            .setting("REPLOG_STREAMS_LONG_POLL", "500ms")
            .make()
            .start();
  }

  /** On Kubernetes, the master and its standbys share one address. */
  @ParameterizedTest
  @ValueSource(strings = {"master", "standby"})
  void passesTheConformanceSuite(String role) {
    assertThat(
            run(
                role.equals("master") ? cluster.awaitActive() : standby(),
                "node_modules/.bin/vitest run --maxWorkers=1 --testTimeout=30000 --no-color"))
        .containsPattern("Tests +332 passed \\| 6 skipped");
  }

  @ParameterizedTest
  @ValueSource(strings = {"typescript.js", "aisdk.js"})
  void aJavaScriptClientWritesAtTheMasterAndReadsAtASecondary(String program) {
    run(cluster.awaitActive(), "node " + program);
  }

  /** A Yjs server also writes, so it cannot use a secondary. */
  @Test
  void yjsEditorsShareADocumentThroughTheMasterAndTheStandby() {
    run(cluster.awaitActive(), standby(), "node yjs.js");
  }

  @Test
  void thePythonClientWritesAtTheMasterAndReadsAtASecondary() {
    run(cluster.awaitActive(), "venv/bin/python python.py");
  }

  @Test
  void theGoClientWritesAtTheMasterAndReadsAtASecondary() {
    requires("go-client");
    run(cluster.awaitActive(), "./go-client");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void killingTheMasterLosesDoublesAndReordersNothing() {
    TestNode standby = standby();

    run(standby, "node takeover.js " + cluster.awaitActive().process().pid());

    assertThat(cluster.awaitActive()).isEqualTo(standby);
  }

  private static TestNode standby() {
    return cluster.otherMaster(cluster.awaitActive());
  }

  private static void requires(String file) {
    assumeTrue(
        Files.exists(PROGRAMS.resolve(file)),
        "src/build/outside-clients has not installed " + file);
  }

  private static String run(TestNode writeAt, String command) {
    return run(writeAt, cluster.secondary(0), command);
  }

  private static String run(TestNode writeAt, TestNode readAt, String command) {
    Processes.Finished program =
        processes.shell(
            Map.of("WRITE_URL", writeAt.url().toString(), "READ_URL", readAt.url().toString()),
            "cd " + PROGRAMS + "; exec " + command);
    assertThat(program.exitCode()).as("%s%s", program.out(), program.err()).isZero();
    return program.out();
  }
}
