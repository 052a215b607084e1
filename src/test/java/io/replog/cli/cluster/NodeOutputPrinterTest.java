package io.replog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeOutputPrinterTest {
  @TempDir Path directory;

  private String shown(NodeOutputPrinter printer) throws IOException {
    StringWriter out = new StringWriter();
    printer.printNewLines(new PrintWriter(out, true));
    return out.toString().replace(System.lineSeparator(), "\n");
  }

  @Test
  void printsCompleteWarningsAndOtherLines() throws IOException {
    Path log = directory.resolve("s.log");
    Files.writeString(log, "old\n");
    NodeOutputPrinter printer = new NodeOutputPrinter(log, 4, "s", 0, false);
    assertThat(shown(printer)).isEmpty();
    Files.writeString(
        log,
        """
        2026-01-01T00:00:00.000Z INFO  [main] Node started
        2026-01-01T00:00:00.000Z WARN  [main] Node trouble
        replog: --po\
        """,
        StandardOpenOption.APPEND);
    assertThat(shown(printer))
        .isEqualTo("s | 2026-01-01T00:00:00.000Z WARN  [main] Node trouble\n");
    Files.writeString(log, "rt is bad\n", StandardOpenOption.APPEND);
    assertThat(shown(printer)).isEqualTo("s | replog: --port is bad\n");
    assertThat(shown(printer)).isEmpty();
  }

  @Test
  void printsNewLinesAfterTheFileWasTruncated() throws IOException {
    Path log = directory.resolve("s.log");
    Files.writeString(log, "a line before\n");
    NodeOutputPrinter printer = new NodeOutputPrinter(log, 14, "s", 0, false);
    Files.writeString(log, "");
    assertThat(shown(printer)).isEmpty();
    Files.writeString(log, "after\n");
    assertThat(shown(printer)).isEqualTo("s | after\n");
  }

  @Test
  void aRotationNeitherSkipsNorRepeatsALine() throws IOException {
    Path log = Files.writeString(directory.resolve("s.log"), "shown\nunread\n");
    NodeOutputPrinter printer = new NodeOutputPrinter(log, 6, "s", 0, false);

    printer.rotate(() -> Files.move(log, directory.resolve("s.log.1")));
    Files.writeString(log, "a new line that is longer than the old file\n");

    assertThat(shown(printer) + shown(printer) + shown(printer))
        .isEqualTo("s | unread\ns | a new line that is longer than the old file\n");
  }

  @Test
  void verbosePrintsAllLines() throws IOException {
    Path log = directory.resolve("s.log");
    Files.writeString(log, "2026-01-01T00:00:00.000Z INFO  [main] Node started\n");
    assertThat(shown(new NodeOutputPrinter(log, 0, "s", 0, true))).contains("Node started");
  }

  @Test
  void hidesAllPartsOfALongLine() throws IOException {
    Path log = directory.resolve("s.log");
    String longLine = "2026-01-01T00:00:00.000Z INFO  [main] " + "x".repeat(600_000);
    Files.writeString(log, longLine + "\nreplog: the next line\n");
    NodeOutputPrinter printer = new NodeOutputPrinter(log, 0, "s", 0, false);
    assertThat(shown(printer) + shown(printer)).isEmpty();
    assertThat(shown(printer)).isEqualTo("s | replog: the next line\n");
  }
}
