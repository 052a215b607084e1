package io.replog.cli.terminal;

import io.replog.client.LineReader;
import io.replog.text.Mark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import org.jspecify.annotations.Nullable;

/** The numbered lines that a command appends, from UTF-8 or from UTF-16 with its mark. */
public final class InputLines {
  private final InputStream in;
  private final int maxBytes;
  private @Nullable LineReader lines;
  private long number;

  public InputLines(InputStream in, int maxBytes) {
    this.in = in;
    this.maxBytes = maxBytes;
  }

  /** Returns the next line without a leading byte-order mark, null at the end. */
  public @Nullable String next() {
    number++;
    try {
      if (lines == null) {
        lines = new LineReader(TextInput.asUtf8(in), maxBytes);
      }
      String line = lines.next();
      return line == null ? null : Mark.dropFrom(line);
    } catch (CharacterCodingException e) {
      throw new CommandFailedException(
          ("line %d is not UTF-8, nor UTF-16 with a byte-order mark; this line and all after it"
                  + " were not appended")
              .formatted(number));
    } catch (IOException e) {
      throw new CommandFailedException("line " + number + ": " + e.getMessage());
    }
  }

  /** Returns the number of the last line that was asked for, from 1. */
  public long number() {
    return number;
  }
}
