package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.kept.Catalog;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tells the active master which stores have the kept files. Compaction may have gone on without a
 * secondary, so a log that is up to date proves nothing about the files before it. The master
 * judges by the {@link KeptStatus}. On the node's thread only.
 */
public final class CompleteStores {
  /** Whether a store's acknowledgements count. */
  public enum Standing {
    COUNTS,

    /** The store has yet to fetch files of the catalog in force. */
    LACKS_FILES,

    /** The master waits for the store's report, or for the replay of its own log. */
    UNKNOWN
  }

  private final LocalLog localLog;
  private final CatalogEntries entries;
  private final KeptInventory inventory;
  private final KeptFetcher fetcher;
  private final Map<String, KeptPeer> peers;

  /** These stores have had all files of {@link #catalog}. Later damage stops no append. */
  private final Set<UUID> complete = new HashSet<>();

  private @Nullable Hash catalog;

  /** The peers are a live view. */
  CompleteStores(
      LocalLog localLog,
      CatalogEntries entries,
      KeptInventory inventory,
      KeptFetcher fetcher,
      Map<String, KeptPeer> peers) {
    this.localLog = localLog;
    this.entries = entries;
    this.inventory = inventory;
    this.fetcher = fetcher;
    this.peers = peers;
  }

  public Standing standingOf(String node, @Nullable UUID store) {
    if (!localLog.state().usesKeptFiles()) {
      return Standing.COUNTS;
    }
    CatalogEntry entry = entries.applied();
    Hash inForce = entry == null ? null : entry.catalog();
    if (!Objects.equals(inForce, catalog)) {
      catalog = inForce;
      complete.clear();
    }
    if (complete.contains(store)) {
      return Standing.COUNTS;
    }
    if (store == null) {
      return Standing.UNKNOWN;
    }
    KeptStatus status = statusOf(node, store);
    if (localLog.streams().appliedSequence() < localLog.committedSequence()) {
      return status != null && hasWholeHistory(status, entry) ? Standing.COUNTS : Standing.UNKNOWN;
    }
    if (inForce == null || (status != null && status.has(inForce))) {
      complete.add(store);
      return Standing.COUNTS;
    }
    if (status == null) {
      return Standing.UNKNOWN;
    }
    return lacksOnlyLostFiles(status) ? Standing.COUNTS : Standing.LACKS_FILES;
  }

  /**
   * Returns whether a store has all files now, which a change of the configuration relies on. That
   * includes those of an open offer, whose keep may be on its way.
   */
  public boolean hasAllFiles(String node, @Nullable UUID store) {
    if (!localLog.state().usesKeptFiles()) {
      return true;
    }
    KeptStatus status = statusOf(node, store);
    if (status == null || !status.isFenced() || !localLog.streams().advance()) {
      return false;
    }
    CatalogEntry entry = entries.applied();
    return entry == null
        || (status.sequence() >= entry.sequence()
            && entry.catalogs().stream().allMatch(status::has));
  }

  /** Returns the status of a peer's store, or null if it has sent none lately. */
  @Nullable KeptStatus statusOf(String node, @Nullable UUID store) {
    KeptPeer peer = peers.get(node);
    return peer != null && peer.status().store().equals(store) ? peer.status() : null;
  }

  /**
   * Judges a store during the master's replay, which may still find a later keep. The store has all
   * live entries in any case if it has the files of a catalog that reaches its log. That log begins
   * no later than the master's if this master has restarted it since the report.
   */
  private boolean hasWholeHistory(KeptStatus status, @Nullable CatalogEntry entry) {
    long known = entry == null ? 0 : entry.sequence();
    if (peers.values().stream().anyMatch(peer -> peer.status().sequence() > known)) {
      return false;
    }
    long first = Math.max(status.firstSequence(), localLog.log().firstSequence());
    Hash name = entry == null ? null : entry.catalog();
    if (entry == null || name == null) {
      return first == 1;
    }
    Catalog inForce = inventory.catalog(name);
    return inForce != null
        && inForce.boundary().sequence() >= first
        && entry.catalogs().stream().allMatch(status::has);
  }

  /**
   * Returns whether a store has every file that any reachable node could give it. It must count
   * then, or a lost file would stop all appends, and also the keep that gives the file up.
   */
  private boolean lacksOnlyLostFiles(KeptStatus status) {
    CatalogEntry entry = entries.saved();
    return entry != null
        && entries.isSaved()
        && status.sequence() == entry.sequence()
        && status.missingFiles() == inventory.missingCount()
        && inventory.missing().values().stream()
            .filter(MissingFile::isInForce)
            .allMatch(file -> fetcher.isLackedBy(peers.keySet(), file.name()));
  }
}
