package io.replog.node;

import io.replog.cluster.MemberListener;
import io.replog.cluster.Workload;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Hash;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.Seat;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.evidence.Attestation;
import io.replog.evidence.Signed;
import io.replog.history.ReadExecutor;
import io.replog.node.api.ClusterView;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.Faults;
import io.replog.node.api.KeyMemory;
import io.replog.node.api.NodeStats;
import io.replog.node.api.Stalls;
import io.replog.node.api.StreamApi;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.health.MasterReadiness;
import io.replog.node.health.StallWatch;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.master.ActiveMaster;
import io.replog.node.master.BootstrapPhase;
import io.replog.node.master.ClockCorrection;
import io.replog.node.master.Phase;
import io.replog.node.master.PhaseMachine;
import io.replog.node.master.RepairingPhase;
import io.replog.node.master.RequestQueue;
import io.replog.node.master.SharedWrites;
import io.replog.node.master.Standby;
import io.replog.node.master.StoppingPhase;
import io.replog.node.master.Takeover;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.node.membership.MasterContext;
import io.replog.node.membership.MemberDiscovery;
import io.replog.node.membership.Removals;
import io.replog.node.membership.SecondaryRegistry;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.SecondarySessions;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.Attest;
import io.replog.replication.PeerMessage.ClockReport;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.StandbyLag;
import io.replog.replication.PeerMessage.StatusRequest;
import io.replog.replication.PeerMessage.WrongCluster;
import io.replog.replication.PeerTransport;
import io.replog.storage.DataDirectory;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master-capable node. It is always in one {@link Phase}: {@link BootstrapPhase}, {@link
 * Standby}, {@link Takeover} or {@link ActiveMaster} in normal operation. The phases hold the
 * rules; this class passes the requests of the HTTP API and the messages of the secondaries to the
 * current one.
 */
public final class MasterNode extends LocalNode implements MemberListener, PeerSession.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(MasterNode.class);

  private static final Duration IDLE_CHECK = Duration.ofMillis(5);

  private final MasterContext context;
  private final PhaseMachine phases;
  private final ClockCorrection correction;
  private final RequestQueue requests;
  private final SecondaryRegistry registry;
  private final MemberDiscovery memberDiscovery;
  private final Removals removals;
  private final MasterReadiness readiness;
  private final StallWatch stallWatch = new StallWatch();
  private volatile Stalls stalls = Stalls.NONE;
  private volatile List<ClusterView.Link> links = List.of();
  private volatile ClusterView view;
  private volatile Load load = new Load(0, Map.of(), 0);
  private volatile boolean stopped;
  private volatile boolean mayHandOver;
  private StreamApi.@Nullable Hold streamHold;
  private CompactionApi.@Nullable Status shownCompaction;

  /** Load of the current phase at the last heartbeat. */
  private record Load(int appendsWaiting, Map<String, Long> inFlightBytes, long takeovers) {}

  /**
   * @param directory open and recovered; this node closes it
   * @param syncThread executor of the fsyncs; runs one at a time
   * @param environment source of the cluster's record and members, if the settings do not define
   *     them
   * @param keys keys to sign and check statements with
   */
  public MasterNode(
      NodeConfig config,
      DataDirectory directory,
      NodeLoop loop,
      Executor syncThread,
      PeerTransport transport,
      RandomGenerator random,
      Faults initialFaults,
      ClusterEnvironment environment,
      EvidenceKeys keys) {
    super(config, directory, loop, syncThread, random, initialFaults, keys);
    this.context =
        new MasterContext(
            config,
            this.loop,
            localLog,
            history,
            health,
            faultGate,
            random,
            environment,
            keys,
            detector);
    if (!config.streams().enabled()) {
      localLog.streams().undescribed().watch();
    }
    this.phases = new PhaseMachine(context);
    this.requests = phases.requests();
    this.correction = new ClockCorrection(phases);
    this.registry = new SecondaryRegistry(context);
    this.removals = new Removals(context);
    this.readiness = new MasterReadiness(context.kept()::isReady);
    context.secondaries(
        new SecondarySessions((url, node) -> newSession(url, node, transport, this)));
    this.memberDiscovery =
        new MemberDiscovery(context, (url, listener) -> newSession(url, null, transport, listener));
    this.view = new Standby(phases).view();
    localLog.onDurable(() -> phases.phase().onDurableAdvanced());
    this.loop.execute(this::begin);
  }

  private PeerSession newSession(
      String url, @Nullable String node, PeerTransport transport, PeerSession.Listener listener) {
    return new PeerSession(
        url,
        node,
        config,
        loop,
        transport,
        faultGate,
        context.backoff(),
        this::statusRequest,
        listener);
  }

  private StatusRequest statusRequest() {
    return new StatusRequest(
        config.id(), localLog.state().store(), config.url(), localLog.state().clusterId());
  }

  private void begin() {
    context.secondLogGuard().onStarted();
    for (String url : config.declared()) {
      context.secondaries().add(url, null);
    }
    if (!config.hasDeclaredSecondaries()) {
      for (Seat seat : localLog.state().membership().newest().seats()) {
        context.secondaries().add(context.stableUrl(seat.node(), seat.url()), seat.node());
      }
    }
    localLog.requestFsync();
    loop.execute(this::tick);
    phases.become(initialPhase(true));
  }

  private Phase initialPhase(boolean eager) {
    boolean needsBootstrap =
        localLog.state().clusterId() == null || localLog.state().foundingUnfinished();
    return needsBootstrap ? new BootstrapPhase(phases) : new Standby(phases, eager);
  }

  private void tick() {
    if (stopped) {
      return;
    }
    // schedule the next tick first, since damage or a disk failure may end this one early
    loop.schedule(config.detection().heartbeat(), this::tick);
    checkForPause();
    if (localLog.failure() != null && phases.phase() instanceof ActiveMaster) {
      // this node can make nothing durable any more, so a standby has to take over
      LOG.warn("master steps down node={} reason={}", id(), localLog.failure());
      restartRole();
    }
    memberDiscovery.tick();
    localLog.checkDisk();
    removals.tick();
    localLog.tickStreams();
    phases.recentKeys().tick();
    history.tick();
    context
        .secondaries()
        .all()
        .forEach(session -> session.tick(health.allowanceFor(session.node())));
    links =
        context.secondaries().all().stream()
            .flatMap(session -> session.link().stream())
            .sorted(Comparator.comparing(ClusterView.Link::node))
            .toList();
    health.examine(
        localLog.symptoms(),
        context.secondaries().all().stream()
            .filter(PeerSession::hasReported)
            .mapToLong(PeerSession::lateMillis)
            .min()
            .orElse(0));
    context.reportHealth(phases.phase().copiedSequence());
    phases.phase().tick();
    correction.tick();
    context.kept().tick();
    detector.tick();
    load = currentLoad();
    refresh();
    stalls = currentStalls();
  }

  private Stalls currentStalls() {
    long now = loop.nanoTime();
    if (!(phases.phase() instanceof ActiveMaster active)) {
      return new Stalls(null, stallWatch.examine(List.of(), now));
    }
    Stalls.Appends waiting = active.stalledAppends();
    return new Stalls(
        waiting != null ? waiting : faultGate.stalledAppends(id(), now),
        stallWatch.examine(view.nodes(), now));
  }

  private void refresh() {
    if (correction.isElecting()) {
      return;
    }
    ClusterView now = view(phases.phase());
    StreamApi.Hold hold = streams().stats().hold();
    boolean changed = !now.equalsIgnoringContact(view) || !Objects.equals(hold, streamHold);
    view = now;
    mayHandOver = phases.phase() instanceof ActiveMaster active && active.mayHandOver();
    readiness.update(
        now, mayHandOver, now.active() != null && health.shouldLeaveClientsTo(now.active().node()));
    streamHold = hold;
    changed |= !Objects.equals(compaction(), shownCompaction);
    shownCompaction = compaction();
    if (changed) {
      clusterChanged();
    }
  }

  private ClusterView view(Phase phase) {
    ClusterView.Discovery discovery = context.desired().view();
    if (discovery != null && phase instanceof BootstrapPhase founding) {
      discovery = discovery.withWaitReason(founding.notLeadingReason());
    }
    return phase
        .view()
        .with(discovery, context.otherMasters().view())
        .withConditions(health.conditions());
  }

  private Load currentLoad() {
    long takeovers = phases.takeovers();
    return phases.phase() instanceof ActiveMaster active
        ? new Load(active.appendsWaiting(), active.inFlightBytes(), takeovers)
        : new Load(0, Map.of(), takeovers);
  }

  @Override
  void withdrawNow() {
    Phase now = phases.phaseOrNull();
    if (now == null || now instanceof RepairingPhase || now instanceof StoppingPhase) {
      return;
    }
    stepDown();
    phases.become(new RepairingPhase(phases));
    refresh();
  }

  @Override
  void restartRole() {
    Phase now = phases.phaseOrNull();
    if (!stopped && !(now instanceof BootstrapPhase || now instanceof RepairingPhase)) {
      stepDown();
      phases.become(initialPhase(false));
      refresh();
    }
  }

  private void stepDown() {
    if (phases.phaseOrNull() instanceof ActiveMaster active) {
      active.inviteTakeover();
    }
  }

  @Override
  void rejoinNow() {
    if (phases.phaseOrNull() instanceof RepairingPhase) {
      phases.become(initialPhase(true));
      refresh();
    }
  }

  /** The current phase, null before the node has started. On the node's thread only. */
  @Nullable Phase phase() {
    return phases.phaseOrNull();
  }

  /** On the node's thread only. */
  SecondarySessions secondaries() {
    return context.secondaries();
  }

  /** The simulator also checks a master that becomes active and steps down in one turn. */
  long takeovers() {
    return phases.takeovers();
  }

  @Override
  public void desired(Workload workload) {
    loop.execute(
        () -> {
          context.desired().workload(workload);
          memberDiscovery.tick();
        });
  }

  @Override
  public void located(Set<String> urls) {
    loop.execute(
        () -> {
          context.desired().urls(urls);
          memberDiscovery.tick();
        });
  }

  /** Returns the master that this one has replaced for its silence, until it is heard again. */
  public @Nullable String silentPredecessor() {
    return context.otherMasters().silentPredecessor();
  }

  /** Records the machine of each node, for {@link #cluster()}. */
  public void machines(Map<String, String> byNode) {
    loop.execute(() -> context.desired().machines(byNode));
  }

  @Override
  public void unavailable(String why) {
    loop.execute(() -> context.desired().unavailable(why));
  }

  @Override
  public void onStatus(PeerSession session, ReplicaStatus status) {
    if (context.desired().isConfigured() && !session.node().equals(status.node())) {
      memberDiscovery.onAddressReused(session, status.node());
    } else if (registry.acceptNodeId(session, status.node())) {
      context.kept().reports().greet(status.node(), status.store(), session::send);
      phases.phase().onStatus(session, status);
      refresh();
    }
  }

  @Override
  public void onMessage(PeerSession session, FromSecondary message) {
    switch (message) {
      case KeptMessage about -> context.kept().onMessage(session.node(), about, session::send);
      case GossipMessage gossip -> detector.onGossip(session.node(), gossip, session::send);
      case StatusRequest(String node, var store, String url, _) -> {
        context.otherMasters().heard(node, url, store);
        context.kept().onMasterHeard(node);
      }
      case HealthReport report -> health.onReport(report, !report.node().equals(session.node()));
      case StandbyLag lag -> context.otherMasters().onLag(lag.node(), lag.entries());
      case ClockReport report -> localLog.epochClocks().learn(report);
      case ArchiveReport report -> history.archiveNote().learn(report.state());
      case WrongCluster(UUID cluster) ->
          LOG.warn(
              "refused by a secondary of another cluster secondary={} itsCluster={} ours={}",
              session.node(),
              cluster,
              localLog.state().clusterId());
      case Attest(Signed<Attestation> attestation)
          when !detector.isValidAttestation(session.node(), attestation) -> {}
      default -> {
        long takeovers = phases.takeovers();
        boolean led = phases.phase() instanceof ActiveMaster;
        phases.phase().onMessage(session, message);
        if (phases.takeovers() > takeovers || (led && !(phases.phase() instanceof ActiveMaster))) {
          refresh(); // a master that has just taken over is ready at once, and a fenced one
          // forwards
        }
      }
    }
  }

  @Override
  void broadcast(GossipMessage message) {
    context.secondaries().all().forEach(session -> session.send(message));
  }

  /**
   * Updates the view only. The attestations of {@code liar} no longer count, but the proof does not
   * change which node leads.
   */
  @Override
  void onEquivocation(String liar) {
    refresh();
  }

  @Override
  public void onPartReceived(PeerSession session) {
    context.kept().transfer().onPartReceived(session.node());
  }

  @Override
  public void onDisconnected(PeerSession session) {
    var _ = health.endReportOf(session.node());
    phases.phase().onDisconnected(session);
  }

  @Override
  public NodeRole role() {
    return view.role();
  }

  @Override
  public ClusterView cluster() {
    Watermarks marks = watermarks();
    return view.withWatermarks(marks.lastSequence(), marks.committedSequence());
  }

  @Override
  ClusterView buildView() {
    return correction.isElecting() ? cluster() : view(phases.phase());
  }

  @Override
  public Stalls stalls() {
    return stalls;
  }

  @Override
  public long clockOffsetMillis() {
    return correction.offsetMillis();
  }

  @Override
  public List<ClusterView.Link> links() {
    return links;
  }

  @Override
  public List<ClusterView.Dropped> droppedSecondaries() {
    return removals.stillListed();
  }

  @Override
  public CompactionApi.@Nullable Status compaction() {
    return context.kept().reports().shown();
  }

  @Override
  public void erase(boolean givesUpHistory, Consumer<EraseResult> onResult) {
    requests.execute(
        () -> {
          if (phases.phase() instanceof ActiveMaster active) {
            active.compactor().erase(givesUpHistory, onResult);
          } else {
            onResult.accept(new EraseResult.NotMaster());
          }
        });
  }

  @Override
  public void giveUpFile(Hash name, Consumer<GiveUpResult> onResult) {
    requests.execute(
        () -> {
          if (phases.phase() instanceof ActiveMaster active) {
            active.compactor().giveUp(name, onResult);
          } else {
            onResult.accept(GiveUpResult.Plain.NOT_MASTER);
          }
        });
  }

  @Override
  public KeyMemory recentKeys() {
    return phases.recentKeys();
  }

  @Override
  public NodeStats stats() {
    Load now = load;
    return localLog.stats(
        now.appendsWaiting, now.inFlightBytes, now.takeovers, detector.badSignatures());
  }

  @Override
  public Refusal.@Nullable Overloaded overloaded() {
    return requests.overloaded();
  }

  @Override
  public Cancellable append(
      AppendRequest request, Consumer<AppendOutcome> onResult, Executor via, Runnable onTaken) {
    return requests.enqueue(
        phase -> phase.append(request, onResult),
        why -> onResult.accept(new AppendOutcome.Refused(why)),
        via,
        onTaken);
  }

  @Override
  Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    // such a request keeps its body in memory while it waits
    boolean mayWait = request.mayReadLog();
    Consumer<StreamOutcome> answer =
        mayWait ? ((Consumer<StreamOutcome>) _ -> onTaken.run()).andThen(onResult) : onResult;
    return requests.enqueue(
        phase -> phase.write(request, answer, readers),
        why -> answer.accept(StreamOutcome.refused(why)),
        via,
        mayWait ? () -> {} : onTaken);
  }

  @Override
  Cancellable writeAll(
      List<StreamRequest> writes,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    // such writes keep their bodies in memory while they wait, and so do those behind them
    boolean mayWait = writes.stream().anyMatch(StreamRequest::mayBeOvertaken);
    Consumer<List<StreamOutcome>> answer =
        mayWait ? ((Consumer<List<StreamOutcome>>) _ -> onTaken.run()).andThen(onResult) : onResult;
    return new SharedWrites(requests, phases::phase, writes, readers, answer)
        .start(via, mayWait ? () -> {} : onTaken);
  }

  @Override
  void spare(Predicate<String> isLeased) {
    context.setLeased(isLeased);
  }

  @Override
  boolean isBeingDeleted(StreamRow row) {
    return phases.phase() instanceof ActiveMaster active && active.isBeingDeleted(row);
  }

  @Override
  void onOffsetRead(StreamRow row, Offset offset) {
    if (phases.phase() instanceof ActiveMaster active) {
      active.onOffsetRead(row, offset);
    }
  }

  @Override
  void renew(String name) {
    requests.execute(
        () -> {
          if (phases.phase() instanceof ActiveMaster active) {
            active.renew(name);
          }
        });
  }

  @Override
  void onReaderWaits() {
    if (phases.phase() instanceof Standby standby) {
      standby.pollForReaders();
    }
  }

  @Override
  public void readIndex(Consumer<ReadPermit> onResult) {
    requests.execute(() -> phases.phase().readIndex(onResult));
  }

  @Override
  public void verify(Consumer<@Nullable VerifyReport> onResult) {
    requests.execute(() -> phases.phase().verify(onResult));
  }

  @Override
  public void timeline(long sequence, Consumer<@Nullable EntryTimeline> onResult) {
    requests.execute(() -> phases.phase().timeline(sequence, onResult));
  }

  @Override
  public Cancellable receipt(
      long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult) {
    DeferredCancellation handle = new DeferredCancellation();
    requests.executeOrAnswer(
        onResult,
        new NotMaster(null),
        () -> handle.attach(phases.phase().receipt(sequence, token, patience, onResult)));
    return handle;
  }

  @Override
  public void register(String id, String url, Consumer<RegistrationResult> onResult) {
    requests.executeOrAnswer(
        onResult, new NotMaster(null), () -> phases.phase().register(id, url, onResult));
  }

  @Override
  public void deregister(String id, Consumer<RegistrationResult> onResult) {
    requests.executeOrAnswer(
        onResult, new NotMaster(null), () -> phases.phase().deregister(id, onResult));
  }

  @Override
  public void trim(long before, Consumer<TrimResult> onResult) {
    requests.executeOrAnswer(
        onResult, new NotMaster(null), () -> phases.phase().trim(before, onResult));
  }

  @Override
  public void appendManually(long sequence, byte[] payload, Consumer<ManualAppendResult> onResult) {
    onResult.accept(new ManualAppendResult.NotAllowed());
  }

  @Override
  public List<String> manualEntries() {
    return List.of();
  }

  @Override
  public @Nullable PeerLinkHandler acceptLink(PeerLink link) {
    return null;
  }

  @Override
  public boolean isReady() {
    return readiness.isReady();
  }

  @Override
  public boolean passesReadinessProbe() {
    return readiness.passesProbe(this::cluster);
  }

  /**
   * Gives the readiness probe the rules of a Kubernetes Service. Call it before the first probe.
   */
  public void placeBehind(MasterReadiness.Service service) {
    readiness.placeBehind(service);
  }

  @Override
  public boolean mayHandOver() {
    return mayHandOver;
  }

  /**
   * Lets a standby take over without failing an append: refuses new appends, lets the waiting ones
   * finish, and then stands by for good. Returns at once.
   *
   * @param limit appends that still wait after this time get an unknown outcome
   */
  public void retire(Duration limit) {
    loop.execute(
        () -> {
          phases.retire();
          stepDownWhenIdle(loop.nanoTime() + limit.toNanos());
        });
  }

  private void stepDownWhenIdle(long deadlineNanos) {
    if (currentLoad().appendsWaiting() > 0 && loop.nanoTime() - deadlineNanos < 0) {
      loop.schedule(IDLE_CHECK, () -> stepDownWhenIdle(deadlineNanos));
    } else {
      restartRole();
    }
  }

  @Override
  public void handOver(Duration grace) {
    CountDownLatch steppedDown = new CountDownLatch(1);
    loop.execute(
        () -> {
          stopped = true;
          stepDown();
          phases.become(new StoppingPhase(phases));
          refresh();
          loop.atEndOfTurn(steppedDown::countDown);
        });
    try {
      if (!steppedDown.await(grace.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("the master did not step down in time node={} graceMs={}", id(), grace.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void stop(Duration grace) {
    endThread();
    memberDiscovery.close();
    context.secondaries().close();
    localLog.close(grace);
  }
}
