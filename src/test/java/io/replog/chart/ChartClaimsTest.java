package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the advice with which the chart rejects values that the claims would not get. */
@Tag("slow")
class ChartClaimsTest {
  private static final String CLASS = "persistence.storageClassName";
  private static final String SPEC = "storageClassName: %s, resources: {requests: {storage: %s}}";
  private static final String MISSPELLED = SPEC.formatted("standrd", "1Gi");
  private static final String REPLACE_SET =
      "`kubectl -n replog delete statefulset replog-secondary --cascade=orphan";

  @ParameterizedTest
  @ValueSource(strings = {"standard", ""})
  void theRefusalNamesUnboundClaimsAndTheCommandThatDeletesThem(String right) throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of(CLASS, "standrd"))) {
      cluster.addClaim("data-replog-secondary-0", MISSPELLED);
      cluster.addClaim("data-other-secondary-0", MISSPELLED);
      cluster.addClaim("replog-master", MISSPELLED);

      assertThatThrownBy(() -> cluster.upgrade(Map.of(CLASS, right)))
          .hasMessageContaining("replog-master (class \"standrd\", 1Gi)")
          .hasMessageContaining(
              REPLACE_SET
                  + " && kubectl -n replog delete pvc data-replog-secondary-0 replog-master`");
    }
  }

  @Test
  void anUnboundClaimOfAnotherSizeIsNamedOnceAPodWouldUseIt() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      cluster.addClaim("data-replog-secondary-2", "resources: {requests: {storage: 1Pi}}");

      assertThatCode(() -> cluster.upgrade(Map.of())).doesNotThrowAnyException();
      assertThatThrownBy(() -> cluster.upgrade(Map.of("secondaries.replicaCount", 3)))
          .hasMessageContaining("`kubectl -n replog delete pvc data-replog-secondary-2`");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"volumeName: disk", "dataSource: {kind: VolumeSnapshot, name: s}"})
  void noAdviceDeletesAClaimThatMayHaveData(String source) throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of(CLASS, "standrd"))) {
      cluster.addClaim("data-replog-secondary-0", MISSPELLED + ", " + source);
      cluster.addClaim("data-replog-secondary-1", MISSPELLED);

      assertThatThrownBy(() -> cluster.upgrade(Map.of(CLASS, "standard")))
          .hasMessageContaining("Change the disks")
          .hasMessageNotContaining("kubectl");
    }
  }

  @Test
  void overGrownClaimsTheRefusalNamesTheirSize() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of("persistence.size", "2Gi"))) {
      cluster.addClaim(
          "data-replog-secondary-0", "volumeName: disk, resources: {requests: {storage: 2Gi}}");

      assertThatThrownBy(() -> cluster.upgrade(Map.of()))
          .hasMessageContaining("after a failed rollback, add --set persistence.size=2Gi")
          .hasMessageNotContaining("kubectl");
    }
  }

  @Test
  void aClaimThatSomebodyHasMadeInAdvanceMayDiffer() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      cluster.addClaim("data-replog-secondary-0", SPEC.formatted("zone-a", "50Gi"), "team: a");

      assertThatCode(() -> cluster.upgrade(Map.of())).doesNotThrowAnyException();
    }
  }

  @Test
  void aReleaseWithStandbysNeedsNoRightOnClaims() throws IOException {
    Map<String, ?> values = Map.of("master.replicaCount", 2);
    try (ClusterStub cluster = new ClusterStub(values)) {
      cluster.upgrade(values);

      assertThat(cluster.wasAskedForClaims).isFalse();
    }
  }

  @Test
  void noAdviceLeadsPastAnotherCheck() throws IOException {
    try (ClusterStub cluster =
        new ClusterStub(Map.of(CLASS, "standrd", "security.enabled", true))) {
      assertThatThrownBy(() -> cluster.upgrade(Map.of(CLASS, "standard")))
          .hasMessageContaining("security.enabled")
          .hasMessageNotContaining(REPLACE_SET);
    }
  }

  @Test
  void newAnnotationsReplaceNoStatefulSet() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      assertThatThrownBy(() -> cluster.upgrade(Map.of("persistence.annotations.a", "b")))
          .hasMessageContaining("repeat the present annotations")
          .hasMessageNotContaining("kubectl");
    }
  }

  @Test
  void theAdviceKeepsTheAutoscalersNumber() throws IOException {
    String autoscaler = "secondaries.autoscaling.enabled";
    try (ClusterStub cluster = new ClusterStub(Map.of(CLASS, "standrd", autoscaler, true))) {
      cluster.scale(5, "Update");

      assertThatThrownBy(() -> cluster.upgrade(Map.of(CLASS, "standard", autoscaler, true)))
          .hasMessageContaining("with --set secondaries.autoscaling.minReplicas=5");
    }
  }

  @Test
  void overClaimsThatFitOnlyTheStatefulSetIsReplaced() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of(CLASS, "standrd"))) {
      cluster.addClaim(
          "data-replog-secondary-0", "volumeName: disk, " + SPEC.formatted("standard", "1Gi"));

      assertThatThrownBy(() -> cluster.upgrade(Map.of(CLASS, "standard")))
          .hasMessageContaining(REPLACE_SET + "`");
    }
  }
}
