package io.replog.client;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next page of one stream, which the master has leased to a {@link Worker}.
 *
 * @param stream the stream's name
 * @param from the reader's stored position, at which the page begins
 * @param attempt 1 more than the failed attempts at this position. The count outlives a takeover,
 *     and begins anew after a deferral, and after the retry of a parked job
 * @param skipped how many appends the stream had lost before a new reader's first page
 */
public record Claim(String stream, String from, StreamPage page, long attempt, long skipped) {
  /**
   * Commits writes together with the position after this page, so that they happen exactly once.
   * Call it in the handler, on its thread. After a refusal, the handler may call it again.
   *
   * @return an offset for each write, as from {@link ReplogClient#commit(List)}. If a response is
   *     lost and the job is then done, these are each write's {@code at}, or else {@link
   *     NamedStream#BEGINNING}: the commit may also be another worker's
   * @throws IllegalStateException if the job is finished already
   * @throws CommitRefusedException also if the {@linkplain CommitRefusedException#isJobLost job is
   *     lost}. Let that one pass, and the worker reports it to {@link Handler#onConflict}
   */
  public List<String> finish(List<Write> writes) throws ClientException {
    return Finish.commit(this, writes);
  }

  /**
   * The settings of a worker.
   *
   * @param lease how long the page of a dead worker waits, from 1 s to 1 h. A worker renews it
   * @param limit the most appends in a page, from 1 to 4000. By default 1
   */
  public record Options(Duration lease, int limit, Failover failover) {
    public static final Options DEFAULT = new Options(Duration.ofSeconds(30), 1, Failover.DEFAULT);

    public Options withLease(Duration other) {
      return new Options(other, limit, failover);
    }

    public Options withLimit(int other) {
      return new Options(lease, other, failover);
    }

    public Options withFailover(Failover other) {
      return new Options(lease, limit, other);
    }
  }

  /** What the worker does after a page. */
  public enum Result {
    /** Stores the position, and claims the next page. */
    DONE,
    /** Stores the position, and ends the work. */
    DONE_AND_STOP,
    /** Reports the failure, and claims the next page. This one returns after a pause. */
    FAILED
  }

  /**
   * Does the work, on the thread that runs the worker. With a {@link Worker.Options#concurrency}
   * above 1, several threads call it at once, and one of them makes all calls about one claim.
   */
  public interface Handler extends OutageListener {
    /**
     * Handles a page, which is not empty. Whatever it throws is a failure of the page, and also
     * ends {@link ReplogClient#work}. An {@link OutOfMemoryError} ends every worker. An interrupt
     * tells the handler to stop.
     *
     * <p>A thread handles many pages, so keep a page's context, such as its tenant, in a {@link
     * ScopedValue}. A {@link ThreadLocal} outlasts the page, as in any thread pool.
     *
     * @throws Wait to defer or park the job, which ends no work
     */
    Result handle(Claim claim) throws ClientException;

    /** Returns the error that the pool shows after {@link #handle} has returned FAILED. */
    default String causeOfFailure(Claim claim) {
      return "the handler has returned FAILED";
    }

    /**
     * Learns of trouble that the worker survives, such as a lost lease. Any thread may call it. By
     * default this logs a warning.
     *
     * @param cause what the handler has thrown, or null
     */
    default void onWarning(String stream, String text, @Nullable Throwable cause) {
      System.getLogger(Claim.class.getName())
          .log(System.Logger.Level.WARNING, NamedStream.encodeName(stream) + ": " + text, cause);
    }

    /**
     * Learns that a stream cannot be read at the reader's position, for example with 410 after
     * retention has passed it. The stream returns after each pause, until somebody moves the
     * reader. By default this throws, which ends {@link ReplogClient#work}.
     *
     * <p>To go on after appends that are gone, override this method, and store the problem's {@code
     * resumeOffset} as the position.
     */
    default void onUnreadable(String stream, ProblemException cause) throws ClientException {
      throw cause;
    }

    /**
     * Learns that a new reader finds nothing left of a stream: all its {@link Claim#skipped}
     * appends are gone. The worker then stores the end. By default this logs a warning.
     */
    default void onAllSkipped(Claim claim) throws ClientException {
      System.getLogger(Claim.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "All {0} appends of the stream {1} are gone",
              claim.skipped(),
              NamedStream.encodeName(claim.stream()));
    }

    /**
     * Learns that the position after a handled page was not stored: another worker was first (412),
     * or the stream was deleted. By default this logs a warning, and the work goes on.
     */
    default void onConflict(Claim claim, ProblemException cause) throws ClientException {
      System.getLogger(Claim.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "The position in the stream {0} was not stored: {1}",
              NamedStream.encodeName(claim.stream()),
              cause.problem().detail());
    }
  }
}
