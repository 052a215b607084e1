package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class FaultsJsonTest {
  @Test
  void theDelayOfFsyncsIsSentInMilliseconds() {
    assertThat(Faults.INITIAL.json(Duration.ofMinutes(10))).contains("\"fsyncDelayMs\":600000");
  }

  @Test
  void nodesOfEarlierReleasesGetNoUnknownMember() {
    assertThat(new Faults(null, null, null, null, null, true).json(Duration.ZERO))
        .isEqualTo("{\"diskFull\":true}");
  }
}
