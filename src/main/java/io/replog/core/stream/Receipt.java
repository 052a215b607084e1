package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Era;
import io.replog.core.stream.UnreadableStreamException.Reason;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a producer gets for a stored append. With it, a node can later tell whether the stream has
 * lost that append, also if a cap or a cut hides it. No node stores receipts.
 *
 * @param streamId the {@link StreamRow#id} of the stream that has stored the append
 * @param history changes with each restore or recovery; see {@link #historyOf}
 * @param producer the append's id, epoch and number
 */
public record Receipt(int streamId, int history, Producer producer) {
  /** The response header with a receipt. */
  public static final String HEADER = "Replog-Receipt";

  private static final String FORM = "([0-9a-f]{8}\\.){2}([0-9]{1,16}\\.){2}[\\w-]{2,}";

  /** A restore and a recovery begin an era, and an import fills another cluster. */
  public static int historyOf(@Nullable UUID cluster, long epoch) {
    return Objects.hashCode(cluster) + Long.hashCode(Era.of(epoch));
  }

  /**
   * Reads the text of {@link #toString}.
   *
   * @throws IllegalArgumentException if the text is not that of a receipt
   */
  public static Receipt parse(String text) {
    if (!text.matches(FORM)) {
      throw new IllegalArgumentException("not a receipt");
    }
    String[] parts = text.split("\\.", -1);
    String id = new String(Base64.getUrlDecoder().decode(parts[4]), UTF_8);
    return new Receipt(
        HexFormat.fromHexDigits(parts[0]),
        HexFormat.fromHexDigits(parts[1]),
        new Producer(id, Long.parseLong(parts[2]), Long.parseLong(parts[3])));
  }

  /**
   * Throws unless the append is part of the stream's past. Caps, cuts and retention are no loss.
   *
   * @param offset the offset that came with this receipt
   * @throws UnreadableStreamException without an offset to resume at
   */
  public <E extends Exception> void check(
      StreamRow row, Offset offset, int currentHistory, Links.Lookup<E> log)
      throws UnreadableStreamException, E {
    if (row.id() != streamId) {
      throw loss("the stream of that append is gone, and another one has its name");
    }
    Producer known = row.producer(producer.id());
    if (known != null && known.epoch() == producer.epoch() && known.seq() >= producer.seq()) {
      return;
    }
    if (Links.confirms(row, offset, log)) {
      return;
    }
    if (known != null && known.epoch() <= producer.epoch()) {
      throw loss("the stream remembers only earlier appends of this producer, as after a restore");
    }
    if (history != currentHistory) {
      throw loss(
          "the cluster was restored or recovered after that append, and has dropped the part of"
              + " the stream that would show whether the append has survived");
    }
  }

  /** Returns the receipt for an append that has passed a check in this history. */
  public Receipt renewed(int currentHistory) {
    return new Receipt(streamId, currentHistory, producer);
  }

  /** The text needs no encoding in a header or a URL. */
  @Override
  public String toString() {
    return String.join(
        ".",
        HexFormat.of().toHexDigits(streamId),
        HexFormat.of().toHexDigits(history),
        Long.toString(producer.epoch()),
        Long.toString(producer.seq()),
        Base64.getUrlEncoder().withoutPadding().encodeToString(producer.id().getBytes(UTF_8)));
  }

  private static UnreadableStreamException loss(String why) {
    return new UnreadableStreamException(Reason.WRONG_OFFSET, why);
  }
}
