package io.replog.http.append;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.Refusal;
import io.replog.http.connection.Exchange;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.forward.Forwarder;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.BodyCollector;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node.Cancellable;
import io.replog.trust.Caller;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Write}, from its head to its response. While it waits for its write concern it holds
 * neither a thread nor its data. On a standby, {@link Forwarder} sends it to the active master. If
 * the client disconnects, the wait ends and the entries stay in the log.
 */
final class AppendExchange<O> extends Exchange {
  /** The memory of a message beside its bytes: an array header and a list element. */
  private static final long BYTES_PER_MESSAGE = 32;

  private final AppendEndpoint endpoint;
  private final Write<O> write;
  private final Caller caller;
  private final ClientConnection connection;
  private final BodyCollector body;

  /** Null once the node has the append. */
  private @Nullable HttpHeaders headers;

  /** Known at the end of the body, since the node may step down during a slow upload. */
  private boolean mayForward;

  /** Null unless another attempt may follow, so that a waiting append keeps no data in memory. */
  private @Nullable Submission<O> kept;

  private @Nullable Measurement measurement;

  private @Nullable Cancellable waiting;
  private boolean isForwarded;
  private boolean isReleased;

  /**
   * @param forwarded null if this node answers the request itself
   */
  private record Submission<O>(Write.Parsed<O> parsed, @Nullable ForwardedRequest forwarded) {}

  AppendExchange(
      AppendEndpoint endpoint,
      Write<O> write,
      HttpRequest request,
      HttpHeaders headers,
      Caller caller,
      ClientConnection connection,
      BodyCollector body) {
    super(request);
    this.endpoint = endpoint;
    this.write = write;
    this.headers = headers;
    this.caller = caller;
    this.connection = connection;
    this.body = body;
  }

  @Override
  protected void receive(HttpObject part) {
    if (part instanceof HttpContent content) {
      body.add(content.content());
    }
    if (part instanceof LastHttpContent) {
      HttpHeaders given = requireNonNull(headers);
      mayForward = endpoint.hold.mayNeedAnotherMaster() && !Forwarder.isForwarded(given);
      body.finish(
          bytes -> parse(given, bytes),
          connection::execute,
          found -> found.ifPresentOrElse(this::begin, this::writeNothing),
          this::fail);
    }
  }

  /** The next append would overtake one that a reader thread parses, or that the node forwards. */
  @Override
  protected boolean blocksNext() {
    return headers != null || mayForward || write.mayBeOvertaken() || write.mayRead();
  }

  @Override
  protected boolean mayRead() {
    return write.mayRead();
  }

  @Override
  protected void onResponse(int status) {
    write.onResponse(status, endpoint.renewals);
  }

  @Override
  protected void endWait() {
    if (isForwarded) {
      respond(
          new Problem(
                  Kind.UNKNOWN_OUTCOME,
                  "the client has closed its output, and the append still waits at the active"
                      + " master; retry with the same key or producer headers")
              .response()
              .header("Connection", "close")); // a later append could overtake this one
    } else if (waiting != null) {
      requireNonNull(measurement).abandon();
      waiting.close();
    }
  }

  @Override
  protected void release() {
    isReleased = true;
    write.release();
    if (waiting == null) {
      body.release();
    } else {
      requireNonNull(measurement).abandon();
      waiting.close(); // the node's queue may still have the data
    }
  }

  private Optional<Submission<O>> parse(HttpHeaders given, byte[] bytes) {
    Write.Parsed<O> parsed = write.parse(given, bytes, caller.token());
    if (parsed == null) {
      return Optional.empty();
    }
    ForwardedRequest forwarded = mayForward ? parsed.forwarded().get() : null;
    long copy = forwarded == null ? 0 : forwarded.body().length;
    body.memory().require(parsed.size() + BYTES_PER_MESSAGE * parsed.count() + copy);
    return Optional.of(
        new Submission<>(parsed, forwarded != null && forwarded.hasShortHead() ? forwarded : null));
  }

  private void writeNothing() {
    if (!isReleased) {
      headers = null;
      answer(CompletableFuture.completedFuture(HttpResponse.noContent()));
    }
  }

  private void begin(Submission<O> submission) {
    if (isReleased) {
      return;
    }
    measurement = endpoint.measure(submission.parsed(), requireNonNull(headers));
    headers = null;
    Refused tooFast = endpoint.charge(caller, submission.parsed());
    if (tooFast == null) {
      kept = submission.forwarded() == null ? null : submission;
      attempt(submission);
    } else {
      measurement.finish(tooFast);
      answer(CompletableFuture.completedFuture(OutcomeMapper.response(tooFast)));
    }
  }

  /**
   * The node begins after the event loop has read all requests that have arrived, so that these
   * requests form one batch.
   */
  private void attempt(Submission<O> submission) {
    if (isReleased) {
      return;
    }
    Executor loop = connection.channel().eventLoop();
    Consumer<O> onResult = outcome -> loop.execute(() -> onOutcome(outcome));
    Runnable onTaken = kept == null ? body.memory()::close : () -> {};
    waiting = submission.parsed().submit().to(endpoint.node, onResult, loop, onTaken);
    resume();
  }

  private void onOutcome(O outcome) {
    waiting = null;
    try {
      Refusal why = kept == null || isReleased ? null : write.refusal(outcome);
      if (why instanceof Refusal.NotMaster(String active) && active != null) {
        forward(active);
      } else if (why == null || !hold(OutcomeMapper.response(new Refused(why)))) {
        answer(write.finish(outcome, requireNonNull(measurement)));
      }
    } catch (RuntimeException failure) {
      fail(failure);
    }
  }

  private void forward(String active) {
    isForwarded = true;
    var later = endpoint.forwarder.get().forward(active, forwarded(), caller, connection);
    var _ =
        later.whenCompleteAsync(
            (response, failure) -> {
              if (failure == null && !isReleased && hold(response)) {
                isForwarded = false;
              } else {
                answer(later);
              }
            },
            connection::execute);
  }

  /** Schedules another attempt if no master has taken the append. Returns whether it did. */
  private boolean hold(HttpResponse<?> response) {
    Submission<O> again = requireNonNull(kept);
    long began = requireNonNull(measurement).beganNanos;
    return endpoint.hold.retries(
        response, began, forwarded().timeout(), connection, () -> attempt(again));
  }

  private ForwardedRequest forwarded() {
    return requireNonNull(requireNonNull(kept).forwarded());
  }

  private void answer(CompletableFuture<? extends HttpResponse<?>> later) {
    kept = null;
    body.memory().close();
    var _ =
        later.whenCompleteAsync(
            (_, _) -> {
              try {
                MutableHttpResponse<?> response = later.join().toMutableResponse();
                write.adapt(response);
                respond(response);
              } catch (RuntimeException cause) {
                fail(cause);
              }
            },
            later.isDone() ? Runnable::run : connection::execute);
  }
}
