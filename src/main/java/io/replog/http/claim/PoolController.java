package io.replog.http.claim;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRow;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.append.StreamResponses;
import io.replog.http.problem.Json;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadableLog;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.Remainder;
import io.replog.node.claim.Claim;
import io.replog.node.claim.Claims;
import io.replog.node.claim.PoolView;
import io.replog.node.claim.PoolView.Behind;
import io.replog.node.claim.PoolView.Totals;
import io.replog.trust.Caller;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/** Serves {@code GET /v1/pools} and {@code /v1/pools/READER}. */
@Controller
final class PoolController {
  private final Claims claims;
  private final ClaimRouting routing;
  private final ReadableLog log;
  private final BufferedResponses buffered;

  PoolController(Claims claims, ClaimRouting routing, ReadableLog log, BufferedResponses buffered) {
    this.claims = claims;
    this.routing = routing;
    this.log = log;
    this.buffered = buffered;
  }

  @Get(StreamPath.POOLS)
  CompletableFuture<HttpResponse<?>> list(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    return ask(request, claims::list);
  }

  @Get(StreamPath.POOLS + "/{reader:.*}")
  CompletableFuture<HttpResponse<?>> view(HttpRequest<?> request) {
    QueryParameters query =
        QueryParameters.of(request, List.of("prefix", "state", "after", "order", "stream"));
    PoolView.Name pool = poolOf(request, query);
    PoolView.Filter filter = filterOf(query);
    RequestAuthenticator.requireReach(ClientConnection.of(request).caller(), pool.prefix());
    String stream = query.text("stream");
    if (stream == null) {
      return ask(
          request, onOutcome -> claims.view(pool.reader(), pool.prefix(), filter, onOutcome));
    } else if (filter != null || !stream.startsWith(pool.prefix())) {
      throw ProblemException.invalid(
          "parameter \"stream\" must begin with the prefix, and excludes \"state\"");
    }
    return ask(request, onOutcome -> claims.viewStream(pool, stream, onOutcome));
  }

  @Delete(StreamPath.POOLS + "/{reader:.*}")
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> forget(HttpRequest<?> request) {
    PoolView.Name pool = poolOf(request, QueryParameters.of(request, List.of("prefix")));
    return ask(request, onOutcome -> claims.forget(pool, onOutcome));
  }

  private static PoolView.Name poolOf(HttpRequest<?> request, QueryParameters query) {
    return new PoolView.Name(
        StreamPath.claimant(StreamPath.POOLS + "/", request.getUri().getRawPath()),
        ClaimQuery.prefix(request, query));
  }

  private static PoolView.@Nullable Filter filterOf(QueryParameters query) {
    if (!query.has("state") && !query.has("after") && !query.has("order")) {
      return null;
    }
    PoolView.State state =
        switch (String.valueOf(query.text("state"))) {
          case "failing" -> PoolView.State.FAILING;
          case "deferred" -> PoolView.State.DEFERRED;
          case "parked" -> PoolView.State.PARKED;
          default ->
              throw ProblemException.invalid(
                  "parameter \"state\" must be failing, deferred or parked");
        };
    boolean isByDueTime = query.has("order");
    if (isByDueTime
        && (!"due".equals(query.text("order"))
            || state != PoolView.State.DEFERRED
            || query.has("after"))) {
      throw ProblemException.invalid(
          "parameter \"order\" must be due, needs state=deferred, and excludes \"after\"");
    }
    return new PoolView.Filter(
        state, Objects.requireNonNullElse(query.text("after"), ""), isByDueTime);
  }

  private CompletableFuture<HttpResponse<?>> ask(
      HttpRequest<?> request, Consumer<Consumer<PoolView.Outcome>> question) {
    if (!routing.isMaster()) {
      return routing.forward(request);
    }
    ClientConnection client = ClientConnection.of(request);
    Caller caller = client.caller();
    AsyncResponse pending = new AsyncResponse(client);
    question.accept(outcome -> pending.answerAsync(() -> response(outcome, caller, client)));
    return pending.response();
  }

  private CompletableFuture<HttpResponse<?>> response(
      PoolView.Outcome outcome, Caller caller, ClientConnection client) {
    return switch (outcome) {
      case PoolView.Listing listing ->
          completedFuture(ok(Json.bytes(json -> writeList(json, listing, caller)), client));
      case PoolView.Forgotten() -> completedFuture(HttpResponse.noContent());
      case PoolView.InUse(int workers) ->
          completedFuture(
              new Problem(
                      Problem.Kind.CONFLICT,
                      "the pool still has workers (%d); stop them, and let their leases end"
                          .formatted(workers))
                  .response());
      case PoolView.HasWaits(long jobs) ->
          completedFuture(
              new Problem(
                      Problem.Kind.CONFLICT,
                      ("the pool still has deferred or parked jobs (%d), whose streams never reach"
                              + " their TTL; let workers finish them, or give them up with 'replog"
                              + " pool reset --to end'")
                          .formatted(jobs))
                  .response());
      case PoolView.NotCleared(String stream, StreamOutcome why) ->
          completedFuture(StreamResponses.of(stream, why, false, true));
      case PoolView.Details pool ->
          Remainder.search(withUnknownStart(pool.behind()), log, client)
              .thenApply(left -> ok(Json.bytes(json -> writeView(json, pool, left)), client));
      case Claim.Refusal refusal -> completedFuture(ClaimRouting.response(refusal));
    };
  }

  private HttpResponse<?> ok(byte[] json, ClientConnection client) {
    var head = ListResponses.uncached(HttpResponse.ok().contentType(MediaType.APPLICATION_JSON));
    return buffered.of(head, json, client);
  }

  /** Only the log tells whether retention or a cap on bytes has passed a position. */
  private static List<StreamRow> withUnknownStart(List<Behind> behind) {
    return behind.stream()
        .map(Behind::row)
        .filter(row -> row.settings().trimmedWithLog() || row.settings().caps().bytes() > 0)
        .toList();
  }

  private static void writeList(JsonGenerator json, PoolView.Listing listing, Caller caller) {
    json.writeStartObject();
    json.writeArrayPropertyStart("pools");
    for (Totals pool : listing.pools()) {
      if (caller.reaches(pool.prefix())) {
        json.writeStartObject();
        writeTotals(json, pool);
        json.writeEndObject();
      }
    }
    json.writeEndArray();
    json.writeArrayPropertyStart("unclaimed");
    for (PoolView.Unclaimed work : listing.unclaimed()) {
      if (caller.reaches(work.prefix())) {
        json.writeStartObject();
        json.writeStringProperty("reader", work.reader());
        json.writeStringProperty("prefix", work.prefix());
        json.writeNumberProperty("streams", work.streams());
        json.writeEndObject();
      }
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void writeView(
      JsonGenerator json, PoolView.Details pool, Map<String, Remainder> remainders) {
    json.writeStartObject();
    writeTotals(json, pool.totals());
    json.writeArrayPropertyStart("behind");
    for (Behind stream : pool.behind()) {
      writeStream(json, stream, remainders.get(stream.row().name()));
    }
    json.writeEndArray();
    if (pool.next() != null) {
      json.writeStringProperty("next", pool.next());
    }
    json.writeEndObject();
  }

  private static void writeTotals(JsonGenerator json, Totals pool) {
    json.writeStringProperty("reader", pool.reader());
    json.writeStringProperty("prefix", pool.prefix());
    json.writeNumberProperty("streams", pool.streams());
    json.writeNumberProperty("appends", pool.appends());
    json.writeNumberProperty("running", pool.running());
    json.writeNumberProperty("failing", pool.failing());
    json.writeNumberProperty("deferred", pool.deferred());
    json.writeNumberProperty("parked", pool.parked());
    json.writeNumberProperty("dropped", pool.dropped());
    json.writeNumberProperty("idleWorkers", pool.idleWorkers());
    json.writeNumberProperty("oldestWaitMs", pool.oldestWaitMillis());
  }

  private static void writeStream(JsonGenerator json, Behind stream, @Nullable Remainder left) {
    boolean isAtBeginning = stream.from().equals(Offset.BEGINNING);
    boolean isPassed = left != null && !isAtBeginning && stream.from().n() < left.skipped();
    PoolView.State state =
        isPassed
                && stream.state() != PoolView.State.PARKED
                && stream.state() != PoolView.State.DEFERRED
            ? PoolView.State.GONE
            : stream.state();
    json.writeStartObject();
    json.writeStringProperty("name", stream.row().name());
    json.writeStringProperty("from", isAtBeginning ? "-1" : stream.from().toString());
    json.writeNumberProperty("lag", stream.lag());
    json.writeStringProperty("state", state.name().toLowerCase(Locale.ROOT));
    json.writeNumberProperty("attempt", stream.attempt());
    if (stream.error() != null) {
      json.writeStringProperty("error", stream.error());
      json.writeBooleanProperty("failedAlone", stream.failedAlone());
    }
    json.writeNumberProperty("sinceMs", stream.sinceMillis());
    if (stream.retryInMillis() != null) {
      json.writeNumberProperty("retryInMs", stream.retryInMillis());
    }
    json.writeEndObject();
  }
}
