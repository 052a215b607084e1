package io.replog.cluster;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Records which store founded the cluster. It prevents an empty master from founding a second log
 * while there are secondaries with data (protocol, <i>Bootstrap</i>).
 *
 * @param clusterId id of the cluster; it never changes
 * @param founder id of the store that founds or has founded the cluster
 * @param node node id of the founder, for people
 * @param epoch epoch of the founding, higher than that of every earlier founder
 * @param formed false while the log may still be empty; another store may then take over the
 *     founding
 * @param version version of the record for an atomic update; null for a record that is not written
 *     yet
 * @param leftOver whether an earlier installation has written the record. The data of that
 *     installation may or may not still exist.
 * @param seats the node ids of the seats, as a hint for operators; null if no master has noted them
 */
public record ClusterRecord(
    UUID clusterId,
    UUID founder,
    String node,
    long epoch,
    boolean formed,
    @Nullable String version,
    boolean leftOver,
    @Nullable List<String> seats) {

  /** Creates a record of the current installation. */
  public ClusterRecord(
      UUID clusterId,
      UUID founder,
      String node,
      long epoch,
      boolean formed,
      @Nullable String version) {
    this(clusterId, founder, node, epoch, formed, version, false, null);
  }

  /** Returns a copy that says that the log exists, and has these seats. */
  public ClusterRecord asFormed(List<String> seatsNow) {
    return new ClusterRecord(clusterId, founder, node, epoch, true, version, false, seatsNow);
  }

  /** Returns a copy in which another store founds the same cluster in a higher epoch. */
  public ClusterRecord foundedBy(UUID store, String id, long higherEpoch) {
    return new ClusterRecord(clusterId, store, id, higherEpoch, false, version);
  }
}
