package io.replog.http.append;

import io.micronaut.context.BeanProvider;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Produces;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.read.EntryListFormat;
import io.replog.http.read.EntryListSource;
import io.replog.http.read.EntryReader;
import io.replog.http.read.ListResponses;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.AppendDefaults;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the appends ({@code POST /messages}, also {@code POST /}) that {@link DirectAppends} does
 * not answer. On a standby, {@link Forwarder} sends them to the active master. An append that waits
 * for its write concern does not hold a thread. When the client disconnects, the controller cancels
 * the append's wait and frees its memory; the message stays in the log.
 */
@Controller
final class AppendController {
  private static final Logger LOG = LoggerFactory.getLogger(AppendController.class);
  private static final int CREATED = HttpStatus.CREATED.getCode();

  private final Node node;
  private final AppendScheduler scheduler;
  private final AppendDefaults defaults;
  private final RequestBody bodies;
  private final ListResponses lists;
  private final AppendMetrics metrics;
  private final AppendTraces traces;
  private final BeanProvider<Forwarder> forwarder;

  AppendController(
      Node node,
      AppendScheduler scheduler,
      HttpSettings settings,
      RequestBody bodies,
      ListResponses lists,
      AppendMetrics metrics,
      AppendTraces traces,
      BeanProvider<Forwarder> forwarder) {
    this.node = node;
    this.scheduler = scheduler;
    this.defaults = settings.appendDefaults();
    this.bodies = bodies;
    this.lists = lists;
    this.metrics = metrics;
    this.traces = traces;
    this.forwarder = forwarder;
  }

  @Post(uris = {"/messages", "/"})
  @Consumes(MediaType.ALL)
  @Produces(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> append(ServerHttpRequest<?> request) {
    QueryParameters options = QueryParameters.of(request, AppendBodyReader.PARAMETERS);
    boolean plainOk =
        options.wholeNumber(AppendBodyReader.STATUS, HttpStatus.OK.getCode(), CREATED, CREATED)
            != CREATED;
    AppendFormat format = AppendFormat.of(request);
    String query = options.names().isEmpty() ? "" : "?" + request.getUri().getRawQuery();
    HttpHeaders headers = request.getHeaders();
    String key = AppendHeaders.key(headers.getAll(AppendHeaders.IDEMPOTENCY_KEY));
    String role = RequestAuthenticator.role(request);
    ClientConnection connection = ClientConnection.of(request);
    return bodies
        .read(
            request,
            bytes ->
                new Received(
                    AppendBodyReader.read(bytes, format, options).request(defaults, key),
                    mayForward(headers, query) ? bytes : null,
                    query))
        .thenCompose(received -> append(received, headers, role, connection))
        .thenApply(
            response ->
                plainOk && response.code() == CREATED
                    ? response.toMutableResponse().status(HttpStatus.OK)
                    : response);
  }

  /**
   * A parsed append request.
   *
   * @param bodyToForward the unparsed body if this node may have to forward it to the active
   *     master, else null
   * @param query the query parameters as the client sent them, with the question mark
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Received(AppendRequest append, byte @Nullable [] bodyToForward, String query) {}

  private boolean mayForward(HttpHeaders headers, String query) {
    return node.role() == NodeRole.STANDBY && Forwarder.canForward(headers, query);
  }

  private CompletableFuture<HttpResponse<?>> append(
      Received received, HttpHeaders headers, @Nullable String role, ClientConnection connection) {
    byte[] bodyToForward = received.bodyToForward();
    String query = received.query();
    boolean wholeList = AppendHeaders.wantsRepresentation(headers);
    if (Forwarder.isPartitionedFromForwarder(headers, node.faults())) {
      return CompletableFuture.completedFuture(
          new Problem(
                  Problem.Kind.NOT_ACTIVE,
                  "an injected fault partitions this node from the node that forwarded the append")
              .response());
    }
    Runnable release = bodyToForward == null ? () -> {} : bodies.reserve(bodyToForward, connection);
    // the node keeps the callback below after a disconnect, when no limit counts the body any more
    AtomicReference<byte @Nullable []> reserved = new AtomicReference<>(bodyToForward);
    AsyncResponse pending = new AsyncResponse(connection);
    AppendTraces.Traced trace = traces.start(headers);
    // the callback below must not keep the messages in memory while the append waits
    int count = received.append().payloads().size();
    long size = received.append().size();
    long began = System.nanoTime();
    Consumer<AppendOutcome> onResult =
        outcome -> {
          long took = System.nanoTime() - began;
          byte[] body = reserved.get();
          if (pending.isAnswered()) { // the client has disconnected
            metrics.recordResponse(count, size, outcome, true, took);
            traces.finish(trace, outcome);
          } else if (body != null
              && outcome instanceof Refused(Refusal.NotMaster(String active))
              && active != null) {
            pending.answerAsync(
                () -> forwarder.get().forward(active, query, headers, role, body, connection));
          } else if (wholeList && outcome instanceof Appended appended) {
            pending.answerAsync(
                () -> {
                  metrics.recordResponse(count, size, outcome, false, took);
                  traces.finish(trace, outcome);
                  return responseWithList(appended, connection);
                });
          } else {
            pending.answer(
                () -> {
                  metrics.recordResponse(count, size, outcome, false, took);
                  traces.finish(trace, outcome);
                  return OutcomeMapper.response(outcome);
                });
          }
        };
    pending.closeWhenDone(scheduler.append(received.append(), onResult, connection));
    return pending
        .response()
        .whenComplete(
            (response, failure) -> {
              reserved.set(null);
              release.run();
            });
  }

  /**
   * Answers with the list, or without it if the node cannot send the list: an error status would
   * tell the client that the log does not have the append.
   */
  private CompletableFuture<HttpResponse<?>> responseWithList(
      Appended appended, ClientConnection connection) {
    return CompletableFuture.completedFuture(appended)
        .thenCompose(_ -> list(appended, connection))
        .handle(
            (list, failure) -> {
              if (list != null && list.code() < HttpStatus.BAD_REQUEST.getCode()) {
                return list;
              }
              LOG.debug("answering an append without the list of messages", failure);
              return OutcomeMapper.response(appended);
            });
  }

  private CompletableFuture<? extends HttpResponse<?>> list(
      Appended appended, ClientConnection connection) {
    long last = node.watermarks().lastSequence();
    EntryListFormat form = new EntryListFormat.AfterAppend(appended);
    return lists.of(
        OutcomeMapper.response(appended)
            .header(AppendHeaders.PREFERENCE_APPLIED, AppendHeaders.REPRESENTATION),
        connection,
        share ->
            new EntryListSource(
                new EntryReader(
                    node.log(), node.log().firstSequence(), EntryReader.BULK_READ_BYTES),
                form,
                last,
                last,
                share));
  }
}
