package io.replog.sim.streams;

import io.replog.core.stream.StreamSummary;
import io.replog.node.read.ChangeJournal;
import io.replog.node.read.PrefixWatch;
import io.replog.node.read.View;
import io.replog.node.read.WatchEvent;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Watchers of prefixes at any node, which pull slowly from small journals, and keep their streams
 * across connections as the libraries do. Checks W1: a watcher that nothing wakes has the streams
 * of its node's table, and no stream's end ever goes back.
 */
public final class WatchClients {
  private final SimClock clock;
  private final SimCluster cluster;
  private final Map<String, Long> counts;
  private final RandomGenerator random;
  private final Map<SimNode, ChangeJournal> journals = new HashMap<>();
  private final List<Watcher> watchers;

  /**
   * @param counts gets what has occurred
   */
  public WatchClients(
      SimClock clock, SimCluster cluster, Map<String, Long> counts, RandomGenerator random) {
    this.clock = clock;
    this.cluster = cluster;
    this.counts = counts;
    this.random = random;
    this.watchers = Stream.of("", "", ForgettingModel.PREFIX, "c/").map(Watcher::new).toList();
  }

  public void started(SimNode node) {
    journals.put(node, new ChangeJournal(node.node(), Runnable::run, 1000L << random.nextInt(10)));
  }

  public void start(Duration length) {
    act(clock.nowNanos() + length.toNanos(), 50_000_000L << random.nextInt(4));
  }

  /** Call when all nodes are up to date, and the writers have paused. */
  public void checkEnd() {
    for (int seconds = 0; !watchers.stream().allMatch(Watcher::isCurrent); seconds++) {
      if (seconds == 600) {
        throw new Violation("W1", "a watcher does not catch up after the faults");
      }
      watchers.forEach(watcher -> watcher.act(1000));
      var _ =
          clock.until(Duration.ofSeconds(1), () -> watchers.stream().anyMatch(Watcher::hasWork));
    }
  }

  private void act(long endNanos, long pauseNanos) {
    watchers.get(random.nextInt(watchers.size())).act(1 << random.nextInt(6));
    if (clock.nowNanos() < endNanos) {
      clock.in(
          random.nextLong(pauseNanos), "watchers", "client", null, () -> act(endNanos, pauseNanos));
    }
  }

  private void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  private final class Watcher {
    private final String prefix;
    private final Map<String, StreamSummary> known = new TreeMap<>();
    private @Nullable Connection connection;

    Watcher(String prefix) {
      this.prefix = prefix;
    }

    void act(int pulls) {
      if (connection == null || connection.isBroken()) {
        connect(cluster.nodes().get(random.nextInt(cluster.nodes().size())));
      } else if (!connection.node.busy()) {
        for (int i = 0; i < pulls && hasWork(); i++) {
          pull(connection);
        }
        if (isCurrent()) {
          compare(connection.node);
        }
      }
    }

    boolean hasWork() {
      return connection != null && !connection.isBroken() && connection.isWoken;
    }

    boolean isCurrent() {
      return connection != null && !connection.isBroken() && connection.isSynced && !hasWork();
    }

    private void connect(SimNode node) {
      if (node.up()) {
        connection = new Connection(node);
        Connection asking = connection;
        node.reads().index().confirm(view -> asking.open(view, prefix));
      }
    }

    private void pull(Connection from) {
      from.isWoken = false;
      List<WatchEvent> events = from.watch.next();
      if (events == null) {
        count("watch ended");
        from.watch.close();
        connection = null;
        return;
      }
      from.isWoken |= !events.isEmpty();
      for (WatchEvent event : events) {
        switch (event) {
          case WatchEvent.Present(StreamSummary stream) -> {
            from.named.add(stream.name());
            StreamSummary old = known.put(stream.name(), stream);
            if (old != null && old.id() == stream.id() && old.end().n() > stream.end().n()) {
              throw new Violation("W1", from.node.id() + " sends " + stream + " after " + old);
            }
          }
          case WatchEvent.Deleted(String name) -> {
            count("watched deletion");
            known.remove(name);
          }
          case WatchEvent.Synced() -> {
            from.isSynced = true;
            known.keySet().retainAll(from.named);
          }
        }
      }
    }

    private void compare(SimNode node) {
      count("WATCHES");
      List<StreamSummary> table =
          node.node().streams().snapshot().streams(prefix, "").map(StreamSummary::of).toList();
      if (!table.equals(List.copyOf(known.values()))) {
        throw new Violation(
            "W1", "a watcher at %s has %s, not %s".formatted(node.id(), known.values(), table));
      }
    }
  }

  private final class Connection {
    final SimNode node;
    final long incarnation;
    final Set<String> named = new HashSet<>();
    @Nullable PrefixWatch watch;
    boolean isRefused;
    boolean isWoken;
    boolean isSynced;

    Connection(SimNode node) {
      this.node = node;
      this.incarnation = node.incarnation();
    }

    void open(View view, String prefix) {
      isRefused = view.doubt() != null;
      if (!isRefused) {
        int batchBytes = 1 << random.nextInt(8, 14);
        watch =
            new PrefixWatch(
                node.reads().index(),
                view,
                journals.get(node),
                prefix,
                batchBytes,
                () -> isWoken = true);
        isWoken = true;
      }
    }

    boolean isBroken() {
      return isRefused || !node.up() || node.incarnation() != incarnation;
    }
  }
}
