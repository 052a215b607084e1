package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the chart under quotas, in a parent chart, and with the additions of its users. */
@Tag("slow")
class ChartPlatformsTest {
  private static final String JOBS =
      """
      compaction: {enabled: true}
      erase: {schedule: '@daily', giveUpHistory: true}
      archive: {url: 's3://a/b', verify: {schedule: '@daily'}}
      """;

  /** A parent chart. Its copy of this chart renders the pods of the test and of the hook. */
  @TempDir private static Path parent;

  @TempDir private Path directory;

  @BeforeAll
  static void writeParent() throws IOException {
    Path copy = Chart.copy();
    try (Stream<Path> files = Files.walk(copy)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path target = parent.resolve("charts/replog").resolve(copy.relativize(file));
        Files.createDirectories(target.getParent());
        String text = Files.readString(file).replace("helm.sh/hook", "no-hook");
        Files.writeString(target, text.replace("if and $conflicts ", "if and true "));
      }
    }
    Files.writeString(
        Files.createDirectory(parent.resolve("templates")).resolve("own.yaml"),
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: parent}}");
    Files.writeString(
        parent.resolve("Chart.yaml"),
        """
        {apiVersion: v2, name: parent, version: 1.0.0,
         dependencies: [{name: replog, version: '*', condition: replog.enabled, tags: [log]}]}
        """);
  }

  @ParameterizedTest
  @ValueSource(strings = {"v1.28.5", "v1.28.5-gke.1217000", "v1.28.5-eks-5e0fdde", "v1.34.0+k3s1"})
  void theChartAcceptsAKubernetesThatReplacesCompletedPods(String version) {
    assertThat(Chart.helm().template().withKubeVersion(version).call()).contains("StatefulSet");
  }

  @ParameterizedTest
  @ValueSource(strings = {"v1.27.16", "v1.28.4", "v1.28.4-eks-8cb36c9"})
  void theChartRefusesAnOlderKubernetes(String version) {
    assertThatThrownBy(Chart.helm().template().withKubeVersion(version)::call)
        .hasMessageContaining("requires kubeVersion");
  }

  @Test
  void theConditionOrTheTagsOfAParentDecide() throws IOException {
    assertThat(ofParent("replog: {enabled: true}")).map(Manifest::name).contains("replog-master");
    assertThat(ofParent("replog: {enabled: false}")).map(Manifest::name).containsExactly("parent");
    assertThat(ofParent("tags: {log: false}")).map(Manifest::name).containsExactly("parent");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[own, shared]", "[{name: shared}]", "shared"})
  void everyPodGetsTheGlobalPullSecretsAndNoGlobalRegistryOrClass(String secrets)
      throws IOException {
    List<Manifest> objects =
        ofParent(
            "global: {imagePullSecrets: %s, imageRegistry: ignored, storageClass: ignored}\n"
                    .formatted(secrets)
                + belowReplog(JOBS + "image: {pullSecrets: [{name: own}]}"));

    assertThat(pods(objects))
        .hasSize(6)
        .allSatisfy(
            pod ->
                assertThat(pod.text("imagePullSecrets")).isEqualTo("[{name=own}, {name=shared}]"));
    assertThat(objects.toString()).doesNotContain("ignored");
  }

  @ParameterizedTest
  @CsvSource({"2, 100m", "0.5, 100m", "1500m, 100m", "50m, 50m", "0.05, 0.05"})
  void commandsTakeTheLimitAndTheTolerationsOfTheSecondaries(String limit, String request)
      throws IOException {
    String secondaries =
        "secondaries: {resources: {limits: {cpu: %s}}, tolerations: [{key: log}]}".formatted(limit);

    assertThat(pods(ofParent(belowReplog(JOBS + secondaries))))
        .filteredOn(pod -> List.of("test", "scale", "erase").containsAll(names(pod, "containers")))
        .hasSize(3)
        .allSatisfy(
            pod -> {
              assertThat(pod.text("tolerations")).isEqualTo("[{key=log}]");
              assertThat(pod.parts("containers").getFirst().text("resources"))
                  .isEqualTo(
                      "{limits={cpu=%s, memory=256Mi}, requests={cpu=%s, memory=128Mi}}",
                      limit, request);
            });
  }

  @Test
  void theShippedValuesLimitNeitherProcessorsNorEphemeralStorage() throws IOException {
    assertThat(pods(ofParent(belowReplog(Files.readString(Chart.PRODUCTION) + JOBS))))
        .hasSize(6)
        .allSatisfy(
            pod -> {
              assertThat(pod.parts("containers").getFirst().part("resources.limits").fields())
                  .containsOnlyKeys("memory");
              // a master only reads the limit that a LimitRange may give it
              String downwardApi = "resourceFieldRef={resource=limits.ephemeral-storage,";
              assertThat(pod.toString().replace(downwardApi, "")).doesNotContain("ephemeral");
            });
  }

  /** YAML would read these names as a number and as a boolean. */
  @ParameterizedTest
  @CsvSource({"20270101, '', replog-20270101", "20270101, 123, 123", "no, no, no"})
  void everyNameStaysAText(String name, String override, String service) throws IOException {
    String values =
        """
        nameOverride: 'OVERRIDE'
        fullnameOverride: 'OVERRIDE'
        priorityClassName: 'NAME'
        serviceAccount: {name: 'NAME'}
        auth: {existingSecret: 'NAME', jwtSecret: 'NAME'}
        ingress: {enabled: true, className: 'NAME', tlsSecret: 'NAME'}
        httpRoute: {parentRefs: [{name: gateway, port: 443}]}
        metrics:
          serviceMonitor: {enabled: true}
          grafanaDashboard: {enabled: true}
          prometheusRule: {enabled: true}
        """;
    for (String more :
        List.of(
            "tls: {existingSecret: 'NAME', caSecret: 'NAME'}\n"
                + "evidence: {existingSecret: 'NAME', ringConfigMap: 'NAME'}",
            "tls: {certManager: true}\nsecondaries: {autoscaling: {enabled: true}}")) {
      String given = values + more;
      List<Manifest> objects =
          render(
              name, belowReplog(JOBS + given.replace("NAME", name).replace("OVERRIDE", override)));

      assertThat(Chart.one(objects, "Service", service).at("metadata.namespace")).isEqualTo(name);
      assertThat(objects.stream().flatMap(object -> misread(object.fields(), "", name, override)))
          .isEmpty();
    }
  }

  /** Returns the members that hold one of the names as a number, or hold a boolean for a name. */
  private static Stream<String> misread(Object value, String key, String... names) {
    return switch (value) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .filter(entry -> entry.getValue() != null)
              .flatMap(entry -> misread(entry.getValue(), entry.getKey().toString(), names));
      case Collection<?> list -> list.stream().flatMap(one -> misread(one, key, names));
      case Number number when List.of(names).contains(number.toString()) -> Stream.of(key);
      case Boolean _ when key.matches("(?i).*(names?|namespace|instance|value)") -> Stream.of(key);
      default -> Stream.empty();
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicaCount: 2", "persistence: {enabled: false}"})
  void aMasterWithoutAClaimCanHaveAnEphemeralVolume(String master) throws IOException {
    List<Manifest> objects =
        objects(
            """
            master: {ephemeralVolume: {enabled: true}, %s}
            persistence: {size: 20Gi, storageClassName: fast, annotations: {a: b}}
            """
                .formatted(master));
    Manifest claim = masterDisk(objects).part("ephemeral.volumeClaimTemplate");

    assertThat(claim.text("spec")).contains("storage=20Gi", "storageClassName=fast");
    assertThat(claim.text("metadata")).contains("name=replog", "component=master", "a=b");
    assertThat(objects).map(Manifest::kind).doesNotContain("PersistentVolumeClaim");
  }

  @Test
  void aSingleMasterKeepsItsClaim() throws IOException {
    assertThat(masterDisk(objects("master: {ephemeralVolume: {enabled: true}}")).fields())
        .containsOnlyKeys("name", "persistentVolumeClaim");
  }

  @Test
  void theClaimTemplateHasTheFieldsThatTheApiServerAdds() {
    Manifest set = Chart.one(Chart.objects(Map.of()), "StatefulSet", "replog-secondary");
    assertThat(set.parts("spec.volumeClaimTemplates").getFirst().fields())
        .containsEntry("apiVersion", "v1")
        .containsEntry("kind", "PersistentVolumeClaim");
  }

  @ParameterizedTest
  @ValueSource(strings = {"paused: false", "paused: true", "recover: {from: 0}"})
  void eachWorkloadGetsItsAnnotationsAndContainers(String state) throws IOException {
    String role =
        "{annotations: {of: ROLE}, sidecars: [{name: ROLE, image: a}], initContainers: [{name:"
            + " before-ROLE, image: a}]}\n";
    List<Manifest> objects =
        objects(
            "master: "
                + role.replace("ROLE", "m")
                + "secondaries: "
                + role.replace("ROLE", "s")
                + "restore: {url: 's3://a/b'}\n"
                + state);
    Manifest master = Chart.one(objects, "Deployment", "replog-master");
    Manifest set = Chart.one(objects, "StatefulSet", "replog-secondary");

    assertThat(master.at("metadata.annotations.of")).isEqualTo("m");
    assertThat(set.at("metadata.annotations.of")).isEqualTo("s");
    assertThat(set.part("metadata.annotations").fields().containsKey("replog.io/paused-replicas"))
        .isEqualTo(state.equals("paused: true"));
    assertThat(names(master, "spec.template.spec.containers")).containsExactly("replog", "m");
    assertThat(names(master, "spec.template.spec.initContainers"))
        .containsExactly("before-m", "restore");
    assertThat(names(set, "spec.template.spec.containers")).containsExactly("replog", "s");
    assertThat(names(set, "spec.template.spec.initContainers")).containsExactly("before-s");
    assertThat(List.of(master, set))
        .allSatisfy(
            workload ->
                assertThat(workload.part("spec.template.metadata.annotations").fields())
                    .containsEntry("kubectl.kubernetes.io/default-container", "replog"));
  }

  @ParameterizedTest
  @CsvSource({"LoadBalancer, 30080, [10.0.0.0/8]", "ClusterIP, null, null"})
  void anExposedServiceGetsItsPortAndItsRanges(String type, String port, String ranges)
      throws IOException {
    String values =
        """
        security: {enabled: true}
        service: {type: %s, nodePort: 30080, loadBalancerSourceRanges: [10.0.0.0/8]}
        """
            .formatted(type);
    Manifest service = Chart.one(objects(values), "Service", "replog");

    assertThat(service.parts("spec.ports").getFirst().text("nodePort")).isEqualTo(port);
    assertThat(service.text("spec.loadBalancerSourceRanges")).isEqualTo(ranges);
  }

  @Test
  void furtherObjectsAreTemplatesAndADrillHasNone() throws IOException {
    Path values =
        write(
            """
            extraDeploy:
              - {apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ .Release.Name }}-mapping'}}
              - '{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .Release.Name }}-text}}'
            """);

    assertThat(Chart.objects(values)).map(Manifest::name).contains("replog-mapping", "replog-text");
    assertThat(
            Chart.helm()
                .template()
                .withValuesFile(values)
                .withValuesFile(Chart.HOME.resolve("values-drill.yaml"))
                .call())
        .doesNotContain("-mapping", "-text");
  }

  private static Manifest masterDisk(List<Manifest> objects) {
    return Chart.one(objects, "Deployment", "replog-master")
        .parts("spec.template.spec.volumes")
        .getFirst();
  }

  private static List<String> names(Manifest object, String path) {
    return object.parts(path).stream().map(one -> one.text("name")).toList();
  }

  private static List<Manifest> pods(List<Manifest> objects) {
    return objects.stream()
        .flatMap(
            object ->
                Stream.of("spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec")
                    .map(object::part))
        .filter(spec -> spec.has("containers"))
        .toList();
  }

  private static String belowReplog(String values) {
    return "replog:\n" + values.indent(2);
  }

  private List<Manifest> ofParent(String values) throws IOException {
    return render("replog", values);
  }

  /** Renders the parent, with this name for both the release and the namespace. */
  private List<Manifest> render(String name, String values) throws IOException {
    Chart.helm(); // skips the test on a platform without Helm
    return Chart.parsed(
        new Helm(parent)
            .template()
            .withName(name)
            .withNamespace(name)
            .withValuesFile(write(values))
            .call());
  }

  private List<Manifest> objects(String values) throws IOException {
    return Chart.objects(write(values));
  }

  private Path write(String values) throws IOException {
    return Files.writeString(directory.resolve("values.yaml"), values);
  }
}
