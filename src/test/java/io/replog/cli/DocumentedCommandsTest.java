package io.replog.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.replog.Application;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the commands in the code blocks of the documents. */
class DocumentedCommandsTest {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```\\w*.*?^ *```$");
  private static final Pattern REPLOG =
      Pattern.compile("(?m)^[ $]*(?:\\w+=\\S+ )*\\./replog ([^#|&;<>\\\\\n]+)");
  private static final Pattern WORD = Pattern.compile("'[^']*'|\"[^\"]*\"|\\S+");
  private static final Path FIRST_HOUR = Path.of("docs/start/kubernetes.md");

  @Test
  void theProgramAcceptsEveryCommand() throws IOException {
    int checked = 0;
    for (Path page : pages()) {
      for (MatchResult command : REPLOG.matcher(code(page)).results().toList()) {
        String[] words =
            WORD.matcher(command.group(1)).results().map(MatchResult::group).toArray(String[]::new);
        assertThatCode(() -> Commands.commandLine(new Application(), null, words).parseArgs(words))
            .as("%s: %s", page, command.group())
            .doesNotThrowAnyException();
        checked++;
      }
    }
    assertThat(checked).isGreaterThan(30);
  }

  /** Ubuntu 22.04 has curl 7.81. */
  @Test
  void noCommandNeedsALaterCurl() throws IOException {
    for (Path page : pages()) {
      assertThat(code(page).replace("\\\n", ""))
          .as("%s", page)
          .doesNotContainPattern("curl .*--json");
    }
  }

  @Test
  void everyPageWithCommandsSaysWhichOnesATestRuns() throws IOException {
    String table =
        Files.readString(Path.of("docs/internals/testing.md"))
            .replaceAll("(?s).*## Commands in the documents(.*?)\n## .*", "$1");
    for (Path page : pages()) {
      if (code(page).matches("(?s).*(```sh|```console|\\./replog ).*")) {
        assertThat(table).contains(page.getFileName() + ")");
      }
    }
  }

  @Test
  void theReadmeInstallsWithTheLinesOfTheFirstHour() throws IOException {
    String readme = Files.readString(Path.of("README.md"));
    String page = Files.readString(FIRST_HOUR);
    assertThat(block(readme, "kubernetes"))
        .isEqualTo(
            Stream.of("image", "kind", "install", "forward", "append", "delay", "scale")
                .map(name -> block(page, name))
                .collect(joining()));
    assertThat(readme).contains("minikube", "Skaffold", "](docs/start/kubernetes.md)");
  }

  @Test
  void theStepOnKubernetesNamesEveryBlockOfTheFirstHourWithHelmKubectlOrCurl() throws IOException {
    String step = Files.readString(Path.of("e2e/steps/first_hour.py"));
    assertThat(BLOCK.matcher(Files.readString(FIRST_HOUR)).results().map(MatchResult::group))
        .filteredOn(block -> block.matches("(?s).*\\b(helm|kubectl|curl) .*"))
        .map(block -> block.substring(0, block.indexOf('\n')).replace("```sh ", ""))
        .isNotEmpty()
        .doesNotHaveDuplicates()
        .allSatisfy(
            name -> assertThat(step).containsPattern("(paste\\(|PAGE, )\"(sh )?" + name + "\""));
  }

  private static String block(String page, String name) {
    return Pattern.compile("(?ms)^```sh " + name + "\n(.*?)^```$")
        .matcher(page)
        .results()
        .findFirst()
        .orElseThrow(() -> new AssertionError("no block has the name " + name))
        .group(1);
  }

  private static String code(Path page) throws IOException {
    return String.join(
        "\n", BLOCK.matcher(Files.readString(page)).results().map(MatchResult::group).toList());
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> docs = Files.walk(Path.of("docs"))) {
      return Stream.concat(Stream.of(Path.of("README.md")), docs)
          .filter(page -> page.toString().endsWith(".md"))
          .toList();
    }
  }
}
