package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the values for retention, checks of the archive, drills, OpenShift and Argo CD. */
@Tag("slow")
class ChartOperationsTest {
  @TempDir Path directory;

  private List<Manifest> objects(String values) throws IOException {
    return Chart.objects(Files.writeString(directory.resolve("values.yaml"), values));
  }

  private static List<Map<String, Object>> securityContexts(List<Manifest> objects) {
    return objects.stream()
        .flatMap(object -> object.podSpecs().stream())
        .map(pod -> pod.part("securityContext").fields())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"10GiB, 10GiB", "10Gi, 10GiB", "20000000000, 20000000000"})
  void everyNodeGetsTheRetention(String given, String expected) throws IOException {
    assertThat(objects("retention: {bytes: %s, age: 7d, absentAfter: never}".formatted(given)))
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload ->
                assertThat(ChartTest.env(workload))
                    .containsEntry("REPLOG_RETENTION_BYTES", expected)
                    .containsEntry("REPLOG_RETENTION_AGE", "7d")
                    .containsEntry("REPLOG_RETENTION_ABSENT_AFTER", "never"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{appends: text, level: debug} | text | debug",
        "{appends: off} | off |",
        "null | |"
      })
  void everyNodeGetsTheSettingsOfItsLogOutput(String values, String appends, String level)
      throws IOException {
    assertThat(objects("log: " + values))
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload -> {
              assertThat(ChartTest.env(workload).get("REPLOG_LOG_APPENDS")).isEqualTo(appends);
              assertThat(ChartTest.env(workload).get("REPLOG_LOG_LEVEL")).isEqualTo(level);
            });
  }

  @ParameterizedTest
  @CsvSource({"{show: entries}", "{show: messages}", "null"})
  void aReleaseThatStillHasMessagesShowUpgrades(String values) throws IOException {
    assertThat(objects("messages: " + values))
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload ->
                assertThat(ChartTest.env(workload)).doesNotContainKey("REPLOG_MESSAGES_SHOW"));
  }

  @ParameterizedTest
  @CsvSource({"{producerAge: 10m}, 10m", "{},", "null,"})
  void theNodesGetAnAgeOfProducersOnlyIfItIsSet(String values, String age) throws IOException {
    assertThat(objects("streams: " + values))
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload ->
                assertThat(ChartTest.env(workload).get("REPLOG_STREAMS_PRODUCER_AGE"))
                    .isEqualTo(age));
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "{appends: off}"})
  void theProductionValuesAllowOtherSettingsOfTheLogInExtraEnv(String log) throws IOException {
    String production = Files.readString(Chart.PRODUCTION).replaceFirst("(?m)^log:\n.*\n", "");
    String extraEnv = "extraEnv: [{name: REPLOG_LOG_FORMAT, value: json}]\n";

    assertThat(objects(production + extraEnv + "log: " + log))
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload ->
                assertThat(ChartTest.env(workload)).containsEntry("REPLOG_LOG_FORMAT", "json"));
  }

  @Test
  void membersOfThePodSecurityContextCanBeNull() throws IOException {
    assertThat(
            securityContexts(
                objects("podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}")))
        .hasSize(2)
        .allSatisfy(
            context ->
                assertThat(context)
                    .containsOnlyKeys("runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"));
    assertThat(securityContexts(objects("podSecurityContext: null")))
        .containsExactly(Map.of(), Map.of());
  }

  @Test
  void secondariesReachTheDnsPodsOfOpenShiftAndNothingElseWithoutAnArchive() {
    assertThat(
            Chart.one(Chart.objects(Map.of()), "NetworkPolicy", "replog-secondary")
                .parts("spec.egress"))
        .hasSize(2)
        .last()
        .satisfies(
            rule ->
                assertThat(rule.parts("ports"))
                    .extracting(port -> port.text("protocol") + port.text("port"))
                    .containsExactly("UDP53", "TCP53", "UDP5353", "TCP5353"));
  }

  @Test
  void theStatefulSetHasNoFieldThatTheApiServerDrops() {
    assertThat(
            Chart.one(Chart.objects(Map.of()), "StatefulSet", "replog-secondary")
                .at("spec.updateStrategy.rollingUpdate"))
        .isEqualTo(Map.of("partition", 0));
  }

  @Test
  void aScheduleAddsAJobThatChecksTheArchiveWithItsCredentials() throws IOException {
    Manifest job =
        Chart.one(
            objects(
                """
                archive: {url: 's3://a/b', existingSecret: s3, caConfigMap: ca, verify: {schedule: '0 3 * * 0', newest: 5Gi}}
                """),
            "CronJob",
            "replog-verify");
    Manifest pod = job.part("spec.jobTemplate.spec.template.spec");
    Manifest container = pod.parts("containers").getFirst();

    assertThat(job.text("spec.schedule")).isEqualTo("0 3 * * 0");
    assertThat(container.at("args"))
        .isEqualTo(List.of("archive", "verify", "s3://a/b", "--newest=5GiB"));
    assertThat(container.text("envFrom")).contains("name=s3");
    assertThat(container.text("env")).contains("AWS_CA_BUNDLE");
    assertThat(container.text("volumeMounts")).contains("archive-ca");
    assertThat(pod.text("volumes")).contains("archive-ca");
    ChartTest.assertRestricted(container);
    assertThat(objects("archive: {url: none, verify: {schedule: '@daily'}}"))
        .noneMatch(object -> object.kind().equals("CronJob"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{} |",
        "compaction: {enabled: true} | true",
        "compaction: {enabled: false} | false",
        "{compaction: {enabled: false}, extraEnv: [{name: REPLOG_COMPACTION_ENABLED, value: 'on'}]}"
            + " | on"
      })
  void theMastersGetTheChoiceOfCompactionOnce(String values, String expected) throws IOException {
    Manifest master =
        Chart.one(objects(values), "Deployment", "replog-master")
            .podSpecs()
            .getFirst()
            .parts("containers")
            .getFirst();

    assertThat(master.parts("env"))
        .filteredOn(one -> one.text("name").equals("REPLOG_COMPACTION_ENABLED"))
        .map(one -> one.text("value"))
        .isEqualTo(expected == null ? List.of() : List.of(expected));
  }

  @Test
  void aScheduleAddsAJobThatErasesWithTheTokenOfTheRelease() throws IOException {
    String values =
        "{security: {enabled: true}, archive: {url: 's3://a/b'}, compaction: {enabled: %s}, erase:"
            + " {schedule: '@weekly', giveUpHistory: %s}}";
    Manifest container =
        Chart.one(objects(values.formatted(true, true)), "CronJob", "replog-erase")
            .part("spec.jobTemplate.spec.template.spec")
            .parts("containers")
            .getFirst();

    assertThat(container.at("args"))
        .isEqualTo(
            List.of("erase", "--url=https://replog:8080", "--wait=108000s", "--give-up-history"));
    assertThat(container.text("env")).contains("REPLOG_TOKEN_FILE");
    ChartTest.assertRestricted(container);
    assertThatThrownBy(() -> objects(values.formatted(false, true)))
        .hasMessageContaining("compaction.enabled is false");
    assertThatThrownBy(() -> objects(values.formatted(true, false)))
        .hasMessageContaining("restore points");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{} | configMap | replog-trust",
        "{existingSecret: nodes} | secret | nodes",
        "{existingSecret: nodes, caSecret: issuer} | secret | issuer"
      })
  void theErasuresJobMountsOnlyItsTokenAndTheAuthority(String tls, String kind, String source)
      throws IOException {
    String values =
        "{security: {enabled: true}, auth: {jwtSecret: users}, tls: "
            + tls
            + ", compaction: {enabled: true}, erase: {schedule: '@weekly'}}";
    List<Manifest> volumes =
        Chart.one(objects(values), "CronJob", "replog-erase")
            .parts("spec.jobTemplate.spec.template.spec.volumes");

    assertThat(volumes)
        .map(volume -> volume.text("name"))
        .containsExactly("tmp", "token", "authority");
    assertThat(volumes.get(1).text("secret.items"))
        .isEqualTo("[{key=client-token, path=client-token}]");
    assertThat(volumes.get(2).text(kind + ".items")).isEqualTo("[{key=ca.crt, path=ca.crt}]");
    assertThat(volumes.get(2).part(kind).fields()).containsValue(source);
  }

  @ParameterizedTest
  @CsvSource({"0 3 * * *, 1", "@weekly, 7", "0 3 1 * *, 31", "0 3 31 * *, 61", "@yearly, 366"})
  void anAlertFiresIfNoErasureEndsWithinItsSchedule(String schedule, long days) throws IOException {
    String values =
        "{metrics: {prometheusRule: {enabled: true}}, compaction: {enabled: true}, erase:"
            + " {schedule: '"
            + schedule
            + "'}}";
    assertThat(
            Chart.one(objects(values), "PrometheusRule", "replog")
                .parts("spec.groups")
                .getFirst()
                .parts("rules"))
        .map(alert -> alert.text("expr").replaceAll("\\{(?:[^\"}]|\"[^\"]*\")*}", ""))
        // Prometheus may keep only a short history
        .noneMatch(expression -> expression.matches("(?s).* offset (?!(5m|1h)\\b).*"))
        .noneMatch(expression -> expression.contains("erasure") && expression.contains(" offset "))
        .contains(
            "max(replog_erasure_pending_age_seconds) > 30 * 3600",
            "max(replog_erasure_completed_age_seconds) > " + (days * 86_400 + 31 * 3600));
  }

  @Test
  void theJobRunsBesideNodesThatAvoidEachOtherAndEnds() throws IOException {
    List<Manifest> objects =
        objects(
            """
            antiAffinity: hard
            archive: {url: 's3://a/b', verify: {schedule: '@daily', cluster: c1, era: 0}}
            """);
    Manifest job = Chart.one(objects, "CronJob", "replog-verify").part("spec.jobTemplate.spec");

    assertThat(job.text("activeDeadlineSeconds")).isEqualTo("86400");
    assertThat(job.parts("template.spec.containers").getFirst().at("args"))
        .isEqualTo(List.of("archive", "verify", "s3://a/b", "--cluster=c1", "--era=0"));
    assertThat(objects)
        .filteredOn(object -> object.has("spec.template"))
        .hasSize(2)
        .allSatisfy(
            workload ->
                assertThat(workload.text("spec.template.spec.affinity.podAntiAffinity"))
                    .contains("component, operator=In, values=[master, secondary]"));
  }

  @Test
  void openShiftAssignsTheUser() throws IOException {
    assertThat(securityContexts(objects("openShift: true")))
        .hasSize(2)
        .allSatisfy(
            context ->
                assertThat(context)
                    .containsOnlyKeys("runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"));
  }

  @Test
  void aGatewayDoesNotCutLiveReads() throws IOException {
    String values = "{security: {allowAnonymous: true}, httpRoute: {parentRefs: [{name: g}]%s}}";

    assertThat(Chart.one(objects(values.formatted("")), "HTTPRoute", "replog").text("spec.rules"))
        .contains("timeouts={request=0s}");
    assertThat(
            Chart.one(objects(values.formatted(", timeout: ''")), "HTTPRoute", "replog")
                .text("spec.rules"))
        .doesNotContain("timeouts");
  }

  @Test
  void withTlsTheMastersMayKeepTheAuthorityInAConfigMap() {
    assertThat(Chart.one(Chart.objects(Chart.PRODUCTION), "Role", "replog-master").text("rules"))
        .contains("resourceNames=[replog-cluster, replog-trust]");
  }

  @Test
  void aDrillRestoresWithoutWritingToTheArchive() throws IOException {
    String jobs =
        "{archive: {verify: {schedule: '@daily'}}, compaction: {enabled: true}, erase: {schedule:"
            + " '@daily', giveUpHistory: true}}";
    String text =
        Chart.helm()
            .template()
            .withName("drill")
            .withValuesFile(Chart.PRODUCTION)
            .withValuesFile(ChartTest.ARCHIVE)
            .withValuesFile(Files.writeString(directory.resolve("jobs.yaml"), jobs))
            .withValuesFile(Chart.HOME.resolve("values-drill.yaml"))
            .call();

    assertThat(text)
        .contains("- restore", "s3://logs/orders", "AWS_ENDPOINT_URL_S3")
        .doesNotContain("CronJob", "--to-sequence", "--era");
    assertThat(Chart.parsed(text))
        .filteredOn(object -> object.has("spec.template"))
        .isNotEmpty()
        .allSatisfy(
            workload ->
                assertThat(ChartTest.env(workload))
                    .containsEntry("REPLOG_ARCHIVE_URL", "s3://logs/orders")
                    .containsEntry("REPLOG_ARCHIVE_READ_ONLY", "true"));
    assertThat(Chart.parsed(text))
        .allSatisfy(object -> assertThat(object.name()).startsWith("drill-"));
  }
}
