package io.replog.http.connection;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.replog.config.HttpLimits;
import io.replog.http.connection.ConnectionLimit.Use;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.route.RouteLookup;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link Exchange}s of one connection, and sends their responses in the order of the
 * requests. Stands between the HTTP codec and the framework (Micronaut). On the event loop only.
 *
 * <p><b>Pipelining.</b> Appends overlap. Any other request begins when all earlier ones are
 * answered. While a request has to wait, the handler reads no further input, so TCP slows the
 * client.
 *
 * <p><b>Read budget.</b> In one turn of the event loop a connection gets one read of at most 64
 * KiB, and one request for the framework. So no connection can hold up the node's heartbeats.
 *
 * <p><b>Half-close.</b> A client that has closed its output may still read, or may have left: TCP
 * does not tell. Its requests wait for a few seconds, and then get the response that they would get
 * after their own time limit.
 */
public final class PipeliningHandler extends ChannelDuplexHandler {
  private static final Problem BODY_TIMEOUT =
      new Problem(Kind.TOO_SLOW, "the body did not arrive in time");
  private static final Problem BODY_CUT =
      Problem.invalid("the connection ended before the end of the body");

  /** Most requests that have begun and have no complete response. */
  private static final int MAX_UNANSWERED = 64;

  /** Beyond this much held input the handler does not even look for the end of the input. */
  private static final int MAX_HELD_BYTES = 64 << 10;

  private static final int HEAD_BYTES = 1 << 10;

  private final HttpLimits limits;
  private final Duration halfClosedTimeout;
  private final Exchange.Router router;
  private final ConnectionLimit.Place place;
  private final Deadlines deadlines;
  private final SlowReaderWatch slowReader;
  private final ClientTurnover turnover;
  private final UnreadBody unreadBody = new UnreadBody();
  private final ArrayDeque<Exchange> unanswered = new ArrayDeque<>();

  /** The parts of requests that have not begun. */
  private final ArrayDeque<HttpObject> held = new ArrayDeque<>();

  private @Nullable ChannelHandlerContext context;

  /** The exchange whose body arrives. It may have its response already. */
  private @Nullable Exchange receiving;

  /** The head of the response that is being sent. */
  private @Nullable HttpResponse sending;

  /** True if the client of {@link #receiving} waits for a status 100. */
  private boolean expectsContinue;

  /** True after a request for the framework, until the event loop has served others. */
  private boolean hadTurn;

  private boolean isTurnScheduled;
  private boolean isAdvancing;
  private boolean hasInputEnded;

  /** True if no further request begins. */
  private boolean isClosing;

  /** True if a client's next request is its last one. */
  private volatile boolean isDraining;

  /** True if the last response has a body that only the end of the connection delimits. */
  private boolean resetsAtClose;

  /** True after the last response. */
  private volatile boolean isFinished;

  public PipeliningHandler(
      HttpLimits limits,
      Duration halfClosedTimeout,
      Exchange.Router router,
      ConnectionLimit.Place place) {
    this.limits = limits;
    this.halfClosedTimeout = halfClosedTimeout;
    this.router = router;
    this.place = place;
    this.deadlines = new Deadlines(limits);
    this.turnover = new ClientTurnover(router);
    this.slowReader = new SlowReaderWatch(limits.slowReaderTimeout());
  }

  /** Returns whether a response that may show the log is not complete. */
  public boolean mayBeReading() {
    return unanswered.stream().anyMatch(Exchange::mayRead);
  }

  /** Returns whether the node stops, or the connection is too old. Any thread may ask. */
  public boolean isDraining() {
    return isDraining || turnover.isDue();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    every(limits.tick(), this::checkDeadlines);
    if (limits.maxConnectionAge().toMillis() > 0) {
      every(ClientTurnover.drawAge(limits.maxConnectionAge()), turnover::onAgeReached);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext removed) {
    releaseAll();
  }

  @Override
  public void channelRead(ChannelHandlerContext from, Object message) {
    HttpObject part = (HttpObject) message;
    if (part instanceof HttpRequest && !unanswered.isEmpty()) {
      turnover.onPipelining();
    }
    if (held.isEmpty() && mayAccept(part)) {
      accept(part);
    } else {
      held.add(part);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext from) {
    from.fireChannelReadComplete();
    hadTurn = false;
    advance();
    if (held.isEmpty() && !hasInputEnded) {
      from.read();
    }
  }

  /** Ignores the framework's demand for input. This handler decides when to read. */
  @Override
  public void read(ChannelHandlerContext from) {}

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext from) {
    slowReader.start(from.channel());
    from.fireChannelWritabilityChanged();
    advance();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext from, Object event) {
    if (event instanceof SslCloseCompletionEvent) { // the engine sends nothing after close_notify
      router.watch().onClientLeft();
      var _ = from.close();
    } else if (event instanceof ChannelInputShutdownEvent) {
      onEndOfInput();
    }
    from.fireUserEventTriggered(event);
  }

  /** Netty would take a reset for a half-close. */
  @Override
  public void exceptionCaught(ChannelHandlerContext from, Throwable cause) {
    router.watch().onException(cause);
    from.fireExceptionCaught(cause);
    var _ = from.close();
  }

  /** Writes a part of the response to the oldest request. */
  @Override
  public void write(ChannelHandlerContext from, Object part, ChannelPromise promise) {
    Exchange oldest = unanswered.peek();
    if (oldest == null) { // the connection closes
      ReferenceCountUtil.release(part);
      promise.trySuccess();
      return;
    }
    if (part instanceof HttpResponse head) {
      if (isAnsweredEarly(oldest)) {
        isClosing |= unreadBody.endsConnection(head);
      }
      if (unanswered.size() == 1) {
        isClosing |= turnover.endsConnection(head, oldest.use(), from.channel());
      }
      // without a status 100, the client may send the body or the next request (RFC 9110, 10.1.1)
      boolean isLast = unanswered.size() == 1 && (isClosing || expectsContinue);
      isClosing |= !oldest.prepare(head, !isLast);
      expectsContinue &= !isLast;
      sending = head;
      if (isClosing && !(part instanceof LastHttpContent) && endsWithConnection(head)) {
        resetsAtClose = true;
        LingeringClose.resetAtClose(from.channel(), true);
      }
    }
    router.watch().onWrite(oldest, part);
    var _ = from.write(part, promise);
    if (part instanceof LastHttpContent && unanswered.remove(oldest)) {
      sending = null;
      oldest.close();
      if (unanswered.isEmpty()) {
        place.mark(Use.IDLE);
      }
      advance();
    }
  }

  /**
   * The framework closes a connection after a failed response, and when the server stops. It does
   * not know of waiting appends and reads of streams, which still get their responses.
   */
  @Override
  public void close(ChannelHandlerContext from, ChannelPromise promise) {
    from.channel().closeFuture().addListener(_ -> promise.trySuccess());
    isClosing = true;
    from.flush(); // the framework flushes in a task of its own, which its stop can overtake
    if (unanswered.isEmpty()
        ? !isFinished || isStopping(from.channel())
        : unanswered.peek() instanceof FrameworkExchange) {
      cutOff();
    }
  }

  /** Returns whether a response now would overtake its body, on a connection that could go on. */
  private boolean isAnsweredEarly(Exchange exchange) {
    return exchange.equals(receiving) && !exchange.isLast() && !expectsContinue;
  }

  /** Lists for HTTP/1.0 have neither a length nor chunks. An event stream may end anywhere. */
  private static boolean endsWithConnection(HttpResponse head) {
    return !HttpUtil.isContentLengthSet(head)
        && !HttpUtil.isTransferEncodingChunked(head)
        && !isEventStream(head);
  }

  static boolean isEventStream(HttpResponse head) {
    return head.headers().get(HttpHeaderNames.CONTENT_TYPE, "").startsWith("text/event-stream");
  }

  private static boolean isStopping(Channel channel) {
    return channel.parent() != null && !channel.parent().isOpen();
  }

  /** Answers a client's next request with {@code Connection: close}. */
  void closeAfterNextRequest() {
    isDraining = true;
  }

  /** Closes the connection as soon as it has no unanswered request. */
  void closeWhenIdle() {
    isClosing = true;
    advance();
  }

  /** Any thread may ask. */
  boolean isFinished() {
    return isFinished;
  }

  /** Any thread may ask. */
  boolean servesNode() {
    return place.isUsedByNode();
  }

  ChannelHandlerContext context() {
    return requireNonNull(context);
  }

  /** Writes a part of a response that does not come from the framework. */
  void send(HttpObject part) {
    write(context(), part, context().newPromise());
    context().flush();
  }

  /** Closes the connection so that the client cannot take a begun response for a complete one. */
  public void cutOff() {
    router.watch().onCutOff();
    if (sending != null && !HttpUtil.isTransferEncodingChunked(sending)) {
      LingeringClose.abort(context().channel());
    } else {
      var _ = context().close();
    }
  }

  /** Sends the responses that are next in order. Then continues with held requests, or closes. */
  void advance() {
    if (isAdvancing || isFinished) {
      return;
    }
    isAdvancing = true;
    try {
      while (!unanswered.isEmpty()
          && !(unreadBody.isShort() && isAnsweredEarly(unanswered.getFirst()))
          && unanswered.getFirst().send()) {
        // the next response may be ready too
      }
    } catch (RuntimeException failure) {
      exceptionCaught(context(), failure);
    }
    isAdvancing = false;
    if (expectsContinue && unanswered.size() == 1) {
      expectsContinue = false;
      var _ =
          context()
              .writeAndFlush(
                  new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
    boolean lingers = receiving != null && unreadBody.isAwaited() && !hasInputEnded;
    if (unanswered.isEmpty() && !lingers && (isClosing || (hasInputEnded && held.isEmpty()))) {
      finish();
    } else if (hasInputEnded && held.isEmpty() && receiving != null) {
      rejectBody(BODY_CUT);
    } else if (!held.isEmpty() && !isTurnScheduled && mayAccept(held.getFirst())) {
      isTurnScheduled = true;
      // a timer, because the loop would run a task before it serves other connections
      var _ = context().executor().schedule(this::acceptHeld, 0, TimeUnit.NANOSECONDS);
    }
  }

  private boolean mayAccept(HttpObject part) {
    if (!(part instanceof HttpRequest request)) {
      return receiving != null || !isClosing;
    }
    return !isClosing
        && !hadTurn
        && context().channel().isWritable()
        && (unanswered.isEmpty()
            || (unanswered.size() < MAX_UNANSWERED
                && !unanswered.getLast().blocksNext()
                && router.mayOverlap(request)));
  }

  private void acceptHeld() {
    isTurnScheduled = false;
    try {
      while (!held.isEmpty() && mayAccept(held.getFirst())) {
        accept(held.remove());
      }
      channelReadComplete(context());
    } catch (RuntimeException failure) { // the timer would hide it
      exceptionCaught(context(), failure);
    }
  }

  private void accept(HttpObject part) {
    Problem malformed = RequestCheck.malformed(part);
    unreadBody.count(part);
    if (part instanceof HttpRequest request) {
      begin(
          request,
          malformed == null
              ? router.route(request)
              : Exchange.rejected(request, malformed.response())
                  .countedAs(RouteLookup.of(request).label().of(request)));
    } else if (malformed != null) {
      rejectBody(malformed);
    }
    Exchange exchange = receiving;
    if (part instanceof LastHttpContent) {
      receiving = null;
      expectsContinue = false;
      deadlines.restart();
    }
    if (exchange != null && !exchange.isAnswered()) {
      try {
        exchange.receive(part);
      } catch (RuntimeException failure) {
        exchange.fail(failure);
      }
    }
    ReferenceCountUtil.release(part);
  }

  private void begin(HttpRequest request, Exchange exchange) {
    exchange.attach(this);
    router.watch().onRequest(exchange);
    unanswered.add(exchange);
    receiving = exchange;
    isClosing |= exchange.isLast() || (isDraining && exchange.use() != Use.NODE);
    hadTurn = exchange instanceof FrameworkExchange;
    expectsContinue = HttpUtil.is100ContinueExpected(request);
    if (expectsContinue) {
      request.headers().remove(HttpHeaderNames.EXPECT);
    }
    place.mark(exchange.use());
    turnover.onRequest(exchange.use());
    deadlines.restart();
  }

  /**
   * Ends the connection after a late or malformed body. Earlier requests still get their responses.
   */
  private void rejectBody(Problem problem) {
    Exchange rejected = receiving;
    receiving = null;
    isClosing = true;
    if (sending != null && unanswered.getFirst().equals(rejected)) {
      cutOff();
    } else if (rejected != null) {
      rejected.respond(problem.response());
    }
    advance();
  }

  private void onEndOfInput() {
    hasInputEnded = true;
    if (!unanswered.isEmpty() && unanswered.getFirst().use() == Use.NODE) {
      cutOff(); // nodes do not half-close
      return;
    }
    advance();
    if (!isFinished) {
      every(halfClosedTimeout, this::endWaits);
    }
  }

  private void endWaits() {
    if (sending != null && isEventStream(sending)) {
      var _ = context().close();
    } else {
      List.copyOf(unanswered).forEach(Exchange::endWait);
    }
  }

  /** A request that waits for its response does not time out here. */
  private void checkDeadlines() {
    Channel channel = context().channel();
    ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
    if (output == null) {
      return; // the output is closed
    }
    slowReader.start(channel);
    if ((receiving == null || expectsContinue) && !unanswered.isEmpty()) {
      if (!hasInputEnded && heldBytes() < MAX_HELD_BYTES) {
        context().read(); // only a read reveals that the client has disconnected
      }
    } else if ((sending == null || !RequestCheck.isReplicationStream(sending))
        && (receiving != null || output.isEmpty()) // a client that still reads is not idle
        && deadlines.isInputLate(receiving != null)) {
      rejectBody(BODY_TIMEOUT);
    }
  }

  private int heldBytes() {
    return held.stream()
        .mapToInt(
            part -> part instanceof HttpContent body ? body.content().readableBytes() : HEAD_BYTES)
        .sum();
  }

  private void finish() {
    releaseAll();
    context()
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(
            _ ->
                context()
                    .executor()
                    .execute(
                        () -> {
                          if (context().channel().isActive()) {
                            if (resetsAtClose) {
                              LingeringClose.resetAtClose(context().channel(), false);
                            }
                            context()
                                .pipeline()
                                .addFirst(new LingeringClose(limits.slowReaderTimeout()));
                            var _ = context().close();
                          }
                        }));
  }

  private void releaseAll() {
    isFinished = true;
    isClosing = true;
    receiving = null;
    held.forEach(ReferenceCountUtil::release);
    held.clear();
    while (!unanswered.isEmpty()) {
      unanswered.remove().close();
    }
  }

  private void every(Duration period, Runnable task) {
    long ms = period.toMillis();
    var timer = context().executor().scheduleWithFixedDelay(task, ms, ms, TimeUnit.MILLISECONDS);
    context().channel().closeFuture().addListener(_ -> timer.cancel(false));
  }
}
