package io.replog.http.connection;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the new connections of a stopping master to the process that takes over its disk, until
 * the Service leads there. A connection waits until that process listens. The relay copies bytes,
 * so TLS and tokens stay between the client and the successor, and it needs no open log.
 */
public final class ConnectionRelay extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionRelay.class);
  private static final Duration RETRY = Duration.ofMillis(50);

  private final InetSocketAddress successor;
  private final int limit;
  private final AtomicInteger open = new AtomicInteger();

  /**
   * @param limit most connections; the relay closes further ones
   */
  public ConnectionRelay(InetSocketAddress successor, int limit) {
    this.successor = successor;
    this.limit = limit;
  }

  public boolean isIdle() {
    return open.get() == 0;
  }

  @Override
  public void channelRead(ChannelHandlerContext listener, Object accepted) {
    SocketChannel client = (SocketChannel) accepted;
    client.config().setAllowHalfClosure(true).setAutoRead(false);
    listener.channel().eventLoop().register(client).addListener(_ -> admit(client));
  }

  private void admit(SocketChannel client) {
    client.closeFuture().addListener(_ -> open.decrementAndGet());
    // the successor would not know that a port-forward needs its stricter check of the host name
    boolean leavesLoopback =
        client.localAddress().getAddress().isLoopbackAddress()
            && !successor.getAddress().isLoopbackAddress();
    if (open.incrementAndGet() > limit || leavesLoopback) {
      var _ = client.close();
    } else {
      connect(client);
    }
  }

  /** Retries until this process ends. */
  private void connect(SocketChannel client) {
    ChannelFuture connecting =
        new Bootstrap()
            .group(client.eventLoop())
            .channel(NioSocketChannel.class)
            .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .handler(new Copy(client))
            .connect(successor);
    connecting.addListener(
        connected -> {
          if (connected.isSuccess()) {
            client.pipeline().addLast(new Copy((SocketChannel) connecting.channel()));
            client.config().setAutoRead(true);
          } else if (!client.eventLoop().isShuttingDown()) {
            var _ =
                client
                    .eventLoop()
                    .schedule(() -> connect(client), RETRY.toMillis(), TimeUnit.MILLISECONDS);
          }
        });
  }

  /** Copies one direction, as fast as the target takes it. */
  private static final class Copy extends ChannelInboundHandlerAdapter {
    private final SocketChannel target;

    Copy(SocketChannel target) {
      this.target = target;
    }

    @Override
    public void channelRead(ChannelHandlerContext source, Object bytes) {
      target.writeAndFlush(bytes).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      source.channel().config().setAutoRead(target.isWritable());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext source) {
      target.config().setAutoRead(source.channel().isWritable());
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext source, Object event) {
      if (event instanceof ChannelInputShutdownEvent) {
        target
            .writeAndFlush(Unpooled.EMPTY_BUFFER)
            .addListener(
                _ -> {
                  var _ = target.isInputShutdown() ? target.close() : target.shutdownOutput();
                });
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext source) {
      target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext source, Throwable cause) {
      LOG.debug("a relayed connection has failed", cause);
      var _ = source.close();
    }
  }
}
