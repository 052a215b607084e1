package io.replog.tls;

import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A TLS context whose engines reject a server that does not authenticate itself. In TLS 1.2, the
 * JDK (25.0.3) checks no signature of a key exchange that arrives before the server's certificate,
 * so anybody on the network can pose as any server (docs/internals/adr/0019).
 *
 * <p>replog's client, the JDK's {@code HttpClient} and Netty use engines. The sockets of this
 * context lack the check. Thread-safe.
 */
public final class StrictSslContext extends SSLContext {
  private StrictSslContext(Supplier<SSLContext> inner, @Nullable CertificateFilter filter) {
    super(new Spi(inner, filter), inner.get().getProvider(), inner.get().getProtocol());
  }

  private StrictSslContext(Supplier<SSLContext> inner) {
    super(new Spi(inner, null), null, "TLS");
  }

  /**
   * Adds the check to a context.
   *
   * @param context an initialized context; null: the JDK's default
   */
  public static SSLContext of(@Nullable SSLContext context) {
    return context instanceof StrictSslContext
        ? context
        : new StrictSslContext(() -> orDefault(context), null);
  }

  /**
   * Like {@link #of}, but each new connection uses the context that is current then. So an HTTP
   * client can change its authorities while its other connections stay open. The result names no
   * provider, so that a client without TLS never loads the JDK's authorities.
   */
  public static SSLContext following(Supplier<@Nullable SSLContext> current) {
    return new StrictSslContext(() -> orDefault(current.get()));
  }

  private static SSLContext orDefault(@Nullable SSLContext context) {
    try {
      return context == null ? getDefault() : context;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("cannot create the JDK's default TLS context", e);
    }
  }

  /**
   * Adds the check to a context, and a filter for the certificates of servers and clients.
   *
   * @param context an initialized context for TLS 1.2, in which certificates are not encrypted. Its
   *     servers must request a certificate
   */
  public static SSLContext filtering(SSLContext context, CertificateFilter filter) {
    return new StrictSslContext(() -> context, filter);
  }

  private static final class Spi extends SSLContextSpi {
    private final Supplier<SSLContext> inner;
    private final @Nullable CertificateFilter filter;

    Spi(Supplier<SSLContext> inner, @Nullable CertificateFilter filter) {
      this.inner = inner;
      this.filter = filter;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return new StrictSslEngine(inner.get().createSSLEngine(), filter);
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return new StrictSslEngine(inner.get().createSSLEngine(host, port), filter);
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new IllegalStateException("the context is initialized already");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return inner.get().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return inner.get().getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return inner.get().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return inner.get().getClientSessionContext();
    }
  }
}
