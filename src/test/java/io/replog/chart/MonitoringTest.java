package io.replog.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.observability.Meters;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that alerts and the Grafana dashboard use existing metrics, and that alerts link to the
 * documentation.
 */
class MonitoringTest {
  private static final Path VALUES = Chart.HOME.resolve("ci").resolve("monitoring-values.yaml");
  private static final Pattern METRIC = Pattern.compile("\\breplog_[a-z_]+");
  private static final Pattern LABEL = Pattern.compile("\\b([a-z_]+)=~?\"");
  private static final Pattern GROUPED = Pattern.compile("\\bby \\(([a-z_, ]+)\\)");

  /** The labels of Prometheus, of Kubernetes and of the JVM. */
  private static final Set<String> OTHER_LABELS =
      Set.of(
          "job",
          "le",
          "instance",
          "namespace",
          "pod",
          "container",
          "deployment",
          "statefulset",
          "persistentvolumeclaim",
          "phase",
          "area");

  private static final Set<String> METERS =
      constants().stream()
          .filter(name -> name.startsWith("replog."))
          .map(name -> name.replace('.', '_'))
          .collect(Collectors.toSet());
  private static final Set<String> LABELS =
      constants().stream().filter(name -> !name.startsWith("replog.")).collect(Collectors.toSet());

  private static List<String> constants() {
    return Arrays.stream(Meters.class.getDeclaredFields())
        .filter(field -> Modifier.isPublic(field.getModifiers()))
        .map(
            field -> {
              try {
                return (String) field.get(null);
              } catch (IllegalAccessException e) {
                throw new AssertionError(e);
              }
            })
        .toList();
  }

  private static List<Manifest> alerts() {
    Manifest rule = Chart.one(Chart.objects(VALUES), "PrometheusRule", "replog");
    return rule.parts("spec.groups").getFirst().parts("rules");
  }

  @Test
  void everyAlertUsesExistingMetrics() {
    assertThat(alerts())
        .hasSizeGreaterThan(10)
        .allSatisfy(alert -> assertKnown(alert.text("expr"), alert.text("alert")));
  }

  @Test
  void everyAlertLinksToASectionOfTheManual() throws IOException {
    assertThat(alerts())
        .allSatisfy(
            alert -> {
              String runbook = alert.text("annotations.runbook");
              String[] target = runbook.split("#", 2);
              assertThat(target[0]).matches("docs/(operate|use)/[a-z-]+\\.md");
              assertThat(headings(Path.of(target[0]))).contains(target[1]);
              assertThat(alert.has("annotations.runbook_url")).isFalse();
              assertThat(alert.text("annotations.summary")).isNotBlank();
              assertThat(alert.text("labels.severity")).isIn("critical", "warning");
            });
    String operations = Files.readString(Path.of("docs/operate/monitoring.md"), UTF_8);
    assertThat(alerts()).allSatisfy(alert -> assertThat(operations).contains(alert.text("alert")));
  }

  private static List<String> headings(Path page) throws IOException {
    return Files.readString(page, UTF_8)
        .lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT))
        .map(line -> line.replaceAll("[^a-z0-9 -]", "").replace(' ', '-'))
        .toList();
  }

  @Test
  void everyAlertHasItsNamespaceItsReleaseAndTheUrlOfItsRunbook() {
    Map<String, String> values =
        Map.of(
            "metrics.prometheusRule.enabled", "true",
            "metrics.prometheusRule.runbookBaseUrl", "https://git.example/replog/");
    Manifest rule = Chart.one(Chart.objects(values), "PrometheusRule", "replog");
    assertThat(rule.parts("spec.groups").getFirst().parts("rules"))
        .allSatisfy(
            alert -> {
              assertThat(alert.text("labels.namespace")).isEqualTo(Chart.NAMESPACE);
              assertThat(alert.text("labels.release")).isEqualTo("replog");
              assertThat(alert.text("annotations.runbook_url"))
                  .isEqualTo("https://git.example/replog/" + alert.text("annotations.runbook"));
            });
  }

  @ParameterizedTest
  @CsvSource({"500ms, 2m, 5m", "1m, 2m, 5m", "90s, 5m, 8m", "2m, 6m, 9m"})
  void theRangesOfRatesGrowWithTheScrapeInterval(String interval, String range, String wait) {
    Map<String, String> values =
        Map.of(
            "metrics.prometheusRule.enabled", "true", "metrics.serviceMonitor.interval", interval);
    Manifest rule = Chart.one(Chart.objects(values), "PrometheusRule", "replog");
    assertThat(rule.parts("spec.groups").getFirst().parts("rules"))
        .filteredOn(
            alert -> alert.text("alert").matches("Replog(Requests.*|LimitNear|AppendsRefused)"))
        .hasSize(4)
        .allSatisfy(
            alert -> {
              assertThat(alert.text("expr")).contains("[" + range + "]");
              assertThat(alert.text("for")).isEqualTo(wait);
            });
  }

  @Test
  void everyPanelUsesExistingMetrics() throws IOException {
    Manifest map = Chart.one(Chart.objects(VALUES), "ConfigMap", "replog-dashboard");
    String json = map.fields().get("data").toString();
    String file = Files.readString(Chart.HOME.resolve("files/grafana-dashboard.json"), UTF_8);
    assertThat(json).contains(file.lines().skip(1).findFirst().orElseThrow().strip());
    Manifest dashboard = Chart.parsed(file).getFirst(); // JSON is YAML
    assertThat(dashboard.parts("panels")).hasSizeGreaterThan(10);
    for (Manifest panel : dashboard.parts("panels")) {
      for (Manifest target : panel.parts("targets")) {
        assertKnown(target.text("expr"), panel.text("title"));
        assertThat(target.text("expr"))
            .as("every selector names the release, and machines without pods stay apart")
            .doesNotContainPattern(
                "\\{(?!namespace=\"\\$namespace\",pod=~\"\\(\\$\\{release})[a-z]+=")
            .doesNotContain("by (pod)");
      }
    }
  }

  @Test
  void theDefaultsRenderNoMonitoringObjects() {
    assertThat(Chart.objects(Map.of()))
        .noneMatch(object -> Set.of("PrometheusRule", "ConfigMap").contains(object.kind()));
  }

  @Test
  void aMistypedMetricIsDetected() {
    assertThat(isExported("replog_writable")).isTrue();
    assertThat(isExported("replog_append_seconds_bucket")).isTrue();
    assertThat(isExported("replog_writeable")).isFalse();
  }

  private static void assertKnown(String expression, String where) {
    METRIC
        .matcher(expression)
        .results()
        .forEach(
            found ->
                assertThat(isExported(found.group())).as("%s: %s", where, found.group()).isTrue());
    if (!expression.contains("replog_")) {
      return; // a metric of Kubernetes
    }
    LABEL
        .matcher(expression)
        .results()
        .map(found -> found.group(1))
        .filter(label -> !OTHER_LABELS.contains(label))
        .forEach(label -> assertThat(LABELS).as(where).contains(label));
    GROUPED
        .matcher(expression)
        .results()
        .flatMap(found -> Arrays.stream(found.group(1).split(", *", -1)))
        .filter(label -> !OTHER_LABELS.contains(label))
        .forEach(label -> assertThat(LABELS).as(where).contains(label));
  }

  /** Returns true if nodes export this metric, with the suffix of its type. */
  private static boolean isExported(String name) {
    return METERS.contains(name)
        || METERS.contains(name.replaceFirst("(_seconds)?(_total|_bucket|_count|_sum)?$", ""));
  }
}
