package io.replog.node.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Cursor;
import io.replog.core.stream.Prefixes;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32C;

/**
 * A consumer's place in the feed. Consumers store its text, so every later version must read it.
 *
 * @param position the consumer has the changes up to this sequence
 * @param horizon the feed skips the deletions up to this sequence, because the consumer has no row
 *     of those streams
 * @param sinceMillis the feed skips appends until one has this time or a later one; 0 from then on
 * @param judged the end of the newest table that has chosen the consumer's changes. It is not
 *     before the position or the horizon
 * @param history stands for the cluster and its era, for a node that has trimmed {@code judged}
 */
public record FeedCursor(long position, long horizon, long sinceMillis, Cursor judged, int history)
    implements FeedPage.Start {
  private static final byte VERSION = 1;
  private static final int BYTES = 1 + 4 * Long.BYTES + 4 * Integer.BYTES;
  private static final int CHECKED_BYTES = BYTES - Integer.BYTES;

  /**
   * Reads a result of {@link #text}.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static FeedCursor parse(String text, Prefixes prefixes) {
    boolean hasForm = text.length() == Math.ceilDiv(4 * BYTES, 3) && text.matches("[\\w-]+");
    byte[] bytes = hasForm ? Base64.getUrlDecoder().decode(text) : new byte[BYTES];
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (in.get() != VERSION || in.getInt(CHECKED_BYTES) != checksumOf(bytes, CHECKED_BYTES)) {
      throw new IllegalArgumentException(
          "parameter \"after\" must be now, or the unchanged cursor of a page of the feed");
    } else if (in.getInt() != checksumOf(prefixes)) {
      throw new IllegalArgumentException(
          "the cursor belongs to a feed of other prefixes; after a change of the prefixes, begin"
              + " without a cursor");
    }
    FeedCursor cursor =
        new FeedCursor(
            in.getLong(),
            in.getLong(),
            in.getLong(),
            new Cursor(in.getLong(), in.getInt()),
            in.getInt());
    if (Math.min(cursor.position, cursor.horizon) < 0
        || cursor.deletionsAfter() > cursor.judged.sequence()) {
      throw new IllegalArgumentException("no node has made this cursor");
    }
    return cursor;
  }

  /** The text needs no encoding in a URL. */
  public String text(Prefixes prefixes) {
    byte[] bytes = new byte[BYTES];
    ByteBuffer out = ByteBuffer.wrap(bytes).put(VERSION).putInt(checksumOf(prefixes));
    out.putLong(position).putLong(horizon).putLong(sinceMillis);
    out.putLong(judged.sequence()).putInt(judged.hashPrefix()).putInt(history);
    out.putInt(checksumOf(bytes, CHECKED_BYTES));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Returns the sequence after which the consumer needs every deletion. */
  long deletionsAfter() {
    return Math.max(position, horizon);
  }

  /** No prefix has an empty segment, so two slashes separate them. */
  private static int checksumOf(Prefixes prefixes) {
    byte[] all = String.join("/", prefixes.list()).getBytes(UTF_8);
    return checksumOf(all, all.length);
  }

  private static int checksumOf(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
