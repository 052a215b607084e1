package io.replog.tls;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The engine of a {@link StrictSslContext}. In client mode it follows the server's unencrypted
 * handshake messages (RFC 5246, 7.3), and fails before the client answers an invalid order.
 *
 * <ol>
 *   <li>Only ServerHello and NewSessionTicket may precede Certificate. A resumed session and TLS
 *       1.3 show no further messages.
 *   <li>Only one handshake record may follow ChangeCipherSpec: Finished, or the ServerHello after a
 *       HelloRetryRequest. This rule forbids a second, encrypted handshake.
 * </ol>
 *
 * <p>One thread at a time may unwrap.
 */
final class StrictSslEngine extends SSLEngine {
  // Records (RFC 5246, 6.2.1)
  private static final int RECORD_HEADER_BYTES = 5;
  private static final int RECORD_LENGTH = 3;
  private static final int CHANGE_CIPHER_SPEC = 20;
  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int APPLICATION_DATA = 23;

  // Handshake messages (RFC 5246, 7.4)
  private static final int MESSAGE_HEADER_BYTES = 4;
  private static final int SERVER_HELLO = 2;
  private static final int NEW_SESSION_TICKET = 4;
  private static final int CERTIFICATE = 11;

  private static final int MAX_RECORDS_WITHOUT_DATA = 64;

  private final SSLEngine inner;
  private int withoutData;
  private boolean hasCertificate;
  private boolean hasChangedCipher;
  private int finalRecords;

  /** The position in the current handshake message, which can span records. */
  private int messagePosition;

  private int messageLength;
  private volatile boolean failed;

  StrictSslEngine(SSLEngine inner) {
    super(inner.getPeerHost(), inner.getPeerPort());
    this.inner = inner;
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length)
      throws SSLException {
    int start = source.position();
    if (finalRecords > 0 && source.hasRemaining() && source.get(start) == HANDSHAKE) {
      failed = true; // before the JDK completes a handshake, after which another thread could send
    }
    requireValidOrder();
    SSLEngineResult result = inner.unwrap(source, targets, offset, length);
    if (result.bytesConsumed() > 0 && inner.getUseClientMode()) {
      failed = !areValidRecords(source.slice(start, result.bytesConsumed()));
      requireValidOrder();
    }
    return result;
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    requireValidOrder();
    return inner.wrap(sources, offset, length, target);
  }

  private void requireValidOrder() throws SSLException {
    if (failed) {
      throw new SSLHandshakeException(
          "the server's TLS handshake has an invalid order; the server may be an impostor");
    }
  }

  private boolean areValidRecords(ByteBuffer records) {
    int start = 0;
    while (start + RECORD_HEADER_BYTES <= records.limit()) {
      int body = start + RECORD_HEADER_BYTES;
      int length = records.getChar(start + RECORD_LENGTH);
      if (body + length > records.limit()
          || !isValidRecord(records.get(start), records.slice(body, length))) {
        return false;
      }
      start = body + length;
    }
    return start == records.limit();
  }

  private boolean isValidRecord(int type, ByteBuffer body) {
    hasChangedCipher |= type == CHANGE_CIPHER_SPEC;
    return type == APPLICATION_DATA
        || (++withoutData <= MAX_RECORDS_WITHOUT_DATA
            && switch (type) {
              case HANDSHAKE -> hasChangedCipher ? ++finalRecords == 1 : areValidMessages(body);
              case CHANGE_CIPHER_SPEC, ALERT -> true;
              default -> false;
            });
  }

  private boolean areValidMessages(ByteBuffer part) {
    while (part.hasRemaining() && !hasCertificate) {
      int next = Byte.toUnsignedInt(part.get());
      if (messagePosition == 0) {
        hasCertificate = next == CERTIFICATE;
        if (!hasCertificate && next != SERVER_HELLO && next != NEW_SESSION_TICKET) {
          return false;
        }
        messageLength = 0;
      } else if (messagePosition < MESSAGE_HEADER_BYTES) {
        messageLength = (messageLength << Byte.SIZE) | next;
      }
      messagePosition = (messagePosition + 1) % (MESSAGE_HEADER_BYTES + messageLength);
    }
    return true;
  }

  @Override
  public @Nullable Runnable getDelegatedTask() {
    return inner.getDelegatedTask();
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
  public SSLEngineResult.HandshakeStatus getHandshakeStatus() {
    return inner.getHandshakeStatus();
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
