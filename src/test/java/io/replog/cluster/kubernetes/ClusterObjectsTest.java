package io.replog.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.replog.config.NodeSettings;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ClusterObjectsTest {
  @AutoClose private final ApiServerStub stub = new ApiServerStub();
  private final ClusterObjects objects =
      new ClusterObjects(
          new NodeSettings.Kubernetes(
              stub.url(),
              "test",
              "sec",
              "sec",
              "record",
              "https",
              Duration.ZERO,
              Duration.ZERO,
              false,
              "clients"));

  @Test
  void thePublishedAuthoritiesFollowARotationAndGoWithTheStatefulSet() throws IOException {
    objects.publishAuthorities("trust", "old");
    objects.publishAuthorities("trust", "old");
    assertThat(stub.requests()).noneMatch(request -> request.startsWith("PUT"));

    objects.publishAuthorities("trust", "new");
    JsonObject published = stub.configMap("trust");
    assertThat(published.getAsJsonObject("data").get("ca.crt").getAsString()).isEqualTo("new");
    assertThat(published.getAsJsonObject("metadata").get("ownerReferences").toString())
        .contains("uid-1");
  }

  @Test
  void theRecordOfAnEarlierReleaseGetsItsAnnotationsOnce() throws IOException {
    JsonObject data = new JsonObject();
    data.addProperty("state", "formed");
    stub.put("record", data);

    objects.protectRecord();
    objects.protectRecord();

    assertThat(stub.configMap("record").get("metadata").toString()).contains("Prune=false");
    assertThat(stub.configMap("record").get("data")).isEqualTo(data);
    assertThat(stub.requests()).filteredOn(request -> request.startsWith("PUT")).hasSize(1);
  }

  @Test
  void aPodIsFoundByItsUrlInBothAddressFamilies() {
    var four = new ClusterObjects.Pod("a", "10.0.0.1", "m", true);
    var six = new ClusterObjects.Pod("b", "fd00::1", "m", true);

    assertThat(four.isHostOf(URI.create("https://10.0.0.1:8080"))).isTrue();
    assertThat(six.isHostOf(URI.create("https://[fd00::1]:8080"))).isTrue();
    assertThat(six.isHostOf(URI.create("https://[fd00::11]:8080"))).isFalse();
  }
}
