package io.replog.node.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.read.Doubt;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A worker's request for the next pages of any streams under a prefix, one for each stream.
 *
 * @param lease how long the reader's other workers do not get that stream
 * @param maxPages the claim waits only for the first page
 * @param maxAttempts the master parks a job that has failed alone and so often; 0 for no limit
 */
public record Claim(
    String reader, String prefix, Duration lease, int maxPages, int maxAttempts, Pages pages) {
  /** The longest lease. */
  public static final long MAX_MILLIS = 3_600_000;

  /** How many appends a page may have. */
  public enum Width {
    ONE,
    /** As many as the claim asks for. */
    USUAL,
    /** As many as any page may have. */
    WIDE
  }

  /** Reads the log for a claim or a skip. */
  @FunctionalInterface
  public interface Pages {
    /**
     * Begins to read a page. Runs on the node's thread, and must neither block nor throw.
     *
     * @return completes when the page is ready to be sent; after a failure, the claim tries another
     *     stream
     */
    CompletableFuture<Extent> read(StreamRow row, Offset from, Width width);

    /**
     * Like {@link #read}, but keeps the earlier pages. {@link Claims} asks for all further pages at
     * once.
     *
     * @return fails if the response has no room for the page
     */
    default CompletableFuture<Extent> readMore(StreamRow row, Offset from, Width width) {
      return read(row, from, width);
    }
  }

  /**
   * How far a page reaches.
   *
   * @param next the offset after the page, or the first one that remains if its data is gone. Null
   *     if the page has another error
   */
  public record Extent(@Nullable Offset next, boolean isGone) {}

  /** The end of a claim. */
  public sealed interface Outcome {}

  /**
   * The leases have begun, each for the page of its stream that was read last.
   *
   * @param giveBack ends the leases if the pages cannot be sent; any thread may run it
   */
  public record Leased(List<Grant> grants, Runnable giveBack) implements Outcome {}

  /**
   * The lease of one stream.
   *
   * @param attempt one more than the failed attempts at that position
   * @param lease the id for a {@link LeaseAction}
   * @param length the worker renews within this time. It is at most the stream's TTL, because a new
   *     master learns of a lease only from its renewal
   */
  public record Grant(String name, int attempt, String lease, Duration length) {}

  /** The wait is over, and every stream with work is leased or passed over. */
  public record NoWork() implements Outcome {}

  /** Why a claim, an action on a lease or the view of a pool is not possible now. */
  public sealed interface Refusal extends Outcome, LeaseAction.Outcome, PoolView.Outcome {}

  /** The request has found only streams that it could not read. A claim's wait is over. */
  public record Unreadable(Throwable cause) implements Refusal {}

  /** This node is not the active master. */
  public record NotMaster() implements Refusal {}

  /** This node cannot confirm that it is still the active master. */
  public record Unconfirmed(Doubt doubt) implements Refusal {}

  /** The master has as many of these things as it allows. */
  public record TooMany(String things, int limit) implements Refusal {}
}
