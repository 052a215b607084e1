package io.replog.tls;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the records that a {@link StrictSslEngine} has received, and checks the peer's
 * unencrypted handshake messages (RFC 5246, 7.3). Not thread-safe.
 *
 * <ol>
 *   <li>Only a hello and NewSessionTicket may precede Certificate. A resumed session and TLS 1.3
 *       show no further messages.
 *   <li>Only one handshake record may follow ChangeCipherSpec: Finished. This rule forbids a
 *       second, encrypted handshake.
 *   <li>Only one ServerHello may follow a HelloRetryRequest. The JDK ignores a ChangeCipherSpec
 *       then, and would still accept TLS 1.2.
 *   <li>With a {@link CertificateFilter}, only the messages of a plain key exchange may follow
 *       Certificate. An OCSP response, for example, would carry certificates past the filter.
 * </ol>
 */
final class PeerHandshake {
  // Records (RFC 5246, 6.2.1)
  private static final int RECORD_HEADER_BYTES = 5;
  private static final int RECORD_LENGTH = 3;
  private static final int CHANGE_CIPHER_SPEC = 20;
  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int APPLICATION_DATA = 23;

  // Handshake messages (RFC 5246, 7.4)
  private static final int MESSAGE_HEADER_BYTES = 4;
  private static final int LENGTH_BYTES = 3;
  private static final int SERVER_HELLO = 2;
  private static final int CERTIFICATE = 11;

  /** A HelloRetryRequest is a ServerHello with this random value (RFC 8446, 4.1.3). */
  private static final byte[] RETRY_RANDOM =
      HexFormat.of().parseHex("cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c");

  private static final int RANDOM_POSITION = 6;

  /** ClientHello, ServerHello and NewSessionTicket. */
  private static final Set<Integer> BEFORE_CERTIFICATE = Set.of(1, 2, 4);

  /** NewSessionTicket, and all messages from ServerKeyExchange to ClientKeyExchange. */
  private static final Set<Integer> AFTER_CERTIFICATE = Set.of(4, 12, 13, 14, 15, 16);

  private static final int MAX_RECORDS_WITHOUT_DATA = 64;

  private final boolean isFiltered;
  private int withoutData;
  private boolean hasCertificate;
  private boolean hasChangedCipher;
  private int finalRecords;
  private int serverHellos;

  /** How many leading bytes of {@link #RETRY_RANDOM} the first ServerHello has. */
  private int retryBytes;

  /** The position in the current handshake message, which can span records. */
  private int messagePosition;

  private int messageType;
  private int messageLength;

  /** The body of the Certificate message, until {@link #takeChain} returns it. */
  private @Nullable ByteArrayOutputStream certificates;

  PeerHandshake(boolean isFiltered) {
    this.isFiltered = isFiltered;
  }

  /** Returns whether the peer's further records are encrypted. */
  boolean hasChangedCipher() {
    return hasChangedCipher;
  }

  /** Returns whether the next record of the input would begin a second handshake. */
  boolean beginsAgain(ByteBuffer input) {
    return finalRecords > 0 && input.hasRemaining() && input.get(input.position()) == HANDSHAKE;
  }

  /** Follows complete records. Returns false if the records break a rule. */
  boolean accept(ByteBuffer records) {
    int start = 0;
    while (start + RECORD_HEADER_BYTES <= records.limit()) {
      int body = start + RECORD_HEADER_BYTES;
      int length = records.getChar(start + RECORD_LENGTH);
      if (body + length > records.limit()
          || !acceptRecord(records.get(start), records.slice(body, length))) {
        return false;
      }
      start = body + length;
    }
    return start == records.limit();
  }

  /**
   * Returns the peer's encoded certificates once, after the whole message has arrived. Otherwise
   * returns an empty list.
   */
  List<byte[]> takeChain() throws CertificateException {
    if (certificates == null || (messageType == CERTIFICATE && messagePosition > 0)) {
      return List.of();
    }
    ByteBuffer list = ByteBuffer.wrap(readVector(ByteBuffer.wrap(certificates.toByteArray())));
    certificates = null;
    List<byte[]> chain = new ArrayList<>();
    while (list.hasRemaining()) {
      chain.add(readVector(list));
    }
    return List.copyOf(chain);
  }

  private boolean acceptRecord(int type, ByteBuffer body) {
    hasChangedCipher |= type == CHANGE_CIPHER_SPEC;
    return type == APPLICATION_DATA
        || (++withoutData <= MAX_RECORDS_WITHOUT_DATA
            && switch (type) {
              case HANDSHAKE ->
                  (hasChangedCipher && !hasRetried()) ? ++finalRecords == 1 : acceptMessages(body);
              case CHANGE_CIPHER_SPEC, ALERT -> true;
              default -> false;
            });
  }

  private boolean acceptMessages(ByteBuffer part) {
    while (part.hasRemaining()) {
      int next = Byte.toUnsignedInt(part.get());
      if (messagePosition == 0) {
        if (!beginMessage(next)) {
          return false;
        }
      } else if (messagePosition < MESSAGE_HEADER_BYTES) {
        messageLength = (messageLength << Byte.SIZE) | next;
      } else if (messageType == CERTIFICATE && certificates != null) {
        certificates.write(next);
      } else if (messageType == SERVER_HELLO
          && serverHellos == 1
          && !hasRetried()
          && messagePosition == RANDOM_POSITION + retryBytes
          && (byte) next == RETRY_RANDOM[retryBytes]) {
        retryBytes++;
      }
      messagePosition = (messagePosition + 1) % (MESSAGE_HEADER_BYTES + messageLength);
    }
    return true;
  }

  private boolean hasRetried() {
    return retryBytes == RETRY_RANDOM.length;
  }

  private boolean beginMessage(int type) {
    messageType = type;
    messageLength = 0;
    serverHellos += type == SERVER_HELLO ? 1 : 0;
    if (hasRetried()) {
      return type == SERVER_HELLO && serverHellos == 2;
    }
    if (hasCertificate) {
      return !isFiltered || AFTER_CERTIFICATE.contains(type);
    }
    hasCertificate = type == CERTIFICATE;
    if (hasCertificate && isFiltered) {
      certificates = new ByteArrayOutputStream();
    }
    return hasCertificate || BEFORE_CERTIFICATE.contains(type);
  }

  private static byte[] readVector(ByteBuffer in) throws CertificateException {
    int length =
        in.remaining() < LENGTH_BYTES
            ? Integer.MAX_VALUE
            : (in.getChar() << Byte.SIZE) | Byte.toUnsignedInt(in.get());
    if (length > in.remaining()) {
      throw new CertificateException("the list of certificates is truncated");
    }
    byte[] content = new byte[length];
    in.get(content);
    return content;
  }
}
