package io.replog.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ElapsedTimeTest {
  private final List<FrameHeader> log = new ArrayList<>();

  private final Map<Long, EpochClock> clocks = new HashMap<>();
  private final ElapsedTime.Gaps gaps =
      (epoch, timestamp, later) ->
          clocks.containsKey(epoch) ? clocks.get(epoch).millisAfter(timestamp, later) : 0;

  private void entry(long epoch, long timestamp) {
    long sequence = log.size() + 1L;
    log.add(
        new FrameHeader(50, epoch, sequence, sequence, timestamp, LogStart.ORIGIN.hashBefore()));
  }

  private long lastOlderThan(long millis) {
    return ElapsedTime.lastOlderThan(
        millis, 1, log.size(), sequence -> log.get((int) sequence - 1), gaps);
  }

  @Test
  void countsTimeWithinAnEpochButNotBetweenEpochs() {
    ElapsedTime elapsed = new ElapsedTime(gaps);
    assertThat(elapsed.upTo(1, 5000)).isZero();
    assertThat(elapsed.upTo(1, 5300)).isEqualTo(300);
    // the clock of the second master is far ahead, that of the third one is correct again
    assertThat(elapsed.upTo(2, 9_000_000)).isEqualTo(300);
    assertThat(elapsed.upTo(2, 9_000_050)).isEqualTo(350);
    assertThat(elapsed.upTo(3, 6000)).isEqualTo(350);
  }

  @Test
  void countsTheTimeThatAMasterHasLedAfterTheLastEntryInBothDirections() {
    clocks.put(1L, new EpochClock(1, 7000, 2));
    ElapsedTime elapsed = new ElapsedTime(gaps);
    assertThat(elapsed.upTo(1, 5000)).isZero();
    assertThat(elapsed.upTo(3, 9_000_000)).isEqualTo(2000);
    assertThat(elapsed.upTo(1, 5000)).isZero();
  }

  @Test
  void aReadingCountsOnlyBeforeTheEntriesThatItsQuorumPrecedes() {
    EpochClock reading = new EpochClock(1, 7000, 3);
    assertThat(reading.millisAfter(5000, 3)).isEqualTo(2000);
    assertThat(reading.millisAfter(8000, 3)).as("the epoch went on").isZero();
    assertThat(reading.millisAfter(5000, 2)).as("an entry from before the reading").isZero();
    assertThat(reading.millisAfter(5000, Era.EPOCHS + 4)).as("a forced configuration").isZero();
  }

  @Test
  void findsOlderEntriesWithinOneEpoch() {
    entry(1, 1000);
    entry(1, 2000);
    entry(1, 3000);
    assertThat(lastOlderThan(2000)).isZero();
    assertThat(lastOlderThan(1999)).isEqualTo(1);
    assertThat(lastOlderThan(999)).isEqualTo(2);
    assertThat(lastOlderThan(0)).isEqualTo(2);
  }

  @Test
  void searchAgreesWithTheElapsedTimeOverManyEpochs() {
    SplittableRandom random = new SplittableRandom(3);
    for (int run = 0; run < 200; run++) {
      log.clear();
      clocks.clear();
      ElapsedTime elapsed = new ElapsedTime(gaps);
      List<Long> times = new ArrayList<>();
      long epoch = 1;
      long timestamp = 1000;
      for (int i = 0; i < 60; i++) {
        if (random.nextInt(6) == 0) {
          clocks.put(epoch, new EpochClock(epoch, timestamp + random.nextLong(-100, 100), epoch));
          epoch += 1 + random.nextInt(3);
          timestamp = random.nextLong(100_000);
        }
        timestamp += random.nextLong(50);
        entry(epoch, timestamp);
        times.add(elapsed.upTo(epoch, timestamp));
      }
      assertThat(ElapsedTime.between(1, log.size(), at -> log.get((int) at - 1), gaps))
          .isEqualTo(times.getLast() - times.getFirst());
      for (long millis = 0; millis < 1200; millis += 13) {
        long expected = 0;
        while (times.getLast() - times.get((int) expected) > millis) {
          expected++;
        }
        assertThat(lastOlderThan(millis)).isEqualTo(expected);
      }
    }
  }
}
