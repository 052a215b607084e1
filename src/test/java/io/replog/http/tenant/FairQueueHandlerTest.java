package io.replog.http.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the order in which an event loop serves connections. Each input takes 3 ms of a fake clock.
 */
class FairQueueHandlerTest {
  private static final Tenant FLOOD = Tenant.Unauthenticated.ANONYMOUS;

  private final ArrayDeque<Runnable> nextIteration = new ArrayDeque<>();
  private final Map<Tenant, TimeSlice> slices = new HashMap<>();
  private final List<Object> served = new ArrayList<>();
  private String address = "127.0.0.1";
  private long nowNanos;
  private int reads;

  private EmbeddedChannel connect(Tenant tenant) {
    FairQueueHandler handler =
        new FairQueueHandler(
            of ->
                slices.computeIfAbsent(of, _ -> new TimeSlice(nextIteration::add, () -> nowNanos)));
    handler.assign(tenant);
    var remote = new InetSocketAddress(InetAddress.ofLiteral(address), 1);
    EmbeddedChannel channel =
        new EmbeddedChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return remote;
          }
        };
    channel.config().setAutoRead(false);
    channel
        .pipeline()
        .addLast(
            new ChannelDuplexHandler() {
              @Override
              public void read(ChannelHandlerContext context) {
                reads++;
              }
            },
            handler,
            new ChannelDuplexHandler() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object input) {
                nowNanos += 3_000_000;
                served.add(input);
              }
            });
    return channel;
  }

  private void send(Tenant tenant, Object... inputs) {
    for (Object input : inputs) {
      connect(tenant).writeInbound(input);
    }
  }

  @Test
  void theAddressesOfATenantTakeTurns() {
    send(FLOOD, 1, 2, 3, 4, 5);
    address = "127.0.0.2";
    send(FLOOD, "probe");

    nextIteration.remove().run();

    assertThat(served).containsExactly(1, 2, 3, "probe");
  }

  @Test
  void aClosedConnectionDoesNotWaitForTheDebtOfItsTenant() {
    Tenant indebted = new Tenant.Client("greedy");
    EmbeddedChannel channel = connect(indebted);
    FairQueueHandler handler = channel.pipeline().get(FairQueueHandler.class);
    handler.charge(1_000_000_000);
    handler.execute(() -> served.add("before"));
    handler.execute(new RoundRobinExecutor.Task(indebted, channel::isActive, () -> {}));
    channel.writeInbound("input");

    channel.close().syncUninterruptibly();
    handler.execute(() -> served.add("after"));
    assertThat(slices.get(Tenant.Unauthenticated.NEW))
        .as("only the tasks that must run wait")
        .extracting("queue.size")
        .isEqualTo(2);
    nextIteration.remove().run();
    nextIteration.remove().run();

    assertThat(served).containsExactly("before", "after");
    assertThat(nextIteration).as("no slice keeps the connection").isEmpty();
  }

  @Test
  void aConnectionThatSendsMuchWithoutARequestIsClosed() {
    EmbeddedChannel stalling = connect(Tenant.Unauthenticated.NEW);
    stalling.writeInbound(Unpooled.wrappedBuffer(new byte[48 << 10]));
    assertThat(stalling.isOpen()).isTrue();

    stalling.writeInbound(Unpooled.wrappedBuffer(new byte[1]));

    assertThat(stalling.isOpen()).isFalse();
  }

  @Test
  void aTenantWithManyConnectionsDelaysOnlyItself() {
    send(FLOOD, 1, 2, 3, 4, 5);
    send(new Tenant.Client("web"), "web");
    assertThat(served).containsExactly(1, 2, "web");

    nextIteration.remove().run();
    send(FLOOD, 6);
    assertThat(served).endsWith("web", 3, 4);

    nextIteration.remove().run();
    assertThat(served).endsWith(4, 5, 6);
    assertThat(nextIteration).isEmpty();
  }

  @Test
  void nodesNeverWait() {
    send(new Tenant.Nodes(), 1, 2, 3, 4);
    assertThat(served).hasSize(4);
  }

  @Test
  void aConnectionReadsNothingWhileItsInputWaits() {
    send(FLOOD, 1, 2);
    EmbeddedChannel channel = connect(FLOOD);
    channel.writeInbound(3);
    channel.read();
    assertThat(reads).isZero();

    nextIteration.remove().run();
    assertThat(reads).isOne();
  }

  @Test
  void theInputOfAClosedConnectionIsReleased() {
    send(FLOOD, 1, 2);
    ByteBuf input = Unpooled.buffer();
    EmbeddedChannel channel = connect(FLOOD);
    channel.writeInbound(input);
    channel.finishAndReleaseAll();
    assertThat(input.refCnt()).isZero();

    nextIteration.remove().run();
    assertThat(served).containsExactly(1, 2);
  }

  @Test
  void aTenantSkipsSlicesForTheWorkThatItHandsToTheNode() {
    connect(FLOOD).pipeline().get(FairQueueHandler.class).charge(12_000_000);
    send(FLOOD, 1);
    send(new Tenant.Client("web"), "web");
    nextIteration.remove().run();
    assertThat(served).containsExactly("web");

    nextIteration.remove().run();
    assertThat(served).containsExactly("web", 1);
  }
}
