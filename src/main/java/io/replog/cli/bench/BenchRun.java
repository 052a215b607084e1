package io.replog.cli.bench;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the appends of a benchmark for {@link BenchCommand}, and records their latency in a {@link
 * BenchReport}. All connections and fields belong to one event loop. The class uses Netty directly
 * because the JDK's HTTP client would need several times the processor time of the measured
 * cluster.
 */
public final class BenchRun implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MS = 3000;

  /** How long to wait for outstanding responses after the measurement. */
  private static final long DRAIN_MS = 5000;

  /** Delay before the next append or connection after a failure. */
  private static final long PAUSE_MS = 20;

  private static final long TICK_MS = 1;
  private static final int CREATED = 201;
  private static final int ACCEPTED = 202;

  private final BenchLoad load;
  private final BenchReport report;
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final ArrayDeque<Connection> free = new ArrayDeque<>();
  private long sent;
  private long countedInFlight;
  private long inFlight;
  private long began;
  private long countFrom;
  private long countUntil;
  private long due; // appends that the open loop has scheduled so far
  private boolean ending;

  public BenchRun(BenchLoad load, BenchReport report) {
    this.load = load;
    this.report = report;
  }

  /**
   * Runs the benchmark and returns after its end.
   *
   * @param progress receives the number of successful appends once a second
   */
  public void run(LongConsumer progress) throws InterruptedException {
    loop.execute(this::begin);
    var ticking =
        loop.scheduleAtFixedRate(() -> progress.accept(report.done()), 1, 1, TimeUnit.SECONDS);
    try {
      ended.join();
    } finally {
      ticking.cancel(false);
    }
  }

  private void begin() {
    began = System.nanoTime();
    countFrom = began + load.warmUp().toNanos();
    countUntil = countFrom + load.duration().toNanos();
    for (int i = 0; i < load.clients(); i++) {
      connect();
    }
    var _ = loop.schedule(this::end, countUntil - System.nanoTime(), TimeUnit.NANOSECONDS);
    if (load.rate() != null) {
      var _ = loop.scheduleAtFixedRate(this::sendDue, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void connect() {
    if (ending) {
      return;
    }
    Connection connection = new Connection();
    var _ =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    connections.add(channel);
                    if (load.isEncrypted()) {
                      channel.pipeline().addLast(load.newTlsHandler());
                    }
                    channel
                        .pipeline()
                        .addLast(
                            new FlushConsolidationHandler(), new HttpResponseDecoder(), connection);
                  }
                })
            .connect(load.url().getHost(), load.port())
            .addListener(
                connected -> {
                  if (!connected.isSuccess()) {
                    report.recordFailure("cannot connect");
                    later(this::connect);
                  }
                });
  }

  private void later(Runnable task) {
    var _ = loop.schedule(task, PAUSE_MS, TimeUnit.MILLISECONDS);
  }

  /** Called when a connection can send another append. */
  private void onFree(Connection connection) {
    if (ending) {
      return;
    }
    if (load.rate() == null) {
      connection.send(System.nanoTime());
    } else {
      free.addLast(connection);
      sendDue();
    }
  }

  /** Sends the due appends of an open loop, as far as connections are free. */
  private void sendDue() {
    Double rate = load.rate();
    if (rate == null || ending) {
      return;
    }
    long now = System.nanoTime();
    due = (long) ((now - began) / 1e9 * rate);
    if (now >= countFrom) {
      // skip the warm-up's unsent appends, behind which the measured ones would wait
      sent = Math.max(sent, (long) Math.ceil((countFrom - began) / 1e9 * rate) - 1);
    }
    while (sent < due && !free.isEmpty() && !isCountReached()) {
      Connection next = free.removeFirst();
      if (next.isOpen()) {
        next.send(began + (long) ((sent + 1) / rate * 1e9));
      }
    }
  }

  /** Returns whether the successful and outstanding appends reach the requested count. */
  private boolean isCountReached() {
    Long count = load.count();
    return count != null && report.done() + countedInFlight >= count;
  }

  /** Returns whether an append that began at this time belongs to the measurement. */
  private boolean counts(long since) {
    return since >= countFrom && since < countUntil;
  }

  /** Called after each response or lost append. Ends the run if it is complete. */
  private void settled() {
    inFlight--;
    Long count = load.count();
    if (!ending && count != null && report.done() >= count) {
      end();
    } else if (ending && inFlight == 0) {
      ended.complete(null);
    }
  }

  private void end() {
    if (ending) {
      return;
    }
    ending = true;
    long now = Math.min(System.nanoTime(), countUntil);
    boolean hasUnsent = load.rate() != null && !isCountReached();
    report.finish(now - countFrom, hasUnsent ? Math.max(0, due - sent) : 0);
    if (inFlight == 0) {
      ended.complete(null);
    } else {
      var _ = loop.schedule(() -> ended.complete(null), DRAIN_MS, TimeUnit.MILLISECONDS);
    }
  }

  /** Closes the connections before the event loop, which would otherwise leave them open. */
  @Override
  public void close() {
    connections.close().awaitUninterruptibly();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  /** Connection of one client. */
  private final class Connection extends SimpleChannelInboundHandler<HttpObject> {
    private @Nullable ChannelHandlerContext context;

    /** Start times of the outstanding appends, oldest first. */
    private final ArrayDeque<Long> since = new ArrayDeque<>();

    private int status;

    /** The node ends this connection after the present response, for example for its age. */
    private boolean isEnding;

    boolean isOpen() {
      return context != null && context.channel().isActive() && !isEnding;
    }

    /**
     * Sends the next append.
     *
     * @param from time from which to measure its latency
     */
    void send(long from) {
      ChannelHandlerContext open = context;
      if (open == null || isEnding || (counts(from) && isCountReached())) {
        return;
      }
      since.addLast(from);
      if (counts(from)) {
        countedInFlight++;
      }
      inFlight++;
      sent++;
      var _ = open.writeAndFlush(load.request(open.alloc(), sent));
    }

    @Override
    public void channelActive(ChannelHandlerContext now) {
      if (!load.isEncrypted()) {
        begin(now);
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext now, Object event) {
      if (event instanceof SslHandshakeCompletionEvent handshake) {
        if (handshake.isSuccess()) {
          begin(now);
        } else {
          report.recordFailure("TLS handshake failed");
        }
      }
    }

    private void begin(ChannelHandlerContext now) {
      context = now;
      for (int i = 0; i < load.pipeline(); i++) {
        onFree(this);
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext now, HttpObject part) {
      if (part instanceof HttpResponse response) {
        status = response.status().code();
        isEnding = !HttpUtil.isKeepAlive(response);
      }
      if (part instanceof LastHttpContent && !since.isEmpty()) {
        long from = since.removeFirst();
        boolean inTheLog = status == CREATED || status == ACCEPTED;
        if (counts(from)) {
          countedInFlight--;
          if (inTheLog) {
            report.recordSuccess(status == CREATED, from - countFrom, System.nanoTime() - from);
          } else {
            report.recordFailure("HTTP " + status);
          }
        }
        settled();
        if (isEnding) {
          var _ = now.close();
        } else if (inTheLog) {
          onFree(this);
        } else {
          later(() -> onFree(this));
        }
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext now) {
      while (!since.isEmpty()) {
        if (counts(since.removeFirst())) {
          countedInFlight--;
          report.recordFailure("connection lost");
        }
        settled();
      }
      later(BenchRun.this::connect);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext now, Throwable cause) {
      var _ = now.close(); // channelInactive counts the outstanding appends as failed
    }
  }
}
