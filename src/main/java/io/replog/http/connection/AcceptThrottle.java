package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Pauses the listener while too many accepted connections wait for their event loops. {@link
 * ConnectionLimit} does not count these yet, so a loop that lags would let them take the file
 * descriptors that the log needs. Further connections wait in the kernel's backlog. On the
 * listener's loop only.
 */
public final class AcceptThrottle extends ChannelInboundHandlerAdapter {
  private static final int MAX_WAITING = 16;

  private int waiting;

  @Override
  public void channelRead(ChannelHandlerContext listener, Object message) {
    Channel accepted = (Channel) message;
    listener.fireChannelRead(accepted); // gives it a loop, or closes it
    if (!accepted.isOpen() || accepted.eventLoop().inEventLoop()) {
      return;
    }
    if (++waiting >= MAX_WAITING) {
      listener.channel().config().setAutoRead(false);
    }
    afterTurn(accepted.eventLoop(), () -> listener.executor().execute(() -> release(listener)));
  }

  /** A timer that a loop sets itself runs after the loop has served its sockets again. */
  private static void afterTurn(EventLoop loop, Runnable task) {
    loop.execute(
        () -> {
          var _ = loop.schedule(task, 0, TimeUnit.NANOSECONDS);
        });
  }

  private void release(ChannelHandlerContext listener) {
    if (waiting-- == MAX_WAITING) {
      listener.channel().config().setAutoRead(true);
    }
  }
}
