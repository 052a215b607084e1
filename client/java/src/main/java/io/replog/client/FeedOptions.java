package io.replog.client;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The options of a {@linkplain ReplogClient#feed feed}.
 *
 * @param after the cursor of a page of the same prefixes, or {@link NamedStream#NOW}; null for the
 *     beginning
 * @param since begin with the first append of this time or later. It counts only without a cursor
 * @param known returns the id of each stream in the consumer's tables, by its name. If the log no
 *     longer has all deletions after the cursor, the feed calls it on the listener's thread, and
 *     reports those of these streams that are gone. Without it, the feed fails there with 410
 * @param follow false to end after the first page that is up to date
 */
public record FeedOptions(
    @Nullable String after,
    @Nullable Instant since,
    @Nullable Supplier<Map<String, String>> known,
    boolean follow,
    Failover failover,
    OutageListener outages) {
  public static final FeedOptions DEFAULT =
      new FeedOptions(null, null, null, true, Failover.DEFAULT, new OutageListener() {});

  public FeedOptions {
    if (after != null && after.isBlank()) {
      throw new IllegalArgumentException("the cursor is empty");
    }
    requireNonNull(failover, "failover");
    requireNonNull(outages, "outages");
  }

  public FeedOptions withAfter(@Nullable String other) {
    return new FeedOptions(other, since, known, follow, failover, outages);
  }

  public FeedOptions withSince(@Nullable Instant other) {
    return new FeedOptions(after, other, known, follow, failover, outages);
  }

  public FeedOptions withKnown(Supplier<Map<String, String>> other) {
    return new FeedOptions(after, since, other, follow, failover, outages);
  }

  public FeedOptions withFollow(boolean other) {
    return new FeedOptions(after, since, known, other, failover, outages);
  }

  public FeedOptions withFailover(Failover other) {
    return new FeedOptions(after, since, known, follow, other, outages);
  }

  public FeedOptions withOutages(OutageListener other) {
    return new FeedOptions(after, since, known, follow, failover, other);
  }
}
