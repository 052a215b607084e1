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
import io.replog.replication.PeerMessage.StandbyLag;
import io.replog.replication.PeerMessage.Subscribe;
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
 * <p>At the end of the log the standby stays subscribed to its source, which sends new entries and
 * commits unasked. Among current sources, {@link AssignedSource} decides.
 *
 * <p>On the node's thread only.
 */
final class StandbyCatchUp {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyCatchUp.class);

  /** A read waits only for a moment, but the next one is likely to follow. */
  private static final int HEARTBEATS_TO_EXPECT_READERS = 40;

  /** No log reaches this position, so a source sends nothing more. */
  private static final Subscribe UNSUBSCRIBE = new Subscribe(Long.MAX_VALUE, false, false);

  private sealed interface Step {
    record Idle() implements Step {}

    record Comparing(PeerSession source, ReplicaStatus status, PrefixSearch search)
        implements Step {}

    record Fetching(PeerSession source) implements Step {}
  }

  private record Source(
      PeerSession session, ReplicaStatus status, boolean hasQuickNews, boolean isSubscribed) {}

  private static final Comparator<Source> PREFERENCE =
      Comparator.<Source>comparingLong(one -> one.status().logEpoch())
          .thenComparing(Source::hasQuickNews)
          .thenComparingLong(one -> one.status().lastSequence())
          .thenComparingLong(one -> one.status().committedSequence())
          .thenComparing(Source::isSubscribed);

  private final MasterContext context;
  private final StoreSteps storeSteps;
  private final SourcePace pace;
  private final AssignedSource assigned;
  private Step step = new Step.Idle();

  /** The source whose parts this standby takes even while it is idle. */
  private @Nullable PeerSession subscription;

  /** The end of the local log when it asked the source whether a part was lost; else -1. */
  private long probedSequence = -1;

  private int heartbeatsWithReaders;
  private long requestedAtNanos;
  private long partsReceived;

  /** Whether a long message of the source is on its way. Another source would begin it again. */
  private boolean isArriving;

  private @Nullable String lastProblem;

  StandbyCatchUp(MasterContext context) {
    this.context = context;
    this.storeSteps = context.storeSteps();
    this.pace = new SourcePace(context.config().batchBytes());
    this.assigned = new AssignedSource(context);
  }

  /** Called at every heartbeat. */
  void tick() {
    if (heartbeatsWithReaders > 0 && --heartbeatsWithReaders == 0) {
      renewSubscription();
    }
    watchSource();
    follow();
    moveToAssignedSource();
    PeerSession source = source();
    ReplicaStatus status = source == null ? null : source.replicaStatus();
    if (source != null && status != null) {
      long lag = status.committedSequence() - context.localLog().lastSequence();
      source.send(new StandbyLag(context.config().id(), Math.max(0, lag)));
    }
  }

  /** Asks the source for shorter pauses. */
  void onReaderWaits() {
    boolean isFirst = heartbeatsWithReaders == 0;
    heartbeatsWithReaders = HEARTBEATS_TO_EXPECT_READERS;
    if (isFirst) {
      renewSubscription();
    }
  }

  /** Copies what the statuses show. At the end of the log, it subscribes or renews. */
  void follow() {
    advance();
    PeerSession source = source();
    ReplicaStatus status = source == null ? null : source.replicaStatus();
    if (source == null || status == null) {
      subscription = null;
    } else if (step instanceof Step.Idle && isEqual(status)) {
      // the link or the source's promise may be new
      source.send(subscribe(source == subscription));
      subscription = source;
    }
  }

  /**
   * Trims like the source. Starts to copy if a source has a different log, no request is pending,
   * and the disk has room.
   */
  private void advance() {
    PeerSession source = source();
    ReplicaStatus status = source == null ? null : source.replicaStatus();
    storeSteps.tick();
    if (status != null) {
      storeSteps.onCommitted(status.committedSequence());
      trimLike(status.start());
    }

    boolean waiting =
        context.loop().nanoTime() - requestedAtNanos
            < context.config().replication().requestTimeout().toNanos();
    PeerSession asked = asked();
    boolean staysWithSource =
        asked == null
            ? isArriving && subscription != null && !hasNews(subscription)
            : waiting && !shouldLeave(asked, source);
    if (staysWithSource) {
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
    compare(source, status, PrefixSearch.fromEnd(low, high, floor));
  }

  /** Both sources have the log of one epoch, so the move needs no comparison. */
  private void moveToAssignedSource() {
    PeerSession former = subscription;
    PeerSession next = assigned.tick(sources().stream().map(Source::session).toList(), former);
    if (next != null && former != null && !(step instanceof Step.Comparing)) {
      former.send(UNSUBSCRIBE);
      restartTimeout(next);
      beginFetching(next);
      assigned.onMoved(next);
    }
  }

  private void renewSubscription() {
    if (subscription != null) {
      subscription.send(subscribe(true));
    }
  }

  private Subscribe subscribe(boolean isRenewal) {
    return new Subscribe(
        context.localLog().lastSequence() + 1, isRenewal, heartbeatsWithReaders > 0);
  }

  private void watchSource() {
    PeerSession asked = step instanceof Step.Idle ? subscription : asked();
    if (asked == null) {
      return;
    }
    long now = context.loop().nanoTime();
    if (asked.partsReceived() != partsReceived) {
      partsReceived = asked.partsReceived();
      requestedAtNanos = now;
      isArriving = true;
    }
    boolean isSilent =
        now - requestedAtNanos >= context.config().detection().electionTimeout().toNanos();
    isArriving &= !isSilent;
    boolean isFetching = step instanceof Step.Fetching;
    if ((isFetching && pace.isSlowAtHeartbeat()) || (isSilent && !(step instanceof Step.Idle))) {
      asked.markSlowSource();
    }
    if (isFetching
        && now - requestedAtNanos >= context.config().detection().heartbeat().toNanos()) {
      probedSequence = context.localLog().lastSequence();
      asked.send(new HashRequest(probedSequence)); // if this answer comes first, the part was lost
    }
  }

  private void restartTimeout(PeerSession source) {
    requestedAtNanos = context.loop().nanoTime();
    partsReceived = source.partsReceived();
    isArriving = false;
  }

  private @Nullable PeerSession asked() {
    return switch (step) {
      case Step.Idle() -> null;
      case Step.Comparing comparing -> comparing.source();
      case Step.Fetching(PeerSession source) -> source;
    };
  }

  /**
   * A change wastes the parts that are under way, so the source must be slow, gone or itself
   * behind.
   */
  private boolean shouldLeave(PeerSession asked, @Nullable PeerSession best) {
    return !isArriving
        && best != null
        && hasQuickNews(best)
        && !(asked.hasReported() && hasQuickNews(asked));
  }

  private boolean hasQuickNews(PeerSession session) {
    return hasNews(session) && !session.isSlowSource();
  }

  private boolean hasNews(PeerSession session) {
    ReplicaStatus status = session.replicaStatus();
    return status != null && status.lastSequence() > context.localLog().lastSequence();
  }

  /** A full standby that the source's log has left behind makes room by restarting its own. */
  private boolean isWaitingForRoom(ReplicaStatus source) {
    return context.localLog().isFull()
        && source.start().before() <= context.localLog().lastSequence();
  }

  /** Returns whether the standby waits for frames that it has requested or subscribed to. */
  boolean isFetching() {
    return step instanceof Step.Fetching || subscription != null;
  }

  /** Returns whether the standby learns of new entries only by asking. */
  boolean needsPolling() {
    return subscription == null || source() == null;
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
    boolean equal = isEqual(status);
    if (equal) {
      context.localLog().commit(status.committedSequence());
    }
    return equal;
  }

  private boolean isEqual(ReplicaStatus status) {
    LocalLog localLog = context.localLog();
    return status.lastSequence() == localLog.lastSequence()
        && status.lastHash().equals(localLog.lastHash());
  }

  /**
   * Returns the secondary with the longest log of the latest log epoch. Considers only secondaries
   * that follow an active master, have reconciled their log with it, and have a later log epoch
   * than this node. One that has been slow yields to any other with news. Null if there is none.
   */
  private @Nullable PeerSession source() {
    return sources().stream().max(PREFERENCE).map(Source::session).orElse(null);
  }

  private List<Source> sources() {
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
        sources.add(new Source(session, status, hasQuickNews(session), session == subscription));
      }
    }
    return sources;
  }

  private void compare(PeerSession source, ReplicaStatus status, PrefixSearch search) {
    restartTimeout(source);
    if (search.done()) {
      onCommonPrefix(source, status, search.low());
      return;
    }
    step = new Step.Comparing(source, status, search);
    source.send(new HashRequest(search.probe()));
  }

  void onHashResponse(PeerSession session, HashResponse answer) {
    if (step instanceof Step.Fetching(PeerSession source)
        && source == session
        && answer.sequence() == probedSequence) {
      beginFetching(session);
      return;
    }
    if (!(step instanceof Step.Comparing comparing)
        || comparing.source() != session
        || comparing.search().probe() != answer.sequence()) {
      return;
    }
    if (answer.trimmed()) {
      step = new Step.Idle();
      return;
    }
    Hash theirs = answer.hash();
    boolean equal = theirs != null && context.localLog().contains(answer.sequence(), theirs);
    PrefixSearch search = comparing.search().after(answer.sequence(), equal);
    compare(session, comparing.status(), search);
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
    beginFetching(source);
  }

  private void beginFetching(PeerSession source) {
    if (!step.equals(new Step.Fetching(source))) {
      pace.restart();
    }
    step = new Step.Fetching(source);
    probedSequence = -1;
    subscription = source;
    source.send(subscribe(false));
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
    beginFetching(source);
  }

  void onFetchResponse(PeerSession session, FetchResponse fetched) {
    LocalLog localLog = context.localLog();
    boolean expected =
        (step.equals(new Step.Fetching(session))
                || (step instanceof Step.Idle && session == subscription))
            && fetched.fromSequence() == localLog.lastSequence() + 1;
    if (!expected) {
      return;
    }
    restartTimeout(session);
    probedSequence = -1;
    pace.onReceived(fetched.frames().remaining());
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
    if (localLog.lastSequence() >= fetched.status().lastSequence()) {
      pace.restart();
    }
    if (frames.isEmpty()) {
      commitIfEqual(fetched.status());
      step = new Step.Idle();
    } else {
      // The frames continue the local hash chain, so the local log is a prefix of the log that this
      // status describes. Under load the two logs are never equal.
      localLog.commit(fetched.status().committedSequence());
      step = new Step.Fetching(session);
      if (session.isSlowSource() && shouldLeave(session, source())) {
        advance();
      } else {
        session.send(new FetchRequest(localLog.lastSequence() + 1));
      }
    }
  }

  private void failAttempt(String why) {
    subscription = null;
    step = new Step.Idle();
    if (!why.equals(lastProblem)) {
      lastProblem = why;
      LOG.warn("cannot copy the log to this standby node={} why={}", context.config().id(), why);
    }
  }
}
