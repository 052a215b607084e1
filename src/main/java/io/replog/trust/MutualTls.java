package io.replog.trust;

import io.replog.tls.StrictSslContext;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS between the nodes of a cluster: both ends of a connection present a certificate from
 * the cluster's authority (RFC 5246, 7.4.6). A peer without a certificate is treated as a client,
 * not as a node.
 *
 * <p>Every handshake uses the current identity. A certificate proves that its holder is a node of
 * the cluster, but not at which address, because the addresses of pods change. Thread-safe.
 */
public final class MutualTls {
  /**
   * The only version of the JDK's engine. TLS 1.3 would hide certificates from the filter, and the
   * JDK processes any number of key updates (RFC 8446, 4.6.3) at once.
   */
  public static final String VERSION = "TLSv1.2";

  /**
   * The cipher suites of TLS 1.2 with forward secrecy and authenticated encryption (RFC 9325, 4.2).
   */
  static final List<String> CIPHERS =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  /** Most bytes of a handshake message: enough for four RSA certificates. */
  private static final int MAX_HANDSHAKE_BYTES = 10 << 10;

  /** The JDK would keep 20,480 sessions, each with the lists that an unknown client has sent. */
  private static final int MAX_CACHED_SESSIONS = 256;

  // Restricts TLS in this process, before the JDK and Netty read these properties. Session tickets
  // (RFC
  // 5077) are off, because a resumed session would outlive the certificate with which it was
  // created. Clients may not start a second handshake in a connection (RFC 5246, 7.4.1.1),
  // because a handshake costs the node more than the client.
  static {
    System.setProperty("jdk.tls.server.enableSessionTicketExtension", "false");
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    System.setProperty("jdk.tls.maxHandshakeMessageSize", String.valueOf(MAX_HANDSHAKE_BYTES));
  }

  private final SSLContext context;
  private final TlsHandlers handlers;
  private final Supplier<NodeIdentity> identity;
  private final Supplier<ClientPolicy> clientPolicy;

  /**
   * @param identity returns the current identity of this node
   * @param clientPolicy returns whether this node asks its clients for tokens
   */
  public MutualTls(Supplier<NodeIdentity> identity, Supplier<ClientPolicy> clientPolicy) {
    this.identity = identity;
    this.clientPolicy = clientPolicy;
    try {
      SSLContext ofJdk = SSLContext.getInstance(VERSION);
      ofJdk.init(
          new KeyManager[] {new CurrentIdentity(identity)},
          new TrustManager[] {new TrustedNodes(identity, true)},
          null);
      context =
          StrictSslContext.filtering(
              ofJdk, chain -> identity.get().requireSignedByAuthority(chain));
      context.getServerSessionContext().setSessionCacheSize(MAX_CACHED_SESSIONS);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK does not support " + VERSION, e);
    }
    handlers = new TlsHandlers(identity, context);
  }

  /** Returns the current certificate and authorities of this node. */
  public NodeIdentity identity() {
    return identity.get();
  }

  /** Returns the policy that this node states in its requests to other nodes. */
  public ClientPolicy clientPolicy() {
    return clientPolicy.get();
  }

  /** Returns the context of the JDK's engine, with the checks of {@link StrictSslContext}. */
  public SSLContext context() {
    return context;
  }

  /** Returns the source of Netty's handlers for incoming and outgoing connections. */
  public TlsHandlers handlers() {
    return handlers;
  }

  /**
   * Returns the URL with {@code https}. Nodes use TLS between them even if clients use {@code
   * http}.
   */
  public static URI secured(URI url) {
    return url.getScheme().equals("http") ? URI.create("https" + url.toString().substring(4)) : url;
  }

  /** Returns whether the peer has proven that it is a node of this cluster. */
  public static boolean isNode(SSLSession session) {
    try {
      return session.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  /** Returns whether a new handshake would still accept the peer's certificates. */
  public boolean stillTrusts(SSLSession session) {
    return objection(session).isEmpty();
  }

  /** Returns why a new handshake would reject the peer's certificates. */
  public Optional<String> objection(SSLSession session) {
    try {
      NodeIdentity current = identity.get();
      current
          .nodes()
          .checkClientTrusted(current.parseIfSigned(session.getPeerCertificates()), "UNKNOWN");
      return Optional.empty();
    } catch (SSLPeerUnverifiedException | CertificateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** Names this node's certificate or authority if it has expired. Peers then only hang up. */
  public Optional<String> ownExpiry() {
    return Optional.of(identity.get().firstToExpire())
        .filter(Certificates::hasExpired)
        .map(Certificates::describeExpiry);
  }

  /** Presents the current certificate of this node. */
  static final class CurrentIdentity extends X509ExtendedKeyManager {
    private static final String ALIAS = "node";

    private final Supplier<NodeIdentity> identity;

    CurrentIdentity(Supplier<NodeIdentity> identity) {
      this.identity = identity;
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return identity.get().key();
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return identity.get().chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return type.equals(identity.get().key().getAlgorithm()) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      for (String type : types) {
        if (chooseEngineServerAlias(type, issuers, engine) != null) {
          return ALIAS;
        }
      }
      return null;
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return chooseEngineServerAlias(type, issuers, null);
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return chooseEngineClientAlias(types, issuers, null);
    }

    @Override
    public String[] getServerAliases(String type, Principal @Nullable [] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String[] getClientAliases(String type, Principal @Nullable [] issuers) {
      return new String[] {ALIAS};
    }
  }

  /**
   * Accepts nodes of this cluster at any address.
   *
   * <p>Makes authentication mandatory for a client that has sent a certificate. While
   * authentication is optional, the JDK accepts the alert {@code no_certificate} in place of the
   * proof of the private key (CertificateVerify, RFC 5246, 7.4.8), and keeps the certificate.
   * Anybody could then present a node's certificate, which is public.
   */
  static final class TrustedNodes extends X509ExtendedTrustManager {

    private final Supplier<NodeIdentity> identity;

    private final boolean isOfJdk;

    /**
     * @param isOfJdk false for BoringSSL, which passes certificates that nobody has filtered or
     *     parsed
     */
    TrustedNodes(Supplier<NodeIdentity> identity, boolean isOfJdk) {
      this.identity = identity;
      this.isOfJdk = isOfJdk;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      NodeIdentity own = identity.get();
      own.nodes().checkServerTrusted(isOfJdk ? chain : own.parseIfSigned(chain), "UNKNOWN");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      NodeIdentity own = identity.get();
      own.nodes().checkClientTrusted(isOfJdk ? chain : own.parseIfSigned(chain), "UNKNOWN");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checkServerTrusted(chain, type);
      if (isOfJdk) {
        engine.getHandshakeSession().invalidate();
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checkClientTrusted(chain, type);
      if (isOfJdk) {
        engine.setNeedClientAuth(true);
        engine.getHandshakeSession().invalidate(); // no other connection can resume this session
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      checkClientTrusted(chain, type);
      ((SSLSocket) socket).setNeedClientAuth(true);
      ((SSLSocket) socket).getHandshakeSession().invalidate();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return identity.get().nodes().getAcceptedIssuers();
    }
  }
}
