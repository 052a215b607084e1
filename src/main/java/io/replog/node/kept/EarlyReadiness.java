package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.Membership;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a master-capable node may be ready before it has all kept files. A rollout then
 * deletes a pod that has them, so the secondaries must cover the catalog, and the files must fit
 * this disk. On the node's thread only.
 */
final class EarlyReadiness {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyReadiness.class);

  /** A rollout restarts the secondaries too, and their reports must outlast that. */
  private static final Duration REPORT_LIFE = Duration.ofMinutes(1);

  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final KeptInventory inventory;
  private final Backfill backfill;
  private final long diskLimitBytes;
  private final Map<String, KeptPeer> reports = new HashMap<>();
  private boolean hasWarned;

  /**
   * @param diskLimitBytes what this node may store, whatever its file system has free
   */
  EarlyReadiness(
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      KeptInventory inventory,
      Backfill backfill,
      long diskLimitBytes) {
    this.loop = loop;
    this.localLog = localLog;
    this.history = history;
    this.inventory = inventory;
    this.backfill = backfill;
    this.diskLimitBytes = diskLimitBytes;
  }

  void onStatus(KeptPeer secondary) {
    reports.values().removeIf(this::isExpired);
    reports.put(secondary.node(), secondary);
  }

  /** Returns whether the node may be ready now. Scans the catalog. */
  boolean isReached(Membership membership) {
    CatalogEntry entry = history.catalogEntries().applied();
    Hash inForce = entry == null ? null : entry.catalog();
    ServedCatalog served = history.kept().published();
    return inForce != null
        && served != null
        && inForce.equals(inventory.servedName())
        && served.boundary().sequence() >= localLog.log().firstSequence()
        && backfill.missingFilesOfWindow().isEmpty()
        && isCovered(inForce, membership)
        && hasRoom();
  }

  /** A standby that lags by a step finds no report of its catalog, so it must be current too. */
  private boolean isCovered(Hash catalog, Membership membership) {
    return Coverage.holds(
        membership.inForce(),
        store ->
            reports.values().stream()
                .filter(report -> !isExpired(report))
                .map(KeptPeer::status)
                .anyMatch(status -> status.store().equals(store) && status.has(catalog)));
  }

  private boolean isExpired(KeptPeer report) {
    return loop.nanoTime() - report.heardNanos() > REPORT_LIFE.toNanos();
  }

  private boolean hasRoom() {
    DiskSpace space = localLog.space();
    Long measured = space.measure();
    long used = space.segmentBytesAfter(0) + history.keptBytesOnDisk();
    long free =
        Math.min(
            measured == null ? Long.MAX_VALUE : measured - space.evictionBytes(),
            diskLimitBytes - used);
    String node = localLog.state().node();
    long needed =
        inventory.missingBytes()
            + space.describe(node, free, localLog.log().segmentBytes()).reserveBytes();
    if (free < needed && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "not ready node={} why=the missing kept files and the reserve need {} bytes, and {} are"
              + " free before the disk is full or the kubelet evicts the pod; enlarge the disk, or"
              + " raise the pod's limit for ephemeral-storage",
          node,
          needed,
          Math.max(0, free));
    }
    return free >= needed;
  }
}
