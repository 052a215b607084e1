package io.replog.node.master;

import io.replog.node.membership.MasterContext;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current phase of a master-capable node and switches to the next one, which the current
 * phase or {@code MasterNode} chooses. On the node's thread only.
 */
public final class PhaseMachine {
  private final MasterContext context;
  private final FailedAttempts attempts;
  private @Nullable Phase phase;
  private long takeovers;
  private boolean isRetired;

  public PhaseMachine(MasterContext context) {
    this.context = context;
    this.attempts = new FailedAttempts(context.loop());
  }

  MasterContext context() {
    return context;
  }

  FailedAttempts attempts() {
    return attempts;
  }

  /** Returns the current phase. */
  public Phase phase() {
    if (phase == null) {
      throw new IllegalStateException("the node has not started");
    }
    return phase;
  }

  /** Returns the current phase, null before the node has started. */
  public @Nullable Phase phaseOrNull() {
    return phase;
  }

  /** From now on this node begins no takeover, because its process is about to end. */
  public void retire() {
    isRetired = true;
  }

  public boolean isRetired() {
    return isRetired;
  }

  /** Leaves the current phase and enters the next one. */
  public void become(Phase next) {
    Phase previous = phase;
    if (previous != null) {
      previous.leave();
    }
    phase = next;
    if (next instanceof ActiveMaster) {
      takeovers++;
      attempts.reset();
    }
    next.enter();
  }

  /**
   * Returns how often this node has become the active master since its start; the first master of a
   * new cluster counts too.
   */
  public long takeovers() {
    return takeovers;
  }
}
