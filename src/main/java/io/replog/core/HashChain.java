package io.replog.core;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes the hash chain of the log: {@code hash(i) = SHA-256(hash(i-1) || canonical bytes of
 * entry i)}, {@code hash(0) = SHA-256(cluster id)}. If two logs have the same hash at a sequence,
 * they are equal up to this sequence.
 *
 * <p>The canonical bytes of an entry are its sequence, epoch and timestamp (8 bytes each), the
 * length of the key (4 bytes, 0 without a key), the key, the length of the payload (4 bytes) and
 * the payload. Numbers are big-endian, texts are UTF-8.
 *
 * <p>Not thread-safe, because it reuses a digest.
 */
public final class HashChain {
  private static final byte[] NO_KEY = {};

  private final MessageDigest digest = sha256();
  private final ByteBuffer numbers = ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES);
  private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);

  /**
   * The hash before the first entry of a cluster's log: SHA-256 of the text form of the cluster id.
   */
  public static Hash origin(UUID clusterId) {
    return Hash.owning(sha256().digest(clusterId.toString().getBytes(StandardCharsets.US_ASCII)));
  }

  /** SHA-256 of some bytes. */
  public static Hash ofContent(byte[] content) {
    return Hash.owning(sha256().digest(content));
  }

  /**
   * SHA-256 of the messages of an append, for deduplication by content. Hashes the length (4 bytes)
   * and the bytes of each message, so that different lists of messages never give the same input.
   * This hash is neither written to disk nor sent to other nodes.
   */
  public static Hash ofContent(List<byte[]> payloads) {
    MessageDigest digest = sha256();
    for (byte[] payload : payloads) {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(payload.length).array());
      digest.update(payload);
    }
    return Hash.owning(digest.digest());
  }

  /** SHA-256 of a number and some bytes. It is no part of the chain. */
  public Hash salted(long salt, byte[] content) {
    digest.update(numbers.clear().putLong(salt).array(), 0, Long.BYTES);
    return Hash.owning(digest.digest(content));
  }

  /**
   * Computes the hash of the entry after the one with hash {@code previous}.
   *
   * @param key UTF-8 bytes of the idempotency key, or null
   */
  public Hash next(
      Hash previous,
      long sequence,
      long epoch,
      long timestamp,
      byte @Nullable [] key,
      byte[] payload) {
    byte[] keyBytes = key == null ? NO_KEY : key;
    digest.update(previous.raw());
    numbers.clear().putLong(sequence).putLong(epoch).putLong(timestamp).putInt(keyBytes.length);
    digest.update(numbers.array());
    digest.update(keyBytes);
    length.clear().putInt(payload.length);
    digest.update(length.array());
    return Hash.owning(digest.digest(payload));
  }

  /**
   * Computes the hash that an entry must have after the one with hash {@code previous}. Ignores the
   * hash in the entry.
   */
  public Hash next(Hash previous, Entry entry) {
    String key = entry.key();
    return next(
        previous,
        entry.sequence(),
        entry.epoch(),
        entry.timestamp(),
        key == null ? null : key.getBytes(StandardCharsets.UTF_8),
        entry.payload());
  }

  /** Returns the hash that the cursor's current entry must have. */
  public Hash next(Hash previous, EntryCursor entry) {
    int keyLength = entry.hasKey() ? entry.keyLength() : 0;
    digest.update(previous.raw());
    numbers.clear().putLong(entry.sequence()).putLong(entry.epoch()).putLong(entry.timestamp());
    digest.update(numbers.putInt(keyLength).array());
    digest.update(entry.bytes(), entry.hasKey() ? entry.keyAt() : 0, keyLength);
    digest.update(length.clear().putInt(entry.payloadLength()).array());
    digest.update(entry.bytes(), entry.payloadAt(), entry.payloadLength());
    return Hash.owning(digest.digest());
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("SHA-256 is missing, but every Java platform must have it", e);
    }
  }
}
