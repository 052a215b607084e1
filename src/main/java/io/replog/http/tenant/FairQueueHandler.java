package io.replog.http.tenant;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Processes the input of a connection within the {@link TimeSlice} of its {@link Tenant}. Netty
 * alone serves every readable connection in each iteration, so a client with many connections could
 * delay the node's heartbeats until the master loses its quorum (docs/adr/0022).
 *
 * <p>{@code ServerPipeline} adds the handler in front of TLS, so the slice covers decryption,
 * parsing and routing. If the slice is used up, the handler queues one small buffer and stops
 * reading; TCP then slows the client. The channel must read on demand. On the event loop only.
 */
public final class FairQueueHandler extends ChannelDuplexHandler implements Executor {
  private static final int MAX_QUEUED_BYTES = 8 << 10;

  /** More than the longest TLS handshake, head of a request and TLS record together. */
  private static final int MAX_BYTES_BEFORE_REQUEST = 48 << 10;

  /** One host usually owns all IPv6 addresses with the same first 64 bits (RFC 6177). */
  private static final int MAX_NETWORK_BYTES = 8;

  private final Function<Tenant, TimeSlice> slices;

  /** Keeps the tasks of the connection in order when the tenant changes. */
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

  private final Runnable nextTask = this::runNextTask;
  private Runnable nextInput = () -> {};

  /** The slices in which this connection may have a task or input. */
  private final Set<TimeSlice> usedSlices = new HashSet<>();

  private boolean closed;
  private TimeSlice slice;
  private volatile Tenant tenant = Tenant.Unauthenticated.NEW;
  private @Nullable Object queued;
  private boolean inputRequested;
  private String network = "";
  private long receivedBytes;

  /**
   * @param slices returns a tenant's slice of this connection's event loop
   */
  public FairQueueHandler(Function<Tenant, TimeSlice> slices) {
    this.slices = slices;
    this.slice = slices.apply(tenant);
  }

  /** Returns the IPv4 address or the IPv6 network of a connection's client, as a key. */
  public static String networkOf(Channel channel) {
    if (!(channel.remoteAddress() instanceof InetSocketAddress remote)) {
      return ""; // the connection is closed already
    }
    byte[] address = remote.getAddress().getAddress();
    return HexFormat.of().formatHex(address, 0, Math.min(address.length, MAX_NETWORK_BYTES));
  }

  /** Charges the connection's further work to a tenant. */
  public void assign(Tenant tenant) {
    slice = slices.apply(tenant);
    this.tenant = tenant;
  }

  /** Returns the tenant of the connection. From any thread. */
  public Tenant tenant() {
    return tenant;
  }

  /** Charges the tenant for work that the node will do on the event loop. */
  public void charge(long nanos) {
    if (!(tenant instanceof Tenant.Nodes)) {
      slice.charge(nanos);
    }
  }

  /**
   * Runs a task of this connection in a later slice.
   *
   * <p>The tasks of a closed connection keep its memory, which no limit counts any more. So they
   * share the queue of new connections: a client cannot open connections faster than the node
   * releases them, whatever the debt of its tenant is.
   */
  @Override
  public void execute(Runnable task) {
    if (isWanted(task)) {
      tasks.add(task);
      enqueue(nextTask);
    }
  }

  /** A task that would be skipped may keep a chunk of megabytes. */
  private static boolean isWanted(Runnable task) {
    return !(task instanceof RoundRobinExecutor.Task own) || own.isWanted().getAsBoolean();
  }

  /**
   * Runs a task in a later slice of the tenant, also if the connection closes. The caller must
   * limit the number of such tasks. They may overtake those of {@link #execute}.
   */
  public void executeCharged(Runnable task) {
    slice.enqueue(network, task);
  }

  private void runNextTask() {
    tasks.remove().run();
  }

  private void enqueue(Runnable turn) {
    TimeSlice next = closed ? slices.apply(Tenant.Unauthenticated.NEW) : slice;
    usedSlices.add(next);
    next.enqueue(network, turn);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.channel().config().setRecvByteBufAllocator(new ReadSizeLimit());
    network = networkOf(context.channel());
    nextInput = () -> passQueued(context);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    closed = true;
    if (queued != null) {
      usedSlices.forEach(used -> used.cancel(network, nextInput));
      ReferenceCountUtil.release(queued);
      queued = null;
    }
    if (!tasks.isEmpty()) {
      usedSlices.forEach(used -> used.cancel(network, nextTask));
      tasks.removeIf(task -> !isWanted(task));
      tasks.forEach(_ -> enqueue(nextTask));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object input) {
    if (queued != null) {
      ReferenceCountUtil.release(input);
      throw new IllegalStateException("the channel has read input without a demand");
    }
    if (mustWait()) {
      queued = input;
      enqueue(nextInput);
    } else {
      slice.run(() -> pass(context, input));
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (queued == null) {
      slice.run(context::fireChannelReadComplete);
    }
  }

  @Override
  public void read(ChannelHandlerContext context) {
    inputRequested = queued != null;
    if (!inputRequested) {
      context.read();
    }
  }

  /** Closes a connection that only keeps the loop busy, for example with empty lines. */
  private void pass(ChannelHandlerContext context, Object input) {
    receivedBytes += input instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    context.fireChannelRead(input);
    if (receivedBytes > MAX_BYTES_BEFORE_REQUEST && tenant.equals(Tenant.Unauthenticated.NEW)) {
      var _ = context.close();
    }
  }

  private boolean mustWait() {
    return !(tenant instanceof Tenant.Nodes) && !slice.isAvailable();
  }

  private void passQueued(ChannelHandlerContext context) {
    Object input = queued;
    if (input == null || !context.channel().isActive()) {
      return;
    }
    queued = null;
    pass(context, input);
    context.fireChannelReadComplete();
    if (inputRequested) {
      read(context);
    }
  }

  /** Limits the size of a read that will be queued, and so the memory of the queue. */
  private final class ReadSizeLimit extends AdaptiveRecvByteBufAllocator {
    @Override
    @SuppressWarnings("deprecation") // Netty's own signature has the deprecated type Handle
    public Handle newHandle() {
      return new DelegatingHandle(super.newHandle()) {
        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
          return allocator.ioBuffer(mustWait() ? Math.min(guess(), MAX_QUEUED_BYTES) : guess());
        }
      };
    }
  }
}
