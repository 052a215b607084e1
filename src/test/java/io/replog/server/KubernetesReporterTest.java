package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.cluster.kubernetes.ApiServerStub;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.config.Property;
import io.replog.config.Settings;
import io.replog.sim.NewMasters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class KubernetesReporterTest {
  /** So long that no master counts as silent by its last contact. */
  private static final Duration LONG = Duration.ofMinutes(10);

  @AutoClose private final ApiServerStub api = new ApiServerStub();

  @Test
  void aNewMasterTakesItsSilentPredecessorOutOfTheServiceAtOnce() {
    assertThat(markedAfterTakeover(false)).containsOnly("master-0");
  }

  @Test
  void aPredecessorThatHasSteppedDownStaysInTheService() {
    assertThat(markedAfterTakeover(true)).isEmpty();
  }

  private List<String> markedAfterTakeover(boolean stepsDown) {
    api.master("master-0", "127.0.0.2");
    api.master("master-1", "127.0.0.1");
    var node = NewMasters.afterTakeover(stepsDown);
    try (var reporter = new KubernetesReporter(node, settings(), () -> "")) {
      reporter.start();
      // the reporter labels the pods after it has updated the Service
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> api.roles().size() == 2);
    }
    return api.notReady();
  }

  private NodeSettings settings() {
    NodeSettings plain =
        Settings.of(NodeKind.MASTER, Map.of(Property.ADVERTISE, "http://127.0.0.1:8080")).node();
    var names =
        new NodeSettings.Kubernetes(
            api.url(), "test", "sec", "sec", "record", "http", LONG, LONG, false, "clients");
    return Records.with(
        Records.with(plain, "kubernetes", names),
        "detection",
        new NodeSettings.Detection(LONG, LONG, LONG, LONG, true));
  }
}
