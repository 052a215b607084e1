package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class FaultsJsonTest {
  @Test
  void theDelayOfFsyncsIsSentInMilliseconds() {
    assertThat(Faults.INITIAL.withFsyncDelay(Duration.ofMinutes(10)).json())
        .contains("\"fsyncDelayMs\":600000");
  }

  @Test
  void aFaultWithoutAValueIsLeftOut() {
    assertThat(Faults.INITIAL.withDiskFull(true).json()).isEqualTo("{\"diskFull\":true}");
  }
}
