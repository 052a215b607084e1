package io.replog.node.replicator;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InFlightWindowTest {
  private static final int MAX_BYTES = 16 << 20;

  @Test
  void smallMessagesFillTheWindowUntilTheSecondaryHasReceivedThem() {
    InFlightWindow window = new InFlightWindow();
    long sent = 0;
    while (window.hasRoom(MAX_BYTES, false, 0)) {
      window.sent(++sent, 100);
    }
    assertThat(sent).isEqualTo(8192);

    window.acknowledged(sent, 0); // an injected delay holds the entries
    assertThat(window.hasRoom(MAX_BYTES, false, 0)).isTrue();
  }

  @Test
  void aCatchUpGetsALargerWindowOnlyWhileItIsQuick() {
    assertThat(catchUpWindow(5_000_000)).isEqualTo(4 << 20);
    assertThat(catchUpWindow(800_000_000)).isEqualTo(512 << 10);
  }

  private static long catchUpWindow(long roundTripNanos) {
    InFlightWindow window = new InFlightWindow();
    long sent = 0;
    for (int round = 0; round < 50; round++) {
      window.acknowledged(sent, sent);
      while (window.hasRoom(MAX_BYTES, true, round * roundTripNanos)) {
        window.sent(++sent, 256 << 10);
      }
    }
    return window.bytes();
  }
}
