package io.replog.chart;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.LintResult;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the objects that the chart renders for typical values. */
@Tag("slow")
class ChartTest {
  private static final String VALUE_SETS = "io.replog.chart.Chart#valueSets";
  static final Path ARCHIVE = Path.of("src", "test", "resources", "archive-values.yaml");

  @Test
  void helmLintFindsNoFault() {
    LintResult result = Chart.helm().lint().strict().call();
    assertThat(result.isFailed()).as("%s", result.getMessages()).isFalse();
  }

  @Test
  void theDefaultsRenderOneMasterTwoSecondariesAndTheirPolicies() {
    Map<String, Long> kinds =
        Chart.objects(Map.of()).stream()
            .collect(groupingBy(Manifest::kind, TreeMap::new, Collectors.counting()));
    assertThat(kinds)
        .isEqualTo(
            new TreeMap<>(
                Map.ofEntries(
                    Map.entry("Deployment", 1L),
                    Map.entry("StatefulSet", 1L),
                    Map.entry("Service", 3L),
                    Map.entry("PersistentVolumeClaim", 1L),
                    Map.entry("PodDisruptionBudget", 2L),
                    Map.entry("NetworkPolicy", 2L),
                    Map.entry("ServiceAccount", 2L),
                    Map.entry("Role", 1L),
                    Map.entry("RoleBinding", 1L),
                    Map.entry("Secret", 1L))));
  }

  @ParameterizedTest
  @MethodSource(VALUE_SETS)
  void everyObjectHasTheLabelsAndTheNamespaceOfTheRelease(Path values) {
    assertThat(Chart.objects(values))
        .isNotEmpty()
        .allSatisfy(
            object -> {
              assertThat(object.text("metadata.namespace")).isEqualTo(Chart.NAMESPACE);
              assertThat(object.part("metadata.labels").fields())
                  .containsEntry("app.kubernetes.io/instance", "replog")
                  .containsKey("app.kubernetes.io/component");
            });
  }

  @ParameterizedTest
  @MethodSource(VALUE_SETS)
  void everyPodMeetsTheRestrictedPodSecurityStandard(Path values) {
    List<Manifest> specs =
        Chart.objects(values).stream().flatMap(object -> object.podSpecs().stream()).toList();
    assertThat(specs)
        .hasSize(2)
        .allSatisfy(
            spec -> {
              assertThat(spec.text("enableServiceLinks")).isEqualTo("false");
              assertThat(spec.text("securityContext.runAsNonRoot")).isEqualTo("true");
              assertThat(spec.at("securityContext.runAsUser")).isEqualTo(10001);
              assertThat(spec.text("securityContext.seccompProfile.type"))
                  .isEqualTo("RuntimeDefault");
              assertThat(spec.parts("containers")).hasSize(1);
              assertThat(spec.parts("containers")).allSatisfy(ChartTest::assertRestricted);
            });
  }

  static void assertRestricted(Manifest container) {
    assertThat(container.text("securityContext.allowPrivilegeEscalation")).isEqualTo("false");
    assertThat(container.text("securityContext.readOnlyRootFilesystem")).isEqualTo("true");
    assertThat(container.at("securityContext.capabilities.drop")).isEqualTo(List.of("ALL"));
    assertThat(container.has("resources.requests.cpu")).isTrue();
    assertThat(container.has("resources.requests.memory")).isTrue();
    assertThat(container.has("resources.limits.memory")).isTrue();
  }

  @ParameterizedTest
  @MethodSource(VALUE_SETS)
  void everyNodeHasProbesAndLivenessDoesNotDependOnOtherNodes(Path values) {
    List<Manifest> nodes =
        Chart.objects(values).stream()
            .filter(object -> List.of("Deployment", "StatefulSet").contains(object.kind()))
            .flatMap(object -> object.podSpecs().stream())
            .flatMap(spec -> spec.parts("containers").stream())
            .toList();
    assertThat(nodes)
        .hasSize(2)
        .allSatisfy(
            node -> {
              assertThat(node.text("startupProbe.httpGet.path")).isEqualTo("/health/liveness");
              assertThat(node.text("livenessProbe.httpGet.path")).isEqualTo("/health/liveness");
              assertThat(node.text("readinessProbe.httpGet.path")).isEqualTo("/health/readiness");
            });
  }

  /** With a single master, appends would stop from SIGTERM until the next pod is ready anyway. */
  @ParameterizedTest
  @CsvSource({"1, false", "2, true"})
  void onlyAMasterWithAStandbyWaitsBeforeItStops(int masters, boolean waits) {
    Manifest master =
        Chart.one(
            Chart.objects(Map.of("master.replicaCount", masters)), "Deployment", "replog-master");
    assertThat(master.podSpecs().getFirst().parts("containers").getFirst().has("lifecycle.preStop"))
        .isEqualTo(waits);
  }

  @ParameterizedTest
  @MethodSource(VALUE_SETS)
  void everySelectorMatchesThePodsOfOneWorkload(Path values) {
    List<Manifest> objects = Chart.objects(values);
    List<Map<String, Object>> pods =
        objects.stream()
            .filter(object -> object.has("spec.template"))
            .map(object -> object.part("spec.template.metadata.labels").fields())
            .toList();
    assertThat(objects)
        .filteredOn(object -> List.of("Service").contains(object.kind()))
        .allSatisfy(
            service -> assertThat(matchingPods(pods, service.part("spec.selector"))).isEqualTo(1));
    assertThat(objects)
        .filteredOn(
            object ->
                List.of("PodDisruptionBudget", "Deployment", "StatefulSet").contains(object.kind()))
        .allSatisfy(
            object ->
                assertThat(matchingPods(pods, object.part("spec.selector.matchLabels")))
                    .isEqualTo(1));
    assertThat(objects)
        .filteredOn(object -> object.kind().equals("NetworkPolicy"))
        .allSatisfy(
            policy ->
                assertThat(matchingPods(pods, policy.part("spec.podSelector.matchLabels")))
                    .isEqualTo(1));
  }

  private static long matchingPods(List<Map<String, Object>> pods, Manifest selector) {
    return pods.stream()
        .filter(pod -> pod.entrySet().containsAll(selector.fields().entrySet()))
        .count();
  }

  @Test
  void aSingleMasterHasAPersistentVolumeClaimAndServesUntilTheNextOneHasStarted() {
    List<Manifest> objects = Chart.objects(Map.of());
    Manifest master = Chart.one(objects, "Deployment", "replog-master");
    assertThat(master.part("spec.strategy.rollingUpdate").fields())
        .isEqualTo(Map.of("maxSurge", 1, "maxUnavailable", 1));
    assertThat(env(master)).containsEntry("REPLOG_KUBERNETES_REPLACED_WITHIN", "15s");
    assertThat(Chart.one(objects, "Service", "replog").has("spec.publishNotReadyAddresses"))
        .as("the Service names no pod that does not listen yet")
        .isFalse();
    assertThat(
            Chart.one(Chart.objects(Map.of("service.behindProxy", true)), "Service", "replog")
                .at("spec.publishNotReadyAddresses"))
        .isEqualTo(true);
    assertThat(volume(master)).contains("claimName=replog-master");
    assertThat(master.text("spec.template.spec.affinity.podAntiAffinity"))
        .as("the new pod may run beside the old one")
        .contains("component=secondary");
    assertThat(env(master)).containsEntry("REPLOG_ID", "master-0");
    assertThat(
            Chart.one(objects, "PersistentVolumeClaim", "replog-master")
                .part("metadata.annotations")
                .fields())
        .containsEntry("helm.sh/resource-policy", "keep");
  }

  @Test
  void severalMastersHaveAnEmptyDirAndTheirOwnNames() {
    List<Manifest> objects = Chart.objects(Map.of("master.replicaCount", 2));
    Manifest master = Chart.one(objects, "Deployment", "replog-master");
    assertThat(master.at("spec.replicas")).isEqualTo(2);
    assertThat(master.text("spec.strategy.type")).isEqualTo("RollingUpdate");
    assertThat(volume(master)).contains("emptyDir");
    assertThat(env(master)).containsEntry("REPLOG_ID", "$(POD_NAME)");
    assertThat(objects).noneSatisfy(o -> assertThat(o.kind()).isEqualTo("PersistentVolumeClaim"));
  }

  @ParameterizedTest
  @CsvSource({"Deployment, master", "StatefulSet, secondary"})
  void inProductionNoMachineHasTwoPodsOfOneRole(String kind, String role) {
    Manifest pod =
        Chart.one(Chart.objects(Chart.PRODUCTION), kind, "replog-" + role).podSpecs().getFirst();
    assertThat(pod.text("affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"))
        .contains("component=" + role, "kubernetes.io/hostname");
  }

  @Test
  void allNodesReachTheArchive() {
    List<Manifest> objects = Chart.objects(ARCHIVE);
    assertThat(objects)
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload -> {
              assertThat(env(workload))
                  .containsEntry("REPLOG_ARCHIVE_URL", "s3://logs/orders")
                  .containsEntry("AWS_ENDPOINT_URL_S3", "http://s3.storage.svc:8333")
                  .containsEntry("AWS_REGION", "eu-central-1");
              assertThat(workload.text("spec.template.spec.containers"))
                  .contains("secretRef={name=s3}");
            });
    assertThat(Chart.one(objects, "NetworkPolicy", "replog-secondary").text("spec.egress"))
        .as("every TCP port, since the store's pods may have another one than its Service")
        .endsWith("{ports=[{protocol=TCP}]}]");
  }

  @Test
  void allNodesAndTheRestoreGetTheAuthorityAndTheAddressingStyleOfTheStore() {
    List<Manifest> pods =
        Chart.objects(ARCHIVE).stream().flatMap(object -> object.podSpecs().stream()).toList();
    assertThat(pods)
        .allSatisfy(
            pod ->
                assertThat(pod.text("volumes"))
                    .contains("name=archive-ca, configMap={name=store-ca, items=[{key=ca.crt"));
    assertThat(
            Stream.of("containers", "initContainers")
                .flatMap(
                    kind ->
                        pods.stream()
                            .filter(pod -> pod.has(kind))
                            .flatMap(pod -> pod.parts(kind).stream())))
        .hasSize(3)
        .allSatisfy(
            container -> {
              assertThat(container.text("env"))
                  .contains(
                      "name=AWS_CA_BUNDLE, value=/etc/replog/archive-ca/ca.crt",
                      "name=AWS_S3_ADDRESSING_STYLE, value=virtual");
              assertThat(container.text("volumeMounts"))
                  .contains("name=archive-ca, mountPath=/etc/replog/archive-ca,");
            });
  }

  @Test
  void exactlyOneMasterRestores() {
    Manifest restore =
        Chart.one(Chart.objects(ARCHIVE), "Deployment", "replog-master")
            .parts("spec.template.spec.initContainers")
            .getFirst();
    assertRestricted(restore);
    assertThat(restore.text("args")).endsWith("--id=master-0, --to-sequence=12000000, --era=0]");
    assertThatThrownBy(
            () -> Chart.text(Map.of("restore.url", "s3://a/b", "master.replicaCount", 2)))
        .hasMessageContaining("only one master may restore");
  }

  @Test
  void aRestoreTakesItsTimeAsTextOrInMilliseconds() {
    for (Object time : List.of("2026-11-22T10:00:00Z", 1_795_341_600_000L)) {
      assertThat(Chart.text(Map.of("restore.url", "s3://a/b", "restore.toTime", time)))
          .contains("\"--to-time=" + time + "\"");
    }
  }

  @Test
  void aRestoreTakesItsSizeAsTextOrInBytes() {
    for (Object size : List.of("5GiB", 5_000_000_000L)) {
      assertThat(Chart.text(Map.of("restore.url", "s3://a/b", "restore.newest", size)))
          .contains("\"--newest=" + size + "\"");
    }
  }

  @Test
  void secondariesStartInParallelAndHaveAddressesBeforeTheyAreReady() {
    List<Manifest> objects = Chart.objects(Map.of());
    Manifest set = Chart.one(objects, "StatefulSet", "replog-secondary");
    assertThat(set.text("spec.podManagementPolicy")).isEqualTo("Parallel");
    assertThat(set.at("spec.replicas")).isEqualTo(2);
    Manifest service = Chart.one(objects, "Service", set.text("spec.serviceName"));
    assertThat(service.text("spec.publishNotReadyAddresses")).isEqualTo("true");
    assertThat(service.text("spec.clusterIP")).isEqualTo("None");
    assertThat(env(set)).containsEntry("REPLOG_ID", "secondary-$(POD_INDEX)");
  }

  @Test
  void aSecondaryHasTimeToLeaveBeforeKubernetesKillsIt() {
    Manifest set = secondary(Map.of("terminationGracePeriodSeconds", 40));
    assertThat(set.at("spec.template.spec.terminationGracePeriodSeconds")).isEqualTo(40);
    assertThat(env(set))
        .containsEntry("REPLOG_KUBERNETES_ENABLED", "true")
        .containsEntry("REPLOG_KUBERNETES_LEAVE_WITHIN", "25s");
  }

  @Test
  void delaysAreAListByOrdinalOrOneNumber() {
    assertThat(env(secondary(Map.of("secondaries.delaysMs[0]", 500))))
        .containsEntry("SECONDARY_DELAYS", "500,0");
    assertThat(env(secondary(Map.of("secondaries.delaysMs[0]", 0, "secondaries.delaysMs[1]", 500))))
        .containsEntry("SECONDARY_DELAYS", "0,500")
        .doesNotContainKey("REPLOG_DELAY");
    assertThat(env(secondary(Map.of("secondaries.delaysMs", 3_600_000))))
        .containsEntry("REPLOG_DELAY", "3600000")
        .doesNotContainKey("SECONDARY_DELAYS");
    assertThat(env(secondary(Map.of()))).doesNotContainKeys("REPLOG_DELAY", "SECONDARY_DELAYS");
  }

  @Test
  void withAnAutoscalerTheChartSetsNoNumberOfSecondaries() {
    List<Manifest> objects = objects("autoscaling-values.yaml");
    assertThat(Chart.one(objects, "StatefulSet", "replog-secondary").has("spec.replicas"))
        .isFalse();
    assertThat(
            Chart.one(objects, "HorizontalPodAutoscaler", "replog-secondary")
                .text("spec.scaleTargetRef.name"))
        .isEqualTo("replog-secondary");
  }

  @Test
  void anIngressRoutesToTheServiceAndThePodsAcceptItsHost() {
    List<Manifest> objects = objects("extended-values.yaml");
    Manifest rule = Chart.one(objects, "Ingress", "replog").parts("spec.rules").getFirst();
    assertThat(rule.parts("http.paths").getFirst().part("backend.service").fields())
        .isEqualTo(Map.of("name", "replog", "port", Map.of("name", "http")));
    assertThat(env(Chart.one(objects, "StatefulSet", "replog-secondary")).get("REPLOG_HTTP_HOSTS"))
        .startsWith("log.internal,log.example.com,replog,");
  }

  @Test
  void thePodsGetTheOriginsOfWebPages() {
    var origins =
        Map.of(
            "http.origins[0]", "https://app.example", "http.origins[1]", "http://localhost:3000");
    assertThat(env(secondary(origins)))
        .containsEntry("REPLOG_HTTP_ORIGINS", "https://app.example,http://localhost:3000");
    assertThat(env(secondary(Map.of()))).doesNotContainKey("REPLOG_HTTP_ORIGINS");
  }

  @Test
  void anHttpRouteRoutesToTheService() {
    Manifest route = Chart.one(objects("gateway-values.yaml"), "HTTPRoute", "replog");
    assertThat(route.parts("spec.rules").getFirst().parts("backendRefs").getFirst().fields())
        .isEqualTo(Map.of("name", "replog", "port", 8080));
  }

  private static List<Manifest> objects(String valueSet) {
    return Chart.objects(Chart.HOME.resolve("ci").resolve(valueSet));
  }

  @Test
  void onlyPodsOfTheNamespaceCanReachSecondaries() {
    Manifest policy = Chart.one(Chart.objects(Map.of()), "NetworkPolicy", "replog-secondary");
    List<Manifest> from = policy.parts("spec.ingress").getFirst().parts("from");
    assertThat(from).hasSize(2);
    assertThat(from).noneSatisfy(peer -> assertThat(peer.has("namespaceSelector")).isTrue());
    assertThat(policy.at("spec.policyTypes")).isEqualTo(List.of("Ingress", "Egress"));
  }

  @Test
  void otherNamespacesReachTheMastersOnlyWithTokensOrOnRequest() {
    assertThat(masterIngress(Map.of()).at("from"))
        .isEqualTo(List.of(Map.of("podSelector", Map.of())));
    var withTokens = Chart.objects(Map.of("security.enabled", true));
    assertThat(
            Chart.one(withTokens, "NetworkPolicy", "replog-master-with-tokens")
                .parts("spec.ingress"))
        .singleElement()
        .satisfies(rule -> assertThat(rule.has("from")).isFalse());
    assertThat(masterIngress(Map.of("security.allowAnonymous", true)).has("from")).isFalse();
  }

  @Test
  void anIngressForClientsWithTokensHasTls() {
    var objects = Chart.objects(Map.of("security.enabled", true, "ingress.enabled", true));
    assertThat(Chart.one(objects, "Ingress", "replog").has("spec.tls")).isTrue();
  }

  private static Manifest masterIngress(Map<String, ?> set) {
    return Chart.one(Chart.objects(set), "NetworkPolicy", "replog-master")
        .parts("spec.ingress")
        .getFirst();
  }

  private static Manifest secondary(Map<String, ?> set) {
    return Chart.one(Chart.objects(set), "StatefulSet", "replog-secondary");
  }

  private static String volume(Manifest workload) {
    return String.valueOf(
        workload.podSpecs().getFirst().parts("volumes").stream()
            .filter(volume -> volume.text("name").equals("data"))
            .findFirst()
            .orElseThrow()
            .fields());
  }

  static Map<String, String> env(Manifest workload) {
    return workload.podSpecs().getFirst().parts("containers").getFirst().parts("env").stream()
        .collect(
            Collectors.toMap(
                variable -> variable.text("name"), variable -> variable.text("value")));
  }
}
