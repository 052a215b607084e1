package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.tenant.ConnectionLimit;
import io.replog.http.tenant.Tenant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapWatchTest {
  private static final Tenant CLIENT = new Tenant.Client("web");

  private final ConnectionLimit connections = new ConnectionLimit(2000);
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
    open(open, CLIENT);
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

  @Test
  void connectionsWithoutARequestDoNotShieldThoseOfAToken() {
    open(1000, CLIENT);
    open(1000, Tenant.Unauthenticated.NEW);

    watchOfAFullHeap().check();

    assertThat(connections.ofAuthenticatedClients()).isBetween(400, 500);
  }

  @Test
  void replacedConnectionsRaiseTheTargetOnlyAfterTheHeapHadRoom() {
    HeapWatch watch = watchOfAFullHeap();
    List<Integer> kept = new ArrayList<>();
    for (int used : List.of(700, 700, 700, 100, 700)) {
      open(2000 - connections.open(), CLIENT);
      usedBytes = used;
      watch.check();
      kept.add(connections.open());
    }

    assertThat(kept).containsExactly(1000, 500, 256, 2000, 1000);
  }

  @ParameterizedTest
  @CsvSource({"700", "450"})
  void aCheckThatShedsNothingKeepsTheTargetWhileTheHeapIsShort(long usedBetween) {
    HeapWatch watch = watchOfAFullHeap();
    open(500, CLIENT);
    watch.check();
    usedBytes = usedBetween;
    watch.check();

    usedBytes = 700;
    open(1500, CLIENT);
    watch.check();

    assertThat(connections.open()).isEqualTo(HeapWatch.KEPT_CONNECTIONS);
  }

  private HeapWatch watchOfAFullHeap() {
    usedBytes = 700;
    return new HeapWatch(800, () -> usedBytes, () -> {}, connections, () -> 0);
  }

  private void open(int count, Tenant tenant) {
    for (int i = 0; i < count; i++) {
      var channel = new EmbeddedChannel(DefaultChannelId.newInstance());
      connections.admit(channel);
      connections.assign(channel, tenant);
    }
  }
}
