package io.replog.tooling;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the GitHub workflows run only reviewed code, and all tests. */
class WorkflowsTest {

  /** A workflow of this repository comes from the same commit as its caller. */
  private static final Pattern USES = Pattern.compile("uses: (?!\\./)(\\S+)");

  @Test
  void everyActionIsPinnedToACommit() throws IOException {
    try (Stream<Path> workflows = Files.list(Path.of(".github", "workflows"))) {
      Path action = Path.of(".github", "actions", "runtimes", "action.yml");
      for (Path workflow : Stream.concat(workflows, Stream.of(action)).toList()) {
        assertThat(USES.matcher(Files.readString(workflow, UTF_8)).results())
            .isNotEmpty()
            .allSatisfy(uses -> assertThat(uses.group(1)).matches("[\\w./-]+@[0-9a-f]{40}"));
      }
    }
  }

  @Test
  void aReleaseWaitsForAllChecks() throws IOException {
    assertThat(Files.readString(Path.of(".github", "workflows", "release.yml"), UTF_8))
        .contains("  checks:\n    uses: ./.github/workflows/ci.yml", "  build:\n    needs: checks");
  }

  /** The poms refuse the Maven of the runners' images. */
  @Test
  void eachJobThatInstallsJavaAlsoInstallsMaven() throws IOException {
    for (String name : List.of("ci.yml", "release.yml")) {
      String workflow = Files.readString(Path.of(".github", "workflows", name), UTF_8);
      assertThat(workflow.split("\n  (?=[\\w-]+:\n)", -1))
          .filteredOn(job -> job.contains("setup-java") || job.contains("mvn "))
          .isNotEmpty()
          .allMatch(job -> job.split("mvn ", 2)[0].contains("uses: ./.github/actions/maven"));
    }
  }

  /** Without micromamba, {@code .ci/run} fails. */
  @Test
  void theChecksGetTheirS3ServersAndTheirTime() throws IOException {
    String workflow = Files.readString(Path.of(".github", "workflows", "ci.yml"), UTF_8);
    String job =
        workflow.substring(workflow.indexOf("  verify:"), workflow.indexOf("run: .ci/run"));
    assertThat(job).contains("conda-forge micromamba=");
    assertThat(Integer.parseInt(job.replaceFirst("(?s).*timeout-minutes: (\\d+).*", "$1")))
        .isGreaterThanOrEqualTo(90);
  }
}
