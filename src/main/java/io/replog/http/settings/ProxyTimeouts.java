package io.replog.http.settings;

import java.time.Duration;

/**
 * Timeouts of requests that this node forwards to other nodes: appends to the active master, and
 * requests to {@code /nodes/ID/...}, which come from the dashboard and {@code replog status}. They
 * cannot be configured. {@code Forwarder} uses them for appends, and {@code NodeProxy} for the
 * rest.
 *
 * @param connect timeout for the TCP connection
 * @param answer timeout for the complete response to a request of the second kind, in addition to
 *     the wait that the client requested from the other node. Forwarded appends have no such
 *     timeout
 */
public record ProxyTimeouts(Duration connect, Duration answer) {
  public static final ProxyTimeouts DEFAULT =
      new ProxyTimeouts(Duration.ofSeconds(1), Duration.ofSeconds(3));
}
