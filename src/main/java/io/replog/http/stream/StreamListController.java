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
import io.replog.http.problem.Problem;
import io.replog.http.read.ListResponses;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.http.settings.HttpSettings;
import io.replog.http.stream.Confirmation.View;
import io.replog.trust.Caller;
import jakarta.inject.Named;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Serves what the table of streams knows: the list of streams, and the positions of readers. */
@Controller("/v1")
final class StreamListController {
  private static final int DEFAULT_LIMIT = 100;
  private static final int MAX_LIMIT = 1000;

  private final Confirmation confirmation;
  private final BufferedResponses buffered;
  private final Duration hold;
  private final Executor longReaders;

  StreamListController(
      Confirmation confirmation,
      BufferedResponses buffered,
      HttpSettings settings,
      @Named(ReaderThreads.LONG_READERS) Executor longReaders) {
    this.confirmation = confirmation;
    this.buffered = buffered;
    this.hold = settings.proxy().hold();
    this.longReaders = longReaders;
  }

  /** A list copies and scans the whole table, so lists take turns on the threads for long reads. */
  @Get("/streams")
  CompletableFuture<HttpResponse<?>> list(HttpRequest<?> request) {
    QueryParameters query = QueryParameters.of(request, List.of("prefix", "after", "limit"));
    int limit = (int) query.wholeNumber("limit", 1, MAX_LIMIT, DEFAULT_LIMIT);
    String prefix = name(request, query, "prefix");
    String after = name(request, query, "after");
    ClientConnection client = ClientConnection.of(request);
    Caller caller = client.caller();
    return confirmed(
        prefix,
        client,
        view ->
            client.supply(
                longReaders,
                () -> {
                  StreamTable.Snapshot table = confirmation.snapshot(view);
                  StreamList list = new StreamList(limit);
                  table
                      .rows()
                      .filter(row -> !row.gone() && caller.reaches(row.name()))
                      .filter(
                          row -> row.name().startsWith(prefix) && row.name().compareTo(after) > 0)
                      .forEach(list::add);
                  var head = HttpResponse.ok().contentType(MediaType.APPLICATION_JSON);
                  return buffered.of(ListResponses.uncached(head), list.json(), client);
                }));
  }

  @Get("/readers/{reader}/{name:.*}")
  @Produces(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> position(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    StreamPath.Position path = StreamPath.position(request.getUri().getRawPath());
    return confirmed(
        path.name(),
        ClientConnection.of(request),
        view -> {
          String offset =
              view.existing(path.name()).readers().stream()
                  .filter(reader -> reader.name().equals(path.reader()))
                  .map(StreamRow.Reader::offset)
                  .filter(stored -> !Offset.BEGINNING.equals(stored))
                  .map(String::valueOf)
                  .findFirst()
                  .orElse("-1");
          return CompletableFuture.completedFuture(
              ListResponses.uncached(HttpResponse.ok(offset).contentType(MediaType.TEXT_PLAIN)));
        });
  }

  /** A stream may have the name "null", which {@link QueryParameters} takes for no value. */
  private static String name(HttpRequest<?> request, QueryParameters query, String parameter) {
    return Objects.requireNonNullElse(
        query.text(parameter), Objects.toString(request.getParameters().get(parameter), ""));
  }

  private CompletableFuture<HttpResponse<?>> confirmed(
      String name,
      ClientConnection client,
      Function<View, CompletableFuture<? extends HttpResponse<?>>> answer) {
    AsyncResponse pending = new AsyncResponse(client);
    confirm(name, System.nanoTime() + hold.toNanos(), pending, client, answer);
    return pending.response();
  }

  private void confirm(
      String name,
      long deadlineNanos,
      AsyncResponse pending,
      ClientConnection client,
      Function<View, CompletableFuture<? extends HttpResponse<?>>> answer) {
    var _ =
        confirmation
            .lookUp(name, pending, client)
            .thenAccept(
                view -> {
                  Problem doubt = view.doubt();
                  if (doubt == null) {
                    pending.answerAsync(() -> answer.apply(view));
                  } else if (System.nanoTime() - deadlineNanos >= 0) {
                    pending.answer(doubt::response);
                  } else {
                    Runnable again = () -> confirm(name, deadlineNanos, pending, client, answer);
                    pending.schedule(Confirmation.RETRY_PAUSE, again);
                  }
                });
  }
}
