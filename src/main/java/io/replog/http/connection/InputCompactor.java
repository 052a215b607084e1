package io.replog.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;

/**
 * Copies input that has to wait into a buffer of its own size. A single waiting byte would
 * otherwise keep the whole buffer of a read, up to 256 KiB a connection that no limit counts.
 *
 * <p>{@code ServerPipeline} adds the handler in front of the HTTP codec. The codec consumes all
 * input except for an unfinished line, which follows a line feed or a body.
 */
public final class InputCompactor extends ChannelInboundHandlerAdapter {
  /** Smaller buffers hold an ordinary request, and pass unchanged. */
  private static final int MIN_CAPACITY_BYTES = 4 << 10;

  private final int maxLineBytes;

  /**
   * @param maxLineBytes the codec rejects a longer line
   */
  public InputCompactor(int maxLineBytes) {
    this.maxLineBytes = maxLineBytes;
  }

  /** Returns a message of the codec that shares no buffer. Takes over the given message. */
  static Object detach(Object message) {
    if (!(message instanceof HttpContent part) || !part.content().isReadable()) {
      return message;
    }
    try {
      return part.copy();
    } finally {
      part.release();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    int rest = message instanceof ByteBuf input ? unfinishedBytes(input) : 0;
    if (rest == 0) {
      context.fireChannelRead(message);
      return;
    }
    ByteBuf input = (ByteBuf) message;
    int end = input.writerIndex() - rest;
    ByteBuf line = input.copy(end, rest);
    context.fireChannelRead(input.writerIndex(end));
    context.fireChannelRead(line);
  }

  /** Returns the length of a possible unfinished line at the end of a large buffer, or 0. */
  private int unfinishedBytes(ByteBuf input) {
    if (input.capacity() < MIN_CAPACITY_BYTES) {
      return 0;
    }
    int end = input.writerIndex();
    // a carriage return may follow the longest line
    int earliest = Math.max(input.readerIndex(), end - maxLineBytes - 2);
    int rest = end - Math.max(input.indexOf(end, earliest, (byte) '\n') + 1, input.readerIndex());
    return Math.min(rest, maxLineBytes + 1);
  }
}
