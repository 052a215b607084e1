package io.replog.client;

import java.time.Duration;

/**
 * The next page of one stream, which the master has leased to a caller of {@link
 * ReplogClient#work}.
 *
 * @param stream the stream's name
 * @param from the reader's stored position, at which the page begins
 * @param attempt how often the present master has leased this position, from 1
 * @param skipped how many appends the stream had lost before a new reader's first page
 */
public record Claim(String stream, String from, StreamPage page, long attempt, long skipped) {
  /**
   * The settings of a worker.
   *
   * @param lease how long no other worker gets the stream, from 1 s to 1 h. It cannot be renewed
   * @param limit the most appends in a page, from 1 to 4000
   */
  public record Options(Duration lease, int limit, Failover failover) {
    public static final Options DEFAULT =
        new Options(Duration.ofSeconds(30), 100, Failover.DEFAULT);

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
    /** Claims the next page. This one returns when its lease is over. */
    FAILED
  }

  /** Does the work, on the thread that has called {@link ReplogClient#work}. */
  public interface Handler {
    /** Handles a page, which is not empty. An exception ends the work, and stores no position. */
    Result handle(Claim claim) throws ClientException;

    /**
     * Learns that a stream cannot be read at the reader's position, for example with 410 after
     * retention has passed it. The stream returns after each lease, until somebody moves the
     * reader. By default this ends the work.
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
              NamedStream.encode(claim.stream()).replace("%2F", "/"));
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
              NamedStream.encode(claim.stream()).replace("%2F", "/"),
              cause.problem().detail());
    }
  }
}
