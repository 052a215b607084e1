package io.replog.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
 * @param keys for an import: the idempotency key of each message, or null for one without. Empty
 *     for any other request
 */
public record AppendRequest(
    List<byte[]> payloads,
    WriteConcern concern,
    boolean journal,
    @Nullable Duration timeout,
    @Nullable Long expectedSequence,
    @Nullable String key,
    @Nullable String token,
    List<@Nullable String> keys) {

  public AppendRequest {
    if (payloads.isEmpty()) {
      throw new IllegalArgumentException("an append needs at least one message");
    }
    if (!keys.isEmpty()
        && (keys.size() != payloads.size() || key != null || expectedSequence == null)) {
      throw new IllegalArgumentException(
          "keys need one message each, an expected sequence, and no key of the request");
    }
  }

  /** Creates a request whose messages have no keys of their own. */
  public AppendRequest(
      List<byte[]> payloads,
      WriteConcern concern,
      boolean journal,
      @Nullable Duration timeout,
      @Nullable Long expectedSequence,
      @Nullable String key,
      @Nullable String token) {
    this(payloads, concern, journal, timeout, expectedSequence, key, token, List.of());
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

  /**
   * Splits a request with {@link #keys} into one request for each frame. A key covers its whole
   * frame, so a message with a key is alone, and consecutive messages without one stay together.
   */
  public List<AppendRequest> parts() {
    long first = Objects.requireNonNull(expectedSequence);
    List<AppendRequest> parts = new ArrayList<>();
    for (int from = 0, to = 1; from < keys.size(); from = to++) {
      String own = keys.get(from);
      while (own == null && to < keys.size() && keys.get(to) == null) {
        to++;
      }
      parts.add(
          new AppendRequest(
              payloads.subList(from, to), concern, journal, timeout, first + from, own, token));
    }
    return parts;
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
    if (!keys.isEmpty()) {
      return parts().stream().mapToLong(AppendRequest::frameBytes).sum();
    }
    return size() + (Hash.BYTES + 3L) * payloads.size() + FrameCodec.CLAIM_BYTES;
  }
}
