package io.replog.core;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append request that has passed every check that does not need the log.
 *
 * @param payloads UTF-8 bytes of the messages, at least one, each at most {@link
 *     FrameCodec#MAX_PAYLOAD}; callers must not modify them
 * @param concern number of copies that the client waits for
 * @param journal true if a copy counts once it is on disk, false if it counts once it is stored
 * @param timeout how long to wait for the write concern, null for no limit
 * @param expectedSequence the sequence that the first message must get, null for any
 * @param key idempotency key, 1 to 200 characters, or null; empty if the payloads are stream
 *     entries
 * @param token name of the client's token, null if clients need no token
 */
public record AppendRequest(
    List<byte[]> payloads,
    WriteConcern concern,
    boolean journal,
    @Nullable Duration timeout,
    @Nullable Long expectedSequence,
    @Nullable String key,
    @Nullable String token) {

  public AppendRequest {
    if (payloads.isEmpty()) {
      throw new IllegalArgumentException("an append needs at least one message");
    }
  }

  /** Creates the request of a client without a token. */
  public AppendRequest(
      List<byte[]> payloads,
      WriteConcern concern,
      boolean journal,
      @Nullable Duration timeout,
      @Nullable Long expectedSequence,
      @Nullable String key) {
    this(payloads, concern, journal, timeout, expectedSequence, key, null);
  }

  /** Total size of the messages in bytes of UTF-8. */
  public long size() {
    long size = 0;
    for (byte[] payload : payloads) {
      size += payload.length;
    }
    return size;
  }

  /** Returns about the size of the frame: each entry adds its hash and its length. */
  public long frameBytes() {
    return size() + (Hash.BYTES + 3L) * payloads.size() + FrameCodec.CLAIM_BYTES;
  }
}
