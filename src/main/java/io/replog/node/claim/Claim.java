package io.replog.node.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.read.Doubt;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A worker's request for the next page of any stream under a prefix.
 *
 * @param lease how long the reader's other workers do not get that stream
 */
public record Claim(String reader, String prefix, Duration lease, Pages pages) {
  /** Reads the log for a claim. */
  @FunctionalInterface
  public interface Pages {
    /**
     * Begins to read a page. Runs on the node's thread, and must neither block nor throw.
     *
     * @return completes when the page is ready to be sent; after a failure, the claim tries another
     *     stream
     */
    CompletableFuture<?> read(StreamRow row, Offset from);
  }

  /** The end of a claim. */
  public sealed interface Outcome {}

  /**
   * The lease has begun, for the page that was read last.
   *
   * @param attempt counts this master's leases at that position, from 1
   * @param giveBack ends the lease if the page cannot be sent; any thread may run it
   */
  public record Leased(int attempt, Runnable giveBack) implements Outcome {}

  /** The wait is over, and every stream with work is leased or passed over. */
  public record NoWork() implements Outcome {}

  /** The wait is over, and the claim has found only streams that it could not read. */
  public record Unreadable(Throwable cause) implements Outcome {}

  /** This node is not the active master. */
  public record NotMaster() implements Outcome {}

  /** This node cannot confirm that it is still the active master. */
  public record Unconfirmed(Doubt doubt) implements Outcome {}

  /** The master has as many of these things as it allows. */
  public record TooMany(String things, int limit) implements Outcome {}
}
