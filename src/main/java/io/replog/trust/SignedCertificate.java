package io.replog.trust;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.RSASSAPSSparams;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;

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
      Signature verifier = verifier(AlgorithmIdentifier.getInstance(algorithm));
      verifier.initVerify(issuer);
      verifier.update(content);
      return verifier.verify(signature);
    } catch (GeneralSecurityException | RuntimeException invalid) {
      return false; // Bouncy Castle reports a malformed identifier with unchecked exceptions
    }
  }

  private static Signature verifier(AlgorithmIdentifier identifier)
      throws GeneralSecurityException {
    Signature verifier = Signature.getInstance(known("Signature", identifier));
    if (identifier.getAlgorithm().equals(PKCSObjectIdentifiers.id_RSASSA_PSS)) {
      var pss = RSASSAPSSparams.getInstance(identifier.getParameters());
      var mask = AlgorithmIdentifier.getInstance(pss.getMaskGenAlgorithm().getParameters());
      verifier.setParameter(
          new PSSParameterSpec(
              known("MessageDigest", pss.getHashAlgorithm()),
              "MGF1",
              new MGF1ParameterSpec(known("MessageDigest", mask)),
              pss.getSaltLength().intValueExact(),
              PSSParameterSpec.TRAILER_FIELD_BC));
    }
    return verifier;
  }

  /**
   * Returns the name of an algorithm if a provider has it. {@code getInstance} must not get other
   * names, because the JDK keeps each name in a cache without a limit (CryptoAlgorithmConstraints).
   */
  private static String known(String service, AlgorithmIdentifier identifier)
      throws NoSuchAlgorithmException {
    String name = identifier.getAlgorithm().getId();
    if (Stream.of(Security.getProviders()).allMatch(one -> one.getService(service, name) == null)) {
      throw new NoSuchAlgorithmException("no provider has the " + service + " " + name);
    }
    return name;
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
