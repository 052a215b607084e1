package io.replog.http.response;

import io.replog.http.problem.Problem;
import java.util.concurrent.Semaphore;

/** A limit on requests of one kind, with the response for a request beyond the limit. */
public final class Permits extends Semaphore {
  private final int limit;

  public Permits(int limit) {
    super(limit);
    this.limit = limit;
  }

  /**
   * Returns the response for a request that has got no permit.
   *
   * @param requests names the kind of request, in the plural
   */
  public Problem exceeded(String requests) {
    return new Problem(
            Problem.Kind.OVERLOADED, "too many %s: this node allows %d".formatted(requests, limit))
        .with("limit", limit);
  }
}
