package io.replog.chart;

import java.util.Map;
import org.yaml.snakeyaml.Yaml;

/** Renders the chart's alerts as a rule file of Prometheus. */
public final class AlertRules {
  private AlertRules() {}

  /** Returns the rules of a release in the namespace {@code replog}. */
  public static String of(String release) {
    String chart =
        Chart.helm()
            .template()
            .withName(release)
            .withNamespace(Chart.NAMESPACE)
            .set("metrics.prometheusRule.enabled", "true")
            .call();
    Map<String, Object> groups =
        Chart.one(Chart.parsed(chart), "PrometheusRule", release).part("spec").fields();
    return new Yaml().dump(groups);
  }
}
