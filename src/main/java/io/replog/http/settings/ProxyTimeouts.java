package io.replog.http.settings;

import java.time.Duration;

/**
 * Timeouts of requests that this node forwards to other nodes: appends to the active master, and
 * requests to {@code /nodes/ID/...}, which come from the dashboard and {@code replog status}. They
 * cannot be configured. {@code Forwarder} uses them for appends, and {@code NodeProxy} for the
 * rest.
 *
 * @param connect timeout for the TCP connection
 * @param answer limit on silence during a request of the second kind, in addition to the wait that
 *     the client requested from the other node. A forwarded append gets it in addition to its
 *     {@code timeoutMs}, and has no timeout without that
 * @param hold how long appends wait for a master to lead; zero refuses them at once
 */
public record ProxyTimeouts(Duration connect, Duration answer, Duration hold) {
  public static final ProxyTimeouts DEFAULT =
      new ProxyTimeouts(Duration.ofSeconds(1), Duration.ofSeconds(3), Duration.ZERO);

  /** The clients of a Kubernetes Service cannot try another node, so their appends wait. */
  public static final ProxyTimeouts BEHIND_SERVICE =
      new ProxyTimeouts(DEFAULT.connect, DEFAULT.answer, Duration.ofSeconds(10));

  /** Returns whether clients reach this node through a Service, which may also lead to others. */
  public boolean isBehindService() {
    return hold.isPositive();
  }
}
