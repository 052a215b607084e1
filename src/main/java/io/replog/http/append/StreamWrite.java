package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.append.AppendMetrics.Outcome;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node;
import io.replog.node.read.Renewals;
import io.replog.trust.Caller;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code PUT}, {@code POST} and {@code DELETE} of a named stream, its cuts, and the changes of its
 * lifetime and of its readers' positions. The protocol makes a server ignore unknown query
 * parameters, and these requests have no others.
 */
final class StreamWrite implements Write<StreamOutcome> {
  /** A valid header has 55 characters. A long one must not keep a standby from forwarding. */
  private static final int MAX_TRACEPARENT_LENGTH = 128;

  private final HttpMethod method;
  private final String name;

  /** Null unless the request changes a position. */
  private final StreamPath.@Nullable Position position;

  private final Node node;
  private final Caller caller;
  private final ReadExecutor readers;
  private final boolean isFork;
  private final boolean isCut;
  private final boolean isOfLifetime;
  private final boolean isOfProducer;
  private final boolean mustBeNew;

  /** The URL by which the client reaches the stream; null unless the request may create it. */
  private final @Nullable String location;

  private boolean hasData;

  /**
   * @param readers reads the log for a fork or a position
   * @throws ProblemException 400, if the name is not valid; 403, if it is outside the token's
   *     prefix
   */
  StreamWrite(
      Node node,
      HttpMethod method,
      String path,
      HttpHeaders headers,
      Caller caller,
      ClientConnection connection,
      ReadExecutor readers) {
    this.node = node;
    this.method = method;
    this.position = path.startsWith(StreamPath.READERS) ? StreamPath.position(path) : null;
    this.isCut = path.startsWith(StreamPath.STARTS);
    this.isOfLifetime = path.startsWith(StreamPath.LIFETIMES);
    this.name =
        position == null
            ? StreamPath.name(
                isCut || isOfLifetime ? StreamPath.PREFIX + path.substring(route().length()) : path)
            : position.name();
    RequestAuthenticator.requireReach(caller, name);
    this.caller = caller;
    this.readers = readers;
    this.isOfProducer = headers.contains(StreamRequestReader.PRODUCER_ID);
    boolean creates = position == null && !isCut && !isOfLifetime && method.equals(HttpMethod.PUT);
    this.isFork = creates && StreamRequestReader.isFork(headers);
    this.mustBeNew = creates && "*".equals(headers.get(HttpHeaders.IF_NONE_MATCH));
    this.location = creates ? origin(headers, connection) + StreamPath.of(name) : null;
  }

  @Override
  public Parsed<StreamOutcome> parse(HttpHeaders headers, byte[] body, @Nullable String token) {
    var request = new StreamRequest(name, action(headers, body), null, token);
    if (request.action() instanceof StreamRequest.Create create && create.fork() != null) {
      RequestAuthenticator.requireReach(caller, create.fork().source());
    }
    StreamBody data = request.action().body();
    hasData = !data.isEmpty();
    return new Parsed<>(
        hasData ? 1 : 0,
        request.size(),
        (master, onResult, via, onTaken) ->
            master.streams().write(request, onResult, via, onTaken, readers),
        () -> forwarded(headers, body));
  }

  private StreamRequest.Action action(HttpHeaders headers, byte[] body) {
    if (isCut) {
      return StreamRequestReader.readCut(headers, body);
    }
    return isOfLifetime
        ? StreamRequestReader.readLifetime(method, headers)
        : StreamRequestReader.read(
            method, position == null ? null : position.reader(), headers, body);
  }

  private ForwardedRequest forwarded(HttpHeaders headers, byte[] body) {
    var selected = ForwardedRequest.select(headers, StreamRequestReader.HEADERS);
    String parent = headers.get(AppendTraces.TRACEPARENT);
    if (parent != null && parent.length() <= MAX_TRACEPARENT_LENGTH) {
      selected.set(AppendTraces.TRACEPARENT, parent);
    }
    return AppendTraces.withState(
        new ForwardedRequest(method, path(), selected, body, null, true), headers);
  }

  @Override
  public @Nullable Refusal refusal(StreamOutcome outcome) {
    return outcome instanceof StreamOutcome.Failed(AppendOutcome.Refused(Refusal why)) ? why : null;
  }

  @Override
  public CompletableFuture<MutableHttpResponse<?>> finish(
      StreamOutcome outcome, Measurement measurement) {
    switch (outcome) {
      case StreamOutcome.Failed(AppendOutcome cause) -> measurement.finish(cause);
      case StreamOutcome.Created created ->
          measurement.finish(created.isNew() ? Outcome.SATISFIED : Outcome.REPLAYED);
      case StreamOutcome.Appended appended ->
          measurement.finish(appended.isDuplicate() ? Outcome.REPLAYED : Outcome.SATISFIED);
      case StreamOutcome.Deleted _,
          StreamOutcome.Cut _,
          StreamOutcome.ReaderStored _,
          StreamOutcome.LifetimeSet _ ->
          measurement.finish(Outcome.SATISFIED);
      default -> measurement.finish(Outcome.REFUSED);
    }
    MutableHttpResponse<?> response =
        isOfProducer && outcome instanceof StreamOutcome.Disabled
            ? StreamResponses.disabledForProducer()
            : StreamResponses.of(name, outcome, hasData, position != null);
    if (outcome instanceof StreamOutcome.Appended appended && appended.producer() != null) {
      Receipt receipt =
          new Receipt(appended.streamId(), node.cluster().history(), appended.producer());
      response.header(Receipt.HEADER, receipt.toString());
    }
    return CompletableFuture.completedFuture(response);
  }

  /** The active master does not know the host by which a standby's client reaches the cluster. */
  @Override
  public void adapt(MutableHttpResponse<?> response) {
    if (location != null && response.code() == 201) {
      response.getHeaders().set(HttpHeaders.LOCATION, location);
    } else if (mustBeNew && response.code() == 200) { // the master has changed nothing
      response.status(HttpStatus.PRECONDITION_FAILED).getHeaders().remove(HttpHeaders.CONTENT_TYPE);
      new Problem(Problem.Kind.STREAM_EXISTS, "the body was not stored; POST appends to the stream")
          .writeTo(response, HttpStatus.PRECONDITION_FAILED);
    }
  }

  @Override
  public void onFailed(Renewals renewals) {
    if (isOfLifetime || !method.equals(HttpMethod.DELETE)) {
      renewals.renew(name);
    }
  }

  @Override
  public boolean mayBeOvertaken() {
    return isFork || isCut || position != null;
  }

  private String path() {
    return position == null ? route() + StreamName.toPath(name) : position.path();
  }

  /** Returns the part of the path before the name, unless the request changes a position. */
  private String route() {
    return isCut ? StreamPath.STARTS : isOfLifetime ? StreamPath.LIFETIMES : StreamPath.PREFIX;
  }

  /** Returns the scheme and the host that the client has used; empty if it has named no host. */
  private static String origin(HttpHeaders headers, ClientConnection connection) {
    String host = headers.get(HttpHeaders.HOST);
    String ofProxy = headers.get("X-Forwarded-Proto");
    boolean isSecure =
        ofProxy == null
            ? ClientConnection.session(connection.channel()) != null
            : ofProxy.regionMatches(true, 0, "https", 0, "https".length());
    return host == null ? "" : (isSecure ? "https://" : "http://") + host;
  }
}
