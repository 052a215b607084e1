package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.health.Health;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.function.Consumer;

/**
 * The role that a master-capable node plays now, such as standby or active master. {@link
 * PhaseMachine} holds the current phase, and {@code MasterNode} passes requests, messages and
 * heartbeats to it. All methods are called on the node's thread. A phase ignores the events that it
 * does not handle.
 */
public interface Phase extends MasterApi {
  /** Called once, when the node enters this phase. */
  void enter();

  /** Called once, when the node leaves this phase. Answers all requests that still wait. */
  default void leave() {}

  /** Called at every heartbeat interval. */
  default void tick() {}

  default void onStatus(PeerSession session, ReplicaStatus status) {}

  default void onMessage(PeerSession session, FromSecondary message) {}

  default void onDisconnected(PeerSession session) {}

  /** Called after each fsync of the local log, even after a failed one. */
  default void onDurableAdvanced() {}

  /** Returns how far this node has the committed log on disk, if it could take over now. */
  default long copiedSequence() {
    return Health.NO_CANDIDATE;
  }

  /** Returns the cluster as this node sees it. */
  ClusterView view();

  /** Answers {@link io.replog.node.api.Node#append}. */
  Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult);

  /** Answers {@link io.replog.node.api.StreamApi#write}. */
  Cancellable write(StreamRequest request, Consumer<StreamOutcome> onResult, ReadExecutor readers);
}
