package io.replog.node.master;

import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.node.deduplication.DeduplicationWindow;
import io.replog.node.local.LocalLog;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.Fenced;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.VoteRequest;
import io.replog.replication.PeerMessage.VoteResponse;
import io.replog.storage.disk.StorageException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One attempt to become the active master, in one epoch. {@link Standby} starts it. The candidate
 * asks for pre-votes, then for votes, adopts the best log among its own and the voters' logs, and
 * reconciles the log of every seat that answers with it. It becomes active once a quorum is
 * reconciled. Without progress the candidate becomes a standby again; its next attempt uses a
 * higher epoch.
 *
 * <p>The numbers in the comments below are the steps in docs/internals/takeover.md, <i>Becoming
 * master</i>.
 */
public final class Takeover extends NonLeadingPhase implements SecondaryReplicator.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);

  private sealed interface Step {
    record PreVote() implements Step {}

    record Voting() implements Step {}

    record Adopting(LogAdoption adoption) implements Step {}

    record Reconciling() implements Step {}
  }

  private final Map<UUID, VoteResponse> votes = new LinkedHashMap<>();
  private final Replicators replicators = context().newReplicators();
  private final Set<UUID> reconciled = new HashSet<>();
  private final Set<String> refusedBy = new HashSet<>();
  private final Set<UUID> avoided;
  private Step step = new Step.PreVote();
  private Mastership mastership;
  private Membership membership;
  private boolean incumbent;
  private boolean succeeded;
  private long deadlineNanos;

  /** The sum of the sequences that the seats have copied, at its highest. */
  private long mostCopied;

  /** Null until a quorum is reconciled. */
  private @Nullable DeduplicationWindow window;

  /** Null unless this node has led until now, and elects itself for a {@link ClockCorrection}. */
  private final @Nullable DeduplicationWindow ownWindow;

  Takeover(PhaseMachine phases) {
    this(phases, null);
  }

  Takeover(PhaseMachine phases, @Nullable DeduplicationWindow ownWindow) {
    super(phases);
    this.ownWindow = ownWindow;
    NodeState state = context().state();
    UUID cluster = state.clusterId();
    if (cluster == null) {
      throw new IllegalStateException("a node without a cluster cannot take over");
    }
    long highestEpoch = state.promisedEpoch();
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      highestEpoch = status == null ? highestEpoch : Math.max(highestEpoch, status.promisedEpoch());
    }
    this.mastership = new Mastership(cluster, highestEpoch + 1, state.store());
    this.membership = state.membership();
    this.avoided = phases.attempts().avoided();
  }

  @Override
  public void enter() {
    extendDeadline();
    requestVotes(true);
    countVotes(); // a cluster without secondaries needs no votes
  }

  @Override
  public void leave() {
    context().kept().transfer().postponeFetching(false);
    if (!succeeded) {
      replicators.forEach(SecondaryReplicator::onDisconnected);
    }
  }

  @Override
  public long copiedSequence() {
    return copiedAsCandidate();
  }

  @Override
  String notLeadingReason() {
    String missing = missingVoters();
    return missing != null ? missing : "this master is taking over in epoch " + mastership.epoch();
  }

  @Override
  public void tick() {
    logMissingVoters();
    replicators.forEach(SecondaryReplicator::tick);
    if (step instanceof Step.Adopting(LogAdoption adoption)) {
      adoption.tick();
    }
    if (!(step instanceof Step.Reconciling)) {
      // keeps the links to idle voters open, and shows this candidate to the other masters
      context().secondaries().all().forEach(PeerSession::requestStatus);
    }
    if (step instanceof Step.Reconciling) {
      Heartbeat heartbeat = nextHeartbeat();
      replicators.forEach(replicator -> replicator.heartbeat(heartbeat));
      long copied = replicators.stream().mapToLong(SecondaryReplicator::unneededUpTo).sum();
      if (copied > mostCopied) {
        mostCopied = copied;
        extendDeadline();
      }
    }
    if (context().loop().nanoTime() - deadlineNanos >= timeForSaves().toNanos()) {
      if (step instanceof Step.Voting) {
        phases().attempts().onVotesLate();
      }
      giveUp("no progress in step " + step.getClass().getSimpleName());
    }
  }

  @Override
  public void onStatus(PeerSession session, ReplicaStatus status) {
    // The next attempt needs the copy too, so a rival ends an adoption only if it has got further.
    long rivalEpoch = step instanceof Step.Adopting ? status.logEpoch() : status.promisedEpoch();
    if (rivalEpoch > mastership.epoch()) {
      giveUp(session.node() + " has promised a higher epoch");
    } else if (step instanceof Step.Reconciling) {
      reconcile(session, status);
    } else if (step instanceof Step.PreVote) {
      session.send(new VoteRequest(mastership, true));
    }
  }

  @Override
  public void onMessage(PeerSession session, FromSecondary message) {
    switch (message) {
      case VoteResponse vote -> onVote(vote);
      case Fenced fenced -> {
        if (fenced.promisedEpoch() >= mastership.epoch()) {
          giveUp("fenced by " + session.node() + " with epoch " + fenced.promisedEpoch());
        }
      }
      case HashResponse answer when step instanceof Step.Adopting(LogAdoption adoption) ->
          adoption.onHashResponse(session, answer);
      case FetchResponse fetched when step instanceof Step.Adopting(LogAdoption adoption) ->
          adoption.onFetchResponse(session, fetched);
      default -> {
        SecondaryReplicator replicator = replicators.bySession(session);
        if (replicator != null) {
          replicator.onMessage(message);
        }
      }
    }
  }

  @Override
  public void onDisconnected(PeerSession session) {
    SecondaryReplicator replicator = replicators.bySession(session);
    if (replicator != null) {
      replicator.onDisconnected();
    }
    if (step instanceof Step.Adopting(LogAdoption adoption)) {
      adoption.onDisconnected(session);
    }
    giveUpWithoutVoters();
  }

  @Override
  public void onDurableAdvanced() {
    if (step instanceof Step.Adopting(LogAdoption adoption)) {
      adoption.onDurableAdvanced();
    }
  }

  // ---- 0. and 1. pre-votes and votes

  private void requestVotes(boolean preVote) {
    for (PeerSession session : context().secondaries().all()) {
      session.send(new VoteRequest(mastership, preVote));
    }
  }

  private void onVote(VoteResponse vote) {
    boolean expected =
        vote.epoch() == mastership.epoch()
            && (vote.preVote() ? step instanceof Step.PreVote : step instanceof Step.Voting);
    if (!expected) {
      return;
    }
    if (vote.granted()) {
      votes.put(vote.status().store(), vote);
      countVotes();
    } else {
      LOG.debug(
          "vote refused epoch={} by={} reason={}",
          mastership.epoch(),
          vote.status().node(),
          vote.reason());
      refusedBy.add(vote.status().node());
      boolean allAnswered =
          context().secondaries().all().stream()
              .filter(PeerSession::hasReported)
              .allMatch(session -> refusedBy.contains(session.node()) || granted(session));
      if (allAnswered || vote.status().promisedEpoch() >= mastership.epoch()) {
        giveUp(vote.status().node() + ": " + vote.reason());
      }
    }
  }

  private boolean granted(PeerSession session) {
    ReplicaStatus status = session.replicaStatus();
    return status != null && votes.containsKey(status.store());
  }

  private void countVotes() {
    membership = context().newestMembership();
    incumbent = noOtherMasterSince(context().state().incumbentEpoch());
    if (canDoWithout(avoided) && votes.keySet().removeAll(avoided)) {
      countVotes();
      return;
    }
    if (!quorum(votes::containsKey)) {
      return;
    }
    if (step instanceof Step.PreVote) {
      startVoting();
    } else if (step instanceof Step.Voting) {
      adopt();
    }
  }

  /**
   * Returns whether no other node can have led since this node led last. Then a write quorum of
   * votes is enough, otherwise the candidate needs a takeover quorum. No other node has led if no
   * voter has a log of a later epoch and no later master has changed the configuration. After such
   * a change, a write quorum may consist of stores that the later master never reconciled, and
   * their logs do not show that master.
   *
   * @param led the last epoch in which this node could lead, 0 for none
   */
  private boolean noOtherMasterSince(long led) {
    return led > 0
        && membership.newest().epoch() <= led
        && votes.values().stream().allMatch(vote -> vote.status().logEpoch() <= led);
  }

  private boolean quorum(Predicate<UUID> store) {
    return incumbent ? membership.writeQuorum(store) : membership.takeoverQuorum(store);
  }

  private boolean canDoWithout(Set<UUID> stores) {
    return quorum(store -> !stores.contains(store) && canVote(store));
  }

  private void startVoting() {
    step = new Step.Voting();
    votes.clear();
    refusedBy.clear();
    context()
        .localLog()
        .saveState(state -> state.withPromise(mastership.epoch(), mastership.store()));
    LOG.info("taking over node={} epoch={}", context().config().id(), mastership.epoch());
    extendDeadline();
    context().reportHealth(copiedSequence()); // the promise has measured the disk
    requestVotes(false);
    if (ownWindow != null) { // so the voters go on naming this master, and standbys on forwarding
      Heartbeat heartbeat = nextHeartbeat();
      context().secondaries().all().forEach(session -> session.send(heartbeat));
    }
    countVotes(); // a cluster without secondaries needs no votes
  }

  // ---- 3. adopt the best log

  private void adopt() {
    extendDeadline();
    LogAdoption adoption = new LogAdoption(context(), mastership, votes.values(), this);
    step = new Step.Adopting(adoption);
    context().kept().transfer().postponeFetching(true);
    adoption.begin();
  }

  /** Called after each step forward of the adoption, so that this takeover does not time out. */
  void progressed() {
    extendDeadline();
  }

  /** Called while the best log arrives slowly. Any other quorum has all committed entries too. */
  void onSlowSource(ReplicaStatus source) {
    Set<UUID> slow = new HashSet<>(avoided);
    slow.add(source.store());
    if (canDoWithout(slow)) {
      phases().attempts().onSlowSource(source.store());
      giveUp(source.node() + " sends its log slowly, and the others are a quorum");
    }
  }

  /** Called if the adoption failed; another takeover may succeed. */
  void failed(String why) {
    giveUp(why);
  }

  /** Called if this node's disk has ended the adoption. It may end the next too. */
  void failed(String what, StorageException cause) {
    context().health().onDiskError();
    giveUp(what + cause.getMessage());
  }

  /** Called if the best log lacks committed entries, so that this node must not adopt it. */
  void diverged(String why) {
    LOG.error(
        "cannot take over node={} epoch={} why={}",
        context().config().id(),
        mastership.epoch(),
        why);
    giveUp(why);
  }

  /**
   * Called when the local log equals the best log and is on disk. Stores this epoch as its log
   * epoch.
   */
  void adopted() {
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (status != null && status.promisedEpoch() > mastership.epoch()) {
        giveUp(session.node() + " has promised a higher epoch");
        return;
      }
    }
    context()
        .localLog()
        .saveState(
            state -> {
              NodeState next =
                  state
                      .withLogEpoch(mastership.epoch(), mastership.store())
                      .withMembership(membership);
              // Next, the voters' logs get this epoch. An incumbent saves the epoch first, so that
              // it still counts as the incumbent if this takeover fails. Other candidates save it
              // only when the takeover is complete (docs/internals/takeover.md, Becoming master,
              // step 2).
              return incumbent ? next.withIncumbentEpoch(mastership.epoch()) : next;
            });
    reconcileSeats();
  }

  // ---- 4. and 5. reconcile and activate

  private void reconcileSeats() {
    step = new Step.Reconciling();
    extendDeadline();
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (status != null && session.hasReported()) {
        reconcile(session, status);
      }
    }
    giveUpWithoutVoters();
    activateWhenReconciled();
  }

  /** The votes have fixed the log, so any seat may take it. A sick voter then holds nobody up. */
  private void reconcile(PeerSession session, ReplicaStatus status) {
    if (membership.votes(status.store()) || replicators.bySession(session) != null) {
      replicators.getOrAdd(session, this::newReplicator).onStatus(status);
    }
  }

  private SecondaryReplicator newReplicator(PeerSession session) {
    return new SecondaryReplicator(
        context().config(),
        context().loop(),
        context().localLog(),
        session,
        mastership,
        () -> membership,
        context().backoff(),
        this);
  }

  /**
   * Gives up if too many voters have disconnected. The next takeover can ask other secondaries for
   * their votes.
   */
  private void giveUpWithoutVoters() {
    if (step instanceof Step.Reconciling
        && !quorum(store -> reconciled.contains(store) || isConnectedVoter(store))) {
      giveUp("voters have disconnected");
    }
  }

  private boolean isConnectedVoter(UUID store) {
    return replicators.stream()
        .map(SecondaryReplicator::session)
        .filter(PeerSession::hasReported)
        .map(PeerSession::replicaStatus)
        .anyMatch(status -> status != null && store.equals(status.store()));
  }

  @Override
  public void onAcknowledged(SecondaryReplicator replicator, Acknowledge acknowledge) {
    if (reconciled.add(acknowledge.store())) {
      extendDeadline();
    }
    activateWhenReconciled();
  }

  /** Returns false: no append waits before the takeover is complete. */
  @Override
  public boolean awaitsStored() {
    return false;
  }

  @Override
  public void onAcknowledgementsLost(SecondaryReplicator replicator, UUID store) {
    reconciled.remove(store);
  }

  @Override
  public void onStateChanged(SecondaryReplicator replicator) {
    // The comparison with this voter's log has ended, which counts as progress.
    extendDeadline();
  }

  /** A full seat deletes its replaced kept files only once this node has the newer ones. */
  @Override
  public void onRetry(SecondaryReplicator replicator, String why, Duration wait) {
    context().kept().transfer().postponeFetching(false);
  }

  private void activateWhenReconciled() {
    if (!(step instanceof Step.Reconciling) || phases().phase() != this) {
      return;
    }
    if (!quorum(reconciled::contains)) {
      return;
    }
    LocalLog localLog = context().localLog();
    if (window == null) {
      localLog.saveState(state -> state.withIncumbentEpoch(mastership.epoch()));
      window = ownWindow != null && ownWindow.isCurrent() ? ownWindow : phases().newWindow();
      load(window);
    } else if (window.isLoaded()) {
      ActiveMaster active = new ActiveMaster(phases(), mastership, replicators, window);
      localLog.commit(localLog.lastSequence());
      succeeded = true;
      phases().become(active);
    }
  }

  /**
   * Loads one part in each turn: without heartbeats, another master would take over meanwhile. If a
   * read fails, this node does not lead and commits nothing.
   */
  private void load(DeduplicationWindow loading) {
    if (phases().phase() != this) {
      return;
    }
    if (!loading.isLoaded()) {
      loading.loadPart(phases().summaries());
      extendDeadline();
    }
    if (loading.isLoaded()) {
      activateWhenReconciled();
    } else {
      var _ = context().loop().schedule(Duration.ZERO, () -> load(loading));
    }
  }

  private Heartbeat nextHeartbeat() {
    // keepFrom 0: nothing is trimmed
    return new Heartbeat(
        mastership,
        context().config().id(),
        context().config().url(),
        context().localLog().committedSequence(),
        context().nextHeartbeatRound(),
        0);
  }

  private void giveUp(String why) {
    if (phases().phase() == this) {
      LOG.atLevel(step instanceof Step.PreVote ? Level.DEBUG : Level.INFO)
          .log("gave up node={} epoch={} why={}", context().config().id(), mastership.epoch(), why);
      phases().become(new Standby(phases()));
    }
  }

  private void extendDeadline() {
    Duration election = context().config().detection().electionTimeout();
    Duration timeout =
        switch (step) {
          case Step.PreVote() -> election;
          case Step.Voting() -> phases().attempts().timeForVotes(election);
          case Step.Adopting _, Step.Reconciling _ ->
              context().config().replication().requestTimeout().multipliedBy(2);
        };
    deadlineNanos = context().loop().nanoTime() + timeout.toNanos();
  }

  /** Returns the time beyond the deadline that the quorum with the quickest disks may need. */
  private Duration timeForSaves() {
    Map<UUID, Duration> times = new HashMap<>();
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (status != null && canVote(status.store()) && !(step instanceof Step.PreVote)) {
        times.put(status.store(), context().health().allowanceFor(session.node()));
      }
    }
    return times.values().stream()
        .sorted()
        .filter(
            time ->
                quorum(store -> times.containsKey(store) && times.get(store).compareTo(time) <= 0))
        .findFirst()
        .orElse(context().health().allowanceOf(context().config().id()));
  }
}
