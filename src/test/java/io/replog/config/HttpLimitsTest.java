package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HttpLimitsTest {
  @Test
  void theDefaultsFollowTheMemoryTlsAndTheFileLimit() {
    long heap = 374L << 20; // what the JVM reports for 384 MiB
    assertThat(HttpLimits.defaultConnections(heap, 8L << 30, 1 << 20, false)).isEqualTo(11_000);
    assertThat(HttpLimits.defaultConnections(heap, 8L << 30, 1 << 20, true)).isEqualTo(5000);
    assertThat(HttpLimits.defaultConnections(heap, 8L << 30, 4096, false)).isEqualTo(3996);
    assertThat(HttpLimits.defaultConnections(64 << 20, 8L << 30, 1 << 20, false)).isEqualTo(2000);
    assertThat(HttpLimits.defaultConnections(heap, 1 << 30, 1 << 20, false)).isEqualTo(7000);
    assertThat(HttpLimits.defaultConnections(heap, 1 << 30, 1 << 20, true)).isEqualTo(4000);
    assertThat(HttpLimits.defaultStreams(11_000)).isEqualTo(10_000);
    assertThat(HttpLimits.defaultStreams(300)).isEqualTo(1000);
  }

  @Test
  void connectionsLeaveRoomForTheFilesOfTheLog() {
    HttpLimits limits = HttpLimits.DEFAULT;
    assertThat(limits.within(2100)).isEqualTo(limits);
    assertThat(limits.within(400).connections()).isEqualTo(300);
    assertThat(limits.within(64).connections()).isEqualTo(10);
  }
}
