package io.replog.core.stream;

import io.replog.core.stream.Heirs.Heir;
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

  private static final int MAX_CACHED = 10_000;

  /** The stream of a name. */
  private static final class Owner {
    int row;
    List<Heir> itself = List.of();
    boolean dependsOnForks;
    long inherited;
    long end;

    /** Entries of this name from here on are the stream's. Earlier ones may be a predecessor's. */
    long ownsFrom = Long.MAX_VALUE;
  }

  private final NumberedRows rows;
  private final Links.Lookup<RuntimeException> log;
  private final Map<Integer, Owner> owners = new HashMap<>();
  private final Heirs heirs;
  private @Nullable String undecided;

  /**
   * @param log returns null only for a dead entry, and {@link #UNREADABLE} for any other that it
   *     lacks
   */
  public Liveness(StreamTable.Snapshot table, Links.Lookup<RuntimeException> log) {
    this.rows = table.numbered();
    this.log = log;
    this.heirs = new Heirs(rows);
  }

  /**
   * Returns whether append {@code n} of a name is live, and with it its parts.
   *
   * @param bytes the length of the stream up to the end of this append
   * @param messagesFrom streams that are trimmed with the log have given up earlier entries
   */
  public boolean isLive(String name, long n, long bytes, long sequence, long messagesFrom) {
    int row = rows.numberOf(name);
    if (row < 0) {
      return false;
    }
    if (owners.size() == MAX_CACHED) {
      owners.clear();
    }
    Owner owner = owners.computeIfAbsent(row, this::ownerOf);
    if (n <= owner.inherited || n > owner.end) {
      return false;
    }
    for (Heir reader : readersOf(owner, n)) {
      if (!reader.floor().hides(n, bytes)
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
    StreamEntry.Append append =
        switch (entry) {
          case StreamEntry.Append original -> original;
          case StreamEntry.Copy copy -> copy.append();
          case StreamEntry.Part _,
              StreamEntry.Create _,
              StreamEntry.State _,
              StreamEntry.Update _,
              StreamEntry.Delete _ ->
              null;
          case null -> null;
        };
    return append != null
            && isLive(append.name(), append.end().n(), append.bytes(), sequence, messagesFrom)
        ? append
        : null;
  }

  /** Returns a fork with lost entries, for which a dead append may have passed as live; or null. */
  public @Nullable String undecided() {
    return undecided;
  }

  private Owner ownerOf(int row) {
    StreamRow own = rows.get(row);
    Owner owner = new Owner();
    owner.row = row;
    owner.itself = Heirs.itself(row, own);
    owner.dependsOnForks = Heirs.dependsOnForks(own);
    owner.inherited = Heirs.inherited(own);
    owner.end = own.end().n();
    if (owner.inherited == 0) {
      owner.ownsFrom = own.tail().first();
    }
    return owner;
  }

  private List<Heir> readersOf(Owner owner, long n) {
    return owner.dependsOnForks ? heirs.withForks(owner.itself, owner.row, n) : owner.itself;
  }

  /** A fork's {@code first} is its source's, so only the links tell which appends are its own. */
  private boolean owns(Owner owner, Heir reader, long n, long sequence) {
    if (owner.inherited > 0 && sequence < owner.ownsFrom) {
      StreamRow row = rows.get(reader.row());
      try {
        long own = Links.sequenceOf(nearestRow(owner, row), n, log);
        owner.ownsFrom = Math.min(owner.ownsFrom, own);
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

  /**
   * Returns the row from whose end the fewest links lead to an append of a name. That is the name's
   * own row if a reader keeps all its appends, because only then are all those links live.
   */
  private StreamRow nearestRow(Owner owner, StreamRow readersRow) {
    StreamRow own = rows.get(owner.row);
    boolean hasAllLinks =
        own.floor().isNone()
            && !own.settings().trimmedWithLog()
            && readersOf(owner, owner.end).stream().anyMatch(Heir::isWhole);
    return hasAllLinks ? own : readersRow;
  }
}
