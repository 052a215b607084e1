package io.replog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;

/** Turns UTF-16 input, such as a file that Windows PowerShell has written, into UTF-8. */
public final class TextInput extends InputStream {
  private final Reader text;
  private ByteArrayInputStream line = new ByteArrayInputStream(new byte[0]);

  private TextInput(InputStream utf16) {
    text = new InputStreamReader(utf16, UTF_16.newDecoder());
  }

  /** Returns the input unchanged, unless it begins with the byte-order mark of UTF-16. */
  public static InputStream asUtf8(InputStream input) throws IOException {
    InputStream in = new BufferedInputStream(input);
    in.mark(2);
    int first = in.read();
    boolean isUtf16 = first >= 0xfe && in.read() == (first ^ 1);
    in.reset();
    return isUtf16 ? new TextInput(in) : in;
  }

  @Override
  public int read() throws IOException {
    fill();
    return line.read();
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    fill();
    return line.read(bytes, offset, length);
  }

  /** Converts at most a line, so that a reader of lines never waits for the next one. */
  private void fill() throws IOException {
    if (line.available() > 0) {
      return;
    }
    StringBuilder part = new StringBuilder();
    for (int c = text.read(); c >= 0; c = text.read()) {
      part.append((char) c);
      if (c == '\n' || (part.length() >= 8192 && !Character.isHighSurrogate((char) c))) {
        break;
      }
    }
    line = new ByteArrayInputStream(part.toString().getBytes(UTF_8));
  }
}
