package io.replog.node.secondary;

import io.replog.core.NodeState;
import io.replog.node.local.LocalLog;

/**
 * Decides whether a secondary may get requests (the readiness probe): it has the entries that were
 * committed when it started or its log restarted, and no master has removed it from the
 * configuration since. A store that is new in the cluster is ready once it votes.
 *
 * <p>On the node's thread only.
 */
final class Readiness {
  private final LocalLog localLog;
  private boolean newStore;
  private boolean caughtUp;
  private boolean hadSeat;

  /** Committed sequence of the first heartbeat after the start; -1 before it. */
  private long neededSequence = -1;

  Readiness(LocalLog localLog) {
    this.localLog = localLog;
    this.newStore = !localLog.state().everReconciled();
  }

  /** Called at every heartbeat of the master that this node obeys. */
  void onHeartbeat(long committedSequence) {
    if (neededSequence < 0) {
      neededSequence = committedSequence;
    }
    caughtUp |=
        !newStore && localLog.isReconciledWithMaster() && localLog.lastSequence() >= neededSequence;
  }

  void onLogRestarted() {
    newStore &= !caughtUp;
    caughtUp = false;
    neededSequence = -1;
  }

  boolean isReady() {
    NodeState state = localLog.state();
    caughtUp |= newStore && state.everReconciled() && state.membership().votes(state.store());
    return caughtUp && !isRemoved();
  }

  /** Returns whether a master has removed this node from the configuration since its start. */
  boolean isRemoved() {
    NodeState state = localLog.state();
    boolean seated = state.membership().newest().seat(state.node()).isPresent();
    hadSeat |= seated;
    return hadSeat && !seated;
  }
}
