package io.replog.http.claim;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.JsonPages;
import io.replog.http.stream.PageLoader;
import io.replog.http.stream.ReadResult;
import io.replog.http.stream.Start;
import io.replog.http.stream.StreamReads;
import io.replog.node.claim.Claim;
import io.replog.replication.http.StreamBody;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Loads the pages of a claim or a skip when the node asks for them, and keeps them for the
 * response.
 */
final class ClaimPage implements Claim.Pages {
  /** A response with several pages has at most this many bytes of data. */
  private static final int MAX_BYTES = 1 << 20;

  private final StreamReads reads;
  private final ClientConnection client;
  private final PageLoader loader;
  private final int maxAppends;
  private final Map<String, ReadResult> further = new ConcurrentHashMap<>();
  private volatile @Nullable ReadResult page;

  /** Ends with the last page that the node has asked for. On the node's thread only. */
  private CompletableFuture<?> loading = completedFuture(null);

  ClaimPage(StreamReads reads, ClientConnection client, int maxAppends) {
    this.reads = reads;
    this.client = client;
    this.loader = reads.loader(client);
    this.maxAppends = maxAppends;
  }

  @Override
  public CompletableFuture<Claim.Extent> read(StreamRow row, Offset from, Claim.Width width) {
    CompletableFuture<Claim.Extent> first =
        loading
            .exceptionally(_ -> null) // the claim has handled that failure
            .thenComposeAsync(
                _ -> {
                  loader.release(); // the position may have moved while an earlier page was loaded
                  further.clear();
                  return load(row, from, width);
                },
                client::execute)
            .thenApply(
                result -> {
                  page = result;
                  return extent(result);
                });
    loading = first;
    return first;
  }

  /**
   * Loads one page after the other. After a page that fails, the later ones fail unread. The thread
   * that has read a page begins the next, because a change of threads takes longer than a read. The
   * node's thread thus copies pages from the cache, up to {@link #MAX_BYTES}.
   */
  @Override
  public CompletableFuture<Claim.Extent> readMore(StreamRow row, Offset from, Claim.Width width) {
    CompletableFuture<Claim.Extent> next =
        loading
            .thenCompose(
                _ -> {
                  requireRoom();
                  return load(row, from, width);
                })
            .thenApply(
                result -> {
                  requireRoom();
                  further.put(row.name(), result);
                  return extent(result);
                });
    loading = next;
    return next;
  }

  /** Returns the pages of the leases, each with further members. */
  HttpResponse<?> response(
      List<Claim.Grant> grants, Function<Claim.Grant, Map<String, ?>> members) {
    List<ReadResult> pages =
        grants.stream()
            .map(grant -> further.getOrDefault(grant.name(), requireNonNull(page)))
            .toList();
    return JsonPages.all(
        pages,
        i -> withTrace(pages.get(i), members.apply(grants.get(i))),
        reads.body(loader, client),
        false);
  }

  /** Returns the page that was read last, with further members. */
  HttpResponse<?> response(Map<String, ?> more) {
    return JsonPages.one(requireNonNull(page), withTrace(page, more), reads.body(loader, client));
  }

  /** Returns the error of the page that was read last, or null if the page has data. */
  @Nullable Problem problem() {
    return page instanceof ReadResult.Refused refused ? refused.problem() : null;
  }

  /** Frees the page with the response, unless a streamed body takes it over. */
  CompletableFuture<HttpResponse<?>> closeAfter(CompletableFuture<HttpResponse<?>> pending) {
    return pending.whenComplete(
        (response, _) -> {
          if (response == null || !(response.body() instanceof StreamBody)) {
            loader.close();
          }
        });
  }

  private static Map<String, ?> withTrace(ReadResult result, Map<String, ?> members) {
    String trace = result instanceof ReadResult.Data data ? data.page().first().trace() : null;
    if (trace == null) {
      return members;
    }
    Map<String, Object> all = new HashMap<>(members);
    all.put("traceparent", trace);
    return all;
  }

  private CompletableFuture<ReadResult> load(StreamRow row, Offset from, Claim.Width width) {
    return loader.read(
        row,
        new Start.At(from),
        switch (width) {
          case ONE -> 1;
          case USUAL -> maxAppends;
          case WIDE -> Links.PAGE_APPENDS;
        });
  }

  private void requireRoom() {
    if (loader.heldBytes() > MAX_BYTES) {
      throw new ProblemException(PageLoader.NO_MEMORY);
    }
  }

  private static Claim.Extent extent(ReadResult result) {
    return switch (result) {
      case ReadResult.Data data -> new Claim.Extent(data.page().next(), false);
      case ReadResult.Refused(_, _, Problem problem) ->
          problem.facts().get("resumeOffset") instanceof String resume
              ? new Claim.Extent(Offset.parse(resume), true)
              : new Claim.Extent(null, false);
    };
  }
}
