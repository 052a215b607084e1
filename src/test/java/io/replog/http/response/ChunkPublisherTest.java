package io.replog.http.response;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChunkPublisherTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final List<Runnable> queueOfReaders = new ArrayList<>();

  @Test
  void theQueuedTaskOfAClosedConnectionKeepsNoFrame() {
    WeakReference<byte[]> frame = queueAStream();

    channel.finishAndReleaseAll();

    await()
        .until(
            () -> {
              System.gc();
              return frame.refersTo(null);
            });
    assertThat(queueOfReaders).hasSize(1);
  }

  private WeakReference<byte[]> queueAStream() {
    byte[] frame = new byte[1 << 20];
    new ChunkPublisher(() -> frame, new ClientConnection(channel), queueOfReaders::add).request(1);
    return new WeakReference<>(frame);
  }
}
