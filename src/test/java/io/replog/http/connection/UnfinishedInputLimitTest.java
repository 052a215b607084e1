package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class UnfinishedInputLimitTest {
  private final UnfinishedInputLimit limit = new UnfinishedInputLimit(16_000);

  private EmbeddedChannel begin(int bytes) {
    return begin(new Source("shared", false), bytes);
  }

  private EmbeddedChannel begin(Source source, int bytes) {
    EmbeddedChannel channel = new EmbeddedChannel();
    limit.charge(channel, source, bytes);
    return channel;
  }

  @Test
  void theLargestUnfinishedHandshakeMakesRoom() {
    EmbeddedChannel finished = begin(15_500);
    limit.release(finished);
    var all = List.of(finished, begin(600), begin(15_000), begin(600));

    all.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(all).extracting(EmbeddedChannel::isOpen).containsExactly(true, true, false, true);
  }

  @Test
  void aFloodFromManyAddressesDoesNotDisplaceAKnownAddress() {
    EmbeddedChannel probe = begin(new Source("kubelet", true), 150);
    for (int i = 0; i < 1000; i++) {
      begin(new Source("flood " + i, i < 31), 17);
    }

    probe.runPendingTasks();
    assertThat(probe.isOpen()).isTrue();
  }

  @Test
  void aFloodFromAKnownAddressDisplacesOnlyItself() {
    EmbeddedChannel client = begin(new Source("client", false), 150);
    var flood = Stream.generate(() -> begin(new Source("flood", true), 130)).limit(1000).toList();
    var observed = List.of(client, flood.getFirst());

    observed.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(observed).extracting(EmbeddedChannel::isOpen).containsExactly(true, false);
  }

  @Test
  void aKnownProxyOutlastsAFloodWithOneHandshakePerAddress() {
    var proxy = Stream.generate(() -> begin(new Source("proxy", true), 130)).limit(4).toList();
    for (int i = 0; i < 1000; i++) {
      begin(new Source("flood " + i, false), 130);
    }

    proxy.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(proxy).allMatch(EmbeddedChannel::isOpen);
  }

  @Test
  void reservedPartsDoNotExceedTheLimit() {
    var all = IntStream.range(0, 200).mapToObj(i -> begin(new Source("" + i, true), 160)).toList();

    all.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(all).filteredOn(EmbeddedChannel::isOpen).isEqualTo(all.subList(100, 200));
  }

  @Test
  void stalledHandshakesMakeRoomForALargerNewOne() {
    List<EmbeddedChannel> stalled = Stream.generate(() -> begin(500)).limit(32).toList();
    var observed = List.of(stalled.getFirst(), begin(1200));

    observed.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(observed).extracting(EmbeddedChannel::isOpen).containsExactly(false, true);
  }
}
