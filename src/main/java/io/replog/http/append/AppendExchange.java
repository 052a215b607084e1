package io.replog.http.append;

import static java.util.Objects.requireNonNull;

import io.micronaut.core.convert.ConversionService;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.http.connection.Exchange;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node.Cancellable;
import io.replog.trust.Caller;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One append, from its head to its response. While it waits for its write concern it holds neither
 * a thread nor its messages. On a standby, {@link Forwarder} sends it to the active master. If the
 * client disconnects, the wait ends and the messages stay in the log.
 */
final class AppendExchange extends Exchange {
  private final AppendEndpoint endpoint;
  private final Caller caller;
  private final ClientConnection connection;
  private final BodyCollector body;
  private final boolean wantsStatus200;
  private final boolean wantsList;
  private final boolean wantsMinimal;

  /** Known at the end of the body, since the node may step down during a slow upload. */
  private boolean mayForward;

  /** Null once the node has the append. */
  private @Nullable Head head;

  private @Nullable Cancellable waiting;
  private boolean isForwarded;
  private boolean isReleased;

  /** True if the wait has ended because the client has closed its output. */
  private boolean isCutShort;

  private record Head(
      NettyHttpHeaders headers,
      QueryParameters options,
      ContentType type,
      AppendFormat format,
      @Nullable String key) {}

  /**
   * @param text the body in UTF-8, for the active master
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Parsed(Head head, AppendRequest request, byte[] text) {}

  /**
   * @throws ProblemException if the head is not valid
   */
  AppendExchange(
      AppendEndpoint endpoint,
      HttpRequest request,
      Caller caller,
      ClientConnection connection,
      BodyCollector body) {
    super(request);
    this.endpoint = endpoint;
    this.caller = caller;
    this.connection = connection;
    this.body = body;
    var headers = new NettyHttpHeaders(request.headers(), ConversionService.SHARED);
    QueryParameters options = QueryParameters.of(request.uri(), AppendBodyReader.PARAMETERS);
    ContentType type = ContentType.of(headers.get(HttpHeaderNames.CONTENT_TYPE));

    this.head =
        new Head(
            headers,
            options,
            type,
            AppendFormat.of(type, options, CloudEvent.isBinary(headers)),
            AppendHeaders.key(headers.getAll(AppendHeaders.IDEMPOTENCY_KEY)));
    this.wantsStatus200 = options.wholeNumber(AppendBodyReader.STATUS, 200, 201, 201) == 200;
    String preferred = AppendHeaders.preferredReturn(headers);
    this.wantsList = preferred.equals(AppendHeaders.REPRESENTATION);
    this.wantsMinimal = preferred.equals(AppendHeaders.MINIMAL);

    if (Forwarder.isPartitionedFromForwarder(headers, endpoint.node.faults())) {
      throw new ProblemException(
          new Problem(
              Kind.NOT_ACTIVE,
              "an injected fault partitions this node from the node that forwarded the append"));
    }
  }

  @Override
  protected void receive(HttpObject part) {
    if (part instanceof HttpContent content) {
      body.add(content.content());
    }
    if (part instanceof LastHttpContent) {
      Head complete = requireNonNull(head);
      mayForward =
          (endpoint.node.role() == NodeRole.STANDBY || endpoint.hold.expectsTakeover())
              && Forwarder.canForward(complete.headers(), complete.options().encoded());
      body.finish(bytes -> parse(complete, bytes), connection::execute, this::append, this::fail);
    }
  }

  /** The next append would overtake one that a reader thread parses, or that the node forwards. */
  @Override
  protected boolean blocksNext() {
    return head != null || mayForward || wantsList;
  }

  @Override
  protected boolean mayRead() {
    return wantsList;
  }

  @Override
  protected void endWait() {
    if (isForwarded) {
      respond(
          new Problem(
                  Kind.UNKNOWN_OUTCOME,
                  "the client has closed its output, and the append still waits at the active"
                      + " master; retry with the same key")
              .response()
              .header("Connection", "close")); // a later append could overtake this one
    } else if (waiting != null) {
      isCutShort = true;
      waiting.close();
    }
  }

  @Override
  protected void release() {
    isReleased = true;
    if (waiting == null) {
      body.release();
    } else {
      waiting.close(); // the node's queue may still have the messages
    }
  }

  private Parsed parse(Head of, byte[] bytes) {
    boolean isEvent = of.format() == AppendFormat.CLOUD_EVENT;
    byte[] text =
        isEvent ? CloudEvent.structured(of.headers(), of.type(), bytes) : of.type().toUtf8(bytes);
    AppendRequest request =
        AppendBodyReader.read(text, of.format(), of.options()).request(endpoint.defaults, of.key());
    body.memory().require(request.memoryBytes() + (mayForward ? text.length : 0));
    if (mayForward) {
      of.headers().set(HttpHeaderNames.CONTENT_TYPE, of.format().mediaType());
    }
    String token = caller.token();
    return new Parsed(of, token == null ? request : request.ofToken(token), text);
  }

  private void append(Parsed parsed) {
    if (isReleased) {
      return;
    }
    head = null;
    attempt(parsed, System.nanoTime(), true);
  }

  private void attempt(Parsed parsed, long began, boolean isFirst) {
    // the callback must not keep the messages in memory while the append waits
    AtomicReference<@Nullable Parsed> toForward = new AtomicReference<>(mayForward ? parsed : null);
    int count = parsed.request().payloads().size();
    long size = parsed.request().size();
    AppendTraces.Traced trace = endpoint.traces.start(parsed.head().headers());
    Consumer<AppendOutcome> onOutcome =
        outcome -> {
          waiting = null;
          Parsed kept = toForward.getAndSet(null);
          if (!isReleased
              && kept != null
              && outcome instanceof AppendOutcome.Refused(Refusal.NotMaster(String active))
              && active != null) {
            forward(kept, active, began);
            return;
          }
          if (kept != null
              && outcome instanceof AppendOutcome.Refused(Refusal why)
              && !(why instanceof Refusal.RateExceeded)
              && hold(kept, OutcomeMapper.response(outcome), began)) {
            return;
          }
          body.memory().close();
          endpoint.metrics.recordResponse(
              count, size, outcome, isReleased || isCutShort, System.nanoTime() - began);
          endpoint.traces.finish(trace, outcome);
          if (wantsList && outcome instanceof AppendOutcome.Appended appended) {
            answerLater(endpoint.responseWithList(appended, connection));
          } else if (wantsMinimal
              && outcome instanceof AppendOutcome.Appended appended
              && appended.satisfied()) {
            answer(OutcomeMapper.minimal(appended));
          } else {
            answer(OutcomeMapper.response(outcome));
          }
        };
    Executor loop = connection.channel().eventLoop();
    waiting =
        endpoint.append(
            parsed.request(),
            isFirst,
            outcome ->
                loop.execute(
                    () -> {
                      try {
                        onOutcome.accept(outcome);
                      } catch (RuntimeException failure) {
                        fail(failure);
                      }
                    }),
            loop,
            mayForward ? () -> {} : body.memory()::close);
    resume();
  }

  private void forward(Parsed parsed, String active, long began) {
    isForwarded = true;
    var forwarded =
        endpoint
            .forwarder
            .get()
            .forward(
                active,
                parsed.head().options().encoded(),
                parsed.head().headers(),
                caller,
                parsed.text(),
                connection);
    var _ =
        forwarded.whenCompleteAsync(
            (response, failure) -> {
              if (failure != null || !hold(parsed, response, began)) {
                answerLater(forwarded);
              }
            },
            connection::execute);
  }

  /** Schedules another attempt if no master has taken the append. Returns whether it did. */
  private boolean hold(Parsed parsed, HttpResponse<?> response, long began) {
    Duration pause = endpoint.hold.pauseAfter(response, began, parsed.request().timeout());
    if (pause == null || isReleased) {
      return false;
    }
    isForwarded = false;
    Runnable again =
        () -> {
          if (!isReleased) {
            attempt(parsed, began, false);
          }
        };
    var _ = connection.channel().eventLoop().schedule(again, pause.toNanos(), TimeUnit.NANOSECONDS);
    return true;
  }

  private void answerLater(CompletableFuture<? extends HttpResponse<?>> later) {
    var _ =
        later.whenCompleteAsync(
            (response, failure) -> {
              body.memory().close();
              if (failure == null) {
                answer(response.toMutableResponse());
              } else {
                fail(failure);
              }
            },
            connection::execute);
  }

  private void answer(MutableHttpResponse<?> response) {
    respond(wantsStatus200 && response.code() == 201 ? response.status(HttpStatus.OK) : response);
  }
}
