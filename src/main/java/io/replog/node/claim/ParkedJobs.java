package io.replog.node.claim;

import io.replog.core.NodeRole;
import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.claim.PoolView.Name;
import io.replog.node.claim.PoolView.Unclaimed;
import io.replog.node.local.NodeLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Counts the parked jobs that belong to no listed pool, for the gauges. A new master learns of a
 * pool only from a claim, and a parked job makes no autoscaler start a worker. The master scans the
 * table only if somebody asks, and if such a job or the list of pools has changed. On the node's
 * thread only, except for {@link #counts}.
 */
final class ParkedJobs {
  private final Node node;
  private final NodeLoop loop;
  private final Executor scanner;
  private final Pools pools;
  private volatile Map<Name, Long> counts = Map.of();

  /** The pools that the last scan has left out; null if its result is outdated. */
  private @Nullable List<Name> leftOut;

  private boolean isScanning;

  ParkedJobs(Node node, NodeLoop loop, Executor scanner, Pools pools) {
    this.node = node;
    this.loop = loop;
    this.scanner = scanner;
    this.pools = pools;
  }

  Map<Name, Long> counts() {
    Map<Name, Long> last = counts;
    loop.execute(this::scanIfOutdated);
    return last;
  }

  void onChange(StreamTable.Applied change) {
    if (leftOut != null
        && (hasCounted(change.before(), leftOut) || hasCounted(change.after(), leftOut))) {
      leftOut = null;
    }
  }

  /** Drops the counts, because this node is not the active master. */
  void clear() {
    leftOut = null;
    counts = Map.of();
  }

  private void scanIfOutdated() {
    List<Name> listed = pools.claimed();
    if (isScanning || listed.equals(leftOut) || node.role() != NodeRole.MASTER) {
      return;
    }
    isScanning = true;
    leftOut = listed;
    StreamTable.Snapshot table = node.streams().snapshot();
    var scan =
        CompletableFuture.supplyAsync(
            () ->
                Listings.unclaimed(
                    table.streams("", ""), listed, (reader, row) -> isParked(row.job(reader))),
            scanner);
    // a scan reads only memory, so a failure stops the node
    var _ = scan.whenComplete((_, _) -> loop.execute(() -> publish(scan.join())));
  }

  /** A count that has ended becomes 0, because the alert keeps the last value of a lost gauge. */
  private void publish(List<Unclaimed> found) {
    isScanning = false;
    Map<Name, Long> next = new HashMap<>();
    counts.forEach(
        (name, jobs) -> {
          if (jobs > 0) {
            next.put(name, 0L);
          }
        });
    found.forEach(jobs -> next.put(new Name(jobs.reader(), jobs.prefix()), jobs.streams()));
    counts = node.role() == NodeRole.MASTER ? Map.copyOf(next) : Map.of();
  }

  private static boolean hasCounted(@Nullable StreamRow row, List<Name> listed) {
    if (row != null) {
      for (StreamRow.Reader reader : row.readers()) {
        if (isParked(reader.job())
            && listed.stream().noneMatch(pool -> pool.has(reader.name(), row.name()))) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isParked(JobState job) {
    return job.hold() == JobState.Hold.PARKED;
  }
}
