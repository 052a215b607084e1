package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the tests that the page on clients prints. Each starts a node of its own. */
@Tag("slow")
class PrintedTestsIT {
  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));

  @ParameterizedTest
  @CsvSource({
    "python, test_it.py, venv/bin/python -m pytest, 1 passed",
    "js, it.test.mjs, node --test, pass 1"
  })
  void aPrintedTestPasses(String language, String file, String runner, String summary)
      throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Path jar = Path.of(System.getProperty("replog.jar")).toAbsolutePath();
    String line = "REPLOG_COMMAND='%s' exec %s %s >&2".formatted(jar, runner, file);

    var program =
        programs.start(file, blocks("use/clients.md", "Tests", language).getFirst(), line);
    program.finish();

    assertThat(program.errors()).contains(summary);
  }
}
