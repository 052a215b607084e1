package io.replog.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.replog.http.request.BodyCollector;
import io.replog.replication.http.SendQueues;
import io.replog.replication.http.SilenceTimer;
import java.time.Duration;

/**
 * Closes a connection so that its last response arrives (RFC 9112, 9.6). A close with unread input
 * causes a reset, which can destroy the response, and which a proxy takes for a failure of the
 * node. So the handler closes only the output, and discards input until the client closes too.
 *
 * <p>{@link PipeliningHandler} adds the handler next to the socket after the last response. On the
 * event loop only.
 */
public final class LingeringClose extends ChannelDuplexHandler {
  /** The longest body, with its chunk heads and TLS records. */
  private static final int MAX_DISCARDED_BYTES = 2 * BodyCollector.MAX_BYTES;

  private final Duration timeout;
  private long discardedBytes;

  /**
   * @param timeout how long the client may take nothing of the rest of the output
   */
  LingeringClose(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Resets a connection, from any thread. Waits neither for responses nor for the end of TLS, and
   * makes the kernel discard unsent output, which would count toward the memory of a container.
   */
  public static void abort(Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> abort(channel));
    } else if (channel.isOpen()) {
      try {
        channel.config().setOption(ChannelOption.SO_LINGER, 0);
      } finally { // macOS rejects the option after the client's own reset
        var _ = channel.pipeline().firstContext().close();
      }
    }
  }

  /**
   * Sets whether the kernel resets the connection when its socket closes, even if the process dies.
   * Only a reset tells a client that a body without a length is incomplete.
   */
  static void resetAtClose(Channel channel, boolean resets) {
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, resets ? 0 : -1);
    } catch (ChannelException clientHasLeft) {
      var _ = channel.pipeline().firstContext().close();
    }
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    // a node that stops cannot wait
    if (!(context.channel() instanceof SocketChannel socket)
        || socket.isInputShutdown()
        || !socket.parent().isOpen()) {
      var _ = context.close(promise);
      return;
    }
    var silence = new SilenceTimer(context.executor(), timeout, () -> abort(socket));
    var delivery =
        SendQueues.watch(
            socket, timeout.dividedBy(SlowReaderWatch.CHECKS_PER_TIMEOUT), silence::onProgress);
    socket
        .closeFuture()
        .addListener(
            _ -> {
              silence.cancel();
              delivery.cancel(false);
              promise.trySuccess();
            });
    var _ = socket.shutdownOutput();
    context.read();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    discardedBytes += ((ByteBuf) message).readableBytes();
    ReferenceCountUtil.release(message);
    if (discardedBytes > MAX_DISCARDED_BYTES) {
      abort(context.channel());
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.read();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      var _ = context.close();
    }
  }
}
