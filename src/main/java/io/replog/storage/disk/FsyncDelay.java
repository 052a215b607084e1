package io.replog.storage.disk;

import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The injected time that each fsync of a {@link FileDisk} takes in addition. Thread-safe. */
final class FsyncDelay {
  private long delayNanos;

  /** Also applies to the fsyncs that wait, so a stalled disk recovers at once. */
  synchronized void set(Duration delay) {
    delayNanos = delay.toNanos();
    notifyAll();
  }

  synchronized void await() throws InterruptedIOException {
    long began = System.nanoTime();
    try {
      for (long waited = 0; waited < delayNanos; waited = System.nanoTime() - began) {
        TimeUnit.NANOSECONDS.timedWait(this, delayNanos - waited);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted during a delayed fsync");
    }
  }
}
