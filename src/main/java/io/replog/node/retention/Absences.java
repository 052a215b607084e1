package io.replog.node.retention;

import io.replog.config.NodeSettings;
import io.replog.core.Configuration;
import io.replog.core.Hash;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.api.StorageApi.LeftBehind;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.KeptStatus;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which secondaries the active master leaves behind, so that a minority fills no disk. It
 * has one {@link Patience} for each seat and learner. No safety depends on the result: a trim takes
 * only committed entries, and a keep needs a majority in any case. So the result stays in this
 * master's memory, and the next master begins to count anew. On the node's thread only.
 */
public final class Absences {
  private static final Logger LOG = LoggerFactory.getLogger(Absences.class);

  private final MasterContext context;
  private final LocalLog localLog;
  private final Replicators replicators;
  private final Map<String, Patience> byNode = new TreeMap<>();

  public Absences(MasterContext context, Replicators replicators) {
    this.context = context;
    this.localLog = context.localLog();
    this.replicators = replicators;
  }

  /** Called at every heartbeat. */
  public void tick() {
    Duration absentAfter = context.config().retention().absentAfter();
    if (absentAfter.equals(NodeSettings.Retention.NEVER)) {
      return;
    }
    NodeSettings.Detection detection = context.config().detection();
    boolean isLow = isAnyDiskLow();
    Duration limit =
        isLow && detection.unhealthy().compareTo(absentAfter) < 0
            ? detection.unhealthy()
            : absentAfter;
    Patience.Beat beat =
        new Patience.Beat(limit.dividedBy(detection.heartbeat()), isLow, localLog.lastSequence());
    Set<String> nodes = new HashSet<>();
    seats().forEach(seat -> nodes.add(seat.node()));
    replicators.forEach(replicator -> nodes.add(replicator.node()));
    byNode.keySet().retainAll(nodes);
    nodes.forEach(node -> byNode.computeIfAbsent(node, _ -> new Patience()));
    byNode.forEach((node, patience) -> observe(node, patience, beat));
  }

  /** Returns whether the steps of compaction go on without a secondary, given a majority. */
  public boolean isLeftBehind(String node) {
    Patience patience = byNode.get(node);
    return patience != null && patience.isLeftBehind();
  }

  /** Returns whether steps wait for a secondary: it is not left behind, or a majority needs it. */
  public boolean isAwaited(String node) {
    return !isLeftBehind(node) || !isQuorum(_ -> true);
  }

  /**
   * Returns whether appends and steps need room on a secondary's disk. They need none on a low disk
   * if the roomier ones are a majority: that secondary is left behind once it cannot keep up. Those
   * may be low too, because a disk that has used up its reserve must not hold their steps.
   */
  public boolean needsRoomOn(String node) {
    SecondaryReplicator replicator = replicators.byNode(node);
    boolean mayFillUp =
        replicator != null
            && !context.config().retention().absentAfter().equals(NodeSettings.Retention.NEVER)
            && isLow(replicator)
            && isQuorum(
                other -> freeBytes(other) > freeBytes(replicator) && replicators.canStandIn(other));
    return isAwaited(node) && !mayFillUp;
  }

  /** Returns the secondaries for which the master keeps no entries. */
  Set<String> withoutEntries() {
    return nodesWith(patience -> !patience.holdsLog());
  }

  /** Returns the seats that have waited too long for a store. */
  Set<String> longVacant() {
    return nodesWith(Patience::isLongVacant);
  }

  /** Tells operators who is left behind, and what each has to copy at most. */
  List<LeftBehind> describe() {
    return byNode.entrySet().stream()
        .filter(one -> one.getValue().isLeftBehind())
        .map(one -> new LeftBehind(one.getKey(), bytesToCopy(one.getValue())))
        .toList();
  }

  private void observe(String node, Patience patience, Patience.Beat beat) {
    boolean wasLeftBehind = patience.isLeftBehind();
    SecondaryReplicator replicator = replicators.byNode(node);
    UUID store = replicator == null ? null : replicator.store();
    patience.onLog(
        beat,
        store,
        replicator == null ? 0 : replicator.unneededUpTo(),
        replicator != null && replicators.isFollowing(replicator));
    patience.onSeat(
        beat, seats().stream().anyMatch(seat -> seat.node().equals(node) && !seat.heldBy(store)));
    KeptReplica own = context.kept();
    KeptStatus status = own.statusOf(node, store);
    patience.onFiles(
        beat,
        canSendAllFiles() && !own.stores().hasAllFiles(node, store),
        status == null ? null : status.catalog(),
        status == null ? null : status.missingFiles());
    if (patience.isLeftBehind() && !wasLeftBehind) {
      LOG.warn("leaving a secondary behind secondary={} lowDisk={}", node, beat.isDiskLow());
    } else if (wasLeftBehind && !patience.isLeftBehind()) {
      LOG.info("waiting for a secondary again secondary={}", node);
    }
  }

  /** A secondary can fetch only what the master has, or passes on from another secondary. */
  private boolean canSendAllFiles() {
    KeptReplica own = context.kept();
    return context.state().usesKeptFiles()
        && (own.inventory().isComplete(catalogInForce()) || own.transfer().canFetchFiles());
  }

  private boolean isAnyDiskLow() {
    DiskSpace space = localLog.space();
    Long free = space.measure();
    boolean isLow =
        free != null
            && space.describe(context.config().id(), free, localLog.log().segmentBytes()).isLow();
    return isLow || replicators.stream().anyMatch(this::isLow);
  }

  private boolean isLow(SecondaryReplicator replicator) {
    FreeSpace report = replicator.session().freeSpace();
    return report != null
        && localLog
            .space()
            .describe(replicator.node(), report.usableBytes(), report.segmentBytes())
            .isLow();
  }

  private static long freeBytes(SecondaryReplicator replicator) {
    FreeSpace report = replicator.session().freeSpace();
    return report == null ? Long.MAX_VALUE : report.usableBytes();
  }

  /** Returns whether such secondaries are a write quorum without those that are left behind. */
  private boolean isQuorum(Predicate<SecondaryReplicator> condition) {
    return replicators.isWriteQuorum(one -> !isLeftBehind(one.node()) && condition.test(one));
  }

  private long bytesToCopy(Patience patience) {
    long copied = patience.mostCopied();
    return (copied < localLog.lastSequence() ? localLog.space().segmentBytesAfter(copied) : 0)
        + (Objects.equals(patience.lastCatalog(), catalogInForce())
            ? 0
            : context.history().keptBytes());
  }

  private @Nullable Hash catalogInForce() {
    CatalogEntry entry = context.history().catalogEntries().saved();
    return entry == null ? null : entry.catalog();
  }

  private List<Seat> seats() {
    return context.state().membership().inForce().stream()
        .map(Configuration::seats)
        .flatMap(List::stream)
        .toList();
  }

  private Set<String> nodesWith(Predicate<Patience> condition) {
    return byNode.entrySet().stream()
        .filter(one -> condition.test(one.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
