package io.replog.node.health;

import io.replog.config.NodeSettings;
import io.replog.core.FailureDetector;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The other master-capable nodes that this node knows: standbys, the active master, and earlier
 * ones. Master-capable nodes have no links between them, so the secondaries forward their status
 * requests.
 *
 * <p>Use on the node's thread only.
 */
public final class OtherMasters {
  /** A node that was not heard for so long is forgotten: it may have been removed for good. */
  static final Duration FORGOTTEN_AFTER = Duration.ofMinutes(10);

  /** Maximum number of nodes. Further ones are ignored. */
  private static final int MAX = 100;

  private record Contact(String url, @Nullable UUID store, FailureDetector detector) {}

  private final String id;
  private final NodeSettings.Detection detection;
  private final LongSupplier clock;
  private final Map<String, Contact> contacts = new TreeMap<>();
  private @Nullable String lost;
  private volatile @Nullable String silentPredecessor;

  /** The last other node that a secondary has followed, and its last status request since. */
  private @Nullable String leader;

  private @Nullable Long leaderHeardAtNanos;

  public OtherMasters(String id, NodeSettings.Detection detection, LongSupplier nanoClock) {
    this.id = id;
    this.detection = detection;
    this.clock = nanoClock;
  }

  /** Records that a secondary has forwarded a status request of {@code node}. */
  public void heard(String node, String url, UUID store) {
    recordContact(node, url, store);
    if (node.equals(leader)) {
      leaderHeardAtNanos = clock.getAsLong();
      silentPredecessor = null;
    }
  }

  /** Records that a secondary follows {@code node}. */
  public void leads(String node, String url) {
    Contact known = contacts.get(node);
    recordContact(node, url, known == null ? null : known.store());
    if (node.equals(id)) {
      return;
    }
    // a master that steps down is heard through one secondary while another still follows it
    if (!node.equals(leader)
        || leaderHeardAtNanos == null
        || clock.getAsLong() - leaderHeardAtNanos > detection.heartbeat().toNanos()) {
      leader = node;
      leaderHeardAtNanos = null;
      silentPredecessor = node;
    }
  }

  /**
   * Returns the master from which this node has taken over, unless that master has stepped down or
   * was heard since. The voters have then missed it for an election timeout. The result has a
   * meaning only while this node leads. Any thread may call it.
   */
  public @Nullable String silentPredecessor() {
    return silentPredecessor;
  }

  private void recordContact(String node, String url, @Nullable UUID store) {
    Contact known = contacts.get(node);
    if (node.equals(id) || (known == null && contacts.size() == MAX)) {
      return;
    }
    FailureDetector detector =
        known == null
            ? new FailureDetector(detection.suspected(), detection.unhealthy(), clock.getAsLong())
            : known.detector();
    detector.answered(clock.getAsLong());
    contacts.put(node, new Contact(url, store, detector));
    lost = node.equals(lost) ? null : lost;
  }

  /**
   * Records that no secondary follows this master any more. It is not healthy until a secondary
   * hears it again, even if its silence is too short for the failure detector.
   */
  public void lost(String master) {
    lost = master;
  }

  /** Returns the ids of the nodes that a secondary has heard recently, ordered. */
  public List<String> healthy() {
    return view().stream()
        .filter(master -> master.status() == NodeStatus.HEALTHY && !master.node().equals(lost))
        .map(ClusterView.Master::node)
        .toList();
  }

  /** Like {@link #healthy}, but also those that may only be saving. */
  public List<String> alive() {
    return view().stream()
        .filter(master -> master.status() != NodeStatus.UNHEALTHY && !master.node().equals(lost))
        .map(ClusterView.Master::node)
        .toList();
  }

  /** Returns whether a secondary has recently heard the node with this store. */
  public boolean isHealthy(UUID store) {
    return contacts.values().stream()
        .anyMatch(
            contact ->
                store.equals(contact.store())
                    && contact.detector().status(clock.getAsLong()) == NodeStatus.HEALTHY);
  }

  /** Returns the id of the node with this store. */
  public Optional<String> nodeOf(UUID store) {
    return contacts.entrySet().stream()
        .filter(one -> store.equals(one.getValue().store()))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Returns the nodes, ordered by id. */
  public List<ClusterView.Master> view() {
    long now = clock.getAsLong();
    contacts
        .values()
        .removeIf(
            contact -> contact.detector().lastContactMillis(now) > FORGOTTEN_AFTER.toMillis());
    return contacts.entrySet().stream()
        .map(
            contact ->
                new ClusterView.Master(
                    contact.getKey(),
                    contact.getValue().url(),
                    contact.getValue().detector().status(now),
                    contact.getValue().detector().lastContactMillis(now)))
        .toList();
  }
}
