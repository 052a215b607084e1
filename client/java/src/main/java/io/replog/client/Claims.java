package io.replog.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The requests by which one {@link Worker} claims pages. For one thread. */
final class Claims {
  /** Below the timeouts of common proxies. */
  private static final Duration WAIT = Duration.ofSeconds(10);

  private static final int MAX_PAGES = 256;

  private final Retries retries;
  private final String path;

  Claims(Retries retries, String reader, String prefix, Claim.Options options, int maxAttempts) {

    this.retries = retries;
    this.path =
        "/v1/claims/%s?prefix=%s&lease=%s&limit=%s&wait=%s"
                .formatted(
                    NamedStream.encode(reader),
                    NamedStream.encode(prefix),
                    options.lease().toMillis(),
                    options.limit(),
                    WAIT.toMillis())
            + (maxAttempts == 0 ? "" : "&maxAttempts=" + maxAttempts);
  }

  /** Returns at most so many pages, and none if no work has arrived in time. */
  List<JsonPage> next(int pages) throws ClientException {
    // a claim may be repeated, because the leases of a lost one expire
    return retries.send(Retries.Kind.POLL, node -> claimAt(node, Math.min(pages, MAX_PAGES)));
  }

  private List<JsonPage> claimAt(Transport node, int pages) throws ClientException {
    Response response =
        node.send(
            Request.of("POST", pages == 1 ? path : path + "&pages=" + pages), NamedStream.TIMEOUT);
    if (response.status() != 200 && response.status() != 204) {
      throw node.errorFrom(response);
    }
    String body = JsonPage.body(node, response);
    if (response.status() == 204) {
      return List.of();
    }
    String array = pages == 1 ? null : Json.takeOut(body, "pages").member();
    List<JsonPage> claimed = new ArrayList<>();
    for (String text : array == null ? List.of(body) : Json.split(array)) {
      JsonPage page = JsonPage.parse(node, response, text);
      if (page.lease() == null) {
        throw node.badAnswer(response, "a claimed page names no lease");
      }
      claimed.add(page);
    }
    return List.copyOf(claimed);
  }
}
