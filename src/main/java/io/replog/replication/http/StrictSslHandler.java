package io.replog.replication.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandler;
import io.replog.trust.MutualTls;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Passes only the expected TLS records to the JDK, on incoming connections and on outgoing
 * replication streams. Closes the connection of a peer that sends more than a handshake needs, or
 * too many records without application data. Such a record costs the peer a few bytes, but the node
 * as much time as an append. Netty keeps in memory what arrives while the node computes a
 * handshake.
 *
 * <p>On the event loop only.
 */
public final class StrictSslHandler extends SslHandler {
  /** The largest TLS record, without its header (RFC 5246, 6.2.3). */
  private static final int MAX_RECORD_BYTES = 18 << 10;

  /** More than the largest TLS record, which can arrive in parts. */
  private static final int MAX_WAITING_BYTES = 20 << 10;

  /** A handshake has at most five such records. */
  private static final int MAX_RECORDS_WITHOUT_DATA = 32;

  // The header of a record (RFC 5246, 6.2.1)
  private static final int RECORD_HEADER_BYTES = 5;
  private static final int RECORD_LENGTH = 3;
  private static final int MAJOR_VERSION = 3;
  private static final int CHANGE_CIPHER_SPEC = 20;
  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int APPLICATION_DATA = 23;

  private final boolean isClient;
  private final Executor turns;
  private final IntConsumer onHandshakeRecord;
  private int withoutData;
  private int handshakeBytes;
  private boolean awaitsTurn;

  /**
   * Creates the handler of one connection.
   *
   * @param handshakes computes keys and checks certificates outside the event loop
   * @param turns runs a task on the event loop within the connection's share of time
   * @param onHandshakeRecord receives the bytes of each record of the unfinished handshake
   */
  public StrictSslHandler(
      SSLEngine engine, Executor handshakes, Executor turns, IntConsumer onHandshakeRecord) {
    super(engine, handshakes);
    setCumulator(StrictSslHandler::cumulate);
    this.isClient = engine.getUseClientMode();
    this.turns = turns;
    this.onHandshakeRecord = onHandshakeRecord;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) throws Exception {
    super.handlerAdded(context);
    context.pipeline().addAfter(context.name(), null, new DataCounter());
  }

  /**
   * After a computation, Netty calls this method with empty input to decode the records that have
   * arrived meanwhile. They can contain requests, so they wait for their turn as all input does.
   */
  @Override
  public void channelRead(ChannelHandlerContext context, Object input) throws Exception {
    if (!Unpooled.EMPTY_BUFFER.equals(input) || !internalBuffer().isReadable()) {
      super.channelRead(context, input);
    } else if (!awaitsTurn) {
      awaitsTurn = true;
      turns.execute(() -> decodeWaiting(context));
    }
  }

  private void decodeWaiting(ChannelHandlerContext context) {
    awaitsTurn = false;
    if (context.isRemoved() || !context.channel().isActive()) {
      return;
    }
    try {
      super.channelRead(context, Unpooled.EMPTY_BUFFER);
      channelReadComplete(context);
    } catch (Exception e) {
      context.fireExceptionCaught(e);
      var _ = context.close();
    }
  }

  /** Discards the records that wait for their turn, which Netty would decode at once. */
  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    if (awaitsTurn) {
      internalBuffer().skipBytes(internalBuffer().readableBytes());
    }
    super.channelInactive(context);
  }

  /** Moves an unfinished record out of a large buffer, which no memory limit counts. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    if (internalBuffer().isReadable() && internalBuffer().capacity() > MAX_WAITING_BYTES) {
      super.channelRead(context, Unpooled.EMPTY_BUFFER);
    }
    super.channelReadComplete(context);
  }

  /** Appends input to the waiting bytes. Empty input moves them to a buffer of their own size. */
  private static ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf waiting, ByteBuf input) {
    if (input.isReadable()) {
      return MERGE_CUMULATOR.cumulate(allocator, waiting, input);
    }
    ByteBuf compact = waiting.copy();
    waiting.release();
    input.release();
    return compact;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws SSLException {
    int start = in.readerIndex();
    boolean isRejected = in.readableBytes() >= RECORD_HEADER_BYTES && !isAllowedRecord(in);
    if (!isRejected) {
      super.decode(context, in, out);
    }
    if (in.readerIndex() > start) {
      withoutData++;
      if (!handshakeFuture().isDone()) {
        handshakeBytes += in.readerIndex() - start;
        onHandshakeRecord.accept(in.readerIndex() - start);
      }
    } else {
      isRejected |= in.readableBytes() > MAX_WAITING_BYTES;
    }
    // after the peer's close_notify the JDK neither reads nor writes (RFC 5246, 7.2.1)
    if (isRejected || withoutData > MAX_RECORDS_WITHOUT_DATA || hasPeerClosed()) {
      in.skipBytes(in.readableBytes());
      // an unsent alert would turn the close into a reset, which ends a kubectl port-forward
      var _ = context.flush().close();
    }
  }

  private boolean hasPeerClosed() {
    return handshakeFuture().isSuccess() && engine().isInboundDone();
  }

  /**
   * Keeps the failure of a late write from the HTTP server, which would get the failure while it
   * reads the next request, and would then log an error. Also drops the TLS failure of a handshake
   * whose connection has closed, because Netty would log a warning for each such handshake.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
    if (cause instanceof SslClosedEngineException
        || (context.isRemoved() && cause.getCause() instanceof SSLException)) {
      var _ = context.close();
    } else {
      super.exceptionCaught(context, cause);
    }
  }

  private boolean isAllowedRecord(ByteBuf in) {
    int start = in.readerIndex();
    if (in.getByte(start + 1) != MAJOR_VERSION) {
      return false; // Netty would read the length as in DTLS, and pass further records unchecked
    }
    int type = in.getByte(start);
    int length = in.getUnsignedShort(start + RECORD_LENGTH);
    if (length > MAX_RECORD_BYTES) {
      return false; // Netty would keep up to 64 KiB until the record is complete
    }
    if (handshakeFuture().isDone()) {
      return type == APPLICATION_DATA || type == ALERT;
    }
    if (!isClient && handshakeBytes == 0) {
      return type == HANDSHAKE
          && !ClientHello.isInvalid(length, in.slice().skipBytes(RECORD_HEADER_BYTES));
    }
    return switch (type) {
      case HANDSHAKE, CHANGE_CIPHER_SPEC ->
          handshakeBytes + length <= MutualTls.MAX_HANDSHAKE_BYTES;
      case ALERT -> isClient; // a client's alert can skip its authentication, see MutualTls
      case APPLICATION_DATA -> true; // waits for the end of the handshake, or the JDK rejects it
      default -> false;
    };
  }

  private final class DataCounter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object data) {
      withoutData--;
      context.fireChannelRead(data);
    }
  }
}
