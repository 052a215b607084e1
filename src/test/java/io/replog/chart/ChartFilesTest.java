package io.replog.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.partitioningBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the files that are generated from the chart with the chart. {@code -Dchart.files=write}
 * writes them again.
 */
class ChartFilesTest {
  private static final Path INSTALL = Path.of("k8s", "install.yaml");
  private static final String COMMAND = "mvn -q -Dtest=ChartFilesTest -Dchart.files=write test";

  @Test
  void theReadmeListsEveryValue() throws IOException {
    Path readme = Chart.HOME.resolve("README.md");
    String values = Files.readString(Chart.HOME.resolve("values.yaml"), UTF_8);
    String now = Files.readString(readme, UTF_8);
    check(readme, ValuesTable.into(now, values));
  }

  @Test
  void theCommentsOfTheValuesWrapAt120Columns() throws IOException {
    assertThat(Files.readAllLines(Chart.HOME.resolve("values.yaml")))
        .filteredOn(line -> line.length() > 120)
        .isEmpty();
  }

  @Test
  void installYamlAndClaimYamlAreTheRenderedChart() throws IOException {
    String made = "# Made from helm/replog; write it again with:\n#   " + COMMAND + "\n";
    String rendered = Chart.text(Map.of()).replaceAll("(?m)[ \t]+$", "");
    Map<Boolean, String> parts =
        Stream.of(rendered.split("(?m)^(?=---$)"))
            .filter(part -> !part.contains("\nkind: Secret\n"))
            .collect(
                partitioningBy(
                    part -> part.contains("\nkind: PersistentVolumeClaim\n"), joining()));
    check(
        INSTALL,
        made
            + """
            # `kubectl delete -f k8s/install.yaml` keeps the log, because the claims are not in this file.
            # Secrets cannot be in a public file, so the pods wait for a Secret. These lines create it, and install:
            #
            """
            + installation().replaceAll("(?m)^(?=.)", "# ")
            + parts.get(false));
    check(
        INSTALL.resolveSibling("claim.yaml"),
        made
            + "# The disk of the master. Deleting this file deletes the master's log.\n"
            + parts.get(true));
  }

  /** Outside Kubernetes there are no pods and namespaces, and no metrics of Kubernetes. */
  @Test
  void alertsYamlHasTheAlertsOfTheChart() throws IOException {
    String rule =
        Stream.of(Chart.text(Map.of("metrics.prometheusRule.enabled", "true")).split("(?m)^---$"))
            .filter(part -> part.contains("\nkind: PrometheusRule\n"))
            .collect(joining());
    String alerts =
        Stream.of(rule.substring(rule.indexOf("  groups:")).split("(?m)^(?=        - alert:)"))
            .filter(part -> !part.contains("expr: kube"))
            .collect(joining())
            .replaceAll("(?m)^(.*kube.*| +(namespace|release): .*)\n", "")
            .replaceAll("\\{\\{ .labels.(deployment|persistentvolumeclaim) }}", "")
            .replaceAll("(?m)^  ", "")
            .replaceAll("namespace=\"[^\"]*\",pod=~\"[^\"]*\",?", "")
            .replace("{}", "")
            .replace("by (namespace)", "by (job)")
            .replace("by (pod", "by (job, instance")
            .replace("on (pod)", "on (instance)")
            .replace("on (pod, instance)", "on (instance)")
            .replace("$labels.pod", "$labels.instance");
    assertThat(alerts).contains("ReplogNotWritable").doesNotContain("namespace", "pod");
    check(
        Path.of("docs", "alerts.yaml"),
        "# Made from helm/replog; write it again with:\n#   " + COMMAND + "\n" + alerts);
  }

  @Test
  void chartAndImageHaveTheVersionOfThisRelease() throws IOException {
    Matcher pom =
        Pattern.compile("<version>(([0-9.]+)(?:-SNAPSHOT)?)</version>")
            .matcher(Files.readString(Path.of("pom.xml"), UTF_8));
    assertThat(pom.find()).isTrue();
    assertThat(Files.readString(Path.of("Dockerfile"), UTF_8))
        .contains("ARG VERSION=" + pom.group(1) + "\n");
    assertThat(Files.readString(Path.of("k8s", "kind-values.yaml"), UTF_8))
        .contains("  tag: " + pom.group(2) + "\n");
    assertThat(Files.readString(Chart.HOME.resolve("Chart.yaml"), UTF_8))
        .contains("appVersion: \"" + pom.group(2) + "\"");
  }

  @Test
  void chartAndDashboardHaveTheSameIcon() throws IOException {
    Path icon = Path.of("src", "main", "resources", "pages", "icon.svg");
    String line = Files.readString(icon, UTF_8).lines().map(String::strip).collect(joining());
    assertThat(Files.readString(Chart.HOME.resolve("Chart.yaml"), UTF_8))
        .contains(
            "icon: data:image/svg+xml;base64,"
                + Base64.getEncoder().encodeToString(line.getBytes(UTF_8)));
  }

  /** Returns the manual's lines that install the manifests. */
  private static String installation() throws IOException {
    Matcher block =
        Pattern.compile("(?s)```sh without-helm\n(.*?)```")
            .matcher(Files.readString(Path.of("docs", "operate", "kubernetes.md"), UTF_8));
    assertThat(block.find()).isTrue();
    return block.group(1);
  }

  private static void check(Path file, String expected) throws IOException {
    if ("write".equals(System.getProperty("chart.files"))) {
      Files.writeString(file, expected, UTF_8);
    }
    assertThat(file).as("write it with: " + COMMAND).content().isEqualTo(expected);
  }
}
