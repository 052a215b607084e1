package io.replog.http.forward;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.http.request.StreamPath;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Gets a read index from a master of release 0.3.0 or older, through the routes of clients. Newer
 * masters answer these requests too. Thread-safe.
 */
final class ReleasedMasterCalls {
  /** An empty page with the cursor of the committed entry. */
  private static final String LAST_PAGE = "/messages?concern=linearizable&last=0";

  /** An empty page without a cursor, for releases up to 0.2.0, which reject {@code last}. */
  private static final String FAR_PAGE =
      "/messages?concern=linearizable&limit=1&from=" + (1L << 62);

  private static final int PARALLEL_RENEWALS = 8;

  private final Forwarder forwarder;

  ReleasedMasterCalls(Forwarder forwarder) {
    this.forwarder = forwarder;
  }

  CompletableFuture<Reply> readIndex(String master, Request request) {
    return renew(master, request.renew())
        .thenCompose(
            isRenewed ->
                isRenewed
                    ? index(master, request.committed())
                    : completedFuture(new Doubt.CallFailed(503)));
  }

  /** Such a master renews a stream that is read. */
  private CompletableFuture<Boolean> renew(String master, List<String> names) {
    int count = Math.min(names.size(), PARALLEL_RENEWALS);
    CompletableFuture<Boolean> all = completedFuture(true);
    for (String name : names.subList(0, count)) {
      all =
          all.thenCombine(
              get(master, StreamPath.of(name) + "?offset=now"),
              (others, response) -> others && response.code() != 503);
    }
    List<String> rest = names.subList(count, names.size());
    return all.thenCompose(
        isRenewed ->
            isRenewed && !rest.isEmpty() ? renew(master, rest) : completedFuture(isRenewed));
  }

  private CompletableFuture<Reply> index(String master, long own) {
    return get(master, LAST_PAGE)
        .thenCompose(page -> page.code() == 400 ? get(master, FAR_PAGE) : completedFuture(page))
        .thenCompose(page -> withHash(master, page, own));
  }

  private CompletableFuture<Reply> withHash(String master, HttpResponse<?> page, long own) {
    Reply reply = ReadIndexJson.reply(page);
    if (!(reply instanceof Index index) || index.sequence() != own || own == 0) {
      return completedFuture(reply);
    }
    // with replog.messages.show, the cursor may name an earlier entry
    if (ReadIndexJson.members(page).get("cursor") instanceof String cursor
        && cursor.startsWith(own + "-")) {
      return completedFuture(new Index(own, cursor.substring(cursor.indexOf('-') + 1)));
    }
    return get(master, "/hash/" + own)
        .thenApply(
            response ->
                ReadIndexJson.members(response).get("hash") instanceof String hash
                    ? new Index(own, hash)
                    : new Doubt.CallFailed(response.code()));
  }

  private CompletableFuture<HttpResponse<?>> get(String master, String target) {
    return forwarder.ask(master, HttpMethod.GET, target, new byte[0]);
  }
}
