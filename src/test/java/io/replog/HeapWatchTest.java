package io.replog;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.tenant.ConnectionLimit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapWatchTest {
  private long usedBytes;
  private int collections;

  @ParameterizedTest
  @CsvSource({
    "1000, 499, 499, 0, 1000", // enough room
    "1000, 500, 400, 1, 1000", // garbage
    "1000, 500, 401, 1, 500",
    "300, 700, 700, 1, 256",
    "256, 700, 700, 0, 256" // a small heap, and not the connections, is the reason
  })
  void onlyLiveObjectsAndManyConnectionsCauseShedding(
      int open, long used, long live, int expectedCollections, int expectedOpen) {
    ConnectionLimit connections = new ConnectionLimit(2000);
    for (int i = 0; i < open; i++) {
      connections.admit(new EmbeddedChannel(DefaultChannelId.newInstance()));
    }
    usedBytes = used;
    Runnable collect =
        () -> {
          collections++;
          usedBytes = live;
        };

    var watch = new HeapWatch(800, () -> usedBytes, collect, connections, () -> 100L * collections);
    watch.check();
    watch.check(); // rests after a collection

    assertThat(collections).isEqualTo(expectedCollections);
    assertThat(connections.open()).isEqualTo(expectedOpen);
  }
}
