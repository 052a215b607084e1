package io.replog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.config.ClusterSettings;
import io.replog.config.CompactionMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodePlanTest {
  private static final Path DATA = Path.of("my data");

  private static List<String> commands(int masters, String host, Duration... delays) {
    ClusterSettings settings =
        new ClusterSettings(
            masters,
            List.of(delays),
            "http",
            host,
            8080,
            DATA,
            true,
            CompactionMode.WITH_STREAMS,
            false);
    return NodePlan.of(settings, DATA).stream()
        .map(plan -> plan.url() + " " + LaunchCommand.shellQuote(plan.arguments()))
        .toList();
  }

  @Test
  void mastersGetFirstPortsAndAllSecondaryUrls() {
    assertThat(commands(2, "127.0.0.1", Duration.ZERO, Duration.ofMillis(500)))
        .containsExactly(
            "http://127.0.0.1:8080 master --port 8080 --data 'my data/master-0' --id master-0"
                + " --secondaries http://127.0.0.1:8082,http://127.0.0.1:8083",
            "http://127.0.0.1:8081 master --port 8081 --data 'my data/master-1' --id master-1"
                + " --secondaries http://127.0.0.1:8082,http://127.0.0.1:8083",
            "http://127.0.0.1:8082 secondary --port 8082 --data 'my data/secondary-0'"
                + " --id secondary-0 --master http://127.0.0.1:8080",
            "http://127.0.0.1:8083 secondary --port 8083 --data 'my data/secondary-1'"
                + " --id secondary-1 --master http://127.0.0.1:8080 --delay 500");
  }

  @Test
  void rejectsSymbolicLinkAsLogFile(@TempDir Path data) throws IOException {
    ClusterSettings settings =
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
    Path target = data.resolve("of-another-user");
    Files.createSymbolicLink(data.resolve("master-0.log"), target);
    assertThatThrownBy(
            () ->
                NodeProcess.start(
                    NodePlan.of(settings, data).getFirst(),
                    0,
                    new LaunchCommand(List.of("echo"), "echo"),
                    ChildEnvironment.of(Map.of(), Map.of()),
                    false))
        .hasMessageContaining("master-0.log is a symbolic link");
    assertThat(target).doesNotExist();
  }

  @Test
  void supportsMasterWithoutSecondariesOnAllInterfaces() {
    assertThat(commands(1, "0.0.0.0"))
        .containsExactly(
            "http://127.0.0.1:8080 master --port 8080 --data 'my data/master-0' --id master-0"
                + " --host 0.0.0.0");
  }

  @ParameterizedTest
  @CsvSource({"::1, [::1]", "::, [::1]", "127.0.0.2, 127.0.0.2", "0.0.0.0, 127.0.0.1"})
  void nodesReachEachOtherAtTheAddressToWhichTheyBind(String host, String reached) {
    assertThat(commands(1, host, Duration.ZERO))
        .containsExactly(
            "http://%1$s:8080 master --port 8080 --data 'my data/master-0' --id master-0 --host %2$s --secondaries http://%1$s:8081"
                .formatted(reached, host)
                .replace("http://[::1]:8081", "'http://[::1]:8081'"),
            "http://%1$s:8081 secondary --port 8081 --data 'my data/secondary-0' --id secondary-0 --host %2$s --master http://%1$s:8080"
                .formatted(reached, host)
                .replace("http://[::1]:8080", "'http://[::1]:8080'"));
  }
}
