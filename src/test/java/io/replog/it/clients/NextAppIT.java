package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Builds and runs {@code src/test/outside-clients/next-app}, which uses the TypeScript package. */
@Tag("slow")
@Timeout(600)
class NextAppIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void stop() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  @Test
  void anAppWithCacheComponentsBuildsWithoutAWarningAndShowsEachAppend() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    TestNode node = TestCluster.with(processes).secondaries(0).make().start().awaitActive();
    node.api().put("/v1/stream/greetings", "\"Hello\"").expect(201);
    Path output = Files.createDirectories(processes.newDirectory("next")).resolve("output");

    int exitCode = next(node, output, "build").waitFor();
    assertThat(exitCode).as(Files.readString(output)).isZero();
    assertThat(output).content().contains("Cache Components enabled").doesNotContain("replog: ");

    int port = Ports.free();
    next(node, output, "start", "--hostname", "127.0.0.1", "--port", "" + port);
    Wait.until(
        "the app is ready",
        Duration.ofMinutes(2),
        () -> Files.readString(output).contains("Ready"));
    NodeApi app = new NodeApi(TestNode.url(port));
    assertThat(app.get("/").expect(200).body()).contains("<p>Hello</p>");
    app.post("/greet", "\"again\"").expect(200);
    assertThat(app.get("/").expect(200).body()).contains("<p>Hello again</p>");
    assertThat(app.get("/greetings").expect(200).json().strings())
        .containsExactly("Hello", "again");
  }

  private Process next(TestNode node, Path output, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("node", "../node_modules/next/dist/bin/next"));
    command.addAll(List.of(arguments));
    var variables = Map.of("REPLOG_URL", "" + node.url(), "NEXT_TELEMETRY_DISABLED", "1");
    started.add(
        ReplogProcess.builder(command, variables)
            .directory(PrintedPrograms.LIBRARIES.resolve("next-app").toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start());
    return started.getLast();
  }
}
