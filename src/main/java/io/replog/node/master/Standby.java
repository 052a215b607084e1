package io.replog.node.master;

import io.replog.core.Era;
import io.replog.core.Membership;
import io.replog.node.api.ClusterView;
import io.replog.node.deduplication.SummaryBackfill;
import io.replog.node.health.Health;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase of a master-capable node that is not the active master. It learns the active master from
 * the secondaries, copies the log, and tries to take over when {@link Candidacy} says so. Each
 * attempt starts with a pre-vote that changes nothing, so a node that cannot win does not disturb
 * the active master.
 */
public final class Standby extends NonLeadingPhase {
  private static final Logger LOG = LoggerFactory.getLogger(Standby.class);

  /** Time between two rounds of copying while readers of streams wait. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final StandbyCatchUp catchUp;
  private final SummaryBackfill backfill;
  private final long createdNanos;
  private boolean isPolling;
  private NodeLoop.@Nullable Timer attemptTimer;
  private boolean eager;
  private @Nullable String idConflict;

  public Standby(PhaseMachine phases) {
    this(phases, false);
  }

  /**
   * @param eager whether to try a takeover as soon as a write quorum has answered, without waiting
   *     for an election timeout. True after the start and after each repair of this node
   */
  public Standby(PhaseMachine phases, boolean eager) {
    super(phases);
    this.eager = eager;
    this.catchUp = new StandbyCatchUp(context());
    this.backfill = new SummaryBackfill(context(), phases.summaries());
    this.createdNanos = context().loop().nanoTime();
  }

  @Override
  public void enter() {
    scheduleAttempt(candidacy().pause());
    pollForReaders();
    tryEagerly();
  }

  /**
   * Asks for news more often than at each heartbeat, while readers of streams wait and this standby
   * has no subscription.
   */
  public void pollForReaders() {
    if (phases().phase() != this || !context().localLog().streams().hasReaders()) {
      return;
    }
    catchUp.onReaderWaits();
    if (isPolling || !catchUp.needsPolling()) {
      return;
    }
    isPolling = true;
    context().secondaries().all().forEach(PeerSession::requestStatus);
    context()
        .loop()
        .schedule(
            POLL_INTERVAL,
            () -> {
              isPolling = false;
              pollForReaders();
            });
  }

  @Override
  public void leave() {
    backfill.end();
    if (attemptTimer != null) {
      attemptTimer.cancel();
    }
  }

  @Override
  public void tick() {
    context().secondaries().all().forEach(PeerSession::requestStatus);
    context().localLog().saveMark();
    catchUp.tick();
    backfill.advance();
    pollForReaders();
    tryEagerly();
  }

  @Override
  public void onStatus(PeerSession session, ReplicaStatus status) {
    updateActiveMaster();
    if (isPolling) {
      catchUp.follow();
    }
    tryEagerly();
  }

  @Override
  public void onMessage(PeerSession session, FromSecondary message) {
    switch (message) {
      case HashResponse answer -> catchUp.onHashResponse(session, answer);
      case FetchResponse fetched -> catchUp.onFetchResponse(session, fetched);
      default -> {}
    }
  }

  @Override
  public void onDisconnected(PeerSession session) {
    updateActiveMaster();
  }

  @Override
  public long copiedSequence() {
    return copiedAsCandidate();
  }

  @Override
  String notLeadingReason() {
    return Stream.of(
            idConflict, takeoverObstacle(), context().localLog().lackOfRoom(), missingVoters())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(
            candidacy().isRivalAhead()
                ? "another master is copying the log to take over"
                : "this node knows of no active master");
  }

  /**
   * Updates the known active master. Of the secondaries that follow a master, the one with the
   * highest promised epoch decides. A secondary's word holds for one election timeout: it may have
   * died on the master's machine, and its link stays open for much longer.
   */
  private void updateActiveMaster() {
    ReplicaStatus newest = null;

    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (isHeard(session)
          && status != null
          && status.activeNode() != null
          && (newest == null || status.promisedEpoch() > newest.promisedEpoch())) {
        newest = status;
      }
    }
    String node = newest == null ? null : newest.activeNode();
    String url = newest == null ? null : newest.activeUrl();
    ClusterView.Active before = context().active();
    idConflict = idConflict(newest);
    if (idConflict != null) {
      context().warnOnce(idConflict);
    }
    if (node == null || url == null || node.equals(context().config().id())) {
      context().active(null);
      if (before != null) {
        LOG.info(
            "no secondary reports an active master any more node={} master={}",
            context().config().id(),
            before.node());
        context().otherMasters().lost(before.node());
        scheduleAttempt(candidacy().pauseAfterLoss());
      }
    } else {
      ClusterView.Active active = new ClusterView.Active(node, url);
      if (!active.equals(context().active())) {
        LOG.info("standing by node={} master={} url={}", context().config().id(), node, url);
      }
      context().active(active);
      if (newest != null
          && newest.logEpoch() == newest.promisedEpoch()
          && newest.logEpoch() >= context().state().promisedEpoch()) {
        phases().attempts().reset(); // only a reconciled log shows that a takeover has succeeded
      }
    }
  }

  /** Returns an error if the active master is another node with this node's id, else null. */
  private @Nullable String idConflict(@Nullable ReplicaStatus newest) {
    String id = context().config().id();
    boolean another =
        newest != null
            && id.equals(newest.activeNode())
            && !context().config().url().equals(newest.activeUrl())
            && !context().state().store().equals(newest.promisedTo());
    return newest == null || !another
        ? null
        : "node id %s is in use by the active master at %s (store %s); the node at %s (store %s)"
                .formatted(
                    id,
                    newest.activeUrl(),
                    newest.promisedTo(),
                    context().config().url(),
                    context().state().store())
            + " needs another --id";
  }

  private void scheduleAttempt(Candidacy.Pause pause) {
    if (attemptTimer != null) {
      attemptTimer.cancel();
    }
    long spread = pause.spread().toNanos();
    Duration wait =
        pause.least().plusNanos(spread == 0 ? 0 : context().random().nextLong(spread + 1));
    attemptTimer = context().loop().schedule(wait, this::attemptTakeover);
  }

  private void tryEagerly() {
    if (eager && context().state().membership().writeQuorum(this::hasReported)) {
      eager = false;
      // enter() may call this method, and a phase can be left only after it was entered.
      context().loop().execute(this::attemptTakeover);
    }
  }

  private void attemptTakeover() {
    if (phases().phase() != this || phases().isRetired()) {
      return;
    }
    String takeoverObstacle = takeoverObstacle();
    Candidacy candidacy = candidacy();
    if (candidacy.reasonToWait().isPresent()) {
      scheduleAttempt(candidacy.pause());
    } else if (takeoverObstacle == null) {
      logMissingVoters();
      phases().become(new Takeover(phases()));
    } else {
      context().warnOnce(takeoverObstacle);
      scheduleAttempt(candidacy.pause());
    }
  }

  private Candidacy candidacy() {
    LocalLog localLog = context().localLog();
    Health health = context().health();
    List<Candidacy.Voter> voters = new ArrayList<>();
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (status != null) {
        voters.add(
            new Candidacy.Voter(
                session.hasReported(),
                status.activeNode() != null,
                status.promisedEpoch(),
                status.promisedTo(),
                status.logEpoch(),
                status.lastSequence()));
      }
    }
    return new Candidacy(
        new Candidacy.Own(
            context().state().store(),
            health.ownReport(),
            localLog.isFull(),
            health.hadDiskError(),
            localLog.isFsyncOverdue(),
            localLog.lastSequence() == 0,
            catchUp.isFetching()),
        voters,
        context().otherMasters().rivals(),
        health.reportsOfMasters(),
        context().active() == null ? context().timeWithoutMaster() : null,
        Duration.ofNanos(context().loop().nanoTime() - createdNanos),
        context().config().detection().electionTimeout());
  }

  /**
   * Returns why this node must not try a takeover, null if it may. It must not if its disk has
   * failed, while it extends its log, or if a secondary obeys a master of a later era: an operator
   * has forced a configuration that this node does not know. Otherwise this node could win a
   * majority of the old configuration while another master leads the new one.
   */
  private @Nullable String takeoverObstacle() {
    String failure = context().localLog().failure();
    if (failure != null) {
      return "this master's disk failed; repair the disk, then restart this node: " + failure;
    }
    if (context().kept().transfer().isExtendingLog()) {
      return "this master first copies the entries between its kept files and its log";
    }
    long knownEra = eraOf(context().state().membership(), context().state().logEpoch());
    long promisedEra = knownEra;
    PeerSession laterEraSession = null;
    for (PeerSession session : context().secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      if (status != null) {
        knownEra = Math.max(knownEra, eraOf(status.membership(), status.logEpoch()));
        if (Era.of(status.promisedEpoch()) > promisedEra) {
          promisedEra = Era.of(status.promisedEpoch());
          laterEraSession = session;
        }
      }
    }
    return laterEraSession == null || promisedEra <= knownEra
        ? null
        : laterEraSession.node()
            + " obeys a master with a forced configuration that this node does not know; this node"
            + " cannot take over before a synced secondary reports that configuration. After"
            + " 'replog recover', start a secondary that has joined the recovered cluster, or"
            + " replace this node's disk. If nobody has run that command, a foreign master has"
            + " reached that secondary, so replace the secondary's disk";
  }

  private static long eraOf(Membership membership, long logEpoch) {
    return Era.of(Math.max(membership.newest().epoch(), logEpoch));
  }
}
