package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FsyncPaceTest {
  private final FsyncPace pace = new FsyncPace();

  @ParameterizedTest
  @CsvSource({
    "7, 100, 0, 0", // few writers
    "8, 100, 0, 200",
    "8, 100, 150, 50",
    "8, 100, 200, 0",
    "64, 400, 0, 600", // at most a millisecond between two beginnings
    "64, 1000, 0, 0", // a slow disk
    "64, 500000, 0, 0"
  })
  void onlyABusyLogOnAFastDiskPauses(long entries, long tookMicros, long idleMicros, long micros) {
    for (long began : new long[] {0, -5_000_000_000L, Long.MAX_VALUE}) {
      pace.synced(entries, began, tookMicros * 1000);

      assertThat(pace.pauseNanos(began + (tookMicros + idleMicros) * 1000))
          .isEqualTo(micros * 1000);
    }
  }

  @Test
  void theFirstFsyncDoesNotWaitWhateverTheClockShows() {
    assertThat(pace.pauseNanos(-5_000_000_000L)).isZero();
  }
}
