package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.nio.AbstractNioChannel;
import io.replog.http.response.ClientConnection;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets a connection whose client takes no output for too long. {@link PipeliningHandler} starts
 * the watch, which has a timer only while output waits in the node. On the event loop only.
 *
 * <p>Each check first tries a write. Linux wakes a writer only when a third of its buffer is free,
 * which can take a steady reader longer than the timeout.
 */
final class SlowReaderWatch {
  static final int CHECKS_PER_TIMEOUT = 10;

  private static final Logger LOG = LoggerFactory.getLogger(SlowReaderWatch.class);

  private final Duration timeout;
  private boolean isScheduled;
  private int stalledChecks;

  /** The outbound message that was being written at the last check, and its written bytes. */
  private @Nullable Object lastPending;

  private long lastProgress;

  SlowReaderWatch(Duration timeout) {
    this.timeout = timeout;
  }

  /** Does nothing if the watch runs, or if no output waits. */
  void start(Channel channel) {
    ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
    if (!isScheduled && output != null && output.totalPendingWriteBytes() > 0) {
      isScheduled = true;
      long nanos = timeout.toNanos() / CHECKS_PER_TIMEOUT;
      var timer =
          channel.eventLoop().schedule(() -> check(channel, output), nanos, TimeUnit.NANOSECONDS);
      // the timer would keep a closed connection in memory
      var onClose = new ClientConnection(channel).onClose(() -> timer.cancel(false));
      timer.addListener(_ -> onClose.close());
    }
  }

  @SuppressWarnings("ReferenceEquality") // compares the identity of the pending message
  private void check(Channel channel, ChannelOutboundBuffer output) {
    if (channel.unsafe() instanceof AbstractNioChannel.NioUnsafe socket) {
      socket.forceFlush();
    }
    Object pending = output.current();
    long progress = output.currentProgress();
    boolean isStalled = pending != null && pending == lastPending && progress == lastProgress;
    lastPending = pending;
    lastProgress = progress;
    stalledChecks = isStalled ? stalledChecks + 1 : 0;
    if (stalledChecks < CHECKS_PER_TIMEOUT) {
      isScheduled = false;
      start(channel);
    } else {
      LOG.info(
          "closing the connection of a slow reader from={} waitingBytes={}",
          channel.remoteAddress(),
          output.totalPendingWriteBytes());
      LingeringClose.abort(channel);
    }
  }
}
