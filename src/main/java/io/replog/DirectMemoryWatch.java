package io.replog;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reports a fatal error if the memory for network buffers stays exhausted. Netty only closes the
 * connection that needed a buffer, and {@code -XX:+ExitOnOutOfMemoryError} covers only the heap. A
 * master would keep its role with small heartbeats, and fail its clients. On one thread only.
 */
final class DirectMemoryWatch {
  /** Netty allocates buffers in chunks of up to 2 MiB, or 8 MiB if the heap is above 512 MiB. */
  private static final long MIN_FREE_BYTES =
      Runtime.getRuntime().maxMemory() > 512 << 20 ? 8 << 20 : 2 << 20;

  /** A shorter peak ends when Netty has closed some connections. */
  private static final int MAX_EXHAUSTED_SECONDS = 10;

  private final LongSupplier freeBytes;
  private final Consumer<Throwable> onFatalError;
  private int exhaustedSeconds;

  DirectMemoryWatch(LongSupplier freeBytes, Consumer<Throwable> onFatalError) {
    this.freeBytes = freeBytes;
    this.onFatalError = onFatalError;
  }

  /** Checks Netty's default allocator once a second, until the executor shuts down. */
  static void start(ScheduledExecutorService executor, Consumer<Throwable> onFatalError) {
    var buffers = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
    var watch =
        new DirectMemoryWatch(
            () -> PlatformDependent.maxDirectMemory() - buffers.usedDirectMemory(), onFatalError);
    var _ = executor.scheduleWithFixedDelay(watch::check, 1, 1, TimeUnit.SECONDS);
  }

  void check() {
    exhaustedSeconds = freeBytes.getAsLong() < MIN_FREE_BYTES ? exhaustedSeconds + 1 : 0;
    if (exhaustedSeconds == MAX_EXHAUSTED_SECONDS) {
      onFatalError.accept(
          new OutOfMemoryError(
              "no memory for network buffers for %d s".formatted(MAX_EXHAUSTED_SECONDS)));
    }
  }
}
