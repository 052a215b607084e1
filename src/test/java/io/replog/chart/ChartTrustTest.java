package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the chart mounts and uses Secrets for tokens, certificates and keys. */
@Tag("slow")
class ChartTrustTest {
  private static final Map<String, String> BOTH =
      Map.of(
          "auth.existingSecret", "replog-auth",
          "tls.existingSecret", "replog-tls",
          "metrics.serviceMonitor.enabled", "true");

  private static List<Manifest> pods(List<Manifest> objects) {
    return objects.stream().flatMap(object -> object.podSpecs().stream()).toList();
  }

  private static Map<String, String> environment(Manifest pod) {
    return pod.parts("containers").getFirst().parts("env").stream()
        .filter(variable -> variable.has("value"))
        .collect(Collectors.toMap(v -> v.text("name"), v -> v.text("value")));
  }

  @Test
  void everyNodeGetsTheFilesFromMountsThatFollowChanges() {
    assertThat(pods(Chart.objects(BOTH)))
        .hasSize(2)
        .allSatisfy(
            pod -> {
              Map<String, String> environment = environment(pod);
              assertThat(environment)
                  .containsEntry("REPLOG_AUTH_TOKENS_FILE", "/etc/replog/auth/tokens")
                  .doesNotContainKey("REPLOG_CLUSTER_SECRET_FILE")
                  .containsEntry("REPLOG_TLS_CERTIFICATE_FILE", "/etc/replog/tls/tls.crt")
                  .containsEntry("REPLOG_TLS_KEY_FILE", "/etc/replog/tls/tls.key")
                  .containsEntry("REPLOG_TLS_CA_FILE", "/etc/replog/tls/ca.crt")
                  .containsEntry("REPLOG_TOKEN_FILE", "/etc/replog/auth/client-token")
                  // the certificate contains the Services' names, but perhaps not 127.0.0.1
                  .containsEntry("REPLOG_URL", "https://replog-read:8080");
              assertThat(pod.parts("hostAliases").getFirst().fields())
                  .isEqualTo(Map.of("ip", "127.0.0.1", "hostnames", List.of("replog-read")));
              if (pod.text("containers")
                  .contains("args=[master]")) { // derives https from its certificate
                assertThat(environment)
                    .containsEntry("REPLOG_ADVERTISED_HOST", "$(POD_IP)")
                    .doesNotContainKeys("REPLOG_ADVERTISE", "REPLOG_TLS_REQUIRED");
              } else {
                assertThat(environment.get("REPLOG_ADVERTISE")).startsWith("https://");
              }
              assertThat(pod.parts("containers").getFirst().parts("volumeMounts"))
                  .filteredOn(mount -> mount.text("mountPath").startsWith("/etc/replog/"))
                  .hasSize(2)
                  .allSatisfy(
                      mount -> {
                        assertThat(mount.text("readOnly")).isEqualTo("true");
                        assertThat(mount.has("subPath"))
                            .as("a mount with subPath never changes")
                            .isFalse();
                      });
              assertThat(pod.parts("volumes"))
                  .extracting(volume -> volume.text("secret.secretName"))
                  .contains("replog-auth", "replog-tls");
            });
  }

  @Test
  void theNotesUseASchemeNameAndTokenThatTheNodesAccept() {
    String token = "-H @<(echo \"Authorization: Bearer $TOKEN\") "; // not in the list of processes
    assertThat(Chart.notes(Map.of())).contains("  curl http://localhost:8080/messages\n");
    assertThat(Chart.notes(Map.of("security.enabled", "true")))
        .contains("  curl --cacert ca.pem " + token + "https://localhost:8080/messages\n");
    assertThat(Chart.notes(BOTH))
        .contains(
            "  curl --cacert ca.pem --connect-to ::localhost:8080 "
                + token
                + "https://replog:8080/messages\n");
    assertThat(Chart.notes(Map.of("tls.existingSecret", "replog-tls")))
        .contains("::localhost:8080 -H 'Host: localhost' https://replog:8080/messages\n");
  }

  @Test
  void probesUseTlsWithoutAToken() {
    for (Manifest pod : pods(Chart.objects(BOTH))) {
      Manifest container = pod.parts("containers").getFirst();
      for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
        assertThat(container.text(probe + ".httpGet.scheme")).isEqualTo("HTTPS");
        assertThat(container.text(probe + ".httpGet.path")).startsWith("/health/");
        assertThat(container.has(probe + ".httpGet.httpHeaders")).isFalse();
      }
    }
  }

  @Test
  void prometheusSendsATokenUnlessMetricsAreOpen() {
    Manifest endpoint = scrapedEndpoint(BOTH);
    assertThat(endpoint.text("scheme")).isEqualTo("https");
    assertThat(endpoint.text("authorization.credentials.name")).isEqualTo("replog-auth");

    Map<String, String> open = new HashMap<>(BOTH);
    open.put("auth.openMetrics", "true");
    assertThat(scrapedEndpoint(open).has("authorization")).isFalse();
  }

  @Test
  void podsMayStartWithoutTheirEarlierTokensOnlyIfAnonymousClientsAreAllowed() {
    String variable = "REPLOG_AUTH_ALLOW_ANONYMOUS";
    assertThat(pods(Chart.objects(Map.of("security.allowAnonymous", "true"))))
        .allSatisfy(pod -> assertThat(environment(pod)).containsEntry(variable, "true"));
    assertThat(pods(Chart.objects(Map.of())))
        .allSatisfy(pod -> assertThat(environment(pod)).doesNotContainKey(variable));
  }

  private static Manifest scrapedEndpoint(Map<String, String> values) {
    return Chart.one(Chart.objects(values), "ServiceMonitor", "replog")
        .parts("spec.endpoints")
        .getFirst();
  }

  @Test
  void byDefaultNodesAuthenticateEachOtherAndOtherPodsSendTokensOverPlainHttp() {
    List<Manifest> objects = Chart.objects(Map.of());
    Manifest secret = Chart.one(objects, "Secret", "replog-security");
    assertThat(secret.text("stringData.cluster-secret")).hasSizeGreaterThanOrEqualTo(32);
    assertThat(pods(objects))
        .hasSize(2)
        .allSatisfy(
            pod -> {
              assertThat(environment(pod))
                  .containsEntry("REPLOG_CLUSTER_SECRET_FILE", "/etc/replog/auth/cluster-secret")
                  .containsEntry("REPLOG_TLS_REQUIRED", "false")
                  .containsEntry("REPLOG_URL", "http://127.0.0.1:8080")
                  .containsEntry("REPLOG_AUTH_TOKENS_FILE", "/etc/replog/auth/tokens")
                  .containsEntry("REPLOG_AUTH_OPEN_LOOPBACK", "true")
                  .containsEntry("REPLOG_AUTH_KUBERNETES_SECRET", "replog-security")
                  .containsEntry("REPLOG_TOKEN_FILE", "/etc/replog/auth/client-token");
              assertThat(pod.parts("containers").getFirst().has("livenessProbe.httpGet.scheme"))
                  .isFalse();
            });
  }

  @ParameterizedTest
  @CsvSource({
    "master.sidecars, , true, false",
    "secondaries.sidecars, , false, true",
    "master.initContainers, Always, true, false",
    "secondaries.initContainers, Always, false, true",
    "master.initContainers, , false, false"
  })
  void onlyAPodWithASidecarRequiresATokenFromLoopback(
      String list, String restartPolicy, boolean ofMaster, boolean ofSecondary) {
    var values = new HashMap<>(Map.of(list + "[0].name", "proxy", list + "[0].image", "proxy"));
    if (restartPolicy != null) {
      values.put(list + "[0].restartPolicy", restartPolicy);
    }
    assertThat(pods(Chart.objects(values)))
        .map(pod -> "true".equals(environment(pod).get("REPLOG_AUTH_SHARED_LOOPBACK")))
        .containsExactly(ofMaster, ofSecondary);
    assertThat(Chart.notes(values).contains("Bearer $TOKEN\") http://localhost:8080/messages"))
        .isEqualTo(ofMaster);

    values.put("security.podTokens", "false");
    assertThat(Chart.text(values)).doesNotContain("LOOPBACK");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withTheUsersSecretEveryRenderingIsTheSameAndKeepsTheMode(boolean isStrict) {
    var values = Map.of("auth.createSecret", false, "security.enabled", isStrict);
    assertThat(Chart.text(values)).isEqualTo(Chart.text(values));
    assertThat(Chart.objects(values))
        .map(Manifest::fields)
        .isEqualTo(
            Chart.objects(Map.of("security.enabled", isStrict)).stream()
                .filter(object -> !object.kind().equals("Secret"))
                .map(Manifest::fields)
                .toList());
  }

  @Test
  void theDefaultTokensNeitherOpenTheNetworkPolicyNorAllowExposure() {
    assertThat(Chart.text(Map.of())).doesNotContain("replog.io/tokens", "master-with-tokens");
    assertThatThrownBy(() -> Chart.text(Map.of("service.type", "NodePort")))
        .hasMessageContaining("Set security.enabled=true");
  }

  @ParameterizedTest
  @CsvSource({
    "security.podTokens, false",
    "security.allowAnonymous, true",
    "security.nodes, false"
  })
  void theseValuesNeedNoToken(String name, String value) {
    assertThat(Chart.text(Map.of(name, value, "metrics.serviceMonitor.enabled", true)))
        .doesNotContain("TOKENS_FILE", "TOKEN_FILE", "OPEN_LOOPBACK", "authorization:");
  }

  @Test
  void tokensThatTheUserHasAskedForExemptNobody() {
    for (Map<String, String> values :
        List.of(
            Map.of("security.enabled", "true"),
            Map.of("auth.existingSecret", "mine"),
            Map.of("extraEnv[0].name", "REPLOG_AUTH_TOKENS_FILE", "extraEnv[0].value", "/mine"))) {
      assertThat(Chart.text(values)).contains("TOKENS_FILE").doesNotContain("OPEN_LOOPBACK");
    }
  }

  @Test
  void byDefaultPrometheusAndTheErasureGetATokenButNoAuthority() {
    Manifest endpoint = scrapedEndpoint(Map.of("metrics.serviceMonitor.enabled", "true"));
    assertThat(endpoint.text("authorization.credentials.key")).isEqualTo("metrics-token");
    assertThat(endpoint.has("scheme")).isFalse();

    var objects = Chart.objects(Map.of("compaction.enabled", true, "erase.schedule", "@daily"));
    Manifest pod =
        Chart.one(objects, "CronJob", "replog-erase").part("spec.jobTemplate.spec.template.spec");
    assertThat(environment(pod))
        .isEqualTo(Map.of("REPLOG_TOKEN_FILE", "/etc/replog/auth/client-token"));
    assertThat(pod.text("volumes")).contains("key=client-token").doesNotContain("ca.crt");
  }

  @Test
  void oneValueEnablesTokensAndTlsForClients() {
    List<Manifest> objects = Chart.objects(Map.of("security.enabled", "true"));
    Manifest secret = Chart.one(objects, "Secret", "replog-security");
    assertThat(secret.text("stringData.tokens"))
        .isEqualTo(
            "admin operate %s\nmetrics metrics %s\nwriter append %s\nreader read %s\n"
                .formatted(
                    secret.text("stringData.client-token"),
                    secret.text("stringData.metrics-token"),
                    secret.text("stringData.append-token"),
                    secret.text("stringData.read-token")));
    assertThat(pods(objects))
        .hasSize(2)
        .allSatisfy(
            pod ->
                assertThat(environment(pod))
                    .containsEntry("REPLOG_AUTH_TOKENS_FILE", "/etc/replog/auth/tokens")
                    .containsEntry("REPLOG_TLS_REQUIRED", "true")
                    .containsEntry("REPLOG_URL", "https://127.0.0.1:8080")
                    .hasEntrySatisfying(
                        "REPLOG_TLS_NAMES",
                        names -> assertThat(names).contains("replog-read.$(POD_NAMESPACE).svc,")));
  }

  @Test
  void everyNodeGetsTheSecretOfSignedTokensOnlyIfTheValueNamesOne() {
    var values = Map.of("security.enabled", "true", "auth.jwtSecret", "of-the-app");
    assertThat(pods(Chart.objects(values)))
        .hasSize(2)
        .allSatisfy(
            pod ->
                assertThat(environment(pod))
                    .containsEntry("REPLOG_AUTH_JWT_SECRET_FILE", "/etc/replog/jwt/jwt-secret"));
    assertThat(Chart.text(values))
        .contains("secretName: \"of-the-app\"", "mountPath: /etc/replog/jwt");
    assertThat(Chart.text(Map.of("security.enabled", "true"))).doesNotContain("JWT", "jwt-secret");
    assertThatThrownBy(() -> Chart.text(Map.of("auth.jwtSecret", "of-the-app")))
        .hasMessageContaining("auth.jwtSecret requires security.enabled");
  }

  @Test
  void withoutNodeSecurityTheChartSetsNoTlsTokensOrSecrets() {
    assertThat(Chart.text(Map.of("security.nodes", "false")))
        .doesNotContain("/etc/replog", "https://", "HTTPS", "REPLOG_AUTH", "REPLOG_TLS", "Secret");
  }

  @Test
  void aConfiguredHostNameIsAllowedInAdditionToTheServicesNames() {
    assertThat(pods(Chart.objects(Map.of("http.hosts[0]", "log.example"))))
        .hasSize(2)
        .allSatisfy(
            pod ->
                assertThat(environment(pod).get("REPLOG_HTTP_HOSTS").split(","))
                    .containsExactly(
                        "log.example",
                        "replog",
                        "replog.$(POD_NAMESPACE).svc",
                        "replog.$(POD_NAMESPACE).svc.cluster.local",
                        "replog-read",
                        "replog-read.$(POD_NAMESPACE).svc",
                        "replog-read.$(POD_NAMESPACE).svc.cluster.local"));
    assertThat(Chart.text(Map.of())).doesNotContain("REPLOG_HTTP_HOSTS");
  }

  @Test
  void everyPodMountsOnlyItsOwnSigningKey() {
    assertThat(
            pods(
                Chart.objects(
                    Map.of(
                        "evidence.existingSecret", "replog-keys",
                        "evidence.ringConfigMap", "replog-ring"))))
        .hasSize(2)
        .allSatisfy(
            pod -> {
              assertThat(environment(pod))
                  .containsEntry("REPLOG_EVIDENCE_RING", "/etc/replog/evidence/ring")
                  .containsEntry("REPLOG_EVIDENCE_KEY_FILE", "/etc/replog/evidence/node.key");
              List<Manifest> mounts = pod.parts("containers").getFirst().parts("volumeMounts");
              assertThat(mounts)
                  .filteredOn(mount -> mount.text("name").equals("evidence-keys"))
                  .singleElement()
                  .satisfies(
                      mount -> {
                        assertThat(mount.text("subPathExpr")).isEqualTo("$(REPLOG_ID).key");
                        assertThat(mount.text("readOnly")).isEqualTo("true");
                      });
              assertThat(mounts)
                  .filteredOn(mount -> mount.text("name").equals("evidence-ring"))
                  .singleElement()
                  .satisfies(mount -> assertThat(mount.text("readOnly")).isEqualTo("true"));
              assertThat(pod.parts("volumes"))
                  .filteredOn(volume -> volume.text("name").equals("evidence-keys"))
                  .extracting(volume -> volume.text("secret.secretName"))
                  .containsExactly("replog-keys");
            });
  }

  @Test
  void theChartCreatesNoSecretsIfTheUserNamesOwnOnes() {
    assertThat(Chart.objects(BOTH)).noneMatch(object -> object.kind().equals("Secret"));
    assertThat(Chart.one(Chart.objects(BOTH), "Role", "replog-master").parts("rules"))
        .noneMatch(rule -> rule.text("resources").contains("secrets"));
  }

  @Test
  void prometheusTrustsOnlyTheAuthorityOfTheNodes() {
    var values =
        Map.of(
            "tls.existingSecret",
            "node",
            "tls.caSecret",
            "issuer",
            "security.enabled",
            "true",
            "metrics.serviceMonitor.enabled",
            "true");
    assertThat(scrapedEndpoint(values).text("tlsConfig.ca.secret.name")).isEqualTo("issuer");
  }

  @Test
  void aSecretOfItsOwnReplacesTheRootInTheSecretOfTheCertificate() {
    assertThat(pods(Chart.objects(Map.of("tls.existingSecret", "node", "tls.caSecret", "issuer"))))
        .hasSize(2)
        .allSatisfy(
            pod -> {
              assertThat(environment(pod))
                  .containsEntry("REPLOG_TLS_CA_FILE", "/etc/replog/ca/ca.crt");
              assertThat(pod.parts("containers").getFirst().parts("volumeMounts"))
                  .filteredOn(mount -> mount.text("mountPath").equals("/etc/replog/ca"))
                  .extracting(mount -> mount.text("name"))
                  .containsExactly("tls-ca");
              assertThat(pod.parts("volumes"))
                  .filteredOn(volume -> volume.text("name").equals("tls-ca"))
                  .extracting(volume -> volume.text("secret.secretName"))
                  .containsExactly("issuer");
            });
  }
}
