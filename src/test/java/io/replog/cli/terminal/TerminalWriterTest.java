package io.replog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.cli.Commands;
import io.replog.cli.CommandsTest;
import io.replog.cli.client.ClientCommand;
import io.replog.client.StubNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests that control characters in a node's texts are escaped on a terminal. */
@Timeout(60)
class TerminalWriterTest {
  private static final String JSON = "application/json";
  private static final String NDJSON = "application/x-ndjson";
  private static final String EVENTS = "text/event-stream";

  /**
   * Control characters that clear the screen, set the title, ring the bell, delete, and reverse
   * text.
   */
  private static final String HOSTILE = "a\u001b[2J\u001b]0;title\u0007\u007f\u009b1m\u202eb\nc";

  private static final String SHOWN =
      "a\\u001b[2J\\u001b]0;title\\u0007\\u007f\\u009b1m\\u202eb\\u000ac";

  /** The same text in JSON, which escapes only C0 characters. */
  private static final String IN_JSON =
      "a\\u001b[2J\\u001b]0;title\\u0007\u007f\u009b1m\u202eb\\u000ac";

  private static final String RECORD = "{\"sequence\":1,\"message\":\"" + IN_JSON + "\"}";
  private static final String CLUSTER =
      "{\"clusterId\":\"c\",\"node\":\"%s\",\"role\":\"MASTER\",\"mode\":\"READ_WRITE\",\"epoch\":1,"
              .formatted(IN_JSON)
          + "\"nodes\":[]}";

  @AutoClose private final StubNode node = new StubNode();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private void run(boolean terminal, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", node.url().toString()));
    CommandLine line = Commands.commandLine(new CommandsTest.Top(), (kind, options) -> 0);
    line.setOut(terminal ? new TerminalWriter(out) : new PrintWriter(out, true));
    line.setErr(terminal ? new TerminalWriter(err) : new PrintWriter(err, true));
    line.execute(all.toArray(String[]::new));
  }

  private static boolean isHarmless(String text) {
    return text.chars().allMatch(c -> c == '\n' || (c >= ' ' && c < 127));
  }

  @Test
  void escapesMessagesOnlyOnTerminal() {
    node.answers(200, NDJSON, RECORD + "\n").answers(200, NDJSON, RECORD + "\n");

    run(true, "read");
    assertThat(out).hasToString(SHOWN + "\n");
    out.getBuffer().setLength(0);
    run(false, "read");
    assertThat(out).hasToString(HOSTILE + "\n");
  }

  @Test
  void escapedJsonHasSameMessage() {
    String list = "{\"messages\":[\"" + IN_JSON + "\"]}\n";
    node.answers(200, JSON, list).answers(200, JSON, list);

    run(true, "read", "--output", "json");
    assertThat(out.toString().strip()).isEqualTo("{\"messages\":[\"" + SHOWN + "\"]}");
    out.getBuffer().setLength(0);
    run(false, "read", "--output", "json");
    assertThat(out.toString().strip()).isEqualTo(list.strip());
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "json"})
  void tailEscapesMessages(String output) {
    node.answers(200, JSON, CLUSTER)
        .answers(200, EVENTS, "id: 1-00000000\ndata: " + RECORD + "\n\n")
        .answers(400, "application/problem+json", "{\"title\":\"" + IN_JSON + "\",\"status\":400}");

    run(true, "tail", "--output", output);
    assertThat(out.toString()).contains(SHOWN);
    assertThat(err.toString()).contains("a\\u001b[2J");
    assertThat(out + "" + err).matches(TerminalWriterTest::isHarmless);
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "json"})
  void statusEscapesNames(String output) {
    node.answers(200, JSON, CLUSTER);

    run(true, "status", "--output", output);
    assertThat(out.toString()).contains(SHOWN).matches(TerminalWriterTest::isHarmless);
  }

  @Test
  void appendEscapesNames() {
    node.answers(
        201,
        JSON,
        "{\"sequence\":1,\"epoch\":1,\"satisfied\":true,\"copies\":[{\"node\":\"%s\",\"stored\":true,\"durable\":true}]}"
            .formatted(IN_JSON));

    run(true, "append", "x");
    assertThat(out).hasToString("1 (epoch 1) on " + SHOWN + "\n");
  }

  @Test
  void failureEscapesEachTextOfTheNode() {
    node.answers(
        400,
        "application/problem+json",
        "{\"type\":\"%1$s\",\"title\":\"%1$s\",\"detail\":\"=%1$s\",\"fact\":\"%1$s\",\"active\":\"%1$s\"}"
            .formatted(IN_JSON));

    run(true, "append", "x");
    assertThat(err)
        .hasToString(
            """
            replog: %1$s: =%1$s (400 %1$s)
              fact %1$s
              the active master is at --url %1$s
            """
                .formatted(SHOWN));
  }

  @Test
  void clientEscapesMessages() {
    node.answers(200, JSON, CLUSTER).answers(200, NDJSON, RECORD + "\n");
    CommandLine line = new CommandLine(new CommandsTest.Top());
    line.addSubcommand(
        new ClientCommand(new ByteArrayInputStream("list\n".getBytes(UTF_8)), () -> false));
    line.setOut(new TerminalWriter(out));

    line.execute("client", "--url", node.url().toString());

    assertThat(out.toString())
        .startsWith("1  " + SHOWN + "\n")
        .matches(TerminalWriterTest::isHarmless);
  }

  /** Runs the program in a pseudo-terminal, with an input that is not a terminal. */
  @Test
  void detectsTerminalByStandardOutput() throws IOException, InterruptedException {
    Path script = Path.of("/usr/bin/script");
    assumeTrue(Files.isExecutable(script), "there is no " + script + " (apt-get install bsdutils)");
    node.answers(200, NDJSON, RECORD + "\n").answers(200, NDJSON, RECORD + "\n");
    String read =
        "'%s' -cp '%s' io.replog.Application read --url %s </dev/null"
            .formatted(
                ProcessHandle.current().info().command().orElseThrow(),
                System.getProperty("java.class.path"),
                node.url());

    String[] inTerminal =
        OS.LINUX.isCurrentOs()
            ? new String[] {script.toString(), "-qec", read, "/dev/null"}
            : new String[] {script.toString(), "-q", "/dev/null", "sh", "-c", read}; // BSD's
    assertThat(outputOf(inTerminal)).contains(SHOWN);
    assertThat(outputOf("sh", "-c", read)).isEqualTo(HOSTILE + "\n");
  }

  private static String outputOf(String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    String text = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return text;
  }
}
