package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PipedInputTest {
  private static InputStream reads(String... parts) {
    return new SequenceInputStream(
        Collections.enumeration(
            Stream.of(parts).map(part -> new ByteArrayInputStream(part.getBytes(UTF_8))).toList()));
  }

  private static List<String> chunks(boolean isUtf8, boolean isLineByLine, String... parts)
      throws Exception {
    var chunks = new LineChunks(reads(parts), isUtf8, isLineByLine, Duration.ofHours(1));
    List<String> all = new ArrayList<>();
    for (byte[] chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
      all.add(new String(chunk, UTF_8));
    }
    return all;
  }

  @Test
  void aChunkEndsWithALineUnlessTheInputIsBinary() throws Exception {
    assertThat(chunks(false, false, "a\nb\nc", "d", "e\r", "\nf"))
        .containsExactly("a\nb\n", "cde\r\n", "f");
    assertThat(chunks(true, true, "a\n\nb", "c\nd\n")).containsExactly("a\n", "\n", "bc\n", "d\n");
    assertThat(chunks(false, false, "\0\na", "b")).containsExactly("\0\na", "b");
  }

  @Test
  void aLineAboveTheLimitIsCutBetweenCharacters() throws Exception {
    String most = "x".repeat(LineChunks.MAX_BYTES - 1);
    assertThat(chunks(true, false, most + "é\n")).containsExactly(most, "é\n");
  }

  @Test
  void aPauseSendsAnUnfinishedLineUnlessTheWritersBufferHasCutIt() throws Exception {
    Pipe pipe = Pipe.open();
    try (var sink = pipe.sink();
        InputStream in = Channels.newInputStream(pipe.source())) {
      var chunks = new LineChunks(in, true, false, Duration.ofMillis(1));
      sink.write(ByteBuffer.wrap("prompt".getBytes(UTF_8)));
      assertThat(chunks.next()).asString().isEqualTo("prompt");

      sink.write(ByteBuffer.wrap(("\n".repeat(4095) + "a").getBytes(UTF_8)));
      assertThat(chunks.next()).hasSize(4095);
      var next = new FutureTask<>(chunks::next);
      Thread.ofPlatform().start(next);
      Thread.sleep(200);
      sink.write(ByteBuffer.wrap("b\n".getBytes(UTF_8)));
      assertThat(next.get()).asString().isEqualTo("ab\n");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void valuesMaySpanOrShareLines(String charset) {
    String text =
        "\ufeff{\r\n\t\"ü\": [\n  1.10,\n\n  \"}\\\" \"\n ]\n}\ufeff{\n} [2]\n\n\"x\"\n1e999";
    var input = new JsonInput(new ByteArrayInputStream(text.getBytes(Charset.forName(charset))));
    for (String value : List.of("{\"ü\": [1.10,\"}\\\" \"]}", "{}", "[2]", "\"x\"", "1e999")) {
      assertThat(input.next()).asString(UTF_8).isEqualTo(value);
    }
    assertThat(input.next()).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[1\n2]",
        "{\"a\":\"b\nc\"}",
        "{},",
        "2024 error",
        "]",
        "{\"a\":\n{}\n{}",
        "[",
        "[tr\nue]"
      })
  void aBadValueNamesItsFirstLine(String bad) {
    var input = new JsonInput(reads("0\n" + bad));
    assertThat(input.next()).asString().isEqualTo("0");
    assertThatThrownBy(input::next).hasMessageStartingWith("line 2 was not appended");
  }
}
