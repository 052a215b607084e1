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
  private static final int MAX_CACHED = 20_000;

  /**
   * The live appends of one name.
   *
   * @param from earlier entries belong to an earlier stream of this name
   * @param upTo the last append that the stream or one of its forks reads
   * @param heldUpTo the same for those that are not trimmed with the log
   */
  private record Range(long from, long upTo, long heldUpTo) {}

  /** A row that reads the appends of an ancestor up to this number. */
  @SuppressWarnings("ArrayRecordComponent") // a decoded row can be far larger
  private record Heir(byte[] row, long upTo) {}

  private final StreamTable.Snapshot table;
  private final Links.Lookup<RuntimeException> log;
  private final Map<String, Range> ranges = new HashMap<>();
  private @Nullable Map<String, List<byte[]>> forksBySource;

  /**
   * @param log may return null for any entry, which keeps more appends
   */
  public Liveness(StreamTable.Snapshot table, Links.Lookup<RuntimeException> log) {
    this.table = table;
    this.log = log;
  }

  /**
   * Returns whether append {@code n} of a name is live, and with it its parts.
   *
   * @param messagesFrom streams that are trimmed with the log have given up earlier entries
   */
  public boolean isLive(String name, long n, long sequence, long messagesFrom) {
    if (ranges.size() == MAX_CACHED) {
      ranges.clear();
    }
    Range range = ranges.computeIfAbsent(name, this::rangeOf);
    return sequence >= range.from()
        && n <= (sequence < messagesFrom ? range.heldUpTo() : range.upTo());
  }

  private Range rangeOf(String name) {
    byte[] encoded = table.encodedRow(name);
    if (encoded == null) {
      return new Range(0, 0, 0);
    }
    StreamRow owner = RowCodec.decode(encoded);
    StreamRow reader = owner;
    long upTo = 0;
    long heldUpTo = 0;
    ArrayDeque<Heir> heirs = new ArrayDeque<>(List.of(new Heir(encoded, owner.end().n())));
    while (!heirs.isEmpty() && heldUpTo < owner.end().n()) {
      Heir heir = heirs.removeFirst();
      StreamRow row = RowCodec.decode(heir.row());
      if (!row.gone()) {
        reader = heir.upTo() > upTo ? row : reader;
        upTo = Math.max(upTo, heir.upTo());
        heldUpTo = Math.max(heldUpTo, row.settings().trimmedWithLog() ? 0 : heir.upTo());
      } else {
        // forks of a row that is not gone read no more than that row, and for no longer
        for (byte[] fork : forksOf(row.name())) {
          StreamRow next = RowCodec.decode(fork);
          if (!next.name().equals(name)) {
            heirs.add(new Heir(fork, Math.min(heir.upTo(), inherited(next))));
          }
        }
      }
    }
    return upTo <= inherited(owner)
        ? new Range(0, 0, 0)
        : new Range(firstOwn(owner, reader), upTo, heldUpTo);
  }

  /** A fork's {@code first} is its source's, so only the links tell where its own appends begin. */
  private long firstOwn(StreamRow owner, StreamRow reader) {
    if (inherited(owner) == 0) {
      return owner.tail().first();
    }
    try {
      return Links.sequenceOf(reader, inherited(owner) + 1, log);
    } catch (UnreadableStreamException unknown) {
      return 0;
    }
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
