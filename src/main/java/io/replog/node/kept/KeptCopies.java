package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.api.KeptForecast;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the active master's commands, forecasts and remedies who has the kept entries. It errs on
 * the safe side of each question: a forecast counts on a secondary only for what that secondary has
 * reported, and a file is lost only once every seat has denied having it. {@link CompleteStores}
 * decides which stores count for a quorum. On the node's thread only.
 */
public final class KeptCopies {
  /** What the master knows of a file or a catalog. */
  public enum Finding {
    /** The master or a running secondary has it. */
    FOUND,

    /** A seat that may have it does not answer. */
    SILENT_SEAT,

    /** The master still asks the running secondaries. */
    PENDING,

    LOST
  }

  /**
   * A secondary's log, as its replicator knows it.
   *
   * @param first the log begins here or later
   * @param durable the last entry on its disk, 0 if unknown
   */
  public record Log(String node, @Nullable UUID store, long first, long durable) {}

  private final LocalLog localLog;
  private final LocalHistory history;
  private final KeptInventory inventory;
  private final KeptFetcher fetcher;
  private final Map<String, KeptPeer> peers;

  /** The last status of each secondary. That of a seat outlasts its silence. */
  private final Map<String, KeptStatus> reports = new HashMap<>();

  /**
   * The boundaries of the reported catalogs, which the master may have deleted since. A catalog
   * that was only offered has none here, because it may omit messages that the cluster still has.
   */
  private final Map<Hash, Long> boundaries = new HashMap<>();

  /** The peers are a live view. */
  KeptCopies(
      LocalLog localLog,
      LocalHistory history,
      KeptInventory inventory,
      KeptFetcher fetcher,
      Map<String, KeptPeer> peers) {
    this.localLog = localLog;
    this.history = history;
    this.inventory = inventory;
    this.fetcher = fetcher;
    this.peers = peers;
  }

  void onStatus(String secondary, KeptStatus status) {
    reports.put(secondary, status);
    noteBoundary(status.catalog());
  }

  /** Called at every heartbeat. */
  void tick() {
    reports.keySet().removeIf(node -> !peers.containsKey(node) && !seats().contains(node));
    boundaries.keySet().removeIf(name -> reports.values().stream().noneMatch(one -> one.has(name)));
  }

  /** Looks for the catalog in force, or for one of its files. Only the archive has the earliest. */
  public Finding find(Hash name) {
    Hash inForce = inForce();
    Catalog catalog = catalog();
    if (name.equals(inForce) ? catalog != null : history.kept().directory().has(name)) {
      return Finding.FOUND;
    }
    if (catalog != null && catalog.localFiles().stream().noneMatch(it -> it.name().equals(name))) {
      return Finding.LOST;
    }
    if (inForce != null && peers.values().stream().anyMatch(peer -> peer.status().has(inForce))) {
      return Finding.FOUND;
    }
    if (!silentSeats().isEmpty()) {
      return Finding.SILENT_SEAT;
    }
    // a status tells only whether a secondary has all files, so it may have this one
    return fetcher.isLackedBy(peers.keySet(), name) ? Finding.LOST : Finding.PENDING;
  }

  /** Returns "cause; remedy" for a missing file while a seat is silent, or else null. */
  public @Nullable String describeSilence(Hash name) {
    List<String> silent = silentSeats();
    if (silent.isEmpty()) {
      return null;
    }
    return "%s %s not answer, and may have the last copy of %s; start %s, on an empty directory if its disk is lost"
        .formatted(
            String.join(" and ", silent),
            silent.size() == 1 ? "does" : "do",
            KeptDirectory.path(name),
            silent.size() == 1 ? "it" : "each");
  }

  /** Returns the nodes that hold a seat. No majority relies on the disk behind a vacant one. */
  public List<String> seats() {
    return localLog.state().membership().inForce().stream()
        .flatMap(configuration -> configuration.seats().stream())
        .filter(seat -> seat.store() != null)
        .map(Seat::node)
        .distinct()
        .toList();
  }

  /** Returns the number of missing files of each running node that lacks any. */
  private Map<String, Long> missingFiles() {
    Map<String, Long> missing = new TreeMap<>();
    peers.forEach((node, peer) -> missing.put(node, peer.status().missingFiles()));
    missing.put(localLog.state().node(), (long) inventory.missingCount());
    missing.values().removeIf(count -> count == 0);
    return missing;
  }

  /**
   * Returns null unless the disks should have kept files.
   *
   * @param lacksFiles whether the master lacks one, or may lack one
   */
  @Nullable KeptForecast forecast(List<Log> logs, boolean lacksFiles) {
    Catalog catalog = catalog();
    if (catalog == null && !lacksFiles) {
      return null;
    }
    long ownFirst = localLog.log().firstSequence();
    // a diverged secondary's log may begin after the end of the master's
    long latestFirst =
        Math.min(
            localLog.lastSequence() + 1,
            logs.stream().mapToLong(this::firstOf).reduce(ownFirst, Math::max));
    long first = firstKept();
    // a log that begins after the boundary tells of a keep that the master has yet to replay
    long last =
        catalog == null || catalog.boundary().sequence() < latestFirst
            ? latestFirst - 1
            : catalog.localFiles().isEmpty() ? 0 : catalog.localFiles().getLast().last();
    Map<String, Long> missing = missingFiles();
    if (last < first && missing.isEmpty()) {
      return null;
    }
    Map<String, Long> held = new TreeMap<>();
    held.put(localLog.state().node(), lacksFiles && ownFirst > first ? 0 : last);
    logs.forEach(log -> held.put(log.node(), Math.min(last, heldUpTo(log))));
    return new KeptForecast(missing, held, first, last);
  }

  /** Returns the sequence up to which a secondary has every live entry, in files or in its log. */
  public long heldUpTo(Log log) {
    Hash inForce = inForce();
    noteBoundary(inForce);
    KeptStatus status = reportOf(log);
    long first = firstOf(log);
    if (status == null && inForce != null) {
      return 0; // it may have trimmed its log, and may lack the files
    }
    if (status == null || !status.hasCatalog()) {
      return first <= firstKept() ? log.durable() : 0;
    }
    // a secondary whose log has restarted beyond its catalog deletes that catalog's files
    boolean reachesLog =
        completeCatalogs(status).anyMatch(name -> boundaries.getOrDefault(name, 0L) >= first);
    long held = reachesLog ? log.durable() : 0;
    return inForce != null && status.has(inForce)
        ? Math.max(held, boundaries.getOrDefault(inForce, Long.MAX_VALUE) - 1)
        : held;
  }

  private void noteBoundary(@Nullable Hash name) {
    Catalog catalog = name == null ? null : inventory.catalog(name);
    if (name != null && catalog != null) {
      boundaries.put(name, catalog.boundary().sequence());
    }
  }

  private List<String> silentSeats() {
    return seats().stream().filter(node -> !peers.containsKey(node)).toList();
  }

  private long firstOf(Log log) {
    KeptStatus status = reportOf(log);
    return Math.max(log.first(), status == null ? 1 : status.firstSequence());
  }

  private @Nullable KeptStatus reportOf(Log log) {
    KeptStatus status = reports.get(log.node());
    return status != null && status.store().equals(log.store()) ? status : null;
  }

  private long firstKept() {
    Catalog catalog = catalog();
    if (catalog == null) {
      return 1;
    }
    List<Catalog.File> files = catalog.localFiles();
    return files.isEmpty() ? catalog.boundary().sequence() : files.getFirst().first();
  }

  private @Nullable Catalog catalog() {
    Hash name = inForce();
    return name == null ? null : inventory.catalog(name);
  }

  private @Nullable Hash inForce() {
    CatalogEntry entry = history.catalogEntries().applied();
    return entry == null ? null : entry.catalog();
  }

  private static Stream<Hash> completeCatalogs(KeptStatus status) {
    return Stream.of(status.catalog(), status.next()).filter(Objects::nonNull);
  }
}
