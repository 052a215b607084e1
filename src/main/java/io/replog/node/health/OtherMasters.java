package io.replog.node.health;

import static java.util.Objects.requireNonNull;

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

  /**
   * Another master at one moment.
   *
   * @param isLost see {@link #lost}
   */
  public record Rival(String node, @Nullable UUID store, NodeStatus status, boolean isLost) {
    /** Returns whether a secondary has heard it recently. */
    public boolean isHealthy() {
      return status == NodeStatus.HEALTHY && !isLost;
    }

    /** Like {@link #isHealthy}, but also if it may only be saving. */
    public boolean isAlive() {
      return status != NodeStatus.UNHEALTHY && !isLost;
    }
  }

  private record Contact(String url, @Nullable UUID store, FailureDetector detector) {}

  private record Lag(long entries, long atNanos) {}

  private final String id;
  private final NodeSettings.Detection detection;
  private final LongSupplier clock;
  private final Map<String, Contact> contacts = new TreeMap<>();
  private final Map<String, Lag> lags = new TreeMap<>();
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

  /** Records how many committed entries a standby lacks. */
  public void onLag(String node, long entries) {
    if (contacts.containsKey(node)) {
      lags.put(node, new Lag(entries, clock.getAsLong()));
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

  /** Returns the ids of the nodes that are {@linkplain Rival#isHealthy healthy}, ordered. */
  public List<String> healthy() {
    return rivals().stream().filter(Rival::isHealthy).map(Rival::node).toList();
  }

  /** Returns the ids of the nodes that are {@linkplain Rival#isAlive alive}, ordered. */
  public List<String> alive() {
    return rivals().stream().filter(Rival::isAlive).map(Rival::node).toList();
  }

  /** Returns the nodes, ordered by id. */
  public List<Rival> rivals() {
    return view().stream()
        .map(
            one ->
                new Rival(
                    one.node(),
                    requireNonNull(contacts.get(one.node())).store(),
                    one.status(),
                    one.node().equals(lost)))
        .toList();
  }

  /** Returns the nodes, ordered by id. */
  public List<ClusterView.Master> view() {
    long now = clock.getAsLong();
    contacts
        .values()
        .removeIf(
            contact -> contact.detector().lastContactMillis(now) > FORGOTTEN_AFTER.toMillis());
    lags.values().removeIf(lag -> now - lag.atNanos() > detection.unhealthy().toNanos());
    return contacts.entrySet().stream()
        .map(
            contact ->
                new ClusterView.Master(
                    contact.getKey(),
                    contact.getValue().url(),
                    contact.getValue().detector().status(now),
                    contact.getValue().detector().lastContactMillis(now),
                    Optional.ofNullable(lags.get(contact.getKey())).map(Lag::entries).orElse(null)))
        .toList();
  }
}
