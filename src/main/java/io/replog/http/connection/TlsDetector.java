package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.replog.http.problem.Problem;
import io.replog.http.response.ClientConnection;
import io.replog.http.tenant.RoundRobinExecutor;
import io.replog.trust.Certificates;
import io.replog.trust.MutualTls;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Detects from the first bytes of a connection whether it uses TLS. {@code ServerPipeline} adds one
 * detector to each connection if this node has a certificate. Other nodes always use TLS. Clients
 * may send plain HTTP to the same port; if TLS is required, they get a 400 response that says so.
 */
public final class TlsDetector extends OptionalSslHandler {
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

  /**
   * Computes the keys and signatures of handshakes, so that a flood of connections does not delay
   * the event loop. Each connection has at most one task here.
   */
  private static final Executor HANDSHAKES =
      new RoundRobinExecutor(1, Thread.ofPlatform().name("tls-handshakes").daemon(true).factory());

  /**
   * With the default heap, 2,000 ordinary handshakes fit, and their objects take at most an eighth
   * of the heap.
   */
  private static final HandshakeLimit UNFINISHED =
      new HandshakeLimit(Runtime.getRuntime().maxMemory() / 240);

  private final boolean required;

  /**
   * Creates the handler of one connection.
   *
   * @param context from {@link #context}
   * @param required whether clients must use TLS too
   */
  public TlsDetector(SslContext context, boolean required) {
    super(context);
    this.required = required;
  }

  /**
   * Creates the server's TLS context. It requests a client certificate but also accepts clients
   * without one.
   */
  public static SslContext context(MutualTls tls) {
    return new JdkSslContext(
        tls.context(),
        false,
        MutualTls.CIPHERS,
        IdentityCipherSuiteFilter.INSTANCE,
        ApplicationProtocolConfig.DISABLED,
        ClientAuth.OPTIONAL,
        new String[] {MutualTls.VERSION},
        false);
  }

  @Override
  protected SslHandler newSslHandler(ChannelHandlerContext context, SslContext tls) {
    Executor whileOpen = new ClientConnection(context.channel()).whileOpen(HANDSHAKES);
    return new RecordLimit(
        tls.newEngine(context.alloc()),
        task ->
            whileOpen.execute(
                () -> {
                  task.run();
                  Certificates.clearCache();
                }));
  }

  @Override
  protected @Nullable ChannelHandler newNonSslHandler(ChannelHandlerContext context) {
    return required ? new PlainHttpRefusal() : null;
  }

  /**
   * Closes the connection of a client that sends more than a handshake needs, or too many TLS
   * records without application data. Such a record costs the client a few bytes, but the node as
   * much time as an append. Netty keeps in memory what arrives while the node computes a handshake,
   * and the JDK's time to normalize a server name grows with the square of its length.
   */
  private static final class RecordLimit extends SslHandler {
    /** Largest first message. It has less than 2 KiB also with post-quantum key exchange. */
    private static final int MAX_HELLO_BYTES = 4 << 10;

    /** Position of the length of the first message (RFC 5246, 6.2.1 and 7.4). */
    private static final int HELLO_LENGTH = 6;

    /** More than the largest TLS record, which can arrive in parts (RFC 5246, 6.2.3). */
    private static final int MAX_WAITING_BYTES = 20 << 10;

    /** A handshake has at most five such records. */
    private static final int MAX_RECORDS_WITHOUT_DATA = 32;

    /**
     * Enough for four RSA certificates. The JDK's memory to parse a certificate can grow with the
     * square of its length.
     */
    private static final int MAX_HANDSHAKE_BYTES = 10 << 10;

    // The header of a record (RFC 5246, 6.2.1)
    private static final int RECORD_HEADER_BYTES = 5;
    private static final int RECORD_LENGTH = 3;
    private static final int HANDSHAKE_TYPE = 22;

    private int withoutData;
    private int handshakeBytes;

    RecordLimit(SSLEngine engine, Executor handshakes) {
      super(engine, handshakes);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
      super.handlerAdded(context);
      context.pipeline().addAfter(context.name(), null, new DataCounter());
      handshakeFuture().addListener(_ -> UNFINISHED.release(context.channel()));
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
        throws SSLException {
      int start = in.readerIndex();
      boolean isHandshake = !handshakeFuture().isDone();
      boolean isTooLong = (isHandshake && isLongHello(in)) || isExcessHandshakeRecord(in);
      if (!isTooLong) {
        super.decode(context, in, out);
      }
      if (in.readerIndex() > start) {
        withoutData++;
        if (!handshakeFuture().isDone()) {
          handshakeBytes += in.readerIndex() - start;
          UNFINISHED.charge(context.channel(), in.readerIndex() - start);
        }
      } else {
        isTooLong |= isHandshake && in.readableBytes() > MAX_WAITING_BYTES;
      }
      if (isTooLong || withoutData > MAX_RECORDS_WITHOUT_DATA) {
        in.skipBytes(in.readableBytes());
        var _ = context.close();
      }
    }

    /** The JDK would keep an incomplete handshake message even after the handshake. */
    private boolean isExcessHandshakeRecord(ByteBuf in) {
      int start = in.readerIndex();
      return in.readableBytes() >= RECORD_HEADER_BYTES
          && in.getByte(start) == HANDSHAKE_TYPE
          && (handshakeFuture().isDone()
              || handshakeBytes + in.getUnsignedShort(start + RECORD_LENGTH) > MAX_HANDSHAKE_BYTES);
    }

    private boolean isLongHello(ByteBuf in) {
      return withoutData == 0
          && in.readableBytes() >= HELLO_LENGTH + Integer.BYTES
          && in.getUnsignedMedium(in.readerIndex() + HELLO_LENGTH) > MAX_HELLO_BYTES;
    }

    private final class DataCounter extends ChannelInboundHandlerAdapter {
      @Override
      public void channelRead(ChannelHandlerContext context, Object data) {
        withoutData--;
        context.fireChannelRead(data);
      }
    }
  }

  private static final class PlainHttpRefusal extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
      var _ =
          context
              .writeAndFlush(Unpooled.copiedBuffer(REFUSAL, US_ASCII))
              .addListener(ChannelFutureListener.CLOSE);
    }
  }
}
