package io.replog.cli.bench;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.replog.cli.terminal.CommandFailedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The event streams of {@code replog bench --followers}. Each checks that it gets every new entry
 * once and in order. They have an event loop of their own, so that they do not delay the clients
 * that measure the appends.
 */
final class BenchFollowers implements AutoCloseable {
  /** More could overflow the node's listen backlog. */
  private static final int OPENED_AT_ONCE = 100;

  /** How long a stream has for its response, and all streams for the last entry. */
  private static final int TIMEOUT_SECONDS = 30;

  private static final int POLL_MS = 5;
  private static final String ID = "id: ";

  /**
   * @param events of all streams together, including those of the warm-up
   * @param lagNanos from the end of the run until all streams had the last entry
   * @param failures number of streams by the cause of their failure
   */
  record Result(
      int streams,
      long events,
      double eventsPerSecond,
      long lagNanos,
      Map<String, Long> failures) {}

  private final BenchLoad load;
  private final long sequenceBefore;
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final List<Follower> followers = new ArrayList<>();
  private long beganNanos;

  /**
   * @param sequenceBefore the streams begin after this entry
   */
  BenchFollowers(BenchLoad load, long sequenceBefore) {
    this.load = load;
    this.sequenceBefore = sequenceBefore;
  }

  /** Opens the streams, and returns when the node has accepted all. */
  void open(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      while (followers.size() < Math.min(count, i + OPENED_AT_ONCE)) {
        followers.add(connect());
      }
      try {
        followers.get(i).opened.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException e) {
        Throwable cause = e;
        while (cause.getCause() != null) {
          cause = cause.getCause();
        }
        throw new CommandFailedException(
            "cannot open follower %d of %d: %s"
                .formatted(
                    i + 1, count, Objects.requireNonNullElse(cause.getMessage(), "no response")));
      }
    }
    beganNanos = System.nanoTime();
  }

  /** Waits until the streams have the last entry of the run. */
  Result finish(long lastSequence) throws InterruptedException {
    long ended = System.nanoTime();
    long deadline = ended + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    for (Follower follower : followers) {
      while (follower.failure == null && follower.sequence < lastSequence) {
        if (System.nanoTime() - deadline > 0) {
          follower.fail("still behind after " + TIMEOUT_SECONDS + " s");
        } else {
          Thread.sleep(POLL_MS);
        }
      }
    }
    long now = System.nanoTime();
    long events = followers.stream().mapToLong(one -> one.sequence - sequenceBefore).sum();
    return new Result(
        followers.size(),
        events,
        events * 1e9 / (now - beganNanos),
        now - ended,
        followers.stream()
            .filter(one -> one.failure != null)
            .collect(
                Collectors.groupingBy(one -> "follower: " + one.failure, Collectors.counting())));
  }

  @Override
  public void close() {
    connections.close().awaitUninterruptibly();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  private Follower connect() {
    Follower follower = new Follower();
    var _ =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            // after a normal close, the node would count the stream for some more seconds
            .option(ChannelOption.SO_LINGER, 0)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    connections.add(channel);
                    if (load.isEncrypted()) {
                      channel.pipeline().addLast(load.newTlsHandler());
                    }
                    channel.pipeline().addLast(new HttpResponseDecoder(), follower);
                  }
                })
            .connect(load.url().getHost(), load.port())
            .addListener(
                connected -> {
                  if (!connected.isSuccess()) {
                    follower.opened.completeExceptionally(connected.cause());
                  }
                });
    return follower;
  }

  /** One stream. Reads only the sequences in its {@code id} lines. */
  private final class Follower extends SimpleChannelInboundHandler<HttpObject> {
    private static final int SKIPPING = -1;

    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private volatile long sequence = sequenceBefore;
    private volatile @Nullable String failure;

    /** How much of {@link #ID} the current line has matched, or {@link #SKIPPING}. */
    private int matched;

    private long id;

    @Override
    public void channelActive(ChannelHandlerContext context) {
      var _ =
          context.writeAndFlush(
              ByteBufUtil.writeAscii(context.alloc(), load.followRequest(sequenceBefore + 1)));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
      if (part instanceof HttpResponse response) {
        switch (response.status().code()) {
          case 200 -> opened.complete(null);
          case 503 -> fail("HTTP 503; see the node's setting replog.limits.streams");
          default -> fail("HTTP " + response.status().code());
        }
      }
      if (part instanceof HttpContent content) {
        scan(content.content());
      }
      if (part instanceof LastHttpContent) {
        fail("stream ended");
      }
    }

    private void scan(ByteBuf bytes) {
      while (bytes.isReadable()) {
        if (matched == SKIPPING) {
          int rest = bytes.bytesBefore((byte) '\n');
          if (rest < 0) {
            return;
          }
          bytes.skipBytes(rest);
        }
        byte next = bytes.readByte();
        if (next == '\n') {
          matched = 0;
          id = 0;
        } else if (matched < ID.length()) {
          matched = next == ID.charAt(matched) ? matched + 1 : SKIPPING;
        } else if (next >= '0' && next <= '9') {
          id = 10 * id + (next - '0');
        } else if (id == sequence + 1) {
          sequence = id;
          matched = SKIPPING;
        } else {
          fail("entry out of order");
          matched = SKIPPING;
        }
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      fail("connection lost");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      opened.completeExceptionally(cause);
      var _ = context.close();
    }

    private void fail(String why) {
      if (failure == null) {
        failure = why;
        opened.completeExceptionally(new CommandFailedException(why));
      }
    }
  }
}
