package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
  private static final PooledByteBufAllocator POOL = PooledByteBufAllocator.DEFAULT;
  private static final int BUFFERS = 200;

  @Test
  void theLoopsReturnCachedBuffersToThePool() throws Exception {
    try (EventLoops loops = new EventLoops(2)) {
      // the second call takes the buffers from the cache, which then keeps them at a trim
      loops.node().submit(EventLoopsTest::useBuffers).get();
      loops.node().submit(EventLoopsTest::useBuffers).get();
      long cached = activeAllocations();

      loops.emptyBufferCaches();

      assertThat(loops.node().submit(EventLoopsTest::activeAllocations).get())
          .isLessThan(cached - BUFFERS / 2);
    }
  }

  private static void useBuffers() {
    List<ByteBuf> buffers = new ArrayList<>();
    while (buffers.size() < BUFFERS) {
      buffers.add(POOL.directBuffer(24 << 10));
    }
    buffers.forEach(ByteBuf::release);
  }

  private static long activeAllocations() {
    return POOL.metric().directArenas().stream()
        .mapToLong(arena -> arena.numActiveAllocations())
        .sum();
  }
}
