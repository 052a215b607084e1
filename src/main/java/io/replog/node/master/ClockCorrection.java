package io.replog.node.master;

import io.replog.core.SlewedClock;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins a new epoch when the wall clock has jumped, because timestamps may jump only between
 * epochs. The master holds new requests, lets the running ones finish, and elects itself by an
 * ordinary {@link Takeover}. It invites no standby, and its clients see only a delay. No safety
 * rule relies on this class. On the node's thread only.
 */
public final class ClockCorrection {
  private static final Logger LOG = LoggerFactory.getLogger(ClockCorrection.class);

  /** A clock that returns within this time costs no epoch. */
  private static final Duration CONFIRMATION = Duration.ofSeconds(5);

  private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
  private static final Duration BETWEEN_EPOCHS = Duration.ofMinutes(1);
  private static final int LOOKS_PER_HEARTBEAT = 50;

  private enum Step {
    WATCHING,
    DRAINING,
    ELECTING,
    RESTING
  }

  private final PhaseMachine phases;
  private final MasterContext context;
  private final Duration drainLimit;
  private Step step = Step.WATCHING;
  private long stepBeganNanos;
  private Duration rest = Duration.ZERO;
  private long committedAtLastTick;
  private volatile long offsetMillis;

  public ClockCorrection(PhaseMachine phases) {
    this.phases = phases;
    this.context = phases.context();
    this.drainLimit = context.config().detection().electionTimeout().multipliedBy(2);
    this.stepBeganNanos = context.loop().nanoTime();
  }

  /** Returns how far the wall clock is ahead of this master's timestamps. From any thread. */
  public long offsetMillis() {
    return offsetMillis;
  }

  /** Called at every heartbeat. */
  public void tick() {
    ActiveMaster master = phases.phase() instanceof ActiveMaster active ? active : null;
    offsetMillis = master == null ? 0 : master.clockOffsetMillis();
    if (step == Step.RESTING && hasLasted(rest)) {
      begin(Step.WATCHING);
    } else if (step == Step.WATCHING) {
      if (master == null || Math.abs(offsetMillis) <= SlewedClock.TOLERANCE_MILLIS) {
        rest = Duration.ZERO;
        begin(Step.WATCHING);
      } else if (hasLasted(CONFIRMATION)
          && master.mayBeginEpoch(committedAtLastTick)
          && !master.hasStuckAppend(drainLimit)) {
        begin(Step.DRAINING);
        phases.requests().hold();
        master.saveClocks();
        drain(master);
      }
    }
    committedAtLastTick = context.localLog().committedSequence();
  }

  /** Returns whether this node is between its two epochs. It shows itself as the master then. */
  public boolean isElecting() {
    return step == Step.ELECTING
        && (phases.phase() instanceof Takeover || phases.phase() instanceof Standby)
        && context.active() == null
        && !phases.isRetired();
  }

  private void drain(ActiveMaster master) {
    if (phases.phase() != master || phases.isRetired()) {
      giveUp("this master steps down");
    } else if (hasLasted(drainLimit)) {
      giveUp(
          master.appendsWaiting() > 0
              ? "an append still waits"
              : "the nodes are not ready in time, or lack room");
    } else if (master.isDrained()) {
      elect(master);
    } else {
      soon(() -> drain(master));
    }
  }

  private void giveUp(String why) {
    long millis =
        Math.clamp(2 * rest.toMillis(), FIRST_RETRY.toMillis(), BETWEEN_EPOCHS.toMillis());
    LOG.warn(
        "cannot begin a new epoch for the wall clock node={} why={} retryInMs={}; if an append"
            + " waits, look for a slow secondary. Otherwise look for a sick node or a low disk in"
            + " 'replog status'",
        context.config().id(),
        why,
        millis);
    end(Duration.ofMillis(millis));
  }

  private void elect(ActiveMaster master) {
    Instant now = Instant.ofEpochMilli(context.loop().currentTimeMillis());
    LOG.warn(
        "beginning a new epoch for the wall clock node={} epoch={} expected={} actual={}",
        context.config().id(),
        master.epoch(),
        now.minusMillis(master.clockOffsetMillis()),
        now);
    begin(Step.ELECTING);
    soon(this::awaitEpoch); // first, because a failure of the disk ends this task
    phases.become(new Standby(phases));
    phases.become(new Takeover(phases, master.window()));
  }

  private void awaitEpoch() {
    boolean isStarting = phases.phase() instanceof ActiveMaster master && !master.isServing();
    Duration limit = context.config().replication().requestTimeout().multipliedBy(2);
    if ((isElecting() || isStarting) && !hasLasted(limit)) {
      soon(this::awaitEpoch);
    } else {
      end(BETWEEN_EPOCHS);
    }
  }

  private void end(Duration untilNext) {
    rest = untilNext;
    begin(Step.RESTING);
    phases.requests().release();
  }

  private void soon(Runnable task) {
    Duration heartbeat = context.config().detection().heartbeat();
    var _ = context.loop().schedule(heartbeat.dividedBy(LOOKS_PER_HEARTBEAT), task);
  }

  private void begin(Step next) {
    step = next;
    stepBeganNanos = context.loop().nanoTime();
  }

  private boolean hasLasted(Duration time) {
    return context.loop().nanoTime() - stepBeganNanos >= time.toNanos();
  }
}
