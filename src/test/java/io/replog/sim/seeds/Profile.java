package io.replog.sim.seeds;

import static io.replog.sim.seeds.Hazard.ABSENCES;
import static io.replog.sim.seeds.Hazard.CHURN;
import static io.replog.sim.seeds.Hazard.CLOCKS;
import static io.replog.sim.seeds.Hazard.FAILING_DISKS;
import static io.replog.sim.seeds.Hazard.FAULTS;
import static io.replog.sim.seeds.Hazard.INJECTED_FAULTS;
import static io.replog.sim.seeds.Hazard.LOST_DISKS;
import static io.replog.sim.seeds.Hazard.LYING_NODES;
import static io.replog.sim.seeds.Hazard.MEMBERS;
import static io.replog.sim.seeds.Hazard.STOPS;
import static io.replog.sim.seeds.Hazard.TRIGGERED_FAULTS;
import static io.replog.sim.seeds.Hazard.TRIMS;

import io.replog.sim.health.LivenessPhase;
import io.replog.sim.membership.OperatorRun;
import io.replog.sim.storage.OldDamage;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A kind of run.
 *
 * @param masters maximum number of master-capable nodes
 * @param secondaries maximum number of secondaries
 * @param length how long faults occur
 */
public record Profile(
    String name, int masters, int secondaries, Set<Hazard> hazards, Duration length) {
  private static final Duration LENGTH = Duration.ofSeconds(15);

  /** The hazards get a fixed order, because the trace shows them. */
  public Profile {
    hazards = hazards.isEmpty() ? Set.of() : EnumSet.copyOf(hazards);
  }

  static final List<Profile> WITHOUT_STREAMS =
      List.of(
          new Profile("calm", 3, 2, Set.of(), LENGTH),
          new Profile("single", 1, 3, Set.of(FAULTS), LENGTH),
          new Profile("masters", 3, 4, Set.of(FAULTS), LENGTH),
          new Profile("disks", 3, 4, Set.of(FAULTS, FAILING_DISKS), LENGTH),
          new Profile("lost", 3, 4, Set.of(FAULTS, LOST_DISKS), Duration.ofSeconds(25)),
          new Profile("members", 3, 4, Set.of(FAULTS, MEMBERS, STOPS), Duration.ofSeconds(25)),
          new Profile("injected", 3, 4, Set.of(FAULTS, INJECTED_FAULTS, STOPS), LENGTH),
          new Profile(
              "everything",
              3,
              4,
              Set.of(FAULTS, FAILING_DISKS, LOST_DISKS, MEMBERS, INJECTED_FAULTS, STOPS),
              Duration.ofSeconds(25)),
          new Profile(
              "trims", 3, 4, Set.of(FAULTS, LOST_DISKS, STOPS, TRIMS), Duration.ofSeconds(25)),
          new Profile("clocks", 3, 3, Set.of(FAULTS, CLOCKS), Duration.ofSeconds(40)),
          new Profile("churn", 2, 3, Set.of(CHURN), Duration.ofSeconds(60)),
          new Profile("triggered", 3, 4, Set.of(FAULTS, TRIGGERED_FAULTS), Duration.ofSeconds(20)),
          new Profile(
              "vacancies",
              3,
              4,
              Set.of(FAULTS, LOST_DISKS, Hazard.VACANCIES),
              Duration.ofSeconds(30)),
          new Profile("liars", 3, 5, Set.of(FAULTS, LYING_NODES), LENGTH));

  static final List<Profile> MISHAPS =
      List.of(
          new Profile("outages", 2, 3, Set.of(Hazard.OUTAGES), LENGTH),
          new Profile("small-disks", 2, 4, Set.of(Hazard.SMALL_DISKS), LENGTH));

  /**
   * A step needs every secondary, so most steps meet their faults in the first two profiles. The
   * {@link Swarm} combines compaction with the faults of the profiles that are missing here.
   */
  public static final List<Profile> WITH_COMPACTION =
      Stream.concat(
              Stream.of(
                  new Profile("handovers", 3, 3, Set.of(MEMBERS, STOPS), LENGTH),
                  new Profile("repairs", 3, 3, Set.of(LOST_DISKS, TRIMS), LENGTH)),
              WITHOUT_STREAMS.stream()
                  .filter(
                      plain ->
                          Set.of("calm", "single", "churn", "triggered").contains(plain.name())))
          .map(Profile::withCompaction)
          .toList();

  /** The master leaves secondaries behind within seconds. In all other profiles it never does. */
  public static final List<Profile> WITH_ABSENCES =
      Stream.of(
              new Profile(
                  "absences", 3, 4, Set.of(ABSENCES, TRIMS, MEMBERS), Duration.ofSeconds(25)),
              new Profile(
                  "absences+faults",
                  3,
                  4,
                  Set.of(ABSENCES, TRIMS, FAULTS, FAILING_DISKS, LOST_DISKS, STOPS),
                  Duration.ofSeconds(25)))
          .flatMap(plain -> Stream.of(plain.withStreams(), plain.withCompaction()))
          .toList();

  /** The masters stay without most kept files, while steps, removals and erasures go on. */
  public static final List<Profile> ROLLOUTS =
      Stream.of(
              rollouts("rollouts", Hazard.COMMANDS),
              rollouts("rollouts+absences", ABSENCES, TRIMS),
              rollouts("rollouts+faults", FAULTS, STOPS))
          .map(Profile::withCompaction)
          .toList();

  /** Only in these profiles do starts skip segments, and nodes repair them ({@link OldDamage}). */
  public static final List<Profile> WITH_OLD_DAMAGE =
      Stream.of(
              new Profile("old-damage", 3, 3, Set.of(Hazard.OLD_DAMAGE), LENGTH),
              new Profile(
                  "old-damage+faults",
                  3,
                  4,
                  Set.of(Hazard.OLD_DAMAGE, FAULTS, STOPS, TRIMS),
                  Duration.ofSeconds(25)))
          .flatMap(plain -> Stream.of(plain, plain.withStreams(), plain.withCompaction()))
          .toList();

  /** Only a core is healed after the random faults, and it must serve ({@link LivenessPhase}). */
  public static final List<Profile> LIVENESS =
      Stream.of(
              liveness("silent-nodes"),
              liveness("sick-secondaries", Hazard.SICK_SECONDARIES),
              liveness("sick-masters", Hazard.SICK_MASTERS),
              liveness("slow-core", Hazard.SLOW_CORE),
              liveness(
                  "sick-nodes", Hazard.SICK_SECONDARIES, Hazard.SICK_MASTERS, Hazard.SLOW_CORE))
          .flatMap(plain -> Stream.of(plain.withStreams(), plain.withCompaction()))
          .toList();

  /** Up to eight standbys, which choose their sources and compete in each takeover. */
  static final List<Profile> STANDBYS =
      Stream.of(new Profile("standbys", 9, 4, Set.of(FAULTS, MEMBERS, STOPS, TRIMS), LENGTH))
          .flatMap(plain -> Stream.of(plain, plain.withStreams()))
          .toList();

  /** An operator scales, stops and starts the nodes ({@link OperatorRun}). */
  static final List<Profile> OPERATORS =
      Stream.of(new Profile("operator", 2, 4, Set.of(Hazard.OPERATOR), Duration.ofSeconds(40)))
          .flatMap(plain -> Stream.of(plain, plain.withCompaction()))
          .toList();

  /** Has the watchers of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile WATCHES =
      new Profile(
          "watches",
          3,
          3,
          Set.of(FAULTS, STOPS, Hazard.TRIMS, Hazard.ABSENCES, Hazard.STREAMS, Hazard.WATCHES),
          Duration.ofSeconds(40));

  /** Has the imports of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile IMPORTS =
      new Profile(
          "imports", 3, 3, Set.of(FAULTS, STOPS, Hazard.KEYED_IMPORTS), Duration.ofSeconds(40));

  /** Has the shared writes of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile SHARED =
      new Profile(
          "shared",
          3,
          3,
          Set.of(FAULTS, Hazard.FAILING_DISKS, STOPS, Hazard.STREAMS, Hazard.SHARED_WRITES),
          LENGTH);

  /** Has the jobs of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile JOBS =
      new Profile("jobs", 3, 3, Set.of(FAULTS, STOPS, Hazard.JOBS), Duration.ofSeconds(40));

  /** Has no takeover, each of which would lengthen the TTLs. */
  static final Profile CALM_JOBS =
      new Profile("calm-jobs", 1, 2, Set.of(Hazard.JOBS), Duration.ofSeconds(40));

  /** Has the commits of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile COMMITS =
      new Profile(
          "commits", 3, 3, Set.of(FAULTS, Hazard.FAILING_DISKS, STOPS, Hazard.COMMITS), LENGTH);

  /** Has the consumers of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile FEEDS =
      new Profile(
          "feeds",
          3,
          3,
          Set.of(
              FAULTS,
              STOPS,
              Hazard.TRIMS,
              Hazard.CLOCKS,
              Hazard.STREAMS,
              Hazard.COMMITS,
              Hazard.FEEDS),
          Duration.ofSeconds(40));

  /** Has the lifetimes of the {@link Swarm} without compaction, so its runs are far shorter. */
  static final Profile LIFETIMES =
      new Profile(
          "lifetimes", 3, 3, Set.of(FAULTS, STOPS, Hazard.LIFETIMES), Duration.ofSeconds(40));

  private static final Profile WEEKS =
      new Profile("weeks", 2, 2, Set.of(Hazard.WEEKS), Duration.ofDays(14));
  private static final Profile IDLE =
      new Profile("idle", 2, 2, Set.of(Hazard.IDLE), Duration.ofHours(60));

  /** Ages must end in time and never early, and timestamps must follow the wall clock. */
  public static final List<Profile> TIME =
      List.of(
          WEEKS,
          WEEKS.withStreams(),
          WEEKS.withCompaction(),
          IDLE.withStreams(),
          IDLE.withCompaction(),
          new Profile("jumps", 2, 3, Set.of(Hazard.JUMPS), LENGTH));

  public static final List<Profile> ALL =
      Stream.concat(
              WITHOUT_STREAMS.stream().flatMap(plain -> Stream.of(plain, plain.withStreams())),
              MISHAPS.stream())
          .toList();

  public static Profile named(String name) {
    return known()
        .filter(profile -> profile.name().equals(name))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("no profile " + name + "; there are " + names()));
  }

  public static List<String> names() {
    return Stream.concat(known().map(Profile::name), OwnRuns.BY_NAME.keySet().stream())
        .sorted()
        .toList();
  }

  private static Stream<Profile> known() {
    return Stream.of(
            List.of(
                Swarm.PROFILE,
                LIFETIMES,
                WATCHES,
                IMPORTS,
                SHARED,
                JOBS,
                CALM_JOBS,
                COMMITS,
                FEEDS),
            ALL,
            WITH_COMPACTION,
            WITH_ABSENCES,
            ROLLOUTS,
            WITH_OLD_DAMAGE,
            LIVENESS,
            STANDBYS,
            OPERATORS,
            TIME)
        .flatMap(List::stream);
  }

  private static Profile liveness(String name, Hazard... lasting) {
    Set<Hazard> hazards = EnumSet.of(Hazard.LASTING_FAULTS, FAULTS, MEMBERS, STOPS, TRIMS);
    hazards.addAll(List.of(lasting));
    return new Profile(name, 3, 4, hazards, Duration.ofSeconds(10));
  }

  private static Profile rollouts(String name, Hazard... others) {
    return new Profile(name, 3, 4, EnumSet.of(Hazard.ROLLOUTS, others), Duration.ofSeconds(25));
  }

  /** Returns this profile with clients of named streams. */
  Profile withStreams() {
    Set<Hazard> more = EnumSet.of(Hazard.STREAMS);
    more.addAll(hazards);
    return new Profile(name + "+streams", masters, secondaries, more, length);
  }

  private Profile withCompaction() {
    Set<Hazard> more = EnumSet.of(Hazard.STREAMS, Hazard.COMPACTION);
    more.addAll(hazards);
    return new Profile(name + "+compaction", masters, secondaries, more, length);
  }

  /** Returns true if nothing goes wrong in this profile. */
  boolean isCalm() {
    return Set.of(Hazard.STREAMS, Hazard.COMPACTION).containsAll(hazards);
  }

  public boolean has(Hazard hazard) {
    return hazards.contains(hazard);
  }
}
