package io.replog.http.admin;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.replog.http.access.AccessSettings;
import io.replog.observability.Meters;
import io.replog.trust.MutualTls;
import jakarta.inject.Singleton;
import java.security.cert.X509Certificate;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Shows when this node's certificate or its authority expires, as gauges and in the cluster's
 * status.
 */
@Singleton
final class CertificateExpiry {
  private final @Nullable MutualTls tls;
  private final MeterRegistry registry;

  CertificateExpiry(@Nullable AccessSettings access, MeterRegistry registry) {
    this.tls = access == null ? null : access.tls();
    this.registry = registry;
  }

  @EventListener
  void onStartup(ServerStartupEvent event) {
    Gauge.builder(Meters.CERTIFICATE_EXPIRY, this::endSeconds)
        .description("Unix time at which this node's certificate or its authority expires")
        .register(registry);
    Gauge.builder(Meters.CERTIFICATE_EXPIRING, () -> expiring() == null ? 0 : 1)
        .description(
            "1 while the certificate or its authority has less than a tenth of its validity left")
        .register(registry);
  }

  /** Returns null unless an operator has to replace a certificate. */
  ClusterDocument.@Nullable ExpiringCertificate expiring() {
    X509Certificate found =
        tls == null ? null : tls.identity().expiring(Instant.now()).orElse(null);
    return found == null
        ? null
        : new ClusterDocument.ExpiringCertificate(
            found.getSubjectX500Principal().toString(), found.getNotAfter().toInstant().toString());
  }

  private double endSeconds() {
    return tls == null
        ? Double.NaN
        : (double) tls.identity().firstToExpire().getNotAfter().toInstant().getEpochSecond();
  }
}
