package io.replog.http.stream;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.Doubts;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadableLog;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.http.response.ReaderThreads;
import io.replog.node.read.ChangeJournal;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.View;
import io.replog.trust.Scope;
import jakarta.inject.Named;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves what the table of streams knows: the list of streams, its watch, and the positions of
 * readers.
 */
@Controller("/v1")
final class StreamListController {
  private static final int DEFAULT_LIMIT = 100;
  private static final int MAX_LIMIT = 1000;

  private final StreamReads reads;
  private final ChangeJournal journal;
  private final ReadIndex readIndex;
  private final ReadableLog log;
  private final BufferedResponses buffered;
  private final Duration hold;
  private final Executor lists;

  StreamListController(
      StreamReads reads,
      ChangeJournal journal,
      ReadableLog log,
      BufferedResponses buffered,
      @Named(ReaderThreads.LISTS) Executor lists) {
    this.reads = reads;
    this.journal = journal;
    this.readIndex = reads.index();
    this.log = log;
    this.buffered = buffered;
    this.hold = reads.settings().proxy().hold();
    this.lists = lists;
  }

  /** A list takes its snapshot only in its turn, so that waiting lists keep no rows in memory. */
  @Get("/streams")
  @Produces({MediaType.APPLICATION_JSON, MediaType.TEXT_EVENT_STREAM})
  CompletableFuture<HttpResponse<?>> list(HttpRequest<?> request) {
    QueryParameters query =
        QueryParameters.of(request, List.of("prefix", "after", "limit", "live"));
    int limit = (int) query.wholeNumber("limit", 1, MAX_LIMIT, DEFAULT_LIMIT);
    String prefix = name(request, query, "prefix");
    String after = name(request, query, "after");
    ClientConnection client = ClientConnection.of(request);
    String listable = client.caller().scope().listable(prefix);
    boolean isSigned = client.caller().scope() instanceof Scope.Signed;
    if (listable == null && (isSigned || query.has("live"))) {
      throw new ProblemException(RequestAuthenticator.mayNotList(client.caller()));
    } else if (listable != null && query.has("live")) {
      checkWatch(query, prefix);
      return confirmed(client, view -> () -> watch(view, listable, client));
    }
    return confirmed(
        client,
        view ->
            () ->
                client
                    .supply(
                        lists, () -> new StreamList(rows(view, listable, after), limit, !isSigned))
                    .thenCompose(list -> respond(list, client)));
  }

  @Get("/readers/" + StreamPath.READER_AND_NAME)
  @Produces(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> position(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    StreamPath.Position path = StreamPath.position(request.getUri().getRawPath());
    return confirmed(
        ClientConnection.of(request),
        view -> {
          StreamRow row = view.fullRow(path.name());
          return () ->
              CompletableFuture.completedFuture(
                  position(Doubts.existing(row, path.name()), path.reader()));
        });
  }

  private static void checkWatch(QueryParameters query, String prefix) {
    if (!"sse".equals(query.text("live"))) {
      throw ProblemException.invalid("parameter \"live\" must be sse");
    } else if (query.has("after") || query.has("limit")) {
      throw ProblemException.invalid(
          "a watch sends the whole list, so it takes neither \"after\" nor \"limit\"");
    } else if (!prefix.isEmpty() && !prefix.endsWith("/")) {
      throw ProblemException.invalid("the prefix of a watch must be empty, or end with /");
    }
  }

  private CompletableFuture<HttpResponse<?>> watch(
      View view, String prefix, ClientConnection client) {
    var events = new WatchEvents(reads, journal, view, prefix, client);
    return CompletableFuture.completedFuture(reads.tails().events(events, client));
  }

  private Iterator<StreamRow> rows(View view, @Nullable String prefix, String after) {
    return prefix == null
        ? Collections.emptyIterator()
        : snapshot(view).streams(prefix, after).iterator();
  }

  private CompletableFuture<HttpResponse<?>> respond(StreamList list, ClientConnection client) {
    var head = ListResponses.uncached(HttpResponse.ok().contentType(MediaType.APPLICATION_JSON));
    Share waiting = buffered.memory().newShare();
    waiting.require(list.jsonBytes());
    return Remainder.search(list.aging(), log, client)
        .thenApply(
            remainders -> {
              waiting.close();
              return buffered.of(head, list.json(remainders), client);
            });
  }

  private static HttpResponse<?> position(StreamRow row, String reader) {
    Offset stored = row.position(reader);
    String offset = stored.equals(Offset.BEGINNING) ? "-1" : stored.toString();
    return ListResponses.uncached(HttpResponse.ok(offset).contentType(MediaType.TEXT_PLAIN));
  }

  /**
   * Returns the whole table, at least as new as a confirmed view. Waits for the node's thread.
   *
   * @throws ProblemException 503, if the view no longer holds
   */
  private StreamTable.Snapshot snapshot(View confirmed) {
    CompletableFuture<Optional<StreamTable.Snapshot>> table = new CompletableFuture<>();
    readIndex.revisit(
        confirmed,
        view ->
            table.complete(view.doubt() == null ? Optional.of(view.snapshot()) : Optional.empty()));
    return table
        .completeOnTimeout(Optional.empty(), ReadIndex.LIMIT.toMillis(), TimeUnit.MILLISECONDS)
        .join()
        .orElseThrow(() -> new ProblemException(Doubts.problem(new Doubt.Late())));
  }

  /** A stream may have the name "null", which {@link QueryParameters} takes for no value. */
  private static String name(HttpRequest<?> request, QueryParameters query, String parameter) {
    return Objects.requireNonNullElse(
        query.text(parameter), Objects.toString(request.getParameters().get(parameter), ""));
  }

  private CompletableFuture<HttpResponse<?>> confirmed(ClientConnection client, Answer answer) {
    AsyncResponse pending = new AsyncResponse(client);
    confirm(System.nanoTime() + hold.toNanos(), pending, answer);
    return pending.response();
  }

  private void confirm(long deadlineNanos, AsyncResponse pending, Answer answer) {
    pending.closeWhenDone(
        readIndex.confirm(
            view -> {
              Doubt doubt = view.doubt();
              if (doubt == null) {
                pending.answerAsync(answer.from(view));
              } else if (System.nanoTime() - deadlineNanos >= 0) {
                pending.answer(() -> Doubts.problem(doubt).response());
              } else {
                pending.schedule(Doubts.RETRY_PAUSE, () -> confirm(deadlineNanos, pending, answer));
              }
            }));
  }

  private interface Answer {
    /** Reads the view on the node's thread. The result makes the response on the event loop. */
    Supplier<CompletableFuture<? extends HttpResponse<?>>> from(View view);
  }
}
