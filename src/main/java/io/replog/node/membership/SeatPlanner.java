package io.replog.node.membership;

import io.replog.config.Home;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.node.local.BootstrapMode;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans the seats of the next configuration for {@link Reconfiguration}, one step at a time towards
 * the desired members. A seat is a place with one vote for one secondary. A seat is vacant until
 * the store of that secondary has caught up.
 *
 * <p>On the node's thread only.
 */
final class SeatPlanner {
  private final MasterContext context;
  private final Replicators replicators;
  private final long createdAtNanos;

  SeatPlanner(MasterContext context, Replicators replicators) {
    this.context = context;
    this.replicators = replicators;
    this.createdAtNanos = context.loop().nanoTime();
  }

  /** Returns whether a store is healthy and could acknowledge a proposal now. */
  boolean canAcknowledge(UUID store) {
    return replicators.meets(
        store, one -> replicators.isHealthy(one) && replicators.hasAllFiles(one));
  }

  /**
   * Returns the seats of the first configuration: one for each declared secondary, filled if its
   * store has caught up, else vacant. Returns no seats while too few stores have caught up: a
   * master that restarts with an empty disk must find one of these stores, so that it does not
   * found a second cluster.
   */
  List<Seat> firstConfiguration() {
    if (context.desired().isConfigured() && !context.desired().isKnown()) {
      return List.of();
    }
    List<Seat> seats = new ArrayList<>();
    Set<PeerSession> caughtUpSessions = new HashSet<>();
    for (PeerSession session : context.secondaries().all()) {
      if (context.desired().isConfigured() && context.desired().member(session.node()).isEmpty()) {
        continue;
      }
      SecondaryReplicator replicator = replicators.bySession(session);
      boolean fills =
          replicator != null && replicators.isHealthy(replicator) && caughtUp(replicator);
      if (fills) {
        caughtUpSessions.add(session);
      }
      seats.add(seat(session, fills && replicator != null ? replicator.store() : null));
    }
    boolean stillWaiting =
        context.loop().nanoTime() - createdAtNanos
            < context.config().detection().electionTimeout().toNanos();
    boolean all = caughtUpSessions.size() == seats.size();
    return all || (!stillWaiting && hasQuorum(caughtUpSessions, seats)) ? sorted(seats) : List.of();
  }

  private boolean hasQuorum(Set<PeerSession> caughtUpSessions, List<Seat> seats) {
    // If several nodes may found the cluster (in Kubernetes), the cluster record prevents a second
    // founding. Then a write quorum is enough.
    boolean recorded = context.records().allowsSeveralFounders();
    boolean forced = context.config().bootstrap() == BootstrapMode.FORCED;
    return (recorded || forced)
        ? caughtUpSessions.size() >= new Configuration(0, 0, seats).writeQuorum()
        : context.hasBootstrapQuorum(caughtUpSessions::contains);
  }

  /**
   * Returns the seats after the next step, or the same seats if nothing has to change.
   *
   * @param leaving node ids to remove
   */
  List<Seat> nextStep(List<Seat> seats, Set<String> leaving) {
    Optional<Seat> toRemove =
        seats.stream()
            .filter(seat -> leaving.contains(seat.node()) || isUndesired(seat))
            .filter(seat -> hasQuorumWithout(seats, seat))
            .filter(_ -> seats.size() > 1 || mayRemoveLastSeat())
            .min(Comparator.comparing(this::votes).thenComparing(Seat::node));
    if (toRemove.isPresent() && keepsFilesWithout(toRemove.get(), without(seats, toRemove.get()))) {
      return without(seats, toRemove.get());
    }
    for (Seat seat : seats) {
      ReplicaStatus status = statusOf(seat);
      if (seat.store() != null && status != null && !seat.store().equals(status.store())) {
        // The node has a new store, which must not inherit the vote: make the seat vacant.
        return with(without(seats, seat), new Seat(seat.node(), null, seat.url()));
      }
    }
    return fillOneSeat(seats, leaving);
  }

  /** Returns whether a majority has every kept file once only the remaining seats are left. */
  boolean keepsFilesWithout(Seat gone, List<Seat> remaining) {
    return context
        .kept()
        .mayRemoveSeat(
            gone.node(),
            new Configuration(0, 0, remaining),
            store ->
                replicators.meets(store, one -> one.isStreaming() && replicators.hasAllFiles(one)));
  }

  private boolean mayRemoveLastSeat() {
    return context.desired().mayGoOnAlone() && context.ownership().save();
  }

  /**
   * Returns whether the other seats still have a write quorum after this seat is removed. A seat
   * that cannot be removed yet must not block a step that helps: filling the seat of a lost store.
   */
  private boolean hasQuorumWithout(List<Seat> seats, Seat seat) {
    Configuration rest = new Configuration(0, 0, without(seats, seat));
    return new Membership(rest, null).writeQuorum(this::canAcknowledge);
  }

  /**
   * Returns whether a seat's store can vote now. Seats that cannot are removed first, since the
   * remaining stores must be able to commit the next step.
   */
  private boolean votes(Seat seat) {
    UUID store = seat.store();
    return store != null && canAcknowledge(store);
  }

  private List<Seat> fillOneSeat(List<Seat> seats, Set<String> leaving) {
    for (PeerSession session : context.secondaries().all()) {
      SecondaryReplicator replicator = replicators.bySession(session);
      if (replicator != null
          && session.isIdentified()
          && replicators.isHealthy(replicator)
          && caughtUp(replicator)
          && !leaving.contains(session.node())
          && isDesired(session)) {
        Seat filled = seat(session, replicator.store());
        Optional<Seat> mine = seatFor(seats, session);
        if (mine.isEmpty()) {
          return with(seats, filled);
        }
        if (mine.get().store() == null) {
          return with(without(seats, mine.get()), filled);
        }
      }
    }
    return seats;
  }

  /**
   * Returns the seat that a secondary may fill: its own one, or else the one that was declared for
   * its URL, or else a vacant one that was declared for another URL, if the secondary there has a
   * seat already. The last case follows from an address that led to another secondary for a while.
   */
  private Optional<Seat> seatFor(List<Seat> seats, PeerSession session) {
    return find(seats, seat -> seat.node().equals(session.node()))
        .or(() -> find(seats, seat -> seat.node().equals(session.url())))
        .or(() -> find(seats, seat -> seat.store() == null && isUnneeded(seats, seat)));
  }

  private boolean isUnneeded(List<Seat> seats, Seat vacant) {
    return context
        .secondaries()
        .byUrl(vacant.node())
        .filter(PeerSession::isIdentified)
        .flatMap(session -> find(seats, seat -> seat.node().equals(session.node())))
        .isPresent();
  }

  private static Optional<Seat> find(List<Seat> seats, Predicate<Seat> wanted) {
    return seats.stream().filter(wanted).findFirst();
  }

  private boolean isDesired(PeerSession session) {
    return context.desired().workload() == null
        || context.desired().member(session.node()).isPresent();
  }

  /**
   * Returns whether a seat's node is not a desired member. With a declared list, this is known only
   * once all listed nodes have reported their ids. A seat that was never filled has the declared
   * URL in place of the node id.
   */
  boolean isUndesired(Seat seat) {
    if (context.desired().isConfigured()) {
      return context.desired().isUndesired(seat);
    }
    return context.config().hasDeclaredSecondaries()
        && context.secondaries().all().stream().allMatch(PeerSession::isIdentified)
        && context.secondaries().byNode(seat.node()).isEmpty()
        && context.secondaries().byUrl(seat.node()).isEmpty();
  }

  private Seat seat(PeerSession session, @Nullable UUID store) {
    String node = session.node();
    String url = context.stableUrl(node, session.url());
    return new Seat(node, store, Home.relocateTo(context.ownership().original(), url));
  }

  private @Nullable ReplicaStatus statusOf(Seat seat) {
    return context
        .secondaries()
        .byNode(seat.node())
        .filter(PeerSession::hasReported)
        .map(PeerSession::replicaStatus)
        .orElse(null);
  }

  private boolean caughtUp(SecondaryReplicator replicator) {
    return replicator.progress().hasCaughtUp(context.localLog().lastSequence())
        && context.health().canSave(replicator.node())
        && replicators.hasAllFiles(replicator);
  }

  private static List<Seat> without(List<Seat> seats, Seat gone) {
    return seats.stream().filter(seat -> !seat.equals(gone)).toList();
  }

  private static List<Seat> with(List<Seat> seats, Seat more) {
    List<Seat> all = new ArrayList<>(seats);
    all.add(more);
    return sorted(all);
  }

  private static List<Seat> sorted(List<Seat> seats) {
    return new Configuration(0, 0, seats).seats();
  }
}
