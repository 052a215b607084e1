package io.replog.client;

import java.util.List;

/**
 * Consecutive changes of a {@linkplain ReplogClient#feed feed}. A page never ends inside a commit.
 *
 * @param changes in the log's order; may be empty
 * @param cursor where the feed continues, on any node. Store it together with the effects of the
 *     changes, also after an empty page
 * @param upToDate whether the consumer now has all that was acknowledged before this page's request
 */
public record FeedPage(List<FeedChange> changes, String cursor, boolean upToDate) {
  public FeedPage {
    changes = List.copyOf(changes);
  }
}
