package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The two autoscalers, and the placement and rollout of many masters. */
@Tag("slow")
class ChartScalingTest {
  private static final String SHARES = "replog.io/shares-machine";
  private static final String AUTOSCALER = "HorizontalPodAutoscaler";
  private static final String AGE = "REPLOG_HTTP_MAX_CONNECTION_AGE";
  private static final String PERCENTAGE = "secondaries.autoscaling.targetCPUUtilizationPercentage";
  private static final Map<String, ?> MASTERS =
      Map.of("master.replicaCount", 2, "master.autoscaling.enabled", true);
  private static final Map<String, ?> SECONDARIES = Map.of("secondaries.autoscaling.enabled", true);

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          autoscaling: {enabled: true}                                       | {type=AverageValue, averageValue=600m}
          autoscaling: {enabled: true}, resources: {requests: {cpu: 2}}      | {type=AverageValue, averageValue=1600m}
          autoscaling: {enabled: true}, resources: {requests: {cpu: 1.5}}    | {type=AverageValue, averageValue=1200m}
          autoscaling: {enabled: true}, resources: {requests: null}          | {type=AverageValue, averageValue=600m}
          autoscaling: {enabled: true, targetCPUUtilizationPercentage: null} | {type=AverageValue, averageValue=600m}
          autoscaling: {enabled: true, targetCPUUtilizationPercentage: 80}   | {type=Utilization, averageUtilization=80}
          """)
  void theSecondariesTargetIsAtLeast600mUnlessAPercentageIsGiven(String values, String target)
      throws IOException {
    var objects = objects("secondaries: {%s}".formatted(values));
    assertThat(target(Chart.one(objects, AUTOSCALER, "replog-secondary"))).isEqualTo(target);
  }

  @Test
  void theNotesSayWhatTheSecondariesAutoscalerDoes() {
    assertThat(Chart.notes(SECONDARIES))
        .contains("changes the quorum", "master.autoscaling")
        .doesNotContain("WARNING");
    assertThat(Chart.notes(with(SECONDARIES, PERCENTAGE, 80)))
        .contains("WARNING: its target is only 80m");
    assertThat(Chart.notes(with(SECONDARIES, PERCENTAGE, 600))).doesNotContain("WARNING");
    assertThat(Chart.notes(with(SECONDARIES, "secondaries.resources.limits.cpu", "500m")))
        .contains("WARNING: it will add no secondary");
  }

  @Test
  void theMastersAutoscalerOwnsTheirNumber() {
    var objects = Chart.objects(with(MASTERS, "master.replicaCount", 3));

    Manifest autoscaler = Chart.one(objects, AUTOSCALER, "replog-master");
    assertThat(autoscaler.part("spec.scaleTargetRef").fields())
        .containsEntry("kind", "Deployment")
        .containsEntry("name", "replog-master");
    assertThat(autoscaler.part("spec").fields())
        .containsEntry("minReplicas", 3)
        .containsEntry("maxReplicas", 6);
    assertThat(target(autoscaler)).isEqualTo("{type=AverageValue, averageValue=600m}");
    assertThat(masters(objects).has("spec.replicas")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"250m", "1", "1.5", "0.25"})
  void theMastersTargetIsAnyQuantityOfProcessors(String quantity) throws IOException {
    var objects =
        objects(
            "master: {replicaCount: 2, autoscaling: {enabled: true, targetCPU: %s}}"
                .formatted(quantity));
    assertThat(target(Chart.one(objects, AUTOSCALER, "replog-master")))
        .endsWith("averageValue=" + quantity + "}");
  }

  @Test
  void bothAutoscalersWaitOutAWarmUpAndMoveByOnePod() {
    assertThat(Chart.objects(with(MASTERS, "secondaries.autoscaling.enabled", true)))
        .filteredOn(object -> object.kind().equals(AUTOSCALER))
        .hasSize(2)
        .allSatisfy(
            autoscaler -> {
              assertThat(autoscaler.text("spec.behavior.scaleUp"))
                  .isEqualTo(
                      "{stabilizationWindowSeconds=120, policies=[{type=Pods, value=1,"
                          + " periodSeconds=120}]}");
              assertThat(autoscaler.text("spec.behavior.scaleDown"))
                  .isEqualTo(
                      "{stabilizationWindowSeconds=600, policies=[{type=Pods, value=1,"
                          + " periodSeconds=60}]}");
            });
  }

  @ParameterizedTest
  @CsvSource({"paused, true", "recover.from, 1"})
  void aStoppedReleaseHasNeitherMastersNorTheirAutoscaler(String name, String value) {
    var objects = Chart.objects(with(MASTERS, name, value));

    assertThat(masters(objects).at("spec.replicas")).isEqualTo(0);
    assertThat(objects).map(Manifest::kind).doesNotContain(AUTOSCALER);
  }

  @ParameterizedTest
  @CsvSource({"5, 5, false", "2, 2, false", "1, 2, true", "0, 2, true"})
  void anUpgradeKeepsTheAutoscalersNumberAboveTheMinimum(int live, int after, boolean needsHook)
      throws IOException {
    try (ClusterStub cluster = new ClusterStub(Map.of("master.replicaCount", 3))) {
      cluster.scaleMasters(live, "Apply");
      cluster.upgrade(MASTERS);

      assertThat(cluster.masters()).isEqualTo(after);
      assertThat(cluster.hookPod != null).isEqualTo(needsHook);
    }
  }

  @Test
  void aPauseAndTheEndOfAutoscalingOverruleTheAutoscalersNumber() throws IOException {
    try (ClusterStub cluster = new ClusterStub(MASTERS)) {
      cluster.scaleMasters(5, "Apply");

      cluster.upgrade(with(MASTERS, "paused", true));
      assertThat(cluster.masters()).isEqualTo(0);
      assertThat(cluster.hookPod).isNotNull();
      cluster.upgrade(Map.of("master.replicaCount", 2));
      assertThat(cluster.masters()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          master: {replicaCount: 3}                                                      | 0
          master: {replicaCount: 3}, antiAffinity: perRole                               | 34%
          master: {replicaCount: 3}, antiAffinity: hard                                  | 34%
          master: {replicaCount: 3, autoscaling: {enabled: true}}, antiAffinity: perRole | 34%
          master: {replicaCount: 1}, antiAffinity: hard                                  | 1
          master: {replicaCount: 3}, antiAffinity: hard, affinity: {nodeAffinity: {}}    | 0
          master: {replicaCount: 3}, affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a}]}} | 34%
          """)
  void mastersThatNeedTheirOwnMachinesMakeRoomInARollout(String values, String unavailable)
      throws IOException {
    assertThat(
            masters(objects("{" + values + "}")).text("spec.strategy.rollingUpdate.maxUnavailable"))
        .isEqualTo(unavailable);
  }

  @Test
  void withAnAutoscalerOnlyTheMastersMayShareAMachine() {
    var objects = Chart.objects(with(MASTERS, "antiAffinity", "perRole"));

    Manifest pod = masters(objects).podSpecs().getFirst();
    assertThat(pod.parts("affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"))
        .singleElement()
        .extracting(term -> term.at("labelSelector.matchExpressions"))
        .isEqualTo(List.of(Map.of("key", SHARES, "operator", "DoesNotExist")));
    assertThat(spread(objects))
        .containsExactly(
            "topology.kubernetes.io/zone ScheduleAnyway", "kubernetes.io/hostname DoNotSchedule");
    Manifest byHost = pod.parts("topologySpreadConstraints").getLast();
    assertThat(byHost.fields())
        .containsEntry("maxSkew", 1)
        .containsEntry("nodeTaintsPolicy", "Honor")
        .containsEntry("matchLabelKeys", List.of("pod-template-hash"));
    assertThat(byHost.at("labelSelector")).isEqualTo(masters(objects).at("spec.selector"));
    assertThat(Chart.one(objects, "StatefulSet", "replog-secondary"))
        .isEqualTo(
            Chart.one(
                Chart.objects(Map.of("antiAffinity", "perRole")),
                "StatefulSet",
                "replog-secondary"));
  }

  @ParameterizedTest
  @CsvSource({
    "perRole, true, true",
    "perRole, false, false",
    "hard, true, false",
    "soft, false, true"
  })
  void aLabelTellsWhichMastersLetOthersOntoTheirMachine(
      String antiAffinity, boolean scales, boolean shares) {
    var values =
        with(with(MASTERS, "antiAffinity", antiAffinity), "master.autoscaling.enabled", scales);

    var labels = masters(Chart.objects(values)).part("spec.template.metadata.labels").fields();

    assertThat(labels.containsKey(SHARES)).isEqualTo(shares);
  }

  /** Kubernetes rejects two constraints with the same key and action. */
  @ParameterizedTest
  @CsvSource({
    "rack, DoNotSchedule, DoNotSchedule",
    "kubernetes.io/hostname, ScheduleAnyway, DoNotSchedule",
    "kubernetes.io/hostname, DoNotSchedule, ScheduleAnyway"
  })
  void theMastersSpreadBesideTheUsersConstraints(String key, String action, String added)
      throws IOException {
    var objects =
        objects(
            """
            master: {replicaCount: 2, autoscaling: {enabled: true}}
            antiAffinity: perRole
            topologySpreadConstraints: [{maxSkew: 2, topologyKey: %s, whenUnsatisfiable: %s}]
            """
                .formatted(key, action));
    assertThat(spread(objects))
        .containsExactly(key + " " + action, "kubernetes.io/hostname " + added);
    assertThat(
            Chart.one(objects, "Deployment", "replog-master").toString().contains("minDomains=2"))
        .isEqualTo(added.equals("DoNotSchedule"));
  }

  @Test
  void everyNodeLimitsTheAgeOfConnections() {
    assertThat(Chart.objects(Map.of()))
        .filteredOn(object -> object.has("spec.template"))
        .map(nodes -> ChartTest.env(nodes).get(AGE))
        .containsExactly("2m", "2m");
    var own = Chart.objects(Map.of("extraEnv[0].name", AGE, "extraEnv[0].value", "5m"));
    assertThat(ChartTest.env(masters(own))).containsEntry(AGE, "5m");
  }

  @Test
  void aPodThatIsScaledAwayEndsWithZero() {
    String setting = "REPLOG_KUBERNETES_EXIT_ZERO";
    var objects = Chart.objects(Map.of());
    assertThat(List.of(masters(objects), Chart.one(objects, "StatefulSet", "replog-secondary")))
        .map(nodes -> ChartTest.env(nodes).get(setting))
        .containsExactly("true", "true");
  }

  private List<Manifest> objects(String values) throws IOException {
    return Chart.objects(Files.writeString(directory.resolve("values.yaml"), values));
  }

  private static Manifest masters(List<Manifest> objects) {
    return Chart.one(objects, "Deployment", "replog-master");
  }

  private static String target(Manifest autoscaler) {
    return autoscaler.parts("spec.metrics").getFirst().text("resource.target");
  }

  private static List<String> spread(List<Manifest> objects) {
    return masters(objects).parts("spec.template.spec.topologySpreadConstraints").stream()
        .map(one -> one.text("topologyKey") + " " + one.text("whenUnsatisfiable"))
        .toList();
  }

  private static Map<String, ?> with(Map<String, ?> values, String name, Object value) {
    Map<String, Object> all = new HashMap<>(values);
    all.put(name, value);
    return all;
  }
}
