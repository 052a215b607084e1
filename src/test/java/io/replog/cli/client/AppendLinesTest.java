package io.replog.cli.client;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.terminal.Failure;
import io.replog.client.StubNode;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** {@code replog append -} with inputs that are long enough for batches, and with UTF-16. */
class AppendLinesTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";

  @AutoClose private final StubNode node = new StubNode();
  private int flushes;
  private final StringWriter out =
      new StringWriter() {
        @Override
        public void flush() {
          flushes++;
        }
      };
  private final StringWriter err = new StringWriter();

  @Test
  void theKeyOfAFailedRunRepeatsExactlyTheBatchInDoubt() {
    // each long line fills a batch
    byte[] input = ("a\n".repeat(10) + ("b".repeat(400_000) + "\n").repeat(3)).getBytes(UTF_8);
    confirm(10);
    node.answers(412, PROBLEM, "{}");
    confirm(1);
    node.answers(504, PROBLEM, "{}").answers(507, PROBLEM, "{}");
    assertThat(append(input)).isEqualTo(1);
    String inDoubt = node.requests().getLast().header("Idempotency-key");
    assertThat(err.toString()).contains("stopped at line 12", "--key " + inDoubt + "@12-12");
    assertThat(out.toString().lines()).hasSize(11);

    node.requests().clear();
    node.answers(201, JSON, "{\"firstSequence\":11,\"lastSequence\":12}");
    confirm(1);
    assertThat(append(input, "--key", inDoubt + "@11-12", "--output", "json")).isZero();
    assertThat(node.requests()).hasSize(2);
    assertThat(node.requests().getFirst().header("Idempotency-key")).isEqualTo(inDoubt);
    assertThat(out.toString()).contains("{\"sequence\":11}", "{\"sequence\":12}");
  }

  @Test
  void printsTheLinesOfABatchWithOneWrite() {
    String batch = "{\"firstSequence\":9,\"lastSequence\":11,\"epoch\":2}";
    String key = UUID.randomUUID() + "@1-3";
    byte[] input = "a\nb\nc\nd\n".getBytes(UTF_8);
    for (String format : List.of("text", "json")) {
      node.answers(201, JSON, batch).answers(201, JSON, "{\"sequence\":12,\"epoch\":2}");
      assertThat(append(input, "--key", key, "--output", format)).isZero();
    }
    assertThat(out.toString().lines())
        .containsExactly(
            "9 (epoch 2)",
            "10 (epoch 2)",
            "11 (epoch 2)",
            "12 (epoch 2)",
            "{\"sequence\":9,\"epoch\":2}",
            "{\"sequence\":10,\"epoch\":2}",
            "{\"sequence\":11,\"epoch\":2}",
            "{\"sequence\":12,\"epoch\":2}");
    assertThat(flushes).isEqualTo(4);
  }

  @Test
  void theAdviceDoesNotRelyOnTheKeysOfConfirmedLines() {
    confirm(2);
    node.answers(500, PROBLEM, "{}");
    assertThat(append("a\nb\nc\nd\n".getBytes(UTF_8), "--key", "k")).isEqualTo(1);
    String inDoubt = node.requests().getLast().header("Idempotency-key");
    assertThat(err.toString()).contains("--key " + inDoubt + "@3-3", "deduplication window");
  }

  @Test
  void aLineThatHasWaitedGetsItsSequenceInPlaceOfAKey() {
    node.answers(202, JSON, "{\"sequence\":7,\"epoch\":1}");
    node.answers(412, PROBLEM, "{}").answers(403, PROBLEM, "{}");
    assertThat(append("a\n".getBytes(UTF_8))).isEqualTo(1);
    assertThat(err.toString())
        .contains("sequence 7 in epoch 1", "replog read")
        .doesNotContain("--key");
  }

  @Test
  void aMasterThatDeduplicatesContentGetsEachLineAlone() {
    confirm(10 + 1 + 20);
    assertThat(append("a\n".repeat(30).getBytes(UTF_8))).isZero();
    assertThat(node.requests()).hasSize(31).allMatch(one -> one.body().contains("\"message\""));
    assertThat(node.requests().get(10).body()).contains("\"expectedSequence\":1");
  }

  @Test
  void readsUtf16AndNamesTheLineThatIsDamaged() {
    String text = "ž😀\r\n\nend";
    for (byte[] input : List.of(text.getBytes(UTF_16), ("\ufeff" + text).getBytes(UTF_16LE))) {
      node.requests().clear();
      confirm(3);
      assertThat(append(input)).isZero();
      assertThat(node.requests())
          .map(StubNode.Request::body)
          .containsExactly(
              "{\"message\":\"ž😀\",\"timeoutMs\":2000}",
              "{\"message\":\"\",\"timeoutMs\":2000}",
              "{\"message\":\"end\",\"timeoutMs\":2000}");
    }
    confirm(1);
    assertThat(append(new byte[] {-1, -2, 'a', 0, '\n', 0, 'b', 0, 'c', 0, 'd'})).isEqualTo(1);
    assertThat(err.toString()).contains("line 2 is not UTF-8, nor UTF-16");
  }

  @Test
  void dropsTheMarkOfEachJoinedFile() {
    for (var charset : List.of(UTF_8, UTF_16LE)) {
      node.requests().clear();
      confirm(2);
      assertThat(append("\ufeff1\r\n\ufeff2\ufeff\r\n".getBytes(charset))).isZero();
      assertThat(node.requests())
          .map(StubNode.Request::body)
          .containsExactly(
              "{\"message\":\"1\",\"timeoutMs\":2000}",
              "{\"message\":\"2\ufeff\",\"timeoutMs\":2000}");
    }
  }

  private void confirm(int appends) {
    for (int i = 0; i < appends; i++) {
      node.answers(201, JSON, "{\"sequence\":1}");
    }
  }

  private int append(byte[] input, String... options) {
    return new CommandLine(new AppendCommand(new ByteArrayInputStream(input)))
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .setExecutionExceptionHandler((failure, line, _) -> Failure.report(failure, line.getErr()))
        .execute(
            Stream.concat(Stream.of("-", "--url", node.url().toString()), Stream.of(options))
                .toArray(String[]::new));
  }
}
