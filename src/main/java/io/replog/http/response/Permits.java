package io.replog.http.response;

import io.replog.http.problem.Problem;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** A limit on requests of one kind, with the response for a request beyond the limit. */
public final class Permits extends Semaphore {
  private final int limit;
  private final AtomicLong refusals = new AtomicLong();

  public Permits(int limit) {
    super(limit);
    this.limit = limit;
  }

  public double usedRatio() {
    return (double) (limit - availablePermits()) / limit;
  }

  /** Returns how many requests have got no permit. */
  public long refusals() {
    return refusals.get();
  }

  /**
   * Counts a request that has got no permit, and returns the response for it.
   *
   * @param requests names the kind of request, in the plural
   */
  public Problem exceeded(String requests) {
    refusals.incrementAndGet();
    return new Problem(
            Problem.Kind.OVERLOADED, "too many %s: this node allows %d".formatted(requests, limit))
        .with("limit", limit);
  }
}
