package io.replog.trust;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import java.security.Key;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates Netty's TLS handler for each connection of a node: BoringSSL with TLS 1.3 and 1.2, or
 * else the JDK's engine with TLS 1.2. The JDK serves a platform without the native library, and
 * keys that BoringSSL refuses on either end, such as Ed25519 (docs/internals/adr/0019).
 * Thread-safe.
 */
public final class TlsHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(TlsHandlers.class);
  private static final int MAX_JDK_PEERS = 1024;

  // ClientHello (RFC 8446, 4.1.2)
  private static final int SESSION_ID_POSITION = 43;
  private static final int STATUS_REQUEST_V2 = 17;
  private static final int KEY_SHARE = 51;

  /** BoringSSL's contexts for one identity; null if the JDK serves it. */
  private record Contexts(
      NodeIdentity identity, @Nullable SslContext server, @Nullable SslContext client) {
    /** With a secret, all nodes have P-256 keys. */
    boolean mayMeetOtherKeys() {
      return !ClusterAuthority.hasIssued(identity.chain().getFirst());
    }
  }

  private final Supplier<NodeIdentity> identity;
  private final SSLContext jdk;

  /** The addresses at which the next handshake uses the JDK's engine. */
  private final Set<String> jdkPeers = ConcurrentHashMap.newKeySet();

  private @Nullable Contexts contexts;

  TlsHandlers(Supplier<NodeIdentity> identity, SSLContext jdk) {
    this.identity = identity;
    this.jdk = jdk;
  }

  /** Loads the native library and the JDK's validator, so that no event loop has to. */
  public void load() {
    NodeIdentity own = current().identity();
    try {
      new MutualTls.TrustedNodes(() -> own, false)
          .checkClientTrusted(own.chain().toArray(X509Certificate[]::new), "UNKNOWN");
    } catch (CertificateException e) {
      throw new BadTrustFileException(
          "other nodes would reject the certificate: " + e.getMessage(), e);
    }
  }

  /**
   * Returns the handler of an incoming connection. It requests a certificate, but also accepts a
   * client without one.
   *
   * @param hello the client's first record, which this method does not consume
   */
  public SslHandler server(ByteBufAllocator allocator, ByteBuf hello) {
    Contexts now = current();
    SslContext context = now.server();
    if (context != null && !(now.mayMeetOtherKeys() && isOfJdkEngine(hello.slice()))) {
      return closingWithTls(context.newEngine(allocator));
    }
    SSLEngine engine = jdk.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(true);
    return jdkHandler(engine);
  }

  /**
   * Returns the handler of a connection to another node. After a failed handshake, the next one at
   * this address tries the other engine, because the peer's key may be the cause.
   */
  public SslHandler client(ByteBufAllocator allocator, String host, int port) {
    Contexts now = current();
    String peer = host + ":" + port;
    SslContext context = jdkPeers.contains(peer) ? null : now.client();
    SslHandler handler;
    if (context != null) {
      handler = closingWithTls(context.newEngine(allocator, host, port));
    } else {
      SSLEngine engine = jdk.createSSLEngine(host, port);
      engine.setUseClientMode(true);
      handler = jdkHandler(engine);
    }
    if (now.mayMeetOtherKeys()) {
      handler
          .handshakeFuture()
          .addListener(
              done -> {
                if (done.isSuccess()) {
                  choose(
                      peer,
                      !suitsBoringSsl(
                          handler.engine().getSession().getPeerCertificates()[0].getPublicKey()));
                } else if (done.cause() instanceof SSLException) {
                  choose(peer, context != null);
                }
              });
    }
    return handler;
  }

  private void choose(String peer, boolean needsJdk) {
    if (jdkPeers.size() > MAX_JDK_PEERS) {
      jdkPeers.clear();
    }
    if (needsJdk) {
      jdkPeers.add(peer);
    } else {
      jdkPeers.remove(peer);
    }
  }

  private synchronized Contexts current() {
    NodeIdentity own = identity.get();
    if (contexts == null || !contexts.identity().equals(own)) {
      contexts = contextsOf(own);
    }
    return contexts;
  }

  private Contexts contextsOf(NodeIdentity own) {
    String obstacle;
    if (!suitsBoringSsl(own.key())) {
      obstacle = "BoringSSL needs a key of type RSA, P-256 or P-384";
    } else if (!OpenSsl.isAvailable()) {
      obstacle =
          "BoringSSL needs Linux with glibc or macOS, and a writable temporary directory without"
              + " noexec: "
              + OpenSsl.unavailabilityCause();
    } else {
      var keys =
          new OpenSslCachingX509KeyManagerFactory(
              new KeyManagerFactoryWrapper(new MutualTls.CurrentIdentity(() -> own)));
      try {
        return new Contexts(
            own,
            build(SslContextBuilder.forServer(keys).clientAuth(ClientAuth.OPTIONAL)),
            build(SslContextBuilder.forClient().keyManager(keys)));
      } catch (SSLException e) {
        obstacle = "BoringSSL has failed: " + e;
      }
    }
    LOG.warn("this node speaks only TLS 1.2, through the JDK. {}", obstacle);
    return new Contexts(own, null, null);
  }

  private SslContext build(SslContextBuilder builder) throws SSLException {
    SslContext context =
        builder
            .sslProvider(SslProvider.OPENSSL)
            .trustManager(new MutualTls.TrustedNodes(identity, false))
            .endpointIdentificationAlgorithm(null)
            .protocols("TLSv1.3", "TLSv1.2")
            // Netty turns TLS 1.3 off unless one of its suites is named; BoringSSL offers all three
            .ciphers(
                Stream.concat(Stream.of("TLS_AES_128_GCM_SHA256"), MutualTls.CIPHERS.stream())
                    .toList())
            .option(OpenSslContextOption.USE_TASKS, false)
            .build();
    ((OpenSslSessionContext) context.sessionContext()).setSessionCacheEnabled(false);
    return context;
  }

  private static SslHandler jdkHandler(SSLEngine engine) {
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {MutualTls.VERSION});
    parameters.setCipherSuites(MutualTls.CIPHERS.toArray(String[]::new));
    engine.setSSLParameters(parameters);
    return closingWithTls(engine);
  }

  /** After close_notify or a failure an engine consumes nothing, and Netty would keep all input. */
  private static SslHandler closingWithTls(SSLEngine engine) {
    SslHandler handler =
        new SslHandler(engine) {
          @Override
          public void exceptionCaught(ChannelHandlerContext context, Throwable cause)
              throws Exception {
            if (!(cause
                instanceof SslClosedEngineException)) { // only a late write to a peer that left
              super.exceptionCaught(context, cause);
            }
            var _ = context.flush().close();
          }
        };
    handler
        .sslCloseFuture()
        .addListener(
            done -> {
              if (done.getNow() instanceof Channel channel) {
                ChannelHandlerContext context = channel.pipeline().context(handler);
                var _ = context == null ? channel.close() : context.flush().close();
              }
            });
    return handler;
  }

  private static boolean suitsBoringSsl(Key key) {
    return key instanceof ECKey ec
        ? ec.getParams().getCurve().getField().getFieldSize() <= 384
        : key.getAlgorithm().equals("RSA");
  }

  /** Only the JDK sends status_request_v2, and only a client with TLS 1.3 sends key_share. */
  private static boolean isOfJdkEngine(ByteBuf hello) {
    try {
      hello.skipBytes(SESSION_ID_POSITION).skipBytes(hello.readUnsignedByte());
      hello.skipBytes(hello.readUnsignedShort()); // cipher suites
      hello.skipBytes(hello.readUnsignedByte()); // compression methods
      Set<Integer> types = new HashSet<>();
      for (ByteBuf rest = hello.readSlice(hello.readUnsignedShort()); rest.isReadable(); ) {
        types.add(rest.readUnsignedShort());
        rest.skipBytes(rest.readUnsignedShort());
      }
      return types.contains(STATUS_REQUEST_V2) && !types.contains(KEY_SHARE);
    } catch (IndexOutOfBoundsException otherLayout) {
      return false;
    }
  }
}
