package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random runs whose masters lack kept files. {@code -Drollouts.seeds=200} runs more seeds. */
@Tag("slow")
@Tag("simulated")
class RolloutRunsTest {
  private static final int SEEDS = Integer.getInteger("rollouts.seeds", 10);

  @Test
  void mastersWithoutFilesKeepEveryProperty() {
    SimulatorMain.quiet(Level.OFF);
    Set<String> met = new TreeSet<>();
    for (Profile profile : Profile.ROLLOUTS) {
      for (long seed = 1; seed <= SEEDS; seed++) {
        Simulation.Outcome outcome = Simulation.run(seed, profile, PlantedPortBug.NONE);
        assertThat(outcome.violation()).as("seed=%d profile=%s", seed, profile.name()).isNull();
        met.addAll(outcome.streams().keySet());
      }
    }
    assertThat(met)
        .contains("ready without files", "keep without files", "rewrite without files")
        .contains("removal without files", "last reads without files");
  }

  @Test
  void anErasureThatBeginsWithoutFilesLeavesNothing() {
    Set<String> met = new TreeSet<>();
    for (long seed = 1; seed <= SEEDS; seed++) {
      ForgettingRun run = ForgettingRun.withRollouts(seed);
      assertThat(run.run()).as("seed=%d", seed).isNull();
      met.addAll(run.met());
    }
    assertThat(met).contains("master without files", "erased");
  }
}
