package io.replog.node.membership;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.node.api.MasterApi.RegistrationResult;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.Configure;
import io.replog.replication.PeerMessage.Mastership;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the configuration to the desired members, one change at a time (protocol, <i>Changing the
 * configuration</i>). From the proposal on, a majority means a majority of both the old and the new
 * configuration. The change is committed once both majorities have acknowledged it and have every
 * earlier entry and every kept file on disk. The master proposes a configuration only if the
 * healthy voting stores can commit it.
 *
 * <p>On the node's thread only.
 */
public final class Reconfiguration {
  private static final Logger LOG = LoggerFactory.getLogger(Reconfiguration.class);

  /** Heartbeats between two repetitions of the {@link Configure} message. */
  private static final int HEARTBEATS_PER_CONFIGURE = 4;

  private final MasterContext context;
  private final Mastership mastership;
  private final Replicators replicators;
  private final Consumer<Membership> onChange;
  private final BooleanSupplier isFounded;
  private final SeatPlanner seatPlanner;
  private final Set<String> leaving = new HashSet<>();
  private long proposalSequence;
  private int ticks;

  /**
   * @param onChange called with the new membership once it is on this node's disk
   * @param isFounded returns whether the master may propose a configuration; if not, starts to
   *     complete the founding
   */
  public Reconfiguration(
      MasterContext context,
      Mastership mastership,
      Replicators replicators,
      Consumer<Membership> onChange,
      BooleanSupplier isFounded) {
    this.context = context;
    this.mastership = mastership;
    this.replicators = replicators;
    this.onChange = onChange;
    this.isFounded = isFounded;
    this.seatPlanner = new SeatPlanner(context, replicators);
  }

  /**
   * Proposes the open transition of an earlier master again in this epoch. Called before any other
   * change.
   */
  public void proposeOpenTransition() {
    Configuration open = membership().proposed();
    if (open != null) {
      propose(new Configuration(mastership.epoch(), open.version(), open.seats()));
    }
  }

  /** Starts to remove a node from the configuration. */
  public RegistrationResult removeSecondary(String node) {
    if (context.desired().member(node).isPresent()) {
      return new RegistrationResult.Conflict(
          node
              + " is a desired member according to "
              + context.desired().name()
              + "; scale down there");
    }
    boolean known =
        context.secondaries().byNode(node).isPresent()
            || membership().newest().seat(node).isPresent();
    if (!known) {
      return new RegistrationResult.NotFound();
    }
    context.secondLogGuard().onRemoval(node);
    leaving.add(node);
    proposeNextStep();
    return new RegistrationResult.Leaving();
  }

  /** Returns whether a node has a seat that it is about to lose. */
  public boolean isLeaving(String node) {
    return membership().isRemoving(node)
        || membership()
            .newest()
            .seat(node)
            .filter(seat -> leaving.contains(node) || seatPlanner.isUndesired(seat))
            .isPresent();
  }

  /** Called at every heartbeat of the active master. Proposes the next change, if any. */
  public void tick() {
    ticks++;
    if (ticks % HEARTBEATS_PER_CONFIGURE == 0) {
      sendConfiguration();
    }
    proposeNextStep();
  }

  /** Commits the proposal once both majorities have acknowledged it. */
  public void onCommitAdvanced() {
    Configuration proposed = membership().proposed();
    if (proposed == null || context.localLog().durableSequence() < proposalSequence) {
      return;
    }
    boolean acknowledged =
        membership().inForce().stream().allMatch(c -> 1 + holders(c, proposed) >= c.majority());
    if (acknowledged && keepsFiles(proposed) && !context.localLog().isFsyncOverdue()) {
      context.localLog().saveState(state -> state.withMembership(new Membership(proposed, null)));
      LOG.info(
          "configuration committed epoch={} version={} seats={}",
          proposed.epoch(),
          proposed.version(),
          proposed.seats());
      onChange.accept(membership());
      sendConfiguration();
      forgetRemovedNodes();
    }
  }

  /** Another master may have proposed a removal, or a seat may have lost a file since. */
  private boolean keepsFiles(Configuration proposed) {
    List<Seat> before = membership().committed().seats();
    return proposed.seats().size() >= before.size()
        || before.stream()
            .filter(seat -> !proposed.seats().contains(seat))
            .allMatch(seat -> seatPlanner.keepsFilesWithout(seat, proposed.seats()));
  }

  private long holders(Configuration configuration, Configuration proposed) {
    return configuration.seats().stream()
        .filter(
            seat ->
                replicatorOf(seat)
                    .filter(SecondaryReplicator::isStreaming)
                    .filter(replicators::hasAllFiles)
                    .filter(replicator -> replicator.progress().durable() >= proposalSequence)
                    .filter(
                        replicator ->
                            replicator
                                .storeAcks()
                                .hasConfiguration(proposed.epoch(), proposed.version()))
                    .isPresent())
        .count();
  }

  private Optional<SecondaryReplicator> replicatorOf(Seat seat) {
    return Optional.ofNullable(seat.store()).map(replicators::byStore);
  }

  private void forgetRemovedNodes() {
    for (String node : List.copyOf(leaving)) {
      if (membership().newest().seat(node).isEmpty()) {
        leaving.remove(node);
        context.secondaries().byNode(node).ifPresent(context.secondaries()::remove);
      }
    }
  }

  private void sendConfiguration() {
    Configure configure = new Configure(mastership, membership());
    for (SecondaryReplicator replicator : replicators) {
      if (replicator.isStreaming()) {
        replicator.session().send(configure);
      }
    }
  }

  private void proposeNextStep() {
    if (context.localLog().isFsyncOverdue()) {
      return; // the save would block this thread
    }
    if (membership().proposed() != null) {
      return;
    }
    Configuration committed = membership().committed();
    if (committed.seats().isEmpty() && context.desired().wantsNoSecondaries()) {
      var _ = context.ownership().save(); // the next heartbeat tries again
    }
    List<Seat> next =
        committed.version() == 0 && context.hasDeclaredMembers()
            ? seatPlanner.firstConfiguration()
            : seatPlanner.nextStep(committed.seats(), leaving);
    if (next.equals(committed.seats())) {
      forgetRemovedNodes();
      return;
    }
    Configuration proposal = new Configuration(mastership.epoch(), committed.version() + 1, next);
    Membership joint = new Membership(committed, proposal);
    if (joint.writeQuorum(seatPlanner::canAcknowledge)
        && !context.secondLogGuard().holdsFirstConfiguration()
        && isFounded.getAsBoolean()) {
      propose(proposal);
    }
  }

  private void propose(Configuration proposal) {
    proposalSequence = context.localLog().lastSequence();
    Membership joint = new Membership(membership().committed(), proposal);
    context.localLog().saveState(state -> state.withMembership(joint));
    LOG.info(
        "configuration proposed epoch={} version={} seats={}",
        proposal.epoch(),
        proposal.version(),
        proposal.seats());
    onChange.accept(joint);
    sendConfiguration();
  }

  private Membership membership() {
    return context.state().membership();
  }
}
