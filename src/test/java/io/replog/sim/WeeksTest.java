package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the first seeds of {@link WeeksRun}; {@code -Dweeks.seeds=200} runs more. */
@Tag("slow")
@Tag("simulated")
class WeeksTest {
  @ParameterizedTest
  @ValueSource(strings = {"weeks", "weeks+streams", "weeks+compaction"})
  void everythingEndsInTimeAndNothingEarly(String profile) {
    SimulatorMain.quiet(Level.OFF);
    try {
      for (int seed = 1; seed <= Integer.getInteger("weeks.seeds", 1); seed++) {
        assertThat(Simulation.run(seed, Profile.named(profile), PlantedPortBug.NONE).violation())
            .as("seed %d", seed)
            .isNull();
      }
    } finally {
      SimulatorMain.quiet(Level.INFO);
    }
  }
}
