package io.replog.http.admin;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.micronaut.configuration.metrics.micrometer.prometheus.management.PrometheusEndpoint;
import io.micronaut.context.annotation.Replaces;
import io.micronaut.management.endpoint.annotation.Endpoint;
import io.micronaut.management.endpoint.annotation.Read;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;

/**
 * {@code GET /prometheus}. The framework's endpoint formats the metrics on the event loop, where
 * many requests would delay appends and heartbeats. This endpoint uses another thread, and requests
 * that wait for it share the next text, so that they cannot pile up.
 */
@Replaces(PrometheusEndpoint.class)
@Endpoint(PrometheusEndpoint.ID)
public class MetricsEndpoint extends PrometheusEndpoint {
  private String text = "";
  private long formattedNanos = System.nanoTime();

  /** Called by the framework. */
  public MetricsEndpoint(PrometheusMeterRegistry registry) {
    super(registry);
  }

  @Override
  @Read(produces = "text/plain; version=0.0.4")
  @ExecuteOn(TaskExecutors.BLOCKING)
  public String scrape() {
    return textNotOlderThan(System.nanoTime());
  }

  private synchronized String textNotOlderThan(long requestedNanos) {
    if (formattedNanos - requestedNanos <= 0) {
      formattedNanos = System.nanoTime();
      text = super.scrape();
    }
    return text;
  }
}
