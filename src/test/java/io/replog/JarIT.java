package io.replog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the packaged jar like a user does. */
@Tag("quick")
class JarIT {
  private final Path jar = Path.of(System.getProperty("replog.jar", ""));
  private final Path java = Path.of(System.getProperty("java.home"), "bin", "java");

  @Test
  void runsWithoutOtherFilesAndPrintsItsVersion() throws IOException, InterruptedException {
    Process replog =
        new ProcessBuilder(java.toString(), "-jar", jar.toString(), "--version")
            .redirectErrorStream(true)
            .start();

    assertThat(new String(replog.getInputStream().readAllBytes(), UTF_8))
        .matches("replog \\d+\\.\\d+\\.\\d+\\S*\\R");
    assertThat(replog.waitFor()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "help, Usage: replog [",
    "help --help, Usage: replog [",
    "help append, Usage: replog append",
    "help master, Usage: replog master",
    "help stream read, Usage: replog stream read"
  })
  void helpIsAlsoAWord(String words, String usage) throws IOException, InterruptedException {
    ProcessBuilder command = new ProcessBuilder(java.toString(), "-jar", jar.toString());
    command.command().addAll(List.of(words.split(" ", -1)));
    Process replog = command.start();

    assertThat(new String(replog.getInputStream().readAllBytes(), UTF_8)).startsWith(usage);
    assertThat(replog.waitFor()).isZero();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void reportsAFullStandardOutput() throws IOException, InterruptedException {
    Process replog =
        new ProcessBuilder(java.toString(), "-jar", jar.toString(), "--version")
            .redirectOutput(new File("/dev/full"))
            .start();

    assertThat(new String(replog.getErrorStream().readAllBytes(), UTF_8))
        .startsWith("replog: write error: ");
    assertThat(replog.waitFor()).isEqualTo(1);
  }
}
