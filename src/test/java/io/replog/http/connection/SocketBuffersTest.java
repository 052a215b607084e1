package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.socket.nio.NioSocketChannel;
import io.replog.http.tenant.Tenant;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class SocketBuffersTest {
  private final SocketBuffers buffers = new SocketBuffers();

  @Test
  void aTokenLeavesLargeBuffersForOtherTokens() {
    int large = assign("greedy", "192.0.2.2");
    for (int i = 0; i < 500; i++) {
      assign("greedy", "192.0.2.2");
    }

    assertThat(assign("greedy", "192.0.2.2")).isLessThan(large);
    assertThat(assign("web", "192.0.2.2")).isEqualTo(large);
  }

  @Test
  void aConnectionFromThisMachineAlwaysHasRoomForALoopbackSegment() {
    for (int i = 0; i < 500; i++) {
      assertThat(assign("greedy", "127.0.0.1")).isGreaterThanOrEqualTo(64 << 10);
      assertThat(assign("greedy", "192.0.2.1")).isGreaterThanOrEqualTo(64 << 10);
    }
  }

  /** Returns the size of a new connection's buffer. The connection goes on counting as open. */
  private int assign(String token, String from) {
    NioSocketChannel channel =
        new NioSocketChannel() {
          @Override
          public InetSocketAddress remoteAddress() {
            return new InetSocketAddress(InetAddress.ofLiteral(from), 1);
          }

          @Override
          public InetSocketAddress localAddress() {
            return new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 1);
          }
        };
    try {
      buffers.assign(channel, new Tenant.Client(token));
      return channel.config().getReceiveBufferSize();
    } finally {
      channel.unsafe().closeForcibly();
    }
  }
}
