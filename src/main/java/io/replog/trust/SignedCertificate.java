package io.replog.trust;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.util.Arrays;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.operator.ContentVerifier;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;

/**
 * The three parts of an encoded certificate (RFC 5280, 4.1). {@link NodeIdentity} checks the
 * signature before any parser reads the content, because anybody can send a certificate.
 */
final class SignedCertificate {
  // DER (X.690, 8.1)
  private static final int SEQUENCE = 0x30;
  private static final int BIT_STRING = 3;
  private static final int LONG_FORM = 0x80;

  /** RSASSA-PSS has the longest identifier, 67 bytes. The signature does not cover this part. */
  private static final int MAX_ALGORITHM_BYTES = 80;

  private final byte[] content;
  private final byte[] algorithm;
  private final byte[] signature;

  /**
   * Splits a certificate.
   *
   * @throws CertificateException if the bytes are not exactly these three parts
   */
  SignedCertificate(byte[] encoded) throws CertificateException {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    require(readHeader(in, SEQUENCE) == in.remaining());
    content = readSequence(in);
    algorithm = readSequence(in);
    require(algorithm.length <= MAX_ALGORITHM_BYTES);
    require(readHeader(in, BIT_STRING) == in.remaining() && in.hasRemaining() && in.get() == 0);
    signature = Arrays.copyOfRange(encoded, in.position(), encoded.length);
  }

  /** Returns whether the owner of the key has signed the content. */
  boolean isSignedBy(PublicKey issuer) {
    try {
      ContentVerifier verifier =
          new JcaContentVerifierProviderBuilder()
              .build(issuer)
              .get(AlgorithmIdentifier.getInstance(algorithm));
      try (OutputStream out = verifier.getOutputStream()) {
        out.write(content);
      }
      return verifier.verify(signature);
    } catch (OperatorCreationException | IOException | RuntimeException invalid) {
      return false; // Bouncy Castle reports malformed parts with several unchecked exceptions
    }
  }

  /** Reads a sequence with its header. */
  private static byte[] readSequence(ByteBuffer in) throws CertificateException {
    int start = in.position();
    int length = readHeader(in, SEQUENCE);
    byte[] sequence = new byte[in.position() - start + length];
    in.position(start).get(sequence);
    return sequence;
  }

  /** Reads a tag and a definite length below 64 KiB. Returns the length. */
  private static int readHeader(ByteBuffer in, int tag) throws CertificateException {
    require(in.remaining() >= 2 && in.get() == tag);
    int length = Byte.toUnsignedInt(in.get());
    if (length >= LONG_FORM) {
      int bytes = length - LONG_FORM;
      require((bytes == 1 || bytes == 2) && in.remaining() >= bytes);
      length = bytes == 1 ? Byte.toUnsignedInt(in.get()) : in.getChar();
    }
    require(length <= in.remaining());
    return length;
  }

  private static void require(boolean isWellFormed) throws CertificateException {
    if (!isWellFormed) {
      throw new CertificateException("the certificate is malformed");
    }
  }
}
