package io.replog.tls;

import java.security.cert.CertificateException;
import java.util.List;

/**
 * Decides whether the JDK may parse the certificates of a peer. A trust manager comes too late for
 * this, and a crafted certificate of 700 bytes keeps the JDK's parser (25.0.3) busy for years.
 */
@FunctionalInterface
public interface CertificateFilter {
  /**
   * Checks a peer's chain. Runs in a delegated task of the engine, on any thread.
   *
   * @param chain the encoded certificates as the peer sent them; at least one
   * @throws CertificateException to end the handshake
   */
  void check(List<byte[]> chain) throws CertificateException;
}
