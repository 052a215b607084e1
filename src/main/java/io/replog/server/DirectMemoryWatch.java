package io.replog.server;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections of clients when the memory for network buffers runs low, and reports a
 * fatal error if the memory stays exhausted nevertheless. Netty only closes the connection that
 * needed a buffer, and {@code -XX:+ExitOnOutOfMemoryError} covers only the heap. A master would
 * keep its role with small heartbeats, and fail its clients. On one thread only.
 */
final class DirectMemoryWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DirectMemoryWatch.class);

  /** Netty allocates buffers in chunks of this size; see {@link EventLoops#configureBuffers}. */
  private static final long MIN_FREE_BYTES = 2 << 20;

  /** A shorter peak ends when Netty has closed some connections. */
  private static final int MAX_EXHAUSTED_SECONDS = 10;

  private final long limitBytes;
  private final LongSupplier usedBytes;
  private final IntSupplier shedConnections;
  private final Consumer<Throwable> onFatalError;
  private int exhaustedSeconds;

  /**
   * @param shedConnections closes connections, and returns their number
   */
  DirectMemoryWatch(
      long limitBytes,
      LongSupplier usedBytes,
      IntSupplier shedConnections,
      Consumer<Throwable> onFatalError) {
    this.limitBytes = limitBytes;
    this.usedBytes = usedBytes;
    this.shedConnections = shedConnections;
    this.onFatalError = onFatalError;
  }

  /** Checks Netty's default allocator once a second, until the loops shut down. */
  static void start(
      EventLoops loops, IntSupplier shedConnections, Consumer<Throwable> onFatalError) {
    var buffers = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
    var watch =
        new DirectMemoryWatch(
            PlatformDependent.maxDirectMemory(),
            buffers::usedDirectMemory,
            () -> {
              loops.emptyBufferCaches();
              return shedConnections.getAsInt();
            },
            onFatalError);
    var _ = loops.node().scheduleWithFixedDelay(watch::check, 1, 1, TimeUnit.SECONDS);
  }

  void check() {
    long freeBytes = limitBytes - usedBytes.getAsLong();
    int closed = freeBytes < limitBytes / 8 ? shedConnections.getAsInt() : 0;
    if (closed > 0) {
      LOG.warn("little memory for network buffers: closed {} connections", closed);
    }
    exhaustedSeconds = freeBytes < MIN_FREE_BYTES ? exhaustedSeconds + 1 : 0;
    if (exhaustedSeconds == MAX_EXHAUSTED_SECONDS) {
      onFatalError.accept(
          new OutOfMemoryError(
              "no memory for network buffers for %d s".formatted(MAX_EXHAUSTED_SECONDS)));
    }
  }
}
