package io.replog.server;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reports a fatal error if the memory for network buffers stays exhausted. Netty only closes the
 * connection that needed a buffer, and {@code -XX:+ExitOnOutOfMemoryError} covers only the heap. A
 * master would keep its role with small heartbeats, and fail its clients. On one thread only.
 */
final class DirectMemoryWatch {

  /** Netty allocates buffers in chunks of this size; see {@link EventLoops#configureBuffers}. */
  private static final long MIN_FREE_BYTES = 2 << 20;

  /** A shorter peak ends when Netty has closed some connections. */
  private static final int MAX_EXHAUSTED_SECONDS = 10;

  private final long limitBytes;
  private final LongSupplier usedBytes;

  private final Consumer<Throwable> onFatalError;
  private int exhaustedSeconds;

  DirectMemoryWatch(long limitBytes, LongSupplier usedBytes, Consumer<Throwable> onFatalError) {

    this.limitBytes = limitBytes;
    this.usedBytes = usedBytes;

    this.onFatalError = onFatalError;
  }

  /** Checks Netty's default allocator once a second, until the loops shut down. */
  static void start(EventLoops loops, Consumer<Throwable> onFatalError) {
    var buffers = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
    var watch =
        new DirectMemoryWatch(
            PlatformDependent.maxDirectMemory(), buffers::usedDirectMemory, onFatalError);

    var _ = loops.node().scheduleWithFixedDelay(watch::check, 1, 1, TimeUnit.SECONDS);
  }

  void check() {
    long freeBytes = limitBytes - usedBytes.getAsLong();

    exhaustedSeconds = freeBytes < MIN_FREE_BYTES ? exhaustedSeconds + 1 : 0;
    if (exhaustedSeconds == MAX_EXHAUSTED_SECONDS) {
      onFatalError.accept(
          new OutOfMemoryError(
              "no memory for network buffers for %d s".formatted(MAX_EXHAUSTED_SECONDS)));
    }
  }
}
