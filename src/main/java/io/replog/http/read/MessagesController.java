package io.replog.http.read;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.archive.Archive;
import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.read.CursorLocator.Location.Found;
import io.replog.http.read.ReadBarrier.Bounds;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.storage.log.LogRead;
import jakarta.inject.Named;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** Serves the log as a list or as a live stream of server-sent events. */
@Controller("/messages")
final class MessagesController {
  private final Node node;
  private final ReadBarrier barrier;
  private final ListResponses lists;
  private final BufferedResponses buffered;
  private final TailStreams tails;
  private final CursorLocator cursors;
  private final ExecutorService readers;
  private final ExecutorService longReaders;

  MessagesController(
      Node node,
      ReadBarrier barrier,
      ListResponses lists,
      BufferedResponses buffered,
      TailStreams tails,
      CursorLocator cursors,
      @Named(ReaderThreads.READERS) ExecutorService readers,
      @Named(ReaderThreads.LONG_READERS) ExecutorService longReaders) {
    this.node = node;
    this.barrier = barrier;
    this.lists = lists;
    this.buffered = buffered;
    this.tails = tails;
    this.cursors = cursors;
    this.readers = readers;
    this.longReaders = longReaders;
  }

  @Get
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> list(HttpRequest<?> request) {
    MessageFormat format = MessageFormat.of(request);
    ClientConnection connection = ClientConnection.of(request);
    LogStart first = node.log().start();
    ReadQuery query =
        format == MessageFormat.EVENTS ? ReadQuery.ofTail(request) : ReadQuery.ofList(request);
    Archive archive = node.archive();
    if (archive == null || !query.beginsBefore(first)) {
      return respond(query.startingAt(first), format, connection);
    }
    return connection
        .supply(archive.readers(), () -> startInArchive(query, archive))
        .thenComposeAsync(started -> respond(started, format, connection), connection::execute);
  }

  /** Fetches the first entry before the response begins, so that a failure becomes its status. */
  private static ReadQuery startInArchive(ReadQuery query, Archive archive) {
    if (query.since() != null) {
      return query.startingAt(archive.start());
    }
    if (archive.read(query.from(), null, Long.MAX_VALUE) instanceof LogRead.Trimmed(long first)) {
      throw new ProblemException(Problem.trimmed(query.from(), first));
    }
    return query;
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
      return search(query, connection)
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

  /** Finds the first sequence of the query's time. The search may read long frames. */
  private CompletableFuture<Long> search(ReadQuery query, ClientConnection connection) {
    long since = requireNonNull(query.since());
    Archive archive = node.archive();
    return archive != null && query.beginsBefore(node.log().start())
        ? connection.supply(archive.readers(), () -> archive.firstSince(since))
        : connection.supply(longReaders, () -> node.log().firstSince(since));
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
            search(query, connection)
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
    EntryListFormat listFormat =
        format == MessageFormat.JSON
            ? new EntryListFormat.Page(
                from, Math.max(from, end + 1), bounds.last(), bounds.committed())
            : new EntryListFormat.Lines();
    MutableHttpResponse<?> response = HttpResponse.ok().contentType(format.mediaType());
    if (!bounds.manualEntries().isEmpty()) {
      return connection.supply(
          readers,
          () ->
              buffered.of(
                  response,
                  manualEntries(bounds.manualEntries(), listFormat, from, end),
                  connection));
    }
    int readBytes = from == end ? EntryReader.SINGLE_READ_BYTES : EntryReader.BULK_READ_BYTES;
    EntryReader entries =
        hash == null
            ? new EntryReader(node.log(), from, readBytes)
            : EntryReader.after(node.log(), from - 1, hash, readBytes);
    return lists.of(
        response,
        connection,
        share ->
            new EntryListSource(
                entries.through(node.archive()), listFormat, end, bounds.last(), share));
  }

  /**
   * Writes the messages that a secondary without a cluster received by {@code POST /replicate}.
   * They are in memory and have no hash.
   */
  private static byte[] manualEntries(
      List<String> messages, EntryListFormat format, long from, long end) {
    Utf8JsonWriter out = new Utf8JsonWriter(1024);
    format.begin(out);
    for (long sequence = from; sequence <= end; sequence++) {
      byte[] message = messages.get((int) sequence - 1).getBytes(StandardCharsets.UTF_8);
      format.manualEntry(out, sequence, message, sequence == from);
    }
    format.end(out, null);
    return out.take();
  }
}
