package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProcessLimitsTest {
  @Test
  void warnsOfADiskThatCannotHoldTheDeduplicationWindow() {
    assertThat(ProcessLimits.lackOfDisk(384, 256, 64)).isEmpty();
    assertThat(ProcessLimits.lackOfDisk(0, 256, 64)).isEmpty();
    assertThat(ProcessLimits.lackOfDisk(383, 256, 64))
        .hasValueSatisfying(warning -> assertThat(warning).contains("383 MiB", "384 MiB"));
  }

  @Test
  void aNodeWarnsOfATooSmallHeap() {
    assertThat(ProcessLimits.lackOfMemory(247, 512)).isEmpty();
    assertThat(ProcessLimits.lackOfMemory(247, 256))
        .hasValueSatisfying(text -> assertThat(text).contains("container has 256 MiB"));
    assertThat(ProcessLimits.lackOfMemory(31, 512))
        .hasValueSatisfying(text -> assertThat(text).contains("the heap has 31 MiB"));
  }
}
