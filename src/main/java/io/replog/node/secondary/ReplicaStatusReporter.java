package io.replog.node.secondary;

import io.replog.core.Hash;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.node.api.ClusterView;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.storage.disk.StorageException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes a secondary's log for {@link SecondaryRole}: the status and hashes that master-capable
 * nodes request, and the view of the cluster for the HTTP API.
 *
 * <p>Use on the node's thread only.
 */
final class ReplicaStatusReporter {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStatusReporter.class);

  private final NodeConfig config;
  private final LocalLog localLog;
  private boolean isMeasurable = true;

  ReplicaStatusReporter(NodeConfig config, LocalLog localLog) {
    this.config = config;
    this.localLog = localLog;
  }

  /**
   * The secondary's status.
   *
   * @param active the master that this node obeys, null if it has not heard from one recently
   */
  ReplicaStatus status(ClusterView.@Nullable Active active) {
    NodeState state = localLog.state();
    long committed = readableCommitted();
    return new ReplicaStatus(
        config.id(),
        state.store(),
        state.clusterId(),
        state.promisedEpoch(),
        state.promisedTo(),
        state.logEpoch(),
        state.logEpochStore(),
        localLog.start(),
        localLog.lastSequence(),
        localLog.lastHash(),
        localLog.durableSequence(),
        committed,
        localLog.hashAt(committed),
        state.membership(),
        active == null ? null : active.node(),
        active == null ? null : active.url());
  }

  /** Measures the room on the disk. Empty if the file system does not tell. */
  Optional<FreeSpace> freeSpace() {
    try {
      long usableBytes = localLog.usableBytes();
      isMeasurable = true;
      return Optional.of(
          new FreeSpace(usableBytes, localLog.lastSequence(), localLog.log().segmentBytes()));
    } catch (StorageException e) {
      if (isMeasurable) {
        LOG.warn("cannot measure the free space node={} why={}", config.id(), e.getMessage());
      }
      isMeasurable = false;
      return Optional.empty();
    }
  }

  /** A failed disk may refuse reads too. Its node casts no vote, so a lower bound is enough. */
  private long readableCommitted() {
    long committed = localLog.committedSequence();
    return localLog.failure() == null || committed == localLog.lastSequence()
        ? committed
        : localLog.start().before();
  }

  HashResponse hash(HashRequest request) {
    long sequence = request.sequence();
    boolean known =
        sequence <= localLog.lastSequence()
            && !localLog.isHashTrimmed(sequence)
            && localLog.state().clusterId() != null;
    Hash hash = known ? localLog.hashAt(sequence) : null;
    return new HashResponse(sequence, hash, localLog.log().firstSequence());
  }

  /**
   * The cluster as this secondary knows it.
   *
   * @param active the master that this node obeys, null if there is none
   * @param lastManualEntry last sequence of the {@link ManualEntries}
   * @param withdrawn whether this node takes part in no quorum
   */
  ClusterView view(ClusterView.@Nullable Active active, long lastManualEntry, boolean withdrawn) {
    NodeState state = localLog.state();
    return new ClusterView(
        state.clusterId(),
        config.id(),
        NodeRole.SECONDARY,
        readOnlyReason(withdrawn),
        null,
        state.promisedEpoch(),
        localLog.log().firstSequence(),
        Math.max(localLog.lastSequence(), lastManualEntry),
        localLog.committedSequence(),
        active,
        null,
        state.membership(),
        List.of(),
        config.deduplicationWindow(),
        List.of(),
        null,
        null,
        List.of());
  }

  private ClusterView.ReadOnlyReason readOnlyReason(boolean withdrawn) {
    if (localLog.failure() != null) {
      return ClusterView.ReadOnlyReason.DISK_FAILED;
    }
    if (withdrawn) {
      return ClusterView.ReadOnlyReason.LOG_DAMAGED;
    }
    return localLog.isFull()
        ? ClusterView.ReadOnlyReason.DISK_FULL
        : ClusterView.ReadOnlyReason.NOT_ACTIVE;
  }
}
