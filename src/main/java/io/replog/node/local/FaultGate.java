package io.replog.node.local;

import io.replog.node.api.Faults;
import io.replog.node.api.Stalls;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds the injected faults of a node: delays, errors, lost messages, partitions and a full disk.
 * It decides at random which messages, deliveries of entries and appends they hit. The node sends
 * all messages to other nodes through {@link #send}. {@code MasterNode} delays appends, {@code
 * ReplicationReceiver} delays received entries, and {@code LocalLog} simulates the full disk.
 * Faults may be set from any thread; the random decisions are made on the node's thread only.
 */
public final class FaultGate {
  private record Delayed(NodeLoop.Timer timer, Runnable task, long sinceNanos) {}

  private final Faults initial;
  private final RandomGenerator random;
  private volatile Faults faults;

  /** Tasks that wait for the injected delay, oldest first. On the node's thread only. */
  private final Map<Long, Delayed> delayed = new LinkedHashMap<>();

  private long lastDelayed;

  public FaultGate(Faults initial, RandomGenerator random) {
    this.initial = initial;
    this.random = random;
    this.faults = initial;
  }

  public Faults initial() {
    return initial;
  }

  public Faults faults() {
    return faults;
  }

  public void set(Faults newFaults) {
    faults = newFaults;
  }

  /** Runs a task after the injected delay. Call it on the node's thread only. */
  public void runDelayed(NodeLoop loop, Runnable task) {
    long id = ++lastDelayed;
    NodeLoop.Timer timer =
        loop.schedule(
            faults.delay(),
            () -> {
              delayed.remove(id);
              task.run();
            });
    delayed.put(id, new Delayed(timer, task, loop.nanoTime()));
  }

  /**
   * Returns the appends that a master has delayed for longer than {@link Stalls#LIMIT}, or null.
   * Call it on the node's thread only.
   */
  public Stalls.@Nullable Appends stalledAppends(String master, long nowNanos) {
    List<Long> waitedMs =
        delayed.values().stream()
            .map(one -> (nowNanos - one.sinceNanos()) / 1_000_000)
            .takeWhile(ms -> ms > Stalls.LIMIT.toMillis())
            .toList();
    return waitedMs.isEmpty()
        ? null
        : new Stalls.Appends(waitedMs.size(), waitedMs.getFirst(), List.of(master));
  }

  /**
   * Runs all tasks that wait for the injected delay, because a shorter delay was set. Call it on
   * the node's thread only.
   */
  public void endDelays(NodeLoop loop) {
    List<Delayed> waiting = List.copyOf(delayed.values());
    delayed.clear();
    for (Delayed each : waiting) {
      each.timer().cancel();
      loop.execute(each.task());
    }
  }

  /**
   * Returns whether storing the next received entries has to fail (on a master: the next append).
   */
  public boolean shouldFail() {
    double rate = faults.errorRate();
    return rate > 0 && random.nextDouble() < rate;
  }

  /** Returns whether a message to or from {@code peer} has to be dropped. */
  public boolean shouldDrop(@Nullable String peer) {
    Faults current = faults;
    if (peer != null && current.partitionedFrom().contains(peer)) {
      return true;
    }
    return current.dropRate() > 0 && random.nextDouble() < current.dropRate();
  }

  /** Sends a message unless a fault drops it. */
  public void send(PeerLink link, @Nullable String peer, PeerMessage message) {
    if (!shouldDrop(peer)) {
      link.send(message);
    }
  }
}
