package io.replog.http.append;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.Refusal;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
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
  private final HttpMethod method;
  private final StreamTarget target;
  private final Node node;
  private final Caller caller;
  private final ReadExecutor readers;
  private final boolean mustBeNew;

  /** The URL by which the client reaches the stream; null unless the request may create it. */
  private final @Nullable String location;

  /** Known after {@link #parse}. */
  private @Nullable StreamAnswer answer;

  private boolean mayBeOvertaken;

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
    boolean creates = target instanceof StreamTarget.Stream && method.equals(HttpMethod.PUT);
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
    answer = StreamAnswer.to(request);
    mayBeOvertaken = request.mayBeOvertaken();
    return new Parsed<>(
        answer.hasData() ? 1 : 0,
        request.size(),
        (master, onResult, via, onTaken) ->
            master.streams().write(request, onResult, via, onTaken, readers),
        () ->
            AppendTraces.forwarded(
                method, target.path(), headers, StreamRequestReader.HEADERS, body));
  }

  @Override
  public @Nullable Refusal refusal(StreamOutcome outcome) {
    return outcome.refusal();
  }

  @Override
  public CompletableFuture<MutableHttpResponse<?>> finish(
      StreamOutcome outcome, Measurement measurement) {
    return CompletableFuture.completedFuture(
        requireNonNull(answer).respond(outcome, node, measurement));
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
    return mayBeOvertaken;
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
