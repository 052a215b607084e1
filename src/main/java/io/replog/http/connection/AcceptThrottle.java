package io.replog.http.connection;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.replog.config.HttpLimits;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops accepting connections while too many wait for their event loop. Netty accepts on a thread
 * of its own, faster than a loop can set connections up and apply the connection limit. A flood
 * would use up the file descriptors, and keep the loop from sending heartbeats. Further connections
 * wait in the operating system's backlog.
 *
 * <p>A full backlog would lock out probes and nodes too. So if the backlog gets long, the handler
 * sheds load: it accepts all connections, and resets those that find no place. Addresses that do
 * not wait yet get further places, and known addresses get the last ones.
 *
 * <p>{@code ServerPipeline} adds the handler to the listening channel. On that channel's loop only.
 */
public final class AcceptThrottle extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(AcceptThrottle.class);
  private static final long WARNING_INTERVAL_NANOS = 10_000_000_000L;

  /** Setting up this many connections takes about as long as the time slice of a tenant. */
  private static final int MAX_WAITING = 64;

  private static final int MAX_WAITING_WITH_FEW_FILES = 16;

  /** While the handler sheds load, an address that has fewer waiting connections gets a place. */
  private static final int PLACES_PER_SOURCE = 2;

  private static final int MAX_WAITING_FOR_UNKNOWN = 2 * MAX_WAITING;
  private static final int MAX_WAITING_FOR_KNOWN = 4 * MAX_WAITING;

  /** Half of Linux's default backlog, and above a burst of all connections of the default limit. */
  private static final int LONG_BACKLOG = 2048;

  private static final int CHECK_MILLIS = 50;
  private static final int SHED_MILLIS = 1000;

  private final int maxWaiting;
  private final Function<Channel, Source> sources;
  private final ToIntFunction<Channel> backlog;
  private final Map<Source, Integer> waitingBySource = new HashMap<>();
  private int waiting;
  private boolean checkScheduled;
  private boolean shedding;
  private long nextWarningNanos = System.nanoTime();

  AcceptThrottle(
      int maxWaiting, Function<Channel, Source> sources, ToIntFunction<Channel> backlog) {
    this.maxWaiting = maxWaiting;
    this.sources = sources;
    this.backlog = backlog;
  }

  /**
   * Creates the handler of a listener. If the process has no file descriptors to spare, fewer
   * connections may wait, and the handler sheds no load.
   *
   * @param sources returns the address of an accepted connection
   */
  public static AcceptThrottle of(HttpLimits limits, Function<Channel, Source> sources) {
    boolean hasFewFiles =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            && !limits.equals(
                limits.within(unix.getMaxFileDescriptorCount() - 2 * MAX_WAITING_FOR_KNOWN));
    return hasFewFiles
        ? new AcceptThrottle(MAX_WAITING_WITH_FEW_FILES, sources, _ -> 0)
        : new AcceptThrottle(MAX_WAITING, sources, ListenBacklog::length);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    Channel accepted = (Channel) message;
    Source source = sources.apply(accepted);
    if (shedding && !hasPlace(source)) {
      reset(accepted);
      return;
    }
    context.fireChannelRead(accepted); // assigns the connection to its event loop
    if (!accepted.isOpen()) {
      return; // has no loop if an option has failed, as on macOS after the client's reset
    }
    count(context, source, 1);
    // A timer that the loop sets itself runs after the loop has served its other connections.
    EventLoop loop = accepted.eventLoop();
    Runnable report = () -> context.executor().execute(() -> count(context, source, -1));
    loop.execute(
        () -> {
          var _ = loop.schedule(report, 0, TimeUnit.NANOSECONDS);
        });
  }

  private boolean hasPlace(Source source) {
    return waiting < maxWaiting
        || (waitingBySource.getOrDefault(source, 0) < PLACES_PER_SOURCE
            && waiting < (source.isKnown() ? MAX_WAITING_FOR_KNOWN : MAX_WAITING_FOR_UNKNOWN));
  }

  /** A reset leaves no state in the kernel. */
  private static void reset(Channel accepted) {
    try {
      accepted.config().setOption(ChannelOption.SO_LINGER, 0);
    } finally {
      accepted.unsafe().closeForcibly();
    }
  }

  private void count(ChannelHandlerContext context, Source source, int change) {
    waiting += change;
    waitingBySource.merge(source, change, Integer::sum);
    waitingBySource.remove(source, 0);
    throttle(context);
  }

  private void throttle(ChannelHandlerContext context) {
    boolean isFull = waiting >= maxWaiting;
    context.channel().config().setAutoRead(shedding || !isFull);
    if ((isFull || shedding) && !checkScheduled) {
      checkScheduled = true;
      int delay = shedding ? SHED_MILLIS : CHECK_MILLIS;
      var _ =
          context.executor().schedule(() -> checkBacklog(context), delay, TimeUnit.MILLISECONDS);
    }
  }

  private void checkBacklog(ChannelHandlerContext context) {
    checkScheduled = false;
    shedding = backlog.applyAsInt(context.channel()) > LONG_BACKLOG;
    if (shedding && System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
      LOG.warn("resetting new connections: more than {} wait in the backlog", LONG_BACKLOG);
    }
    throttle(context);
  }
}
