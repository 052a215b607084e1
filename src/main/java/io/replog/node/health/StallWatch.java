package io.replog.node.health;

import io.replog.node.api.ClusterView;
import io.replog.node.api.Stalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the secondaries that lack entries and store none, for the active master's {@link Stalls}.
 * On the node's thread only.
 */
public final class StallWatch {
  private record Progress(long lastSequence, long sinceNanos) {}

  private Map<String, Progress> lagging = Map.of();

  /** Called at every heartbeat. Returns {@link Stalls#secondariesMs}. */
  public Map<String, Long> examine(List<ClusterView.Secondary> secondaries, long nowNanos) {
    Map<String, Progress> before = lagging;
    lagging = new HashMap<>();
    Map<String, Long> stalled = new HashMap<>();
    for (ClusterView.Secondary secondary : secondaries) {
      if (secondary.lag() > 0) {
        Progress known = before.get(secondary.node());
        long since =
            known != null && known.lastSequence() == secondary.lastSequence()
                ? known.sinceNanos()
                : nowNanos;
        lagging.put(secondary.node(), new Progress(secondary.lastSequence(), since));
        if (nowNanos - since >= Stalls.LIMIT.toNanos()) {
          stalled.put(secondary.node(), (nowNanos - since) / 1_000_000);
        }
      }
    }
    return Map.copyOf(stalled);
  }
}
