package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * The first 128 bits of a salted SHA-256 of something that a producer did in one stream. A stream
 * that was created again has other digests, and so has a fork. Only the number 0 of a marked
 * producer has the same digest in each stream of a name, because such a producer never begins an
 * epoch twice. No digest leaves the process.
 */
public record AppendDigest(long high, long low) {
  /** Computes digests. Not thread-safe. */
  public static final class Maker {
    private static final byte TEXT = 0;
    private static final byte BASE64 = 1;
    private static final byte SECOND = 2;
    private static final byte SWEPT = 3;
    private static final byte CALL = 4;
    private static final byte DELETED = 5;

    private final ByteBuffer numbers = ByteBuffer.allocate(2 * Long.BYTES + 3 * Integer.BYTES + 1);
    private final MessageDigest sha256;
    private final long salt;

    /** Clients choose the ids and the data, but must not be able to choose their digests. */
    public Maker(long salt) {
      this.salt = salt;
      try {
        this.sha256 = MessageDigest.getInstance("SHA-256");
      } catch (NoSuchAlgorithmException e) {
        throw new AssertionError("SHA-256 is missing, but every Java platform must have it", e);
      }
    }

    /** Returns what to remember of an append: the data of number 0, and that number 1 followed. */
    public @Nullable AppendDigest of(StreamRow row, Producer producer, StreamBody body) {
      if (producer.seq() > 0) {
        return producer.seq() == 1 ? ofSecond(row, producer) : null;
      }
      int streamId = producer.isMarked() ? 0 : row.id();
      begin(body.isBase64() ? BASE64 : TEXT, row.name(), streamId, producer.id(), producer.epoch());
      body.parts().forEach(part -> sha256.update(part.duplicate()));
      return end();
    }

    /** Returns the digest which says that the producer has stored number 1 in its epoch. */
    public AppendDigest ofSecond(StreamRow row, Producer producer) {
      begin(SECOND, row, producer.id(), producer.epoch());
      return end();
    }

    /** Returns the digest which says that the sweep has forgotten the producer's id. */
    public AppendDigest ofSwept(StreamRow row, Producer producer) {
      begin(SWEPT, row, producer.id(), 0);
      return end();
    }

    /** Returns the digest which says that a stream of this name was deleted. */
    public AppendDigest ofDeletion(String name) {
      begin(DELETED, name, 0, "", 0);
      return end();
    }

    /** Returns the digest of a {@link Call}, which is the same in each stream of the name. */
    public AppendDigest ofCall(String name, String callId) {
      begin(CALL, name, 0, callId, 0);
      return end();
    }

    private void begin(byte kind, StreamRow row, String producerId, long epoch) {
      begin(kind, row.name(), row.id(), producerId, epoch);
    }

    private void begin(byte kind, String stream, int streamId, String producerId, long epoch) {
      byte[] name = stream.getBytes(UTF_8);
      byte[] id = producerId.getBytes(UTF_8);
      numbers.clear().putLong(salt).put(kind).putInt(streamId).putLong(epoch);
      sha256.update(numbers.putInt(name.length).putInt(id.length).flip());
      sha256.update(name);
      sha256.update(id);
    }

    private AppendDigest end() {
      ByteBuffer hash = ByteBuffer.wrap(sha256.digest());
      return new AppendDigest(hash.getLong(), hash.getLong());
    }
  }
}
