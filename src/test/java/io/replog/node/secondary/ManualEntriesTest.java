package io.replog.node.secondary;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ManualEntriesTest {
  @Test
  void entriesBeyondTheMemoryLimitAreDropped() {
    ManualEntries entries = new ManualEntries();
    byte[] message = new byte[64 << 10];
    for (int i = 1; i <= 20; i++) {
      entries.put(i, message);
    }
    assertThat(entries.lastSequence()).isEqualTo(16);
    entries.clear();
    entries.put(1, message);
    assertThat(entries.lastSequence()).isEqualTo(1);
  }
}
