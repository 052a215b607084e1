package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work of a reader under a prefix, as the active master sees it.
 *
 * @param streams how many streams have appends after the reader's position, without the deferred
 *     and parked ones
 * @param appends the number of these appends
 * @param failing the streams whose last attempt has failed, also while a worker tries again
 * @param behind up to 100 streams, the failing and parked ones first; empty in a list of pools
 * @param deferred the streams whose job waits for its time
 * @param parked the streams whose job waits for a retry or a skip
 * @param dropped the unfinished appends that an expiry, a deletion, a cap or a cut has taken since
 *     the present master has known the pool
 * @param next in the view of one {@link Pools.State}: where the next page begins; else null
 */
public record Pool(
    String reader,
    String prefix,
    long streams,
    long appends,
    long running,
    long failing,
    long idleWorkers,
    Duration oldestWait,
    List<Behind> behind,
    long deferred,
    long parked,
    long dropped,
    @Nullable String next) {

  /** Creates a pool in which nothing is deferred, parked or dropped. */
  public Pool(
      String reader,
      String prefix,
      long streams,
      long appends,
      long running,
      long failing,
      long idleWorkers,
      Duration oldestWait,
      List<Behind> behind) {
    this(
        reader,
        prefix,
        streams,
        appends,
        running,
        failing,
        idleWorkers,
        oldestWait,
        behind,
        0,
        0,
        0,
        null);
  }

  /**
   * A stream with work.
   *
   * @param from the reader's position
   * @param state {@code waiting}, {@code running}, {@code failing}, {@code deferred}, {@code
   *     parked} or {@code gone}
   * @param attempt the last attempt that began at this position; 0 if none has
   * @param error a worker's text about the last failure; null if there was none
   * @param failedAlone whether the page of that failure had only the next append; otherwise that
   *     append may be a good one
   * @param retryIn the rest of the pause after that failure, or of a deferral; else null
   */
  public record Behind(
      String name,
      String from,
      long lag,
      String state,
      long attempt,
      @Nullable String error,
      boolean failedAlone,
      Duration since,
      @Nullable Duration retryIn) {
    public boolean isParked() {
      return state.equals("parked");
    }

    /** Returns whether the job is paused, deferred or parked, so that a retry would start it. */
    public boolean isHeldBack() {
      return retryIn != null || isParked();
    }

    private static Behind of(Json stream) {
      return new Behind(
          requireNonNullElse(stream.text("name"), ""),
          requireNonNullElse(stream.text("from"), NamedStream.BEGINNING),
          count(stream, "lag"),
          requireNonNullElse(stream.text("state"), ""),
          count(stream, "attempt"),
          stream.text("error"),
          requireNonNullElse(stream.bool("failedAlone"), false),
          Duration.ofMillis(count(stream, "sinceMs")),
          stream.number("retryInMs") == null
              ? null
              : Duration.ofMillis(count(stream, "retryInMs")));
    }
  }

  static Pool of(Json pool) {
    return new Pool(
        requireNonNullElse(pool.text("reader"), ""),
        requireNonNullElse(pool.text("prefix"), ""),
        count(pool, "streams"),
        count(pool, "appends"),
        count(pool, "running"),
        count(pool, "failing"),
        count(pool, "idleWorkers"),
        Duration.ofMillis(count(pool, "oldestWaitMs")),
        pool.objects("behind").stream().map(Behind::of).toList(),
        count(pool, "deferred"),
        count(pool, "parked"),
        count(pool, "dropped"),
        pool.text("next"));
  }

  private static long count(Json object, String member) {
    return requireNonNullElse(object.number(member), 0L);
  }
}
