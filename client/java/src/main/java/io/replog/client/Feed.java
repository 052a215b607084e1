package io.replog.client;

import static java.util.stream.Collectors.joining;

import io.replog.client.Retries.Kind;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One call of {@link ReplogClient#feed}. */
final class Feed {
  /** Below the timeouts of common proxies. */
  private static final int WAIT_MILLIS = 20_000;

  /** A page has about 1 MiB, but never ends inside a commit. */
  private static final int MAX_PAGE_BYTES = 256 << 20;

  private static final Problem OLD_NODE =
      new Problem(501, "", "The node has no feed", "the feed needs 0.14.0 on every node", Map.of());

  private final Retries retries;
  private final List<String> prefixes;
  private final FeedOptions options;
  private final String path;

  Feed(Retries retries, List<String> prefixes, FeedOptions options) {
    if (prefixes.isEmpty()) {
      throw new IllegalArgumentException("a feed needs a prefix; the empty one means all streams");
    }
    if (prefixes.stream().anyMatch(prefix -> !prefix.isEmpty() && !prefix.endsWith("/"))) {
      throw new IllegalArgumentException("each prefix of a feed must be empty, or end with /");
    }
    this.retries = retries;
    this.prefixes = List.copyOf(prefixes);
    this.options = options;
    this.path =
        prefixes.stream()
            .map(NamedStream::encode)
            .collect(joining("&prefix=", "/v1/feed?prefix=", ""));
  }

  void run(Predicate<FeedPage> listener) throws ClientException {
    String cursor = options.after();
    boolean wasUpToDate = false;
    while (true) {
      FeedPage page = next(path + start(cursor) + (wasUpToDate ? "&wait=" + WAIT_MILLIS : ""));
      boolean isNews =
          !page.changes().isEmpty()
              || !page.cursor().equals(cursor)
              || (page.upToDate() && !wasUpToDate);
      if ((isNews && !listener.test(page)) || (page.upToDate() && !options.follow())) {
        return;
      }
      cursor = page.cursor();
      wasUpToDate |= page.upToDate();
    }
  }

  private String start(@Nullable String cursor) {
    if (cursor != null) {
      return "&after=" + NamedStream.encode(cursor);
    }
    Instant since = options.since();
    return since == null ? "" : "&" + Times.sinceParameter(since);
  }

  private FeedPage next(String target) throws ClientException {
    Set<URI> oldNodes = new HashSet<>();
    URI[] asked = new URI[1];
    while (true) {
      try {
        return retries.send(
            Kind.POLL,
            node -> {
              asked[0] = node.url();
              return fetch(node, target);
            });
      } catch (ProblemException e) {
        String resume = e.problem().facts().get("resumeCursor");
        var known = options.known();
        if (e.status() == 410 && resume != null && known != null) {
          return new FeedPage(deletionsAmong(known.get()), resume, false);
        } else if (e.status() != 404) {
          throw e;
        }
        retries.putLast(asked[0]);
        if (!oldNodes.add(asked[0]) || oldNodes.contains(retries.currentUrl())) {
          throw new ProblemException(OLD_NODE);
        }
      }
    }
  }

  private static FeedPage fetch(Transport node, String target) throws ClientException {
    Response response = node.send(Request.of("GET", target), NamedStream.TIMEOUT);
    if (response.status() != 200) {
      throw node.errorFrom(response);
    }
    try {
      return FeedParser.parse(node.bytes(response, MAX_PAGE_BYTES));
    } catch (IOException e) {
      throw node.badAnswer(response, "the response is no page of a feed: " + e.getMessage());
    }
  }

  /** Returns a deletion for each stream under the prefixes that is gone, or has another id now. */
  private List<FeedChange> deletionsAmong(Map<String, String> known) throws ClientException {
    Map<String, String> unlisted = new TreeMap<>(known);
    if (unlisted.containsValue(null)) { // such a stream would count as deleted
      throw new IllegalArgumentException("known must return the id of each stream");
    }
    unlisted.keySet().removeIf(name -> prefixes.stream().noneMatch(name::startsWith));
    for (String prefix : prefixes) {
      if (unlisted.keySet().stream().anyMatch(name -> name.startsWith(prefix))) {
        ListedStream.find(
            retries,
            prefix,
            "&limit=1000",
            listed -> {
              if (listed.stream().id() == null) {
                throw new ProblemException(OLD_NODE);
              }
              unlisted.remove(listed.stream().name(), listed.stream().id());
              return false;
            });
      }
    }
    return unlisted.keySet().stream().<FeedChange>map(FeedChange.Deleted::new).toList();
  }
}
