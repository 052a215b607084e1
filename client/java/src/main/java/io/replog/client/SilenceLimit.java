package io.replog.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpTimeoutException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response, whose read fails if no byte arrives for some time. The whole body may
 * take any time, and so may the reader between its reads. One timer serves many reads.
 */
final class SilenceLimit extends InputStream {
  private final InputStream body;
  private final long limitMillis;
  private @Nullable CompletableFuture<Boolean> timer;
  private boolean isReading;
  private long readNanos;
  private volatile boolean hasExpired;

  SilenceLimit(InputStream body, long limitMillis) {
    this.body = body;
    this.limitMillis = limitMillis;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    int count = -1;
    beginRead();
    try {
      count = body.read(bytes, offset, length);
    } catch (IOException e) {
      if (!hasExpired) {
        throw e;
      }
    } finally {
      endRead(count < 0);
    }
    if (hasExpired) {
      throw new HttpTimeoutException("no complete response before the timeout");
    }
    return count;
  }

  @Override
  public int available() throws IOException {
    return body.available();
  }

  @Override
  public void close() throws IOException {
    endRead(true);
    body.close();
  }

  private synchronized void beginRead() {
    isReading = true;
    readNanos = System.nanoTime();
    if (timer == null || timer.isDone()) {
      timer = Transport.after(limitMillis, this::check);
    }
  }

  private synchronized void endRead(boolean isLast) {
    isReading = false;
    if (isLast && timer != null) {
      timer.complete(true);
    }
  }

  private void check() {
    synchronized (this) {
      long leftMillis = limitMillis - (System.nanoTime() - readNanos) / 1_000_000;
      if (!isReading) {
        return;
      } else if (leftMillis > 0) {
        timer = Transport.after(leftMillis, this::check);
        return;
      }
      hasExpired = true;
    }
    Transport.close(body);
  }
}
