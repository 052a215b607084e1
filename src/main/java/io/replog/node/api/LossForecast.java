package io.replog.node.api;

import io.replog.core.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Forecasts what would be lost if some nodes failed now and never came back. The active master
 * creates the forecast for {@code GET /cluster} and {@code GET /cluster/at-risk}.
 *
 * @param master id of the active master
 * @param standbys ids of the standbys that could take over now, ordered
 * @param readWrite whether the active master accepts appends now
 * @param membership the configurations in force
 * @param quorumAppend whether an append needs a write quorum of these configurations
 * @param firstSequence first entry of the master's log
 * @param lastSequence last entry of the master's log
 * @param confirmed maximum number of these entries that the master has confirmed to a client: the
 *     response said that the write concern is met
 * @param copies the logs of the secondaries, ordered by node id
 * @param stalledMaster the master's log if its disk is stalled, else null. It then counts only as
 *     far as it is on disk
 * @param kept null unless the disks should have kept files
 */
public record LossForecast(
    String master,
    List<String> standbys,
    boolean readWrite,
    Membership membership,
    boolean quorumAppend,
    long firstSequence,
    long lastSequence,
    long confirmed,
    List<Copy> copies,
    @Nullable Copy stalledMaster,
    @Nullable KeptForecast kept) {

  /**
   * The log of a secondary.
   *
   * @param writableStore the secondary's store; null if the secondary does not respond or cannot
   *     write entries
   * @param durableSequence last entry on its disk, 0 if unknown
   * @param missingConfirmed maximum number of confirmed entries that are not on its disk
   */
  public record Copy(
      String node, @Nullable UUID writableStore, long durableSequence, long missingConfirmed) {}

  /**
   * The result of a forecast.
   *
   * @param without ids of the lost nodes
   * @param firstLost first entry that no remaining secondary has on its disk, 0 if no entry is lost
   * @param lastLost last entry of the log, 0 if no entry is lost
   * @param confirmed maximum number of lost entries that the master has confirmed
   * @param readOnly whether the remaining nodes could accept no appends
   */
  public record Loss(
      List<String> without, long firstLost, long lastLost, long confirmed, boolean readOnly) {}

  /**
   * Returns the ids of the nodes that the forecast considers: the active master, the standbys that
   * could take over now, and all secondaries.
   */
  public List<String> consideredNodes() {
    List<String> nodes = new ArrayList<>(List.of(master));
    nodes.addAll(standbys);
    copies.forEach(copy -> nodes.add(copy.node()));
    return nodes;
  }

  /** Forecasts what is lost if these nodes fail together. */
  public Loss ifLost(Set<String> lost) {
    return ifLost(lost, Stalls.NONE);
  }

  /** Forecasts the same, but counts no secondary that stores nothing as a copy of new appends. */
  public Loss ifLost(Set<String> lost, Stalls stalls) {
    List<String> without = lost.stream().sorted().toList();
    List<Copy> remaining =
        Stream.concat(copies.stream(), Stream.ofNullable(stalledMaster))
            .filter(copy -> !lost.contains(copy.node()))
            .toList();
    boolean readOnly = !acceptsAppends(lost, remaining, stalls);
    Copy best =
        remaining.stream().max(Comparator.comparingLong(Copy::durableSequence)).orElse(null);
    long firstLost = Math.max(firstSequence, best == null ? 0 : best.durableSequence() + 1);
    return (!lost.contains(master) && stalledMaster == null) || firstLost > lastSequence
        ? new Loss(without, 0, 0, 0, readOnly)
        : new Loss(
            without,
            firstLost,
            lastSequence,
            best == null ? confirmed : best.missingConfirmed(),
            readOnly);
  }

  private boolean acceptsAppends(Set<String> lost, List<Copy> remaining, Stalls stalls) {
    Set<UUID> voters = storesOf(remaining.stream()); // a secondary that stores nothing still votes
    Set<UUID> stores =
        storesOf(
            remaining.stream().filter(copy -> !stalls.secondariesMs().containsKey(copy.node())));
    boolean hasQuorum = !quorumAppend || membership.writeQuorum(stores::contains);
    boolean hasSuccessor =
        hasQuorum && membership.takeoverQuorum(voters::contains) && !lost.containsAll(standbys);
    if (lost.contains(master)) {
      return hasSuccessor;
    }
    boolean canCommit =
        stalledMaster == null
            || membership.majoritySequence(0, store -> stores.contains(store) ? 1 : 0) > 0;
    return hasQuorum && readWrite && (canCommit || hasSuccessor);
  }

  private static Set<UUID> storesOf(Stream<Copy> copies) {
    return copies.map(Copy::writableStore).filter(Objects::nonNull).collect(Collectors.toSet());
  }
}
