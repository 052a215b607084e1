package io.replog.node.kept;

import io.replog.node.local.NodeLoop;
import java.time.Duration;

/**
 * The timeout for the next chunk of a kept file or a catalog. It measures silence, because a chunk
 * can take longer than that on a slow link. On the node's thread only.
 */
final class ChunkTimeout {
  /**
   * The parts may belong to other messages, which must not hide a lost request for good. So many
   * cover the chunk and several batches before it.
   */
  private static final int MAX_PARTS = 128;

  private final NodeLoop loop;
  private final Duration timeout;
  private long heardNanos;
  private int parts;

  ChunkTimeout(NodeLoop loop, Duration timeout) {
    this.loop = loop;
    this.timeout = timeout;
  }

  void restart() {
    heardNanos = loop.nanoTime();
    parts = 0;
  }

  /** A part of a long message has arrived from the source. */
  void onPartReceived() {
    if (parts < MAX_PARTS) {
      parts++;
      heardNanos = loop.nanoTime();
    }
  }

  boolean isOver() {
    return loop.nanoTime() - heardNanos >= timeout.toNanos();
  }
}
