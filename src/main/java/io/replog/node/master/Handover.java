package io.replog.node.master;

import io.replog.core.Condition.Kind;
import io.replog.node.health.Health;
import io.replog.node.health.Health.Successor;
import io.replog.node.health.Succession;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.StepDown;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the role of a sick {@link ActiveMaster} to a standby that is better off. The master stops
 * admitting appends, waits until a write quorum has stored its last entry, and invites a takeover.
 * So the next log has even the appends with {@code w=1}. The master writes nothing to its disk for
 * that, and stays active until it is fenced, so it can go on if nobody takes over. On the node's
 * thread only.
 */
final class Handover {
  private static final Logger LOG = LoggerFactory.getLogger(Handover.class);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
  private static final Duration LAST_RETRY = Duration.ofMinutes(1);

  /** A standby has copied the log if it has what was committed at most twice this long ago. */
  private static final Duration LAG = Duration.ofSeconds(2);

  private enum Step {
    WATCHING,
    /** A standby is better off, but not yet for long enough. */
    CONFIRMING,
    DRAINING,
    INVITING,
    /** The secondaries still follow the last invitation. */
    WITHDRAWING,
    RESTING
  }

  private final MasterContext context;
  private final Health health;
  private final Mastership mastership;
  private final Replicators replicators;
  private final Appends appends;
  private Step step = Step.WATCHING;
  private long stepBeganNanos;
  private @Nullable Successor successor;
  private Duration rest = Duration.ZERO;
  private long neededSequence;
  private long nextNeededSequence;
  private long neededAtNanos;

  Handover(MasterContext context, Mastership mastership, Replicators replicators, Appends appends) {
    this.context = context;
    this.health = context.health();
    this.mastership = mastership;
    this.replicators = replicators;
    this.appends = appends;
    this.neededSequence = context.localLog().committedSequence();
    this.nextNeededSequence = neededSequence;
    this.neededAtNanos = context.loop().nanoTime();
  }

  /** Returns why the master admits no appends now, or null. */
  @Nullable String refusal() {
    return successor == null || step == Step.CONFIRMING
        ? null
        : "this master has the condition %s, and hands over to %s"
            .formatted(successor.reason(), successor.node());
  }

  boolean hasSuccessor() {
    return successor != null;
  }

  /** Called at every heartbeat, after the master has sent it. */
  void tick() {
    noteCommitted();
    Duration election = context.config().detection().electionTimeout();
    Duration request = context.config().replication().requestTimeout();
    switch (step) {
      case WATCHING, CONFIRMING -> watch();
      case DRAINING -> {
        if (successor != null && !context.otherMasters().alive().contains(successor.node())) {
          fail(successor.node() + " no longer answers");
        } else if (hasLasted(request.multipliedBy(2).plus(timeForSaves()))) {
          fail("no write quorum has stored the last entry");
        } else {
          inviteIfDrained();
        }
      }
      case INVITING -> {
        if (hasLasted(request.plus(timeForSaves()))) {
          begin(Step.WITHDRAWING);
        } else {
          invite();
        }
      }
      case WITHDRAWING -> {
        if (hasLasted(election.multipliedBy(2))) {
          fail("no standby has taken over");
        }
      }
      case RESTING -> {
        if (hasLasted(rest)) {
          begin(Step.WATCHING);
        }
      }
    }
  }

  /** Called after acknowledgements. */
  void inviteIfDrained() {
    if (step == Step.DRAINING
        && replicators.isWriteQuorum(one -> replicators.hasStored(one, lastSequence()))
        && (appends.waiting() == 0 || hasLasted(timeForWaitingAppends()))) {
      if (successor != null && hasTakeoverQuorum(successor.reason(), 0)) {
        begin(Step.INVITING);
        invite();
      } else {
        fail("too few secondaries could take part in a takeover");
      }
    }
  }

  /** Tells the secondaries that a standby need not wait for an election timeout. */
  void invite() {
    replicators.forEach(replicator -> replicator.session().send(new StepDown(mastership)));
  }

  private void noteCommitted() {
    if (context.loop().nanoTime() - neededAtNanos >= LAG.plus(timeForSaves()).toNanos()) {
      neededAtNanos = context.loop().nanoTime();
      neededSequence = nextNeededSequence;
      nextNeededSequence = context.localLog().committedSequence();
    }
  }

  private void watch() {
    Successor found = findSuccessor();
    successor = found;
    if (found == null) {
      begin(Step.WATCHING);
      return;
    }
    if (step == Step.WATCHING) {
      begin(Step.CONFIRMING);
    }
    if (hasLasted(Succession.confirmationOf(found.reason()))) {
      LOG.warn(
          "handing over node={} epoch={} to={} condition={}",
          context.config().id(),
          mastership.epoch(),
          found.node(),
          found.reason());
      health.onHandover(found.reason());
      begin(Step.DRAINING);
      inviteIfDrained();
    }
  }

  private @Nullable Successor findSuccessor() {
    if (health.conditionsOf(context.config().id()).isEmpty()) {
      return null;
    }
    return health
        .successor(context.otherMasters().healthy(), neededSequence, context.localLog().isFull())
        .filter(found -> hasTakeoverQuorum(found.reason(), durableOnSlowDisk(found.reason())))
        .orElse(null);
  }

  /**
   * A takeover that fences this master and then cannot finish would leave no master at all. A
   * master that is only slow still serves, so its takeover must also be quick.
   *
   * @param durable the sequence that a quick secondary has on disk
   */
  private boolean hasTakeoverQuorum(Kind reason, long durable) {
    Predicate<SecondaryReplicator> canJoin =
        one -> replicators.canBeReconciled(one, neededSequence, lastSequence());
    return reason.stopsWork()
        ? replicators.isTakeoverQuorum(canJoin)
        : replicators.isTakeoverQuorum(canJoin.and(one -> replicators.isQuick(one, durable)));
  }

  /** A secondary that lags even behind a slow disk is slow, before it has reported an fsync. */
  private long durableOnSlowDisk(Kind reason) {
    return reason == Kind.DISK_SLOW ? context.localLog().durableSequence() : 0;
  }

  /** Ends well before the limit of the drain. */
  private Duration timeForWaitingAppends() {
    return Collections.min(
        List.of(
            context.config().detection().electionTimeout(),
            context.config().replication().requestTimeout()));
  }

  private long lastSequence() {
    return appends.nextSequence() - 1;
  }

  /** Returns the additional time that a standby with a slow disk needs. */
  private Duration timeForSaves() {
    return context.otherMasters().alive().stream()
        .filter(node -> successor == null || node.equals(successor.node()))
        .map(health::allowanceOf)
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private void fail(String why) {
    rest =
        Duration.ofMillis(
            Math.clamp(2 * rest.toMillis(), FIRST_RETRY.toMillis(), LAST_RETRY.toMillis()));
    LOG.warn(
        "handover failed node={} why={} retryInMs={}", context.config().id(), why, rest.toMillis());
    successor = null;
    begin(Step.RESTING);
  }

  private void begin(Step next) {
    step = next;
    stepBeganNanos = context.loop().nanoTime();
  }

  private boolean hasLasted(Duration time) {
    return context.loop().nanoTime() - stepBeganNanos >= time.toNanos();
  }
}
