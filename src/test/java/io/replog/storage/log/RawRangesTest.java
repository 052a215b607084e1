package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.LogStart;
import io.replog.storage.log.RawRanges.Range;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RawRangesTest {
  private final RawRanges ranges = new RawRanges(view(0, 0));

  @Test
  void rangesMergeAndATruncationCutsThem() {
    Random random = new Random(1);
    BitSet raw = new BitSet();
    for (int generation = 0; generation < 200; generation++) {
      for (int i = 0; i < 5; i++) {
        int first = 1 + random.nextInt(90);
        int last = first + random.nextInt(8);
        ranges.note(new Range(first, last, null), generation);
        raw.set(first, last + 1);
      }
      int kept = random.nextInt(100);
      ranges.onTruncation(view(generation + 1, kept));
      raw.clear(kept + 1, 200);
      ranges.note(
          new Range(1, 99, null), generation); // of a reader that the truncation has overtaken
      for (int at = 1; at < 100; at++) {
        Range whole = new Range(raw.previousClearBit(at) + 1, raw.nextClearBit(at) - 1, null);
        assertThat(ranges.at(at)).isEqualTo(raw.get(at) ? whole : null);
      }
    }
  }

  @Test
  void atItsLimitItKeepsTheLongRangesAndTheNewestOne() {
    ranges.note(new Range(1, 100, null), 0);
    long end = 102 + 6L * RawRanges.MAX_RANGES;
    for (long at = 102; at <= end; at += 2) {
      ranges.note(new Range(at, at, null), 0);
      assertThat(ranges.at(at)).isNotNull();
    }
    assertThat(ranges.at(50)).isNotNull();
    assertThat(LongStream.rangeClosed(101, end).filter(at -> ranges.at(at) != null).count())
        .isLessThan(RawRanges.MAX_RANGES);
  }

  private static LogView view(long generation, long last) {
    return new LogView(generation, LogStart.ORIGIN, List.of(), null, 0, last, null, 0, 0);
  }
}
