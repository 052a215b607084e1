package io.replog.http.feed;

import io.micronaut.http.HttpRequest;
import io.replog.core.stream.Prefixes;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.Rfc3339;
import io.replog.node.read.FeedCursor;
import io.replog.node.read.FeedPage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A request for a page of the feed.
 *
 * @param limit the page ends at the next end of a commit after so many changes
 */
record FeedQuery(Prefixes prefixes, FeedPage.Start start, int limit, Duration maxWait) {
  private static final int DEFAULT_LIMIT = 10_000;
  private static final int MAX_LIMIT = 100_000;
  private static final String PREFIX = "prefix";

  /**
   * @throws ProblemException 400
   */
  static FeedQuery of(HttpRequest<?> request) {
    List<String> given = new ArrayList<>();
    Map<String, List<String>> single = new LinkedHashMap<>();
    for (Map.Entry<String, List<String>> parameter : request.getParameters()) {
      if (parameter.getKey().equalsIgnoreCase(PREFIX)) {
        given.addAll(parameter.getValue());
      } else {
        single.put(parameter.getKey(), parameter.getValue());
      }
    }
    QueryParameters query =
        QueryParameters.of(single, List.of(PREFIX, "after", "since", "limit", "wait"));
    int limit = (int) query.wholeNumber("limit", 1, MAX_LIMIT, DEFAULT_LIMIT);
    Duration maxWait = query.maxWait("wait", 0);
    try {
      Prefixes prefixes = Prefixes.of(given);
      FeedPage.Start start = start(query, prefixes);
      return new FeedQuery(
          prefixes, start, limit, start instanceof FeedPage.Now ? Duration.ZERO : maxWait);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static FeedPage.Start start(QueryParameters query, Prefixes prefixes) {
    String after = query.text("after");
    String since = query.text("since");
    if (after != null && since != null) {
      throw ProblemException.invalid(
          "the parameters \"after\" and \"since\" exclude each other; a cursor has its time");
    } else if (since != null) {
      return new FeedPage.Since(Rfc3339.millis("parameter \"since\"", since));
    }
    return switch (after) {
      case null -> new FeedPage.Oldest();
      case "now" -> new FeedPage.Now();
      default -> FeedCursor.parse(after, prefixes);
    };
  }
}
