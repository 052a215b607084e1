package io.replog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.config.ClusterSettings;
import io.replog.config.CompactionMode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NodeProcessTest {
  /** Each round passes the limit with its last line, and then waits for an empty file. */
  private static final String NODE =
      """
      for round in 1 2; do
        yes "2026-01-01T00:00:00.000Z INFO  $(printf %0992d 0)" | head -c 16777216
        echo "end of round $round"
        while [ -s "$0" ]; do sleep 0.1; done
      done
      echo afterwards
      exec sleep 120
      """;

  @Test
  void theLogIsRotatedWhileTheNodeRuns(@TempDir Path data) throws Exception {
    var settings =
        new ClusterSettings(
            1,
            List.of(),
            "http",
            "127.0.0.1",
            8080,
            data,
            true,
            CompactionMode.WITH_STREAMS,
            false);
    NodePlan plan = NodePlan.of(settings, data).getFirst();
    var program = new LaunchCommand(List.of("sh", "-c", NODE, "" + plan.log()), "sh");
    NodeProcess node =
        NodeProcess.start(plan, 0, program, ChildEnvironment.of(Map.of(), Map.of()), false);
    StringWriter shown = new StringWriter();
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> Files.size(plan.log()) == "afterwards\n".length());
      node.printNewLogLines(new PrintWriter(shown, true));
    } finally {
      node.awaitEnd(0);
    }

    assertThat(plan.log()).hasContent("afterwards\n");
    assertThat(data.resolve("master-0.log.1")).hasSize((16 << 20) + "end of round 2\n".length());
    assertThat(data.toFile().list()).containsOnly("master-0.log", "master-0.log.1");
    assertThat(shown.toString().lines())
        .containsExactly("master-0 | end of round 2", "master-0 | afterwards");
  }
}
