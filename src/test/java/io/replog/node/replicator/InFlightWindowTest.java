package io.replog.node.replicator;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InFlightWindowTest {
  private static final int MAX_BYTES = 16 << 20;

  @Test
  void smallMessagesFillTheWindowUntilTheSecondaryHasReceivedThem() {
    InFlightWindow window = new InFlightWindow(256 << 10, MAX_BYTES);
    long sent = 0;
    while (window.hasRoom(false)) {
      window.sent(++sent, 100, 0);
    }
    assertThat(sent).isEqualTo(8192);

    window.acknowledged(sent, 0, 0); // an injected delay holds the entries
    assertThat(window.hasRoom(false)).isTrue();
  }
}
