package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.Floor;
import io.replog.core.stream.NumberedRows;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Collects the appends that a step drops, and proves for the {@link StepAudit} that no stream reads
 * one. A stream reads all its appends from its floor on, so only its newest dropped append needs a
 * look, which may be an inherited one. The work therefore grows with the sum of the appends and the
 * rows, and not with their product. It checks the appends in batches, so that it needs only about
 * 25 bytes for each row.
 */
final class DroppedAppends {
  private static final int MAX_CACHED_ROWS = 1000;
  private static final int MIN_BATCH = 10_000;
  private static final int ROWS_PER_APPEND_OF_BATCH = 16;

  /** A dropped append, in a list that leads to the oldest one of its stream's ancestors. */
  private static final class Dropped {
    final long sequence;
    final long n;
    final long bytes;
    @Nullable Dropped older;

    /** Whether links have shown that an earlier stream with the same name has written it. */
    boolean isOfEarlierStream;

    /** The highest values from here to the end of the list. */
    long maxSequence;

    long maxBytes;

    /** A skew-binary jump pointer, with which a search in the list takes logarithmic time. */
    Dropped jump = this;

    int depth;

    Dropped(long sequence, StreamEntry.Append append, @Nullable Dropped older) {
      this.sequence = sequence;
      this.n = append.end().n();
      this.bytes = append.bytes();
      this.older = older;
    }

    /** Continues the list with one that is complete. */
    void link(@Nullable Dropped next) {
      precede(next);
      if (next != null) {
        depth = next.depth + 1;
        boolean isEven = next.depth - next.jump.depth == next.jump.depth - next.jump.jump.depth;
        jump = isEven ? next.jump.jump : next;
      }
    }

    void precede(@Nullable Dropped next) {
      older = next != null && next.isOfEarlierStream ? next.older : next;
      maxSequence =
          Math.max(isOfEarlierStream ? 0 : sequence, older == null ? 0 : older.maxSequence);
      maxBytes = Math.max(isOfEarlierStream ? 0 : bytes, older == null ? 0 : older.maxBytes);
    }
  }

  private final NumberedRows rows;
  private final long messagesFrom;
  private final LongFunction<byte @Nullable []> payloads;
  private final Map<Integer, StreamRow> cache = new HashMap<>();

  /** Null until a dropped append needs it. */
  private @Nullable ForkTree tree;

  /** By row: its newest dropped append of this batch. It leads to those at which forks begin. */
  private @Nullable Dropped[] newest = {};

  private int batchSize;

  /**
   * @param messagesFrom streams that are trimmed with the log have given up earlier entries
   * @param payloads returns an entry as it will be after the step; null if it is gone
   */
  DroppedAppends(
      StreamTable.Snapshot table, long messagesFrom, LongFunction<byte @Nullable []> payloads) {
    this.rows = table.numbered();
    this.messagesFrom = messagesFrom;
    this.payloads = payloads;
  }

  /**
   * Takes the dropped appends in the order of their sequences.
   *
   * @throws StepAudit.RefusedException if a batch is full, and a stream reads one of its appends
   */
  void add(long sequence, StreamEntry.Append append) {
    int number = rows.numberOf(append.name());
    StreamRow row = number < 0 ? null : rowOf(number);
    long n = append.end().n();
    if (row == null
        || sequence < row.tail().first()
        || n <= ForkTree.inherited(row)
        || n > row.end().n()) {
      return; // a deleted stream has written it
    }
    if (row.forks() == 0 && !row.gone() && hides(row, n, append.bytes(), sequence)) {
      return;
    }
    if (tree == null) {
      tree = new ForkTree(rows);
      newest = new Dropped[rows.size()];
    }
    // This append replaces those after which no fork begins before it. They have a higher number
    // only where a new stream has taken the name.
    long lastFork = tree.offsetBelow(n);
    Dropped older = newest[number];
    for (; older != null && older.n > lastFork; older = older.older) {
      batchSize--;
    }
    newest[number] = new Dropped(sequence, append, older);
    if (++batchSize >= Math.max(MIN_BATCH, rows.size() / ROWS_PER_APPEND_OF_BATCH)) {
      requireNoReader();
    }
  }

  /**
   * @throws StepAudit.RefusedException if a stream reads one of the appends
   */
  void requireNoReader() {
    if (batchSize > 0) {
      requireNonNull(tree).forEachAfterItsSource(this::check);
      Arrays.fill(newest, null);
      batchSize = 0;
    }
  }

  private StreamRow rowOf(int number) {
    if (cache.size() == MAX_CACHED_ROWS) {
      cache.clear();
    }
    return cache.computeIfAbsent(number, _ -> rows.get(number).forReads());
  }

  /** Continues a row's list with the appends that it has inherited, and checks that list. */
  private void check(int number, int source) {
    Dropped ofSource = source < 0 ? null : newest[source];
    if (newest[number] == null && ofSource == null) {
      return;
    }
    StreamRow row = rows.get(number);
    List<Dropped> own = new ArrayList<>();
    for (Dropped at = newest[number]; at != null; at = at.older) {
      own.add(at);
    }
    newest[number] = newestUpTo(ofSource, ForkTree.inherited(row));
    for (Dropped next : own.reversed()) {
      next.link(newest[number]);
      newest[number] = next;
    }
    if (!row.gone()) {
      requireUnread(row, newest[number]);
    }
  }

  private static @Nullable Dropped newestUpTo(@Nullable Dropped list, long offset) {
    Dropped at = list;
    while (at != null && at.n > offset) {
      at = at.depth > 0 && at.jump.n > offset ? at.jump : at.older;
    }
    return at;
  }

  /** Looks beyond the newest append only if an earlier stream of some name is in the list. */
  private void requireUnread(StreamRow row, @Nullable Dropped newest) {
    List<Dropped> visited = new ArrayList<>();
    for (Dropped at = newest; at != null; at = at.older) {
      if (hides(row, at.n, at.maxBytes, at.maxSequence)) {
        break;
      }
      visited.add(at);
      if (!at.isOfEarlierStream && !hides(row, at.n, at.bytes, at.sequence)) {
        long found = follow(row, at);
        if (found == at.sequence) {
          throw new StepAudit.RefusedException(
              found, "the stream " + StreamName.toPath(row.name()) + " reads it");
        } else if (found < at.sequence) {
          break;
        }
        at.isOfEarlierStream = true;
      }
    }
    visited.reversed().forEach(at -> at.precede(at.older)); // no further fork repeats this walk
  }

  /**
   * Follows a row's links to its append with the number of a dropped one. Returns that sequence, or
   * an earlier one than the dropped append's if the links end at the row's floor or lead past it.
   */
  private long follow(StreamRow row, Dropped wanted) {
    long n = row.end().n();
    int index = 0;
    for (; (n & (n - 1)) >= wanted.n; index++) {
      n &= n - 1;
    }
    long at = row.tail().frontier().get(index);
    while (n > wanted.n) {
      byte[] payload = at > wanted.sequence ? payloads.apply(at) : null;
      StreamEntry entry = payload == null ? null : StreamEntry.decode(at, payload);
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
      if (append == null) {
        return 0;
      }
      int link = 63 - Long.numberOfLeadingZeros(n - wanted.n);
      at = append.links().get(link);
      n -= 1L << link;
    }
    return at;
  }

  private boolean hides(StreamRow row, long n, long bytes, long sequence) {
    Floor floor = row.floor();
    return n <= floor.n()
        || (floor.bytes() > 0 && bytes <= floor.bytes())
        || (row.settings().trimmedWithLog() && sequence < messagesFrom);
  }
}
