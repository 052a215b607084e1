package io.replog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class ApplicationTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int replog(String... args) {
    return Application.commandLine()
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "--version"})
  void helpAndVersionArePrintedOnStandardOutput(String option) {
    assertThat(replog(option)).isZero();
    assertThat(out.toString()).contains("replog");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void aMissingCommandIsAUsageError() {
    assertThat(replog()).isEqualTo(2);
    assertThat(err.toString()).contains("Usage: replog");
  }

  @Test
  void anUnknownCommandIsAUsageErrorThatNamesIt() {
    assertThat(replog("sing")).isEqualTo(2);
    assertThat(err.toString()).contains("sing");
  }

  @Test
  void onlyTheCommandOfTheFirstArgumentIsCreated() {
    Map<String, CommandLine> all = Application.commandLine().getSubcommands();
    assertThat(all).hasSizeGreaterThan(20);
    all.forEach(
        (name, command) -> {
          Map<String, CommandLine> created = Application.commandLine(name).getSubcommands();
          assertThat(created).containsKey(name);
          assertThat(created.get(name).getUsageMessage()).isEqualTo(command.getUsageMessage());
        });
    assertThat(Application.commandLine("master", "--help").getSubcommands()).hasSize(1);
  }

  @Test
  void theHelpListsEachCommandOnOneLineBelowItsTask() {
    assertThat(replog("--help")).isZero();
    assertThat(out.toString())
        .containsSubsequence("Run nodes:", "  cluster ", "Maintain:", "  export ");
    assertThat(out.toString().lines()).allMatch(line -> line.length() <= 80);
    assertThat(
            out.toString()
                .lines()
                .filter(line -> line.matches(" +[a-z].*"))
                .map(line -> line.strip().split(" ", 2)[0]))
        .containsExactlyElementsOf(Application.commandLine().getSubcommands().keySet());
  }
}
