package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import io.replog.core.Entry;
import io.replog.core.Era;
import io.replog.core.Frame;
import io.replog.core.Hash;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An {@code offer} or a {@code keep}: the entry of the log that names the catalog of kept files.
 * The newest one counts. Its text repeats its place, so a copy that an import brings has no effect.
 *
 * @param catalog the catalog in force; null before the first step has ended
 * @param next the catalog that an offer proposes; null in a keep
 * @param lost files that the operator has given up, so that no node waits for them
 * @param rebuiltAt the keep that has last replaced a lost catalog, or 0
 * @param ends where the latest epochs before this entry have ended. A stored entry may lack them
 */
public record CatalogEntry(
    UUID cluster,
    long epoch,
    long sequence,
    @Nullable Hash catalog,
    @Nullable Hash next,
    List<Hash> lost,
    Erasure erasure,
    long rebuiltAt,
    List<EpochEnd> ends) {
  /** The last sequence that the log has of an epoch. */
  public record EpochEnd(long epoch, long last) {
    private static EpochEnd parse(String text) {
      String[] numbers = text.split(":", -1);
      if (numbers.length != 2) {
        throw new IllegalArgumentException("not the end of an epoch: " + text);
      }
      return new EpochEnd(Long.parseLong(numbers[0]), Long.parseLong(numbers[1]));
    }

    private String text() {
      return epoch + ":" + last;
    }
  }

  private static final String OFFER = "\u001estream offer __ds ";
  private static final String KEEP = "\u001estream keep __ds ";

  /** Returns null unless a master of this cluster has written the frame as an offer or a keep. */
  public static @Nullable CatalogEntry of(Frame frame, @Nullable UUID cluster) {
    Entry first = frame.first();
    CatalogEntry entry = StreamEntry.isStreamFrame(frame) ? decode(first.payload()) : null;
    return entry != null
            && entry.cluster.equals(cluster)
            && entry.epoch == first.epoch()
            && entry.sequence == first.sequence()
        ? entry
        : null;
  }

  /** Returns null if the payload is malformed or of another kind. Skips unknown fields. */
  public static @Nullable CatalogEntry decode(byte[] payload) {
    boolean isOffer = startsWith(payload, OFFER);
    if (!isOffer && !startsWith(payload, KEEP)) {
      return null;
    }
    Map<String, String> fields = new HashMap<>();
    for (String word : new String(payload, US_ASCII).split(" ", -1)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        fields.put(word.substring(0, equals), word.substring(equals + 1));
      }
    }
    String catalog = fields.get("catalog");
    String lost = fields.get("lost");
    String erasure = fields.get("erasure");
    String ends = fields.get("ends");
    try {
      return new CatalogEntry(
          UUID.fromString(fields.getOrDefault("cluster", "")),
          Long.parseLong(fields.getOrDefault("epoch", "")),
          Long.parseLong(fields.getOrDefault("at", "")),
          catalog == null ? null : Hash.parse(catalog),
          isOffer ? Hash.parse(fields.getOrDefault("next", "")) : null,
          lost == null ? List.of() : Stream.of(lost.split(",", -1)).map(Hash::parse).toList(),
          erasure == null
              ? Erasure.NONE
              : Erasure.parse(erasure, fields.getOrDefault("times", "0,0")),
          Long.parseLong(fields.getOrDefault("rebuilt", "0")),
          ends == null ? List.of() : Stream.of(ends.split(",", -1)).map(EpochEnd::parse).toList());
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Returns whether a frame is the keep that begins an erasure. */
  public static boolean isSeal(Frame frame) {
    CatalogEntry entry = StreamEntry.isStreamFrame(frame) ? decode(frame.first().payload()) : null;
    return entry != null && entry.erasure.requested() == frame.first().sequence();
  }

  /**
   * Returns the erasures that count in an era. After a restore or a recovery, an earlier one would
   * delete history that nobody has given up.
   */
  public static Erasure erasureIn(long era, @Nullable CatalogEntry entry) {
    return entry != null && Era.of(entry.epoch) == era ? entry.erasure : Erasure.NONE;
  }

  public byte[] encode() {
    String text =
        (next == null ? KEEP : OFFER)
            + "cluster="
            + cluster
            + " epoch="
            + epoch
            + " at="
            + sequence
            + (catalog == null ? "" : " catalog=" + catalog)
            + (next == null ? "" : " next=" + next)
            + (lost.isEmpty()
                ? ""
                : " lost=" + lost.stream().map(Hash::toString).collect(joining(",")))
            + (erasure.equals(Erasure.NONE)
                ? ""
                : " erasure=" + erasure.text() + erasure.timesField())
            + (rebuiltAt == 0 ? "" : " rebuilt=" + rebuiltAt)
            + (ends.isEmpty()
                ? ""
                : " ends=" + ends.stream().map(EpochEnd::text).collect(joining(",")));
    return text.getBytes(US_ASCII);
  }

  /** Returns the catalogs that this entry names, the one in force first. */
  public List<Hash> catalogs() {
    return Stream.of(catalog, next).filter(Objects::nonNull).toList();
  }

  /** Compares epochs first, because a forced configuration may continue a shorter log. */
  public boolean isNewerThan(@Nullable CatalogEntry other) {
    return other == null
        || epoch > other.epoch
        || (epoch == other.epoch && sequence > other.sequence);
  }

  private static boolean startsWith(byte[] payload, String prefix) {
    int at = 0;
    while (at < prefix.length() && at < payload.length && payload[at] == prefix.charAt(at)) {
      at++;
    }
    return at == prefix.length();
  }
}
