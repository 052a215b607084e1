package io.replog.replication.http;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.replog.tls.StrictSslContext;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import io.replog.trust.NodeIdentity;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * The pooled HTTP client for requests to other nodes: forwarded appends, the dashboard's proxy and
 * repairs. With mutual TLS, only nodes of the cluster can read a request or answer it, even if
 * another process has taken over a node's address.
 *
 * <p>The callers limit their requests, and so the connections. The client never repeats a request.
 * Thread-safe.
 */
public final class PeerHttp {
  /** Runs all calls. It is not the node's loop, which many handshakes at once would delay. */
  static final EventLoop LOOP =
      new MultiThreadIoEventLoopGroup(
              1, new DefaultThreadFactory("peer-http", true), NioIoHandler.newFactory())
          .next();

  /** Below the default time after which the other node closes an idle connection. */
  private static final int IDLE_SECONDS = 30;

  /** How long a handshake may wait behind others, beyond the timeout of a connection. */
  private static final Duration HANDSHAKE_QUEUE = Duration.ofSeconds(2);

  /** Limits what the kernel holds for a client that does not read a forwarded response. */
  private static final int RECEIVE_BUFFER_BYTES = 128 << 10;

  /** A connection of an earlier identity could lead to a node whose secret was removed. */
  private record Route(
      boolean isSecure,
      String host,
      int port,
      @Nullable NodeIdentity identity,
      boolean hasFixedBuffer) {}

  private record Idle(Route route, Channel channel, ScheduledFuture<?> expiry) {}

  private final @Nullable MutualTls tls;

  /** The newest first. On the loop only. */
  private final Deque<Idle> idle = new ArrayDeque<>();

  /**
   * @param tls certificates of this node; null if the cluster does not use TLS between nodes
   */
  public PeerHttp(@Nullable MutualTls tls) {
    this.tls = tls;
  }

  /** Sends a GET request for this node itself. The kernel fits its buffer to the line. */
  public PeerCall get(URI url, Duration connectTimeout) {
    return send(HttpMethod.GET, url, new DefaultHttpHeaders(), new byte[0], connectTimeout, false);
  }

  /**
   * Sends a request. The caller must read the response's body, or abort the call.
   *
   * @param url as for clients, {@code http} or {@code https}
   * @param headers the call takes them over
   */
  public PeerCall send(
      HttpMethod method, URI url, HttpHeaders headers, byte[] body, Duration connectTimeout) {
    return send(method, url, headers, body, connectTimeout, true);
  }

  private PeerCall send(
      HttpMethod method,
      URI url,
      HttpHeaders headers,
      byte[] body,
      Duration connectTimeout,
      boolean hasFixedBuffer) {
    headers
        .set(HttpHeaderNames.HOST, url.getRawAuthority())
        .setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
    if (tls != null) {
      headers.set(ClientPolicy.HEADER, tls.clientPolicy().name());
    }
    boolean isHttps = url.getScheme().equals("https");
    int port = url.getPort() >= 0 ? url.getPort() : isHttps ? 443 : 80;
    Route route =
        new Route(
            isHttps || tls != null,
            url.getHost(),
            port,
            tls == null ? null : tls.identity(),
            hasFixedBuffer);
    String target = url.getRawPath() + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
    PeerCall call =
        new PeerCall(
            new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, target, headers),
            body,
            channel -> keep(route, channel));
    LOOP.execute(() -> start(call, route, connectTimeout));
    return call;
  }

  private void start(PeerCall call, Route route, Duration timeout) {
    for (Iterator<Idle> all = idle.iterator(); all.hasNext(); ) {
      Idle next = all.next();
      if (next.route().equals(route) && next.channel().isActive()) {
        all.remove();
        next.expiry().cancel(false);
        call.attach(next.channel());
        call.send();
        return;
      }
    }
    var _ =
        HostResolver.resolve(route.host())
            .thenAcceptAsync(host -> connect(call, route, host, timeout), LOOP)
            .exceptionally(
                failure -> {
                  call.abort(Objects.requireNonNullElse(failure.getCause(), failure));
                  return null;
                });
  }

  private void connect(PeerCall call, Route route, InetAddress host, Duration timeout) {
    ChannelFuture connecting =
        new Bootstrap()
            .group(LOOP)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.SO_RCVBUF, route.hasFixedBuffer() ? RECEIVE_BUFFER_BYTES : null)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) timeout.toMillis())
            .handler(new HttpClientCodec())
            .connect(host, route.port());
    connecting.addListener(
        connected -> {
          if (!connected.isSuccess()) {
            call.abort(connected.cause());
            return;
          }
          Channel channel = connecting.channel();
          call.attach(channel);
          if (!route.isSecure()) {
            call.send();
          } else if (channel.isActive()) {
            SslHandler handler = sslHandler(route, channel);
            handler.setHandshakeTimeoutMillis(timeout.plus(HANDSHAKE_QUEUE).toMillis());
            handler
                .handshakeFuture()
                .addListener(
                    done -> {
                      if (done.isSuccess()) {
                        call.send();
                      } else {
                        call.abort(done.cause());
                      }
                    });
            channel.pipeline().addFirst(handler);
          }
        });
  }

  private SslHandler sslHandler(Route route, Channel channel) {
    if (tls != null) {
      return tls.handlers().client(channel.alloc(), route.host(), route.port());
    }
    // a master without a certificate may advertise the URL of a proxy
    SSLEngine engine = StrictSslContext.of(null).createSSLEngine(route.host(), route.port());
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return new SslHandler(engine);
  }

  private void keep(Route route, Channel channel) {
    Runnable expire =
        () -> {
          idle.removeIf(one -> one.channel().equals(channel));
          var _ = channel.close();
        };
    idle.addFirst(new Idle(route, channel, LOOP.schedule(expire, IDLE_SECONDS, TimeUnit.SECONDS)));
  }
}
