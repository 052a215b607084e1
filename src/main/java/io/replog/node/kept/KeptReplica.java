package io.replog.node.kept;

import io.replog.core.Configuration;
import io.replog.core.Hash;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.KeptForecast;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LastCopy;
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
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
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
 * One node's part in compaction, whatever its role. It exchanges {@link KeptStatus} with its peers,
 * takes over their format, and serves them its files. A node sends nothing until a master has
 * switched compaction on. On the node's thread only, unless a method says otherwise.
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
  private final Consumer<KeptStatus> broadcast;
  private final Map<String, KeptPeer> peers = new TreeMap<>();
  private final KeptInventory inventory;
  private final FileSources sources;
  private final ChunkSearch search;
  private final SecondaryReads reads;
  private final Backfill backfill;
  private final EarlyReadiness earlyReadiness;
  private final KeptFetcher fetcher;
  private final ReplacedFiles replaced;
  private final LateLog lateLog;
  private final CompleteStores stores;
  private final KeptCopies copies;
  private final KeptCensus census;
  private final DiskEraser eraser;
  private final MasterDisks masters;
  private final BackgroundJob check;

  /** The active master's listener, if this node is that master. */
  private @Nullable Runnable leader;

  private @Nullable KeptStatus sent;
  private @Nullable String formatProblem;

  /** A log may have restarted after a boundary, and not have reached the keep that tells of it. */
  private boolean expectsCatalog;

  private boolean hasHadEnoughFiles;
  private volatile boolean isReady;
  private volatile CompactionApi.@Nullable Status shown;
  private CompactionApi.@Nullable Progress progress;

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
    this.broadcast = broadcast;
    this.expectsCatalog = isFenced();
    this.isReady = !expectsCatalog;
    history.kept().publish(null, expectsCatalog);
    history.kept().setYetToCome(true, true);
    this.inventory = new KeptInventory(localLog, history, loop, isMaster(), this::onChange);
    this.sources = new FileSources(config, loop, entries, peers.values());
    this.search = new ChunkSearch(config, loop, sources);
    this.reads = new SecondaryReads(config, loop, search, sources, inventory);
    if (isMaster()) {
      history.kept().setSecondaries(reads);
    }
    this.backfill =
        new Backfill(
            config,
            loop,
            localLog,
            history,
            inventory,
            sources,
            () -> isMaster() && sources.areEnough(membership.get()),
            this::advance);
    this.earlyReadiness =
        new EarlyReadiness(loop, localLog, history, inventory, backfill, diskLimitBytes);
    this.fetcher =
        new KeptFetcher(
            config,
            loop,
            localLog,
            history,
            inventory,
            sources,
            backfill,
            this::whyNotLost,
            this::onChange);
    this.replaced =
        new ReplacedFiles(
            localLog,
            entries,
            inventory,
            loop,
            config.replication().requestTimeout(),
            peers.values());
    this.lateLog =
        new LateLog(
            config,
            loop,
            localLog,
            entries,
            inventory,
            sources,
            () -> leader != null,
            this::onChange);
    this.stores = new CompleteStores(localLog, entries, inventory, fetcher, peers);
    this.copies = new KeptCopies(localLog, history, inventory, fetcher, peers);
    this.census = new KeptCensus(localLog, history, loop, role, peers.values());
    this.eraser = new DiskEraser(localLog, history, loop, inventory, fetcher, this::onChange);
    this.masters = new MasterDisks(history.kept().directory(), loop);
    this.check = new BackgroundJob(loop);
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
    fetcher.tick();
    if (role == NodeRole.SECONDARY) {
      replaced.tick(fetcher.needsRoom());
    } else {
      copies.tick();
      backfill.tick();
      checkEarlyReadiness();
    }
    sent = null;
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
    hasHadEnoughFiles = false;
    publish();
  }

  /** Sets whether missing files wait, so that they do not slow down a candidate's copy. */
  public void postponeFetching(boolean postponed) {
    fetcher.setPostponed(postponed);
  }

  /** Tells a peer of the format before that peer copies anything. */
  public void greet(String node, UUID store, Consumer<KeptMessage> link) {
    if (isFenced() && sent != null && statusOf(node, store) == null) {
      link.accept(sent);
    }
  }

  /** A further part of a long message has arrived from a peer. */
  public void onPartReceived(String node) {
    replaced.onPartReceived(node);
    fetcher.onPartReceived(node);
    lateLog.onPartReceived(node);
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
            fetcher.forgetDenialsOf(node);
          }
          if (isMaster()) {
            earlyReadiness.onStatus(peer);
          }
          if (before == null || !before.status().equals(status)) {
            fetcher.tick();
            onChange();
          }
        }
      }
      case KeptRequest request when isYetToCome(request.name()) -> {
        if (request.isSuspect()) {
          search.suspect(other -> !other.equals(node), request.name());
        } else {
          search.relay(node, request, link);
        }
      }
      case KeptRequest request when request.isSuspect() -> checkOwnCopy(request.name());
      case KeptRequest request when request.name().equals(KeptCensus.NAME) ->
          census.onRequest(node, request, link);
      case KeptChunk chunk when chunk.name().equals(KeptCensus.NAME) -> census.onChunk(node, chunk);
      case KeptRequest request when request.name().equals(LateLog.NAME) ->
          link.accept(lateLog.chunk(request));
      case KeptChunk chunk when chunk.name().equals(LateLog.NAME) -> lateLog.onChunk(node, chunk);
      case KeptRequest request when request.name().equals(ReplacedFiles.NAME) ->
          link.accept(replaced.name(sources.hasCompletePeer()));
      case KeptRequest request -> link.accept(chunk(request));
      case KeptChunk chunk -> {
        search.onChunk(node, chunk);
        replaced.onChunk(node, chunk);
        fetcher.onChunk(node, chunk);
        fetcher.advance();
      }
    }
  }

  /**
   * Returns whether this node has missed no erasure, and has had enough files since its start: all,
   * or those that {@link EarlyReadiness} asks of a master. From any thread.
   */
  public boolean isReady() {
    return isReady;
  }

  /** Returns whether this node lacks a kept file before its log, or may lack one. */
  public boolean lacksFiles() {
    Catalog served = history.kept().published();
    return expectsCatalog
        && (served == null
            || served.boundary().sequence() < localLog.log().firstSequence()
            || !isComplete(catalogInForce()));
  }

  /** Returns whether this node copies the entries between the boundary and its log. */
  public boolean isExtendingLog() {
    return lateLog.isCopying();
  }

  /** Returns why the last copy of those entries has failed, or null. */
  public @Nullable String whyLogIsLate() {
    return lateLog.problem();
  }

  /**
   * Returns whether another node has all files, so that those which this node lacks are yet to
   * come.
   */
  public boolean canFetchFiles() {
    return sources.hasCompletePeer() || (!isMaster() && sources.hasFetchingPeer());
  }

  /** Returns null if compaction has never been on. From any thread. */
  public CompactionApi.@Nullable Status shown() {
    return shown;
  }

  // ---- for the active master

  /** Sets what runs when this node or a peer has made progress; null once it no longer leads. */
  public void lead(@Nullable Runnable listener) {
    leader = listener;
    progress = null;
  }

  public void show(CompactionApi.Progress now) {
    progress = now;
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

  /** Returns a catalog of the saved entry, or null while this node lacks it. */
  public @Nullable Catalog catalog(Hash name) {
    return inventory.catalog(name);
  }

  public boolean isComplete(@Nullable Hash catalog) {
    return inventory.isComplete(catalog);
  }

  /** Returns whether this node has a catalog of the saved entry, with or without its files. */
  public boolean hasCatalog(@Nullable Hash name) {
    return name == null
        || (inventory.catalog(name) != null && !inventory.missing().containsKey(name));
  }

  /** Returns whether this master has the open offer's catalog, and the files that it adds. */
  public boolean hasOfferedFiles() {
    CatalogEntry entry = entries.saved();
    return entry != null && entry.next() != null && !inventory.lacksOfferedFile();
  }

  /** Returns the files of the catalog in force that this node lacks. */
  public List<Hash> missingFiles() {
    return inventory.missingInForce();
  }

  public int missingCount() {
    return inventory.missingCount();
  }

  /** Returns the size of the {@link #missingFiles}. */
  public long missingBytes() {
    return inventory.missingBytes();
  }

  public KeptCopies copies() {
    return copies;
  }

  /** Returns null unless the disks should have kept files. */
  public @Nullable KeptForecast forecast(List<KeptCopies.Log> logs) {
    return copies.forecast(logs, lacksFiles());
  }

  /** Returns whether this master has the offered files that go only to the archive. */
  public boolean canUploadOffer() {
    return inventory.toUpload().stream().allMatch(history.kept().directory()::has);
  }

  public Backfill backfill() {
    return backfill;
  }

  public KeptCensus census() {
    return census;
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
    return Stream.of(formatProblem, inventory.problem(), fetcher.problem())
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
            && (isComplete(catalogInForce()) || Coverage.holds(List.of(remaining), hasAllFiles)))) {
      return true;
    }
    backfill.hurry("the removal of " + node);
    return false;
  }

  private @Nullable String whyNotLost(Hash name) {
    if (canFetchFiles()) {
      return "another node has %s, but it has not arrived; check the network between the nodes"
          .formatted(KeptDirectory.path(name));
    }
    return leader == null ? null : copies.describeSilence(name);
  }

  /** Returns whether this master lacks a file that a secondary has. */
  private boolean isYetToCome(Hash name) {
    return isMaster()
        && inventory.missing().containsKey(name)
        && !history.kept().directory().has(name)
        && sources.hasCompletePeer();
  }

  private boolean isMaster() {
    return role != NodeRole.SECONDARY;
  }

  private boolean isFenced() {
    return localLog.state().usesKeptFiles();
  }

  private @Nullable Hash catalogInForce() {
    CatalogEntry entry = entries.applied();
    return entry == null ? null : entry.catalog();
  }

  private void onLogAdvanced() {
    if (!entries.isSaved() || (expectsCatalog && !isFenced())) {
      advance();
    }
  }

  private void onChange() {
    advance();
    if (leader != null) {
      leader.run();
    }
  }

  private void advance() {
    UUID cluster = localLog.state().clusterId();
    if (cluster != null) {
      peers.values().removeIf(peer -> !cluster.equals(peer.status().clusterId()));
      if (anyPeer(KeptStatus::isFenced)) {
        fence();
      }
    }
    inventory.advance(fetcher.needsRoom());
    eraser.advance(
        role == NodeRole.SECONDARY
            ? 0
            : peers.values().stream()
                .mapToLong(peer -> peer.status().disk().era())
                .reduce(eraser.era(), Math::max));
    fetcher.advance();
    lateLog.advance();
    publish();
    boolean isAsked = role == NodeRole.SECONDARY ? !peers.isEmpty() : progress != null;
    if (cluster != null && (isFenced() || isAsked)) {
      KeptStatus status = status(cluster);
      if (!status.equals(sent)) {
        sent = status;
        broadcast.accept(status);
      }
    }
  }

  private void publish() {
    Hash inForce = catalogInForce();
    boolean knowsAll =
        leader != null && localLog.streams().appliedSequence() >= localLog.committedSequence();
    if (inForce != null || knowsAll) {
      expectsCatalog = inForce != null;
    } else if (anyPeer(KeptStatus::hasCatalog)) {
      expectsCatalog = true;
    } else if (!isFenced() || anyPeer(KeptStatus::knowsOfNoCatalog)) {
      expectsCatalog = false;
    }
    Catalog served = history.kept().published();
    history.kept().publish(served, expectsCatalog);
    long first = localLog.log().firstSequence();
    hasHadEnoughFiles |=
        served == null
            ? entries.applied() != null && !expectsCatalog
            : isComplete(inForce) && served.boundary().sequence() >= first;
    boolean mayGetFiles = fetcher.problem() == null || canFetchFiles();
    history.kept().setYetToCome(mayGetFiles, mayGetFiles && !hasHadEnoughFiles);
    reads.update(secondaries(), served, entries.saved(), history.kept().awaitsCatalog());
    isReady = (hasHadEnoughFiles || !expectsCatalog) && !hasMissedErasure();
    if (isFenced() || progress != null) {

      CatalogEntry entry = entries.saved();
      shown =
          new CompactionApi.Status(
              served == null ? first : served.boundary().sequence(),
              inventory.missingAtHeartbeat(),
              entry == null ? List.of() : entry.lost(),
              progress,
              shownBackfill(),
              inventory.missingAtHeartbeat().isEmpty() ? null : problem());
    } else {
      shown = null;
    }
  }

  /** Files that every secondary lacks too are lost, and not yet to come. */
  private CompactionApi.@Nullable Backfill shownBackfill() {
    if (!isMaster() || inventory.missingCount() == 0) {
      return null;
    }
    boolean hasSource = sources.hasCompletePeer();
    return hasSource || !peers.keySet().containsAll(secondaries())
        ? new CompactionApi.Backfill(inventory.missingBytes(), hasSource, backfill.awaitedBy())
        : null;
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
    if (!hasHadEnoughFiles && earlyReadiness.isReached(membership.get())) {
      hasHadEnoughFiles = true;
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

  private Erasure erasure() {
    return CatalogEntry.erasureIn(eraser.era(), entries.applied());
  }

  private boolean anyPeer(Predicate<KeptStatus> condition) {
    return peers.values().stream().map(KeptPeer::status).anyMatch(condition);
  }

  private KeptStatus status(UUID cluster) {
    CatalogEntry entry = entries.saved();
    boolean isInformed =
        leader != null
            || (role == NodeRole.SECONDARY
                && localLog.state().membership().votes(localLog.state().store()));
    // secondaries hear only masters, so a master without all files passes a loss on
    KeptStatus loss =
        isMaster() && lacksFiles() && !sources.hasCompletePeer()
            ? LastCopy.reportOfLoss(peerStatuses())
            : null;
    return new KeptStatus(
        cluster,
        localLog.state().store(),
        isFenced(),
        null,
        localLog.log().firstSequence(),
        catalogInForce() != null,
        isInformed && !expectsCatalog,
        entry == null ? 0 : entry.sequence(),
        entry != null && isComplete(entry.catalog()) ? entry.catalog() : null,
        entry != null && isComplete(entry.next()) ? entry.next() : null,
        loss == null ? inventory.missingCount() : loss.missingFiles(),
        loss == null ? problemForPeers(entry) : loss.problem(),
        erasure().erased(),
        eraser.report(),
        masters.reports());
  }

  /**
   * A secondary takes a master's missing files with any problem for a loss ({@link LastCopy}). So a
   * master reports none during a backfill, but does before the search for a lost file has failed.
   */
  private @Nullable String problemForPeers(@Nullable CatalogEntry entry) {
    boolean lacksFiles = entry != null && !isComplete(entry.catalog());
    boolean hasSource = canFetchFiles();
    String problem = isMaster() && lacksFiles && hasSource ? null : problem();
    boolean mayBeLost = lacksFiles && !hasSource;
    return problem == null && mayBeLost ? "no reachable node has all kept files" : problem;
  }

  private KeptChunk chunk(KeptRequest request) {
    KeptDirectory directory = history.kept().directory();
    Hash name = request.name();
    if (directory.has(name) && request.position() >= 0) {
      try {
        byte[] bytes = directory.source(name).read(request.position(), config.batchBytes());
        if (bytes.length == 0) {
          checkOwnCopy(name);
        }
        return new KeptChunk(
            name, request.position(), directory.size(name), ByteBuffer.wrap(bytes));
      } catch (IOException e) {
        directory.markDamaged(name, StorageException.of(KeptDirectory.path(name), e));
      } catch (StorageException e) {
        directory.markDamaged(name, e);
      }
    }
    return new KeptChunk(name, request.position(), 0, ByteBuffer.allocate(0));
  }

  /** Secondaries fetch only from masters, so a master must repair its copy for them. */
  private void checkOwnCopy(Hash name) {
    boolean isCatalog = inventory.catalog(name) != null;
    if (!check.isRunning() && history.kept().directory().has(name)) {
      check.run(
          () -> history.kept().directory().check(name, isCatalog),
          _ -> onChange(),
          why -> LOG.warn("cannot check a kept file node={} why={}", config.id(), why));
    }
  }
}
