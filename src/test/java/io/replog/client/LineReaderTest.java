package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LineReaderTest {
  /** An input that stays open, so a read after its text would wait. */
  private static final class Pipe extends ByteArrayInputStream {
    private final int atOnce;
    private int reads;

    Pipe(String text, int atOnce) {
      super(text.getBytes(UTF_8));
      this.atOnce = atOnce;
    }

    @Override
    public synchronized int read(byte[] bytes, int offset, int length) {
      if (available() == 0) {
        throw new AssertionError("the reader waits for more input");
      }
      reads++;
      return super.read(bytes, offset, Math.min(length, atOnce));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 8191, 1 << 20})
  void theLinesDoNotDependOnHowTheyArrive(int atOnce) throws IOException {
    String longest = "\u20ac".repeat(50_000);
    List<String> lines = List.of(longest, "", "a\rb", "\ufeff\ufffd", "x".repeat(8190), longest);
    for (String end : List.of("\n", "\r\n")) {
      var reader =
          new LineReader(new Pipe("\ufeff" + String.join(end, lines) + end, atOnce), 150_000);
      for (String line : lines) {
        assertThat(reader.next()).isEqualTo(line);
      }
    }
    assertThat(new LineReader(new Pipe("\n", atOnce), 0).next()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"abcde", "abcd\r\r", "abcd\rx"})
  void aLongLineFailsBeforeItsEnd(String text) {
    assertThatThrownBy(new LineReader(new Pipe(text, 1), 4)::next)
        .isInstanceOf(LineReader.TooLongException.class);
  }

  @Test
  void aLongInputTakesFewReads() throws IOException {
    Pipe input = new Pipe(("x".repeat(999) + "\n").repeat(1000), Integer.MAX_VALUE);
    LineReader reader = new LineReader(input, 1000);
    for (int i = 0; i < 1000; i++) {
      assertThat(reader.next()).hasSize(999);
    }
    assertThat(input.reads).isLessThan(25);
  }
}
