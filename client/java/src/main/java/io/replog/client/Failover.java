package io.replog.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;

/**
 * How a {@link ReplogClient}, a {@link Producer} or a {@link NamedStream} goes on while the cluster
 * changes its master.
 *
 * @param patience how long a request is repeated after its first failure. For an append that only
 *     its key protects from a duplicate, the time counts from the start of the first unanswered
 *     attempt
 * @param otherNodes nodes to try in turn with the client's own, such as a standby. None are needed
 *     if the client's URL is that of a load balancer
 */
public record Failover(Duration patience, List<URI> otherNodes) {
  public static final Failover DEFAULT = new Failover(Duration.ofMinutes(2), List.of());

  public Failover {
    otherNodes = List.copyOf(otherNodes);
  }

  /** Returns the default patience with these other nodes. */
  public static Failover to(URI... otherNodes) {
    return new Failover(DEFAULT.patience, List.of(otherNodes));
  }
}
