package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.cluster.kubernetes.ScaleHook;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Tests what {@code helm upgrade} changes in a running release. */
@Tag("slow")
class ChartUpgradeTest {
  @TempDir private Path directory;

  @Test
  void theValuesOfTheLastReleaseRenderEveryObject() throws IOException {
    for (Path own : Chart.valueSets().toList()) {
      assertThat(withReusedValues(own))
          .as("%s", own)
          .map(ChartUpgradeTest::title)
          .isEqualTo(Chart.objects(own).stream().map(ChartUpgradeTest::title).toList());
    }
  }

  /** Each upgrade with --reuse-values passes on the defaults of the first chart. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "master: {autoscaling: null}",
        "master: {progressDeadlineSeconds: null}",
        "archive: null",
        "erase: null",
        "rbac: {podStatus: null}",
        "service: {externalTrafficPolicy: null}"
      })
  void valuesThatLackADefaultAreRefusedWithTheWayOut(String values) throws IOException {
    Path file = Files.writeString(directory.resolve("values.yaml"), values);
    assertThatThrownBy(() -> Chart.objects(file))
        .hasMessageContainingAll("this value is missing", "--reset-then-reuse-values");
  }

  @ParameterizedTest
  @CsvSource({
    "replog:0.12.0, master, replog-0.13.0, true",
    "replog:0.12.0, secondary, replog-0.12.0, true",
    "registry:5000/replog:0.6.0@sha256:0a, master, replog-0.13.0, true",
    "replog:pinned, master, replog-0.12.0, true",
    "replog@sha256:0a, master, alias-0.9.0_0a1b, true",
    "replog:pinned, master, replog-0.13.0, false",
    "replog:0.13.0, master, replog-0.12.0, false",
    "replog:0.12.0, test, replog-0.12.0, false"
  })
  void theChartReplacesNoPodThatIsOlderThanTheLastRelease(
      String image, String component, String chart, boolean isRefused) throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      Manifest pod = cluster.runMaster(Map.of(), "secondary-0");
      pod.part("metadata.labels").fields().put("app.kubernetes.io/component", component);
      pod.parts("spec.containers").getFirst().fields().put("image", image);
      cluster.labelChart(chart);
      Map<String, ?> three = Map.of("secondaries.replicaCount", 3);

      if (isRefused) {
        for (Map<String, ?> values : List.of(three, Map.of("paused", true))) {
          assertThatThrownBy(() -> cluster.upgrade(values))
              .hasMessageContainingAll(
                  "the pod replog-master-1 (image " + image + ") is older than 0.13.0",
                  "up to the chart and image of 0.13.0, or stop all nodes first",
                  "0.6.0 and earlier must go through 0.11.0, because a pause can lose their log",
                  "docs/operate/upgrades.md#older-clusters");
        }
        pod.fields().put("status", Map.of("phase", "Succeeded")); // the release is paused
      }
      assertThat(cluster.upgrade(three).at("spec.replicas")).isEqualTo(3);
    }
  }

  /** A repair reads the log up to three times. A copy is slower than one read. */
  @Test
  void theDefaultsLeaveTimeToRepairOrCopy90GbAtAQuarterOfAVolumesSpeed() throws IOException {
    int seconds = 3 * 90_000 / (125 / 4);
    List<Manifest> fresh = Chart.objects(Map.of());
    for (Manifest nodes :
        List.of(
            Chart.one(fresh, "Deployment", "replog-master"),
            Chart.one(fresh, "StatefulSet", "replog-secondary"))) {
      Manifest probe =
          nodes.podSpecs().getFirst().parts("containers").getFirst().part("startupProbe");
      assertThat((int) probe.at("periodSeconds") * (int) probe.at("failureThreshold"))
          .isGreaterThan(seconds);
    }
    assertThat(
            (int)
                Chart.one(fresh, "Deployment", "replog-master").at("spec.progressDeadlineSeconds"))
        .isGreaterThan(seconds);
  }

  @Test
  void autoscalingKeepsTheNumberOfRunningSecondaries() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of("secondaries.replicaCount", 4))) {
      assertThat(cluster.upgrade(Map.of("secondaries.autoscaling.enabled", true)).part("spec"))
          .satisfies(spec -> assertThat(spec.fields()).doesNotContainKey("replicas"));
      assertThat(cluster.upgrade(Map.of("secondaries.replicaCount", 3)).at("spec.replicas"))
          .isEqualTo(3);
    }
  }

  @Test
  void afterKubectlScaleOnlyHelm4GetsAHookThatSetsTheNumber() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      cluster.scale(4, "Update");
      assertThat(cluster.upgrade(Map.of()).at("spec.replicas")).isEqualTo(2);
      assertThat(cluster.hookPod).isNull();

      cluster.scale(4, "Apply");
      cluster.upgrade(Map.of());
      assertThat(cluster.hookPod.text("spec.containers"))
          .contains(ScaleHook.class.getName(), "args=[replog, replog-secondary, 2, replog-master]");
      cluster.upgrade(Map.of("secondaries.replicaCount", 4));
      assertThat(cluster.hookPod).isNull();
    }
  }

  /** Without --reuse-values, Helm resets every value that the upgrade does not repeat. */
  @Test
  void anUpgradeDoesNotTurnTokensOffByOmission() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of("security.enabled", true))) {
      assertThatThrownBy(() -> cluster.upgrade(Map.of("secondaries.replicaCount", 3)))
          .hasMessageContaining("the upgrade would turn them off")
          .hasMessageContaining("--reuse-values");
      assertThatCode(() -> cluster.upgrade(Map.of("security.enabled", true)))
          .doesNotThrowAnyException();
      assertThatCode(() -> cluster.upgrade(Map.of("security.allowAnonymous", true)))
          .doesNotThrowAnyException();
    }
  }

  @Test
  void reusedValuesKeepTheTokensAsTheyAre() throws IOException {
    assertThat(withReusedValues(Chart.HOME.resolve("ci/default-values.yaml")).toString())
        .contains("REPLOG_AUTH_TOKENS_FILE", "REPLOG_AUTH_OPEN_LOOPBACK");
    Path of011 = Files.writeString(directory.resolve("values.yaml"), "security: {podTokens: null}");
    assertThat(withReusedValues(of011).toString())
        .doesNotContain("REPLOG_AUTH", "REPLOG_TOKEN_FILE");
  }

  @Test
  void anUpgradeMayAddAndRemoveSidecars() throws IOException {
    Map<String, ?> sidecar =
        Map.of("secondaries.sidecars[0].name", "proxy", "secondaries.sidecars[0].image", "proxy");
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      assertThat(cluster.upgrade(sidecar).toString()).contains("SHARED_LOOPBACK");
    }
    try (ClusterStub cluster = new ClusterStub(sidecar)) {
      assertThat(cluster.upgrade(Map.of()).toString())
          .contains("{$patch=delete, name=REPLOG_AUTH_SHARED_LOOPBACK}");
    }
  }

  @Test
  void theDefaultTokensComeWithEveryUpgradeThatReusesNoValuesAndCanBeTurnedOff()
      throws IOException {
    Map<String, ?> off = Map.of("security.podTokens", false);
    try (ClusterStub cluster = new ClusterStub(off)) {
      assertThat(cluster.upgrade(Map.of()).toString()).contains("REPLOG_AUTH_TOKENS_FILE");
    }
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      for (Map<String, ?> values : List.of(Map.of("secondaries.replicaCount", 3), off)) {
        assertThatCode(() -> cluster.upgrade(values)).doesNotThrowAnyException();
      }
    }
  }

  @Test
  void anUpgradeDoesNotReturnToTheChartsSecretByOmission() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of("auth.existingSecret", "mine"))) {
      cluster.addSecret("replog-security");
      assertThatThrownBy(() -> cluster.upgrade(Map.of("security.enabled", true)))
          .hasMessageContaining("uses the Secret mine");
      assertThatCode(() -> cluster.upgrade(Map.of("auth.existingSecret", "another")))
          .doesNotThrowAnyException();
    }
  }

  @Test
  void anUpgradeDoesNotDropCertificatesByOmission() throws IOException {
    Map<String, ?> installed = Map.of("tls.existingSecret", "mine");
    try (ClusterStub cluster = new ClusterStub(installed)) {
      cluster.addSecret("replog-security");
      assertThatThrownBy(() -> cluster.upgrade(Map.of())).hasMessageContaining("have certificates");
      assertThatCode(() -> cluster.upgrade(installed)).doesNotThrowAnyException();
    }
  }

  @Test
  void aReleaseWithoutTheChartsSecretDoesNotDropCertificatesByOmission() throws IOException {
    for (Map<String, ?> kept :
        List.of(Map.of("auth.existingSecret", "tokens"), Map.of("security.nodes", false))) {
      Map<String, Object> installed = new HashMap<>(kept);
      installed.put("tls.existingSecret", "mine");
      try (ClusterStub cluster = new ClusterStub(installed)) {
        assertThatCode(() -> cluster.upgrade(kept)).doesNotThrowAnyException();
        cluster.addSecret("mine");
        assertThatThrownBy(() -> cluster.upgrade(kept)).hasMessageContaining("would remove them");
        assertThatCode(() -> cluster.upgrade(installed)).doesNotThrowAnyException();
      }
    }
  }

  @Test
  void anExposedServiceKeepsTheAddressesOfClients() {
    assertThat(Chart.text(Map.of())).doesNotContain("externalTrafficPolicy");
    for (String type : List.of("NodePort", "LoadBalancer")) {
      assertThat(Chart.text(Map.of("security.enabled", true, "service.type", type)))
          .contains("externalTrafficPolicy: Local");
    }
    assertThat(
            Chart.text(
                Map.of(
                    "security.enabled",
                    true,
                    "service.type",
                    "NodePort",
                    "service.externalTrafficPolicy",
                    "Cluster")))
        .contains("externalTrafficPolicy: Cluster");
  }

  @Test
  void turningTokensOnDoesNotExposeTheOldMasters() {
    var before = Chart.parsed(Chart.text(Map.of()));
    var after =
        Chart.parsed(Chart.text(Map.of("security.enabled", true, "service.type", "NodePort")));
    String labels = "spec.template.metadata.labels";
    var oldPod = Chart.one(before, "Deployment", "replog-master").part(labels).fields();
    var newPod = Chart.one(after, "Deployment", "replog-master").part(labels).fields();

    for (var selector :
        List.of(
            Chart.one(after, "Service", "replog").part("spec.selector"),
            Chart.one(after, "NetworkPolicy", "replog-master-with-tokens")
                .part("spec.podSelector.matchLabels"))) {
      assertThat(newPod).containsAllEntriesOf(selector.fields());
      assertThat(oldPod.entrySet().containsAll(selector.fields().entrySet())).isFalse();
    }
    assertThat(Chart.one(after, "NetworkPolicy", "replog-master").at("spec"))
        .isEqualTo(Chart.one(before, "NetworkPolicy", "replog-master").at("spec"));
  }

  @Test
  void aChangeOfTheVolumeClaimsIsRejectedWithAnAlternative() throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of())) {
      assertThatThrownBy(() -> cluster.upgrade(Map.of("persistence.size", "2Gi")))
          .hasMessageContaining("persistence.size: cannot change \"1Gi\" to \"2Gi\"")
          .hasMessageContaining("docs/operate/kubernetes.md");
      assertThatThrownBy(() -> cluster.upgrade(Map.of("persistence.storageClassName", "fast")))
          .hasMessageContaining("persistence.storageClassName: cannot change \"\" to \"fast\"");
      assertThatThrownBy(() -> cluster.upgrade(Map.of("persistence.annotations.a", "b")))
          .hasMessageContaining("persistence.annotations: cannot change \"\" to {\"a\":\"b\"}");
      assertThatCode(() -> cluster.upgrade(Map.of("persistence.size", "1024Mi")))
          .as("Kubernetes writes 1024Mi as 1Gi")
          .doesNotThrowAnyException();
    }
  }

  /** With --reuse-values, the defaults of the installed chart replace those of the new one. */
  private List<Manifest> withReusedValues(Path own) throws IOException {
    Path released = Path.of("src/test/resources/released/values.yaml");
    Object values = merged(load(released), load(own));
    Object unset = merged(nulled(load(Chart.HOME.resolve("values.yaml")), values), values);
    return Chart.objects(Files.writeString(directory.resolve("reused"), new Yaml().dump(unset)));
  }

  private static Object merged(Object defaults, Object given) {
    if (!(defaults instanceof Map<?, ?> below && given instanceof Map<?, ?> above)) {
      return given;
    }
    Map<Object, Object> result = new HashMap<>(below);
    above.forEach((key, value) -> result.put(key, merged(below.get(key), value)));
    return result;
  }

  /** Returns a null, which makes Helm drop a default, for each key that the values lack. */
  private static Object nulled(Object defaults, Object values) {
    if (!(defaults instanceof Map<?, ?> all && values instanceof Map<?, ?> present)) {
      return null;
    }
    Map<Object, Object> result = new HashMap<>();
    all.forEach((key, value) -> result.put(key, nulled(value, present.get(key))));
    return result;
  }

  private static Object load(Path file) throws IOException {
    return Objects.requireNonNullElse(new Yaml().load(Files.readString(file)), Map.of());
  }

  private static String title(Manifest object) {
    return object.kind() + " " + object.name();
  }
}
