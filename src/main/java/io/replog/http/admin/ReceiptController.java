package io.replog.http.admin;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.replog.core.stream.StreamEntry;
import io.replog.evidence.Receipt;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Json;
import io.replog.http.problem.KeptFileHandler;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadableLog;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.http.response.ReaderThreads;
import io.replog.http.route.Permission;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.node.api.Node;
import jakarta.inject.Named;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Serves receipts. A receipt proves offline that a quorum has signed an entry. */
@Controller
final class ReceiptController {
  private static final String TIMEOUT = "timeoutMs";
  private static final long DEFAULT_TIMEOUT_MILLIS = 5_000;

  private final Node node;
  private final ReadableLog log;
  private final RequestAuthenticator authenticator;
  private final BufferedResponses responses;
  private final ReadExecutor readers;
  private final Permits waiting = new Permits(ReceiptResult.MAX_WAITING);

  ReceiptController(
      Node node,
      ReadableLog log,
      RequestAuthenticator authenticator,
      BufferedResponses responses,
      @Named(ReaderThreads.LONG_READERS) ReadExecutor readers) {
    this.responses = responses;
    this.readers = readers;
    this.node = node;
    this.log = log;
    this.authenticator = authenticator;
  }

  @Get("/messages/{sequence}/receipt")
  CompletableFuture<HttpResponse<?>> receipt(
      HttpRequest<?> request, @PathVariable String sequence) {
    QueryParameters query = QueryParameters.of(request, List.of(TIMEOUT));
    long wanted = QueryParameters.parse("a sequence", sequence, 1, Long.MAX_VALUE);
    Duration timeout = query.maxWait(TIMEOUT, DEFAULT_TIMEOUT_MILLIS);
    ClientConnection connection = ClientConnection.of(request);
    if (!waiting.tryAcquire()) {
      throw new ProblemException(waiting.exceeded("requests that wait for receipts"));
    }
    AsyncResponse pending = new AsyncResponse(connection);
    pending.closeWhenDone(() -> waiting.release());
    return log.prefetch(wanted, connection)
        .whenComplete(
            (_, failure) -> {
              if (failure != null) { // releases the quota
                pending.answerAsync(() -> CompletableFuture.failedFuture(failure));
              }
            })
        .thenCompose(_ -> await(wanted, timeout, pending, connection));
  }

  private CompletableFuture<HttpResponse<?>> await(
      long wanted, Duration timeout, AsyncResponse pending, ClientConnection connection) {
    pending.closeWhenDone(
        node.receipt(
            wanted,
            Objects.requireNonNullElse(connection.caller().token(), ""),
            timeout,
            outcome ->
                pending.answerAsync(
                    () ->
                        connection.supply(
                            outcome instanceof ReceiptResult.Given
                                ? readers.forData(node.wholeLog().isOld(wanted))
                                : Runnable::run,
                            () -> response(outcome, wanted, connection)))));
    return pending.response();
  }

  /** Creates a receipt on a reader thread, because the entry's frame can have megabytes. */
  private HttpResponse<?> response(
      ReceiptResult outcome, long sequence, ClientConnection connection) {
    return switch (outcome) {
      case ReceiptResult.Given(var source) -> {
        // a receipt has the entry's text; before the segments, only messages get one
        if (!authenticator.allows(connection.caller(), Permission.RAW)
            && node.log().frameAt(sequence).filter(StreamEntry::isStreamFrame).isPresent()) {
          yield authenticator.denial(connection.caller(), Permission.RAW);
        }
        Receipt receipt = source.get().orElse(null);
        yield receipt == null
            ? Problem.trimmed(sequence, node.log().firstSequence()).response()
            : responses.of(
                ListResponses.uncached(HttpResponse.ok()).contentType(MediaType.APPLICATION_JSON),
                Json.bytes(receipt::write),
                connection);
      }
      case ReceiptResult.NoEvidence(String why) ->
          Problem.invalid("this cluster issues no receipts: " + why).response();
      case ReceiptResult.NotFound(long last) ->
          Problem.notFound("there is no entry %d; the last is %d".formatted(sequence, last))
              .with("last", last)
              .response();
      case ReceiptResult.NotCommitted(long committed) ->
          new Problem(
                  Kind.NOT_COMMITTED,
                  "entry %d is not committed yet; the last committed entry is %d"
                      .formatted(sequence, committed))
              .with("committed", committed)
              .response();
      case ReceiptResult.Trimmed(long first) -> Problem.trimmed(sequence, first).response();
      case ReceiptResult.Unreadable(var cause) -> KeptFileHandler.problem(cause).response();
      case ReceiptResult.NoQuorum(int needed, int signed, List<String> missing) ->
          new Problem(
                  Kind.NOT_CERTIFIED,
                  "entry %d needs the signatures of %d nodes; %d signed in time"
                      .formatted(sequence, needed, signed))
              .with("needed", needed)
              .with("signed", signed)
              .with("missing", missing)
              .response();
      case ReceiptResult.Overloaded(int limit) ->
          new Problem(Kind.OVERLOADED, "already " + limit + " requests wait for receipts")
              .with("limit", limit)
              .response();
      case MasterApi.NotMaster(var active) -> Problem.notMaster(active).response();
    };
  }
}
