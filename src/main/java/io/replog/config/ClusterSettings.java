package io.replog.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The validated settings of {@code replog cluster}, which runs all nodes on one machine.
 *
 * @param delays the artificial latency of each secondary
 * @param scheme {@code http} or {@code https}
 * @param data the parent of the nodes' data directories
 * @param faultsEnabled whether the nodes serve {@code /faults}; unlike for a single node, the
 *     default is true
 * @param needsHostCheck whether the nodes would otherwise answer a web page that reaches them by
 *     DNS rebinding: they require no token, have no list of hosts, and may listen beyond loopback
 */
public record ClusterSettings(
    int masters,
    List<Duration> delays,
    String scheme,
    String host,
    int port,
    Path data,
    boolean faultsEnabled,
    CompactionMode compaction,
    boolean needsHostCheck) {
  public int secondaries() {
    return delays.size();
  }

  /** Returns the settings that the command adds to the environment of each node. */
  public Map<Property<?>, String> ofEachNode() {
    String faults = Boolean.toString(faultsEnabled);
    return needsHostCheck
        ? Map.of(Property.FAULTS, faults, AccessProperty.HOSTS, "localhost")
        : Map.of(Property.FAULTS, faults);
  }
}
