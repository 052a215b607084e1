package io.replog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_32;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;

/** Turns UTF-16 input, such as a file that Windows PowerShell has written, into UTF-8. */
public final class TextInput extends InputStream {
  private final Reader text;
  private ByteArrayInputStream line = new ByteArrayInputStream(new byte[0]);

  private TextInput(InputStream in, Charset charset) {
    text = new InputStreamReader(in, charset.newDecoder());
  }

  /** Returns the input unchanged, unless it begins with the byte-order mark of UTF-16 or UTF-32. */
  public static InputStream asUtf8(InputStream input) throws IOException {
    InputStream in = new BufferedInputStream(input);
    if (beginsWith(in, 0xff, 0xfe, 0, 0) || beginsWith(in, 0, 0, 0xfe, 0xff)) {
      return new TextInput(in, UTF_32);
    }
    return beginsWith(in, 0xff, 0xfe) || beginsWith(in, 0xfe, 0xff)
        ? new TextInput(in, UTF_16)
        : in;
  }

  /** Like {@link #asUtf8}, and skips the byte-order mark of UTF-8. */
  public static InputStream withoutMark(InputStream input) throws IOException {
    InputStream in = new BufferedInputStream(input);
    if (beginsWith(in, 0xef, 0xbb, 0xbf)) {
      in.skipNBytes(3);
    }
    return asUtf8(in);
  }

  /** Waits for no byte after the first one that differs. */
  private static boolean beginsWith(InputStream in, int... mark) throws IOException {
    in.mark(mark.length);
    int equal = 0;
    while (equal < mark.length && in.read() == mark[equal]) {
      equal++;
    }
    in.reset();
    return equal == mark.length;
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
