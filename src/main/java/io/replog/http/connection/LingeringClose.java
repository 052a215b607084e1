package io.replog.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.SocketChannel;
import io.replog.http.request.RequestBody;
import io.replog.http.tenant.FairQueueHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Keeps unsent output from outliving its connection. After an ordinary close, the kernel keeps the
 * output for a client that does not read. This memory counts toward a container's limit, but toward
 * no limit of the node.
 *
 * <p>So a connection that has sent more than a little ends with a reset, which discards the output.
 * To let a complete response arrive, the handler first closes only the output, and waits until the
 * client closes too (RFC 9112, 9.6). Meanwhile the connection counts toward all limits. {@code
 * ConnectionLimit.abort} bypasses this wait.
 *
 * <p>The handler also waits while the client still sends a request that the node has rejected. A
 * close with unread input causes a reset, which a proxy takes for a failure of the node.
 *
 * <p>{@code ServerPipeline} adds the handler next to the socket. On the event loop only.
 */
public final class LingeringClose extends ChannelDuplexHandler {
  /** So much output takes less memory in the kernel than the socket itself. */
  private static final int HARMLESS_BYTES = 2 << 10;

  /** A client that sends more than this after the end of the output is not waiting for output. */
  private static final int MAX_DISCARDED_BYTES = 16 << 10;

  /** The limit for the rest of a request: the longest body, its chunk heads and TLS records. */
  private static final int MAX_DISCARDED_REQUEST_BYTES = 2 * RequestBody.MAX_BYTES;

  /** Estimated time of the event loop for a discarded byte. */
  private static final long NANOS_PER_BYTE = 1;

  private final FairQueueHandler queue;
  private final BooleanSupplier isRequestUnfinished;
  private final SocketChannel channel;
  private final Duration timeout;
  private long writtenBytes;
  private long discardedBytes;
  private boolean isLingering;

  /**
   * @param timeout how long the client has to read the rest of the output
   * @param queue charges the discarded input to the connection's tenant
   * @param isRequestUnfinished whether the client may still be sending a request
   */
  public LingeringClose(
      SocketChannel channel,
      Duration timeout,
      FairQueueHandler queue,
      BooleanSupplier isRequestUnfinished) {
    this.queue = queue;
    this.isRequestUnfinished = isRequestUnfinished;
    this.channel = channel;
    this.timeout = timeout;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (writtenBytes <= HARMLESS_BYTES && message instanceof ByteBuf bytes) {
      writtenBytes += bytes.readableBytes();
      if (writtenBytes > HARMLESS_BYTES && channel.isOpen()) {
        channel.config().setOption(ChannelOption.SO_LINGER, 0);
      }
    }
    var _ = context.write(message, promise);
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (writtenBytes <= HARMLESS_BYTES && !isRequestUnfinished.getAsBoolean()) {
      var _ = context.close(promise);
      return;
    }
    channel.closeFuture().addListener(_ -> promise.trySuccess());
    if (!isLingering) {
      isLingering = true;
      // a write's listener may call this method while Netty still counts that write as pending
      context.executor().execute(() -> linger(context));
    }
  }

  private void linger(ChannelHandlerContext context) {
    ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
    if (output == null || output.totalPendingWriteBytes() > 0) { // the response is cut off anyway
      var _ = context.close();
      return;
    }
    if (!channel.parent().isOpen()) { // the node stops, and cannot wait
      channel.config().setOption(ChannelOption.SO_LINGER, -1);
      var _ = context.close();
      return;
    }
    Runnable reset =
        () -> {
          var _ = context.close();
        };
    var deadline = context.executor().schedule(reset, timeout.toMillis(), TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(_ -> deadline.cancel(false));
    var _ = channel.shutdownOutput();
    context.read(); // Netty closes the channel at the end of the input
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (isLingering && message instanceof ByteBuf bytes) {
      discardedBytes += bytes.readableBytes();
      queue.charge(bytes.readableBytes() * NANOS_PER_BYTE);
      bytes.release();
      if (discardedBytes
          > (isRequestUnfinished.getAsBoolean()
              ? MAX_DISCARDED_REQUEST_BYTES
              : MAX_DISCARDED_BYTES)) {
        var _ = context.close();
      }
    } else {
      context.fireChannelRead(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (isLingering) {
      queue.execute(context::read);
    } else {
      context.fireChannelReadComplete();
    }
  }
}
