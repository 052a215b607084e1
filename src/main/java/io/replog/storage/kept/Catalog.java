package io.replog.storage.kept;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The list of kept files. An entry from {@code start} up to the boundary is in one of them, or it
 * is dead. The SHA-256 of its bytes names a catalog.
 *
 * @param start the first sequence that compaction has covered; only the archive's packs can have
 *     earlier entries
 * @param boundary where the log continues
 * @param messagesFrom earlier messages have been given up, and so have earlier appends of streams
 *     that are trimmed with the log. It is never below {@code start}, nor inside a frame. A
 *     negative epoch is none, but encodes the {@link #lastGivenUpMessage}
 * @param localFrom only the archive has the files that end before this sequence
 * @param elapsedMillis the {@link io.replog.core.ElapsedTime} from the start to the boundary
 * @param files in the order of their ranges, which may have gaps between them
 */
public record Catalog(
    long start,
    LogStart boundary,
    LogStart messagesFrom,
    long localFrom,
    long elapsedMillis,
    List<File> files) {
  /** A node fetches no longer catalog. That is enough for 480,000 files. */
  public static final int MAX_BYTES = 70 << 20;

  private static final byte VERSION = 1;
  private static final int PLACE_BYTES = 3 * Long.BYTES + Hash.BYTES;
  private static final int HEADER_BYTES = 1 + 3 * Long.BYTES + 2 * PLACE_BYTES;
  private static final int FILE_BYTES = Hash.BYTES + 8 * Long.BYTES + PLACE_BYTES;

  /**
   * A kept file.
   *
   * @param first the sequence of its first entry
   * @param end the place after its range, whose last entries may be dead
   * @param messages the number of its messages
   * @param maxMillis the highest timestamp of its messages, 0 without any
   * @param elapsedMillis the time from the catalog's start to {@code end}
   * @param builtAt a sequence before the file's offer, and not before the previous keep
   */
  public record File(
      Hash name,
      long bytes,
      long first,
      LogStart end,
      long messages,
      long messageBytes,
      long streamBytes,
      long maxMillis,
      long elapsedMillis,
      long builtAt) {
    /** Returns the last sequence of the range. */
    public long last() {
      return end.before();
    }
  }

  public Catalog {
    files = List.copyOf(files);
    long next = start;
    for (File file : files) {
      if (file.first() < next || file.last() < file.first() || file.bytes() < 1) {
        throw new IllegalArgumentException("the file " + file.name() + " is out of order or empty");
      }
      next = file.end().sequence();
    }
    if (start < 1
        || Math.min(messagesFrom.sequence(), localFrom) < start
        || Math.max(next, Math.max(messagesFrom.sequence(), localFrom)) > boundary.sequence()) {
      throw new IllegalArgumentException("a sequence is not between the start and the boundary");
    }
  }

  /** Returns the catalog before the first step. */
  public static Catalog emptyAt(LogStart start) {
    return new Catalog(start.sequence(), start, start, start.sequence(), 0, List.of());
  }

  /**
   * Checks and decodes a catalog.
   *
   * @throws KeptFileException unless these are the bytes of the catalog with this name
   */
  public static Catalog decode(Hash name, byte[] bytes) {
    if (!HashChain.ofContent(bytes).equals(name)) {
      throw new KeptFileException(name, "is damaged: the catalog has another hash", null);
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      if (in.get() != VERSION) {
        throw new KeptFileException(
            name, "has version " + bytes[0] + "; use a newer release", null);
      }
      return new Catalog(
          in.getLong(), place(in), place(in), in.getLong(), in.getLong(), readFiles(in));
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new KeptFileException(name, "is damaged: the catalog is malformed", e);
    }
  }

  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + files.size() * FILE_BYTES);
    put(out.put(VERSION).putLong(start), boundary);
    put(out, messagesFrom);
    out.putLong(localFrom).putLong(elapsedMillis);
    for (File file : files) {
      file.name().write(out);
      put(out.putLong(file.bytes()).putLong(file.first()), file.end());
      out.putLong(file.messages()).putLong(file.messageBytes()).putLong(file.streamBytes());
      out.putLong(file.maxMillis()).putLong(file.elapsedMillis()).putLong(file.builtAt());
    }
    return out.array();
  }

  /**
   * Returns a place as {@code messagesFrom}, with its {@link #lastGivenUpMessage}. No version reads
   * the epoch of that place, and each one copies it. So the epoch's field takes a set bit, the
   * number of raw entries after the message (31 bits), and the cursor's hash prefix.
   */
  public static LogStart givingUpBefore(LogStart place, Cursor lastMessage) {
    long raw = Math.min(place.before() - lastMessage.sequence(), Integer.MAX_VALUE);
    long prefix = raw == Integer.MAX_VALUE ? 0 : Integer.toUnsignedLong(lastMessage.hashPrefix());
    return raw <= 0
        ? place
        : new LogStart(
            place.sequence(),
            place.hashBefore(),
            Long.MIN_VALUE | (raw << 32) | prefix,
            place.timestampBefore());
  }

  /**
   * Returns a position after which no message has been given up, so only raw entries lie between it
   * and {@code messagesFrom}. It is that of the last given-up message, or a later one if the master
   * could not tell. Its hash prefix is 0 if that is not known.
   */
  public Cursor lastGivenUpMessage() {
    long field = messagesFrom.epochBefore();
    return field >= 0
        ? Cursor.of(messagesFrom.before(), messagesFrom.hashBefore())
        : new Cursor(messagesFrom.before() - ((field >>> 32) & Integer.MAX_VALUE), (int) field);
  }

  /** Returns whether an entry is in a file of this catalog unless it is dead. */
  public boolean covers(long sequence) {
    return start <= sequence && sequence < boundary.sequence();
  }

  /** Returns the files whose ranges end at or after a sequence. */
  public List<File> filesFrom(long sequence) {
    int low = 0;
    int high = files.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (files.get(middle).last() < sequence) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return files.subList(low, files.size());
  }

  /** Returns the file whose range has a sequence, or null. */
  public @Nullable File fileOf(long sequence) {
    List<File> later = filesFrom(sequence);
    return later.isEmpty() || later.getFirst().first() > sequence ? null : later.getFirst();
  }

  /** Returns the files that every node has on its disk. */
  public List<File> localFiles() {
    return filesFrom(localFrom);
  }

  /** Returns the local files that end before a sequence, and have messages. */
  public List<File> localFilesWithMessagesBefore(long sequence) {
    return localFiles().stream()
        .takeWhile(file -> file.last() < sequence)
        .filter(file -> file.messages() > 0)
        .toList();
  }

  private static List<File> readFiles(ByteBuffer in) {
    List<File> files = new ArrayList<>();
    while (in.hasRemaining()) {
      files.add(
          new File(
              Hash.read(in),
              in.getLong(),
              in.getLong(),
              place(in),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong()));
    }
    return files;
  }

  private static LogStart place(ByteBuffer in) {
    return new LogStart(in.getLong(), Hash.read(in), in.getLong(), in.getLong());
  }

  private static void put(ByteBuffer out, LogStart place) {
    place.hashBefore().write(out.putLong(place.sequence()));
    out.putLong(place.epochBefore()).putLong(place.timestampBefore());
  }
}
