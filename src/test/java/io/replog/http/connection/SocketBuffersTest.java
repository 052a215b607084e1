package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.socket.nio.NioSocketChannel;
import io.replog.http.tenant.Tenant;
import org.junit.jupiter.api.Test;

class SocketBuffersTest {
  private final SocketBuffers buffers = new SocketBuffers();

  @Test
  void aTokenLeavesLargeBuffersForOtherTokens() {
    int large = assign("greedy");
    for (int i = 0; i < 500; i++) {
      assign("greedy");
    }

    assertThat(assign("greedy")).isLessThan(large);
    assertThat(assign("web")).isEqualTo(large);
  }

  /** Returns the size of a new connection's buffer. The connection goes on counting as open. */
  private int assign(String token) {
    NioSocketChannel channel = new NioSocketChannel();
    try {
      buffers.assign(channel, new Tenant.Client(token));
      return channel.config().getReceiveBufferSize();
    } finally {
      channel.unsafe().closeForcibly();
    }
  }
}
