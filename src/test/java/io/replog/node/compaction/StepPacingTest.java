package io.replog.node.compaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StepPacingTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "within three times the step, 100, 200, 299, 999, true",
    "after three times the step, 100, 200, 300, 0, false",
    "few appends, 100, 199, 0, 0, false",
    "the log grows fast, 100, 200, 1, 1000, false",
    "after a long step, 60000, 200, 5000, 0, false"
  })
  void aRestFollowsABusyStepAndEndsInTime(
      String what, long stepMs, long entries, long laterMs, long growth, boolean rests) {
    AtomicLong bytes = new AtomicLong(5000);
    StepPacing pacing = new StepPacing(1000, _ -> bytes.get());
    pacing.onRound(0, 10);
    pacing.onStep();
    pacing.isResting(MILLISECONDS.toNanos(stepMs), 10 + entries);
    bytes.addAndGet(growth);

    assertThat(pacing.isResting(MILLISECONDS.toNanos(stepMs + laterMs), 9999))
        .as(what)
        .isEqualTo(rests);
  }
}
