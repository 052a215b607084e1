package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.replog.http.problem.Problem;
import io.replog.trust.MutualTls;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Detects from the first bytes of a connection whether it uses TLS, and then leaves the pipeline.
 * Other nodes always use TLS. Clients may send plain HTTP to the same port; if TLS is required,
 * they get a 400 response that says so.
 *
 * <p>An event loop computes its handshakes itself. It begins them in the order of their arrival,
 * and serves its other connections in between, so that many clients can reconnect at once without
 * delaying a heartbeat.
 */
public final class TlsDetector extends ByteToMessageDecoder {
  private static final long HANDSHAKE_TURN_NANOS = 5_000_000;

  /** A client sends nothing but its hello before the node answers. */
  private static final int MAX_WAITING_BYTES = 20 << 10;

  // The header of a record (RFC 8446, 5.1)
  private static final int HANDSHAKE = 22;
  private static final int RECORD_LENGTH = 3;
  private static final int RECORD_HEADER_BYTES = 5;

  /** The handshakes that wait on this event loop; at most one for each connection. */
  private static final ThreadLocal<Queue<Runnable>> WAITING =
      ThreadLocal.withInitial(ArrayDeque::new);

  private static final String BODY =
      new String(
          Problem.invalid("this port accepts only TLS: use https:// in place of http://").json(),
          US_ASCII);
  private static final String REFUSAL =
      "HTTP/1.1 400 Bad Request\r\nContent-Type: "
          + Problem.MEDIA_TYPE
          + "\r\nContent-Length: "
          + BODY.length()
          + "\r\nConnection: close\r\n\r\n"
          + BODY;

  private final MutualTls tls;
  private final boolean required;
  private boolean isWaiting;

  /**
   * Creates the handler of one connection.
   *
   * @param required whether clients must use TLS too
   */
  public TlsDetector(MutualTls tls, boolean required) {
    this.tls = tls;
    this.required = required;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    boolean isTls = in.getByte(in.readerIndex()) == HANDSHAKE;
    if (!isTls && !required) {
      context.pipeline().remove(this);
    } else if (!isTls) {
      in.skipBytes(in.readableBytes());
      var _ =
          context
              .writeAndFlush(Unpooled.copiedBuffer(REFUSAL, US_ASCII))
              .addListener(ChannelFutureListener.CLOSE);
    } else if (in.readableBytes() > MAX_WAITING_BYTES) {
      in.skipBytes(in.readableBytes());
      var _ = context.close();
    } else if (!isWaiting && hasRecord(in)) {
      isWaiting = true;
      Queue<Runnable> waiting = WAITING.get();
      waiting.add(() -> beginHandshake(context));
      if (waiting.size() == 1) {
        context.executor().execute(() -> runTurn(context.executor()));
      }
    }
  }

  private static boolean hasRecord(ByteBuf in) {
    int received = in.readableBytes() - RECORD_HEADER_BYTES;
    return received >= 0 && received >= in.getUnsignedShort(in.readerIndex() + RECORD_LENGTH);
  }

  private static void runTurn(ScheduledExecutorService loop) {
    Queue<Runnable> waiting = WAITING.get();
    long began = System.nanoTime();
    try {
      while (!waiting.isEmpty() && System.nanoTime() - began < HANDSHAKE_TURN_NANOS) {
        waiting.remove().run();
      }
    } finally {
      if (!waiting.isEmpty()) { // without a delay, the loop would run the task before any I/O
        var _ = loop.schedule(() -> runTurn(loop), 1, TimeUnit.MILLISECONDS);
      }
    }
  }

  /** Netty passes the waiting hello to the new handler. */
  private void beginHandshake(ChannelHandlerContext context) {
    if (context.channel().isActive()) {
      context
          .pipeline()
          .replace(this, null, tls.handlers().server(context.alloc(), internalBuffer()));
    }
  }
}
