package io.replog.trust;

import io.replog.cli.access.SecurityFiles;
import java.util.List;
import javax.net.ssl.TrustManager;

/** Creates certificates for the nodes of a test. */
public final class TestIdentities {
  private TestIdentities() {}

  /**
   * Creates the TLS configuration of a node.
   *
   * @param secrets one or two lines of a secret file; short secrets are padded
   */
  public static MutualTls tls(String... secrets) {
    NodeIdentity identity = identity(secrets);
    return new MutualTls(() -> identity, () -> ClientPolicy.MIXED);
  }

  /** Returns a trust manager for a client of the nodes that have this secret. */
  public static TrustManager trusting(String secret) {
    return Certificates.trusting(
        Certificates.parse(SecurityFiles.authorityPem(secret + "-".repeat(32))));
  }

  public static NodeIdentity identity(String... secrets) {
    StringBuilder file = new StringBuilder();
    for (String secret : secrets) {
      file.append(secret).append("-".repeat(32)).append('\n');
    }
    return ClusterAuthority.issue(
        ClusterAuthority.parse(file.toString()), List.of("localhost", "127.0.0.1", "::1"));
  }
}
