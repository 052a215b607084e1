package io.replog.node.replicator;

import io.replog.core.Backoff;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.ReplicationState;
import io.replog.core.SecondaryProgress;
import io.replog.core.TransferWindow;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.replicator.ReplicatorState.AwaitingStatus;
import io.replog.node.replicator.ReplicatorState.Reconciling;
import io.replog.node.replicator.ReplicatorState.SearchingPrefix;
import io.replog.node.replicator.ReplicatorState.Streaming;
import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.DeliveryFailed;
import io.replog.replication.PeerMessage.Diverged;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReconcileLog;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.ResetStoreId;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the master's log to one secondary during one epoch, for {@code Takeover} and then
 * {@code ActiveMaster}. It finds the last entry that both logs have, makes the secondary truncate
 * the entries after it, and streams the missing and the new ones. A slow or dead secondary costs
 * the master a log cursor and a window of unacknowledged frames, and delays no other secondary.
 *
 * <p>Use on the node's thread only.
 */
public final class SecondaryReplicator {
  private static final Logger LOG = LoggerFactory.getLogger(SecondaryReplicator.class);

  /** A secondary that is more entries behind than this is shown as catching up. */
  private static final long CATCHING_UP_LAG = 1000;

  /** Receives the events of a replicator. */
  public interface Listener {
    /**
     * The secondary acknowledged entries in this epoch, and its log is reconciled with the
     * master's.
     */
    void onAcknowledged(SecondaryReplicator replicator, Acknowledge acknowledge);

    /** Returns whether an append waits for copies that are written but not yet fsynced. */
    boolean awaitsStored();

    /**
     * Nothing that this store has acknowledged counts any more: the store was replaced, has lost
     * entries, or contradicts the master's log.
     */
    void onAcknowledgementsLost(SecondaryReplicator replicator, UUID store);

    /** Replication to the secondary has started again, or the secondary has diverged. */
    void onStateChanged(SecondaryReplicator replicator);

    /** The secondary lacks the entries from this sequence on, and is about to get them. */
    default void onCatchUp(SecondaryReplicator replicator, long from) {}

    /** A delivery has failed. The replicator repeats it after the wait. */
    default void onRetry(SecondaryReplicator replicator, String why, Duration wait) {}
  }

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final PeerSession session;
  private final Mastership mastership;
  private final Supplier<Membership> membership;
  private final Backoff backoff;
  private Listener listener;
  private final FramesSender sender;

  private ReplicatorState state = new AwaitingStatus();
  private long sentCommitted;
  private boolean backingOff;

  /** How much of the master's log the secondary has on disk in the current reconciliation. */
  private long copiedSequence;

  /** The store whose status has contradicted the master's log. A trim must not hide that. */
  private @Nullable UUID contradicting;

  private long firstSequence = 1;
  private boolean continuationScheduled;
  private NodeLoop.@Nullable Timer retryTimer;
  private StoreAcks storeAcks;

  public SecondaryReplicator(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      PeerSession session,
      Mastership mastership,
      Supplier<Membership> membership,
      Backoff backoff,
      Listener listener) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.session = session;
    this.mastership = mastership;
    this.membership = membership;
    this.backoff = backoff;
    this.listener = listener;
    this.storeAcks = new StoreAcks(session.node(), null);
    this.sender = new FramesSender(config, loop, localLog, session, mastership);
  }

  /** Replaces the listener. A completed takeover hands its replicators to the active master. */
  public void setListener(Listener other) {
    listener = other;
  }

  public PeerSession session() {
    return session;
  }

  public String node() {
    return session.node();
  }

  /** Bytes that were sent and are not acknowledged as stored. */
  public long inFlightBytes() {
    return sender.inFlightBytes();
  }

  /** The store that the secondary reported last, null before the first status. */
  public @Nullable UUID store() {
    return storeAcks.store();
  }

  public boolean isStreaming() {
    return state instanceof Streaming;
  }

  public SecondaryProgress progress() {
    return sender.progress();
  }

  /**
   * Highest sequence known to be on this secondary's disk; 0 while its log may differ from the
   * master's. Keeps its last value while the secondary is disconnected.
   */
  public long durableSequence() {
    return switch (state) {
      case SearchingPrefix _, Reconciling _, ReplicatorState.Diverged _ -> 0;
      case Streaming _, AwaitingStatus _ -> storeAcks.durableSequence();
    };
  }

  /**
   * Like {@link #durableSequence}, but also counts what a reconciliation has copied so far: a full
   * secondary needs a trim to finish it. No quorum may rely on this value.
   */
  public long unneededUpTo() {
    return state instanceof Reconciling ? copiedSequence : durableSequence();
  }

  /** The secondary's log begins here or later: by its last status, or by a restart since. */
  public long firstSequence() {
    return firstSequence;
  }

  /** Acknowledgements of the secondary's current store in this epoch. */
  public StoreAcks storeAcks() {
    return storeAcks;
  }

  /**
   * Returns whether the secondary can store new entries, as far as its last acknowledgement tells:
   * its log is reconciled, and its disk works and has room.
   */
  public boolean isWritable() {
    return (state instanceof Streaming || state instanceof AwaitingStatus) && storeAcks.writable();
  }

  public ReplicationState reportedState() {
    boolean behind = localLog.lastSequence() - progress().stored() > CATCHING_UP_LAG;
    return state.toReplicationState(backingOff, behind);
  }

  /** When entries were sent to this secondary, stored and made durable. */
  public ReplicationTimes times() {
    return sender.times();
  }

  /**
   * The secondary reported its status. Starts or restarts replication, unless a request that is
   * based on the same status is still unanswered.
   */
  public void onStatus(ReplicaStatus status) {
    if (state instanceof SearchingPrefix(CommonPrefixSearch search)
        && search.replicaStatus().store().equals(status.store())) {
      return;
    }
    if (state instanceof Reconciling reconciling
        && reconciling.wasSentFor(status)
        && loop.nanoTime() - reconciling.sentAtNanos()
            < config.detection().electionTimeout().toNanos()) {
      return;
    }
    UUID previous = store();
    if (!status.store().equals(previous)) {
      storeAcks = new StoreAcks(node(), status.store());
      firstSequence = 1;
      if (previous != null) {
        listener.onAcknowledgementsLost(this, previous);
      }
    }
    firstSequence = Math.max(firstSequence, status.start().sequence());
    cancelRetry();
    if (resetStoreIfDataLost(status)) {
      return;
    }
    if (status.logEpoch() == mastership.epoch()
        && mastership.clusterId().equals(status.clusterId())) {
      resume(status);
    } else if (status.clusterId() == null) {
      LogStart start = localLog.start();
      reconcile(status, start.before(), start.before() == 0 ? null : start);
    } else {
      continueSearch(CommonPrefixSearch.begin(localLog, mastership.epoch(), status));
    }
  }

  /** The link to the secondary closed. */
  public void onDisconnected() {
    storeAcks.onDisconnected();
    sentCommitted = 0;
    if (!(state instanceof ReplicatorState.Diverged)) {
      state = new AwaitingStatus();
    }
    sender.clearInFlight();
    cancelRetry();
  }

  public void onMessage(FromSecondary message) {
    switch (message) {
      case HashResponse answer -> onHashResponse(answer);
      case Acknowledge acknowledge -> onAcknowledge(acknowledge);
      case DeliveryFailed failed when failed.epoch() == mastership.epoch() -> retry(failed.why());
      case Diverged diverged when diverged.epoch() == mastership.epoch() ->
          markDiverged(diverged.detail());
      default -> {}
    }
  }

  /** Sends pending entries until the window of unacknowledged bytes is full. */
  public void sendPending() {
    if (backingOff || !(state instanceof Streaming || state instanceof Reconciling)) {
      return;
    }
    int sent = 0;
    while (!(state instanceof AwaitingStatus) && sender.canSend()) {
      if (sent++ == TransferWindow.MAX_BATCHES_PER_TURN) {
        continueNextTurn();
        return;
      }
      sendBatch();
    }
    progress().paused(localLog.lastSequence());
  }

  /** Continues in the next turn, so that a long catch-up does not delay appends. */
  private void continueNextTurn() {
    if (!continuationScheduled) {
      continuationScheduled = true;
      loop.schedule(
          Duration.ZERO,
          () -> {
            continuationScheduled = false;
            sendPending();
          });
    }
  }

  /** Sends a heartbeat if the secondary is in a state in which it acknowledges one. */
  public void heartbeat(Heartbeat heartbeat) {
    if (state instanceof Streaming || state instanceof Reconciling) {
      sentCommitted = heartbeat.committedSequence();
      sender.heartbeatSent(heartbeat.round());
      session.send(heartbeat);
    }
  }

  /**
   * Returns whether entries or a heartbeat with this committed sequence, or a higher one, was sent
   * to the secondary. Also true while the secondary is not streaming: a later heartbeat carries the
   * sequence then.
   */
  public boolean hasSentCommitted(long sequence) {
    return sentCommitted >= sequence || !isStreaming();
  }

  /** Called at every heartbeat. Repeats requests and batches that were not answered in time. */
  public void tick() {
    long now = loop.nanoTime();
    long limit = config.replication().requestTimeout().toNanos();
    switch (state) {
      case SearchingPrefix(CommonPrefixSearch search) ->
          continueSearch(search); // repeats the request
      case Reconciling reconciling -> {
        if (progress().overdue(now, limit)) {
          retry("not acknowledged in time");
        } else if (progress().stored() + 1 == progress().next()
            && now - reconciling.sentAtNanos() >= limit) {
          // null: accept the next status even if it has not changed
          state = new Reconciling(null, now);
          session.requestStatus();
        }
      }
      case Streaming _ -> {
        if (progress().overdue(now, limit)) {
          retry("not acknowledged in time");
        }
      }
      case AwaitingStatus _ -> {
        if (session.hasReported()) {
          session.requestStatus();
        }
      }
      case ReplicatorState.Diverged _ -> session.requestStatus();
    }
  }

  // ---- finding the common prefix

  private boolean resetStoreIfDataLost(ReplicaStatus status) {
    String why = storeAcks.describeLoss(status, mastership.epoch());
    if (why != null) {
      LOG.warn("store lost data secondary={} store={} why={}", node(), store(), why);
      state = new AwaitingStatus();
      listener.onAcknowledgementsLost(this, status.store());
      session.send(new ResetStoreId(mastership, status.store(), why));
    }
    return why != null;
  }

  private void resume(ReplicaStatus status) {
    if (localLog.isHashTrimmed(status.lastSequence())) {
      // the secondary was not a member while it was away, so entries that it lacks were trimmed
      reconcile(status, localLog.start().before(), localLog.start());
      return;
    }
    if (!localLog.contains(status.lastSequence(), status.lastHash())) {
      contradicting = status.store();
      markDiverged("the master's log lacks the secondary's last entry " + status.lastSequence());
      return;
    }
    state = new Streaming();
    replicateAfter(status.lastSequence());
  }

  private void continueSearch(CommonPrefixSearch search) {
    switch (search.result()) {
      case CommonPrefixSearch.Result.Common(long sequence) ->
          reconcile(search.replicaStatus(), sequence, null);
      case CommonPrefixSearch.Result.RestartNeeded(LogStart start) ->
          reconcile(search.replicaStatus(), start.before(), start);
      case CommonPrefixSearch.Result.HashNeeded(long sequence) -> {
        state = new SearchingPrefix(search);
        session.send(new HashRequest(sequence));
      }
      case CommonPrefixSearch.Result.Diverged(String why) -> {
        contradicting = search.replicaStatus().store();
        markDiverged(why);
        // The log stays as it is, but the secondary must learn this epoch and stop obeying earlier
        // masters. Round 0 and keepFrom 0: no read waits for the answer, and nothing is trimmed.
        if (search.replicaStatus().promisedEpoch() < mastership.epoch()) {
          session.send(
              new Heartbeat(
                  mastership, config.id(), config.url(), localLog.committedSequence(), 0, 0));
        }
      }
    }
  }

  private void onHashResponse(HashResponse answer) {
    if (state instanceof SearchingPrefix && answer.trimmed()) {
      startOverFromStatus();
    } else if (state instanceof SearchingPrefix(CommonPrefixSearch search)) {
      CommonPrefixSearch next = search.onHashResponse(answer);
      if (next != null) {
        continueSearch(next);
      }
    }
  }

  private void reconcile(ReplicaStatus status, long common, @Nullable LogStart restartAt) {
    if (restartAt != null && restartAt.before() > localLog.committedSequence()) {
      throw new IllegalStateException(
          "the log was trimmed beyond the committed sequence: " + restartAt);
    }
    if (restartAt != null && status.store().equals(contradicting)) {
      // a restart would discard the entries that only this secondary has
      markDiverged("the master has trimmed the entries that the secondary contradicts");
      return;
    }
    state = new Reconciling(status, loop.nanoTime());
    copiedSequence = 0;
    firstSequence = Math.max(firstSequence, restartAt == null ? 1 : restartAt.sequence());
    boolean isTrimmedPrefix =
        restartAt != null
            && status.lastSequence() < common
            && localLog.hasHad(status.logEpoch(), status.lastSequence());
    session.send(
        new ReconcileLog(
            mastership,
            status.lastSequence(),
            status.lastHash(),
            isTrimmedPrefix ? status.lastSequence() : common,
            isTrimmedPrefix ? status.lastHash() : localLog.hashAt(common),
            localLog.lastSequence(),
            localLog.lastHash(),
            membership.get(),
            restartAt));
    replicateAfter(common);
  }

  // ---- streaming

  private void replicateAfter(long sequence) {
    contradicting = null;
    if (!sender.restartAfter(sequence)) {
      startOverFromStatus();
    } else if (sequence < localLog.lastSequence()) {
      listener.onCatchUp(this, sequence + 1);
    }
    listener.onStateChanged(this);
    sendPending();
  }

  /**
   * The next entry for the secondary was trimmed meanwhile. Asks for the secondary's status and
   * restarts replication from it.
   */
  private void startOverFromStatus() {
    state = new AwaitingStatus();
    sender.clearInFlight();
    cancelRetry();
    session.requestStatus();
  }

  private void sendBatch() {
    if (sender.send(listener.awaitsStored())) {
      sentCommitted = localLog.committedSequence();
    } else {
      startOverFromStatus();
    }
  }

  private void onAcknowledge(Acknowledge acknowledge) {
    if (acknowledge.epoch() != mastership.epoch() || !acknowledge.store().equals(store())) {
      return;
    }
    boolean reconciled = acknowledge.logEpoch() == mastership.epoch();
    long now = loop.nanoTime();
    if (state instanceof Reconciling reconciling
        && acknowledge.storedSequence() < progress().stored()) {
      // This acknowledgement is older than the reconciliation. If only such ones arrive, the
      // ReconcileLog message was lost: ask for the status again.
      if (now - reconciling.sentAtNanos() >= config.replication().requestTimeout().toNanos()) {
        state = new Reconciling(null, now);
        session.requestStatus();
      }
      return;
    }
    copiedSequence = acknowledge.durableSequence();
    if (state instanceof Reconciling && reconciled) {
      state = new Streaming();
    }
    if (!(state instanceof Reconciling || state instanceof Streaming)) {
      return;
    }
    if (sender.onAcknowledge(acknowledge, reconciled, now)) {
      backoff.reset();
    }
    if (reconciled) {
      storeAcks.record(acknowledge);
      listener.onAcknowledged(this, acknowledge);
    }
    if (sender.detectLoss(acknowledge)) {
      retry("lost on the way");
    }
    sendPending();
  }

  private void retry(String why) {
    if (backingOff) {
      return;
    }
    backingOff = true;
    Duration wait = backoff.next();
    LOG.debug(
        "delivery failed secondary={} from={} why={} retryInMs={}",
        node(),
        progress().stored() + 1,
        why,
        wait.toMillis());
    listener.onRetry(this, why, wait);
    retryTimer = loop.schedule(wait, this::resend);
  }

  private void resend() {
    backingOff = false;
    if (!sender.rewind()) {
      startOverFromStatus();
    }
    sendPending();
  }

  private void cancelRetry() {
    backingOff = false;
    if (retryTimer != null) {
      retryTimer.cancel();
      retryTimer = null;
    }
  }

  /**
   * The secondary's log contradicts the master's. It receives no more entries, and its
   * acknowledgements do not count.
   */
  public void markDiverged(String why) {
    if (!(state instanceof ReplicatorState.Diverged)) {
      LOG.error("secondary diverged secondary={} epoch={} why={}", node(), mastership.epoch(), why);
    }
    state = new ReplicatorState.Diverged(why);
    UUID store = store();
    if (store != null) {
      listener.onAcknowledgementsLost(this, store);
    }
    listener.onStateChanged(this);
  }
}
