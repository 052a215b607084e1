package io.replog.node.kept;

import io.replog.core.Configuration;
import io.replog.core.Seat;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The rule by which a master may do without kept files. A catalog is <i>covered</i> if the
 * secondaries with all its files are a majority of the copies, although the master counts as a copy
 * that lacks them: two of two, three of three, or three of four.
 */
public final class Coverage {
  private Coverage() {}

  /** Returns whether the stores with all files cover a catalog in each of these configurations. */
  public static boolean holds(List<Configuration> configurations, Predicate<UUID> hasAllFiles) {
    return configurations.stream()
        .allMatch(configuration -> holders(configuration, hasAllFiles) >= configuration.majority());
  }

  private static long holders(Configuration configuration, Predicate<UUID> hasAllFiles) {
    return configuration.seats().stream()
        .map(Seat::store)
        .filter(store -> store != null && hasAllFiles.test(store))
        .count();
  }
}
