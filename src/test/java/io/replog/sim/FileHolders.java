package io.replog.sim;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.stream.CatalogEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** Checks which stores have the kept files, and which of them a master may count. */
final class FileHolders {
  /** A secondary's store, and whether it has the files of the catalog in force. */
  record Holder(String node, UUID store, boolean hasFiles) {}

  /**
   * A catalog that has come into force.
   *
   * @param last the end of the master's log then. Later entries count only with the files
   * @param nodes the secondaries that have had its files, or those of a later catalog
   */
  private record Step(CatalogEntry keep, long last, Set<String> nodes) {}

  private final List<Step> steps = new ArrayList<>();
  private Configuration committed = Membership.FOUNDING.committed();

  void onKept(CatalogEntry keep, long last) {
    if (steps.isEmpty() || !steps.getLast().keep().catalog().equals(keep.catalog())) {
      steps.add(new Step(keep, last, new HashSet<>()));
    }
  }

  /** Takes an active master's membership. A new master may not know of the last commit. */
  void onMembership(Membership membership) {
    if (membership.committed().compareTo(committed) > 0) {
      committed = membership.committed();
    }
  }

  /**
   * Checks that the files are on enough seats for a majority with the master. A seat whose disk was
   * lost may have had them.
   *
   * @param isMasterComplete if not, the master may find no files for a secondary, and count it
   */
  void check(Collection<Holder> holders, boolean isMasterComplete) {
    for (Holder holder : holders) {
      if (holder.hasFiles() || !isMasterComplete) {
        steps.forEach(step -> step.nodes().add(holder.node()));
      }
    }
    Predicate<UUID> lacks =
        store -> holders.stream().anyMatch(one -> one.store().equals(store) && !one.hasFiles());
    long seats =
        committed.seats().stream()
            .filter(seat -> seat.store() != null && !lacks.test(seat.store()))
            .count();
    if (!steps.isEmpty() && seats < QuorumOracle.besideMaster(committed.seats().size())) {
      throw new Violation(
          "C2", "no majority of %s has the files of %s".formatted(committed, steps.getLast()));
    }
  }

  /** Returns whether a master may count a node's copy of an entry. */
  boolean mayCount(SimNode master, String node, long sequence) {
    return node.equals(master.id())
        || steps.stream()
            .filter(step -> step.last() < sequence && step.keep().epoch() <= master.activeEpoch())
            .allMatch(step -> step.nodes().contains(node));
  }
}
