package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;

/**
 * Numbers the surviving entries of a compacted log from 1, for an import. Stream entries name each
 * other by distances, which shrink when the holes close. Needs about two bytes for each survivor.
 */
public final class Renumbering {
  /** The prefix, the kind and the name. */
  private static final int WORDS_BEFORE_FIELDS = 3;

  /** The survivors among 65,536 sequences. */
  private static final class Page {
    final long before;
    char[] lowBits = new char[4];
    int size;

    Page(long before) {
      this.before = before;
    }
  }

  private final NavigableMap<Long, Page> pages = new TreeMap<>();

  /** The sequences before which the import adds an entry of its own, with their total so far. */
  private final NavigableMap<Long, Long> insertions = new TreeMap<>();

  private long count;
  private long wholeFrom = Long.MAX_VALUE;

  /** Adds the next survivor. */
  public void add(long sequence) {
    Page page = pages.computeIfAbsent(sequence >> Character.SIZE, _ -> new Page(count));
    if (page.size == page.lowBits.length) {
      page.lowBits = Arrays.copyOf(page.lowBits, 2 * page.size);
    }
    page.lowBits[page.size++] = (char) sequence;
    count++;
  }

  /** Adds all entries from a sequence on. */
  public void addAllFrom(long sequence) {
    wholeFrom = Math.min(wholeFrom, sequence);
  }

  /** Takes back the first of the entries that {@link #addAllFrom} has added. */
  public void dropFirst() {
    wholeFrom++;
  }

  /** Leaves one number free before a sequence, which is not below that of an earlier call. */
  public void insertBefore(long sequence) {
    insertions.put(sequence, insertedUpTo(sequence) + 1);
  }

  public boolean survives(long sequence) {
    return rank(sequence + 1) > rank(sequence);
  }

  /**
   * Returns the payload of a surviving stream entry for its new place. A link to a dead entry leads
   * before entry 1, and a dead {@code first} becomes the next survivor. All other bytes stay.
   */
  public byte[] relink(long sequence, byte[] payload) {
    long own = numberFrom(sequence);
    LongUnaryOperator link =
        back -> survives(sequence - back) ? own - numberFrom(sequence - back) : own;
    LongUnaryOperator first = back -> Math.max(1, own - numberFrom(sequence - back));
    return withLinks(payload, link, first);
  }

  /**
   * Like {@link #relink}, for a log without holes: a distance grows by the insertions within it.
   */
  public byte[] stretch(long sequence, byte[] payload) {
    LongUnaryOperator link = back -> back + insertedUpTo(sequence) - insertedUpTo(sequence - back);
    return insertions.isEmpty() ? payload : withLinks(payload, link, link);
  }

  private static byte[] withLinks(byte[] payload, LongUnaryOperator link, LongUnaryOperator first) {
    return withFields(
        payload,
        fields ->
            fields.replaceAll(
                field ->
                    switch (field.split("=", 2)[0]) {
                      case "back", "frontier" -> withDistances(field, link);
                      case "first" -> withDistances(field, first);
                      default -> field;
                    }));
  }

  /**
   * Returns the payload of a stream entry for another frame.
   *
   * @param frameLength the number of entries of the frame if this is its first entry, else 1
   */
  public static byte[] withFrameLength(byte[] payload, int frameLength) {
    return withFields(
        payload,
        fields -> {
          fields.removeIf(field -> field.startsWith("entries="));
          if (frameLength > 1) {
            fields.add("entries=" + frameLength);
          }
        });
  }

  /** Returns the new number of the first entry at or after a sequence. */
  public long numberFrom(long sequence) {
    return rank(sequence) + insertedUpTo(sequence);
  }

  private long insertedUpTo(long sequence) {
    Map.Entry<Long, Long> last = insertions.floorEntry(sequence);
    return last == null ? 0 : last.getValue();
  }

  private long rank(long sequence) {
    if (sequence >= wholeFrom) {
      return count + 1 + sequence - wholeFrom;
    }
    Map.Entry<Long, Page> found = pages.ceilingEntry(sequence >> Character.SIZE);
    if (found == null) {
      return count + 1;
    }
    Page page = found.getValue();
    int index =
        found.getKey() == sequence >> Character.SIZE
            ? Arrays.binarySearch(page.lowBits, 0, page.size, (char) sequence)
            : 0;
    return page.before + 1 + (index < 0 ? ~index : index);
  }

  /** Leaves a malformed field as it is, so that the entry stays without effect. */
  private static String withDistances(String field, LongUnaryOperator change) {
    int values = field.indexOf('=') + 1;
    List<String> distances = List.of(field.substring(values).split(",", -1));
    if (!distances.stream().allMatch(distance -> distance.matches("[1-9][0-9]{0,17}"))) {
      return field;
    }
    return distances.stream()
        .map(distance -> Long.toString(change.applyAsLong(Long.parseLong(distance))))
        .collect(Collectors.joining(",", field.substring(0, values), ""));
  }

  private static byte[] withFields(byte[] payload, Consumer<List<String>> change) {
    int end = 0;
    while (end < payload.length && payload[end] != '\n') {
      end++;
    }
    List<String> words =
        new ArrayList<>(List.of(new String(payload, 0, end, ISO_8859_1).split(" ", -1)));
    change.accept(words.subList(Math.min(WORDS_BEFORE_FIELDS, words.size()), words.size()));
    byte[] line = String.join(" ", words).getBytes(ISO_8859_1);
    return ByteBuffer.allocate(line.length + payload.length - end)
        .put(line)
        .put(payload, end, payload.length - end)
        .array();
  }
}
