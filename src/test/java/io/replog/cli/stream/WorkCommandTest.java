package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Claim;
import io.replog.client.StreamPage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import picocli.CommandLine;

@Isolated
class WorkCommandTest {
  @TempDir private Path directory;

  @Test
  void aNameThatTheLocaleWouldChangeReachesNoCommand() {
    var command = new WorkCommand();
    var err = new StringWriter();
    new CommandLine(command)
        .setErr(new PrintWriter(err, true))
        .parseArgs("o/", "--reader", "r", "--", "true");
    var page = new StreamPage(new byte[1], "a/b", "1", true, false);
    String before = System.setProperty("sun.jnu.encoding", "ANSI_X3.4-1968");
    try {
      assertThat(command.handle(new Claim("o/z", "-1", page, 1, 0))).isEqualTo(Claim.Result.DONE);
      assertThat(command.handle(new Claim("o/ž", "-1", page, 1, 0))).isEqualTo(Claim.Result.FAILED);
    } finally {
      System.setProperty("sun.jnu.encoding", before);
    }
    assertThat(err.toString()).contains("LC_ALL=C.UTF-8");
  }

  @Test
  void aProgramThatReadsOneLineGetsEachMessageOfAnAppend() {
    assertThat(work("", "read -r order; echo $order", "[1,\n{\"a\":\n2},3]"))
        .isEqualTo(Claim.Result.DONE);
    assertThat(done()).hasContent("1\n{\"a\": 2}\n3");
  }

  @Test
  void noMessageRunsAfterOneThatHasFailed() {
    assertThat(work("", "read -r order; echo $order; [ $order != 2 ]", "[1,2,3]"))
        .isEqualTo(Claim.Result.FAILED);
    assertThat(done()).hasContent("1\n2");
  }

  @Test
  void withALimitTheProgramGetsTheWholePage() {
    assertThat(work("--limit=1", "echo $(cat)", "[1,2,3]")).isEqualTo(Claim.Result.DONE);
    assertThat(done()).hasContent("1 2 3");
  }

  private Claim.Result work(String option, String script, String messages) {
    var command = new WorkCommand();
    String line = "{ %s; } >> \"$0\"".formatted(script);
    new CommandLine(command)
        .setErr(new PrintWriter(new StringWriter()))
        .parseArgs(
            Stream.of("o/", "--reader=r", option, "--", "sh", "-c", line, done().toString())
                .filter(word -> !word.isEmpty())
                .toArray(String[]::new));
    var page = new StreamPage(messages.getBytes(UTF_8), "application/json", "1", true, false);
    return command.handle(new Claim("o/7", "-1", page, 1, 0));
  }

  private Path done() {
    return directory.resolve("done");
  }
}
