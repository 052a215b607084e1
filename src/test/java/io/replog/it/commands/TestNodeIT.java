package io.replog.it.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
class TestNodeIT {
  private static final String TRACE = "00-" + "1a".repeat(16) + "-" + "2b".repeat(8) + "-01";

  @TempDir private Path temporary;
  private Process node;

  @AfterEach
  void end() {
    node.destroyForcibly();
  }

  @Test
  void itIgnoresTheEnvironmentAndLeavesNothingAfterItsInputEnds() throws Exception {
    NodeApi api = start();
    api.post("/v1/stream/s", "1", "Replog-Create", "{}").expect(204);

    node.getOutputStream().close();

    assertLeavesNothing();
    assertThat(node.inputReader(UTF_8).readLine()).isNull();
  }

  @Test
  void aSignalDuringItsStartLeavesNothing() throws Exception {
    launch();
    Wait.until(
        "the directory exists", Duration.ofMinutes(1), () -> temporary.toFile().list().length > 0);

    node.toHandle().destroy();

    assertLeavesNothing();
  }

  @Test
  void anInputThatEndsDuringItsStartIsNoError() throws Exception {
    launch();
    node.getOutputStream().close();

    assertLeavesNothing();
    assertThat(node.errorReader(UTF_8).readAllAsString()).doesNotContain("Exception");
  }

  @Test
  void onlyAClaimShowsATraceparentAlsoFromTheCache() throws Exception {
    NodeApi api = start();
    api.post("/v1/stream/j/1", "1", "Replog-Create", "{}", "traceparent", TRACE).expect(204);
    for (String read : List.of("/v1/stream/j/1?show=appends", "/v1/feed")) {
      assertThat(api.get(read).expect(200).body()).contains("[1]").doesNotContain(TRACE);
    }
    api.post("/v1/stream/j/1", "2").expect(204);
    api.post("/v1/stream/j/1", "3", "traceparent", TRACE.replace("2b", "3c")).expect(204);

    for (String expected : List.of(TRACE, "", TRACE.replace("2b", "3c"))) {
      Json page = api.post("/v1/claims/r?prefix=j/", "").expect(200).json();
      assertThat(page.has("traceparent") ? page.text("traceparent") : "").isEqualTo(expected);
      api.send("PUT", "/v1/readers/r/j/1", "text/plain", page.text("next").getBytes(UTF_8))
          .expect(204);
    }
  }

  private NodeApi start() throws IOException {
    launch();
    return new NodeApi(URI.create(node.inputReader(UTF_8).readLine()), null);
  }

  private void launch() throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        List.of(
            java,
            "-XX:TieredStopAtLevel=1",
            "-Djava.io.tmpdir=" + temporary,
            "-jar",
            "" + ReplogProcess.jar(),
            "test-node");
    node =
        ReplogProcess.builder(command, Map.of("REPLOG_AUTH_TOKENS_FILE", "absent", "PORT", "1"))
            .start();
  }

  private void assertLeavesNothing() throws InterruptedException {
    assertThat(node.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(temporary).isEmptyDirectory();
  }
}
