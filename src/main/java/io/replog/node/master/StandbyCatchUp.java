package io.replog.node.master;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.PrefixSearch;
import io.replog.node.local.LastCopy;
import io.replog.node.local.LocalLog;
import io.replog.node.local.StoreSteps;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.FetchRequest;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.storage.disk.StorageException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the active master's log to a {@link Standby}, so that a takeover has little left to copy.
 * The source is a secondary whose log is reconciled with the master's. The standby truncates
 * entries that the source does not have, such as uncommitted entries of a deposed master, and logs
 * that. Its log epoch stays the same: only a takeover changes it.
 *
 * <p>On the node's thread only.
 */
final class StandbyCatchUp {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyCatchUp.class);

  private sealed interface Step {
    record Idle() implements Step {}

    record Comparing(PeerSession source, ReplicaStatus status, PrefixSearch search, long probe)
        implements Step {}

    record Fetching(PeerSession source) implements Step {}
  }

  private record Source(PeerSession session, ReplicaStatus status, boolean hasQuickNews) {}

  private static final Comparator<Source> PREFERENCE =
      Comparator.<Source>comparingLong(one -> one.status().logEpoch())
          .thenComparing(Source::hasQuickNews)
          .thenComparingLong(one -> one.status().lastSequence())
          .thenComparingLong(one -> one.status().committedSequence());

  private final MasterContext context;
  private final StoreSteps storeSteps;
  private Step step = new Step.Idle();
  private long requestedAtNanos;
  private long partsReceived;
  private @Nullable String lastProblem;

  StandbyCatchUp(MasterContext context) {
    this.context = context;
    this.storeSteps = context.storeSteps();
  }

  /**
   * Called at every heartbeat. Trims like the source. Starts to copy if a source has a different
   * log, no request is pending, and the disk has room.
   */
  void tick() {
    markLateSource();
    PeerSession source = source();
    ReplicaStatus status = source == null ? null : source.replicaStatus();
    storeSteps.tick();
    if (status != null) {
      storeSteps.onCommitted(status.committedSequence());
      trimLike(status.start());
    }
    if (step instanceof Step.Fetching(PeerSession from) && from.partsReceived() != partsReceived) {
      partsReceived = from.partsReceived();
      requestedAtNanos = context.loop().nanoTime(); // a long response is still arriving
    }
    boolean waiting =
        context.loop().nanoTime() - requestedAtNanos
            < context.config().replication().requestTimeout().toNanos();
    if (!(step instanceof Step.Idle) && waiting) {
      return;
    }
    step = new Step.Idle();
    if (source == null
        || status == null
        || status.lastSequence() < context.localLog().committedSequence()
        || commitIfEqual(status)
        || isWaitingForRoom(status)) {
      return;
    }
    long high = Math.min(context.localLog().lastSequence(), status.lastSequence());
    long floor = Math.min(context.localLog().committedSequence(), high);
    // The entry before the source's first one is the lowest that can be compared.
    long low = Math.max(floor, status.start().before() - 1);
    high = Math.max(low, high);
    // The first request is for the last entry that both logs may have: usually they have it.
    compare(source, status, new PrefixSearch(low, high), high);
  }

  private void markLateSource() {
    if (context.loop().nanoTime() - requestedAtNanos
        >= context.config().detection().heartbeat().toNanos()) {
      switch (step) {
        case Step.Idle() -> {}
        case Step.Comparing comparing -> comparing.source().markSlowSource();
        case Step.Fetching(PeerSession source) -> source.markSlowSource();
      }
    }
  }

  /** A full standby that the source's log has left behind makes room by restarting its own. */
  private boolean isWaitingForRoom(ReplicaStatus source) {
    return context.localLog().isFull()
        && source.start().before() <= context.localLog().lastSequence();
  }

  /** Returns whether the standby waits for frames that it has requested. */
  boolean isFetching() {
    return step instanceof Step.Fetching;
  }

  /**
   * Trims the entries that the source has trimmed, if a hash proves that both logs had the same
   * ones. This node keeps entries that differ: after a forced configuration it may have their only
   * copy.
   */
  private void trimLike(LogStart start) {
    if (context.localLog().contains(start.before(), start.hashBefore())) {
      context.localLog().trimBefore(start.sequence());
    }
  }

  /**
   * Returns whether the local log equals the source's. If so, takes over the source's committed
   * sequence.
   */
  private boolean commitIfEqual(ReplicaStatus status) {
    LocalLog localLog = context.localLog();
    boolean equal =
        status.lastSequence() == localLog.lastSequence()
            && status.lastHash().equals(localLog.lastHash());
    if (equal) {
      localLog.commit(status.committedSequence());
    }
    return equal;
  }

  /**
   * Returns the secondary with the longest log of the latest log epoch. Considers only secondaries
   * that follow an active master, have reconciled their log with it, and have a later log epoch
   * than this node. One that has been slow yields to any other with news. Null if there is none.
   */
  private @Nullable PeerSession source() {
    List<Source> sources = new ArrayList<>();
    for (PeerSession session : context.secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      boolean isReconciled =
          session.hasReported()
              && status != null
              && status.activeNode() != null
              && status.clusterId() != null
              && status.clusterId().equals(context.state().clusterId())
              && status.logEpoch() == status.promisedEpoch()
              && status.logEpoch() > context.state().logEpoch();
      if (isReconciled && status != null) {
        boolean hasNews = status.lastSequence() > context.localLog().lastSequence();
        sources.add(new Source(session, status, hasNews && !session.isSlowSource()));
      }
    }
    return sources.stream().max(PREFERENCE).map(Source::session).orElse(null);
  }

  private void compare(PeerSession source, ReplicaStatus status, PrefixSearch search, long probe) {
    requestedAtNanos = context.loop().nanoTime();
    if (probe <= search.low()) {
      onCommonPrefix(source, status, search.low());
      return;
    }
    step = new Step.Comparing(source, status, search, probe);
    source.send(new HashRequest(probe));
  }

  void onHashResponse(PeerSession session, HashResponse answer) {
    if (!(step instanceof Step.Comparing comparing)
        || comparing.source() != session
        || comparing.probe() != answer.sequence()) {
      return;
    }
    if (answer.trimmed()) {
      step = new Step.Idle();
      return;
    }
    Hash theirs = answer.hash();
    boolean equal = theirs != null && context.localLog().contains(answer.sequence(), theirs);
    PrefixSearch search = comparing.search().after(answer.sequence(), equal);
    compare(session, comparing.status(), search, search.done() ? search.low() : search.probe());
  }

  private void onCommonPrefix(PeerSession source, ReplicaStatus status, long sequence) {
    boolean isPrefix =
        sequence == status.lastSequence() && sequence < context.localLog().lastSequence();
    if (isPrefix && epochAfter(sequence) >= status.logEpoch()) {
      // The local log has the source's whole log, and more entries of the same or a later epoch.
      // They may still be committed. Only entries of an earlier epoch cannot: the source has all
      // committed entries of the epochs before its own.
      step = new Step.Idle();
      return;
    }
    if (context.localLog().isFsyncOverdue()
        && (sequence < status.start().before() || sequence < context.localLog().lastSequence())) {
      step = new Step.Idle(); // a restart or a truncation would block this thread
      return;
    }
    try {
      if (sequence < status.start().before()) {
        restartAtStartOf(source, status);
        return;
      }
      if (!context.localLog().mayTruncateAfter(sequence)) {
        failAttempt(source.node() + " has only a part of a batch, up to " + sequence);
        return;
      }
      context
          .localLog()
          .truncateAfter(sequence, source.node() + " has the log of epoch " + status.logEpoch());
    } catch (StorageException e) {
      failAttempt("cannot truncate: " + e.getMessage());
      return;
    }
    step = new Step.Fetching(source);
    source.send(new FetchRequest(context.localLog().lastSequence() + 1));
  }

  /** Returns the epoch of the local entry after a sequence. */
  private long epochAfter(long sequence) {
    long epoch = context.localLog().log().epochAt(sequence + 1);
    return epoch == 0 ? Long.MAX_VALUE : epoch;
  }

  /**
   * Discards the local log and restarts it where the source's log begins, because the source has
   * trimmed the entries that both logs had in common. No committed entry is lost, since every entry
   * before the start of the source's log is committed.
   */
  private void restartAtStartOf(PeerSession source, ReplicaStatus status) {
    LocalLog localLog = context.localLog();
    LogStart start = status.start();
    if (!start.mayReplace(
        localLog.newestEpoch(), localLog.committedSequence(), status.logEpoch())) {
      failAttempt(
          ("the log of %s begins with %d and cannot replace this node's log; "
                  + "inspect this node's data directory, then format it")
              .formatted(source.node(), start.sequence()));
      return;
    }
    var peers = context.kept().peerStatuses();
    if (LastCopy.awaitsStatus(localLog, peers)) {
      step = new Step.Idle();
      return;
    }
    localLog.restartAt(
        start, false, peers, source.node() + " has the log of epoch " + status.logEpoch());
    step = new Step.Fetching(source);
    source.send(new FetchRequest(start.sequence()));
  }

  void onFetchResponse(PeerSession session, FetchResponse fetched) {
    LocalLog localLog = context.localLog();
    boolean expected =
        step instanceof Step.Fetching fetching
            && fetching.source() == session
            && fetched.fromSequence() == localLog.lastSequence() + 1;
    if (!expected) {
      return;
    }
    requestedAtNanos = context.loop().nanoTime();
    FrameChecker checker = new FrameChecker(localLog.lastSequence(), localLog.lastHash());
    List<Frame> frames;
    try {
      frames = checker.all(fetched.frames());
      if (!frames.isEmpty()) {
        localLog.append(frames);
        storeSteps.onStored(frames);
      }
    } catch (DamagedFrameException e) {
      // The source's log has changed since the comparison. The next tick compares it again.
      step = new Step.Idle();
      return;
    } catch (StorageException e) {
      failAttempt("cannot store: " + e.getMessage());
      return;
    }
    lastProblem = null;
    if (frames.isEmpty()) {
      commitIfEqual(fetched.status());
      step = new Step.Idle();
    } else {
      // The frames continue the local hash chain, so the local log is a prefix of the log that this
      // status describes. Under load the two logs are never equal.
      localLog.commit(fetched.status().committedSequence());
      PeerSession better = session.isSlowSource() ? source() : null;
      if (better != null && !better.isSlowSource()) {
        step = new Step.Idle();
        tick();
      } else {
        session.send(new FetchRequest(localLog.lastSequence() + 1));
      }
    }
  }

  private void failAttempt(String why) {
    step = new Step.Idle();
    if (!why.equals(lastProblem)) {
      lastProblem = why;
      LOG.warn("cannot copy the log to this standby node={} why={}", context.config().id(), why);
    }
  }
}
