package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HttpLimitsTest {
  @Test
  void connectionsLeaveRoomForTheFilesOfTheLog() {
    HttpLimits limits = HttpLimits.DEFAULT;
    assertThat(limits.within(2100)).isEqualTo(limits);
    assertThat(limits.within(400).connections()).isEqualTo(300);
    assertThat(limits.within(64).connections()).isEqualTo(10);
  }
}
