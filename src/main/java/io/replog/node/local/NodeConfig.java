package io.replog.node.local;

import io.replog.config.AppendLogMode;
import io.replog.config.CompactionMode;
import io.replog.config.DeduplicationMode;
import io.replog.config.Home;
import io.replog.config.NodeSettings;
import io.replog.node.api.ClusterView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that the replication code of one node uses. {@link NodeSettings} declares the
 * groups.
 *
 * @param id node id
 * @param url URL at which other nodes reach this node
 * @param batchBytes maximum bytes of one read from the log for a secondary; a single frame may be
 *     larger
 * @param declared base URLs of the declared secondaries; empty if secondaries register themselves
 * @param bootstrap when this node may create a new cluster
 * @param detection each wait for {@code electionTimeout} is random, from this to twice this. A
 *     standby that knows no active master waits for less
 * @param replication each wait before a retry is random, from 0 to the current maximum
 * @param appends {@code maxWaiting} also limits the linearizable reads that wait for their
 *     confirmation
 * @param compaction when this node compacts the log while it is the active master
 * @param home where this node's cluster runs in Kubernetes; null elsewhere
 */
public record NodeConfig(
    String id,
    String url,
    int batchBytes,
    List<String> declared,
    BootstrapMode bootstrap,
    NodeSettings.Detection detection,
    NodeSettings.Replication replication,
    NodeSettings.Appends appends,
    AppendLogMode appendLog,
    NodeSettings.Retention retention,
    NodeSettings.Streams streams,
    CompactionMode compaction,
    @Nullable Home home) {

  /** Returns whether the operator allows compaction. It may not have begun. */
  public boolean mayCompact() {
    return compaction != CompactionMode.OFF;
  }

  /** Returns whether retried appends are recognized by the message's SHA-256 instead of a key. */
  public boolean deduplicateByContent() {
    return appends.deduplication() == DeduplicationMode.CONTENT;
  }

  /** Returns the window in which an active master recognizes retried appends. */
  public ClusterView.Deduplication deduplicationWindow() {
    return new ClusterView.Deduplication(
        appends.deduplicationEntries(),
        appends.deduplicationBytes(),
        appends.deduplicationAge().toMillis());
  }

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
