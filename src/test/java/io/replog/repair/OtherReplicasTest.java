package io.replog.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.config.Settings;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.log.LogOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OtherReplicasTest {
  @Test
  void aCopyInAnotherNamespaceAsksNoNodeOfTheOriginal(@TempDir Path data) {
    OtherReplicas.noteMaster(data, "http://10.0.0.1:8080");
    Seat seat = new Seat("secondary-1", null, "http://set-1.pods.original.svc:8080");
    NodeState state;
    try (DataDirectory directory =
        DataDirectory.open(new SimDisk("s"), "secondary-0", UUID::randomUUID, LogOptions.DEFAULT)) {
      state =
          directory
              .state()
              .withMembership(new Membership(new Configuration(1, 1, List.of(seat)), null));
    }

    assertThat(inNamespace("original", data).urls(state))
        .map(URI::toString)
        .containsExactly("http://10.0.0.1:8080", "http://set-1.pods.original.svc:8080");
    assertThat(inNamespace("copy", data).urls(state))
        .map(URI::toString)
        .containsExactly("http://set-1.pods.copy.svc:8080");
  }

  private static OtherReplicas inNamespace(String namespace, Path data) {
    NodeSettings plain = Settings.of(NodeKind.SECONDARY, Map.of()).node();
    return new OtherReplicas(
        Records.with(
            plain,
            "data",
            data,
            "advertise",
            URI.create("http://set-0.pods." + namespace + ".svc:8080"),
            "kubernetes",
            Settings.defaults(NodeSettings.Kubernetes.class, namespace, "http", null)));
  }

  @Test
  void theFileWithTheMastersUrlIsReplacedAndALinkIsNotFollowed(@TempDir Path directory)
      throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    OtherReplicas.noteMaster(data, "http://the-former-master:8080");
    OtherReplicas.noteMaster(data, "http://m:8080");
    assertThat(data.resolve("last-master")).hasContent("http://m:8080\n");

    Path outside = Files.move(data.resolve("last-master"), directory.resolve("outside"));
    Files.createSymbolicLink(data.resolve("last-master"), outside);
    OtherReplicas.noteMaster(data, "http://another:8080");
    assertThat(outside).hasContent("http://m:8080\n");
  }
}
