package io.replog.core.stream;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which appends a stream can still read, so that compaction drops only the others. A dead
 * append never becomes live again. The table must have all committed entries: a table in replay
 * lacks rows, whose appends would look dead. One thread at a time.
 */
public final class Liveness {
  /** What the log returns for an entry that may be live, but cannot be read. */
  public static final byte[] UNREADABLE = {};

  private static final int MAX_CACHED = 20_000;

  /** The stream of a name, and the rows that read its own appends. */
  private static final class Owner {
    final List<Heir> readers = new ArrayList<>(1);
    long inherited;

    /** Entries of this name from here on are the stream's. Earlier ones may be a predecessor's. */
    long ownsFrom = Long.MAX_VALUE;
  }

  /** A row that reads the appends of itself or an ancestor, from its floor up to this number. */
  @SuppressWarnings("ArrayRecordComponent") // a decoded row can be far larger
  private record Heir(byte[] row, Floor floor, long upTo, boolean isTrimmedWithLog) {
    static Heir of(byte[] encoded, StreamRow row, long upTo) {
      return new Heir(encoded, row.floor(), upTo, row.settings().trimmedWithLog());
    }
  }

  private final StreamTable.Snapshot table;
  private final Links.Lookup<RuntimeException> log;
  private final Map<String, Owner> owners = new HashMap<>();
  private @Nullable Map<String, List<byte[]>> forksBySource;
  private @Nullable String undecided;

  /**
   * @param log returns null only for a dead entry, and {@link #UNREADABLE} for any other that it
   *     lacks
   */
  public Liveness(StreamTable.Snapshot table, Links.Lookup<RuntimeException> log) {
    this.table = table;
    this.log = log;
  }

  /**
   * Returns whether append {@code n} of a name is live, and with it its parts.
   *
   * @param bytes the length of the stream up to the end of this append
   * @param messagesFrom streams that are trimmed with the log have given up earlier entries
   */
  public boolean isLive(String name, long n, long bytes, long sequence, long messagesFrom) {
    if (owners.size() == MAX_CACHED) {
      owners.clear();
    }
    Owner owner = owners.computeIfAbsent(name, this::ownerOf);
    for (Heir reader : owner.readers) {
      if (n > owner.inherited
          && n <= reader.upTo()
          && !reader.floor().hides(n, bytes)
          && (sequence >= messagesFrom || !reader.isTrimmedWithLog())
          && owns(owner, reader, n, sequence)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the append that an entry is or repeats, if that is live; else null. */
  public StreamEntry.@Nullable Append liveAppend(
      @Nullable StreamEntry entry, long sequence, long messagesFrom) {
    StreamEntry original = entry instanceof StreamEntry.Copy copy ? copy.append() : entry;
    return original instanceof StreamEntry.Append append
            && isLive(append.name(), append.end().n(), append.bytes(), sequence, messagesFrom)
        ? append
        : null;
  }

  /** Returns a fork with lost entries, for which a dead append may have passed as live; or null. */
  public @Nullable String undecided() {
    return undecided;
  }

  private Owner ownerOf(String name) {
    Owner owner = new Owner();
    byte[] encoded = table.encodedRow(name);
    if (encoded == null) {
      return owner;
    }
    StreamRow own = RowCodec.decode(encoded);
    owner.inherited = inherited(own);
    if (owner.inherited == 0) {
      owner.ownsFrom = own.tail().first();
    }
    ArrayDeque<Heir> heirs = new ArrayDeque<>(List.of(Heir.of(encoded, own, own.end().n())));
    long wholeUpTo = owner.inherited;
    while (!heirs.isEmpty()) {
      Heir heir = heirs.removeFirst();
      if (heir.upTo() <= wholeUpTo) {
        continue;
      }
      StreamRow row = RowCodec.decode(heir.row());
      if (!row.gone()) {
        owner.readers.add(heir);
        wholeUpTo = heir.floor().isNone() && !heir.isTrimmedWithLog() ? heir.upTo() : wholeUpTo;
      }
      // the forks of any other row read no more than that row, and for no longer
      if (row.gone() || (row.forks() > 0 && !heir.floor().isNone())) {
        for (byte[] fork : forksOf(row.name())) {
          StreamRow next = RowCodec.decode(fork);
          if (!next.name().equals(name)) {
            heirs.add(Heir.of(fork, next, Math.min(heir.upTo(), inherited(next))));
          }
        }
      }
    }
    return owner;
  }

  /** A fork's {@code first} is its source's, so only the links tell which appends are its own. */
  private boolean owns(Owner owner, Heir reader, long n, long sequence) {
    if (owner.inherited > 0 && sequence < owner.ownsFrom) {
      StreamRow row = RowCodec.decode(reader.row());
      try {
        owner.ownsFrom = Math.min(owner.ownsFrom, Links.sequenceOf(row, n, log));
      } catch (UnreadableStreamException e) {
        // the way to an append above the floor never leads below it
        if (e.reason() != UnreadableStreamException.Reason.TRIMMED || reader.floor().bytes() == 0) {
          undecided = row.name();
          return true;
        }
      }
    }
    return sequence >= owner.ownsFrom;
  }

  private List<byte[]> forksOf(String source) {
    if (forksBySource == null) {
      forksBySource = new HashMap<>();
      for (byte[] row : table.encodedRows()) {
        StreamSettings.Fork fork = RowCodec.decode(row).settings().fork();
        if (fork != null) {
          forksBySource.computeIfAbsent(fork.source(), _ -> new ArrayList<>(1)).add(row);
        }
      }
    }
    return forksBySource.getOrDefault(source, List.of());
  }

  private static long inherited(StreamRow row) {
    StreamSettings.Fork fork = row.settings().fork();
    return fork == null ? 0 : fork.offset().n();
  }
}
