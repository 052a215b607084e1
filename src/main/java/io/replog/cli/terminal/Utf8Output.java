package io.replog.cli.terminal;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * Writes to a file or a pipe. {@code Commands} creates it for every output that is no terminal.
 * Commands that print a whole log pass it blocks of UTF-8, which bypass the encoder and its small
 * buffer.
 */
public final class Utf8Output extends PrintWriter {
  private final OutputStream bytes;

  public Utf8Output(OutputStream bytes) {
    super(bytes, true, StandardCharsets.UTF_8);
    this.bytes = bytes;
  }

  /**
   * Prints a block of whole characters to any writer, and flushes it. Like every write to a {@link
   * PrintWriter}, it reports a failure only through {@link #checkError}.
   */
  public static void print(PrintWriter out, byte[] utf8) {
    if (out instanceof Utf8Output direct) {
      direct.flush();
      try {
        direct.bytes.write(utf8);
      } catch (IOException e) {
        direct.setError();
      }
    } else {
      out.write(new String(utf8, StandardCharsets.UTF_8));
    }
    out.flush();
  }
}
