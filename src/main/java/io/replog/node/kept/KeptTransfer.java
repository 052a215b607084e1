package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.NodeRole;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.KeptDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves kept files between this node and its peers: fetches the missing ones, and answers the
 * peers' requests. {@link KeptReplica} drives it. On the node's thread only.
 */
public final class KeptTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(KeptTransfer.class);

  final FileSources sources;
  final SecondaryReads reads;
  final KeptFetcher fetcher;

  private final NodeConfig config;
  private final LocalHistory history;
  private final KeptInventory inventory;
  private final KeptReplica owner;
  private final ChunkSearch search;
  private final Backfill backfill;
  private final ReplacedFiles replaced;
  private final LateLog lateLog;
  private final KeptCensus census;
  private final BackgroundJob check;

  KeptTransfer(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      NodeRole role,
      KeptInventory inventory,
      Collection<KeptPeer> peers,
      KeptReplica owner) {
    this.config = config;
    this.history = history;
    this.inventory = inventory;
    this.owner = owner;
    CatalogEntries entries = history.catalogEntries();
    this.sources = new FileSources(config, loop, entries, peers);
    this.search = new ChunkSearch(config, loop, sources);
    this.reads = new SecondaryReads(config, loop, search, sources, inventory);
    if (inventory.isOfMaster()) {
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
            () -> inventory.isOfMaster() && sources.areEnough(owner.membership()),
            owner::advance);
    this.fetcher =
        new KeptFetcher(
            config,
            loop,
            localLog,
            history,
            inventory,
            sources,
            backfill,
            owner::whyNotLost,
            owner::onChange);
    this.replaced =
        new ReplacedFiles(
            localLog, entries, inventory, loop, config.replication().requestTimeout(), peers);
    this.lateLog =
        new LateLog(
            config, loop, localLog, entries, inventory, sources, owner::leads, owner::onChange);
    this.census = new KeptCensus(localLog, history, loop, role, peers);
    this.check = new BackgroundJob(loop);
  }

  /** Sets whether missing files wait, so that they do not slow down a candidate's copy. */
  public void postponeFetching(boolean postponed) {
    fetcher.setPostponed(postponed);
  }

  /** A further part of a long message has arrived from a peer. */
  public void onPartReceived(String node) {
    replaced.onPartReceived(node);
    fetcher.onPartReceived(node);
    lateLog.onPartReceived(node);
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
    return sources.hasCompletePeer() || (!inventory.isOfMaster() && sources.hasFetchingPeer());
  }

  public Backfill backfill() {
    return backfill;
  }

  public KeptCensus census() {
    return census;
  }

  /** Called at every heartbeat. */
  void tick() {
    fetcher.tick();
    if (!inventory.isOfMaster()) {
      replaced.tick(fetcher.needsRoom());
    }
  }

  void advance() {
    fetcher.advance();
    lateLog.advance();
  }

  void onRequest(String node, KeptRequest request, Consumer<KeptMessage> link) {
    Hash name = request.name();
    if (isYetToCome(name) && request.isSuspect()) {
      search.suspect(other -> !other.equals(node), name);
    } else if (isYetToCome(name)) {
      search.relay(node, request, link);
    } else if (request.isSuspect()) {
      checkOwnCopy(name);
    } else if (name.equals(KeptCensus.NAME)) {
      census.onRequest(node, request, link);
    } else if (name.equals(LateLog.NAME)) {
      link.accept(lateLog.chunk(request));
    } else if (name.equals(ReplacedFiles.NAME)) {
      link.accept(replaced.name(sources.hasCompletePeer()));
    } else {
      link.accept(chunk(request));
    }
  }

  void onChunk(String node, KeptChunk chunk) {
    if (chunk.name().equals(KeptCensus.NAME)) {
      census.onChunk(node, chunk);
    } else if (chunk.name().equals(LateLog.NAME)) {
      lateLog.onChunk(node, chunk);
    } else {
      search.onChunk(node, chunk);
      replaced.onChunk(node, chunk);
      fetcher.onChunk(node, chunk);
      fetcher.advance();
    }
  }

  /** Returns whether this master lacks a file that a secondary has. */
  private boolean isYetToCome(Hash name) {
    return inventory.isOfMaster()
        && inventory.missing().containsKey(name)
        && !history.kept().directory().has(name)
        && sources.hasCompletePeer();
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
          _ -> owner.onChange(),
          why -> LOG.warn("cannot check a kept file node={} why={}", config.id(), why));
    }
  }
}
