package io.replog.tls;

import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads certificates in PEM format (RFC 7468), for nodes, commands and the Java client. */
public final class PemCertificates {
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN ((?:X509 |TRUSTED |)CERTIFICATE|PKCS7)-----([^-]*)(-----END)?");

  private PemCertificates() {}

  /**
   * Parses one or more certificates. Skips comments, and keys and other text between certificates.
   *
   * @throws IllegalArgumentException if there is no certificate, or an invalid one; the message can
   *     follow the name of a file
   */
  public static List<X509Certificate> parse(String pem) {
    List<X509Certificate> all = new ArrayList<>();
    String text = String.join("\n", pem.lines().map(CredentialText::withoutComment).toList());
    for (Matcher block = CERTIFICATE.matcher(text); block.find(); ) {
      if (block.group(3) == null) {
        throw new IllegalArgumentException("certificate " + (all.size() + 1) + " has no END line");
      }
      try {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        var in = new ByteArrayInputStream(decode(block.group(2)));
        if (block.group(1).startsWith("TRUSTED")) { // OpenSSL's trust settings follow
          all.add((X509Certificate) factory.generateCertificate(in));
        } else {
          factory.generateCertificates(in).forEach(one -> all.add((X509Certificate) one));
        }
      } catch (CertificateException | IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "must contain certificates in PEM format: " + e.getMessage(), e);
      }
    }
    if (all.isEmpty()) {
      throw new IllegalArgumentException(
          "must contain a certificate in PEM format; convert a binary one with: openssl x509"
              + " -inform der");
    }
    return List.copyOf(all);
  }

  /** Decodes a block. One that was copied from JSON has its line ends as escapes. */
  public static byte[] decode(String base64) {
    return Base64.getMimeDecoder().decode(base64.replaceAll("\\\\[rn]", ""));
  }
}
