package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultsJsonTest {
  @Test
  void otherFaultsKeepTheDelayOfFsyncs() {
    Faults faults =
        Faults.INITIAL
            .withFsyncDelay(Duration.ofMinutes(10))
            .withDelay(Duration.ZERO)
            .withErrors(1, true)
            .withDrop(1)
            .withPartitionedFrom(Set.of())
            .withDiskFull(true);
    assertThat(faults.json()).contains("\"fsyncDelayMs\":600000");
  }

  @Test
  void nodesOfEarlierReleasesGetNoUnknownMember() {
    assertThat(new Faults(null, null, null, null, null, true).json())
        .isEqualTo("{\"diskFull\":true}");
  }
}
