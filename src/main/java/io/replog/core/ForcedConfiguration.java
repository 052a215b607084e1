package io.replog.core;

import java.util.List;
import java.util.UUID;

/**
 * Creates the node state for a forced configuration. An operator uses it to continue a cluster from
 * one copy of the log after a majority of the disks is lost (protocol, <i>Forced
 * configuration</i>).
 *
 * <p>The copy becomes that of a master that was active in a new {@link Era}, under a committed
 * configuration without seats. This master needs no votes to become active again. All other nodes
 * join it as learners. Alternatively, the copy becomes the only seat of the new era, from which any
 * master takes over.
 */
public final class ForcedConfiguration {
  private ForcedConfiguration() {}

  /**
   * Returns the state that replaces the state of the copy.
   *
   * @param copy current state of the copy
   * @param node node id of the master
   * @param store a new store id. The old id must not be reused: its votes and acknowledgements
   *     belong to the old configuration, and another copy of this directory may exist.
   * @param knownEpoch the highest epoch that the operator has seen on any node; the epochs in
   *     {@code copy} are always considered
   * @param skipped number of eras to skip, from 0 and below {@link Era#MAX_SKIPPED}. It should be
   *     random: if two copies are forced by mistake, one of them then outranks the other.
   * @throws IllegalArgumentException if the copy does not belong to a cluster
   */
  public static NodeState of(
      NodeState copy, String node, UUID store, long knownEpoch, int skipped) {
    if (copy.clusterId() == null) {
      throw new IllegalArgumentException(
          "the copy does not belong to a cluster, so it has no configuration");
    }
    if (skipped < 0 || skipped >= Era.MAX_SKIPPED) {
      throw new IllegalArgumentException(
          "skipped eras must be 0 to " + (Era.MAX_SKIPPED - 1) + ", not " + skipped);
    }
    long epoch = Era.first(Era.of(Math.max(knownEpoch, highestEpoch(copy))) + 1 + skipped);
    long version = copy.membership().newest().version() + 1;
    Configuration forced = new Configuration(epoch, version, List.of());
    return new NodeState(
        node,
        NodeRole.MASTER,
        store,
        copy.clusterId(),
        new NodeState.Epoch(epoch, store),
        new NodeState.Epoch(epoch, store),
        epoch,
        new Membership(forced, null),
        copy.format());
  }

  /**
   * Like {@link #of}, but the copy stays a secondary. Its vote alone elects a master, also one with
   * an empty disk, which then adopts its log.
   *
   * @param url the URL of the secondary
   */
  public static NodeState ofSecondary(
      NodeState copy, String url, UUID store, long knownEpoch, int skipped) {
    String node = copy.node();
    Configuration alone = of(copy, node, store, knownEpoch, skipped).membership().committed();
    NodeState.Epoch epoch = new NodeState.Epoch(alone.epoch(), store);
    Configuration forced =
        new Configuration(alone.epoch(), alone.version(), List.of(new Seat(node, store, url)));
    return new NodeState(
        node,
        NodeRole.SECONDARY,
        store,
        copy.clusterId(),
        epoch,
        epoch,
        0,
        new Membership(forced, null),
        copy.format());
  }

  private static long highestEpoch(NodeState copy) {
    long configured =
        copy.membership().inForce().stream().mapToLong(Configuration::epoch).max().orElse(0);
    long led = Math.max(copy.logEpoch(), copy.incumbentEpoch());
    return Math.max(Math.max(copy.promisedEpoch(), configured), led);
  }
}
