package io.replog.http.tenant;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The addresses from which requests have come lately: those of nodes, probes and regular clients.
 * The server prefers their new connections, so that a flood from many other addresses does not lock
 * them out. Each {@link Tenant} has a limited number of addresses, and the earlier ones keep their
 * places while they send requests. So a flood cannot displace them. Not thread-safe.
 */
final class KnownNetworks {
  static final int MAX_PER_TENANT = 32;
  static final Duration LIFETIME = Duration.ofMinutes(10);

  private record Use(Tenant tenant, long nanos) {}

  /** The least recently used first. */
  private final SequencedMap<String, Use> uses = new LinkedHashMap<>();

  private final Map<Tenant, Integer> counts = new HashMap<>();

  /**
   * Records a request.
   *
   * @param network from {@link FairQueueHandler#networkOf}
   */
  void onRequest(String network, Tenant tenant, long nowNanos) {
    while (!uses.isEmpty()
        && nowNanos - uses.firstEntry().getValue().nanos() > LIFETIME.toNanos()) {
      counts.merge(uses.pollFirstEntry().getValue().tenant(), -1, Integer::sum);
    }
    Use earlier = uses.get(network);
    if (earlier != null) {
      uses.putLast(network, new Use(earlier.tenant(), nowNanos));
    } else if (counts.getOrDefault(tenant, 0) < MAX_PER_TENANT) {
      counts.merge(tenant, 1, Integer::sum);
      uses.putLast(network, new Use(tenant, nowNanos));
    }
  }

  boolean contains(String network) {
    return uses.containsKey(network);
  }
}
