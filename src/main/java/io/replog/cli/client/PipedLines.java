package io.replog.cli.client;

import io.replog.client.LineReader;
import io.replog.text.Mark;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Reads the input lines of {@code replog client} from a file or a pipe. */
final class PipedLines implements LineSource {
  /** Longest message (1 MiB) and its {@code w=...} prefix, in bytes. */
  private static final int MAX_LINE = (1 << 20) + 32;

  private final LineReader lines;

  PipedLines(InputStream in) {
    this.lines = new LineReader(in, MAX_LINE);
  }

  @Override
  public @Nullable String next() throws IOException {
    String line = lines.next();
    return line == null ? null : Mark.dropFrom(line);
  }

  @Override
  public boolean isInteractive() {
    return false;
  }
}
