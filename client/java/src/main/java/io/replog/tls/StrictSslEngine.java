package io.replog.tls;

import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The engine of a {@link StrictSslContext}. It fails the handshake of a peer that breaks a rule of
 * {@link PeerHandshake}. The JDK parses certificates in a delegated task, so the engine runs the
 * {@link CertificateFilter} at the start of each task. Thread-safe.
 */
final class StrictSslEngine extends SSLEngine {
  private static final String INVALID_ORDER =
      "the peer's TLS handshake has an invalid order; the peer may be an impostor";

  /** A record with the fatal alert certificate_unknown (RFC 5246, 7.2). */
  private static final byte[] CERTIFICATE_UNKNOWN = {21, 3, 3, 0, 2, 2, 46};

  /** The cipher suite of {@link SSLEngine#getSession} until a handshake is complete. */
  private static final String NO_CIPHER_SUITE = "SSL_NULL_WITH_NULL_NULL";

  private final SSLEngine inner;
  private final @Nullable CertificateFilter filter;

  /** Also the lock that keeps a task from starting between an unwrap and its check. */
  private final PeerHandshake peer;

  private volatile @Nullable String failure;

  /** Like the JDK's engine, this engine first throws its failure and then wraps the alert. */
  private volatile boolean hasThrown;

  private volatile boolean owesAlert;

  StrictSslEngine(SSLEngine inner, @Nullable CertificateFilter filter) {
    super(inner.getPeerHost(), inner.getPeerPort());
    this.inner = inner;
    this.filter = filter;
    this.peer = new PeerHandshake(filter != null);
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length)
      throws SSLException {
    synchronized (peer) {
      if (peer.beginsAgain(source)) {
        // before the JDK completes a handshake, after which another thread could send
        failure = INVALID_ORDER;
      }
      throwIfFailed();
      int start = source.position();
      SSLEngineResult result = unwrapSlice(source, targets, offset, length);
      if ((filter != null || inner.getUseClientMode())
          && !peer.accept(source.slice(start, result.bytesConsumed()))) {
        failure = INVALID_ORDER;
      }
      throwIfFailed();
      if (result.getStatus() == Status.CLOSED) {
        requireOrderlyClose(result.bytesConsumed() == 0 && source.hasRemaining());
      }
      return result;
    }
  }

  /**
   * After the alerts user_canceled and close_notify, the JDK ends a handshake without an error, and
   * Netty reports a success. A closed engine consumes nothing, and Netty keeps all further input.
   */
  private void requireOrderlyClose(boolean hasFurtherInput) throws SSLException {
    if (inner.getSession().getCipherSuite().equals(NO_CIPHER_SUITE)) {
      throw new SSLHandshakeException("the peer has cancelled the TLS handshake");
    } else if (hasFurtherInput) {
      throw new SSLException("the peer has sent data after the end of TLS");
    }
  }

  /**
   * If a record has a wrong tag, the JDK (25.0.3, {@code GaloisCounterMode}) fills a direct buffer
   * with zeros from index 0 instead of from its position. In Netty's pool, those bytes belong to
   * other connections. A slice begins with the record.
   */
  private SSLEngineResult unwrapSlice(
      ByteBuffer source, ByteBuffer[] targets, int offset, int length) throws SSLException {
    ByteBuffer slice = source.slice();
    try {
      return inner.unwrap(slice, targets, offset, length);
    } finally {
      source.position(source.position() + slice.position());
    }
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    if (owesAlert && hasThrown && target.remaining() >= CERTIFICATE_UNKNOWN.length) {
      owesAlert = false;
      target.put(CERTIFICATE_UNKNOWN);
      return new SSLEngineResult(
          Status.CLOSED, HandshakeStatus.NOT_HANDSHAKING, 0, CERTIFICATE_UNKNOWN.length);
    }
    throwIfFailed();
    return inner.wrap(sources, offset, length, target);
  }

  @Override
  public @Nullable Runnable getDelegatedTask() {
    Runnable task = inner.getDelegatedTask();
    return task == null ? null : () -> runIfAllowed(task);
  }

  @Override
  public HandshakeStatus getHandshakeStatus() {
    // the caller learns of a task's failure from its next wrap
    return failure == null ? inner.getHandshakeStatus() : HandshakeStatus.NEED_WRAP;
  }

  private void runIfAllowed(Runnable task) {
    try {
      List<byte[]> chain;
      synchronized (peer) {
        chain = peer.takeChain();
        if (filter != null && peer.hasChangedCipher()) {
          failure = INVALID_ORDER; // Finished needs no task, and the filter sees no other message
        }
      }
      if (filter != null && failure == null && !chain.isEmpty()) {
        filter.check(chain);
      }
    } catch (CertificateException e) {
      owesAlert = true;
      failure = "rejected the peer's certificate: " + e.getMessage();
    }
    if (failure == null) {
      task.run();
    }
  }

  private void throwIfFailed() throws SSLException {
    if (failure != null) {
      hasThrown = true;
      throw new SSLHandshakeException(failure);
    }
  }

  @Override
  public void closeInbound() throws SSLException {
    inner.closeInbound();
  }

  @Override
  public boolean isInboundDone() {
    return inner.isInboundDone();
  }

  @Override
  public void closeOutbound() {
    inner.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return inner.isOutboundDone();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return inner.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return inner.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    inner.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return inner.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return inner.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    inner.setEnabledProtocols(protocols);
  }

  @Override
  public SSLSession getSession() {
    return inner.getSession();
  }

  @Override
  public @Nullable SSLSession getHandshakeSession() {
    return inner.getHandshakeSession();
  }

  @Override
  public void beginHandshake() throws SSLException {
    inner.beginHandshake();
  }

  @Override
  public void setUseClientMode(boolean mode) {
    inner.setUseClientMode(mode);
  }

  @Override
  public boolean getUseClientMode() {
    return inner.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean need) {
    inner.setNeedClientAuth(need);
  }

  @Override
  public boolean getNeedClientAuth() {
    return inner.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean want) {
    inner.setWantClientAuth(want);
  }

  @Override
  public boolean getWantClientAuth() {
    return inner.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean enabled) {
    inner.setEnableSessionCreation(enabled);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return inner.getEnableSessionCreation();
  }

  @Override
  public SSLParameters getSSLParameters() {
    return inner.getSSLParameters();
  }

  @Override
  public void setSSLParameters(SSLParameters parameters) {
    inner.setSSLParameters(parameters);
  }

  @Override
  public @Nullable String getApplicationProtocol() {
    return inner.getApplicationProtocol();
  }
}
