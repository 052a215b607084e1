package io.replog.replication.http;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs a task once a transfer has made no progress for some time. On its event loop only. */
public final class SilenceTimer {
  private final EventExecutor loop;
  private final long limitNanos;
  private final Runnable onSilence;
  private long progressNanos;
  private Future<?> timer;

  public SilenceTimer(EventExecutor loop, Duration limit, Runnable onSilence) {
    this.loop = loop;
    this.limitNanos = TimeUnit.NANOSECONDS.convert(limit);
    this.onSilence = onSilence;
    this.progressNanos = loop.ticker().nanoTime();
    this.timer = loop.schedule(this::check, limitNanos, TimeUnit.NANOSECONDS);
  }

  public void onProgress() {
    progressNanos = loop.ticker().nanoTime();
  }

  public void cancel() {
    timer.cancel(false);
  }

  private void check() {
    long leftNanos = limitNanos - (loop.ticker().nanoTime() - progressNanos);
    if (leftNanos > 0) {
      timer = loop.schedule(this::check, leftNanos, TimeUnit.NANOSECONDS);
    } else {
      onSilence.run();
    }
  }
}
