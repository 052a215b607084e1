package io.replog.node.master;

import io.replog.cluster.ClusterRecord;
import io.replog.cluster.ClusterRecords.Answer;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.node.membership.DesiredMembers;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase of a master-capable node that belongs to no cluster yet. The node either joins the cluster
 * that its secondaries belong to, or founds a new cluster with a new log. It never assumes that a
 * cluster is new (docs/internals/membership.md, <i>Bootstrap</i>).
 *
 * <p>If several nodes may found a cluster (in Kubernetes), they agree by the {@link ClusterRecord}:
 * a node founds a cluster only after it has written its store id into the record. A founder that
 * restarts before the record is marked as formed returns to this phase, and so does a node that
 * lost the founding to another.
 */
public final class BootstrapPhase extends NonLeadingPhase {
  private static final Logger LOG = LoggerFactory.getLogger(BootstrapPhase.class);

  private static final Duration READ_INTERVAL = Duration.ofSeconds(1);

  private final boolean sharedRecord;
  private @Nullable Answer record;
  private @Nullable ClusterRecord watchedRecord;
  private boolean recordCallPending;
  private boolean readStarted;
  private long readAtNanos;
  private long watchedSinceNanos;
  private long enteredAtNanos;
  private String waitsFor = "the secondaries to answer";
  private String lastLogged = "";

  public BootstrapPhase(PhaseMachine phases) {
    super(phases);
    this.sharedRecord = context().records().allowsSeveralFounders();
  }

  @Override
  public void enter() {
    enteredAtNanos = context().loop().nanoTime();
    readRecord();
    decide();
  }

  @Override
  public void tick() {
    context().secondaries().all().forEach(PeerSession::requestStatus);
    readRecord();
    decide();
  }

  @Override
  public void onStatus(PeerSession session, ReplicaStatus status) {
    decide();
  }

  @Override
  public String notLeadingReason() {
    return "this master belongs to no cluster yet and waits for " + waitsFor;
  }

  // ---- read and write the cluster record

  private void readRecord() {
    boolean due =
        !readStarted || context().loop().nanoTime() - readAtNanos >= READ_INTERVAL.toNanos();
    if (sharedRecord && due && !recordCallPending) {
      recordCallPending = true;
      readStarted = true;
      readAtNanos = context().loop().nanoTime();
      context().records().read(onNodeThread(answer -> record = answer));
    }
  }

  private void writeRecord(ClusterRecord next) {
    if (!recordCallPending) {
      recordCallPending = true;
      context().records().write(next, onNodeThread(this::onWritten));
    }
  }

  /** Wraps a callback to run on the node's thread, and only if this is still the current phase. */
  private Consumer<Answer> onNodeThread(Consumer<Answer> then) {
    return answer ->
        context()
            .loop()
            .execute(
                () -> {
                  recordCallPending = false;
                  if (phases().phase() == this) {
                    then.accept(answer);
                    decide();
                  }
                });
  }

  private void onWritten(Answer answer) {
    if (answer instanceof Answer.Is(ClusterRecord mine)) {
      becomeFounder(mine);
    } else if (answer instanceof Answer.Unavailable) {
      // The write was refused, or its result is unknown: the next regular read tells.
      record = answer;
    } else {
      // Another node was first: read the record again at once.
      record = null;
      readStarted = false;
    }
  }

  // ---- decide whether to join, found or wait

  private void decide() {
    if (phases().phase() != this || recordCallPending) {
      return;
    }
    List<ReplicaStatus> statuses = statuses();
    Optional<ReplicaStatus> member = statuses.stream().filter(this::belongsToCluster).findFirst();
    UUID cluster = member.map(ReplicaStatus::clusterId).orElse(null);
    if (member.isPresent() && cluster != null) {
      join(cluster, member.get().node());
    } else if (!sharedRecord) {
      foundIfPossible(statuses);
    } else {
      switch (record) {
        case null -> waitFor(recordName() + " to be read");
        case Answer.Unavailable(String why) -> waitFor(recordName() + ": " + why);
        case Answer.Changed() -> waitFor(recordName() + " to be read again");
        case Answer.None() -> foundIfPossible(statuses);
        case Answer.Is(ClusterRecord existing) -> decideByRecord(existing, statuses);
      }
    }
  }

  private String recordName() {
    return "the cluster record (" + context().records().name() + ")";
  }

  private List<ReplicaStatus> statuses() {
    return context().secondaries().all().stream()
        .filter(PeerSession::hasReported)
        .map(PeerSession::replicaStatus)
        .filter(status -> status != null)
        .toList();
  }

  /**
   * Returns whether a secondary belongs to a founded cluster. A secondary with a cluster id and no
   * configuration may be left from an unfinished founding. If there is a shared record, the record
   * decides then.
   */
  private boolean belongsToCluster(ReplicaStatus status) {
    return status.clusterId() != null
        && (!sharedRecord || status.membership().newest().version() > 0);
  }

  /**
   * Founds a new cluster if this node may and enough secondaries have answered. Called if no record
   * exists.
   */
  private void foundIfPossible(List<ReplicaStatus> statuses) {
    if (!context().config().mayCreateCluster()) {
      waitFor("a secondary that belongs to a cluster (this node does not begin a new log)");
      return;
    }
    String missingAnswers = missingAnswers(statuses);
    if (missingAnswers != null) {
      waitFor(missingAnswers);
      return;
    }
    UUID cluster =
        statuses.stream()
            .map(ReplicaStatus::clusterId)
            .filter(id -> id != null)
            .findFirst()
            .orElseGet(this::ownOrNewCluster);
    NodeState own = context().state();
    writeRecord(
        new ClusterRecord(
            cluster, own.store(), own.node(), nextEpoch(0), /* formed= */ false, null));
  }

  private UUID ownOrNewCluster() {
    UUID own = context().state().clusterId();
    return own != null
        ? own
        : new UUID(context().random().nextLong(), context().random().nextLong());
  }

  /** Returns which answers are missing before this node may found a cluster, null if none are. */
  private @Nullable String missingAnswers(List<ReplicaStatus> statuses) {
    DesiredMembers desired = context().desired();
    if (desired.isDeclaredPause()) {
      return "the end of the pause, because the secondaries may have a log";
    }
    if (desired.isConfigured() && !desired.isKnown()) {
      return "the list of secondaries from " + desired.name();
    }
    int declared = context().knownCopies() - 1;
    if (statuses.size() >= declared) {
      return null;
    }
    Duration patience =
        sharedRecord
            ? context().config().detection().unhealthy()
            : context().config().detection().electionTimeout();
    boolean stillWaiting = context().loop().nanoTime() - enteredAtNanos < patience.toNanos();
    return mayFoundWithoutOthers(statuses.size(), declared) && !stillWaiting
        ? null
        : describeUnanswered();
  }

  /** Returns whether this node may found a cluster although some secondaries have not answered. */
  private boolean mayFoundWithoutOthers(int answers, int declared) {
    return switch (context().config().bootstrap()) {
      case JOIN -> false;
      // The shared record prevents a second master from founding another cluster. So it is enough
      // if the secondaries that answered are, with this node, a majority.
      case QUORUM ->
          sharedRecord
              ? answers >= (declared + 1) / 2
              : context().hasBootstrapQuorum(PeerSession::hasReported);
      case FORCED -> true;
    };
  }

  private String describeUnanswered() {
    String urls =
        context().secondaries().all().stream()
            .filter(session -> !session.hasReported())
            .map(PeerSession::url)
            .collect(Collectors.joining(", "));
    return "more of the declared secondaries to answer; these do not: "
        + urls
        + (sharedRecord
            ? ""
            : " (if none of them has a log, --new-cluster begins one without them)");
  }

  /** Joins, founds or waits, depending on the existing record. */
  private void decideByRecord(ClusterRecord existing, List<ReplicaStatus> statuses) {
    boolean mine = existing.founder().equals(context().state().store());
    if (existing.formed() && existing.leftOver() && mayFoundAgain(statuses)) {
      NodeState own = context().state();
      LOG.warn(
          "all nodes lost the data of an earlier installation: founding a new cluster node={}"
              + " itsCluster={}",
          own.node(),
          existing.clusterId());
      UUID cluster = new UUID(context().random().nextLong(), context().random().nextLong());
      writeRecord(
          new ClusterRecord(
              cluster,
              own.store(),
              own.node(),
              nextEpoch(0),
              /* formed= */ false,
              existing.version()));
    } else if (existing.formed() && existing.leftOver() && hasUnanswered(statuses)) {
      String missing = context().missingSecondaries().ofEarlierInstallation();
      waitFor(
          "all secondaries to answer, since %s is from an earlier installation%s"
              .formatted(recordName(), missing == null ? "" : "; " + missing));
    } else if (existing.formed()) {
      if (mine) {
        resumeFounding(existing);
      } else {
        join(existing.clusterId(), "record of " + existing.node());
      }
    } else if (!context().config().mayCreateCluster()) {
      waitFor(existing.node() + " to found the cluster");
    } else if (mine || isFounderGone(existing, statuses)) {
      NodeState own = context().state();
      writeRecord(existing.foundedBy(own.store(), own.node(), nextEpoch(existing.epoch())));
    } else {
      waitFor(existing.node() + " to finish founding the cluster");
    }
  }

  /**
   * Returns whether this node may create a cluster, belongs to none, and all desired secondaries
   * have answered that they belong to none either.
   */
  private boolean mayFoundAgain(List<ReplicaStatus> statuses) {
    return !hasUnanswered(statuses)
        && context().config().mayCreateCluster()
        && context().state().clusterId() == null
        && statuses.stream().allMatch(status -> status.clusterId() == null);
  }

  private boolean hasUnanswered(List<ReplicaStatus> statuses) {
    DesiredMembers desired = context().desired();
    return !desired.isKnown()
        || desired.members().isEmpty()
        || statuses.size() < desired.members().size();
  }

  /**
   * Returns whether no secondary has heard from the recorded founder for so long that this node may
   * take over the founding.
   */
  private boolean isFounderGone(ClusterRecord existing, List<ReplicaStatus> statuses) {
    boolean activeMasterKnown = statuses.stream().anyMatch(status -> status.activeNode() != null);
    if (!existing.equals(watchedRecord) || activeMasterKnown || missingAnswers(statuses) != null) {
      watchedRecord = existing;
      watchedSinceNanos = context().loop().nanoTime();
      return false;
    }
    return context().loop().nanoTime() - watchedSinceNanos
        >= context().config().detection().unhealthy().toNanos();
  }

  /** Returns an epoch above every known promised epoch. */
  private long nextEpoch(long recorded) {
    long known = Math.max(recorded, context().state().promisedEpoch());
    for (ReplicaStatus status : statuses()) {
      known = Math.max(known, status.promisedEpoch());
    }
    return known + 1;
  }

  private void waitFor(String what) {
    waitsFor = what;
    if (!what.equals(lastLogged)) {
      lastLogged = what;
      LOG.info("waiting node={} for={}", context().config().id(), what);
    }
  }

  // ---- leave this phase

  private void join(UUID cluster, String foundAt) {
    LOG.info("joining node={} cluster={} foundAt={}", context().config().id(), cluster, foundAt);
    context()
        .localLog()
        .joinCluster(
            state ->
                (state.clusterId() == null ? state.withCluster(cluster) : state).withoutFounding());
    phases().become(new Standby(phases()));
  }

  /**
   * Continues after a crash: the record names this store as the founder, but this node had not
   * saved that.
   */
  private void resumeFounding(ClusterRecord mine) {
    LOG.info("founded node={} cluster={}", context().config().id(), mine.clusterId());
    context().localLog().joinCluster(state -> foundedState(state, mine));
    phases().become(new Standby(phases(), true));
  }

  private void becomeFounder(ClusterRecord mine) {
    LOG.info(
        "founding node={} cluster={} epoch={}",
        context().config().id(),
        mine.clusterId(),
        mine.epoch());
    context().localLog().joinCluster(state -> foundedState(state, mine));
    Mastership mastership =
        new Mastership(mine.clusterId(), mine.epoch(), context().state().store());
    var window = phases().newWindow();
    while (!window.isLoaded()) { // a new cluster has no other master that could take over
      window.loadPart(phases().summaries());
    }
    phases().become(new ActiveMaster(phases(), mastership, context().newReplicators(), window));
  }

  private static NodeState foundedState(NodeState state, ClusterRecord mine) {
    NodeState begun =
        state
            .withCluster(mine.clusterId())
            .withPromise(Math.max(mine.epoch(), state.promisedEpoch()), state.store())
            .withLogEpoch(mine.epoch(), state.store())
            .withMembership(Membership.FOUNDING);
    return mine.formed() ? begun.withIncumbentEpoch(mine.epoch()) : begun;
  }
}
