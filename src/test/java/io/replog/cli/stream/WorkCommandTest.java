package io.replog.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Claim;
import io.replog.client.StreamPage;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import picocli.CommandLine;

@Isolated
class WorkCommandTest {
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
}
