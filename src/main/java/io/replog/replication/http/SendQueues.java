package io.replog.replication.http;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.channel.Channel;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringTokenizer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether the kernel still delivers what the node has written to a socket. After the last
 * write, Java has no call for that, so the class reads Linux's table of sockets. On other systems
 * it reports no progress. Thread-safe.
 */
public final class SendQueues {
  private static final Logger LOG = LoggerFactory.getLogger(SendQueues.class);
  private static final List<Path> TABLES =
      List.of(Path.of("/proc/self/net/tcp"), Path.of("/proc/self/net/tcp6"));

  /**
   * A pause follows each reading, so that readings take at most a tenth of a processor. Only
   * processor time counts: a node that was throttled during a reading must not miss the progress of
   * nine times as long.
   */
  private static final int PAUSE_PER_READING = 9;

  private record Ends(SocketAddress local, SocketAddress remote) {}

  /** The next reading, which all who ask before it ends share. */
  private static @Nullable CompletableFuture<Map<Ends, Long>> next;

  private static long pauseEndNanos = System.nanoTime();

  private SendQueues() {}

  /**
   * Looks at a socket's unacknowledged bytes once in each period, until there are none or the
   * caller cancels the result. On the socket's event loop only.
   *
   * @param onProgress runs on that loop if their number differs from that of the last look
   */
  public static Future<?> watch(Channel socket, Duration period, Runnable onProgress) {
    Watch watch = new Watch(socket, onProgress);
    long nanos = period.toNanos();
    var timer = socket.eventLoop().scheduleWithFixedDelay(watch::look, nanos, nanos, NANOSECONDS);
    var _ = watch.ended.whenComplete((_, _) -> timer.cancel(false));
    return watch.ended;
  }

  private static synchronized CompletableFuture<Map<Ends, Long>> nextReading() {
    if (next == null) {
      long pause = pauseEndNanos - System.nanoTime();
      next =
          CompletableFuture.supplyAsync(
              SendQueues::read, CompletableFuture.delayedExecutor(pause, NANOSECONDS));
    }
    return next;
  }

  private static Map<Ends, Long> read() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long began = threads.getCurrentThreadCpuTime();
    Map<Ends, Long> queues = new HashMap<>();
    for (Path table : TABLES) {
      try (BufferedReader lines = Files.newBufferedReader(table)) {
        lines.readLine(); // the names of the columns
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          addUnlessEmpty(line, queues);
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("cannot read {}: {}", table, e.toString());
      }
    }
    long used = threads.getCurrentThreadCpuTime() - began;
    synchronized (SendQueues.class) {
      pauseEndNanos = System.nanoTime() + PAUSE_PER_READING * used;
      next = null;
    }
    return queues;
  }

  /** A line begins with {@code slot: address:port address:port state unacknowledged:unread}. */
  private static void addUnlessEmpty(String line, Map<Ends, Long> queues) throws IOException {
    StringTokenizer fields = new StringTokenizer(line, " :");
    fields.nextToken();
    Ends ends = new Ends(address(fields), address(fields));
    fields.nextToken();
    long bytes = Long.parseLong(fields.nextToken(), 16);
    if (bytes > 0) {
      queues.put(ends, bytes);
    }
  }

  private static SocketAddress address(StringTokenizer fields) throws IOException {
    String hex = fields.nextToken();
    ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
    for (int i = 0; i < hex.length(); i += 8) {
      bytes.putInt(Integer.parseUnsignedInt(hex, i, i + 8, 16));
    }
    return new InetSocketAddress(
        InetAddress.getByAddress(bytes.array()), Integer.parseInt(fields.nextToken(), 16));
  }

  private static final class Watch {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Channel socket;
    private final Runnable onProgress;
    private long lastBytes;

    Watch(Channel socket, Runnable onProgress) {
      this.socket = socket;
      this.onProgress = onProgress;
    }

    void look() {
      var _ = nextReading().thenAcceptAsync(this::compare, socket.eventLoop());
    }

    private void compare(Map<Ends, Long> queues) {
      long bytes = queues.getOrDefault(new Ends(socket.localAddress(), socket.remoteAddress()), 0L);
      if (!ended.isDone() && lastBytes > 0 && bytes != lastBytes) {
        onProgress.run();
      }
      lastBytes = bytes;
      if (bytes == 0) {
        ended.complete(null);
      }
    }
  }
}
