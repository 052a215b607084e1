package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapSharesTest {
  private static final long MIB = 1 << 20;
  private static final long ALL_POLLS = 100_000L * HeapShares.POLLED_STREAM_BYTES;
  private static final HeapShares CHART = new HeapShares(374 * MIB);

  @ParameterizedTest
  @ValueSource(longs = {187, 256, 374, 378, 512, 1024, 4096, 32_768})
  void theSharesFitTheHeapHoweverFullTheTableAndTheConnectionsAre(long mib) {
    HeapShares shares = new HeapShares(mib * MIB);
    long most = shares.table() + connections(shares, Long.MAX_VALUE, false);
    for (int percent = 0; percent <= 100; percent++) {
      assertThat(shares.total(most * percent / 100)).isLessThanOrEqualTo(shares.heapBytes());
    }
    for (long clients = 0; shares.hasRoomForClients(clients, shares.table()); clients += MIB) {
      assertThat(shares.total(shares.table() + clients)).isLessThanOrEqualTo(shares.heapBytes());
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {64, 128, 374, 378, 4096})
  void eachShareReachesItsLimitByItself(long mib) {
    long heap = mib * MIB;
    HeapShares shares = new HeapShares(heap);
    long someClients = 100L * HeapShares.CONNECTION_BYTES;
    assertThat(shares.table()).isEqualTo(heap / 3);
    assertThat(shares.budget(someClients)).isEqualTo(Math.max(20 * MIB, heap / 4));
    assertThat(shares.readCache(someClients)).isEqualTo(heap / 12);
    assertThat(shares.hasRoomForClients(connections(shares, Long.MAX_VALUE, false), 0)).isTrue();
    assertThat(shares.budget(heap)).as("the longest body, twice").isGreaterThan(16 * MIB);
  }

  @Test
  void theChartHasRoomForAllLimitsAtOnce() {
    long connections = connections(CHART, 1024 * MIB, true);
    assertThat(CHART.total(CHART.table() + connections)).isLessThan(CHART.heapBytes() * 3 / 4);
    assertThat(CHART.total(CHART.table() + connections + ALL_POLLS)).isLessThan(CHART.heapBytes());
  }

  @ParameterizedTest
  @ValueSource(longs = {187, 256, 374, 1024})
  void recentKeysFitTheHeapAndLeaveMostOfItsFreeThird(long mib) {
    HeapShares shares = new HeapShares(mib * MIB);
    for (long used = 0; used <= shares.heapBytes(); used += MIB) {
      long withoutBudget = shares.total(used) - shares.budget(used);
      for (long ofBudget : new long[] {0, shares.budget(used) / 2, shares.budget(used)}) {
        long others = withoutBudget + ofBudget;
        long heap = shares.heapBytes();
        assertThat(others + shares.recentKeys(used, ofBudget))
            .isLessThanOrEqualTo(Math.max(others + heap / 16, heap - heap / 3))
            .isLessThanOrEqualTo(Math.max(others, heap));
      }
    }
  }

  /** {@code RecentKeysTest} shows the bytes of a key. */
  @Test
  void theChartHasRoomForTwoMinutesOfKeys() {
    long bytesOfOneASecond = 76 * 120;
    long someClients = 1000L * HeapShares.CONNECTION_BYTES;
    assertThat(CHART.recentKeys(someClients, 20 * MIB)).isGreaterThan(10_000 * bytesOfOneASecond);
    long most = CHART.table() + connections(CHART, 1024 * MIB, false);
    for (long used = 0; used <= most; used += MIB) {
      assertThat(CHART.recentKeys(used, CHART.budget(used)))
          .isGreaterThan(2500 * bytesOfOneASecond);
    }
  }

  @Test
  void allPollsFitAHeapThatCanHoldThem() {
    long polls = 1000L * HeapShares.CONNECTION_BYTES + ALL_POLLS;
    assertThat(new HeapShares(187 * MIB).hasRoomForClients(polls, 0)).isTrue();
    assertThat(new HeapShares(polls).hasRoomForClients(polls, 0)).isFalse();
  }

  @Test
  void withElevenThousandConnectionsOnlyAFullTableLimitsThePolls() {
    long clients = connections(CHART, Long.MAX_VALUE, false) + ALL_POLLS;
    assertThat(CHART.hasRoomForClients(clients, CHART.table() / 2)).isTrue();
    assertThat(CHART.hasRoomForClients(clients, CHART.table())).isFalse();
  }

  private static long connections(HeapShares shares, long totalBytes, boolean hasTls) {
    return (long) HeapShares.CONNECTION_BYTES
        * HttpLimits.defaultConnections(shares.heapBytes(), totalBytes, 1 << 20, hasTls);
  }
}
