package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.claim.Cutoff.Work;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How far a reader is behind under a prefix. One scan counts the streams and appends, and each
 * change of the table then corrects the counts, so they are exact. Deferred and parked jobs are no
 * backlog, and count apart.
 *
 * <p>The backlog also times as many of these streams as its memory allows. It begins to time a
 * stream that falls behind or makes progress whenever there is room, so a larger backlog is
 * sampled. If too few are left, a scan finds more. On the node's thread only, except for a {@link
 * Scan}.
 */
final class Backlog {
  /** A view shows so many streams. */
  static final int SHOWN = 100;

  /** A {@link Wait} with its name, and its entries in a map and a tree. */
  private static final int WAIT_OVERHEAD_BYTES = 200;

  /**
   * Dates the work of a stream in two batches, because appends have no times. So a stream whose
   * worker keeps up stays young, and one whose worker falls behind grows old.
   *
   * @param sinceNanos no append after the position is older
   * @param batchEnd the stream's end when that time was set
   * @param nextNanos when the first append after {@code batchEnd} came, if there is one
   */
  private record Wait(String name, long sinceNanos, long batchEnd, long nextNanos) {}

  /**
   * A stream in a scan's sample, which has the highest lots. Workers get streams by name and by id,
   * so a sample in either order would lose its old work first.
   */
  private record Drawn(String name, int lot) {}

  private final String reader;
  private final Supplier<Cutoff> cutoff;
  private final long maxBytes;
  private final Map<String, Wait> byName = new HashMap<>();
  private final TreeSet<Wait> byAge =
      new TreeSet<>(Comparator.comparingLong(Wait::sinceNanos).thenComparing(Wait::name));
  private long bytes;
  private final JobCounts counts = new JobCounts();

  /** Some of the streams that fail or are parked, for a view. */
  private final Set<String> troubled = new LinkedHashSet<>();

  private boolean hasBegun;
  private boolean isCounted;

  /** No stream that has work and no {@link Wait} has had it for longer. */
  private long untimedNanos;

  Backlog(String reader, Supplier<Cutoff> cutoff, long maxBytes) {
    this.reader = reader;
    this.cutoff = cutoff;
    this.maxBytes = maxBytes;
  }

  /** Returns false until the first scan has ended. */
  boolean isCounted() {
    return isCounted;
  }

  JobCounts counts() {
    return counts;
  }

  Stream<String> troubled() {
    return troubled.stream();
  }

  private Work judge(@Nullable StreamRow row) {
    return cutoff.get().judge(reader, row);
  }

  private boolean hasWork(@Nullable StreamRow row) {
    return judge(row).isBacklog();
  }

  /** Returns the timed streams, the oldest first. */
  Stream<String> oldest() {
    return byAge.stream().map(Wait::name);
  }

  /** Returns since when a stream has had its work, or the default if it is not timed. */
  long sinceNanos(String name, long byDefault) {
    Wait wait = byName.get(name);
    return wait == null ? byDefault : wait.sinceNanos();
  }

  /** Returns since when the oldest work has waited. The backlog must not be empty. */
  long oldestNanos() {
    return byAge.isEmpty() ? untimedNanos : byAge.getFirst().sinceNanos();
  }

  /** Returns whether a scan would add streams that a view lacks. */
  boolean lacksStreams() {
    return (byName.size() < Math.min(counts.streams, SHOWN) && bytes <= maxBytes * 3 / 4)
        || troubled.size() < Math.min(counts.failing + counts.parked, SHOWN / 2);
  }

  /** Corrects the counts after the cutoff has passed a job that was paused or deferred. */
  void onReleased(StreamRow row, Work before, long nowNanos) {
    counts.add(reader, row, before, -1);
    counts.add(reader, row, judge(row), 1);
    add(row, nowNanos);
  }

  void onChange(StreamTable.Applied change, long nowNanos) {
    if (!hasBegun) {
      return; // the snapshot will have this change
    }
    StreamRow before = change.before();
    StreamRow after = change.after();
    if (isCounted && counts.streams == byName.size()) {
      untimedNanos = nowNanos;
    }
    Work was = judge(before);
    Work is = judge(after);
    counts.add(reader, before, was, -1);
    counts.add(reader, after, is, 1);
    noteTrouble(change.name(), after, is);
    Wait wait = byName.get(change.name());
    if (after == null || !is.isBacklog()) {
      remove(change.name());
    } else if (before == null || !was.isBacklog()) {
      add(after, nowNanos);
    } else if (wait != null) {
      redate(wait, before, after, nowNanos);
    } else if (after.position(reader).n() > before.position(reader).n()) {
      add(after, nowNanos);
    }
  }

  /**
   * Begins a scan of a snapshot that is taken now. Only the first scan counts.
   *
   * @param rows the table, in which the end of the scan looks up what it has found
   */
  Scan beginScan(Function<String, @Nullable StreamRow> rows, long nowNanos) {
    boolean isFirst = !hasBegun;
    if (isFirst) {
      hasBegun = true;
      untimedNanos = nowNanos;
    }
    return new Scan() {
      private final PriorityQueue<Drawn> found =
          new PriorityQueue<>(Comparator.comparingInt(Drawn::lot));
      private long foundBytes;
      private final JobCounts foundCounts = new JobCounts();
      private final List<String> foundTroubled = new ArrayList<>();

      @Override
      public void visit(StreamRow row, Work work) {
        foundCounts.add(reader, row, work, 1);
        if (foundTroubled.size() < SHOWN && isTroubled(row, work)) {
          foundTroubled.add(row.name());
        }
        if (!work.isBacklog()) {
          return;
        }
        Drawn drawn = new Drawn(row.name(), Integer.reverse(row.id()));
        if (foundBytes < maxBytes || (!found.isEmpty() && drawn.lot() > found.element().lot())) {
          found.add(drawn);
          foundBytes += bytes(drawn.name());
          while (foundBytes - bytes(found.element().name()) >= maxBytes) {
            foundBytes -= bytes(found.remove().name());
          }
        }
      }

      @Override
      public Runnable result() {
        return () -> {
          if (isFirst) {
            isCounted = true;
            counts.add(foundCounts);
          }
          for (String name : foundTroubled) {
            StreamRow row = rows.apply(name);
            noteTrouble(name, row, judge(row));
          }
          for (Drawn drawn : found) {
            StreamRow row = rows.apply(drawn.name());
            if (row != null && hasWork(row)) {
              add(row, untimedNanos);
            }
          }
        };
      }
    };
  }

  private void noteTrouble(String name, @Nullable StreamRow row, Work work) {
    if (!isTroubled(row, work)) {
      troubled.remove(name);
    } else if (troubled.size() < SHOWN) {
      troubled.add(name);
    }
  }

  private boolean isTroubled(@Nullable StreamRow row, Work work) {
    return row != null
        && (work == Work.PARKED || (work.isBacklog() && row.job(reader).attempts() > 0));
  }

  private void redate(Wait wait, StreamRow before, StreamRow after, long nowNanos) {
    long end = after.end().n();
    long nextNanos = before.end().n() <= wait.batchEnd() ? nowNanos : wait.nextNanos();
    Wait next =
        after.position(reader).n() < wait.batchEnd()
            ? new Wait(wait.name(), wait.sinceNanos(), wait.batchEnd(), nextNanos)
            : new Wait(wait.name(), nextNanos, end, nowNanos);
    if (!next.equals(wait)) {
      byAge.remove(wait);
      byAge.add(next);
      byName.put(next.name(), next);
    }
  }

  private void add(StreamRow row, long sinceNanos) {
    if (bytes < maxBytes && !byName.containsKey(row.name())) {
      Wait wait = new Wait(row.name(), sinceNanos, row.end().n(), sinceNanos);
      byName.put(row.name(), wait);
      byAge.add(wait);
      bytes += bytes(row.name());
    }
  }

  private void remove(String name) {
    Wait wait = byName.remove(name);
    if (wait != null) {
      byAge.remove(wait);
      bytes -= bytes(name);
    }
  }

  private static long bytes(String name) {
    return WAIT_OVERHEAD_BYTES + 2L * name.length();
  }
}
