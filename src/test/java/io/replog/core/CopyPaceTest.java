package io.replog.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CopyPaceTest {
  private static final int MIN = 500_000;
  private static final int MAX = 4_000_000;

  private final CopyPace pace = new CopyPace();
  private long nowNanos = -5_000_000_000L;

  @Test
  void theSizeFollowsTheSpeedOfTheCopy() {
    assertThat(size()).isEqualTo(MIN);
    assertThat(sizeAfterCopyingAt(1_000_000)).isEqualTo(MIN);
    assertThat(sizeAfterCopyingAt(200_000_000)).isEqualTo(MAX);
    assertThat(sizeAfterCopyingAt(10_000_000)).isEqualTo(1_000_000);
    assertThat(sizeAfterCopyingAt(1_000_000)).isEqualTo(MIN);
  }

  @Test
  void aCopyAfterAPauseBeginsSmall() {
    assertThat(sizeAfterCopyingAt(200_000_000)).isEqualTo(MAX);
    nowNanos += 60_000_000_000L;

    assertThat(size()).isEqualTo(MIN);
  }

  private int sizeAfterCopyingAt(long bytesPerSecond) {
    for (int i = 0; i < 100; i++) {
      int bytes = size();
      nowNanos += bytes * 1_000_000_000L / bytesPerSecond;
      pace.onCopied(bytes);
    }
    return size();
  }

  private int size() {
    return pace.bytes(MIN, MAX, nowNanos);
  }
}
