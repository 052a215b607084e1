package io.replog.config;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.WriteConcern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class SettingsTest {
  private static final Map<String, String> NOTHING = Map.of();

  private static Settings settings(
      NodeKind kind,
      Map<Property<?>, String> options,
      Map<String, String> system,
      Map<String, String> environment) {
    return new Settings(kind, options, system, environment, () -> "this-host");
  }

  private static NodeSettings master(Map<String, String> environment) {
    return settings(NodeKind.MASTER, Map.of(), NOTHING, environment).node();
  }

  private static NodeSettings secondary(Map<String, String> environment) {
    return settings(NodeKind.SECONDARY, Map.of(), NOTHING, environment).node();
  }

  @Test
  void unsetPropertiesHaveTheirDefaults() {
    NodeSettings node = master(NOTHING);
    assertThat(node.id()).isNull();
    assertThat(node.defaultId()).isEqualTo("master-0");
    assertThat(node.data()).isEqualTo(Path.of("replog-data", "master-0"));
    assertThat(node.host()).isEqualTo("127.0.0.1");
    assertThat(node.port()).isEqualTo(8080);
    assertThat(node.advertise()).isEqualTo(URI.create("http://127.0.0.1:8080"));
    assertThat(node.secondaries()).isNull();
    assertThat(node.join()).isFalse();
    assertThat(node.newCluster()).isFalse();
    assertThat(node.delay()).isZero();
    assertThat(node.faultsEnabled()).isFalse();
    assertThat(node.segmentBytes()).isEqualTo(64L << 20);
    assertThat(node.appends())
        .isEqualTo(
            new NodeSettings.Appends(
                new WriteConcern.All(),
                true,
                true,
                50_000,
                16L << 20,
                DeduplicationMode.KEY,
                100_000,
                256L << 20,
                Duration.ofHours(24)));
    assertThat(node.detection())
        .isEqualTo(
            new NodeSettings.Detection(
                Duration.ofMillis(250),
                Duration.ofSeconds(1),
                Duration.ofSeconds(3),
                Duration.ofMillis(800),
                true));
    assertThat(node.replication())
        .isEqualTo(
            new NodeSettings.Replication(
                16L << 20, Duration.ofMillis(50), Duration.ofSeconds(2), Duration.ofSeconds(5)));
  }

  @Test
  void moreConnectionsDoNotRaiseTheDefaultOfStreams() {
    assertThat(master(Map.of("REPLOG_LIMITS_CONNECTIONS", "500000")).limits().streams())
        .isEqualTo(master(NOTHING).limits().streams());
  }

  @Test
  void defaultIdOfASecondaryIsItsAdvertisedAddress() {
    assertThat(secondary(NOTHING).defaultId()).isEqualTo("127.0.0.1-8081");
    assertThat(secondary(Map.of("SECONDARY_HOST", "s1", "SECONDARY_PORT", "9001")))
        .satisfies(
            node -> {
              assertThat(node.defaultId()).isEqualTo("s1-9001");
              assertThat(node.port()).isEqualTo(9001);
              assertThat(node.advertise()).isEqualTo(URI.create("http://s1:9001"));
            });
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 127.0.0.1",
    "localhost, localhost",
    "127.0.0.2, 127.0.0.2",
    "192.0.2.7, 192.0.2.7",
    "node.example, node.example",
    "::1, [::1]",
    "2001:db8::7, [2001:db8::7]",
    "0.0.0.0, this-host",
    "::, this-host",
    "0:0::0, this-host",
  })
  void aNodeAdvertisesTheAddressToWhichItBinds(String host, String advertised) {
    assertThat(secondary(Map.of("REPLOG_HOST", host)).advertise())
        .isEqualTo(URI.create("http://" + advertised + ":8081"));
  }

  /** Every environment variable of every property. */
  static Stream<List<Object>> everyVariable() {
    List<List<Object>> all = new ArrayList<>();
    for (Property<?> property : Property.all()) {
      for (String name : property.variables()) {
        all.add(List.of(property, name));
      }
      for (Property.Variable<?> variable : property.otherVariables()) {
        all.add(List.of(property, variable.name()));
      }
    }
    return all.stream();
  }

  private static final Map<String, String> EXAMPLES =
      Map.ofEntries(
          Map.entry("replog.http.origins", "https://app.example"),
          Map.entry("replog.host", "10.0.0.1"),
          Map.entry("replog.data", "somewhere"),
          Map.entry("replog.id", "node-7"),
          Map.entry("replog.advertise", "http://a:1"),
          Map.entry("replog.advertised-host", "a"),
          Map.entry("replog.secondaries", "http://a:1,http://b:2"),
          Map.entry("replog.join", "true"),
          Map.entry("replog.new-cluster", "true"),
          Map.entry("replog.master", "http://m:1"),
          Map.entry("replog.url", "http://m:1"),
          Map.entry("replog.write-concern.default", "majority"),
          Map.entry("replog.write-concern.journal", "false"),
          Map.entry("replog.quorum-append.enabled", "false"),
          Map.entry("replog.deduplication", "content"),
          Map.entry("replog.log.format", "json"),
          Map.entry("replog.log.level", "DEBUG"),
          Map.entry("replog.log.appends", "off"),
          Map.entry("replog.tracing.endpoint", "http://c:4318"),
          Map.entry("replog.streams.enabled", "false"),
          Map.entry("replog.compaction.enabled", "true"),
          Map.entry("replog.streams.memory", "3MiB"),
          Map.entry("replog.streams.producer-age", "10m"),
          Map.entry("replog.faults.enabled", "true"),
          Map.entry("replog.handover.when-slow", "false"),
          Map.entry("replog.cluster.shared-data", "true"),
          Map.entry("replog.in-flight-limit", "3MiB"),
          Map.entry("replog.max-token-bytes-per-second", "3MiB"),
          Map.entry("replog.segment-size", "3MiB"),
          Map.entry("replog.retention.bytes", "3MiB"),
          Map.entry("replog.retention.age", "1h"),
          Map.entry("replog.retention.absent-after", "never"),
          Map.entry("replog.archive.url", "s3://bucket/prefix"),
          Map.entry("replog.cluster.delays", "0,500"),
          Map.entry("replog.kubernetes.enabled", "true"),
          Map.entry("replog.kubernetes.ephemeral-disk", "true"),
          Map.entry("replog.kubernetes.exit-zero", "true"),
          Map.entry("replog.kubernetes.api", "http://a:1"),
          Map.entry("replog.auth.open-metrics", "true"),
          Map.entry("replog.auth.open-loopback", "true"),
          Map.entry("replog.auth.shared-loopback", "true"),
          Map.entry("replog.auth.allow-anonymous", "true"),
          Map.entry("replog.archive.read-only", "true"),
          Map.entry("replog.tls.required", "false"),
          Map.entry("replog.deduplication-window.bytes", "3MiB"),
          Map.entry("replog.deduplication-window.age", "1h"));

  @ParameterizedTest
  @MethodSource("everyVariable")
  void everyVariableSetsItsProperty(List<Object> propertyAndName) {
    Property<?> property = (Property<?>) propertyAndName.get(0);
    String name = (String) propertyAndName.get(1);
    String text =
        EXAMPLES.getOrDefault(property.name(), property.type().read("7").isPresent() ? "7" : "77");
    NodeKind kind =
        property.otherVariables().stream()
            .filter(variable -> variable.name().equals(name) && variable.only() != null)
            .findFirst()
            .map(Property.Variable::only)
            .orElse(NodeKind.MASTER);
    Settings settings = settings(kind, Map.of(), NOTHING, Map.of(name, text));
    Settings defaults = settings(kind, Map.of(), NOTHING, NOTHING);
    assertThat(settings.find(property)).isPresent();
    assertThat(settings.find(property).equals(defaults.find(property))).isFalse();

    // a system property overrides the variable, even if the variable is invalid
    Settings overridden =
        settings(kind, Map.of(), Map.of(property.name(), text), Map.of(name, "nonsense, , !"));
    assertThat(overridden.find(property)).isPresent();
  }

  /** Returns the value of each property that is set or has a default, as text under its name. */
  private static Map<String, String> effective(Settings settings) {
    Map<String, String> texts = new HashMap<>();
    for (Property<?> property : Property.all()) {
      settings.find(property).ifPresent(value -> texts.put(property.name(), text(value)));
    }
    return texts;
  }

  private static String text(Object value) {
    return switch (value) {
      case Duration duration -> SettingType.text(duration);
      case List<?> list -> list.stream().map(SettingsTest::itemText).collect(joining(","));
      default -> value.toString();
    };
  }

  private static String itemText(Object item) {
    return item instanceof Duration delay ? Long.toString(delay.toMillis()) : item.toString();
  }

  @Test
  void effectiveValuesAreInTheFormThatThePropertyAccepts() {
    Map<String, String> environment =
        Map.of("REPLICATION_DELAY", "0.5", "SECONDARIES", "a:1,b:2", "SECONDARY_DELAYS", "0,1000");
    Map<String, String> effective =
        effective(settings(NodeKind.MASTER, Map.of(), NOTHING, environment));
    assertThat(effective)
        .containsEntry("replog.delay", "500ms")
        .containsEntry("replog.secondaries", "http://a:1,http://b:2")
        .containsEntry("replog.cluster.delays", "0,1000")
        .containsEntry("replog.write-concern.default", "all")
        .containsEntry("replog.deduplication", "key");
    assertThat(effective(settings(NodeKind.MASTER, Map.of(), effective, NOTHING)))
        .isEqualTo(effective);
  }

  @Test
  void optionsOverrideSystemPropertiesOverrideVariables() {
    Map<String, String> environment = new HashMap<>();
    environment.put("PORT", "1");
    assertThat(master(environment).port()).isEqualTo(1);
    environment.put("SECONDARY_PORT", "2");
    assertThat(master(environment).port()).isEqualTo(1);
    environment.put("MASTER_PORT", "3");
    assertThat(master(environment).port()).isEqualTo(3);
    assertThat(secondary(environment).port()).isEqualTo(2);
    environment.put("REPLOG_PORT", "4");
    assertThat(master(environment).port()).isEqualTo(4);
    Map<String, String> system = Map.of("replog.port", "5");
    assertThat(settings(NodeKind.MASTER, Map.of(), system, environment).node().port()).isEqualTo(5);
    assertThat(
            settings(NodeKind.MASTER, Map.of(Property.PORT, "6"), system, environment)
                .node()
                .port())
        .isEqualTo(6);
  }

  @Test
  void eachDelayVariableHasItsOwnUnit() {
    assertThat(secondary(Map.of("REPLICATION_DELAY", "0.5")).delay())
        .isEqualTo(Duration.ofMillis(500));
    assertThat(secondary(Map.of("REPLICATION_DELAY", "0.5", "DELAY_MS", "20")).delay())
        .isEqualTo(Duration.ofMillis(20));
    assertThat(secondary(Map.of("DELAY_MS", "20", "REPLOG_DELAY", "1s")).delay())
        .isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void anEmptyVariableCountsAsNotSet() {
    assertThat(master(Map.of("REPLOG_PORT", "", "PORT", " ")).port()).isEqualTo(8080);
  }

  @Test
  void bothSpellingsOfACompoundNameWork() {
    assertThat(master(Map.of("REPLOG_WRITECONCERN_DEFAULT", "2")).appends().writeConcern())
        .isEqualTo(new WriteConcern.Copies(2));
    assertThat(
            settings(NodeKind.MASTER, Map.of(), Map.of("replog.writeConcern.default", "1"), NOTHING)
                .node()
                .appends()
                .writeConcern())
        .isEqualTo(new WriteConcern.Copies(1));
  }

  @Test
  void secondariesMayOmitTheScheme() {
    assertThat(master(Map.of("SECONDARIES", "s1:8081, http://s2:8082/")).secondaries())
        .containsExactly(URI.create("http://s1:8081"), URI.create("http://s2:8082"));
  }

  @ParameterizedTest
  @CsvSource({
    "PORT, tcp://10.0.0.1:80, a whole number from 1 to 65535",
    "MASTER_PORT, 0, a whole number from 1 to 65535",
    "DELAY_MS, 1.5, whole milliseconds",
    "REPLICATION_DELAY, soon, seconds",
    "SECONDARIES, 'a,b', 'different URLs separated by commas, such as http://localhost:8081'",
    "SECONDARIES, 'http://a:1,,', different URLs",
    "SECONDARIES, 'http://a:1,a:1', different URLs",
    "SECONDARIES, http://a:1/b, without a path",
    "REPLOG_ADVERTISE, http://a:1/b, without a path",
    "REPLOG_TRACING_ENDPOINT, http://a:1/b?c, 'without user, query or fragment'",
    "SERVER_ID, 'a b', letters",
    "REPLOG_HEARTBEAT, often, a duration",
    "REPLOG_HEARTBEAT, 1ms, from 10ms",
    "REPLOG_FAULTS_ENABLED, yes, true or false",
    "REPLOG_WRITE_CONCERN_DEFAULT, 0, 'a number from 1 to 1000, majority or all'",
    "REPLOG_DEDUPLICATION, both, key or content",
    "REPLOG_SEGMENT_SIZE, 64MB, a size such as",
    "REPLOG_HTTP_HOSTS, 'a,http://b', host names or IP addresses separated by commas",
  })
  void theErrorNamesTheVariableAndTheAllowedValues(String variable, String value, String allowed) {
    assertThatThrownBy(() -> master(Map.of(variable, value)))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageStartingWith(variable + " is '" + value + "'; it must be ")
        .hasMessageContaining(allowed)
        .message()
        .doesNotContain("\n");
  }

  @ParameterizedTest
  @CsvSource({
    "c:4318, http://c:4318",
    "https://c/, https://c",
    "https://c/api/a%20b/, https://c/api/a%20b",
    "c:4318/v1/traces, http://c:4318/v1/traces"
  })
  void theCollectorsUrlKeepsItsPath(String given, URI expected) {
    assertThat(master(Map.of("REPLOG_TRACING_ENDPOINT", given)).diagnostics().tracingEndpoint())
        .isEqualTo(expected);
  }

  @Test
  void theCollectorGetsTheHeadersOfOpenTelemetrysVariables() {
    Map<String, String> variables = new HashMap<>(Map.of("REPLOG_TRACING_ENDPOINT", "c:4318"));
    variables.put("OTEL_EXPORTER_OTLP_HEADERS", "Authorization=Basic%20s3cret+/== , org = a%2Cb,");
    assertThat(master(variables).diagnostics().tracingHeaders().byName())
        .isEqualTo(Map.of("Authorization", "Basic s3cret+/==", "org", "a,b"));
    assertThat(master(variables).toString()).doesNotContain("s3cret");

    variables.put("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "only=this");
    assertThat(master(variables).diagnostics().tracingHeaders().byName())
        .isEqualTo(Map.of("only", "this"));
  }

  @ParameterizedTest
  @CsvSource({
    "s3cret, has no '='",
    "Authorization: Basic s3cret==, has a name",
    "=s3cret, has a name",
    "Host=s3cret, has a name",
    "key=s3cret%, has a value",
    "key=s3cret%0D%0Aother: 1, has a value"
  })
  void aMalformedHeaderStopsOnlyANodeThatTracesAndIsNotQuoted(String item, String fault) {
    var variables = new HashMap<>(Map.of("OTEL_EXPORTER_OTLP_HEADERS", "a=s3cret," + item));
    assertThat(master(variables).diagnostics().tracingHeaders()).isEqualTo(TracingHeaders.NONE);

    variables.put("REPLOG_TRACING_ENDPOINT", "c:4318");
    assertThatThrownBy(() -> master(variables))
        .isInstanceOf(InvalidSettingException.class)
        .hasNoCause()
        .hasMessageStartingWith("item 2 of OTEL_EXPORTER_OTLP_HEADERS " + fault)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void theErrorNamesTheOption() {
    assertThatThrownBy(
            () -> settings(NodeKind.MASTER, Map.of(Property.PORT, "x"), NOTHING, NOTHING).node())
        .hasMessage("--port is 'x'; it must be a whole number from 1 to 65535");
  }

  @Test
  void onlyTheFirstMasterMayStartANewLog() {
    assertThat(master(Map.of("REPLOG_NEW_CLUSTER", "true")).newCluster()).isTrue();
    assertThat(master(Map.of("REPLOG_NEW_CLUSTER", "true", "REPLOG_ID", "master-0")).newCluster())
        .isTrue();
    assertThatThrownBy(() -> master(Map.of("REPLOG_NEW_CLUSTER", "true", "REPLOG_ID", "master-1")))
        .hasMessage(
            "REPLOG_NEW_CLUSTER is only valid for the master with the id master-0, which starts a"
                + " new log; the id is master-1");
  }

  @Test
  void theErrorHasOneLineEvenIfTheValueHasSeveral() {
    assertThatThrownBy(() -> master(Map.of("PORT", "1\n2\u001b[31m" + "x".repeat(500))))
        .message()
        .doesNotContain("\n")
        .doesNotContain("\u001b")
        .hasSizeLessThan(200);
  }

  @Test
  void contradictoryTimeoutsAreRejected() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_SUSPECTED", "3s")))
        .hasMessage("replog.unhealthy is 3s; it must be above REPLOG_SUSPECTED, which is 3s");
    assertThatThrownBy(() -> master(Map.of("REPLOG_HEARTBEAT", "2s")))
        .hasMessageContaining("must be above REPLOG_HEARTBEAT");
    assertThatThrownBy(() -> master(Map.of("REPLOG_RETRY_BASE", "3s")))
        .hasMessageContaining("must be not below REPLOG_RETRY_BASE");
  }

  @Test
  void misspelledNamesAreReported() {
    assertThat(
            settings(
                    NodeKind.MASTER,
                    Map.of(),
                    Map.of("replog.heartbeet", "1", "replog.heartbeat", "1s"),
                    Map.of("REPLOG_PROT", "1", "REPLOG_PORT", "1", "REPLOG_HEAP", "64m"))
                .unknown())
        .containsExactly("REPLOG_PROT", "replog.heartbeet");
  }

  @Test
  void aMisspelledSecuritySettingStopsTheStart() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_CLUSTER_SECURE", "true")))
        .hasMessageStartingWith("unknown security setting REPLOG_CLUSTER_SECURE");
    for (String name : List.of("REPLOG_CERTIFICATE_FILE", "REPLOG_KEY_FILE", "REPLOG_CA_FILE")) {
      assertThatThrownBy(() -> master(Map.of(name, "file"))).hasMessageContaining(name);
    }
    assertThatThrownBy(
            () -> master(Map.of("REPLOG_CLUSTER_SECRET_FILE", "s", "REPLOG_TOKEN_FILE", "t")))
        .hasMessageContaining("REPLOG_TOKEN_FILE is a setting of clients");
    assertThatThrownBy(() -> master(Map.of("REPLOG_AUTH_TOKEN_FILE", "tokens")))
        .hasMessageStartingWith("unknown security setting REPLOG_AUTH_TOKEN_FILE");
    assertThatThrownBy(() -> master(Map.of("replog.auth.tokens-file", "tokens")))
        .as("the name of the system property, in the environment")
        .hasMessageStartingWith("unknown security setting replog.auth.tokens-file");
    assertThat(
            settings(NodeKind.MASTER, Map.of(), NOTHING, Map.of("REPLOG_TOKEN_FILE", "t"))
                .warnings())
        .singleElement()
        .asString()
        .contains("this node requires no token");
  }

  @Test
  void anAgeOfProducersHasBoundsAndAShortOneGetsAWarning() {
    String name = "REPLOG_STREAMS_PRODUCER_AGE";
    for (String safe : List.of("never", "5m", "1h")) {
      assertThat(settings(NodeKind.MASTER, Map.of(), NOTHING, Map.of(name, safe)).warnings())
          .isEmpty();
    }
    assertThat(settings(NodeKind.MASTER, Map.of(), NOTHING, Map.of(name, "299s")).warnings())
        .singleElement()
        .asString()
        .contains("replog.streams.producer-age", "stored twice");
    for (String wrong : List.of("0", "999ms", "61m", "-1s", "600", "off")) {
      assertThatThrownBy(() -> master(Map.of(name, wrong))).hasMessageContainingAll(name, "never");
    }
  }

  /** An unset shell variable or a typing error must not open a node. */
  @Test
  void anEmptyOrMistypedSecurityVariableStopsTheStart() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_AUTH_TOKENS_FILE", "")))
        .hasMessageStartingWith("REPLOG_AUTH_TOKENS_FILE is empty");
    assertThatThrownBy(() -> master(Map.of("REPLOG_ATUH_TOKENS_FILE", "tokens")))
        .hasMessageStartingWith("unknown security setting REPLOG_ATUH_TOKENS_FILE");
  }

  @Test
  void signedTokensNeedATokensFile() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_AUTH_JWT_SECRET_FILE", "secret")))
        .hasMessageStartingWith("REPLOG_AUTH_JWT_SECRET_FILE requires replog.auth.tokens-file");
  }

  @Test
  void anOpenLoopbackNeedsATokensFile() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_AUTH_OPEN_LOOPBACK", "true")))
        .hasMessageStartingWith("REPLOG_AUTH_OPEN_LOOPBACK requires replog.auth.tokens-file");
  }

  @Test
  void requiredTlsNeedsACertificate() {
    assertThatThrownBy(() -> master(Map.of("REPLOG_TLS_REQUIRED", "true")))
        .hasMessageStartingWith("REPLOG_TLS_REQUIRED requires");
  }

  @Test
  void variablesOfKubernetesServicesAreNotSettings() {
    Settings settings =
        settings(
            NodeKind.MASTER,
            Map.of(),
            NOTHING,
            Map.of(
                "REPLOG_PORT", "tcp://10.0.0.1:8080",
                "REPLOG_PORT_8080_TCP_ADDR", "10.0.0.1",
                "REPLOG_SERVICE_HOST", "10.0.0.1",
                "REPLOG_SERVICE_PORT_HTTP", "8080",
                "MASTER_PORT", "tcp://10.0.0.2:80"));
    assertThat(settings.node().port()).isEqualTo(8080);
    assertThat(settings.unknown()).isEmpty();
  }

  @Test
  void aClusterHasADelayForEachSecondary() {
    Map<String, String> environment =
        Map.of("NUM_SECONDARIES", "3", "SECONDARY_DELAYS", "0,500", "DELAY_MS", "7");
    ClusterSettings cluster = settings(NodeKind.MASTER, Map.of(), NOTHING, environment).cluster();
    assertThat(cluster.delays())
        .containsExactly(Duration.ZERO, Duration.ofMillis(500), Duration.ofMillis(7));
    assertThat(cluster.faultsEnabled()).isTrue();
    assertThatThrownBy(
            () ->
                settings(
                        NodeKind.MASTER,
                        Map.of(Property.CLUSTER_SECONDARIES, "1"),
                        NOTHING,
                        environment)
                    .cluster())
        .hasMessageStartingWith("SECONDARY_DELAYS has 2 delays for 1 secondaries");
  }

  /** The image binds to all addresses, and a published port arrives beyond loopback. */
  @ParameterizedTest
  @CsvSource({"'', localhost", "log.example.org, log.example.org"})
  void theNodesOfAClusterWithoutTokensCheckTheHostAtEveryAddress(String given, String checked) {
    Map<String, String> environment = Map.of("REPLOG_HOST", "0.0.0.0", "REPLOG_HTTP_HOSTS", given);
    ClusterSettings cluster = settings(NodeKind.MASTER, Map.of(), NOTHING, environment).cluster();

    Map<String, String> ofNode = new HashMap<>(environment);
    cluster.ofEachNode().forEach((name, value) -> ofNode.put(name.variables().getFirst(), value));
    assertThat(master(ofNode).hosts()).containsExactly(checked);
  }

  @Test
  void theNodesOfAClusterWithTokensAcceptEveryHost() {
    Map<String, String> environment =
        Map.of(
            "REPLOG_HOST",
            "0.0.0.0",
            AccessProperty.TOKENS_FILE.variables().getFirst(),
            "tokens",
            "REPLOG_CLUSTER_SECRET_FILE",
            "secret");

    assertThat(settings(NodeKind.MASTER, Map.of(), NOTHING, environment).cluster().ofEachNode())
        .doesNotContainKey(AccessProperty.HOSTS);
  }

  @Test
  void aClusterNeedsAPortForEachNode() {
    assertThatThrownBy(
            () ->
                settings(NodeKind.MASTER, Map.of(Property.PORT, "65534"), NOTHING, NOTHING)
                    .cluster())
        .hasMessageStartingWith("--port is too high");
  }

  @ParameterizedTest
  @CsvSource({
    "250ms, PT0.25S",
    "1s, PT1S",
    "PT1S, PT1S",
    "250, PT0.25S",
    "1.5s, PT1.5S",
    "2m, PT2M",
    "1h, PT1H",
    "1d, PT24H",
    "0, PT0S"
  })
  void durationsAreParsed(String text, Duration expected) {
    assertThat(SettingType.duration(Duration.ZERO, Duration.ofDays(2)).read(text))
        .contains(expected);
  }

  @ParameterizedTest
  @CsvSource({"16MiB, 16777216", "4096, 4096", "1 KiB, 1024", "1GiB, 1073741824"})
  void sizesAreParsed(String text, long expected) {
    assertThat(SettingType.size("1", "1TiB").read(text)).contains(expected);
  }

  @Test
  void anOptionOverridesTheVariableOfATokensFile() {
    Map<Property<?>, String> options =
        Map.of(AccessProperty.TOKENS_FILE, "ours", AccessProperty.SECRET_FILE, "secret");
    Settings settings =
        settings(NodeKind.MASTER, options, NOTHING, Map.of("REPLOG_AUTH_TOKENS_FILE", "other"));

    assertThat(settings.node().trust().tokens()).hasFileName("ours");
  }

  @Test
  void theUrlOfCommandsNeitherRestrictsHostsNorStopsANode() {
    NodeSettings settings = master(Map.of("REPLOG_URL", "https://replog-read:8080,other:8080"));

    assertThat(settings.commandHosts()).containsExactly("replog-read", "other");
    assertThat(settings.hosts()).isEmpty();
    for (String invalid :
        List.of("no url", "http://", "/log", "tcp://10.0.0.1:8080", "http://a_b:1")) {
      assertThat(master(Map.of("REPLOG_URL", invalid)).commandHosts()).as(invalid).isEmpty();
    }
  }
}
