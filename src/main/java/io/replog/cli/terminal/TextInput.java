package io.replog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.text.Mark;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.util.Set;

/** Turns UTF-16 input, such as a file that Windows PowerShell has written, into UTF-8. */
public final class TextInput extends InputStream {
  private static final Set<Integer> WITHIN_A_MARK = Set.of(0, 0xef, 0xbb, 0xfe, 0xff);

  private final Reader text;
  private ByteArrayInputStream line = new ByteArrayInputStream(new byte[0]);

  private TextInput(InputStream in, Charset charset) {
    text = new InputStreamReader(in, charset.newDecoder());
  }

  /** Returns the input unchanged, unless it begins with the byte-order mark of UTF-16 or UTF-32. */
  public static InputStream asUtf8(InputStream input) throws IOException {
    return convert(input, true);
  }

  /** Like {@link #asUtf8}, and skips the byte-order mark of UTF-8. */
  public static InputStream withoutMark(InputStream input) throws IOException {
    return convert(input, false);
  }

  private static InputStream convert(InputStream input, boolean keepsMark) throws IOException {
    InputStream in = new BufferedInputStream(input);
    Mark mark = Mark.of(peek(in));
    in.skipNBytes(keepsMark && !mark.isWide() ? 0 : mark.length());
    return mark.isWide() ? new TextInput(in, mark.charset()) : in;
  }

  /** A live pipe may send fewer than four bytes, so this waits only while a mark can go on. */
  private static byte[] peek(InputStream in) throws IOException {
    var first = new ByteArrayOutputStream();
    in.mark(4);
    for (int b = in.read(); b >= 0; b = in.read()) {
      first.write(b);
      if (first.size() == 4 || !WITHIN_A_MARK.contains(b)) {
        break;
      }
    }
    in.reset();
    return first.toByteArray();
  }

  @Override
  public int read() throws IOException {
    fill();
    return line.read();
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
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
