package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import java.util.concurrent.Semaphore;

/**
 * Limits the kernel's buffers for the connections of clients, which count toward the memory of a
 * container. Without a size, Linux lets each buffer grow to 4 MiB or more. Large buffers are
 * faster, so the first connections get them. Linux doubles each size, so 2,000 connections can take
 * about 260 MiB.
 *
 * <p>{@code ServerPipeline} calls this class from all event loops. Thread-safe.
 */
public final class SocketBuffers {
  private static final int LARGE_BYTES = 512 << 10;
  private static final int MEDIUM_BYTES = 64 << 10;
  private static final int SMALL_BYTES = 16 << 10;

  private final Semaphore large = new Semaphore(32);

  /** Connections without a token can take 250 of these, with the default limit of connections. */
  private final Semaphore medium = new Semaphore(384);

  /**
   * Sets the sizes of an open connection's buffers. Call once for each connection.
   *
   * @param isAuthenticated whether the client has a token or needs none
   */
  public void assign(Channel channel, boolean isAuthenticated) {
    int bytes = SMALL_BYTES;
    if (isAuthenticated && tryAcquire(large, channel)) {
      bytes = LARGE_BYTES;
    } else if (tryAcquire(medium, channel)) {
      bytes = MEDIUM_BYTES;
    }
    channel.config().setOption(ChannelOption.SO_SNDBUF, bytes);
    channel.config().setOption(ChannelOption.SO_RCVBUF, bytes);
  }

  private static boolean tryAcquire(Semaphore permits, Channel channel) {
    boolean acquired = permits.tryAcquire();
    if (acquired) {
      channel.closeFuture().addListener(_ -> permits.release());
    }
    return acquired;
  }
}
