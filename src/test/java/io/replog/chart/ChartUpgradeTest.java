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

  @ParameterizedTest
  @ValueSource(strings = {"0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0"})
  void theValuesOfAReleaseRenderEveryObject(String release) throws IOException {
    for (Path own : Chart.valueSets().toList()) {
      assertThat(withReusedValues(release, own))
          .as("%s", own)
          .map(ChartUpgradeTest::title)
          .isEqualTo(Chart.objects(own).stream().map(ChartUpgradeTest::title).toList());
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
    for (var objects :
        List.of(fresh, withReusedValues("0.7.0", Chart.HOME.resolve("ci/standbys-values.yaml")))) {
      assertThat(
              (int)
                  Chart.one(objects, "Deployment", "replog-master")
                      .at("spec.progressDeadlineSeconds"))
          .isGreaterThan(seconds);
    }
  }

  /** GKE rejects a route with timeouts, and Envoy cuts live reads without them. */
  @ParameterizedTest
  @CsvSource({
    "0.3.0, false",
    "0.4.0, true",
    "0.5.0, true",
    "0.6.0, true",
    "0.7.0, true",
    "0.8.0, true",
    "0.9.0, true",
    "0.10.0, true"
  })
  void anUpgradeNeitherAddsNorRemovesTheTimeoutOfARoute(String release, boolean hasTimeout)
      throws IOException {
    var objects = withReusedValues(release, Chart.HOME.resolve("ci/gateway-values.yaml"));

    Manifest rule = Chart.one(objects, "HTTPRoute", "replog").parts("spec.rules").getFirst();
    assertThat(rule.has("timeouts")).isEqualTo(hasTimeout);
  }

  @Test
  void reusedValuesGetTheDefaultsOfTheMastersAutoscaler() throws IOException {
    Path own = Chart.HOME.resolve("ci/elastic-values.yaml");
    assertThat(
            Chart.one(withReusedValues("0.8.0", own), "HorizontalPodAutoscaler", "replog-master"))
        .isEqualTo(Chart.one(Chart.objects(own), "HorizontalPodAutoscaler", "replog-master"));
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
  private List<Manifest> withReusedValues(String release, Path own) throws IOException {
    Path released = Path.of("src/test/resources/released/values-" + release + ".yaml");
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
