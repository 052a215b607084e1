package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.CommitTracker;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.evidence.Attestation;
import io.replog.evidence.Signed;
import io.replog.history.ReadExecutor;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi.EntryTimeline;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.node.api.MasterApi.RegistrationResult;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.api.MasterApi.VerifyReport;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.Stalls;
import io.replog.node.compaction.Compactor;
import io.replog.node.deduplication.DeduplicationWindow;
import io.replog.node.kept.CompleteStores.Standing;
import io.replog.node.local.LocalLog;
import io.replog.node.master.Admission.Decision;
import io.replog.node.membership.ClusterRecordUpdater;
import io.replog.node.membership.LeaveRequests;
import io.replog.node.membership.MasterContext;
import io.replog.node.membership.Reconfiguration;
import io.replog.node.membership.SecondaryRegistry;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.node.retention.Absences;
import io.replog.node.retention.Retention;
import io.replog.node.stream.AnchorMover;
import io.replog.node.stream.MasterLog;
import io.replog.node.stream.StreamHeadroom;
import io.replog.node.stream.StreamOverlay;
import io.replog.node.stream.StreamWrites;
import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.Attest;
import io.replog.replication.PeerMessage.Fenced;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.LeaveRequest;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The active master: it assigns sequences, replicates the log to every secondary, answers appends
 * when their write concern is met, and changes the configuration one step at a time
 * (docs/internals/protocol.md, <i>Normal operation</i>). A node enters this phase at the end of a
 * {@link Takeover}, or from {@link BootstrapPhase} as the founder of a new cluster.
 */
public final class ActiveMaster implements Phase, SecondaryReplicator.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveMaster.class);

  /** Heartbeats between two rounds of maintenance: compare all logs, and trim old entries. */
  private static final int HEARTBEATS_PER_MAINTENANCE = 40;

  private final PhaseMachine phases;
  private final MasterContext context;
  private final Mastership mastership;
  private final Replicators replicators;
  private final CommitTracker<Appends.Pending> tracker;
  private final Appends appends;
  private final LinearizableReads reads;
  private final ClusterRecordUpdater recordUpdater;
  private final Reconfiguration reconfiguration;
  private final ReplicationTimeline timeline;
  private final LogComparison logComparison;
  private final SecondaryRegistry registry;
  private final LeaveRequests leaveRequests;
  private final Handover handover;
  private final Availability availability;
  private final Admission admission;
  private final AppendFaults appendFaults;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final StreamWrites streamWrites;
  private final Certification certification;
  private final Absences absences;
  private final Retention retention;
  private final Compactor compactor;
  private final CommitNotifier commitNotifier;
  private final DeduplicationWindow window;
  private final IdleTime idleTime;
  private boolean areClocksSaved;
  private boolean evaluationScheduled;
  private int ticks;

  /**
   * @param startedReplicators replicators that the takeover started in this epoch
   * @param window must be loaded
   */
  ActiveMaster(
      PhaseMachine phases,
      Mastership mastership,
      Replicators startedReplicators,
      DeduplicationWindow window) {
    this.phases = phases;
    this.context = phases.context();
    this.mastership = mastership;
    this.window = window;
    this.replicators = context.newReplicators();
    LocalLog localLog = context.localLog();
    this.tracker =
        new CommitTracker<>(
            context.state().membership(),
            localLog.lastSequence(),
            localLog.durableSequence(),
            localLog.lastSequence()); // a takeover commits the whole log
    this.timeline = new ReplicationTimeline(context, replicators);
    this.overlay = new StreamOverlay(localLog);
    this.appends =
        new Appends(
            context.config(),
            context.loop(),
            localLog,
            mastership.epoch(),
            window,
            tracker,
            timeline::copies,
            this::onStored,
            overlay::onRefused,
            this::scheduleEvaluation);
    this.absences = new Absences(context, replicators);
    this.headroom =
        new StreamHeadroom(
            context, overlay, replicators, absences::needsRoomOn, appends::assignedBytes);
    timeline.setMasterTimes(appends.appendedTimes(), appends.durableTimes());
    this.reads = new LinearizableReads(context, replicators, this::nextHeartbeat);
    this.idleTime = new IdleTime(context, mastership, replicators, appends, reads);
    this.recordUpdater =
        new ClusterRecordUpdater(
            context, mastership, () -> phases.phase() == this, this::onBootstrapLost);
    this.reconfiguration =
        new Reconfiguration(
            context,
            mastership,
            replicators,
            this::onMembershipChanged,
            recordUpdater::isConfirmed);
    this.logComparison = new LogComparison(context, replicators);
    this.registry = new SecondaryRegistry(context);
    this.leaveRequests = new LeaveRequests(context);
    this.handover = new Handover(context, mastership, replicators, appends);
    this.availability =
        new Availability(
            context,
            mastership,
            replicators,
            appends.confirmed(),
            reconfiguration::isLeaving,
            headroom,
            handover);
    this.admission =
        new Admission(context, availability, appends, () -> compactor().admitForgetting());
    this.appendFaults = new AppendFaults(context.faults(), appends);
    MasterLog log = new ActiveLog(availability, appends, appendFaults, reads, phases.requests());
    this.streamWrites =
        new StreamWrites(context, log, headroom, overlay, () -> compactor().admitForgetting());
    this.certification =
        new Certification(context, mastership, replicators, tracker, this::scheduleEvaluation);
    AnchorMover anchors = new AnchorMover(context, log, overlay, streamWrites);
    this.retention =
        new Retention(
            context, replicators, appends::deduplicationWindowStart, tracker, anchors, absences);
    this.compactor =
        new Compactor(context, mastership, replicators, log, anchors, retention, absences);
    this.commitNotifier =
        new CommitNotifier(context.loop(), localLog, replicators, this::sendHeartbeats);
    for (SecondaryReplicator replicator : startedReplicators) {
      replicator.setListener(this);
      replicators.getOrAdd(replicator.session(), _ -> replicator);
      UUID store = replicator.store();
      // with kept files, the next acknowledgement counts: the takeover has yet to commit its keeps
      if (replicator.isStreaming() && store != null && !context.state().usesKeptFiles()) {
        tracker.acknowledged(
            replicator.node(),
            store,
            replicator.progress().stored(),
            replicator.progress().durable());
      }
    }
  }

  @Override
  public void enter() {
    LOG.info(
        "active node={} epoch={} lastSequence={} cluster={}",
        context.config().id(),
        mastership.epoch(),
        context.localLog().lastSequence(),
        mastership.clusterId());
    context.history().archiveLifecycle().lead(mastership.epoch(), context.ownership().original());
    context.active(new ClusterView.Active(context.config().id(), context.config().url()));
    appends.begin(context);
    streamWrites.begin();
    compactor.begin();
    reconfiguration.proposeOpenTransition();
    for (PeerSession session : context.secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (replicators.bySession(session) == null && session.hasReported() && status != null) {
        onStatus(session, status);
      }
      if (phases.phase() != this) {
        return; // the secondary has promised a higher epoch
      }
    }
    scheduleEvaluation();
    sendHeartbeats();
  }

  @Override
  public void leave() {
    LOG.info("no longer active node={} epoch={}", context.config().id(), mastership.epoch());
    context.active(null);
    commitNotifier.end();
    retention.end();
    compactor.end();
    context.history().archiveLifecycle().resign();
    streamWrites.end();
    headroom.end();
    appends.failPending();
    certification.failPending();
    reads.failPending();
    logComparison.failPending();
    replicators.forEach(SecondaryReplicator::onDisconnected);
  }

  public Compactor compactor() {
    return compactor;
  }

  /** Returns the epoch that this master leads. */
  public long epoch() {
    return mastership.epoch();
  }

  @Override
  public void onDurableAdvanced() {
    scheduleEvaluation();
  }

  /**
   * Tells the secondaries that a standby may take over without waiting for an election timeout.
   * This master stays active until a standby takes over.
   */
  public void inviteTakeover() {
    handover.invite();
  }

  /** Returns whether this master is sick, and has found a standby to take its place. */
  public boolean mayHandOver() {
    return handover.hasSuccessor();
  }

  // ---- for a ClockCorrection

  long clockOffsetMillis() {
    return appends.clockOffsetMillis();
  }

  boolean isServing() {
    return availability.refusalOfAll() == null && !streamWrites.isStarting();
  }

  /**
   * Returns whether an election would be quick. One that cannot finish would leave no master.
   *
   * @param needed the sequence that a write quorum must have stored; any takeover then finds it
   */
  boolean mayBeginEpoch(long needed) {
    Predicate<SecondaryReplicator> canVote =
        one -> replicators.isHealthy(one) && replicators.isQuick(one, 0);
    boolean needsNoVote = replicators.isWriteQuorum(_ -> false);
    return isServing()
        && window.waitsFor() == null
        && !handover.hasSuccessor()
        && context.health().conditionsOf(context.config().id()).isEmpty()
        && replicators.isWriteQuorum(canVote.and(one -> replicators.hasStored(one, needed)))
        && (needsNoVote || replicators.isTakeoverQuorum(canVote));
  }

  /** Returns whether a waiting append is unlikely to end within a drain of this length. */
  boolean hasStuckAppend(Duration drain) {
    return tracker.awaitedConcerns().anyMatch(availability::needsUnhealthySecondary)
        || appends.hasWaitedOver(drain)
        || streamWrites.hasWaitedOver(drain);
  }

  /** Saves the time that the end of this epoch would lose. */
  void saveClocks() {
    areClocksSaved = false;
    streamWrites.recordClock();
    idleTime.note(() -> areClocksSaved = true);
  }

  /** Reads are confirmed in order, so none from before {@link #saveClocks} waits any more. */
  boolean isDrained() {
    return areClocksSaved
        && appendsWaiting() == 0
        && !appends.hasUnwritten()
        && !streamWrites.hasUnrecordedUses()
        && mayBeginEpoch(appends.nextSequence() - 1);
  }

  DeduplicationWindow window() {
    return window;
  }

  // ---- appends

  @Override
  public Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult) {
    return switch (admission.check(request, retention.keepFrom())) {
      case Decision.Rejected(AppendOutcome outcome) -> {
        onResult.accept(outcome);
        yield () -> {};
      }
      case Decision.Duplicate(Earlier earlier) -> {
        certification.onDuplicate(earlier.lastSequence());
        yield appends.awaitEarlier(request, earlier, onResult);
      }
      case Decision.Admitted() -> {
        retention.onAdmitted(request);
        yield appendFaults.append(request, onResult);
      }
    };
  }

  @Override
  public Cancellable write(
      StreamRequest request, Consumer<StreamOutcome> onResult, ReadExecutor readers) {
    return streamWrites.write(request, onResult, readers);
  }

  public boolean isBeingDeleted(StreamRow row) {
    return streamWrites.isBeingDeleted(row);
  }

  public void onOffsetRead(StreamRow row, Offset offset) {
    streamWrites.onOffsetRead(row, offset);
  }

  /** Restarts the TTL of a stream that a client has read. */
  public void renew(String name) {
    streamWrites.renew(name);
  }

  /** Replicates the frames that were just written, while the local fsync runs. */
  private void onStored() {
    overlay.onWritten();
    headroom.onWritten();
    replicators.forEach(SecondaryReplicator::sendPending);
    scheduleEvaluation();
  }

  /** Runs {@link #advanceCommitAndAnswer} once, at the end of this turn. */
  private void scheduleEvaluation() {
    if (!evaluationScheduled) {
      evaluationScheduled = true;
      context.loop().atEndOfTurn(this::advanceCommitAndAnswer);
    }
  }

  private void advanceCommitAndAnswer() {
    evaluationScheduled = false;
    if (phases.phase() != this) {
      // A secondary has fenced this master in this turn. Another phase may have changed the log.
      return;
    }
    LocalLog localLog = context.localLog();
    appends.durableTimes().passed(localLog.durableSequence(), context.loop().nanoTime());
    tracker.updateMaster(localLog.lastSequence(), localLog.durableSequence());
    long previouslyCommitted = localLog.committedSequence();
    localLog.commit(tracker.committed());
    reconfiguration.onCommitAdvanced();
    // A newly committed configuration may need fewer copies than the transition did, so more
    // entries may be committed.
    localLog.commit(tracker.committed());
    if (localLog.committedSequence() > previouslyCommitted) {
      commitNotifier.onCommitAdvanced(appends.hasUnwritten());
    }
    certification.certifyAwaitedEntries();
    appends.answerSatisfied();
    handover.inviteIfDrained();
  }

  // ---- secondaries

  @Override
  public void onStatus(PeerSession session, ReplicaStatus status) {
    SecondaryReplicator replicator =
        replicators.getOrAdd(
            session,
            s ->
                new SecondaryReplicator(
                    context.config(),
                    context.loop(),
                    context.localLog(),
                    s,
                    mastership,
                    () -> context.state().membership(),
                    context.backoff(),
                    this));
    if (status.promisedEpoch() > mastership.epoch()) {
      fenced(session, status.promisedEpoch());
    } else {
      if (!replicator.isStreaming() && status.lastSequence() < replicator.progress().stored()) {
        // A crash of the secondary lost entries that it had stored without fsync: they no longer
        // count as copies.
        tracker.forget(replicator.node());
      }
      replicator.onStatus(status);
    }
  }

  @Override
  public void onMessage(PeerSession session, FromSecondary message) {
    switch (message) {
      case Fenced fenced -> {
        boolean promisedToOther =
            fenced.promisedEpoch() == mastership.epoch()
                && !mastership.store().equals(fenced.promisedTo());
        if (fenced.promisedEpoch() > mastership.epoch() || promisedToOther) {
          fenced(session, fenced.promisedEpoch());
        }
      }
      case ReadIndexRequest asked ->
          reads.onRequest(replicators.bySession(session), mastership, asked);
      case LeaveRequest leave -> session.send(leaveRequests.respond(leave, mastership));
      case Attest(Signed<Attestation> attestation) -> certification.onAttestation(attestation);
      case HashResponse answer -> { // either the comparison or the replicator has requested it
        logComparison.onResponse(session, answer);
        forwardToReplicator(session, message);
      }
      default -> forwardToReplicator(session, message);
    }
  }

  private void forwardToReplicator(PeerSession session, FromSecondary message) {
    SecondaryReplicator replicator = replicators.bySession(session);
    if (replicator != null) {
      replicator.onMessage(message);
    }
  }

  @Override
  public void onDisconnected(PeerSession session) {
    SecondaryReplicator replicator = replicators.bySession(session);
    if (replicator != null) {
      replicator.onDisconnected();
    }
  }

  @Override
  public void onAcknowledged(SecondaryReplicator replicator, Acknowledge acknowledge) {
    if (replicators.standingOf(replicator) == Standing.COUNTS) {
      tracker.acknowledged(
          replicator.node(),
          acknowledge.store(),
          acknowledge.storedSequence(),
          acknowledge.durableSequence());
    } else {
      tracker.forget(replicator.node());
    }
    reads.acknowledged();
    appends
        .steps()
        .onAcknowledged(
            replicator.node(), acknowledge.storedSequence(), acknowledge.durableSequence());
    scheduleEvaluation();
  }

  @Override
  public void onCatchUp(SecondaryReplicator replicator, long from) {
    appends.steps().onCatchUp(replicator.node(), from, context.localLog().lastSequence());
  }

  @Override
  public void onRetry(SecondaryReplicator replicator, String why, Duration wait) {
    appends.steps().onRetry(replicator.node(), replicator.progress().stored() + 1, why, wait);
  }

  @Override
  public boolean awaitsStored() {
    return tracker.awaitsStored();
  }

  @Override
  public void onAcknowledgementsLost(SecondaryReplicator replicator, UUID store) {
    tracker.forget(replicator.node());
  }

  @Override
  public void onStateChanged(SecondaryReplicator replicator) {
    scheduleEvaluation();
  }

  private void fenced(PeerSession session, long epoch) {
    LOG.warn(
        "stepping down: a secondary follows a newer master node={} epoch={} secondary={}"
            + " promisedEpoch={}",
        context.config().id(),
        mastership.epoch(),
        session.node(),
        epoch);
    phases.become(new Standby(phases));
  }

  /**
   * Another node founds or has founded the cluster. This master gives up its own founding and
   * bootstraps again. It has accepted no append, as it first has to mark the record as formed.
   */
  private void onBootstrapLost() {
    LOG.warn(
        "another node founds the cluster: giving up node={} epoch={}",
        context.config().id(),
        mastership.epoch());
    context.localLog().saveState(NodeState::withoutFounding);
    phases.become(new BootstrapPhase(phases));
  }

  private void onMembershipChanged(Membership now) {
    tracker.membership(now);
    scheduleEvaluation();
  }

  @Override
  public void tick() {
    if (phases.phase() != this) {
      return;
    }
    context.localLog().saveMark();
    replicators.retain(context.secondaries().all());
    replicators.forEach(SecondaryReplicator::tick);
    reads.tick();
    idleTime.tick();
    appends.steps().tick();
    absences.tick();
    headroom.tick();
    streamWrites.tick();
    logComparison.tick();
    recordUpdater.tick();
    certification.tick();
    reconfiguration.tick();
    compactor.advance();
    tickArchive();
    if (++ticks % HEARTBEATS_PER_MAINTENANCE == 0) {
      logComparison.markDivergedSecondaries();
      retention.tick();
    }
    retention.explain();
    sendHeartbeats();
    handover.tick();
    scheduleEvaluation();
  }

  private void tickArchive() {
    var sessions = replicators.stream().map(SecondaryReplicator::session).toList();
    var reported =
        sessions.stream().map(PeerSession::replicaStatus).filter(Objects::nonNull).toList();
    context
        .history()
        .archiveLifecycle()
        .tickAsMaster(reported, report -> sessions.forEach(session -> session.send(report)));
  }

  private void sendHeartbeats() {
    Heartbeat heartbeat = nextHeartbeat();
    replicators.forEach(replicator -> replicator.heartbeat(heartbeat));
  }

  private Heartbeat nextHeartbeat() {
    return new Heartbeat(
        mastership,
        context.config().id(),
        context.config().url(),
        context.localLog().committedSequence(),
        context.nextHeartbeatRound(),
        retention.keepFrom());
  }

  // ---- reads and administration

  @Override
  public void readIndex(Consumer<ReadPermit> onResult) {
    reads.requestReadIndex(onResult);
  }

  @Override
  public void verify(Consumer<@Nullable VerifyReport> onResult) {
    logComparison.request(onResult);
  }

  @Override
  public void timeline(long sequence, Consumer<@Nullable EntryTimeline> onResult) {
    onResult.accept(timeline.of(sequence));
  }

  @Override
  public Cancellable receipt(
      long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult) {
    return certification.requestReceipt(sequence, token, patience, onResult);
  }

  @Override
  public void register(String id, String url, Consumer<RegistrationResult> onResult) {
    onResult.accept(registry.register(id, url));
  }

  @Override
  public void deregister(String id, Consumer<RegistrationResult> onResult) {
    onResult.accept(reconfiguration.removeSecondary(id));
  }

  @Override
  public void trim(long before, Consumer<TrimResult> onResult) {
    retention.trim(before, onResult);
    sendHeartbeats();
  }

  /** Returns the number of appends that wait for their write concern. */
  public int appendsWaiting() {
    return streamWrites.waiting() + appends.waiting();
  }

  /** Answers {@link Stalls#appends}. */
  public Stalls.@Nullable Appends stalledAppends() {
    return appends.stalled();
  }

  /** Returns the bytes sent to each secondary and not yet acknowledged, by node id. */
  public Map<String, Long> inFlightBytes() {
    Map<String, Long> bytes = new LinkedHashMap<>();
    replicators.forEach(replicator -> bytes.put(replicator.node(), replicator.inFlightBytes()));
    return bytes;
  }

  @Override
  public ClusterView view() {
    return availability.view();
  }
}
