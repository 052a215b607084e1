package io.replog.node.health;

import io.replog.config.NodeSettings;
import java.time.Duration;
import java.util.ArrayDeque;

/**
 * Measures for how long a master has lately missed one secondary, which sends something at every
 * heartbeat. A master that is starved, or loses packets, has such silences. A busy master has none:
 * its round trips grow, but it hears acknowledgements all the time. On the node's thread only.
 */
public final class Silences {
  static final Duration WINDOW = Duration.ofSeconds(4);

  private record Silence(long fromNanos, long toNanos) {}

  private final long shortestNanos;
  private final ArrayDeque<Silence> silences = new ArrayDeque<>();
  private long heardNanos;

  public Silences(NodeSettings.Detection detection, long nowNanos) {
    this.shortestNanos =
        Math.max(
            detection.heartbeat().toNanos() * 7 / 5, detection.electionTimeout().toNanos() * 2 / 5);
    this.heardNanos = nowNanos;
  }

  public void onHeard(long nowNanos) {
    if (nowNanos - heardNanos > shortestNanos) {
      silences.removeIf(old -> nowNanos - old.toNanos() > WINDOW.toNanos());
      silences.add(new Silence(heardNanos, nowNanos));
    }
    heardNanos = nowNanos;
  }

  /** Returns the time of the silences within the last {@link #WINDOW}. */
  public long lateMillis(long nowNanos) {
    long start = nowNanos - WINDOW.toNanos();
    long current = nowNanos - heardNanos;
    long nanos = current > shortestNanos ? Math.min(current, WINDOW.toNanos()) : 0;
    for (Silence one : silences) {
      nanos += Math.clamp(one.toNanos() - start, 0, one.toNanos() - one.fromNanos());
    }
    return nanos / 1_000_000;
  }
}
