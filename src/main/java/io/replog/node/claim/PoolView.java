package io.replog.node.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@link Claims} shows of pools. */
public final class PoolView {
  private PoolView() {}

  /** The answer to {@link Claims#view}, {@link Claims#list} or {@link Claims#forget}. */
  public sealed interface Outcome
      permits Details, Listing, Forgotten, InUse, HasWaits, NotCleared, Claim.Refusal {}

  /** What identifies a pool. */
  public record Name(String reader, String prefix) {
    boolean has(String otherReader, String stream) {
      return reader.equals(otherReader) && stream.startsWith(prefix);
    }
  }

  /** The master no longer reports the pool's work. */
  public record Forgotten() implements Outcome {}

  /** The master keeps the pool, because so many of its workers have a lease or wait for one. */
  public record InUse(int workers) implements Outcome {}

  /** The master keeps the pool, because so many of its jobs are deferred or parked. */
  public record HasWaits(long jobs) implements Outcome {}

  /** The master keeps the pool, because it could not clear the attempts in this stream. */
  public record NotCleared(String stream, StreamOutcome why) implements Outcome {}

  /**
   * Selects the streams of a view, which then come in the order of their names.
   *
   * @param state {@code FAILING}, {@code DEFERRED} or {@code PARKED}
   * @param after the last name of the previous page, or empty
   * @param isByDueTime whether the view instead has the streams that are due next, in that order
   *     and without a further page
   */
  public record Filter(State state, String after, boolean isByDueTime) {
    public Filter(State state, String after) {
      this(state, after, false);
    }
  }

  /**
   * One pool. Without a {@link Filter}, its failing and parked streams come first, and then those
   * that have waited longest.
   *
   * @param next the {@link Filter#after} of the next page, or null
   */
  public record Details(Totals totals, List<Behind> behind, @Nullable String next)
      implements Outcome {}

  /** The pools that workers have claimed from, by reader and prefix. */
  public record Listing(List<Totals> pools, List<Unclaimed> unclaimed) implements Outcome {}

  /**
   * A reader that is behind in streams that belong to none of its pools.
   *
   * @param prefix the folder that has all these streams
   * @param streams at least so many
   */
  public record Unclaimed(String reader, String prefix, long streams) {}

  /**
   * The sums of a pool.
   *
   * @param streams those with appends after the reader's position, unless they are deferred or
   *     parked
   * @param appends the sum of their lags
   * @param queued streams that a claim could get now
   * @param failing streams whose last attempt has failed, also while a worker tries again
   * @param dropped the unfinished appends that an expiry, a deletion, a cap or a cut has taken
   *     since this master has known the pool, or has been told to forget it
   */
  public record Totals(
      String reader,
      String prefix,
      long streams,
      long appends,
      long queued,
      int running,
      long failing,
      int idleWorkers,
      long oldestWaitMillis,
      long deferred,
      long parked,
      long dropped) {
    /** Returns the totals of a pool without work. */
    public static Totals empty(Name pool) {
      return new Totals(pool.reader(), pool.prefix(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
    }

    Totals withOldestWait(long millis) {
      return new Totals(
          reader,
          prefix,
          streams,
          appends,
          queued,
          running,
          failing,
          idleWorkers,
          streams == 0 ? 0 : millis,
          deferred,
          parked,
          dropped);
    }
  }

  /** What happens to a stream that has work. */
  public enum State {
    WAITING,
    RUNNING,
    FAILING,
    DEFERRED,
    PARKED,
    /** A cap, a cut or a gap has passed the position. */
    GONE
  }

  /**
   * A stream that has work.
   *
   * @param lag the appends after the position, without those below the row's floor
   * @param attempt the last one that has begun at this position, or 0
   * @param error null unless an attempt at this position has failed
   * @param failedAlone whether the page of that failure had only the next append
   * @param retryInMillis null unless the stream pauses, or is deferred
   */
  public record Behind(
      StreamRow row,
      Offset from,
      long lag,
      State state,
      int attempt,
      @Nullable String error,
      boolean failedAlone,
      long sinceMillis,
      @Nullable Long retryInMillis) {}
}
