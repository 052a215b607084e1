package io.replog.http.admin;

import io.micronaut.context.BeanProvider;
import io.micronaut.core.async.publisher.Publishers;
import io.micronaut.health.HealthStatus;
import io.micronaut.management.health.indicator.HealthIndicator;
import io.micronaut.management.health.indicator.HealthResult;
import io.micronaut.management.health.indicator.annotation.Readiness;
import io.replog.cluster.SelfRegistration;
import io.replog.core.NodeRole;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import jakarta.inject.Singleton;
import java.util.LinkedHashMap;
import java.util.Map;
import org.reactivestreams.Publisher;

/**
 * The readiness check ({@code GET /health/readiness}): reports whether this node is ready for
 * requests. On a master it lists the secondaries.
 */
@Singleton
@Readiness
final class ClusterHealth implements HealthIndicator {
  private final Node node;
  private final BeanProvider<SelfRegistration> registration;

  /**
   * @param registration present if this node registers itself at the master
   */
  ClusterHealth(Node node, BeanProvider<SelfRegistration> registration) {
    this.node = node;
    this.registration = registration;
  }

  @Override
  public Publisher<HealthResult> getResult() {
    boolean isReady = node.passesReadinessProbe();
    ClusterView view = node.cluster();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("node", view.node());
    details.put("role", view.role());
    details.put("lastSequence", view.lastSequence());
    String refusal = registration.isPresent() ? registration.get().refusal() : null;
    if (refusal != null) {
      details.put("registration", refusal);
    }
    if (view.role() != NodeRole.SECONDARY) {
      details.put("nodes", ClusterDocument.secondaries(view));
    }
    if (view.discovery() != null) {
      details.put("discovery", view.discovery());
    }
    return Publishers.just(
        HealthResult.builder("cluster", isReady ? HealthStatus.UP : HealthStatus.DOWN)
            .details(details)
            .build());
  }
}
