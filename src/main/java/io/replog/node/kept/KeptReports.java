package io.replog.node.kept;

import io.replog.core.stream.CatalogEntry;
import io.replog.node.api.CompactionApi;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LastCopy;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Says how far this node follows compaction: to its peers in a {@link KeptStatus}, and to operators
 * in a {@link CompactionApi.Status}. It changes no file. A node sends nothing until a master has
 * begun compaction. On the node's thread only, unless a method says otherwise.
 */
public final class KeptReports {
  private final KeptReplica replica;
  private final LocalLog localLog;
  private final CatalogEntries entries;
  private final KeptInventory inventory;
  private final KeptTransfer transfer;
  private final Consumer<KeptStatus> broadcast;
  private @Nullable KeptStatus sent;
  private CompactionApi.@Nullable Progress progress;
  private volatile CompactionApi.@Nullable Status shown;

  KeptReports(
      KeptReplica replica,
      LocalLog localLog,
      CatalogEntries entries,
      KeptInventory inventory,
      KeptTransfer transfer,
      Consumer<KeptStatus> broadcast) {
    this.replica = replica;
    this.localLog = localLog;
    this.entries = entries;
    this.inventory = inventory;
    this.transfer = transfer;
    this.broadcast = broadcast;
  }

  /** Returns null if compaction has never been on. From any thread. */
  public CompactionApi.@Nullable Status shown() {
    return shown;
  }

  /** Sets the active master's progress; null once this node no longer leads compaction. */
  public void show(CompactionApi.@Nullable Progress now) {
    progress = now;
  }

  /** Tells a peer of the format before that peer copies anything. */
  public void greet(String node, UUID store, Consumer<KeptMessage> link) {
    if (replica.isFenced() && sent != null && replica.statusOf(node, store) == null) {
      link.accept(sent);
    }
  }

  /** Lets the next {@link #send} repeat an unchanged status. */
  void repeat() {
    sent = null;
  }

  /** Sends the status to all peers, if it has changed. */
  void send(UUID cluster, KeptState state, boolean hasPeers) {
    boolean isAsked = inventory.isOfMaster() ? progress != null : hasPeers;
    if (replica.isFenced() || isAsked) {
      KeptStatus status = status(cluster, state);
      if (!status.equals(sent)) {
        sent = status;
        broadcast.accept(status);
      }
    }
  }

  /** Renews what {@link #shown} returns. */
  void update(@Nullable ServedCatalog served) {
    CatalogEntry entry = entries.saved();
    shown =
        !replica.isFenced() && progress == null
            ? null
            : new CompactionApi.Status(
                served == null ? localLog.log().firstSequence() : served.boundary().sequence(),
                inventory.missingAtHeartbeat(),
                entry == null ? List.of() : entry.lost(),
                progress,
                shownBackfill(),
                inventory.missingAtHeartbeat().isEmpty() ? null : replica.problem());
  }

  /** Files that every secondary lacks too are lost, and not yet to come. */
  private CompactionApi.@Nullable Backfill shownBackfill() {
    if (!inventory.isOfMaster() || inventory.missingCount() == 0) {
      return null;
    }
    boolean hasSource = transfer.sources.hasCompletePeer();
    return hasSource || !replica.hearsAllSecondaries()
        ? new CompactionApi.Backfill(
            inventory.missingBytes(), hasSource, transfer.backfill().awaitedBy())
        : null;
  }

  private KeptStatus status(UUID cluster, KeptState state) {
    CatalogEntry entry = entries.saved();
    boolean isInformed =
        replica.leads()
            || (!inventory.isOfMaster()
                && localLog.state().membership().votes(localLog.state().store()));
    // secondaries hear only masters, so a master without all files passes a loss on
    KeptStatus loss =
        inventory.isOfMaster() && replica.lacksFiles() && !transfer.sources.hasCompletePeer()
            ? LastCopy.reportOfLoss(replica.peerStatuses())
            : null;
    return new KeptStatus(
        cluster,
        localLog.state().store(),
        replica.isFenced(),
        null,
        localLog.log().firstSequence(),
        inventory.committedName() != null,
        isInformed && !state.expectsCatalog(),
        entry == null ? 0 : entry.sequence(),
        entry != null && inventory.isComplete(entry.catalog()) ? entry.catalog() : null,
        entry != null && inventory.isComplete(entry.next()) ? entry.next() : null,
        loss == null ? inventory.missingCount() : loss.missingFiles(),
        loss == null ? problemForPeers(entry) : loss.problem(),
        replica.erasure().erased(),
        replica.disk(),
        replica.masters());
  }

  /**
   * A secondary takes a master's missing files with any problem for a loss ({@link LastCopy}). So a
   * master reports none during a backfill, but does before the search for a lost file has failed.
   */
  private @Nullable String problemForPeers(@Nullable CatalogEntry entry) {
    boolean lacksFiles = entry != null && !inventory.isComplete(entry.catalog());
    boolean hasSource = transfer.canFetchFiles();
    String problem = inventory.isOfMaster() && lacksFiles && hasSource ? null : replica.problem();
    boolean mayBeLost = lacksFiles && !hasSource;
    return problem == null && mayBeLost ? "no reachable node has all kept files" : problem;
  }
}
