package io.replog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextInputTest {
  /** A tilde stands for a byte-order mark, and a bar for a line feed. */
  @ParameterizedTest
  @CsvSource({
    "|, UTF-8",
    "a, UTF-8",
    "é, UTF-8",
    "~|, UTF-8",
    "~|, UTF-16LE",
    "~|, UTF-16BE",
    "~Ā|, UTF-16LE",
    "~|, UTF-32LE",
    "~|, UTF-32BE"
  })
  void aShortFirstLineOfALivePipeArrivesAtOnce(String text, Charset charset) throws IOException {
    String line = text.replace('|', '\n');
    byte[] expected = line.replace("~", "").getBytes(UTF_8);
    var written = new ByteArrayInputStream(line.replace('~', '\ufeff').getBytes(charset));
    InputStream pipe =
        new InputStream() {
          @Override
          public int read() {
            assertThat(written.available()).as("bytes before the writer pauses").isPositive();
            return written.read();
          }

          @Override
          public int read(byte[] bytes, int offset, int length) {
            bytes[offset] = (byte) read();
            return 1;
          }
        };

    assertThat(TextInput.withoutMark(pipe).readNBytes(expected.length)).isEqualTo(expected);
  }
}
