package io.replog.replication.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.replog.replication.PeerHello;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The client end of a stream: it sends the request. The link is open when the peer has responded
 * with 200 and a valid hello.
 *
 * <p>This class writes the HTTP chunks itself. Netty's encoder would need three buffers for each
 * chunk; here one buffer holds the length, the content and the line end.
 */
final class ClientLink extends HttpLink {
  private static final int CHUNK_HEAD = 10;
  private static final byte[] LINE_END = "\r\n".getBytes(US_ASCII);
  private static final String CONTENT_TYPE = MEDIA_TYPE + ";version=" + PeerHello.VERSION;
  private static final int MAX_REJECTION_BYTES = 64 << 10;

  /** The channel becomes unwritable above the high mark and writable again below the low mark. */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 << 10, 1 << 20);

  private final StreamTarget target;
  private final @Nullable MutualTls tls;
  private final Duration connectTimeout;
  private final Duration openTimeout;
  private final Supplier<String> refuseAsOld;
  private final Consumer<PeerLink> opened;
  private final Consumer<ClientLink> whenEnded;
  private @Nullable ChannelHandlerContext beforeCodec;

  /**
   * @param refuseAsOld called if the peer's version is too old; returns the reason
   * @param whenEnded called once when the link ends
   */
  ClientLink(
      EventLoop loop,
      StreamTarget target,
      @Nullable MutualTls tls,
      Duration connectTimeout,
      Duration openTimeout,
      long queueLimitBytes,
      Supplier<String> refuseAsOld,
      Consumer<PeerLink> opened,
      Consumer<ClientLink> whenEnded) {
    super(loop, queueLimitBytes);
    this.target = target;
    this.tls = tls;
    this.connectTimeout = connectTimeout;
    this.openTimeout = openTimeout;
    this.refuseAsOld = refuseAsOld;
    this.opened = opened;
    this.whenEnded = whenEnded;
  }

  /** Starts to connect. Must run on the event loop. */
  void start() {
    deadline(openTimeout, () -> end("no response within " + openTimeout.toMillis() + " ms"));
    var _ =
        HostResolver.resolve(target.host())
            .thenAcceptAsync(host -> connect(new InetSocketAddress(host, target.port())), loop)
            .exceptionally(
                failure -> {
                  end(
                      failure.getCause() instanceof UnknownHostException unknown
                          ? String.valueOf(unknown.getMessage())
                          : PeerLinkHandler.CANNOT_CONNECT + failure.getCause());
                  return null;
                });
  }

  private void connect(InetSocketAddress address) {
    if (ended()) {
      return;
    }
    var _ =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectTimeout.toMillis())
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    setChannel(channel);
                    if (tls != null) {
                      channel
                          .pipeline()
                          .addLast(
                              tls.handlers().client(channel.alloc(), target.host(), target.port()));
                    }
                    HttpClientCodec codec = new HttpClientCodec(4096, 16 << 10, 1 << 20);
                    channel.pipeline().addLast(codec).addLast(new Inbound());
                    beforeCodec = channel.pipeline().context(codec);
                  }
                })
            .connect(address)
            .addListener(
                (ChannelFutureListener)
                    done -> {
                      Throwable cause = done.cause();
                      if (cause != null) {
                        end(PeerLinkHandler.CANNOT_CONNECT + cause.getMessage());
                      }
                    });
  }

  /**
   * Ends the link if a new handshake would now reject the peer's certificate, and returns whether
   * it did. Returns false during the handshake; {@link #onHello} checks again.
   */
  boolean endIfUntrusted() {
    Channel now = channel();
    SslHandler handler = now == null ? null : now.pipeline().get(SslHandler.class);
    if (tls == null || handler == null || !handler.handshakeFuture().isSuccess()) {
      return false;
    }
    Optional<String> objection = tls.objection(handler.engine().getSession());
    objection.ifPresent(why -> end(withOwnExpiry(PeerLinkHandler.CERTIFICATES + why)));
    return objection.isPresent();
  }

  /** A peer that rejects an expired certificate gives no reason, or only resets the connection. */
  private String withOwnExpiry(String why) {
    return tls == null
        ? why
        : tls.ownExpiry().map(PeerLinkHandler.CERTIFICATES::concat).orElse(why);
  }

  /** BoringSSL's own message does not say why this node has rejected a certificate. */
  private static String describe(SSLException failure) {
    return PeerLinkHandler.CERTIFICATES
        + (failure.getCause() instanceof CertificateException cause ? cause : failure).getMessage();
  }

  @Override
  void onHello() {
    if (endIfUntrusted()) { // a peer can prolong its handshake past a rotation
      return;
    }
    cancelDeadline();
    opened.accept(this);
  }

  @Override
  void onEnd() {
    whenEnded.accept(this);
  }

  @Override
  void drain() {
    ChannelHandlerContext context = beforeCodec;
    if (context == null || !context.channel().isActive()) {
      return;
    }
    boolean any = false;
    while (context.channel().isWritable()) {
      ByteBuf piece = outbox.next(context.alloc(), CHUNK_HEAD, LINE_END.length);
      if (piece == null) {
        break;
      }
      int count = piece.readableBytes();
      piece.readerIndex(0);
      piece.setCharSequence(0, HexFormat.of().toHexDigits(count), US_ASCII);
      piece.setBytes(CHUNK_HEAD - LINE_END.length, LINE_END);
      piece.writeBytes(LINE_END);
      var _ = context.write(piece, context.voidPromise());
      outbox.written(count);
      any = true;
    }
    if (any) {
      context.flush();
    }
  }

  private final class Inbound extends SimpleChannelInboundHandler<HttpObject> {
    private @Nullable HttpResponse rejection;
    private final ByteArrayOutputStream rejectionBody = new ByteArrayOutputStream(0);

    @Override
    public void channelActive(ChannelHandlerContext context) {
      HttpRequest request =
          new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, target.path());
      request
          .headers()
          .set(HttpHeaderNames.HOST, target.authority())
          .set(HttpHeaderNames.CONTENT_TYPE, CONTENT_TYPE)
          .set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
      LinkHeaders.write(request.headers()::set);
      if (tls != null) {
        request.headers().set(ClientPolicy.HEADER, tls.clientPolicy().name());
      }
      var _ = context.write(request, context.voidPromise());
      drain();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
      if (part.decoderResult().isFailure()) {
        end("the peer's response is not HTTP: " + part.decoderResult().cause().getMessage());
        return;
      }
      if (part instanceof HttpResponse response) {
        String version = response.headers().get(LinkHeaders.VERSION);
        if (!isStream(response)) {
          rejection = response;
        } else if (version == null || OldPeers.isOld(version)) {
          end(refuseAsOld.get());
        } else {
          setPeerVersion(version);
        }
      }
      if (part instanceof HttpContent content) {
        if (rejection == null) {
          ClientLink.this.received(content.content());
        } else {
          keep(content.content());
        }
        if (content instanceof LastHttpContent) {
          endWithReason("the peer ended the link");
        }
      }
    }

    private boolean isStream(HttpResponse response) {
      return response.status().equals(HttpResponseStatus.OK)
          && CONTENT_TYPE.equals(response.headers().get(HttpHeaderNames.CONTENT_TYPE));
    }

    private void keep(ByteBuf body) {
      int count = Math.min(body.readableBytes(), MAX_REJECTION_BYTES - rejectionBody.size());
      byte[] bytes = new byte[count];
      body.readBytes(bytes);
      rejectionBody.writeBytes(bytes);
    }

    private void endWithReason(String why) {
      HttpResponse response = rejection;
      if (response == null) {
        end(withOwnExpiry(why));
      } else if (response.status().equals(HttpResponseStatus.OK)) {
        String type = response.headers().get(HttpHeaderNames.CONTENT_TYPE);
        end("rejected: the response has the media type " + type + ", not " + CONTENT_TYPE);
      } else {
        String problem = StreamProblem.describe(rejectionBody.toByteArray());
        end("rejected: " + response.status() + (problem.isEmpty() ? "" : ": " + problem));
      }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (context.channel().isWritable()) {
        drain();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      endWithReason("the peer closed the connection");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      endWithReason(
          (cause instanceof SSLException ? cause : cause.getCause()) instanceof SSLException failure
              ? describe(failure)
              : "connection lost: " + cause.getMessage());
    }
  }
}
