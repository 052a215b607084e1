package io.replog.node.local;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that the replication code of one node uses. {@code NodeSettings} defines their
 * defaults and limits.
 *
 * @param id node id
 * @param url URL at which other nodes reach this node
 * @param heartbeat interval between heartbeats
 * @param suspectedAfter a node that has not answered for this long is SUSPECTED
 * @param unhealthyAfter a node that has not answered for this long is UNHEALTHY
 * @param electionTimeout time without a message of the master after which a secondary votes for
 *     another one, and a standby tries a takeover; each wait is random, from this to twice this. A
 *     standby that knows no active master waits for less
 * @param requestTimeout time without a response after which the master repeats a batch or request
 * @param backoffBase maximum wait after a first failed delivery; each further failure doubles it.
 *     Each wait is random, from 0 to this maximum
 * @param backoffCeiling highest maximum wait after failed deliveries
 * @param inFlightBytes the master sends a secondary no further batch while this many bytes were
 *     sent to it and are not stored there
 * @param batchBytes maximum bytes of one read from the log for a secondary; a single frame may be
 *     larger
 * @param maxWaiting maximum number of appends that wait for their write concern, and of
 *     linearizable reads that wait for their confirmation
 * @param declared base URLs of the declared secondaries; empty if secondaries register themselves
 * @param bootstrap when this node may create a new cluster
 * @param quorumAppend whether appends are refused without a quorum
 * @param deduplicateByContent whether retried appends are recognized by the message's SHA-256
 *     instead of a key
 * @param deduplicationEntries number of newest entries for which retried appends are recognized
 * @param deduplicationBytes bytes of the newest frames for which retried appends are recognized
 * @param deduplicationWindow time for which retried appends are recognized
 * @param retainedBytes the active master trims the oldest segments of the log, on all nodes, while
 *     at least this many bytes remain; null for no such limit
 * @param retainedFor the active master trims segments whose entries are all older; null for no such
 *     limit. If both limits are set, a segment that exceeds one of them is trimmed
 */
public record NodeConfig(
    String id,
    String url,
    Duration heartbeat,
    Duration suspectedAfter,
    Duration unhealthyAfter,
    Duration electionTimeout,
    Duration requestTimeout,
    Duration backoffBase,
    Duration backoffCeiling,
    int inFlightBytes,
    int batchBytes,
    int maxWaiting,
    List<String> declared,
    BootstrapMode bootstrap,
    boolean quorumAppend,
    boolean deduplicateByContent,
    long deduplicationEntries,
    long deduplicationBytes,
    Duration deduplicationWindow,
    @Nullable Long retainedBytes,
    @Nullable Duration retainedFor) {

  /** Returns whether this node may create a new cluster. */
  public boolean mayCreateCluster() {
    return bootstrap != BootstrapMode.JOIN;
  }

  /**
   * Returns whether the settings declare the secondaries. A write concern of more copies than there
   * are declared nodes can then never be met.
   */
  public boolean hasDeclaredSecondaries() {
    return !declared.isEmpty();
  }
}
