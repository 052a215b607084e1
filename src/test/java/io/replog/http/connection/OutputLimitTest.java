package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.response.MemoryLimit;
import io.replog.http.tenant.Tenant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutputLimitTest {
  private final MemoryLimit memory = new MemoryLimit(100_000);
  private boolean clientsRead;

  private EmbeddedChannel send(String token, int bytes) {
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext context) {
                if (clientsRead) {
                  context.flush();
                }
              }
            },
            new OutputLimit(memory.newShare(() -> new Tenant.Client(token))));
    var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[bytes]));
    channel.runPendingTasks();
    return channel;
  }

  @Test
  void onlyTheTokenThatDoesNotReadLosesConnections() {
    assertThat(send("slow", 70_000).isOpen()).isTrue();
    assertThat(send("slow", 10_000).isOpen()).isFalse();
    assertThat(send("web", 10_000).isOpen()).isTrue();
  }

  @Test
  void outputThatHasLeftTakesNoMemory() {
    send("web", 10_000).finishAndReleaseAll();
    EmbeddedChannel channel = send("web", 70_000);
    clientsRead = true;
    channel.unsafe().flush();
    channel.advanceTimeBy(1, TimeUnit.SECONDS);
    channel.runPendingTasks();
    assertThat(memory.usedBytes()).isZero();
  }
}
