package io.replog.cli.stream;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the input of {@code replog stream append} at line ends, so that another writer's append
 * never lands within a line. An unfinished line goes only after a pause, at a size limit, or at the
 * end. Binary input has no lines, and goes as it arrives. No byte is changed.
 */
final class LineChunks {
  /** The default limit of common proxies. */
  static final int MAX_BYTES = 1 << 20;

  private static final int READ_BYTES = 64 << 10;

  /**
   * A program such as grep writes multiples of this to a pipe, and keeps the rest of the last line
   * until its next block is full. Its silence is no pause within the line.
   */
  private static final int BLOCK_BYTES = 1024;

  private final InputStream in;
  private final boolean isUtf8;
  private final boolean isLineByLine;
  private final Duration pause;
  private final byte[] buffer = new byte[MAX_BYTES];
  private final byte[] part = new byte[READ_BYTES];
  private int length;
  private boolean hasLines;
  private boolean isBinary;
  private boolean endsWithBlock;
  private boolean hasEnded;

  /** A read that has outlasted a pause. */
  private @Nullable FutureTask<byte[]> reading;

  /**
   * @param isUtf8 whether a chunk must end with a whole character, for event streams
   * @param isLineByLine whether a chunk has at most one line
   */
  LineChunks(InputStream in, boolean isUtf8, boolean isLineByLine, Duration pause) {
    this.in = in;
    this.isUtf8 = isUtf8;
    this.isLineByLine = isLineByLine;
    this.pause = pause;
  }

  /** Returns the next chunk, which is not empty; null at the end. */
  byte @Nullable [] next() throws IOException, InterruptedException {
    for (int searched = 0; ; ) {
      int end = isBinary ? length : endOfLines(searched);
      if (end > 0) {
        return take(end);
      }
      if (hasEnded) {
        return length == 0 ? null : take(length);
      }
      searched = length;
      int whole = isUtf8 ? endOfCharacters() : length;
      boolean isDue = whole > 0 && (length == MAX_BYTES || pause.isZero());
      if (isDue || !fill(whole > 0 && !endsWithBlock)) {
        return take(whole);
      }
    }
  }

  private int endOfLines(int from) {
    int end = 0;
    for (int i = from; i < length && !(isLineByLine && end > 0); i++) {
      end = buffer[i] == '\n' ? i + 1 : end;
    }
    return end;
  }

  /** Returns the length without the beginning of a character of UTF-8 at the end. */
  private int endOfCharacters() {
    for (int at = length - 1; at >= Math.max(0, length - 3); at--) {
      int ones = Integer.numberOfLeadingZeros(~(buffer[at] << 24));
      if (ones != 1) { // not a continuation
        return ones > length - at ? at : length;
      }
    }
    return length;
  }

  private byte[] take(int count) {
    byte[] chunk = Arrays.copyOf(buffer, count);
    length -= count;
    System.arraycopy(buffer, count, buffer, 0, length);
    return chunk;
  }

  /** Reads once. Returns false if the input pauses instead. */
  private boolean fill(boolean endsAtPause) throws IOException, InterruptedException {
    if (reading == null) {
      int room = Math.min(READ_BYTES, MAX_BYTES - length);
      reading = new FutureTask<>(() -> Arrays.copyOf(part, Math.max(0, in.read(part, 0, room))));
      if (endsAtPause) {
        Thread.ofPlatform().name("replog-input").daemon().start(reading);
      } else {
        reading.run();
      }
    }
    try {
      add(reading.get(endsAtPause ? pause.toNanos() : Long.MAX_VALUE, TimeUnit.NANOSECONDS));
      reading = null;
      return true;
    } catch (TimeoutException paused) {
      return false;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
  }

  private void add(byte[] bytes) {
    for (byte b : bytes) {
      buffer[length++] = b;
      hasLines |= b == '\n';
      isBinary |= b == 0 && !isUtf8;
    }
    hasEnded = bytes.length == 0;
    endsWithBlock = hasLines && bytes.length % BLOCK_BYTES == 0;
  }
}
