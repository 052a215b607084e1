package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.config.Show;
import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.history.EntryReader;
import io.replog.http.follow.TailStreams;
import io.replog.http.problem.Problem;
import io.replog.http.read.CursorLocator;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.read.CursorLocator.Location.Found;
import io.replog.http.read.EntryListFormat;
import io.replog.http.read.EntryListSource;
import io.replog.http.read.ListResponses;
import io.replog.http.read.MessageWait;
import io.replog.http.read.ReadBarrier;
import io.replog.http.read.ReadBarrier.Bounds;
import io.replog.http.read.ReadQuery;
import io.replog.http.read.ReadableLog;
import io.replog.http.read.SparsePage;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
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
  private final Show jsonShows;

  MessagesController(
      Node node,
      ReadBarrier barrier,
      ListResponses lists,
      ReadableLog log,
      TailStreams tails,
      CursorLocator cursors,
      HttpSettings settings) {
    this.node = node;
    this.barrier = barrier;
    this.lists = lists;
    this.log = log;
    this.tails = tails;
    this.cursors = cursors;
    this.jsonShows = settings.messages().show();
  }

  @Get
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> list(HttpRequest<?> request) {
    MessageFormat format = MessageFormat.of(request);
    ClientConnection connection = ClientConnection.of(request);
    // backups and the clients' readers of records use the other formats
    Show byDefault = format == MessageFormat.JSON ? jsonShows : Show.ENTRIES;
    ReadQuery query =
        format == MessageFormat.EVENTS
            ? ReadQuery.ofTail(request)
            : ReadQuery.ofList(request, byDefault);
    Long last = query.last();
    if (last != null) {
      return barrier.read(
          query.atLeast() == null ? query.withoutWaiting() : query,
          connection,
          bounds ->
              (query.showsMessages() && bounds.manualEntries().isEmpty()
                      ? log.startOfLastMessages(query, bounds.last(), connection)
                      : log.startNear(bounds.last() - last + 1, query, connection))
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
    if (query.since() != null && query.showsMessages()) {
      return startSince(query, connection)
          .thenCompose(started -> awaitList(started, null, format, connection));
    }
    if (query.since() != null) {
      long deadline = System.nanoTime() + query.maxWait().toNanos();
      return listSince(
          query.atLeast() == null ? query.withoutWaiting() : query, deadline, format, connection);
    }
    Cursor after = query.after();
    return after == null
        ? awaitList(query, null, format, connection)
        : listAfter(after, query, format, connection);
  }

  private CompletableFuture<? extends HttpResponse<?>> tail(
      ReadQuery query, ClientConnection connection) {
    if (query.since() != null) {
      return startSince(query, connection)
          .thenApply(started -> tails.open(started, null, connection));
    }
    Cursor after = query.after();
    if (after == null) {
      return CompletableFuture.completedFuture(tails.open(query, null, connection));
    }
    return cursors
        .locate(after, query, connection)
        .thenApplyAsync(
            location ->
                location instanceof Location.Truncated(Problem problem, Found common)
                        && common == null
                    ? problem.response()
                    : tails.open(query, location, connection),
            connection::execute);
  }

  /**
   * Returns the query with the first sequence for a reader that skips older entries. A rollback can
   * put newer entries in the place of uncommitted ones.
   */
  private CompletableFuture<ReadQuery> startSince(ReadQuery query, ClientConnection connection) {
    long uncommitted = Math.max(query.from(), node.watermarks().committedSequence() + 1);
    return log.search(query, connection)
        .thenApplyAsync(
            found -> query.at(Math.min(found, uncommitted), query.maxWait()), connection::execute);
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
        .locate(after, query, connection)
        .thenComposeAsync(
            location ->
                switch (location) {
                  case Found found -> awaitList(query, found.hash(), format, connection);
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

  /** Responds with a list when the barrier allows it. {@link MessageWait} waits for a message. */
  private CompletableFuture<HttpResponse<?>> awaitList(
      ReadQuery query, @Nullable Hash hash, MessageFormat format, ClientConnection connection) {
    return barrier.read(
        query.showsMessages() && query.atLeast() == null ? query.withoutWaiting() : query,
        connection,
        bounds -> list(query, hash, format, bounds, connection));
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
    boolean isSingle = !query.showsMessages() && query.from() == query.end(bounds.last());
    EntryReader entries =
        log.entries(
            query, hash, isSingle ? EntryReader.SINGLE_READ_BYTES : EntryReader.BULK_READ_BYTES);
    if (!query.showsMessages()) {
      return write(query, entries, format, bounds, connection);
    }
    if (query.since() != null) {
      entries.skipUntil(query.since());
    }
    return new MessageWait(
            node,
            barrier,
            log,
            query,
            entries,
            format == MessageFormat.JSON,
            connection,
            reached -> write(query, entries, format, reached, connection))
        .start(bounds);
  }

  private CompletableFuture<? extends HttpResponse<?>> write(
      ReadQuery query,
      EntryReader entries,
      MessageFormat format,
      Bounds bounds,
      ClientConnection connection) {
    long from = query.from();
    long end = query.at(entries.sequence(), Duration.ZERO).end(bounds.last());
    boolean isManual = !bounds.manualEntries().isEmpty();
    var page =
        new EntryListFormat.Page(from, Math.max(from, end + 1), bounds.last(), bounds.committed());
    EntryListFormat json =
        query.isSparse()
            ? new SparsePage(page, query.showsMessages() && !isManual ? entries : null)
            : page;
    EntryListFormat listFormat = format == MessageFormat.JSON ? json : new EntryListFormat.Lines();
    MutableHttpResponse<?> response = HttpResponse.ok().contentType(format.mediaType());
    if (isManual) {
      return lists.ofManual(response, connection, bounds.manualEntries(), listFormat, from, end);
    }
    return log.requireNoHole(query, end, connection)
        .thenCompose(
            _ ->
                lists.of(
                    response,
                    connection,
                    share -> new EntryListSource(entries, listFormat, end, bounds.last(), share)));
  }
}
