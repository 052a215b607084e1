package io.replog.node.secondary;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.ReorderWindow;
import io.replog.node.local.FaultGate;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StoreSteps;
import io.replog.node.local.StoreSteps.Step;
import io.replog.replication.PeerMessage.DeliveryFailed;
import io.replog.replication.PeerMessage.Diverged;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReconcileLog;
import io.replog.replication.PeerMessage.Replicate;
import io.replog.storage.disk.StorageException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Receives entries from the master and appends them to the secondary's log in order. {@link
 * SecondaryRole} passes the {@link Replicate} and {@link ReconcileLog} messages to it. Entries that
 * arrive too early wait in a bounded window (docs/internals/protocol.md, <i>Normal operation</i>,
 * rule 2). This class also reconciles the log with that of a new master: it truncates entries that
 * differ and receives the missing ones (<i>Becoming master</i>, step 4).
 *
 * <p>Use on the node's thread only.
 */
final class ReplicationReceiver {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationReceiver.class);
  private static final int MAX_REORDER_BYTES = 8 << 20;
  private static final long MAX_REORDER_DISTANCE = 100_000;

  /**
   * A reconciliation that has begun: the log is being made equal to the master's. The log keeps its
   * old epoch until it contains the master's log up to {@code endSequence}.
   */
  private record Reconciliation(
      Mastership mastership, long endSequence, Hash endHash, Membership membership) {}

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final FaultGate faults;
  private final ManualEntries manualEntries;
  private final SecondaryRole role;
  private final StoreSteps steps;
  private final ReorderWindow reorder = new ReorderWindow(MAX_REORDER_BYTES, MAX_REORDER_DISTANCE);
  private @Nullable Reconciliation reconciliation;
  private long lastReceived;
  private long announcedCommitted;

  /** Reason of the last failed write that was logged; empty after a successful one. */
  private String lastFailure = "";

  ReplicationReceiver(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      FaultGate faults,
      ManualEntries manualEntries,
      StoreSteps steps,
      SecondaryRole role) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.faults = faults;
    this.manualEntries = manualEntries;
    this.steps = steps;
    this.role = role;
    this.lastReceived = localLog.lastSequence();
  }

  /** Highest contiguous sequence received, whether it is stored or waits for an injected delay. */
  long lastReceived() {
    return lastReceived;
  }

  /**
   * Returns whether this node accepts entries: its log is reconciled with the current epoch's
   * master, or is being reconciled.
   */
  boolean isReceiving() {
    return localLog.isReconciledWithMaster() || reconciliation != null;
  }

  /**
   * The link to the master changed. Entries that the old link delivered and that are not stored
   * count as lost.
   */
  void onLinkChanged() {
    steps.onLinkChanged();
    forgetUnappendedEntries();
  }

  /** Forgets the entries that were received but not appended to the log. */
  private void forgetUnappendedEntries() {
    reorder.clear();
    lastReceived = localLog.lastSequence();
  }

  /**
   * Gives up a reconciliation, since the promised epoch or the store id changed, or this node has
   * withdrawn.
   */
  void abortReconciliation() {
    forgetUnappendedEntries();
    reconciliation = null;
    announcedCommitted = 0;
  }

  /**
   * Records the committed sequence that the master announced. It may be beyond the end of this log:
   * then it also commits the entries that follow in this epoch. The log must be reconciled.
   */
  void onCommitted(long sequence) {
    announcedCommitted = Math.max(announcedCommitted, sequence);
    localLog.commit(announcedCommitted);
  }

  void reconcile(IncomingLink peer, ReconcileLog request) {
    if (localLog.state().clusterId() == null) {
      localLog.joinCluster(request.mastership().clusterId());
      // Users can send entries directly to a secondary only while it belongs to no cluster.
      manualEntries.clear();
      LOG.info("joined node={} cluster={}", config.id(), request.mastership().clusterId());
    }
    if (!role.acceptEpoch(peer, request.mastership())) {
      return;
    }
    LogStart restartAt = request.newStart();
    boolean endsBeforeStart = restartAt != null && localLog.lastSequence() < restartAt.before();
    if (localLog.isReconciledWithMaster() && !endsBeforeStart) {
      role.acknowledge();
      return;
    }
    boolean endsAsExpected =
        localLog.lastSequence() == request.basedOnSequence()
            && (request.basedOnSequence() == 0
                || localLog.lastHash().equals(request.basedOnHash()));
    if (restartAt != null) {
      restartLog(peer, request, restartAt, endsAsExpected);
      return;
    }
    if (!endsAsExpected || !localLog.contains(request.commonSequence(), request.commonHash())) {
      // The request is based on an old status: send the current one.
      role.send(peer, role.statusResponse(peer));
      return;
    }
    if (request.commonSequence() < localLog.committedSequence()) {
      role.send(
          peer,
          new Diverged(
              request.mastership().epoch(),
              localLog.committedSequence(),
              "the master asked to truncate after "
                  + request.commonSequence()
                  + ", but this secondary has committed entry "
                  + localLog.committedSequence()));
      return;
    }
    try {
      if (!localLog.mayTruncateAfter(request.commonSequence())) {
        LOG.warn(
            "closing a link node={} peer={} reason=the master asked to truncate inside a frame,"
                + " after {}",
            config.id(),
            peer.node(),
            request.commonSequence());
        peer.close();
        return;
      }
      localLog.truncateAfter(
          request.commonSequence(), "reconciled with epoch " + request.mastership().epoch());
    } catch (StorageException e) {
      onStorageFailure(peer, request.mastership(), e);
      return;
    }
    beginReconciliation(request);
  }

  /** Begins to receive the master's log. */
  private void beginReconciliation(ReconcileLog request) {
    steps.onCatchUp(request.endSequence());
    forgetUnappendedEntries();
    if (!localLog.isReconciledWithMaster()) {
      reconciliation =
          new Reconciliation(
              request.mastership(), request.endSequence(), request.endHash(), request.membership());
    }
    localLog.requestFsync();
    finishReconciliation();
    role.acknowledge();
  }

  /**
   * Empties this log and restarts it where the master's log starts, because the master has trimmed
   * the last entry that both logs share. No committed entry is lost: only committed entries are
   * trimmed, so the hash before the master's first entry covers them all.
   */
  private void restartLog(
      IncomingLink peer, ReconcileLog request, LogStart start, boolean endsAsExpected) {
    long committed = localLog.committedSequence();
    if (!endsAsExpected
        || localLog.contains(start.before(), start.hashBefore())
        || committed >= start.before()) {
      // The request is based on an old status: send the current one.
      role.send(peer, role.statusResponse(peer));
      return;
    }
    Mastership mastership = request.mastership();
    if (!start.mayReplace(localLog.state().logEpoch(), committed, mastership.epoch())) {
      // An operator has forced a configuration since this log was reconciled. The master's log may
      // lack entries that this secondary committed before (docs/internals/membership.md).
      role.send(
          peer,
          new Diverged(
              mastership.epoch(),
              committed,
              ("the master asked to restart the log at %d, but this secondary committed entry"
                      + " %d before a configuration was forced")
                  .formatted(start.sequence(), committed)));
      return;
    }
    boolean isPrefix =
        localLog.isReconciledWithMaster()
            || (request.commonSequence() < start.before()
                && localLog.log().lastEpoch() == localLog.state().logEpoch());
    try {
      localLog.restartAt(
          start,
          isPrefix,
          role.kept().peerStatuses(),
          "reconciled with epoch " + mastership.epoch());
    } catch (StorageException e) {
      onStorageFailure(peer, mastership, e);
      return;
    }
    role.onLogRestarted();
    beginReconciliation(request);
  }

  /**
   * Ends the reconciliation. The log takes the new epoch only when it contains the master's whole
   * log, durable, and nothing that differs.
   */
  void finishReconciliation() {
    Reconciliation target = reconciliation;
    if (target == null
        || localLog.lastSequence() < target.endSequence()
        || localLog.durableSequence() < target.endSequence()
        || localLog.failure() != null) {
      return;
    }
    reconciliation = null;
    if (!localLog.contains(target.endSequence(), target.endHash())) {
      // the master's entries contradict the hash that it announced. The log keeps its old epoch,
      // and the master learns so when it sends more
      LOG.warn(
          "log not reconciled node={} epoch={} reason=the hash at {} differs from the one that the"
              + " master announced",
          config.id(),
          target.mastership().epoch(),
          target.endSequence());
      return;
    }
    localLog.saveState(
        state ->
            state
                .withLogEpoch(target.mastership().epoch(), target.mastership().store())
                .withMembership(target.membership()));
    LOG.info(
        "log reconciled node={} epoch={} lastSequence={}",
        config.id(),
        target.mastership().epoch(),
        localLog.lastSequence());
  }

  void replicate(IncomingLink peer, Replicate replicate) {
    if (!role.acceptEpoch(peer, replicate.mastership())) {
      return;
    }
    if (!localLog.isReconciledWithMaster() && reconciliation == null) {
      role.send(peer, role.statusResponse(peer));
      return;
    }
    steps.onCommitted(replicate.committedSequence());
    boolean injectFailure = faults.shouldFail();
    if (injectFailure && !faults.faults().errorAfterWrite()) {
      role.send(
          peer, new DeliveryFailed(replicate.mastership().epoch(), "injected before the append"));
      return;
    }
    List<Frame> frames;
    try {
      frames = FrameCodec.decodeAll(replicate.frames());
      if (frames.isEmpty()) {
        throw new DamagedFrameException("the master sent no frames");
      }
    } catch (DamagedFrameException e) {
      LOG.warn(
          "closing a link node={} peer={} reason={}", config.id(), peer.node(), e.getMessage());
      peer.close();
      return;
    }
    if (replicate.previousSequence() <= lastReceived) {
      lastReceived = Math.max(lastReceived, frames.getLast().last().sequence());
    }
    if (faults.faults().delay().isZero()) {
      store(peer, replicate, frames, injectFailure);
    } else {
      faults.runDelayed(loop, () -> storeAfterDelay(peer, replicate, frames, injectFailure));
      role.acknowledge();
    }
  }

  private void storeAfterDelay(
      IncomingLink peer, Replicate replicate, List<Frame> frames, boolean injectFailure) {
    Mastership mastership = replicate.mastership();
    NodeState state = localLog.state();
    boolean stillObeyed =
        mastership.epoch() == state.promisedEpoch()
            && mastership.store().equals(state.promisedTo());
    if (stillObeyed && (localLog.isReconciledWithMaster() || reconciliation != null)) {
      store(peer, replicate, frames, injectFailure);
    }
  }

  private void store(
      IncomingLink peer, Replicate replicate, List<Frame> frames, boolean injectFailure) {
    long last = localLog.lastSequence();
    long previous = replicate.previousSequence();
    if (previous <= last
        && !localLog.isHashTrimmed(previous)
        && !localLog.contains(previous, replicate.previousHash())) {
      onConflict(peer, replicate, previous);
      return;
    }
    List<Frame> ready = new ArrayList<>(frames.size());
    FrameChecker checker = new FrameChecker(last, localLog.lastHash());
    try {
      for (Frame frame : frames) {
        if (frame.last().sequence() <= last) {
          if (!localLog.isHashTrimmed(frame.last().sequence())
              && !localLog.contains(frame.last().sequence(), frame.last().hash())) {
            onConflict(peer, replicate, frame.last().sequence());
            return;
          }
          steps.on(Step.DUPLICATE, frame);
        } else if (frame.first().sequence() == checker.sequence() + 1) {
          checker.check(frame);
          ready.add(frame);
        } else if (reorder.hold(frame, checker.sequence())) {
          steps.on(Step.HELD_BACK, frame);
        }
      }
      for (Frame frame : reorder.release(checker.sequence())) {
        checker.check(frame);
        ready.add(frame);
      }
    } catch (DamagedFrameException e) {
      LOG.warn(
          "rejected entries node={} peer={} reason={}", config.id(), peer.node(), e.getMessage());
      // onConflict makes the master compare this log with its own.
      reorder.clear();
      onConflict(peer, replicate, checker.sequence() + 1);
      return;
    }
    try {
      if (!ready.isEmpty()) {
        localLog.append(ready);
        steps.onStored(ready);
        lastFailure = "";
      }
    } catch (StorageException e) {
      onStorageFailure(peer, replicate.mastership(), e);
      return;
    }
    lastReceived = Math.max(lastReceived, localLog.lastSequence());
    if (localLog.isReconciledWithMaster()) {
      onCommitted(replicate.committedSequence());
    }
    if (injectFailure) {
      role.send(
          peer, new DeliveryFailed(replicate.mastership().epoch(), "injected after the append"));
    } else if (replicate.storedAwaited() || localLog.durableSequence() == localLog.lastSequence()) {
      role.acknowledge();
    } // else the fsync that is running triggers one acknowledgement for all
  }

  private void onConflict(IncomingLink peer, Replicate replicate, long sequence) {
    lastReceived = localLog.lastSequence(); // these entries are not appended
    if (localLog.isReconciledWithMaster()) {
      role.send(
          peer,
          new Diverged(
              replicate.mastership().epoch(),
              sequence,
              "this secondary has another hash at sequence " + sequence));
    } else {
      reconciliation = null;
      role.send(peer, role.statusResponse(peer));
    }
  }

  private void onStorageFailure(IncomingLink peer, Mastership mastership, StorageException cause) {
    lastReceived = localLog.lastSequence();
    String reason = String.valueOf(cause.getMessage());
    LOG.atLevel(reason.equals(lastFailure) ? Level.DEBUG : Level.WARN)
        .log("cannot store node={} reason={}", config.id(), reason);
    lastFailure = reason;
    role.send(peer, new DeliveryFailed(mastership.epoch(), reason));
  }
}
