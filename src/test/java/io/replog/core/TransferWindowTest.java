package io.replog.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransferWindowTest {
  private static final int BATCH = 256 << 10;

  private final TransferWindow window = new TransferWindow(BATCH, 64 * BATCH);
  private final ArrayDeque<Long> acknowledgements = new ArrayDeque<>();
  private long now;
  private long busyUntil;
  private long sent;

  @ParameterizedTest
  @CsvSource({"2, 1000, 10", "70, 100, 11", "140, 100, 18", "70, 5, 3", "140, 1, 3"})
  void fillsALinkWithFewBatches(int roundTripMillis, int megabits, int mostBatches) {
    assertThat(copy(roundTripMillis, megabits)).isGreaterThan(0.95);
    assertThat(acknowledgements).hasSizeLessThanOrEqualTo(mostBatches);
  }

  @Test
  void endsAtItsLimit() {
    copy(140, 10_000);
    assertThat(acknowledgements).hasSize(64);
  }

  @Test
  void shrinksWhenTheLinkSlowsDown() {
    copy(140, 1000);
    copy(140, 5);
    assertThat(acknowledgements).hasSizeLessThanOrEqualTo(3);
  }

  @Test
  void growsAgainOnALongerRoute() {
    copy(0, 1000);
    assertThat(copy(140, 100)).isGreaterThan(0.9);
  }

  /** Returns the share of the link that 1000 batches take. */
  private double copy(int roundTripMillis, int megabits) {
    long began = now;
    long batchNanos = BATCH * 8000L / megabits;
    for (int i = 0; i < 1000; i++) {
      if (!acknowledgements.isEmpty()) {
        now = acknowledgements.removeFirst();
        window.acknowledged(sent - acknowledgements.size(), now);
      }
      while (window.hasRoom()) {
        window.sent(++sent, BATCH, now);
        busyUntil = Math.max(busyUntil, now) + batchNanos;
        acknowledgements.add(busyUntil + roundTripMillis * 1_000_000L);
      }
    }
    return 1000.0 * batchNanos / (now - began);
  }
}
