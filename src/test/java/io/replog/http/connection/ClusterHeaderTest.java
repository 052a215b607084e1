package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ClusterHeaderTest {
  private static final String HEADER = "Replog-Cluster";
  private static final String OWN = FakeNode.CLUSTER.toString();
  private static final String APPEND = "{\"message\":\"m\",\"w\":1}";

  @AutoClose private final Api api = Api.start();

  @Test
  void responsesNameTheClusterAndARequestForAnotherOneIsRefused() {
    for (String path : new String[] {"/cluster", "/messages", "/v1/stream/absent", "/nothing"}) {
      assertThat(api.get(path).header(HEADER)).as(path).isEqualTo(OWN);
    }
    var refusal = api.post("/messages", APPEND, HEADER, UUID.randomUUID().toString());
    assertThat(refusal.status()).isEqualTo(421);
    assertThat(refusal.body()).contains("urn:replog:problem:other-cluster", OWN);
    assertThat(api.node.watermarks().lastSequence()).isZero();

    var stored = api.post("/messages", APPEND, HEADER, OWN);
    assertThat(stored.status()).isEqualTo(201);
    assertThat(stored.header(HEADER)).isEqualTo(OWN);
  }
}
