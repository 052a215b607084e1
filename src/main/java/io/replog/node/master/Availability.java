package io.replog.node.master;

import io.replog.core.Configuration;
import io.replog.core.ConfirmedEntries;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.Refusal;
import io.replog.core.ReplicationState;
import io.replog.core.Seat;
import io.replog.core.WriteConcern;
import io.replog.evidence.KeyRing;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.LossForecast;
import io.replog.node.kept.CompleteStores.Standing;
import io.replog.node.kept.KeptCopies;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.membership.MissingSecondaries;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.node.stream.StreamHeadroom;
import io.replog.replication.PeerMessage.Mastership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for {@link Admission} whether an active master accepts appends now, and describes the
 * cluster for the HTTP API.
 *
 * <p>On the node's thread only.
 */
final class Availability {
  private static final Logger LOG = LoggerFactory.getLogger(Availability.class);
  private static final String NO_CONFIGURATION = "the first configuration is not committed yet";

  private final MasterContext context;
  private final Mastership mastership;
  private final Replicators replicators;
  private final ConfirmedEntries confirmed;
  private final Predicate<String> isLeaving;
  private final StreamHeadroom headroom;
  private final Handover handover;

  /** The reason that was logged last, null if the master accepted appends then. */
  private @Nullable ReadOnlyReason logged;

  /**
   * @param confirmed live view: the entries that this master has confirmed
   * @param isLeaving returns whether the node with this id is being removed
   */
  Availability(
      MasterContext context,
      Mastership mastership,
      Replicators replicators,
      ConfirmedEntries confirmed,
      Predicate<String> isLeaving,
      StreamHeadroom headroom,
      Handover handover) {
    this.handover = handover;
    this.headroom = headroom;
    this.context = context;
    this.mastership = mastership;
    this.replicators = replicators;
    this.confirmed = confirmed;
    this.isLeaving = isLeaving;
  }

  /** Returns why the master refuses an append of this size now, null if it accepts it. */
  @Nullable Refusal refusal(long frameBytes) {
    Refusal refusal = refusalOfAll();
    return refusal == null ? headroom.refusal(frameBytes) : refusal;
  }

  /** Returns why the master refuses even what may use the reserve, null if it accepts that. */
  @Nullable Refusal refusalOfAll() {
    return refusalFor(reason());
  }

  /** Like {@link #refusalOfAll}, but leaves it to a full disk to refuse the write. */
  @Nullable Refusal refusalOfDeletion() {
    ReadOnlyReason reason = reason();
    return refusalFor(reason == ReadOnlyReason.DISK_FULL ? reasonOfCluster() : reason);
  }

  /** Returns whether this master and the healthy secondaries are too few for a write concern. */
  boolean needsUnhealthySecondary(WriteConcern concern) {
    long healthy = 1 + replicators.stream().filter(replicators::isHealthy).count();
    KeyRing ring = context.keys().ring();
    return switch (concern) {
      case WriteConcern.Copies(int count) -> count > healthy;
      case WriteConcern.Majority() -> !replicators.isWriteQuorum(replicators::isHealthy);
      case WriteConcern.Certified() -> ring != null && ring.quorum() > healthy;
      case WriteConcern.All() ->
          context.state().membership().inForce().stream()
              .flatMap(configuration -> configuration.seats().stream())
              .anyMatch(
                  seat ->
                      seat.store() == null
                          || !replicators.meets(seat.store(), replicators::isHealthy));
    };
  }

  private @Nullable Refusal refusalFor(@Nullable ReadOnlyReason reason) {
    return switch (reason) {
      case null -> null;
      case DISK_FAILED -> new Refusal.DiskFailed(String.valueOf(context.localLog().failure()));
      case DISK_FULL -> new Refusal.DiskFull(String.valueOf(context.localLog().lackOfRoom()));
      case NOT_ACTIVE, LOG_DAMAGED -> new Refusal.NotActive(whyNotActive());
      case NO_QUORUM -> {
        Configuration newest = context.state().membership().newest();
        yield new Refusal.NoQuorum(newest.majority(), available(newest) + 1, detail(reason));
      }
    };
  }

  private @Nullable String detail(@Nullable ReadOnlyReason reason) {
    if (reason == ReadOnlyReason.NO_QUORUM) {
      return context.missingSecondaries().forActiveMaster();
    }
    return reason == ReadOnlyReason.NOT_ACTIVE ? whyNotActive() : null;
  }

  /** For operators. A client that is refused has no use for the way out. */
  private @Nullable String detailWithWayOut() {
    String missing = detail(ReadOnlyReason.NO_QUORUM);
    String wayOut =
        MissingSecondaries.wayOut(
            context.state().membership(),
            Configuration::writeQuorum,
            store -> replicators.meets(store, replicators::isAnswering));
    if (wayOut == null) {
      return missing;
    }
    return missing == null ? wayOut : missing + "; " + wayOut;
  }

  private String whyNotActive() {
    String secondLog = context.secondLogGuard().refusal();
    return secondLog != null
        ? secondLog
        : Objects.requireNonNullElse(handover.refusal(), NO_CONFIGURATION);
  }

  private @Nullable ReadOnlyReason reason() {
    if (context.localLog().failure() != null) {
      return ReadOnlyReason.DISK_FAILED;
    }
    if (context.localLog().isFull()) {
      return ReadOnlyReason.DISK_FULL;
    }
    return reasonOfCluster();
  }

  private @Nullable ReadOnlyReason reasonOfCluster() {
    if (awaitsFirstConfiguration()
        || handover.refusal() != null
        || context.secondLogGuard().refusal() != null) {
      return ReadOnlyReason.NOT_ACTIVE;
    }
    boolean hasQuorum = context.state().membership().writeQuorum(this::canStoreEntries);
    return hasQuorum || !context.config().appends().quorumNeeded()
        ? null
        : ReadOnlyReason.NO_QUORUM;
  }

  /**
   * Returns whether the first configuration is still missing. If the members are declared, the
   * master accepts no append before that configuration is committed. A founder that is to have no
   * secondaries needs none.
   */
  private boolean awaitsFirstConfiguration() {
    boolean noConfiguration = context.state().membership().committed().version() == 0;
    boolean noSecondaries = context.desired().wantsNoSecondaries();
    boolean founded = context.state().incumbentEpoch() > 0;
    return context.hasDeclaredMembers() && noConfiguration && !(noSecondaries && founded);
  }

  private boolean canStoreEntries(UUID store) {
    SecondaryReplicator replicator = replicators.byStore(store);
    return replicator != null && replicators.canStoreEntries(replicator);
  }

  /** Counts the voting secondaries of a configuration that are in contact and can write entries. */
  private int available(Configuration configuration) {
    return (int)
        configuration.seats().stream()
            .filter(seat -> seat.store() != null && canStoreEntries(seat.store()))
            .count();
  }

  /** Counts the copies that operators can rely on, so no stalled disk. */
  private int availableAndSaving(Configuration configuration) {
    return (int)
        Stream.concat(
                Stream.of(context.config().id()),
                configuration.seats().stream()
                    .filter(seat -> seat.store() != null && canStoreEntries(seat.store()))
                    .map(Seat::node))
            .filter(context.health()::canSave)
            .count();
  }

  /** Returns the cluster as this master sees it. */
  ClusterView view() {
    LocalLog localLog = context.localLog();
    Membership membership = context.state().membership();
    Configuration newest = membership.newest();
    ReadOnlyReason reason = reason();
    if (reason == null && headroom.refusal(0) != null) {
      reason = ReadOnlyReason.DISK_FULL;
    }
    logChange(reason, available(newest) + 1, newest.majority());
    List<ClusterView.Secondary> nodes = new ArrayList<>();
    for (PeerSession session : context.secondaries().all()) {
      nodes.add(secondary(session, membership));
    }
    nodes.sort(Comparator.comparing(ClusterView.Secondary::node));
    return new ClusterView(
        context.state().clusterId(),
        context.config().id(),
        NodeRole.MASTER,
        reason,
        reason == ReadOnlyReason.NO_QUORUM ? detailWithWayOut() : detail(reason),
        mastership.epoch(),
        localLog.log().firstSequence(),
        localLog.lastSequence(),
        localLog.committedSequence(),
        context.active(),
        ClusterView.Quorum.of(newest, context.knownCopies(), availableAndSaving(newest)),
        membership,
        nodes,
        context.config().deduplicationWindow(),
        List.of(),
        null,
        lossForecast(reason == null),
        List.of());
  }

  private void logChange(@Nullable ReadOnlyReason reason, int available, int majority) {
    if (reason == logged || reason == ReadOnlyReason.NOT_ACTIVE) { // every new cluster begins so
      return;
    }
    logged = reason;
    String id = context.config().id();
    if (reason == null) {
      LOG.info("accepts appends again node={} available={} majority={}", id, available, majority);
    } else {
      LOG.warn(
          "accepts no appends node={} reason={} available={} majority={}",
          id,
          reason,
          available,
          majority);
    }
  }

  /**
   * Forecasts losses. Counts only nodes that answer now, while an append waits for a silent
   * secondary until it is UNHEALTHY.
   */
  private LossForecast lossForecast(boolean readWrite) {
    long first = context.localLog().log().firstSequence();
    long last = context.localLog().lastSequence();
    List<LossForecast.Copy> copies = new ArrayList<>();
    List<KeptCopies.Log> logs = new ArrayList<>();
    for (PeerSession session : context.secondaries().all()) {
      SecondaryReplicator replicator = replicators.bySession(session);
      if (replicator != null) {
        logs.add(ReplicationTimeline.logOf(replicator));
      }
      long durable = replicator == null ? 0 : replicator.durableSequence();
      copies.add(
          new LossForecast.Copy(
              session.node(),
              replicator != null && replicators.isReliable(replicator) ? replicator.store() : null,
              durable,
              confirmed.count(Math.max(first, durable + 1), last)));
    }
    copies.sort(Comparator.comparing(LossForecast.Copy::node));
    String id = context.config().id();
    long durable = context.localLog().durableSequence();
    return new LossForecast(
        context.config().id(),
        context.otherMasters().healthy().stream().filter(context.health()::canWork).toList(),
        readWrite,
        context.state().membership(),
        context.config().appends().quorumNeeded(),
        first,
        last,
        confirmed.count(first, last),
        copies,
        context.health().canSave(id)
            ? null
            : new LossForecast.Copy(
                id, null, durable, confirmed.count(Math.max(first, durable + 1), last)),
        context.kept().forecast(logs));
  }

  private ClusterView.Secondary secondary(PeerSession session, Membership membership) {
    SecondaryReplicator replicator = replicators.bySession(session);
    long contact = session.lastContactMillis();
    long last = replicator == null ? 0 : replicator.progress().stored();
    return new ClusterView.Secondary(
        session.node(),
        session.url(),
        session.statusAtUrl(),
        replicator != null && membership.votes(replicator.store()),
        state(session, replicator),
        last,
        Math.max(0, context.localLog().lastSequence() - last),
        contact < 0 ? null : contact,
        session.reportedStore());
  }

  private ReplicationState state(PeerSession session, @Nullable SecondaryReplicator replicator) {
    if (isLeaving.test(session.node())) {
      return ReplicationState.LEAVING;
    }
    if (session.isInOtherCluster()) {
      return ReplicationState.OTHER_CLUSTER;
    }
    if (replicator != null
        && !replicator.storeAcks().writable()
        && session.status() != NodeStatus.UNHEALTHY) {
      return ReplicationState.CANNOT_STORE;
    }
    if (replicator == null) {
      return ReplicationState.RETRYING;
    }
    ReplicationState state = replicator.reportedState();
    return state == ReplicationState.STREAMING
            && replicators.standingOf(replicator) == Standing.LACKS_FILES
        ? ReplicationState.CATCHING_UP
        : state;
  }
}
