package io.replog.node.secondary;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.evidence.Attestation;
import io.replog.evidence.Signed;
import io.replog.node.api.ClusterView;
import io.replog.node.evidence.Attestor;
import io.replog.node.evidence.EquivocationDetector;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.health.Health;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.FaultGate;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StoreSteps;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.Attest;
import io.replog.replication.PeerMessage.CertifyRequest;
import io.replog.replication.PeerMessage.ClockReport;
import io.replog.replication.PeerMessage.Configure;
import io.replog.replication.PeerMessage.Fenced;
import io.replog.replication.PeerMessage.FetchRequest;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.LeaveRequest;
import io.replog.replication.PeerMessage.LeaveResponse;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReadIndexResponse;
import io.replog.replication.PeerMessage.ReconcileLog;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.Replicate;
import io.replog.replication.PeerMessage.ResetStoreId;
import io.replog.replication.PeerMessage.StandbyLag;
import io.replog.replication.PeerMessage.StatusRequest;
import io.replog.replication.PeerMessage.StatusResponse;
import io.replog.replication.PeerMessage.StepDown;
import io.replog.replication.PeerMessage.Subscribe;
import io.replog.replication.PeerMessage.ToSecondary;
import io.replog.replication.PeerMessage.VoteRequest;
import io.replog.replication.PeerMessage.VoteResponse;
import io.replog.replication.PeerMessage.WrongCluster;
import io.replog.storage.disk.DiskFailedException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules by which a {@code SecondaryNode} handles the messages of other nodes (protocol,
 * <i>Normal operation</i>, rule 2, and the voter's part of <i>Becoming master</i>). A secondary
 * obeys the highest epoch that it has promised, and in that epoch only the one store that it
 * promised the epoch to.
 *
 * <p>Use on the node's thread only.
 */
public final class SecondaryRole {
  private static final Logger LOG = LoggerFactory.getLogger(SecondaryRole.class);

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final Health health;
  private final FaultGate faults;
  private final ManualEntries manualEntries;
  private final RandomGenerator random;
  private final VoteGranter voteGranter;
  private final StoreSteps steps;
  private final ReplicationReceiver receiver;
  private final GracefulLeave gracefulLeave;
  private final ReplicaStatusReporter statusReporter;
  private final EquivocationDetector detector;
  private final Attestor attestor;
  private final Readiness readiness;
  private final ReadIndexRequests readIndexes;
  private final KeptReplica kept;

  private final MasterLinks peers = new MasterLinks();
  private final Map<IncomingLink, LogFeed> feeds = new LinkedHashMap<>();
  private @Nullable IncomingLink master;
  private ClusterView.@Nullable Active active;
  private long activeEpoch;
  private long round;
  private boolean acknowledgeDue;
  private long acknowledgedNanos;
  private boolean withdrawn;

  public SecondaryRole(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      Health health,
      FaultGate faults,
      ManualEntries manualEntries,
      RandomGenerator random,
      EvidenceKeys keys,
      EquivocationDetector detector) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.history = history;
    this.health = health;
    this.faults = faults;
    this.manualEntries = manualEntries;
    this.random = random;
    this.readiness = new Readiness(localLog);
    this.readIndexes = new ReadIndexRequests(loop, localLog, faults);
    this.voteGranter = new VoteGranter(config, loop, localLog, health, random);
    this.gracefulLeave = new GracefulLeave(config, loop);
    this.steps = new StoreSteps(config, loop, localLog);
    this.receiver =
        new ReplicationReceiver(config, loop, localLog, faults, manualEntries, steps, this);
    this.statusReporter = new ReplicaStatusReporter(config, localLog);
    this.detector = detector;
    this.attestor = new Attestor(localLog, history.kept(), keys.signer(), detector, this::attest);
    this.kept =
        new KeptReplica(
            config,
            loop,
            localLog,
            history,
            NodeRole.SECONDARY,
            () -> localLog.state().membership(),
            Long.MAX_VALUE,
            status -> peers.all().forEach(peer -> send(peer, status)));
    localLog.onDurable(this::onDurableAdvanced);
    var _ = localLog.subscribe(() -> feeds.values().forEach(LogFeed::onLogChanged));
    this.acknowledgedNanos = loop.nanoTime();
  }

  public KeptReplica kept() {
    return kept;
  }

  /** Returns whether this node may get requests ({@link Readiness}). */
  public boolean isReady() {
    return readiness.isReady() && kept.isReady() && !withdrawn && localLog.failure() == null;
  }

  public boolean isWithdrawn() {
    return withdrawn;
  }

  /**
   * Withdraws from all quorums, as if this node had stopped: closes the links of master-capable
   * nodes, and any other link at its next message.
   */
  public void withdraw() {
    if (withdrawn) {
      return;
    }
    withdrawn = true;
    for (IncomingLink peer : peers.all()) {
      peer.close();
      closed(peer);
    }
    master = null;
    active = null;
    receiver.abortReconciliation();
    voteGranter.reset();
    attestor.reset();
    LOG.warn("withdrawn from all quorums node={}", config.id());
  }

  /** Takes part in the cluster again, as after a start. */
  public void rejoin() {
    if (withdrawn) {
      withdrawn = false;
      voteGranter.restartElectionTimeout();
      LOG.info(
          "rejoined the cluster node={} lastSequence={}", config.id(), localLog.lastSequence());
    }
  }

  /**
   * Returns whether this node has to register with a master. It does so as soon as the link to its
   * master closes, because a master that returns with an empty directory waits only briefly.
   */
  public boolean wantsRegistration() {
    return missesMaster() || (master == null && !readiness.isRemoved());
  }

  /**
   * Returns whether this node has not heard a master for {@code replog.unhealthy}, unless it lost
   * its seat while it was running.
   */
  public boolean missesMaster() {
    boolean heard =
        active != null
            && voteGranter.timeSinceMasterHeard().compareTo(config.detection().unhealthy()) < 0;
    return !heard && !readiness.isRemoved();
  }

  public boolean isRemoved() {
    return readiness.isRemoved();
  }

  public ClusterView view() {
    return statusReporter
        .view(active, manualEntries.lastSequence(), withdrawn)
        .withConditions(health.conditionsOf(config.id()));
  }

  public List<ClusterView.Link> links() {
    return peers.shown();
  }

  /** A part of a long message counts as a heartbeat, because the heartbeats wait behind it. */
  public void receiving(IncomingLink peer) {
    String node = peer.node();
    if (node == null || faults.shouldDrop(node)) {
      return;
    }
    kept.transfer().onPartReceived(node);
    if (peer == master) {
      voteGranter.restartElectionTimeout();
      if (loop.nanoTime() - acknowledgedNanos >= config.detection().heartbeat().toNanos() / 4) {
        acknowledge();
      }
    }
  }

  public void received(IncomingLink peer, PeerMessage message) {
    if (withdrawn) {
      peer.close();
      return;
    }
    if (!(message instanceof ToSecondary toSecondary)) {
      LOG.warn(
          "closing a link node={} reason=received a message that only a master may receive",
          config.id());
      peer.close();
      return;
    }
    boolean isNewLink = peer.node() == null;
    if (toSecondary instanceof StatusRequest request) {
      peers.add(peer, request.node());
      peer.setStatusRequest(request);
    }

    if (faults.shouldDrop(peer.node())) {
      return;
    }
    boolean needsNoTrust =
        toSecondary instanceof StatusRequest || toSecondary instanceof GossipMessage;
    if (!needsNoTrust && detector.hasProofAgainst(peer.node())) {
      // behave as if this node were down: the sender has signed contradicting statements
      return;
    }
    try {
      onMessage(peer, toSecondary);
      if (isNewLink && toSecondary instanceof StatusRequest request && !isOfOtherCluster(peer)) {
        onNewLink(peer, request.node());
      }
    } catch (StorageException e) {
      boolean onlyReads =
          message instanceof HashRequest
              || message instanceof FetchRequest
              || message instanceof Subscribe;
      boolean changedNothing =
          e instanceof DiskFullException
              || e instanceof DiskFailedException
              || (onlyReads && !(e instanceof DamagedLogException));
      if (!changedNothing) {
        throw e;
      }
      // no answer was sent: same as a lost message
      if (!(e instanceof DiskFailedException)) { // that lasts, and has been logged
        LOG.warn("message dropped node={} reason={}", config.id(), e.getMessage());
      }
    }
  }

  private void onMessage(IncomingLink peer, ToSecondary message) {
    switch (message) {
      case StatusRequest request -> onStatusRequest(peer, request);
      case VoteRequest request -> onVoteRequest(peer, request);
      case ReconcileLog request -> receiver.reconcile(peer, request);
      case Replicate replicate -> receiver.replicate(peer, replicate);
      case Heartbeat heartbeat -> onHeartbeat(peer, heartbeat);
      case ReadIndexResponse response -> onReadIndex(peer, response);
      case Configure configure -> onConfigure(peer, configure);
      case ArchiveReport report -> {
        if (peer == master) {
          history.archiveNote().adopt(report.state());
        }
      }
      case ClockReport report -> localLog.epochClocks().learn(report);
      case HashRequest request -> send(peer, statusReporter.hash(request));
      case FetchRequest request -> feedOf(peer).onFetch(request.fromSequence());
      case Subscribe request -> feedOf(peer).onSubscribe(request);
      case StandbyLag lag -> {
        if (lag.node().equals(peer.node()) && !isOfOtherCluster(peer)) {
          peers.except(peer).forEach(other -> send(other, lag));
        }
      }
      case HealthReport report -> onHealthReport(peer, report);
      case StepDown stepDown -> onStepDown(peer, stepDown);
      case ResetStoreId reset -> onResetStoreId(peer, reset);
      case LeaveResponse response -> onLeaveResponse(peer, response);
      case CertifyRequest request -> onCertifyRequest(peer, request);
      case KeptMessage about -> {
        String node = peer.node();
        if (node != null) {
          kept.onMessage(node, about, reply -> send(peer, reply));
        }
      }
      case GossipMessage gossip ->
          detector.onGossip(peer.node(), gossip, proof -> send(peer, proof));
    }
  }

  private LogFeed feedOf(IncomingLink peer) {
    return feeds.computeIfAbsent(peer, _ -> new LogFeed(config, loop, localLog, this, peer));
  }

  public void closed(IncomingLink peer) {
    Optional.ofNullable(feeds.remove(peer)).ifPresent(LogFeed::end);
    peers.remove(peer);
    if (peer.carriesHealthReports()) {
      endReportOf(peer);
    }
    voteGranter.onClosed(peer);

    if (master == peer) {
      master = null;
      receiver.onLinkChanged();
    }
  }

  private void onStatusRequest(IncomingLink peer, StatusRequest request) {
    UUID cluster = localLog.state().clusterId();
    if (cluster != null && request.clusterId() != null && !cluster.equals(request.clusterId())) {
      send(peer, new WrongCluster(cluster));
    } else {
      send(peer, new StatusResponse(replicaStatus(peer)));
      if (history.archiveNote().hasArchive()) {
        send(peer, new ArchiveReport(history.archiveNote().state()));
      }
      kept.reports().greet(request.node(), request.store(), status -> send(peer, status));
      if (cluster != null && cluster.equals(request.clusterId())) {
        kept.onMasterHeard(request.node());
        peers.except(peer).forEach(other -> send(other, request));
      }
    }
  }

  private void onNewLink(IncomingLink peer, String node) {
    if (health.hasStaleReportOf(node)) {
      endReportOf(peer); // the link of a machine that has lost its power stays open
    }
    // the master needs the time for this node's saves before it asks for one
    health.report(Health.NO_CANDIDATE).ifPresent(report -> send(peer, report));
  }

  private void onHealthReport(IncomingLink peer, HealthReport report) {
    if (report.node().equals(peer.node()) && !isOfOtherCluster(peer)) {
      peer.onHealthReport();
      health.onReport(report, false);
      peers.except(peer).forEach(other -> send(other, report));
    }
  }

  /** The other masters have the report from this node, and cannot see its sender's link. */
  private void endReportOf(IncomingLink peer) {
    Optional.ofNullable(peer.node())
        .flatMap(health::endReportOf)
        .filter(_ -> !withdrawn)
        .ifPresent(last -> peers.except(peer).forEach(other -> send(other, last)));
  }

  private void onStepDown(IncomingLink peer, StepDown stepDown) {
    if (acceptEpoch(peer, stepDown.mastership())) {
      voteGranter.onStepDown();
      StatusRequest signOfLife = peer.statusRequest();
      if (signOfLife != null) { // so that its successor does not report it as silent
        peers.except(peer).forEach(other -> send(other, signOfLife));
      }
      tellStandbys(peer);
    }
  }

  /**
   * Called at every heartbeat. If the election timeout ends before the next one, the standbys learn
   * of it at that moment, and not only when they ask again.
   */
  public void watchMaster() {
    if (active == null) {
      return;
    }
    Duration silence = voteGranter.timeSinceMasterHeard();
    peers.all().stream()
        .map(peer -> voteGranter.patienceFor(peer).minus(silence))
        .filter(left -> left.isPositive() && left.compareTo(config.detection().heartbeat()) <= 0)
        .distinct()
        .forEach(left -> loop.schedule(left, () -> tellStandbys(master)));
  }

  /** A master of another cluster would take the status for that of its own secondary. */
  private void tellStandbys(@Nullable IncomingLink ofMaster) {
    for (IncomingLink other : peers.except(ofMaster)) {
      if (!isOfOtherCluster(other) && voteGranter.isMasterSilent(other)) {
        send(other, statusResponse(other));
      }
    }
  }

  /** A founder has introduced itself before it had a cluster. */
  private boolean isOfOtherCluster(IncomingLink peer) {
    StatusRequest request = peer.statusRequest();
    UUID cluster = request == null ? null : request.clusterId();
    return cluster != null && !cluster.equals(localLog.state().clusterId());
  }

  private void onVoteRequest(IncomingLink peer, VoteRequest request) {
    Mastership mastership = request.mastership();
    String refusal = voteGranter.refusal(peer, mastership);
    if (refusal != null) {
      send(
          peer,
          new VoteResponse(
              mastership.epoch(), request.preVote(), false, refusal, replicaStatus(peer)));
    } else if (request.preVote()) {
      send(peer, new VoteResponse(mastership.epoch(), true, true, "", replicaStatus(peer)));
    } else {
      promiseTo(mastership);
      LOG.info("promised node={} epoch={} to={}", config.id(), mastership.epoch(), peer.node());
      voteGranter.onPromised(peer, mastership.epoch());
      reportHealth(); // the promise has measured the disk
      localLog.epochClocks().report().ifPresent(report -> send(peer, report));

      voteWhenDurable();
    }
  }

  private void voteWhenDurable() {
    VoteGranter.PendingVote vote = voteGranter.dueVote();
    if (vote != null) {
      send(
          vote.peer(), new VoteResponse(vote.epoch(), false, true, "", replicaStatus(vote.peer())));
    }
  }

  // ---- obeying the master

  /**
   * Returns whether this node obeys the sender. If the sender's epoch is higher than the promised
   * one, this node promises it first. A sender that this node does not obey gets an answer that
   * says why.
   */
  boolean acceptEpoch(IncomingLink peer, Mastership mastership) {
    NodeState state = localLog.state();
    if (state.clusterId() == null) {
      send(peer, new StatusResponse(replicaStatus(peer)));
      return false;
    }
    if (!state.clusterId().equals(mastership.clusterId())) {
      send(peer, new WrongCluster(state.clusterId()));
      return false;
    }
    boolean promisedToOther =
        mastership.epoch() == state.promisedEpoch()
            && !mastership.store().equals(state.promisedTo());
    if (mastership.epoch() < state.promisedEpoch() || promisedToOther) {
      send(peer, new Fenced(state.promisedEpoch(), state.promisedTo()));
      return false;
    }
    if (mastership.epoch() > state.promisedEpoch() && localLog.isFsyncOverdue()) {
      send(peer, statusResponse(peer)); // the promise would block this thread
      return false;
    }
    if (mastership.epoch() > state.promisedEpoch()) {
      promiseTo(mastership);
    }
    if (master != peer) {
      master = peer;
      voteGranter.follow(peer);
      receiver.onLinkChanged();
    }
    voteGranter.restartElectionTimeout();
    return true;
  }

  private void promiseTo(Mastership mastership) {
    localLog.saveState(state -> state.withPromise(mastership.epoch(), mastership.store()));
    receiver.abortReconciliation();
    voteGranter.reset();
    attestor.reset();
    master = null;
    round = 0;
    feeds.values().forEach(LogFeed::end); // a candidate has ignored the parts that were under way
  }

  private void onHeartbeat(IncomingLink peer, Heartbeat heartbeat) {
    if (!acceptEpoch(peer, heartbeat.mastership())) {
      return;
    }
    active = new ClusterView.Active(heartbeat.node(), heartbeat.url());
    activeEpoch = heartbeat.mastership().epoch();
    round = Math.max(round, heartbeat.round());
    readiness.onHeartbeat(heartbeat.committedSequence());
    if (!receiver.isReceiving()) {
      send(peer, new StatusResponse(replicaStatus(peer)));
      return;
    }
    if (localLog.isReconciledWithMaster()) {
      receiver.onCommitted(heartbeat.committedSequence());
    } else if (localLog.wasAppendRefused()) {
      // this log is a prefix of the master's, and only a trim lets the reconciliation finish
      localLog.commit(heartbeat.committedSequence());
    }
    if (localLog.isReconciledWithMaster() || localLog.wasAppendRefused()) {
      localLog.trimBefore(heartbeat.keepFrom());
    }
    acknowledge();
  }

  /** The log has restarted, so readers would miss streams until this node has caught up. */
  void onLogRestarted() {
    readiness.onLogRestarted();
    kept.onLogRestarted();
  }

  private void onConfigure(IncomingLink peer, Configure configure) {
    if (!acceptEpoch(peer, configure.mastership())) {
      return;
    }
    if (!localLog.isReconciledWithMaster()) {
      return;
    }
    if (isNewer(configure.membership(), localLog.state().membership())
        && !localLog.isFsyncOverdue()) {
      boolean wasRemoved = readiness.isRemoved();
      localLog.saveState(state -> state.withMembership(configure.membership()));
      if (readiness.isRemoved() && !wasRemoved) {
        LOG.warn(
            "the master removes this node from the configuration node={}; it is not ready any more."
                + " Stop this node if you have taken it out. Otherwise check the masters'"
                + " --secondaries",
            config.id());
      }
    }
    acknowledge();
  }

  /**
   * Returns whether {@code received} is newer than {@code known}. A late or repeated message must
   * not revert a configuration that this node has acknowledged.
   */
  private static boolean isNewer(Membership received, Membership known) {
    int order = received.newest().compareTo(known.newest());
    return order > 0 || (order == 0 && received.proposed() == null && known.proposed() != null);
  }

  private void onResetStoreId(IncomingLink peer, ResetStoreId reset) {
    if (acceptEpoch(peer, reset.mastership())
        && reset.oldStore().equals(localLog.state().store())) {
      LOG.warn("taking a new store id node={} why={}", config.id(), reset.why());
      UUID next = new UUID(random.nextLong(), random.nextLong());
      localLog.saveState(state -> state.asNewStore(next));
      receiver.abortReconciliation();
      send(peer, new StatusResponse(replicaStatus(peer)));
    }
  }

  // ---- reads

  /** Asks the master for a read index ({@link ReadIndexRequests}). */
  public void askForReadIndex(Consumer<OptionalLong> onResult) {
    readIndexes.ask(master, onResult);
  }

  /** Commits the index too, so that the reads need not wait for a heartbeat. */
  private void onReadIndex(IncomingLink peer, ReadIndexResponse response) {
    if (acceptEpoch(peer, response.mastership()) && localLog.isReconciledWithMaster()) {
      receiver.onCommitted(response.committedSequence());
      readIndexes.onResponse(peer, response);
    }
  }

  // ---- evidence

  private void onCertifyRequest(IncomingLink peer, CertifyRequest request) {
    if (acceptEpoch(peer, request.mastership())) {
      attestor.onCertifyRequest(peer.node(), request);
    }
  }

  /**
   * Sends a signed attestation to all master-capable nodes. The master counts it, and standbys
   * compare it with earlier ones.
   */
  private void attest(Signed<Attestation> signed) {
    peers.all().forEach(peer -> send(peer, new Attest(signed)));
  }

  public void broadcast(GossipMessage message) {
    peers.all().forEach(peer -> send(peer, message));
  }

  /**
   * A node was proven to have signed contradicting statements. If it is the current master, this
   * node reports that it has no master, so that a standby can take over at once.
   */
  public void onEquivocation(String liar) {
    if (active != null && active.node().equals(liar)) {
      active = null;
      master = null;
      receiver.onLinkChanged();
      attestor.reset();
      voteGranter.onStepDown();
    }
  }

  // ---- leaving

  public GracefulLeave gracefulLeave() {
    return gracefulLeave;
  }

  /**
   * Called at every heartbeat. While this node is leaving, it asks every connected master-capable
   * node whether it may stop.
   */
  public void requestLeave() {
    if (gracefulLeave.shouldAskAgain(localLog.state().membership())) {
      for (IncomingLink peer : peers.all()) {
        send(peer, new LeaveRequest(config.id(), localLog.state().store()));
      }
    }
  }

  private void onLeaveResponse(IncomingLink peer, LeaveResponse response) {
    if (acceptEpoch(peer, response.mastership())) {
      gracefulLeave.onResponse(response.mayStop(), response.why());
    }
  }

  public StoreSteps steps() {
    return steps;
  }

  // ---- answers

  /** Called at every heartbeat. Standbys get the report too, so a new master has it at once. */
  public void reportFreeSpace() {
    statusReporter.freeSpace().ifPresent(report -> peers.all().forEach(peer -> send(peer, report)));
  }

  /** Called at every heartbeat. */
  public void reportHealth() {
    health
        .report(Health.NO_CANDIDATE)
        .ifPresent(report -> peers.all().forEach(peer -> send(peer, report)));
  }

  private void onDurableAdvanced() {
    try {
      receiver.finishReconciliation();
    } catch (DiskFullException | DiskFailedException e) {
      LOG.warn("cannot finish the reconciliation node={} reason={}", config.id(), e.getMessage());
    }
    voteWhenDurable();
    attestor.signPending();
    acknowledge();
  }

  /**
   * Schedules one acknowledgement for the end of this turn. It covers everything that was stored in
   * the turn.
   */
  void acknowledge() {
    if (!acknowledgeDue) {
      acknowledgeDue = true;
      loop.atEndOfTurn(this::acknowledgeNow);
    }
  }

  private void acknowledgeNow() {
    acknowledgeDue = false;
    acknowledgedNanos = loop.nanoTime();
    IncomingLink currentMaster = master;
    if (currentMaster == null || !receiver.isReceiving()) {
      return; // before its truncation, this log may have entries that the master lacks
    }
    NodeState state = localLog.state();
    Configuration newest = state.membership().newest();
    send(
        currentMaster,
        new Acknowledge(
            state.promisedEpoch(),
            state.store(),
            state.logEpoch(),
            receiver.lastReceived(),
            localLog.lastSequence(),
            localLog.lastHash(),
            localLog.durableSequence(),
            newest.epoch(),
            newest.version(),
            round,
            localLog.isWritable()));
  }

  ReplicaStatus replicaStatus(IncomingLink peer) {
    // a vote restarts the election timeout, but brings no former master back
    boolean isLed =
        activeEpoch == localLog.state().promisedEpoch() && !voteGranter.isMasterSilent(peer);
    return statusReporter.status(isLed ? active : null);
  }

  StatusResponse statusResponse(IncomingLink peer) {
    return new StatusResponse(replicaStatus(peer));
  }

  void send(IncomingLink peer, FromSecondary message) {
    faults.send(peer.link(), peer.node(), message);
  }
}
