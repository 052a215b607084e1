package io.replog.sim.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Violation;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Clusters keep all safety properties under random faults; {@link SimulatorMain} runs more seeds.
 */
class SimulatorTest {
  private static final int TRACE_LINES = 200;

  @BeforeAll
  static void quiet() {
    SimulatorMain.quiet(Level.OFF);
  }

  @AfterAll
  static void loud() {
    SimulatorMain.quiet(Level.INFO);
  }

  @Test
  void keepsEveryPropertyInOneRunWithAllFaults() {
    runWithoutViolation(1, Profile.named("everything+streams"));
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#ALL")
  void keepsEveryPropertyUnderTheFirstSeed(Profile profile) {
    runWithoutViolation(1, profile);
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#ALL")
  void keepsEveryPropertyUnderTheSecondSeed(Profile profile) {
    runWithoutViolation(2, profile);
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#WITH_COMPACTION")
  void keepsEveryPropertyDuringCompactionUnderTheFirstSeed(Profile profile) {
    Simulation.Outcome outcome = runWithoutViolation(1, profile);
    if (profile.isCalm()) {
      assertThat(outcome.streams().get("step")).isGreaterThan(3);
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @CsvSource({
    "calm,20",
    "single,150",
    "masters,200",
    "disks,100",
    "lost,100",
    "members,100",
    "injected,100",
    "everything,150",
    "trims,150",
    "clocks,60",
    "churn,40",
    "triggered,200",
    "vacancies,100",
    "outages,40",
    "small-disks,30",
    "liars,40"
  })
  void keepsEveryPropertyUnderEverySeed(String name, int seeds) {
    Profile plain = Profile.named(name);
    for (int run = 0; run < seeds; run++) {
      boolean addsStreams = run % 2 == 1 && !Profile.MISHAPS.contains(plain);
      runWithoutViolation(1000 + run, addsStreams ? plain.withStreams() : plain);
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#WITH_COMPACTION")
  void keepsEveryPropertyDuringCompaction(Profile profile) {
    for (long seed = 2; seed <= 11; seed++) {
      runWithoutViolation(seed, profile);
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#WITH_ABSENCES")
  void keepsEveryPropertyWhileSecondariesAreLeftBehind(Profile profile) {
    for (long seed = 1; seed <= 3; seed++) {
      runWithoutViolation(seed, profile);
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#STANDBYS")
  void keepsEveryPropertyWithUpToEightStandbys(Profile profile) {
    for (long seed = 1; seed <= 10; seed++) {
      runWithoutViolation(seed, profile);
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void repairsDamageInSegmentsThatAStartHasSkipped() {
    Set<String> met = new TreeSet<>();
    for (Profile profile : Profile.WITH_OLD_DAMAGE) {
      for (long seed = 1; seed <= 5; seed++) {
        met.addAll(runWithoutViolation(seed, profile).streams().keySet());
      }
    }
    assertThat(met)
        .contains("skipped damage", "empty master", "stop for damage", "failed start")
        .contains("repair at a start", "fetch by a running master", "fetch by a running secondary")
        .contains("bad sector in a running node", "start after a bad sector")
        .contains("bad sector above the mark", "unreadable state", "repair that costs the vote");
  }

  /** Each of these seeds has once revealed a bug of the nodes or of the checks. */
  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @CsvSource({
    "outages,1026",
    "masters,117",
    "masters,910",
    "masters,1089",
    "masters,1318",
    "triggered,180",
    "single,513",
    "single,691",
    "single,699",
    "single,859",
    "injected,245",
    "everything,31",
    "everything,1100",
    "outages,1025",
    "everything+streams,1111",
    "repairs+compaction,45",
    "repairs+compaction,56",
    "churn+compaction,142",
    "triggered+compaction,60",
    "absences+compaction,102",
    "absences+compaction,194",
    "old-damage+faults+compaction,166",
    "rollouts+absences+compaction,113",
  })
  void keepsEveryPropertyUnderFormerlyFailingSeeds(String profile, long seed) {
    runWithoutViolation(seed, Profile.named(profile));
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void hasOneHistoryForOneSeed() {
    for (long seed = 3; seed <= 4; seed++) {
      for (Profile profile : Profile.ALL) {
        Simulation.Outcome once = runWithoutViolation(seed, profile);
        Simulation.Outcome again = runWithoutViolation(seed, profile);
        assertThat(again.historyHash()).isEqualTo(once.historyHash());
        assertThat(again.events()).isEqualTo(once.events());
      }
    }
  }

  /** Checks that the checks of streams have something to check, also on trimmed logs. */
  @Tag("slow")
  @Tag("simulated")
  @Test
  void clientsOfStreamsMeetEveryKindOfAnswer() {
    Set<String> met = new TreeSet<>();
    for (long seed = 1; seed <= 30; seed++) {
      runWithoutViolation(seed, Profile.named("trims+streams"))
          .streams()
          .forEach((what, count) -> met.add(count > 0 ? what : ""));
    }
    assertThat(met)
        .contains("Created new", "Created old", "Appended new", "Appended old", "Deleted", "fork")
        .contains("NotFound", "Gone", "Closed", "Conflict", "WrongContentType", "Invalid")
        .contains("StaleEpoch", "StaleSeq", "ProducerGap", "SourceNotFound", "Refused", "Unknown")
        .contains("expiry", "confirmed lookup", "page of a trimmed log", "refused page")
        .contains("confirmed on MASTER", "confirmed on STANDBY", "confirmed on SECONDARY", "doubt")
        .contains("WrongOffset", "ReaderStored", "table file");
  }

  private static Simulation.Outcome runWithoutViolation(long seed, Profile profile) {
    Simulation.Outcome outcome = Simulation.run(seed, profile, PlantedPortBug.NONE);
    Violation violation = outcome.violation();
    if (violation != null) {
      Simulation.traced(seed, profile, PlantedPortBug.NONE, TRACE_LINES)
          .trace()
          .forEach(System.out::println);
      fail("seed=%d profile=%s".formatted(seed, profile.name()), violation);
    }
    return outcome;
  }
}
