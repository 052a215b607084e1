package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.append.AppendMetrics.Outcome;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node;
import io.replog.node.read.Renewals;
import io.replog.trust.Caller;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code PUT}, {@code POST} and {@code DELETE} of a named stream, its cuts, and the changes of its
 * lifetime and of its readers' positions.
 */
final class StreamWrite implements Write<StreamOutcome> {
  /** A valid header has 55 characters. A long one must not keep a standby from forwarding. */
  private static final int MAX_TRACEPARENT_LENGTH = 128;

  private final HttpMethod method;
  private final StreamTarget target;
  private final Node node;
  private final Caller caller;
  private final ReadExecutor readers;
  private final boolean isFork;
  private final boolean isOfProducer;
  private final boolean mustBeNew;

  /** The URL by which the client reaches the stream; null unless the request may create it. */
  private final @Nullable String location;

  private boolean hasData;

  /**
   * @param readers reads the log for a fork or a position
   * @throws ProblemException 403, if the stream is outside the token's prefix
   */
  StreamWrite(
      Node node,
      HttpMethod method,
      StreamTarget target,
      HttpHeaders headers,
      Caller caller,
      ClientConnection connection,
      ReadExecutor readers) {
    this.node = node;
    this.method = method;
    this.target = target;
    RequestAuthenticator.requireReach(caller, target.name());
    this.caller = caller;
    this.readers = readers;
    this.isOfProducer = headers.contains(StreamRequestReader.PRODUCER_ID);
    boolean creates = target instanceof StreamTarget.Stream && method.equals(HttpMethod.PUT);
    this.isFork = creates && StreamRequestReader.isFork(headers);
    this.mustBeNew = creates && "*".equals(headers.get(HttpHeaders.IF_NONE_MATCH));
    this.location = creates ? origin(headers, connection) + target.path() : null;
  }

  @Override
  public Parsed<StreamOutcome> parse(HttpHeaders headers, byte[] body, @Nullable String token) {
    var request =
        new StreamRequest(
            target.name(), StreamRequestReader.read(method, target, headers, body), null, token);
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

  private ForwardedRequest forwarded(HttpHeaders headers, byte[] body) {
    var selected = ForwardedRequest.select(headers, StreamRequestReader.HEADERS);
    String parent = headers.get(AppendTraces.TRACEPARENT);
    if (parent != null && parent.length() <= MAX_TRACEPARENT_LENGTH) {
      selected.set(AppendTraces.TRACEPARENT, parent);
    }
    return AppendTraces.withState(
        new ForwardedRequest(method, target.path(), selected, body, null, true), headers);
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
            : StreamResponses.of(
                target.name(), outcome, hasData, target instanceof StreamTarget.Position);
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
    if (target instanceof StreamTarget.Lifetime || !method.equals(HttpMethod.DELETE)) {
      renewals.renew(target.name());
    }
  }

  @Override
  public boolean mayBeOvertaken() {
    return isFork
        || target instanceof StreamTarget.Start
        || target instanceof StreamTarget.Position;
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
