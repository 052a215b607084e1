package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Stops accepting connections while too many wait for their event loop. Netty accepts on a thread
 * of its own, faster than a loop can set connections up and apply the connection limit. A flood
 * would use up the file descriptors, and keep the loop from sending heartbeats. Further connections
 * wait in the operating system's backlog.
 *
 * <p>{@code ServerPipeline} adds the handler to the listening channel. On that channel's loop only.
 */
public final class AcceptThrottle extends ChannelInboundHandlerAdapter {
  /** Netty accepts up to 16 connections at a time, so twice as many can wait. */
  private static final int MAX_WAITING = 16;

  private int waiting;

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    context.fireChannelRead(accepted); // assigns the connection to its event loop
    if (!((Channel) accepted).isOpen()) {
      return; // has no loop if an option has failed, as on macOS after the client's reset
    }
    if (++waiting == MAX_WAITING) {
      context.channel().config().setAutoRead(false);
    }
    // A timer that the loop sets itself runs after the loop has served its other connections.
    EventLoop loop = ((Channel) accepted).eventLoop();
    Runnable report = () -> context.executor().execute(() -> onSetUp(context));
    loop.execute(
        () -> {
          var _ = loop.schedule(report, 0, TimeUnit.NANOSECONDS);
        });
  }

  private void onSetUp(ChannelHandlerContext context) {
    if (waiting-- == MAX_WAITING) {
      context.channel().config().setAutoRead(true);
    }
  }
}
