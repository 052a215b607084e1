package io.replog.cli.backup;

import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.Utf8Output;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Receives the lines of an export. */
interface ExportSink {
  void write(byte[] lines) throws IOException;

  /** Returns a place for {@link #discardFrom}. */
  long position() throws IOException;

  /** Takes back the lines after a place. Returns false if this sink cannot. */
  boolean discardFrom(long position) throws IOException;

  /** Writes to a file, from its channel's position on. */
  record ToFile(FileChannel channel) implements ExportSink {
    @Override
    public void write(byte[] lines) throws IOException {
      channel.truncate(channel.position()); // the incomplete line of an interrupted export
      ByteBuffer rest = ByteBuffer.wrap(lines);
      while (rest.hasRemaining()) {
        channel.write(rest);
      }
    }

    @Override
    public long position() throws IOException {
      return channel.position();
    }

    @Override
    public boolean discardFrom(long position) throws IOException {
      channel.truncate(position);
      return true;
    }
  }

  /** Writes to the standard output. */
  record ToOutput(PrintWriter out) implements ExportSink {
    @Override
    public void write(byte[] lines) {
      Utf8Output.print(out, lines);
      CheckedOutput.check(out);
    }

    @Override
    public long position() {
      return 0;
    }

    @Override
    public boolean discardFrom(long position) {
      return false;
    }
  }
}
