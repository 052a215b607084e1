package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.http.follow.TailStreams;
import io.replog.http.problem.Problem;
import io.replog.http.read.CursorLocator;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.read.CursorLocator.Location.Found;
import io.replog.http.read.EntryListFormat;
import io.replog.http.read.EntryListSource;
import io.replog.http.read.EntryReader;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadBarrier;
import io.replog.http.read.ReadBarrier.Bounds;
import io.replog.http.read.ReadQuery;
import io.replog.http.read.ReadableLog;
import io.replog.http.read.SparsePage;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves the log as a list or as a live stream of server-sent events. */
@Controller("/messages")
final class MessagesController {
  private final Node node;
  private final ReadBarrier barrier;
  private final ListResponses lists;
  private final ReadableLog log;
  private final TailStreams tails;
  private final CursorLocator cursors;

  MessagesController(
      Node node,
      ReadBarrier barrier,
      ListResponses lists,
      ReadableLog log,
      TailStreams tails,
      CursorLocator cursors) {
    this.node = node;
    this.barrier = barrier;
    this.lists = lists;
    this.log = log;
    this.tails = tails;
    this.cursors = cursors;
  }

  @Get
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> list(HttpRequest<?> request) {
    MessageFormat format = MessageFormat.of(request);
    ClientConnection connection = ClientConnection.of(request);
    ReadQuery query =
        format == MessageFormat.EVENTS ? ReadQuery.ofTail(request) : ReadQuery.ofList(request);
    Long last = query.last();
    if (last != null) {
      return barrier.read(
          query.atLeast() == null ? query.withoutWaiting() : query,
          connection,
          bounds ->
              log.startNear(bounds.last() - last + 1, query, connection)
                  .thenCompose(started -> respondWithLast(started, format, bounds, connection)));
    }
    return log.start(query, connection)
        .thenCompose(started -> respond(started, format, connection));
  }

  /** A list ends where its count began, unless it has to wait for its first entry. */
  private CompletableFuture<HttpResponse<?>> respondWithLast(
      ReadQuery query, MessageFormat format, Bounds bounds, ClientConnection connection) {
    boolean waits = query.from() > bounds.last() && query.maxWait().isPositive();
    return (format == MessageFormat.EVENTS || waits
            ? respond(query, format, connection)
            : list(query, null, format, bounds, connection))
        .thenApply(response -> response);
  }

  private CompletableFuture<? extends HttpResponse<?>> respond(
      ReadQuery query, MessageFormat format, ClientConnection connection) {
    if (format == MessageFormat.EVENTS) {
      return tail(query, connection);
    }
    if (query.since() != null) {
      long deadline = System.nanoTime() + query.maxWait().toNanos();
      return listSince(
          query.atLeast() == null ? query.withoutWaiting() : query, deadline, format, connection);
    }
    Cursor after = query.after();
    return after == null
        ? barrier.read(query, connection, bounds -> list(query, null, format, bounds, connection))
        : listAfter(after, query, format, connection);
  }

  private CompletableFuture<? extends HttpResponse<?>> tail(
      ReadQuery query, ClientConnection connection) {
    if (query.since() != null) {
      // a rollback can put newer entries in the place of uncommitted ones; the stream skips older
      // ones
      long uncommitted = Math.max(query.from(), node.watermarks().committedSequence() + 1);
      return log.search(query, connection)
          .thenApplyAsync(
              found ->
                  tails.open(
                      query.at(Math.min(found, uncommitted), Duration.ZERO), null, connection),
              connection::execute);
    }
    Cursor after = query.after();
    if (after == null) {
      return CompletableFuture.completedFuture(tails.open(query, null, connection));
    }
    return cursors
        .locate(after, connection)
        .thenApplyAsync(
            location ->
                location instanceof Location.Truncated(Problem problem, Found common)
                        && common == null
                    ? problem.response()
                    : tails.open(query, location, connection),
            connection::execute);
  }

  /**
   * Responds with the entries since a time. If the read concern shows none, it waits and searches
   * again, because the entries that arrive may still be older.
   */
  private CompletableFuture<HttpResponse<?>> listSince(
      ReadQuery query, long deadlineNanos, MessageFormat format, ClientConnection connection) {
    return barrier.read(
        query,
        connection,
        bounds ->
            log.search(query, connection)
                .thenComposeAsync(
                    found -> {
                      Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
                      // a wait that has ended early without new entries means that the node stops
                      boolean mayWait =
                          query.atLeast() == null
                              && left.isPositive()
                              && (query.maxWait().isZero() || found != query.from());
                      if (found > bounds.last() && mayWait) {
                        return listSince(query.at(found, left), deadlineNanos, format, connection);
                      }
                      long from =
                          Math.min(found, Math.max(bounds.last() + 1, node.log().firstSequence()));
                      return list(query.at(from, Duration.ZERO), null, format, bounds, connection)
                          .thenApply(response -> response);
                    },
                    connection::execute));
  }

  /**
   * Responds with the entries after a cursor. If this node cannot tell yet whether its log contains
   * the cursor's entry, it waits for a commit at that sequence and then looks once more.
   */
  private CompletableFuture<HttpResponse<?>> listAfter(
      Cursor after, ReadQuery query, MessageFormat format, ClientConnection connection) {
    return cursors
        .locate(after, connection)
        .thenComposeAsync(
            location ->
                switch (location) {
                  case Found found ->
                      barrier.read(
                          query,
                          connection,
                          bounds -> list(query, found.hash(), format, bounds, connection));
                  case Location.Truncated truncated ->
                      CompletableFuture.completedFuture(truncated.problem().response());
                  case Location.Unknown unknown when query.maxWait().isZero() ->
                      CompletableFuture.completedFuture(unknown.problem().response());
                  case Location.Unknown unknown ->
                      barrier.read(
                          query.waitingForCommit(after),
                          connection,
                          bounds -> listAfter(after, query.withoutWaiting(), format, connection));
                },
            connection::execute);
  }

  /**
   * Responds with a list.
   *
   * @param hash hash of the entry before the first one, which the log must still contain; null if
   *     the client named a sequence instead of a cursor
   */
  private CompletableFuture<? extends HttpResponse<?>> list(
      ReadQuery query,
      @Nullable Hash hash,
      MessageFormat format,
      Bounds bounds,
      ClientConnection connection) {
    long from = query.from();
    long end = query.end(bounds.last());
    var page =
        new EntryListFormat.Page(from, Math.max(from, end + 1), bounds.last(), bounds.committed());
    EntryListFormat json = query.isSparse() ? new SparsePage(page) : page;
    EntryListFormat listFormat = format == MessageFormat.JSON ? json : new EntryListFormat.Lines();
    MutableHttpResponse<?> response = HttpResponse.ok().contentType(format.mediaType());
    if (!bounds.manualEntries().isEmpty()) {
      return lists.ofManual(response, connection, bounds.manualEntries(), listFormat, from, end);
    }
    int readBytes = from == end ? EntryReader.SINGLE_READ_BYTES : EntryReader.BULK_READ_BYTES;
    EntryReader entries = log.entries(from, hash, readBytes).sparse(query.isSparse());
    return log.requireNoHole(query, end, connection)
        .thenCompose(
            _ ->
                lists.of(
                    response,
                    connection,
                    share -> new EntryListSource(entries, listFormat, end, bounds.last(), share)));
  }
}
