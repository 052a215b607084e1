package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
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
import io.replog.http.tenant.RoundRobinExecutor.Source;
import io.replog.replication.http.StrictSslHandler;
import io.replog.trust.MutualTls;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects from the first bytes of a connection whether it uses TLS. {@code ServerPipeline} adds one
 * detector to each connection if this node has a certificate. Other nodes always use TLS. Clients
 * may send plain HTTP to the same port; if TLS is required, they get a 400 response that says so.
 */
public final class TlsDetector extends OptionalSslHandler {
  private static final Logger LOG = LoggerFactory.getLogger(TlsDetector.class);
  private static final long WARNING_INTERVAL_NANOS = 10_000_000_000L;
  private static final AtomicLong NEXT_WARNING_NANOS = new AtomicLong(System.nanoTime());

  /** This many waiting handshakes take a second or more. */
  private static final int LONG_QUEUE = 512;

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
   * the event loop. Serves the clients' addresses in turn, and known ones first, so that a flood
   * does not delay probes and nodes. Each connection has at most one task here.
   */
  private static final RoundRobinExecutor HANDSHAKES =
      new RoundRobinExecutor(1, Thread.ofPlatform().name("tls-handshakes").daemon(true).factory());

  /**
   * With the default heap, 3,000 ordinary handshakes fit. The JDK keeps a peer's certificates and
   * extensions as objects of up to 30 times their size, which take at most an eighth of the heap.
   */
  private static final UnfinishedInputLimit UNFINISHED =
      new UnfinishedInputLimit(Runtime.getRuntime().maxMemory() / 240);

  private final MutualTls certificates;
  private final boolean required;
  private final Source source;
  private final AtomicBoolean hasBegun = new AtomicBoolean();

  /**
   * Creates the handler of one connection.
   *
   * @param context from {@link #context}
   * @param required whether clients must use TLS too
   * @param source the address of the client
   */
  public TlsDetector(SslContext context, MutualTls certificates, boolean required, Source source) {
    super(context);
    this.certificates = certificates;
    this.required = required;
    this.source = source;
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
    Channel channel = context.channel();
    SSLEngine engine = tls.newEngine(context.alloc());
    certificates.allowOnlyFastCurves(engine);
    SslHandler handler =
        new StrictSslHandler(
            engine,
            task -> compute(channel, task),
            new ClientConnection(channel)::executeInTurn,
            bytes -> UNFINISHED.charge(channel, source, bytes));
    handler.handshakeFuture().addListener(_ -> UNFINISHED.release(channel));
    return handler;
  }

  private void compute(Channel channel, Runnable task) {
    HANDSHAKES.execute(
        new RoundRobinExecutor.Task(source, channel::isActive, task, hasBegun.getAndSet(true)));
    long now = System.nanoTime();
    long due = NEXT_WARNING_NANOS.get();
    if (HANDSHAKES.getQueue().size() > LONG_QUEUE
        && now - due >= 0
        && NEXT_WARNING_NANOS.compareAndSet(due, now + WARNING_INTERVAL_NANOS)) {
      LOG.warn(
          "too many TLS handshakes: more than {} wait, the newest from {}",
          LONG_QUEUE,
          channel.remoteAddress());
    }
  }

  @Override
  protected @Nullable ChannelHandler newNonSslHandler(ChannelHandlerContext context) {
    return required ? new PlainHttpRefusal() : null;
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
