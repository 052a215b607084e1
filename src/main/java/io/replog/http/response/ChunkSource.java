package io.replog.http.response;

import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Produces the chunks of a streamed response body for {@link ChunkPublisher}, which calls one
 * method at a time. Only {@link #closed} may run at the same time as another method, if the client
 * disconnects.
 */
public interface ChunkSource {
  // the arrays are empty: the publisher recognizes LONG_READ and AGAIN by identity, and takes every
  // other empty chunk for NOTHING_YET
  /** The result of {@link #next} while no data is available. */
  byte[] NOTHING_YET = {};

  /** The result of {@link #next} if the next chunk needs {@link #allowLongReads}. */
  byte[] LONG_READ = {};

  /** The result of {@link #next} that asks for another call, on the current {@link #executor}. */
  byte[] AGAIN = {};

  /**
   * Returns where to call {@link #next} if that call will not block, or will read the archive; null
   * for a reader thread.
   */
  default @Nullable Executor executor() {
    return null;
  }

  /** Returns whether {@link #next} belongs on the reader threads for old data. */
  default boolean readsOldData() {
    return false;
  }

  /**
   * Allows or forbids reads of long frames (above 128 KiB), which take much time and memory. While
   * they are allowed, the source may keep a long frame in memory; afterwards only within the {@link
   * MemoryBudget}.
   */
  default void allowLongReads(boolean allowed) {}

  /**
   * Returns the next chunk. May read the disk.
   *
   * @return the chunk; {@link #LONG_READ} if the chunk needs a long read that is not allowed now;
   *     {@link #NOTHING_YET} to be called again after {@link ChunkPublisher#wake}; null at the end
   *     of the body
   */
  byte @Nullable [] next() throws IOException;

  /** Returns the comment that keeps an idle stream of events alive, in place of the usual one. */
  default byte[] heartbeat(byte[] usual) {
    return usual;
  }

  /** Returns whether {@link ChunkPublisher#end} may end the body before the next chunk. */
  default boolean mayEnd() {
    return true;
  }

  /**
   * Called when the server begins to send the body.
   *
   * @param stream to wake when data is available after {@link #NOTHING_YET}
   */
  default void opened(ChunkPublisher stream) {}

  /** Called at most once: at the end of the body or when the client has disconnected. */
  default void closed() {}
}
