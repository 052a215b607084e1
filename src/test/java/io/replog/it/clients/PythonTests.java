package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import java.util.HashMap;
import java.util.Map;

/** Runs tests of {@code client/python/tests} with the installed package. */
final class PythonTests {
  private PythonTests() {}

  /**
   * @param tests a module or a class, as for unittest
   */
  static void pass(Processes processes, String tests, Map<String, String> environment) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.put("PYTHON", "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python"));
    variables.put("PYTHONDONTWRITEBYTECODE", "1");
    Processes.Finished run =
        processes.shell(variables, "exec \"$PYTHON\" client/python/tests " + tests);

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(run.err()).containsPattern("Ran [1-9]\\d* tests? in").endsWith("\nOK\n");
  }
}
