package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class AcceptThrottleTest {
  private Source source = new Source("flood", true);
  private int backlog;
  private final EmbeddedChannel listener =
      new EmbeddedChannel(new AcceptThrottle(16, _ -> source, _ -> backlog));

  @Test
  void aBusyNodeLeavesNewConnectionsInTheBacklog() {
    EmbeddedChannel accepted = new EmbeddedChannel();
    for (int i = 0; i < 20; i++) {
      assertThat(listener.config().isAutoRead()).isEqualTo(i < 16);
      listener.pipeline().fireChannelRead(accepted);
    }
    passTimeWithBacklog(2000);
    assertThat(listener.config().isAutoRead()).isFalse();

    accepted.runPendingTasks();
    listener.runPendingTasks();
    assertThat(listener.config().isAutoRead()).isTrue();
  }

  @Test
  void aConnectionThatFailsBeforeItsSetUpDoesNotStopTheListener() {
    for (int i = 0; i < 20; i++) {
      NioSocketChannel failed = new NioSocketChannel();
      failed.unsafe().closeForcibly();
      listener.writeInbound(failed);
    }
    assertThat(listener.config().isAutoRead()).isTrue();
  }

  @Test
  void aLongBacklogLosesTheConnectionsOfTheFloodAndNotThoseOfAProbe() {
    IntStream.range(0, 16).forEach(_ -> admits("flood", true));
    passTimeWithBacklog(3000);
    assertThat(listener.config().isAutoRead()).isTrue();

    assertThat(admits("flood", true)).isFalse();
    assertThat(admits("newcomer", false)).isTrue();
    assertThat(IntStream.range(0, 300).filter(i -> admits("flood-" + i, false)).count())
        .isLessThan(128);
    assertThat(admits("probe", true)).isTrue();

    passTimeWithBacklog(0);
    assertThat(listener.config().isAutoRead()).isFalse();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void linuxReportsTheLengthOfTheBacklog() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      assertThat(ListenBacklog.length(server.getLocalPort())).isZero();
      for (int i = 0; i < 27; i++) {
        new Socket(server.getInetAddress(), server.getLocalPort()).close();
      }
      await().until(() -> ListenBacklog.length(server.getLocalPort()) == 27);
    }
  }

  private void passTimeWithBacklog(int length) {
    backlog = length;
    listener.advanceTimeBy(1, TimeUnit.SECONDS);
    listener.runPendingTasks();
  }

  private boolean admits(String network, boolean isKnown) {
    source = new Source(network, isKnown);
    EmbeddedChannel accepted = new EmbeddedChannel();
    listener.pipeline().fireChannelRead(accepted);
    return accepted.isOpen();
  }
}
