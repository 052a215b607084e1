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
import io.replog.history.EntryReader;
import io.replog.http.access.RequestAuthenticator;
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
import io.replog.http.read.ReadParameters;
import io.replog.http.read.ReadableLog;
import io.replog.http.read.SparsePage;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Permission;
import io.replog.node.api.Node;
import io.replog.node.read.Bounds;
import io.replog.node.read.ReadQuery;
import io.replog.node.read.ReadStep;
import io.replog.node.read.WaitRules;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves the log as a list or as a live stream of server-sent events. {@link WaitRules} chooses the
 * steps of a read, and this class takes them.
 */
@Controller("/messages")
final class MessagesController {
  private final Node node;
  private final WaitRules rules;
  private final ReadBarrier barrier;
  private final ListResponses lists;
  private final ReadableLog log;
  private final TailStreams tails;
  private final CursorLocator cursors;
  private final RequestAuthenticator authenticator;

  MessagesController(
      Node node,
      ReadBarrier barrier,
      ListResponses lists,
      ReadableLog log,
      TailStreams tails,
      CursorLocator cursors,
      RequestAuthenticator authenticator) {
    this.node = node;
    this.rules =
        new WaitRules(
            System::nanoTime,
            () -> node.log().firstSequence(),
            node::watermarks,
            () -> node.log().rawRanges().onlyMessagesFrom());
    this.barrier = barrier;
    this.lists = lists;
    this.log = log;
    this.tails = tails;
    this.cursors = cursors;
    this.authenticator = authenticator;
  }

  @Get
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> list(HttpRequest<?> request) {
    MessageFormat format = MessageFormat.of(request);
    ClientConnection connection = ClientConnection.of(request);
    boolean mayReadRaw = authenticator.allows(connection.caller(), Permission.RAW);
    ReadQuery query =
        format == MessageFormat.EVENTS
            ? ReadParameters.ofTail(request, mayReadRaw)
            : ReadParameters.ofList(request, mayReadRaw, node.manualEntries().isEmpty());
    return take(
        format == MessageFormat.EVENTS ? rules.tail(query) : rules.list(query), format, connection);
  }

  /** Takes a step and those that follow from it. */
  private CompletableFuture<? extends HttpResponse<?>> take(
      ReadStep step, MessageFormat format, ClientConnection connection) {
    return switch (step) {
      case ReadStep.Await(var query, var next) ->
          barrier.read(query, connection, bounds -> take(next.apply(bounds), format, connection));
      case ReadStep.FindStart(var query, var next) ->
          log.start(query, connection)
              .thenCompose(started -> take(next.apply(started), format, connection));
      case ReadStep.FindNear(var query, long sequence, var next) ->
          log.startNear(sequence, query, connection)
              .thenCompose(started -> take(next.apply(started), format, connection));
      case ReadStep.FindLastMessages(var query, long upTo, var next) ->
          log.startOfLastMessages(query, upTo, connection)
              .thenCompose(started -> take(next.apply(started), format, connection));
      case ReadStep.FindTime(var query, var next) ->
          log.search(query, connection)
              .thenComposeAsync(
                  found -> take(next.apply(found), format, connection), connection::execute);
      case ReadStep.FindCursor find ->
          cursors
              .locate(find.cursor(), find.query(), connection)
              .thenComposeAsync(
                  location -> onLocated(find, location, format, connection), connection::execute);
      case ReadStep.SendList(var query, var hashBefore, var bounds) ->
          list(query, hashBefore, format, bounds, connection);
      case ReadStep.SendTail(var query) -> tail(query, connection);
    };
  }

  private CompletableFuture<? extends HttpResponse<?>> onLocated(
      ReadStep.FindCursor find,
      Location location,
      MessageFormat format,
      ClientConnection connection) {
    ReadStep ifUnknown = find.ifUnknown();
    return switch (location) {
      case Found found -> take(find.ifFound().apply(found.hash()), format, connection);
      case Location.Unchecked _ -> take(find.ifFound().apply(null), format, connection);
      case Location.Truncated truncated ->
          CompletableFuture.completedFuture(truncated.problem().response());
      case Location.Unknown unknown ->
          ifUnknown == null
              ? CompletableFuture.completedFuture(unknown.problem().response())
              : take(ifUnknown, format, connection);
    };
  }

  private CompletableFuture<? extends HttpResponse<?>> tail(
      ReadQuery query, ClientConnection connection) {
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

  private CompletableFuture<? extends HttpResponse<?>> list(
      ReadQuery query,
      @Nullable Hash hash,
      MessageFormat format,
      Bounds bounds,
      ClientConnection connection) {
    boolean maySkip =
        query.showsMessages() && query.from() < node.log().rawRanges().onlyMessagesFrom();
    boolean isSingle = !maySkip && query.from() == query.end(bounds.last());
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
        query.passesHoles()
            ? new SparsePage(
                page, query.showsMessages() && !isManual ? entries : null, query.isSparse())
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
