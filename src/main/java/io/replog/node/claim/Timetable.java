package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Cutoff.Work;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The earliest times at which the paused and deferred jobs of a pool are due. The table of streams
 * is the schedule: if not all times fit the memory, a scan finds the next ones shortly before they
 * are needed. On the node's thread only, except for a {@link Scan}.
 */
final class Timetable {
  /** A {@link Cutoff} with its name, and its entry in a tree. */
  private static final int OVERHEAD_BYTES = 120;

  /** A scan for further times begins at most so long before the first of them. */
  private static final long SCAN_AHEAD_MILLIS = 30_000;

  private static final Cutoff NEVER = new Cutoff(Long.MAX_VALUE, "");

  private final String reader;
  private final ClaimLimits limits;
  private final AtomicLong bytesOfAll;
  private final TreeSet<Cutoff> times = new TreeSet<>();
  private long bytes;

  /** The jobs up to here count as due. */
  private Cutoff cutoff;

  /** {@link #times} has all times before this one. */
  private Cutoff horizon;

  /** The horizon after the running scan, unless that leaves out an earlier time; else null. */
  private @Nullable Cutoff nextHorizon;

  private int sizeAfterScan;

  Timetable(String reader, ClaimLimits limits, AtomicLong bytesOfAll, long nowMillis) {
    this.reader = reader;
    this.limits = limits;
    this.bytesOfAll = bytesOfAll;
    this.cutoff = new Cutoff(nowMillis, "");
    this.horizon = cutoff;
  }

  Cutoff cutoff() {
    return cutoff;
  }

  /** Returns when the next known job is due, or {@link Long#MAX_VALUE}. */
  long nextMillis() {
    return times.isEmpty() || times.getFirst().compareTo(horizon) >= 0
        ? Long.MAX_VALUE
        : times.getFirst().millis();
  }

  /** Returns the stream whose job is due at {@link #nextMillis}. */
  String nextName() {
    return times.getFirst().name();
  }

  /** Lets the next job count as due. */
  void releaseNext() {
    cutoff = times.getFirst();
    remove(cutoff);
  }

  void onChange(@Nullable StreamRow before, @Nullable StreamRow after) {
    Cutoff old = timeOf(before);
    if (old != null) {
      remove(old);
    }
    Cutoff time = timeOf(after);
    if (time != null) {
      add(time);
    }
  }

  boolean needsScan(long nowMillis) {
    return nextHorizon == null
        && times.size() <= sizeAfterScan / 2
        && horizon.millis() - SCAN_AHEAD_MILLIS <= nowMillis;
  }

  /**
   * Begins a scan of a snapshot that is taken now.
   *
   * @param rows the table, in which the end of the scan looks up what it has found
   */
  Scan beginScan(Function<String, @Nullable StreamRow> rows) {
    nextHorizon = NEVER;
    Cutoff from = horizon;
    long room = limits.room(bytes, bytesOfAll.get());
    return new Scan() {
      private final TreeSet<Cutoff> found = new TreeSet<>();
      private Cutoff firstLeftOut = NEVER;
      private long left = room;

      @Override
      public void visit(StreamRow row, Work work) {
        Cutoff time = work.hasTime() ? Cutoff.of(reader, row) : NEVER;
        if (time.compareTo(from) >= 0 && time.compareTo(firstLeftOut) < 0) {
          found.add(time);
          left -= bytes(time);
        }
        while (left < 0 && found.size() > 1) {
          firstLeftOut = found.removeLast();
          left += bytes(firstLeftOut);
        }
      }

      @Override
      public Runnable result() {
        return () -> {
          limitTo(firstLeftOut);
          found.stream()
              .filter(time -> time.equals(timeOf(rows.apply(time.name()))))
              .forEach(Timetable.this::add);
          horizon = limit();
          nextHorizon = null;
          sizeAfterScan = times.size();
        };
      }
    };
  }

  void clear() {
    times.clear();
    account(-bytes);
    nextHorizon = cutoff; // the result of a running scan adds nothing
  }

  private @Nullable Cutoff timeOf(@Nullable StreamRow row) {
    return row != null && cutoff.judge(reader, row).hasTime() ? Cutoff.of(reader, row) : null;
  }

  private Cutoff limit() {
    return nextHorizon == null ? horizon : nextHorizon;
  }

  private void add(Cutoff time) {
    if (time.compareTo(limit()) < 0 && times.add(time)) {
      account(bytes(time));
      if (limits.room(bytes, bytesOfAll.get()) < 0 && times.size() > 1) {
        limitTo(times.getLast());
        sizeAfterScan = times.size();
      }
    }
  }

  /** Forgets the times from this one on, which a later scan finds again. */
  private void limitTo(Cutoff end) {
    while (!times.isEmpty() && times.getLast().compareTo(end) >= 0) {
      remove(times.getLast());
    }
    if (end.compareTo(horizon) < 0) {
      horizon = end;
    }
    if (nextHorizon != null && end.compareTo(nextHorizon) < 0) {
      nextHorizon = end;
    }
  }

  private void remove(Cutoff time) {
    if (times.remove(time)) {
      account(-bytes(time));
    }
  }

  private void account(long moreBytes) {
    bytes += moreBytes;
    bytesOfAll.addAndGet(moreBytes);
  }

  private static long bytes(Cutoff time) {
    return OVERHEAD_BYTES + 2L * time.name().length();
  }
}
