package io.replog.node.api;

import io.replog.core.Condition;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.core.stream.Receipt;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as one node knows it, as shown by {@code GET /cluster}. Immutable.
 *
 * @param clusterId null until the node belongs to a cluster
 * @param node id of this node
 * @param readOnlyReason why this node accepts no appends, null if it does
 * @param readOnlyDetail the condition that this node waits for before it can lead, as a text for
 *     users; on the active master, why it refuses appends. Null on a secondary
 * @param epoch the highest epoch that this node knows
 * @param firstSequence first entry of this node's log; all earlier entries are trimmed
 * @param active the active master, null if this node knows none
 * @param quorum null on a secondary
 * @param membership the configurations in force
 * @param nodes the secondaries, ordered by id; empty on a secondary
 * @param masters the other master-capable nodes that this node has heard of, ordered by id; empty
 *     on a secondary
 * @param discovery state of the source that lists the secondaries, null if there is no such source
 * @param lossForecast which entries would be lost if nodes failed for good; null unless this node
 *     is the active master
 * @param conditions those of this node, and on a master also of all nodes that it hears; ordered by
 *     node id
 */
public record ClusterView(
    @Nullable UUID clusterId,
    String node,
    NodeRole role,
    @Nullable ReadOnlyReason readOnlyReason,
    @Nullable String readOnlyDetail,
    long epoch,
    long firstSequence,
    long lastSequence,
    long committedSequence,
    @Nullable Active active,
    @Nullable Quorum quorum,
    Membership membership,
    List<Secondary> nodes,
    Deduplication deduplication,
    List<Master> masters,
    @Nullable Discovery discovery,
    @Nullable LossForecast lossForecast,
    List<Condition> conditions) {

  /** Returns a number that changes with each restore or recovery, for a {@link Receipt}. */
  public int history() {
    return Receipt.historyOf(clusterId, epoch);
  }

  /** Returns whether this node is the active master and accepts appends. */
  public boolean readWrite() {
    return readOnlyReason == null;
  }

  /** Returns whether both views are equal except for the times since the last contacts. */
  public boolean equalsIgnoringContact(@Nullable ClusterView other) {
    return other != null && withoutContact().equals(other.withoutContact());
  }

  private ClusterView withoutContact() {
    return copy(
        lastSequence,
        committedSequence,
        nodes.stream().map(Secondary::withoutContact).toList(),
        masters.stream().map(Master::withoutContact).toList(),
        discovery == null ? null : discovery.withoutContact(),
        conditions.stream().map(Condition::withoutMeasurements).toList());
  }

  /** The same view with newer watermarks. */
  public ClusterView withWatermarks(long newLast, long newCommitted) {
    return copy(newLast, newCommitted, nodes, masters, discovery, conditions);
  }

  /** The same view with other conditions. */
  public ClusterView withConditions(List<Condition> newConditions) {
    return copy(lastSequence, committedSequence, nodes, masters, discovery, newConditions);
  }

  /** The same view with another state of the member discovery, and with other masters. */
  public ClusterView with(@Nullable Discovery newDiscovery, List<Master> newMasters) {
    return copy(lastSequence, committedSequence, nodes, newMasters, newDiscovery, conditions);
  }

  private ClusterView copy(
      long newLast,
      long newCommitted,
      List<Secondary> newNodes,
      List<Master> newMasters,
      @Nullable Discovery newDiscovery,
      List<Condition> newConditions) {
    return new ClusterView(
        clusterId,
        node,
        role,
        readOnlyReason,
        readOnlyDetail,
        epoch,
        firstSequence,
        newLast,
        newCommitted,
        active,
        quorum,
        membership,
        newNodes,
        deduplication,
        newMasters,
        newDiscovery,
        lossForecast,
        newConditions);
  }

  /** Reason why a node accepts no appends. */
  public enum ReadOnlyReason {
    NO_QUORUM,
    /** The node is not the active master, or the first configuration is not committed yet. */
    NOT_ACTIVE,
    DISK_FULL,
    DISK_FAILED,
    LOG_DAMAGED
  }

  /**
   * Numbers of copies.
   *
   * @param copies how many copies there should be: the master's, and one for each seat or declared
   *     secondary
   * @param majority how many copies are a majority
   * @param available how many copies have a node that answers now; the active master counts only
   *     nodes that can also write entries
   */
  public record Quorum(int copies, int majority, int available) {
    /**
     * Returns the quorum of a configuration. Before the first configuration, {@code knownCopies}
     * determines the majority.
     *
     * @param knownCopies number of the master and the declared secondaries; 1 if secondaries
     *     register themselves
     */
    public static Quorum of(Configuration newest, int knownCopies, int available) {
      int copies = Math.max(newest.copies(), knownCopies);
      int majority = newest.version() > 0 ? newest.majority() : copies / 2 + 1;
      return new Quorum(copies, majority, available);
    }
  }

  /**
   * The window in which the master recognizes a retried append, counted back from the newest entry.
   */
  public record Deduplication(long windowEntries, long windowBytes, long windowMs) {}

  /**
   * State of the source that lists the secondaries, such as Kubernetes.
   *
   * @param source name of the source
   * @param status whether the last query succeeded
   * @param lastSuccessMs milliseconds since the last successful query, null if none succeeded
   * @param detail what the node waits for or which error occurred, null if there is nothing to
   *     report
   * @param warning a danger that follows from what the source wants, null if there is none
   * @param machines the machine of each node by its id, as far as the source knows
   */
  public record Discovery(
      String source,
      Reachable status,
      @Nullable Long lastSuccessMs,
      @Nullable String detail,
      @Nullable String warning,
      Map<String, String> machines) {
    public Discovery withWaitReason(String why) {
      return new Discovery(
          source,
          status,
          lastSuccessMs,
          detail == null ? why : why + "; " + detail,
          warning,
          machines);
    }

    private Discovery withoutContact() {
      return new Discovery(source, status, null, detail, warning, machines);
    }
  }

  public enum Reachable {
    UP,
    DOWN
  }

  /** A secondary on a master's list that the master has dropped, because it has lost its seat. */
  public record Dropped(String node, String url) {}

  /**
   * An open link between this node and a master or secondary.
   *
   * @param version the peer's version of replog
   */
  public record Link(String node, String version) {}

  /** The active master. */
  public record Active(String node, String url) {}

  /**
   * Another master-capable node: a standby, the active master, or an earlier one.
   *
   * @param status whether a secondary has heard from the node recently
   * @param lastContactMs milliseconds since then, null if unknown
   * @param lag the committed entries that a standby lacks; null if it has not reported them lately
   */
  public record Master(
      String node,
      String url,
      NodeStatus status,
      @Nullable Long lastContactMs,
      @Nullable Long lag) {

    private Master withoutContact() {
      return new Master(node, url, status, null, lag);
    }
  }

  /**
   * A secondary.
   *
   * @param lag number of entries that it is behind the log of the node that shows this view
   * @param lastContactMs milliseconds since its last answer, null if it never answered
   * @param store the store that it has reported on the current link, null without such a report
   */
  public record Secondary(
      String node,
      String url,
      NodeStatus status,
      boolean voting,
      ReplicationState state,
      long lastSequence,
      long lag,
      @Nullable Long lastContactMs,
      @Nullable UUID store) {

    /** A secondary whose store is unknown. */
    public Secondary(
        String node,
        String url,
        NodeStatus status,
        boolean voting,
        ReplicationState state,
        long lastSequence,
        long lag,
        @Nullable Long lastContactMs) {
      this(node, url, status, voting, state, lastSequence, lag, lastContactMs, null);
    }

    private Secondary withoutContact() {
      return new Secondary(node, url, status, voting, state, lastSequence, lag, null, store);
    }
  }
}
