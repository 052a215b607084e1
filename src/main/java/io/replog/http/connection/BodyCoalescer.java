package io.replog.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Joins the short pieces of a request's body. The framework keeps objects for each piece until it
 * has sent the response, and a client can send each byte as a chunk of its own. {@code
 * ServerPipeline} adds the handler directly in front of the framework. On the event loop only.
 */
public final class BodyCoalescer extends ChannelInboundHandlerAdapter {
  private static final int MIN_PIECE_BYTES = 4 << 10;

  private final BooleanSupplier isNode;
  private @Nullable ByteBuf joined;

  /**
   * @param isNode whether the peer is a node, whose replication stream must not wait
   */
  public BodyCoalescer(BooleanSupplier isNode) {
    this.isNode = isNode;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!(message instanceof HttpContent piece)
        || piece instanceof LastHttpContent
        || piece.content().readableBytes() >= MIN_PIECE_BYTES
        || isNode.getAsBoolean()) {
      passJoined(context);
      context.fireChannelRead(message);
      return;
    }
    if (joined == null) {
      joined = context.alloc().buffer();
    }
    joined.writeBytes(piece.content());
    piece.release();
    if (joined.readableBytes() >= MIN_PIECE_BYTES) {
      passJoined(context);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    ReferenceCountUtil.release(joined);
    joined = null;
  }

  private void passJoined(ChannelHandlerContext context) {
    ByteBuf piece = joined;
    if (piece != null) {
      joined = null;
      context.fireChannelRead(new DefaultHttpContent(piece));
    }
  }
}
