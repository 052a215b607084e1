package io.replog.node.kept;

import io.replog.core.Configuration;
import io.replog.core.Hash;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.node.api.KeptForecast;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.disk.DiskFailedException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's part in compaction, whatever its role. It hears the {@link KeptStatus} of its peers,
 * takes over their format, and owns the {@link KeptState}. {@link KeptInventory} knows the files,
 * {@link KeptTransfer} moves them, and {@link KeptReports} tells others. On the node's thread only,
 * unless a method says otherwise.
 */
public final class KeptReplica {
  private static final Logger LOG = LoggerFactory.getLogger(KeptReplica.class);

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final CatalogEntries entries;
  private final NodeRole role;
  private final Supplier<Membership> membership;
  private final Map<String, KeptPeer> peers = new TreeMap<>();
  private final KeptInventory inventory;
  private final KeptTransfer transfer;
  private final KeptReports reports;
  private final EarlyReadiness earlyReadiness;
  private final CompleteStores stores;
  private final KeptCopies copies;
  private final DiskEraser eraser;
  private final MasterDisks masters;

  /** The active master's listener, if this node is that master. */
  private @Nullable Runnable leader;

  private @Nullable String formatProblem;
  private volatile KeptState state;

  /**
   * @param membership returns the newest configurations that this node has heard of
   * @param diskLimitBytes what a master may store, whatever its file system has free
   */
  public KeptReplica(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      NodeRole role,
      Supplier<Membership> membership,
      long diskLimitBytes,
      Consumer<KeptStatus> broadcast) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.history = history;
    this.entries = history.catalogEntries();
    this.role = role;
    this.membership = membership;
    this.state = KeptState.atStart(isFenced());
    history.kept().expectCatalog(state.expectsCatalog());
    history.kept().setYetToCome(true, true);
    this.inventory = new KeptInventory(localLog, history, loop, isMaster(), this::onChange);
    this.transfer =
        new KeptTransfer(config, loop, localLog, history, role, inventory, peers.values(), this);
    this.reports = new KeptReports(this, localLog, entries, inventory, transfer, broadcast);
    this.earlyReadiness =
        new EarlyReadiness(loop, localLog, history, inventory, transfer.backfill(), diskLimitBytes);
    KeptFetcher fetcher = transfer.fetcher;
    this.stores = new CompleteStores(localLog, entries, inventory, fetcher, peers);
    this.copies = new KeptCopies(localLog, history, inventory, fetcher, peers);

    this.eraser = new DiskEraser(localLog, history, loop, inventory, fetcher, this::onChange);
    this.masters = new MasterDisks(history.kept().directory(), loop);

    var _ = localLog.subscribe(this::onLogAdvanced);
    localLog.onDurable(this::onLogAdvanced);
  }

  /** Called at every heartbeat. */
  public void tick() {
    peers
        .values()
        .removeIf(
            peer -> loop.nanoTime() - peer.heardNanos() > config.detection().unhealthy().toNanos());
    inventory.tick();
    transfer.tick();
    if (isMaster()) {
      copies.tick();
      transfer.backfill().tick();
      checkEarlyReadiness();
    }
    reports.repeat();
    advance();
    if (isFenced()) {
      masters.save();
    }
  }

  /** A master-capable node of this cluster has reached a secondary, so it may copy the log. */
  public void onMasterHeard(String node) {
    masters.heard(node);
  }

  /** The log has restarted, so this node is ready again only with the files before it. */
  public void onLogRestarted() {
    state = state.withEnoughFiles(false);
    publish();
  }

  public void onMessage(String node, KeptMessage message, Consumer<KeptMessage> link) {
    switch (message) {
      case KeptStatus status -> {
        UUID cluster = localLog.state().clusterId();
        if (cluster == null || cluster.equals(status.clusterId())) {
          if (role == NodeRole.SECONDARY) {
            masters.heard(status.disk());
          } else {
            copies.onStatus(node, status);
          }
          masters.learn(status.masters());
          KeptPeer peer = new KeptPeer(node, status, loop.nanoTime(), link);
          KeptPeer before = peers.put(node, peer);
          if (before == null || !status.reportsSameFilesAs(before.status())) {
            transfer.fetcher.forgetDenialsOf(node);
          }
          if (isMaster()) {
            earlyReadiness.onStatus(peer);
          }
          if (before == null || !before.status().equals(status)) {
            transfer.fetcher.tick();
            onChange();
          }
        }
      }
      case KeptRequest request -> transfer.onRequest(node, request, link);
      case KeptChunk chunk -> transfer.onChunk(node, chunk);
    }
  }

  /**
   * Returns whether this node has missed no erasure, and has had enough files since its start: all,
   * or those that {@link EarlyReadiness} asks of a master. From any thread.
   */
  public boolean isReady() {
    return state.isReady();
  }

  /** Returns whether this node lacks a kept file before its log, or may lack one. */
  public boolean lacksFiles() {
    ServedCatalog served = history.kept().published();
    return state.expectsCatalog() && (served == null || !hasFiles(served));
  }

  public KeptInventory inventory() {
    return inventory;
  }

  public KeptTransfer transfer() {
    return transfer;
  }

  public KeptReports reports() {
    return reports;
  }

  // ---- for the active master

  /** Sets what runs when this node or a peer has made progress; null once it no longer leads. */
  public void lead(@Nullable Runnable listener) {
    leader = listener;
    reports.show(null);
  }

  /** Saves the format of a directory with kept files. A failure shows in {@link #problem}. */
  public void fence() {
    if (!isFenced() && localLog.isFsyncOverdue()) {
      formatProblem = "an fsync is overdue";
    } else if (!isFenced()) {
      try {
        localLog.saveState(NodeState::withKeptFiles);
        formatProblem = null;
        LOG.info("compaction begins, so the data directory has format 2 node={}", config.id());
      } catch (DiskFullException | DiskFailedException e) {
        formatProblem = e.getMessage();
      }
    }
  }

  /** Returns the status of a peer's store, or null if it has sent none lately. */
  public @Nullable KeptStatus statusOf(String node, @Nullable UUID store) {
    return stores.statusOf(node, store);
  }

  public List<KeptStatus> peerStatuses() {
    return peers.values().stream().map(KeptPeer::status).toList();
  }

  public CompleteStores stores() {
    return stores;
  }

  public KeptCopies copies() {
    return copies;
  }

  /** Returns null unless the disks should have kept files. */
  public @Nullable KeptForecast forecast(List<KeptCopies.Log> logs) {
    return copies.forecast(logs, lacksFiles());
  }

  public DiskReport disk() {
    return eraser.report();
  }

  /** Returns the master-capable nodes that this node knows of. */
  public List<DiskReport> masters() {
    return masters.reports();
  }

  /** Returns whether this node has obeyed the newest committed entry, apart from fetching. */
  public boolean isSettled() {
    return localLog.streams().advance() && inventory.isSettled();
  }

  /** Returns what keeps this node from following the catalog, or null. */
  public @Nullable String problem() {
    return Stream.of(formatProblem, inventory.problem(), transfer.fetcher.problem())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns whether a majority still has every file after the removal of a seat, given a write
   * quorum with all files: this master has them too, or the remaining seats cover the catalog.
   * Otherwise the backfill hurries.
   *
   * @param hasAllFiles whether a store streams, and has just reported all files
   */
  public boolean mayRemoveSeat(String node, Configuration remaining, Predicate<UUID> hasAllFiles) {
    if (!isFenced()
        || (localLog.streams().advance()
            && (inventory.isComplete(inventory.committedName())
                || Coverage.holds(List.of(remaining), hasAllFiles)))) {
      return true;
    }
    transfer.backfill().hurry("the removal of " + node);
    return false;
  }

  @Nullable String whyNotLost(Hash name) {
    if (transfer.canFetchFiles()) {
      return "another node has %s, but it has not arrived; check the network between the nodes"
          .formatted(KeptDirectory.path(name));
    }
    return leader == null ? null : copies.describeSilence(name);
  }

  Membership membership() {
    return membership.get();
  }

  boolean leads() {
    return leader != null;
  }

  private boolean isMaster() {
    return role != NodeRole.SECONDARY;
  }

  boolean isFenced() {
    return localLog.state().usesKeptFiles();
  }

  private void onLogAdvanced() {
    if (!entries.isSaved() || (state.expectsCatalog() && !isFenced())) {
      advance();
    }
  }

  void onChange() {
    advance();
    if (leader != null) {
      leader.run();
    }
  }

  void advance() {
    UUID cluster = localLog.state().clusterId();
    if (cluster != null) {
      peers.values().removeIf(peer -> !cluster.equals(peer.status().clusterId()));
      if (anyPeer(KeptStatus::isFenced)) {
        fence();
      }
    }
    inventory.advance(transfer.fetcher.needsRoom());
    eraser.advance(
        role == NodeRole.SECONDARY
            ? 0
            : peers.values().stream()
                .mapToLong(peer -> peer.status().disk().era())
                .reduce(eraser.era(), Math::max));
    transfer.advance();
    publish();
    if (cluster != null) {
      reports.send(cluster, state, !peers.isEmpty());
    }
  }

  /** Computes the next state, and shows it to readers and operators. */
  private void publish() {
    ServedCatalog served = history.kept().published();
    state = state.next(facts(served));
    history.kept().expectCatalog(state.expectsCatalog());
    boolean mayGetFiles = transfer.fetcher.problem() == null || transfer.canFetchFiles();
    history.kept().setYetToCome(mayGetFiles, mayGetFiles && !state.hasHadEnoughFiles());
    transfer.reads.update(secondaries(), served, entries.saved(), history.kept().awaitsCatalog());
    reports.update(served);
  }

  private KeptState.Facts facts(@Nullable ServedCatalog served) {
    return new KeptState.Facts(
        isFenced(),
        entries.applied() != null,
        inventory.committedName() != null,
        leads() && localLog.streams().appliedSequence() >= localLog.committedSequence(),
        anyPeer(KeptStatus::hasCatalog),
        anyPeer(KeptStatus::knowsOfNoCatalog),
        served == null ? null : hasFiles(served),
        hasMissedErasure());
  }

  private boolean hasFiles(ServedCatalog served) {
    return served.boundary().sequence() >= localLog.log().firstSequence()
        && inventory.isComplete(inventory.committedName());
  }

  KeptState state() {
    return state;
  }

  boolean hearsAllSecondaries() {
    return peers.keySet().containsAll(secondaries());
  }

  /** Returns the nodes that hold a seat, and those that this node hears. */
  private List<String> secondaries() {
    Stream<String> seated =
        membership.get().newest().seats().stream()
            .filter(seat -> seat.store() != null)
            .map(Seat::node);
    return Stream.concat(seated, peers.keySet().stream()).distinct().toList();
  }

  private void checkEarlyReadiness() {
    if (!state.hasHadEnoughFiles() && earlyReadiness.isReached(membership.get())) {
      state = state.withEnoughFiles(true);
      LOG.info(
          "serving before the backfill ends node={} files={}",
          config.id(),
          inventory.missingCount());
    }
  }

  private boolean hasMissedErasure() {
    return erasure().erased() > eraser.purgedBefore()
        || anyPeer(
            peer ->
                peer.disk().era() == eraser.era() && peer.erasedBefore() > eraser.purgedBefore());
  }

  Erasure erasure() {
    return CatalogEntry.erasureIn(eraser.era(), entries.applied());
  }

  private boolean anyPeer(Predicate<KeptStatus> condition) {
    return peers.values().stream().map(KeptPeer::status).anyMatch(condition);
  }
}
