package io.replog.http.append;

import io.micronaut.context.BeanProvider;
import io.micronaut.core.convert.ConversionService;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyHttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.config.NodeSettings.Appends;
import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.history.EntryReader;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.connection.Exchange;
import io.replog.http.forward.Forwarder;
import io.replog.http.forward.RequestHold;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.EntryListFormat;
import io.replog.http.read.EntryListSource;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadableLog;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.ReaderThreads;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.Route.Reach;
import io.replog.http.route.RouteLookup;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.Node;
import io.replog.node.read.ReadQuery;
import io.replog.node.read.Renewals;
import io.replog.trust.Caller;
import io.replog.trust.Scope;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the requests that write to the log, those of messages and of streams, in front of the
 * framework, whose routing costs as much as the append itself. Authorizes, admits and measures each
 * write; an {@link AppendExchange} takes it from its head to its response. Thread-safe.
 */
@Singleton
public final class AppendEndpoint {
  private static final Logger LOG = LoggerFactory.getLogger(AppendEndpoint.class);

  /** The rate limit adds this for each message, so that a batch of empty messages is not free. */
  private static final long RATE_BYTES_PER_MESSAGE = 160;

  /** An import sends a frame whole. As JSON, each byte of a stream's body may take six. */
  private static final int MAX_IMPORT_BYTES = 8 * BodyCollector.MAX_BYTES;

  final Node node;
  final BeanProvider<Forwarder> forwarder;
  final RequestHold hold;
  final Renewals renewals;
  private final Appends appends;
  private final AppendMetrics metrics;
  private final AppendTraces traces;
  private final RequestAuthenticator authenticator;
  private final RequestBody bodies;
  private final MemoryBudget memory;
  private final ListResponses lists;
  private final ReadableLog log;
  private final ReadExecutor readers;
  private final TokenRateLimit rate;

  AppendEndpoint(
      Node node,
      HttpSettings settings,
      AppendMetrics metrics,
      AppendTraces traces,
      BeanProvider<Forwarder> forwarder,
      RequestHold hold,
      Renewals renewals,
      RequestAuthenticator authenticator,
      RequestBody bodies,
      MemoryBudget memory,
      ListResponses lists,
      ReadableLog log,
      @Named(ReaderThreads.READERS) ReadExecutor readers) {
    this.node = node;
    this.appends = settings.appends();
    this.metrics = metrics;
    this.traces = traces;
    this.forwarder = forwarder;
    this.hold = hold;
    this.renewals = renewals;
    this.authenticator = authenticator;
    this.bodies = bodies;
    this.memory = memory;
    this.lists = lists;
    this.log = log;
    this.readers = readers;
    this.rate = new TokenRateLimit(appends.maxTokenBytesPerSecond());
  }

  /**
   * Begins an append whose head has arrived. An overloaded node rejects it unparsed: otherwise the
   * rejections would take the time of the appends that the node has accepted.
   *
   * @throws ProblemException if the head shows that the append is rejected
   */
  public Exchange begin(
      HttpRequest request, Route route, Caller caller, ClientConnection connection) {
    String path = RouteLookup.path(request);
    boolean isOfStream = route.reach() != Reach.NONE;
    Permission needed = route.permission();
    if (route.reach() == Reach.STREAM
        && request.headers().contains(StreamRequestReader.PRODUCER_ID)
        && !(authenticator.allowsOnStreams(caller, needed)
            && (caller.scope() instanceof Scope.All || caller.reaches(StreamPath.name(path))))) {
      return Exchange.rejected(request, authenticator.producerDenial(caller));
    }
    if (!(isOfStream
        ? authenticator.allowsOnStreams(caller, needed)
        : authenticator.allows(caller, needed))) {
      return Exchange.rejected(request, authenticator.denial(caller, needed));
    }
    var headers = new NettyHttpHeaders(request.headers(), ConversionService.SHARED);
    if (route.path().equals(StreamPath.WRITES)) {
      return beginShared(request, route, headers, caller, connection);
    }
    Refusal.Overloaded full = node.overloaded();
    if (full != null) {
      metrics.recordShed();
      if (isOfStream) {
        new StreamWrite(
                node,
                request.method(),
                StreamTarget.of(route, path),
                headers,
                caller,
                connection,
                readers)
            .onFailed(renewals);
      }
      throw new ProblemException(Problem.overloaded(full.limit()));
    }

    Forwarder.rejectIfPartitioned(headers, node.faults());
    if (isOfStream) { // the role append may also read a fork's source
      StreamRequestReader.checkQuery(request.uri());
      var write =
          new StreamWrite(
              node,
              request.method(),
              StreamTarget.of(route, path),
              headers,
              caller,
              connection,
              readers);
      var body = bodies.collector(request, route.maxBodyBytes(), !StreamInput.isJson(headers));
      return new AppendExchange<>(this, write, request, headers, caller, connection, body);
    }
    var write =
        new MessageWrite(
            request.uri(),
            headers,
            appends,
            (appended, isBatch) -> responseWithList(appended, isBatch, connection));
    if (write.isImport() && !authenticator.allows(caller, Permission.OPERATE)) {
      return Exchange.rejected(request, authenticator.denial(caller, Permission.OPERATE));
    }
    int limit = write.isImport() ? MAX_IMPORT_BYTES : route.maxBodyBytes();
    var body = bodies.collector(request, limit, write.isBinary());
    return new AppendExchange<>(this, write, request, headers, caller, connection, body);
  }

  /** An overloaded node still parses such a request, because its refusal renews the streams. */
  private Exchange beginShared(
      HttpRequest request,
      Route route,
      HttpHeaders headers,
      Caller caller,
      ClientConnection connection) {
    Forwarder.rejectIfPartitioned(headers, node.faults());
    var _ = QueryParameters.of(request.uri(), List.of());
    var write = new SharedWrite(node, headers, caller, authenticator, readers, memory);
    var body = bodies.collector(request, route.maxBodyBytes(), false);
    return new AppendExchange<>(this, write, request, headers, caller, connection, body);
  }

  Measurement measure(Write.Parsed<?> write, HttpHeaders headers) {
    return new Measurement(metrics, traces, write, headers);
  }

  /** Charges a write to the rate of the client's token. Returns the refusal, or null. */
  AppendOutcome.@Nullable Refused charge(Caller caller, Write.Parsed<?> write) {
    String token = caller.token();
    long bytes = write.size() + RATE_BYTES_PER_MESSAGE * Math.max(1, write.count());
    return token == null || rate.tryAcquire(token, bytes, System.nanoTime())
        ? null
        : new AppendOutcome.Refused(new Refusal.RateExceeded(appends.maxTokenBytesPerSecond()));
  }

  /**
   * Answers with all messages of the log, or without them if the node cannot send them: an error
   * status would tell the client that the log does not have the append.
   */
  private CompletableFuture<MutableHttpResponse<?>> responseWithList(
      AppendOutcome.Appended appended, boolean isBatch, ClientConnection connection) {
    long first = node.log().firstSequence();
    if (node.wholeLog().mayHaveLocalMessagesBefore(first) && !hasKeptFiles()) {
      return CompletableFuture.completedFuture(OutcomeMapper.whole(appended, isBatch));
    }
    long last = node.watermarks().lastSequence();
    var head =
        OutcomeMapper.whole(appended, isBatch)
            .header(AppendHeaders.PREFERENCE_APPLIED, AppendHeaders.REPRESENTATION);
    var format = new EntryListFormat.AfterAppend(appended, isBatch);
    return log.start(ReadQuery.ALL_MESSAGES, connection)
        .thenApply(query -> log.entries(query, null, EntryReader.BULK_READ_BYTES))
        .thenCompose(
            entries ->
                lists.of(
                    head,
                    connection,
                    share -> new EntryListSource(entries, format, last, last, share)))
        .exceptionally(
            failure -> {
              LOG.debug("answering an append without the list of messages", failure);
              return OutcomeMapper.whole(appended, isBatch);
            });
  }

  /** A missing file would break off a response that has begun. */
  private boolean hasKeptFiles() {
    CompactionApi.Status status = node.compaction();
    return status == null || status.canReadAllFiles();
  }
}
