package io.replog.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The validated settings of {@code replog cluster}, which runs all nodes on one machine.
 *
 * @param delays the artificial latency of each secondary
 * @param scheme {@code http} or {@code https}
 * @param data the parent of the nodes' data directories
 * @param faultsEnabled whether the nodes serve {@code /faults}; unlike for a single node, the
 *     default is true
 */
public record ClusterSettings(
    int masters,
    List<Duration> delays,
    String scheme,
    String host,
    int port,
    Path data,
    boolean faultsEnabled,
    boolean compacts) {
  public int secondaries() {
    return delays.size();
  }
}
