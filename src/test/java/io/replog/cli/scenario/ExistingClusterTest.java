package io.replog.cli.scenario;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.ClusterView.NodeView;
import io.replog.client.Credentials;
import java.net.URI;
import org.junit.jupiter.api.Test;

class ExistingClusterTest {
  private static final URI SECURE = URI.create("https://127.0.0.1:1");
  private static final URI PLAIN = URI.create("http://127.0.0.1:2");

  @Test
  void aNodeWithoutTlsNeverGetsTheTokenOfASecureCluster() {
    ExistingCluster.requireTls(SECURE, SECURE);
    ExistingCluster.requireTls(PLAIN, PLAIN);
    assertThatThrownBy(() -> ExistingCluster.requireTls(SECURE, PLAIN))
        .hasMessageContaining(PLAIN + " does not: a scenario would send the token in plain text");
  }

  @Test
  void aTokenGoesOnlyToASecondaryThatTheMasterReaches() {
    Credentials token = new Credentials("token", null);
    ExistingCluster.requireProof(secondary("HEALTHY"), token);
    ExistingCluster.requireProof(secondary("UNHEALTHY"), Credentials.NONE);
    assertThatThrownBy(() -> ExistingCluster.requireProof(secondary("UNHEALTHY"), token))
        .hasMessageContaining("unproven address");
  }

  private static NodeView secondary(String status) {
    return new NodeView("s", null, SECURE.toString(), status, null, null, null, null, null);
  }
}
