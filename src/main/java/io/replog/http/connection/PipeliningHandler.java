package io.replog.http.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.replog.config.HttpLimits;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryLimit.Share;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.tenant.ConnectionLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the requests of one connection to the framework (Micronaut), or answers them in front of
 * the framework ({@link Exchange}). Responses leave in the order of the requests. {@code
 * ServerPipeline} adds one handler to each connection, directly behind the HTTP codec. The handler
 * runs on the event loop.
 *
 * <p><b>Pipelining.</b> While a response that may be long is not complete, the handler holds the
 * client's further requests, because a response that is created early would only occupy memory. The
 * handler also holds a request for the framework until it has answered all earlier ones itself,
 * because the framework's response could overtake theirs, and while the requests that the framework
 * has begun use too much memory.
 *
 * <p><b>Fairness.</b> The framework begins one request of a connection at a time, then the event
 * loop serves other connections and the node. Otherwise some thousand pipelined requests would stop
 * the node's heartbeats for seconds.
 *
 * <p><b>Rejections.</b> A request that a foreign web page may have sent ({@link RequestCheck}) is
 * the last one of its connection. The connection closes when the request's body has arrived,
 * because an earlier close can destroy the response in transit.
 *
 * <p><b>Timeouts.</b> The handler closes a connection whose client is too slow to send a request or
 * to read a response. An append that waits for its write concern does not time out here. One timer
 * checks all limits, so requests never read the clock.
 */
public final class PipeliningHandler extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(PipeliningHandler.class);
  private static final Problem BODY_TIMEOUT =
      new Problem(Kind.TOO_SLOW, "the body did not arrive in time");
  private static final Problem LONG_HEADS =
      new Problem(Kind.OVERLOADED, "too many requests with long heads at the same time, try again");

  /** Most requests without a complete response. A connection that sends more is closed. */
  private static final int MAX_UNANSWERED = 64;

  /**
   * Most response bytes above Netty's low water mark (32 KiB) that may wait when a request arrives.
   */
  private static final long MAX_PENDING_BYTES = 224 << 10;

  /** Most Netty messages that are held. A client can send a body in one chunk per byte. */
  private static final int MAX_HELD = 256;

  /**
   * Most memory of held messages without a valid token, so that other clients keep most of the
   * limit.
   */
  private static final int MAX_ANONYMOUS_HELD_BYTES = 4 << 10;

  private final HttpLimits limits;
  private final Share memory;

  /** Memory of the framework's requests. Of the first one, only {@link #excessBytes} count. */
  private final Share begun;

  private long excessBytes;

  /** The bytes of {@link #begun} that each request behind the first one has reserved. */
  private final ArrayDeque<Long> pipelinedBytes = new ArrayDeque<>(0);

  private final RequestCheck check;
  private final Exchange.Factory exchanges;
  private final Executor turns;
  private @Nullable Future<?> timer;

  /**
   * Requests that were begun and have no complete response. Only the last can have a long response.
   */
  private final ArrayDeque<Exchange> unanswered = new ArrayDeque<>();

  /** The messages of requests that are not begun yet. */
  private final ArrayDeque<Object> held = new ArrayDeque<>();

  /** True after the framework has begun a request, until the event loop has served others. */
  private boolean hadTurn;

  private boolean nextTurnScheduled;

  /** The request that was begun last. */
  private Exchange newest = Exchange.FRAMEWORK;

  /** True while the body of the newest request arrives. */
  private boolean receiving;

  /** True if the newest request is a replication stream, whose body never ends. */
  private boolean isStream;

  /** True if the framework has asked for input that the handler has not read yet. */
  private boolean inputRequested;

  /** True if the connection closes after the responses to the requests that were begun. */
  private boolean closing;

  /** True if the client waits for a status 100 before it sends the body of the newest request. */
  private boolean expectsContinue;

  /** True if everything that still arrives is discarded. */
  private boolean discardInput;

  /** Limited too, because the codec remembers each request until its response. */
  private int discardedRequests;

  /** True after the handler has answered a request in place of the framework. */
  private boolean discardOutput;

  /**
   * Timer ticks since the newest request began or its body was complete. Ticks do not count while a
   * complete request waits for its response.
   */
  private int ticksWaited;

  /** Timer ticks since the client last received a byte of a pending response. */
  private int ticksStalled;

  /** The outbound message that was being written at the last tick, and its written bytes. */
  private @Nullable Object lastPending;

  private long lastProgress;

  /**
   * @param memory limits the memory of the messages that all connections hold together. The handler
   *     closes its connection if a message exceeds the limit
   * @param begunMemory limits the memory of the framework's pipelined requests and long heads
   * @param exchanges creates the exchanges that are answered in front of the framework
   * @param turns runs a task on the event loop after the loop has served other connections
   */
  public PipeliningHandler(
      HttpLimits limits,
      Share memory,
      Share begunMemory,
      AllowedHosts hosts,
      Exchange.Factory exchanges,
      Executor turns) {
    this.limits = limits;
    this.memory = memory;
    this.begun = begunMemory;
    this.check = new RequestCheck(hosts);
    this.exchanges = exchanges;
    this.turns = turns;
  }

  /** Returns whether a response that may be long is not complete. Must run on the event loop. */
  public boolean isLongResponsePending() {
    return Exchange.LONG_RESPONSE.equals(unanswered.peekLast());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    long tick = limits.tick().toMillis();
    timer =
        context
            .executor()
            .scheduleAtFixedRate(() -> checkTimeouts(context), tick, tick, TimeUnit.MILLISECONDS);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (timer != null) {
      timer.cancel(false);
    }
    discardInput = true;
    held.forEach(ReferenceCountUtil::release);
    held.clear();
    memory.close();
    // behind the tasks that release the framework's requests
    Executor release = excessBytes > 0 || unanswered.size() > 1 ? turns : Runnable::run;
    release.execute(begun::close);
    unanswered.forEach(Exchange::cancel);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if ((held.isEmpty() || discardInput) && accept(context, message)) {
      return;
    }
    long bytes = MessageSize.of(message);
    held.add(InputCompactor.detach(message));
    long requests = held.stream().filter(HttpRequest.class::isInstance).count();
    if (requests + unanswered.size() > MAX_UNANSWERED
        || held.size() > MAX_HELD
        || (new ClientConnection(context.channel()).isAnonymous()
            && heldBytes() > MAX_ANONYMOUS_HELD_BYTES)
        || !memory.tryReserve(bytes)) {
      discardInput = true;
      var _ = context.close();
    }
  }

  /** Handles a message. Returns false if its request has to wait for earlier responses. */
  private boolean accept(ChannelHandlerContext context, Object message) {
    discardInput |= closing && message instanceof HttpRequest;
    if (!discardInput && message instanceof HttpRequest request) {
      boolean waits =
          isLongResponsePending() || Exchange.LONG_REQUEST.equals(unanswered.peekLast());
      Exchange next = waits ? null : exchange(context, request);
      if (next == null || (!next.isDirect() && !frameworkMayBegin(context, request))) {
        return false;
      }
      if (!next.isDirect() && unanswered.isEmpty()) {
        long excess = HeaderFilter.excessBytes(request);
        excessBytes = begun.tryReserve(excess) ? excess : 0;
        next = excessBytes == excess ? next : Exchange.rejected(LONG_HEADS);
      } else if (!next.isDirect()) {
        pipelinedBytes.add(MessageSize.inFramework(request));
      }
      hadTurn |= !next.isDirect();
      begin(context, request, next);
    }
    Problem malformed = discardInput ? null : RequestCheck.malformed(message);
    if (malformed != null) {
      respondOrClose(context, malformed);
    }
    if (discardInput) {
      if (message instanceof HttpRequest && ++discardedRequests == MAX_UNANSWERED) {
        ConnectionLimit.abort(context.channel());
      }
      ReferenceCountUtil.release(message);
    } else {
      if (message instanceof LastHttpContent) {
        receiving = false;
        ticksWaited = 0;
      }
      pass(context, message);
    }
    return true;
  }

  /**
   * The framework keeps a request and its unread body until it can write the response. So only
   * short requests may begin before earlier ones are answered, within a memory limit.
   */
  private boolean frameworkMayBegin(ChannelHandlerContext context, HttpRequest request) {
    return !hadTurn
        && context.channel().isWritable()
        && (unanswered.isEmpty()
            || (!newest.isDirect()
                && !Exchange.mayHaveLongBody(request)
                && HeaderFilter.excessBytes(request) == 0
                && begun.tryReserve(MessageSize.inFramework(request))));
  }

  private Exchange exchange(ChannelHandlerContext context, HttpRequest request) {
    Problem problem = check.rejection(request, context.channel());
    if (problem != null) {
      return Exchange.rejected(problem);
    }
    boolean frameworkIdle = unanswered.isEmpty() || unanswered.getFirst().isDirect();
    Exchange direct = exchanges.create(request, context.channel(), frameworkIdle);
    problem = direct != null && direct.isDirect() ? null : HeaderFilter.apply(request);
    if (problem != null) {
      return Exchange.rejected(problem);
    }
    return direct != null ? direct : Exchange.ofFramework(request);
  }

  private void begin(ChannelHandlerContext context, HttpRequest request, Exchange next) {
    if (unanswered.size() == MAX_UNANSWERED
        || context.channel().bytesBeforeWritable() > MAX_PENDING_BYTES) {
      discardInput = true;
      var _ = context.close();
      return;
    }
    unanswered.add(next);
    newest = next;
    closing = next.response() != null; // only a rejected request already has its response
    receiving = true;
    ticksWaited = 0;
    isStream = false;
    expectsContinue = HttpUtil.is100ContinueExpected(request);
  }

  /** Passes a message of the newest request on. */
  private void pass(ChannelHandlerContext context, Object message) {
    if (newest.isDirect()) {
      if (message instanceof HttpContent body) {
        newest.receive(body.content());
      }
      ReferenceCountUtil.release(message);
      if (!receiving) {
        Exchange answered = newest;
        answered.answer(context.channel().eventLoop(), () -> onResponse(context, answered));
      }
      writeResponses(context);
    } else {
      context.fireChannelRead(HeaderFilter.withoutBodyOfRead(message));
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.fireChannelReadComplete();
    if (hadTurn && !held.isEmpty()) {
      scheduleTurn(context);
    }
    hadTurn = false;
    if (receiving && newest.isDirect()) {
      context.read(); // the framework reads on demand and does not know of this body
    }
  }

  /** Writes a message of the framework. */
  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (discardOutput) {
      ReferenceCountUtil.release(message);
      promise.trySuccess();
      return;
    }
    boolean interim = false;
    if (message instanceof HttpResponse response) {
      interim = response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
      expectsContinue &= !interim;
      if (expectsContinue && receiving && unanswered.size() == 1) {
        // the client may send the next request in place of the body (RFC 9110, 10.1.1)
        response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        receiving = false;
      }
      closing |= !HttpUtil.isKeepAlive(response);
      isStream = Exchange.isReplicationStream(response);
    }
    var _ = context.write(message, promise);
    if (message instanceof LastHttpContent && !interim) {
      unanswered.poll();
      begun.release(excessBytes + (pipelinedBytes.isEmpty() ? 0 : pipelinedBytes.remove()));
      excessBytes = 0;
      writeResponses(context);
    }
  }

  private void onResponse(ChannelHandlerContext context, Exchange answered) {
    if (answered.equals(unanswered.peek()) || answered.tryReserve(memory)) {
      writeResponses(context);
    } else {
      discardInput = true;
      var _ = context.close();
    }
  }

  /** Writes the responses that are next in order. Then continues with held requests or input. */
  private void writeResponses(ChannelHandlerContext context) {
    Exchange next = unanswered.peek();
    while (!discardOutput && next != null && next.response() != null) {
      unanswered.remove().release(memory);
      var _ = context.writeAndFlush(next.response());
      next = unanswered.peek();
    }
    if (closing && next == null && !receiving) {
      var _ = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else if (!held.isEmpty()) {
      scheduleTurn(context); // later, because the caller may still be writing a response
    } else if (inputRequested && unanswered.size() <= 1) {
      inputRequested = false;
      context.read();
    }
  }

  private void scheduleTurn(ChannelHandlerContext context) {
    if (!nextTurnScheduled) {
      nextTurnScheduled = true;
      turns.execute(() -> passHeld(context));
    }
  }

  /** Passes held requests on, up to and including the next one for the framework. */
  private void passHeld(ChannelHandlerContext context) {
    nextTurnScheduled = false;
    hadTurn = false;
    boolean passed = false;
    while (!held.isEmpty() && context.channel().isWritable()) {
      Object next = held.remove();
      if (!accept(context, next)) {
        held.addFirst(next);
        break;
      }
      passed = true;
    }
    if (passed) {
      memory.setUsed(heldBytes() + unanswered.stream().mapToLong(Exchange::reservedBytes).sum());
      context.fireChannelReadComplete();
      writeResponses(context);
    }
  }

  private long heldBytes() {
    return held.stream().mapToLong(MessageSize::of).sum();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    context.fireChannelWritabilityChanged();
    writeResponses(context);
  }

  /** Postpones input that the framework asks for while several requests wait here. */
  @Override
  public void read(ChannelHandlerContext context) {
    inputRequested = !held.isEmpty() || (newest.isDirect() && unanswered.size() > 1);
    if (!inputRequested) {
      context.read();
    }
  }

  /**
   * Postpones the first close while requests wait in front of the framework. The framework does not
   * know of them, and closes idle connections when the server stops.
   */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (closing || unanswered.isEmpty() || !newest.isDirect()) {
      var _ = context.close(promise);
      return;
    }
    closing = true;
    context.channel().closeFuture().addListener(closed -> promise.trySuccess());
  }

  @SuppressWarnings("ReferenceEquality") // compares the identity of the pending message
  private void checkTimeouts(ChannelHandlerContext context) {
    ChannelOutboundBuffer output = context.channel().unsafe().outboundBuffer();
    if (output == null) {
      return; // the connection is closed
    }
    Object pending = output.current();
    long progress = output.currentProgress();
    boolean stalled = pending != null && pending == lastPending && progress == lastProgress;
    lastPending = pending;
    lastProgress = progress;
    ticksStalled = stalled ? ticksStalled + 1 : 0;
    if (ticksStalled >= limits.slowReaderTimeout().dividedBy(limits.tick())) {
      LOG.info(
          "closing the connection of a slow reader from={} waitingBytes={}",
          context.channel().remoteAddress(),
          output.totalPendingWriteBytes());
      var _ = context.close();
    } else if (!receiving && !unanswered.isEmpty()) {
      if (held.size() < MAX_HELD / 2) {
        context.read(); // only a read reveals that the client has disconnected
      }
    } else if (!receiving || !isStream) {
      Duration limit = receiving ? limits.requestTimeout() : limits.idleTimeout();
      ticksWaited++;
      if (ticksWaited > limit.dividedBy(limits.tick())) {
        respondOrClose(context, BODY_TIMEOUT);
      }
    }
  }

  /**
   * Closes a connection whose request is late or invalid. Sends the problem only if no other
   * response is pending, because the client would take the problem for that response.
   */
  private void respondOrClose(ChannelHandlerContext context, Problem problem) {
    discardInput = true;
    discardOutput = true;
    closing = true;
    if (unanswered.size() == 1) {
      FullHttpResponse response = Exchange.rejected(problem).response();
      var _ = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
    } else {
      var _ = context.close();
    }
  }
}
