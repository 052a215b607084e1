package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Retention and compaction go on without an absent secondary. */
class AbsenceTest {
  static IntStream variants() {
    return IntStream.range(0, AbsenceRun.VARIANTS);
  }

  @ParameterizedTest
  @MethodSource("variants")
  @Tag("slow")
  @Tag("simulated")
  void theDisksStayBoundedAndTheReturningNodeRestoresTheMajority(int variant) {
    assertThat(new AbsenceRun(variant).run()).isNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  @Tag("slow")
  @Tag("simulated")
  void anErasureWaitsForTheDiskThatIsLeftBehind(int seed) {
    ForgettingRun run = ForgettingRun.withAbsences(seed);

    assertThat(run.run()).isNull();
    assertThat(run.met()).contains("left behind");
  }
}
