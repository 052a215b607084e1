package io.replog.http.tenant;

import io.replog.http.problem.Problem;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits a resource that tenants share, such as open streams or bytes of memory. A token may use
 * three quarters of the part that the other tenants leave, so a token cannot lock out the others
 * (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998).
 * Nodes, and the clients of a cluster without tokens, may use the whole limit. Thread-safe.
 */
public final class Quota {
  private static final int RESERVE_DIVISOR = 4;

  private final long limit;
  private final Map<Tenant, Long> usedBy = new HashMap<>();
  private long used;

  /**
   * @param limit most units that all tenants use together, at least 1
   */
  public Quota(long limit) {
    this.limit = limit;
  }

  /** Returns the smallest limit of which a single token may use {@code units}. */
  public static long limitFor(long units) {
    return units * RESERVE_DIVISOR / (RESERVE_DIVISOR - 1);
  }

  /**
   * Takes units for a tenant, unless they exceed the tenant's part. Always succeeds if the resource
   * is unused. After a success, the caller must {@link #release} the units.
   */
  public synchronized boolean tryAcquire(Tenant tenant, long units) {
    long own = usedBy.getOrDefault(tenant, 0L);
    long available = limit - (used - own);
    long reserve =
        tenant.hasToken() || tenant instanceof Tenant.Unauthenticated
            ? available / RESERVE_DIVISOR
            : 0;
    if (used > 0 && units > 0 && own + units > available - reserve) {
      return false;
    }
    add(tenant, units);
    return true;
  }

  /** Returns units that the tenant has acquired. */
  public void release(Tenant tenant, long units) {
    add(tenant, -units);
  }

  /** Changes the use of a tenant, even above the limit. */
  public synchronized void add(Tenant tenant, long units) {
    used += units;
    usedBy.merge(tenant, units, Long::sum);
    usedBy.remove(tenant, 0L);
  }

  /** Returns the units that all tenants use now. */
  public synchronized long used() {
    return used;
  }

  /**
   * Returns the response for a request that {@link #tryAcquire} has rejected.
   *
   * @param units names the units in the plural
   */
  public Problem exceeded(Tenant tenant, String units) {
    return new Problem(
            Problem.Kind.OVERLOADED,
            "too many %s: this node allows %d%s"
                .formatted(
                    units,
                    limit,
                    tenant.hasToken()
                        ? ", and one token three quarters of the part that others leave"
                        : ""))
        .with("limit", limit);
  }
}
