package io.replog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Credentials;
import java.net.URI;
import org.junit.jupiter.api.Test;

class SupervisorTest {
  /** The token of the environment may belong to another cluster. */
  @Test
  void aNodeWithoutTlsGetsNoToken() {
    Credentials exported = new Credentials("a-token-of-production", null);

    assertThat(Supervisor.credentialsFor(URI.create("http://127.0.0.1:8080"), exported).token())
        .isNull();
    assertThat(Supervisor.credentialsFor(URI.create("https://127.0.0.1:8080"), exported))
        .isSameAs(exported);
  }
}
