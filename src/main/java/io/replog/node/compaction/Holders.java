package io.replog.node.compaction;

import static java.util.Objects.requireNonNullElse;

import io.replog.core.Condition.Kind;
import io.replog.core.Configuration;
import io.replog.core.Hash;
import io.replog.core.Seat;
import io.replog.node.kept.CompleteStores.Standing;
import io.replog.node.kept.Coverage;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.DiskSpace;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.node.retention.Absences;
import io.replog.node.retention.Obstacle;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that must have every kept file: a majority, and every seat and learner that is not left
 * behind. The master need not be one of them if the secondaries are a majority without it ({@link
 * Coverage}). An erasure waits for those that are left behind too. Each check returns what holds
 * compaction, or null. On the node's thread only.
 */
final class Holders {
  /** The disk with the least room. */
  record Fullest(String node, long freeBytes) {}

  private interface Check {
    @Nullable Obstacle objection(String node, KeptStatus status);
  }

  private final MasterContext context;
  private final KeptReplica own;
  private final Absences absences;
  private final Replicators replicators;

  Holders(MasterContext context, Replicators replicators, Absences absences) {
    this.context = context;
    this.absences = absences;
    this.own = context.kept();
    this.replicators = replicators;
  }

  /**
   * Checks that a majority could save the format, and that its members have reported their room.
   */
  @Nullable Obstacle unreported() {
    for (SecondaryReplicator one : replicators) {
      if (one.isStreaming() && own.statusOf(one.node(), one.store()) == null) {
        return new Obstacle.NotFollowing(one.node());
      }
    }
    return replicators.isWriteQuorum(replicators::canFetchFiles) ? null : withoutMajority();
  }

  /** Checks the room for a first step. After the fence, nothing else can free a disk. */
  @Nullable Obstacle tooFull() {
    Fullest disk = fullestOf(_ -> true);
    long needed =
        Math.max(
            context.localLog().log().segmentBytes(), context.localLog().space().longFrameBytes());
    return disk.freeBytes() < needed ? needsRoom(disk) : null;
  }

  Obstacle needsRoom(Fullest disk) {
    long segment = context.localLog().log().segmentBytes();
    long reserve = DiskSpace.reserveBytes(segment, context.localLog().streams().memoryBytes());
    DiskSpace space = context.localLog().space();
    ServedCatalog catalog = context.history().kept().published();
    long longestFile =
        catalog == null
            ? 0
            : catalog.localFiles().stream().mapToLong(Catalog.File::bytes).max().orElse(0);
    reserve += Math.max(space.longFrameBytes(), space.longFrameBytes(longestFile));
    return new Obstacle.NoRoom(
        disk.node(), disk.freeBytes(), Math.max(reserve - disk.freeBytes(), segment));
  }

  @Nullable Obstacle unfenced() {

    return context.state().usesKeptFiles()
        ? objectionToKeep(
            (node, status) ->
                status.isFenced() ? null : new Obstacle.Unfenced(node, status.problem()))
        : new Obstacle.Unfenced(context.config().id(), own.problem());
  }

  /**
   * Returns whether every node that could commit an entry now has saved the format. So caps and
   * cuts go on after a takeover, although a secondary is absent.
   */
  boolean isQuorumFenced() {
    List<UUID> fenced =
        statuses().values().stream().filter(KeptStatus::isFenced).map(KeptStatus::store).toList();
    return context.state().usesKeptFiles()
        && context.state().membership().writeQuorum(fenced::contains)
        && replicators.stream()
            .filter(SecondaryReplicator::isStreaming)
            .allMatch(replicator -> fenced.contains(replicator.store()));
  }

  /**
   * Checks that they have a catalog and its files.
   *
   * @param obeyed the entry that they must have saved, so that no earlier one deletes these files
   */
  @Nullable Obstacle lacking(@Nullable Hash catalog, long obeyed) {

    Check hasFiles =
        (node, status) ->
            status.isFenced()
                    && status.sequence() == obeyed
                    && (catalog == null || status.has(catalog))
                ? null
                : new Obstacle.LacksFiles(node, status.problem());
    if (!own.inventory().isComplete(catalog)
        && !(own.inventory().hasCatalog(catalog) && isCovered(hasFiles))) {
      return new Obstacle.LacksFiles(context.config().id(), own.problem());
    }
    return objectionToKeep(hasFiles);
  }

  /**
   * Checks that all seats and learners, and all standbys that they know, have erased their disks.
   */
  @Nullable Obstacle unerased(long era, long seal) {
    Obstacle why = firstObjection((_, _) -> null);
    if (why != null) {
      return unlessOwnFilesLack(why);
    }
    for (PeerSession session : context.secondaries().all()) {
      if (replicators.bySession(session) == null) {
        return unlessOwnFilesLack(new Obstacle.Absent(session.node()));
      }
    }
    List<DiskReport> unerased =
        disks(era, seal).stream()
            .filter(disk -> !disk.hasDeparted() && !disk.hasErased(era, seal))
            .toList();
    if (unerased.isEmpty()) {
      return null;
    }
    DiskReport first = unerased.getFirst();
    if (first.problem() != null) {
      // all disks that need an operator, so that one visit frees the erasure
      return new Obstacle.Unerased(
          unerased.stream().filter(disk -> disk.problem() != null).toList());
    }
    return isStandby(first.node())
        ? new Obstacle.UnerasedStandby(first.node())
        : new Obstacle.Unerased(List.of(first));
  }

  /** Explains a missing majority. A returning secondary may restore it without an operator. */
  Obstacle withoutMajority() {
    Map<String, KeptStatus> statuses = statuses();
    if (replicators.isWriteQuorum(replicators::canFetchFiles)) {
      for (String node : own.copies().seats()) {
        KeptStatus status = statuses.get(node);
        if (status != null
            && own.stores().standingOf(node, status.store()) == Standing.LACKS_FILES) {
          return unlessOwnFilesLack(new Obstacle.LacksFiles(node, status.problem()));
        }
      }
    }
    if (replicators.isWriteQuorum(replicators::isAnswering)) {
      for (SecondaryReplicator one : replicators) {
        boolean isSeat = context.state().membership().votes(one.store());
        if (isSeat && replicators.isAnswering(one)) {
          if (context.health().has(one.node(), Kind.DISK_FAILED)) {
            return new Obstacle.DiskFailed(one.node());
          }
          if (context.health().has(one.node(), Kind.DISK_FULL) || !one.storeAcks().writable()) {
            return new Obstacle.DiskFull(one.node());
          }
        }
      }
    }
    return Obstacle.Plain.NO_MAJORITY;
  }

  /** While the master lacks files, the remedy for a secondary could destroy their last copy. */
  private Obstacle unlessOwnFilesLack(Obstacle ofSecondary) {
    return own.lacksFiles()
        ? new Obstacle.LacksFiles(context.config().id(), own.problem())
        : ofSecondary;
  }

  private boolean isStandby(String node) {
    return !node.equals(context.config().id()) && !statuses().containsKey(node);
  }

  /** Returns one report for each known node. Secondaries may have older ones of a standby. */
  Collection<DiskReport> disks(long era, long seal) {
    BinaryOperator<DiskReport> newer =
        (one, other) ->
            other.hasErased(era, seal) || (one.hasDeparted() && !one.hasErased(era, seal))
                ? other
                : one;
    Map<String, DiskReport> all = new TreeMap<>();
    for (KeptStatus status : statuses().values()) {
      status.masters().forEach(disk -> all.merge(disk.node(), disk, newer));
    }
    own.masters().forEach(disk -> all.merge(disk.node(), disk, newer));
    statuses().values().forEach(status -> all.put(status.disk().node(), status.disk()));
    all.put(own.disk().node(), own.disk());
    return all.values();
  }

  /** Returns the other nodes that may have kept files: seats, learners and standbys. */
  Set<String> others() {
    Set<String> nodes = new TreeSet<>(own.copies().seats());
    disks(own.disk().era(), Long.MAX_VALUE).stream()
        .filter(disk -> !disk.hasDeparted())
        .forEach(disk -> nodes.add(disk.node()));
    nodes.remove(context.config().id());
    return nodes;
  }

  /** Returns the latest beginning of a log. Earlier entries are given up or archived. */
  long latestStart() {
    return statuses().values().stream()
        .mapToLong(KeptStatus::firstSequence)
        .reduce(context.localLog().log().firstSequence(), Math::max);
  }

  /** Returns the fullest disk that a step needs. */
  Fullest fullest() {
    return fullestOf(absences::needsRoomOn);
  }

  /** Returns the least room on an awaited disk. Early steps may keep that one from filling up. */
  long leastFreeBytes() {
    return fullestOf(absences::isAwaited).freeBytes();
  }

  private Fullest fullestOf(Predicate<String> nodes) {
    Fullest fullest =
        new Fullest(
            context.config().id(),
            requireNonNullElse(context.localLog().space().measure(), Long.MAX_VALUE));
    for (SecondaryReplicator replicator : replicators) {
      FreeSpace report = replicator.session().freeSpace();
      if (report != null
          && nodes.test(replicator.node())
          && report.usableBytes() < fullest.freeBytes()) {
        fullest = new Fullest(replicator.node(), report.usableBytes());
      }
    }
    return fullest;
  }

  /** Returns the status of each secondary that has sent one lately. */
  Map<String, KeptStatus> statuses() {
    Map<String, KeptStatus> all = new TreeMap<>();
    for (SecondaryReplicator replicator : replicators) {
      KeptStatus status = own.statusOf(replicator.node(), replicator.store());
      if (status != null) {
        all.put(replicator.node(), status);
      }
    }
    return all;
  }

  /** Like {@link #firstObjection}, but a majority may go on without those that are left behind. */
  private @Nullable Obstacle objectionToKeep(Check check) {
    Obstacle ofAwaited = firstObjectionOf(node -> !absences.isLeftBehind(node), check);
    if (ofAwaited != null) {
      return ofAwaited;
    }
    return context.state().membership().writeQuorum(agreeing(check)::contains)
        ? null
        : requireNonNullElse(firstObjection(check), Obstacle.Plain.NO_MAJORITY);
  }

  private boolean isCovered(Check hasFiles) {
    return Coverage.holds(context.state().membership().inForce(), agreeing(hasFiles)::contains);
  }

  private List<UUID> agreeing(Check check) {
    return replicators.stream()
        .filter(replicator -> objectionOf(replicator, check) == null)
        .map(SecondaryReplicator::store)
        .toList();
  }

  private @Nullable Obstacle firstObjection(Check check) {
    return firstObjectionOf(_ -> true, check);
  }

  private @Nullable Obstacle firstObjectionOf(Predicate<String> nodes, Check check) {
    for (Configuration configuration : context.state().membership().inForce()) {
      for (Seat seat : configuration.seats()) {
        if (nodes.test(seat.node()) && replicators.byNode(seat.node()) == null) {
          return new Obstacle.Absent(seat.node());
        }
      }
    }
    for (SecondaryReplicator replicator : replicators) {
      Obstacle why = nodes.test(replicator.node()) ? objectionOf(replicator, check) : null;
      if (why != null) {
        return why;
      }
    }
    return null;
  }

  private @Nullable Obstacle objectionOf(SecondaryReplicator replicator, Check check) {
    String node = replicator.node();
    if (!replicator.session().hasReported()) {
      return new Obstacle.Absent(node);
    }

    KeptStatus status = own.statusOf(node, replicator.store());
    return status == null || !replicator.isStreaming()
        ? new Obstacle.NotFollowing(node)
        : check.objection(node, status);
  }
}
