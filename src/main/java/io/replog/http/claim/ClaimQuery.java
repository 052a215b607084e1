package io.replog.http.claim;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpRequest;
import io.replog.core.stream.Links;
import io.replog.core.stream.StreamName;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import io.replog.node.claim.Claim;
import java.time.Duration;
import java.util.List;

/**
 * The path and the parameters of a claim.
 *
 * @param limit most appends in a page
 * @param pages most pages; 0 for one page that is the whole response
 * @param maxAttempts 0 for no limit
 */
record ClaimQuery(
    String reader,
    String prefix,
    Duration lease,
    Duration maxWait,
    int limit,
    int pages,
    int maxAttempts) {
  private static final long DEFAULT_MS = 30_000;
  private static final long MIN_LEASE_MS = 1000;
  private static final int DEFAULT_LIMIT = 1;
  private static final int MAX_PAGES = 256;
  private static final int MAX_ATTEMPTS = 1_000_000;

  /**
   * Parses a request.
   *
   * @throws ProblemException 400
   */
  static ClaimQuery of(HttpRequest<?> request) {
    if (request.getContentLength() > "null".length()) { // some clients send that or {} for no body
      throw ProblemException.invalid(
          "a claim has no body; put prefix, lease, wait, limit, pages and maxAttempts into the"
              + " query");
    }
    QueryParameters query =
        QueryParameters.of(
            request, List.of("prefix", "lease", "wait", "limit", "pages", "maxAttempts"));
    return new ClaimQuery(
        StreamPath.claimant(StreamPath.CLAIMS, request.getUri().getRawPath()),
        prefix(request, query),
        Duration.ofMillis(query.wholeNumber("lease", MIN_LEASE_MS, Claim.MAX_MILLIS, DEFAULT_MS)),
        query.maxWait("wait", DEFAULT_MS),
        (int) query.wholeNumber("limit", 1, Links.PAGE_APPENDS, DEFAULT_LIMIT),
        (int) query.wholeNumber("pages", 1, MAX_PAGES, 0),
        (int) query.wholeNumber("maxAttempts", 1, MAX_ATTEMPTS, 0));
  }

  /** Rejects what a worker would wait for in vain. */
  static String prefix(HttpRequest<?> request, QueryParameters query) {
    String text =
        query.has("prefix") ? query.text("prefix") : request.getParameters().get("prefix");
    String rule;
    if (text == null) {
      rule = "is required";
    } else if (text.contains("*")) {
      rule = "must not have *";
    } else if (text.startsWith("/") || text.contains("//")) {
      rule = "must neither begin with / nor have //";
    } else if (text.getBytes(UTF_8).length > StreamName.MAX_BYTES) {
      rule = "may have at most " + StreamName.MAX_BYTES + " bytes";
    } else {
      return text;
    }
    throw ProblemException.invalid(
        "parameter \"prefix\" "
            + rule
            + ": it is the beginning of the streams' names, such as orders/");
  }
}
