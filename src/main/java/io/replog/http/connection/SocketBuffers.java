package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.replog.http.tenant.Quota;
import io.replog.http.tenant.Tenant;
import java.net.InetSocketAddress;

/**
 * Limits the kernel's buffers for the connections of clients, which count toward the memory of a
 * container. Without a size, Linux lets each buffer grow to 4 MiB or more. Large buffers are
 * faster, so the first connections of each tenant get them. Linux doubles each size, so 2,000
 * connections can take about 260 MiB.
 *
 * <p>{@code ServerPipeline} calls this class from all event loops. Thread-safe.
 */
public final class SocketBuffers {
  private static final int LARGE_BYTES = 512 << 10;
  private static final int MEDIUM_BYTES = 64 << 10;
  private static final int SMALL_BYTES = 16 << 10;

  private final Quota large = new Quota(32);

  /** Connections without a token can take 250 of these, with the default limit of connections. */
  private final Quota medium = new Quota(384);

  /** Sets the sizes of an open connection's buffers. Call once for each connection. */
  public void assign(Channel channel, Tenant tenant) {
    int bytes = SMALL_BYTES;
    if (tenant instanceof Tenant.Client && tryAcquire(large, tenant, channel)) {
      bytes = LARGE_BYTES;
    } else if (tryAcquire(medium, tenant, channel)) {
      bytes = MEDIUM_BYTES;
    }
    channel.config().setOption(ChannelOption.SO_SNDBUF, bytes);
    channel
        .config()
        .setOption(
            ChannelOption.SO_RCVBUF, usesLoopback(channel) ? Math.max(bytes, MEDIUM_BYTES) : bytes);
  }

  /**
   * Segments on the loopback interface have 64 KiB. With a smaller receive buffer, a connection
   * carries only about 150 kB a second.
   */
  private static boolean usesLoopback(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        && channel.localAddress() instanceof InetSocketAddress local
        && (remote.getAddress().isLoopbackAddress()
            || remote.getAddress().equals(local.getAddress()));
  }

  private static boolean tryAcquire(Quota permits, Tenant tenant, Channel channel) {
    boolean acquired = permits.tryAcquire(tenant, 1);
    if (acquired) {
      channel.closeFuture().addListener(_ -> permits.release(tenant, 1));
    }
    return acquired;
  }
}
