package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.storage.log.FsyncTimes.LongFsyncs;
import org.junit.jupiter.api.Test;

class FsyncTimesTest {
  private static final long MILLISECOND = 1_000_000;

  private long millis;
  private final FsyncTimes times = new FsyncTimes(() -> millis * MILLISECOND);

  @Test
  void longFsyncsCountWithTheirPartOfTheWindow() {
    round(4000, 1);
    round(1, 998);
    times.setRunning(true);
    millis += 6000;

    assertThat(times.read().longFsyncs()).isEqualTo(new LongFsyncs(3, 3000 + 998 + 6000, 998, 0));
    assertThat(times.takeLongestMillis()).isEqualTo(4000);
    assertThat(times.takeLongestMillis()).isZero();

    millis += 4000;
    assertThat(times.read().longFsyncs()).isEqualTo(LongFsyncs.NONE);
  }

  @Test
  void oneStallOfTwoThreadsCountsOnce() {
    round(4000, 1);
    times.add(3000 * MILLISECOND);

    assertThat(times.read().longFsyncs()).isEqualTo(new LongFsyncs(1, 4000, 4000, 1));
  }

  private void round(long logMillis, long markMillis) {
    times.setRunning(true);
    millis += logMillis;
    times.onComplete();
    millis += markMillis;
    times.setRunning(false);
  }
}
