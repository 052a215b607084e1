package io.replog.sim.seeds;

import static io.replog.sim.seeds.Hazard.ABSENCES;
import static io.replog.sim.seeds.Hazard.ARCHIVE;
import static io.replog.sim.seeds.Hazard.ARCHIVE_OUTAGES;
import static io.replog.sim.seeds.Hazard.CAPS;
import static io.replog.sim.seeds.Hazard.CHURN;
import static io.replog.sim.seeds.Hazard.CLOCKS;
import static io.replog.sim.seeds.Hazard.COMMANDS;
import static io.replog.sim.seeds.Hazard.COMMITS;
import static io.replog.sim.seeds.Hazard.CUTS;
import static io.replog.sim.seeds.Hazard.ERASURES;
import static io.replog.sim.seeds.Hazard.EXPIRY;
import static io.replog.sim.seeds.Hazard.FAILING_DISKS;
import static io.replog.sim.seeds.Hazard.FAILING_STEPS;
import static io.replog.sim.seeds.Hazard.FAULTS;
import static io.replog.sim.seeds.Hazard.FEEDS;
import static io.replog.sim.seeds.Hazard.FORKS;
import static io.replog.sim.seeds.Hazard.INJECTED_FAULTS;
import static io.replog.sim.seeds.Hazard.JOBS;
import static io.replog.sim.seeds.Hazard.KEYED_IMPORTS;
import static io.replog.sim.seeds.Hazard.LAGGING_FILES;
import static io.replog.sim.seeds.Hazard.LASTING_FAULTS;
import static io.replog.sim.seeds.Hazard.LATE_COMPACTION;
import static io.replog.sim.seeds.Hazard.LIFETIMES;
import static io.replog.sim.seeds.Hazard.LOST_DISKS;
import static io.replog.sim.seeds.Hazard.MEMBERS;
import static io.replog.sim.seeds.Hazard.OLD_DAMAGE;
import static io.replog.sim.seeds.Hazard.PRODUCERS;
import static io.replog.sim.seeds.Hazard.ROLLOUTS;
import static io.replog.sim.seeds.Hazard.SHARED_WRITES;
import static io.replog.sim.seeds.Hazard.SICK_MASTERS;
import static io.replog.sim.seeds.Hazard.SICK_SECONDARIES;
import static io.replog.sim.seeds.Hazard.SLOW_CORE;
import static io.replog.sim.seeds.Hazard.STOPS;
import static io.replog.sim.seeds.Hazard.TRIGGERED_FAULTS;
import static io.replog.sim.seeds.Hazard.TRIMS;
import static io.replog.sim.seeds.Hazard.VACANCIES;
import static io.replog.sim.seeds.Hazard.WATCHES;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The profile in which each seed draws its own features and faults, as in the simulators of
 * FoundationDB and TigerBeetle. A new feature or fault joins with one entry in a list here.
 */
public final class Swarm {
  /** Stands for another profile in each seed; see {@link #drawnFor}. */
  public static final Profile PROFILE =
      new Profile("swarm", 3, 4, Set.of(), Duration.ofSeconds(50));

  private static final List<Hazard> FIRST_FEATURES =
      List.of(CUTS, CAPS, FORKS, EXPIRY, PRODUCERS, TRIMS, ERASURES, ARCHIVE);

  /**
   * Half of the seeds draw each of these, after everything else. So a new feature at the end of
   * this list changes only the runs that draw it.
   */
  private static final List<Hazard> LAST_FEATURES =
      List.of(LIFETIMES, WATCHES, KEYED_IMPORTS, SHARED_WRITES, JOBS, COMMITS, FEEDS);

  static final List<Hazard> FEATURES =
      Stream.concat(FIRST_FEATURES.stream(), LAST_FEATURES.stream()).toList();

  static final List<Hazard> MISHAPS =
      List.of(
          FAULTS,
          FAILING_DISKS,
          LOST_DISKS,
          VACANCIES,
          OLD_DAMAGE,
          MEMBERS,
          INJECTED_FAULTS,
          STOPS,
          CLOCKS,
          TRIGGERED_FAULTS,
          ABSENCES,
          ROLLOUTS,
          LAGGING_FILES,
          FAILING_STEPS,
          LATE_COMPACTION,
          ARCHIVE_OUTAGES,
          CHURN,
          LASTING_FAULTS);

  /** Most other faults hold compaction, so they come in waves; see {@link Nemesis#setLull}. */
  static final Set<Hazard> IN_LULLS = Set.of(TRIMS, CLOCKS, LAGGING_FILES, ROLLOUTS);

  private static final Map<Hazard, Hazard> NEEDS =
      Map.of(FAILING_DISKS, FAULTS, VACANCIES, LOST_DISKS, ARCHIVE_OUTAGES, ARCHIVE);

  /** A run with one of these ends early or takes far longer, so fewer seeds draw them. */
  private static final Set<Hazard> RARE = Set.of(CHURN, LASTING_FAULTS);

  /** The variants of a fault, each of which half of its runs have. */
  private static final Map<Hazard, List<Hazard>> VARIANTS =
      Map.of(
          ROLLOUTS, List.of(COMMANDS),
          LASTING_FAULTS, List.of(SICK_SECONDARIES, SICK_MASTERS, SLOW_CORE));

  private record Conflict(Hazard one, Set<Hazard> others, String why) {}

  private static final List<Conflict> CONFLICTS =
      List.of(
          new Conflict(
              CHURN,
              Set.of(LASTING_FAULTS),
              "churn may stop a cluster for good, and then no core can serve"));

  private Swarm() {}

  /** Returns a profile with compaction, and with a random part of the features and faults. */
  public static Profile drawnFor(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    Set<Hazard> hazards = EnumSet.of(Hazard.SWARM, Hazard.STREAMS, Hazard.COMPACTION);
    double featureShare = random.nextDouble(0.4, 0.95);
    FIRST_FEATURES.stream().filter(_ -> random.nextDouble() < featureShare).forEach(hazards::add);
    // a node fetches from the archive what its peers withhold, so most runs do without one
    if (random.nextBoolean()) {
      hazards.remove(ARCHIVE);
    }
    // with many faults at once, hardly any step ends
    double faultShare = random.nextDouble(0.05, 0.35);
    List<Hazard> faults = new ArrayList<>(MISHAPS);
    Collections.shuffle(faults, random);
    for (Hazard fault : faults) {
      Hazard needed = NEEDS.getOrDefault(fault, fault);
      if (random.nextDouble() < (RARE.contains(fault) ? faultShare / 4 : faultShare)
          && hazards.stream().allMatch(drawn -> whyApart(drawn, fault) == null)) {
        hazards.addAll(List.of(fault, needed));
        VARIANTS.getOrDefault(fault, List.of()).stream()
            .filter(_ -> random.nextBoolean())
            .forEach(hazards::add);
      }
    }
    LAST_FEATURES.stream().filter(_ -> !random.nextBoolean()).forEach(hazards::add);
    return new Profile(PROFILE.name(), 3, 4, hazards, PROFILE.length());
  }

  /** Returns why no seed draws both; null if one may. */
  static @Nullable String whyApart(Hazard one, Hazard other) {
    List<Hazard> both =
        List.of(one, NEEDS.getOrDefault(one, one), other, NEEDS.getOrDefault(other, other));
    return CONFLICTS.stream()
        .filter(c -> both.contains(c.one()) && !Collections.disjoint(both, c.others()))
        .map(Conflict::why)
        .findFirst()
        .orElse(null);
  }
}
