package io.replog.http.follow;

import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node.Cancellable;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the open event streams and polls of each token, or of each address for clients without a
 * named token. When {@link TailStreams} refuses a follower, the log names the client with the most.
 * No response names it, because a caller may not learn the names of other tokens. Thread-safe.
 */
final class FollowerCounts {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerCounts.class);
  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final Map<String, Integer> byClient = new ConcurrentHashMap<>();
  private final AtomicLong nextLineNanos = new AtomicLong(System.nanoTime());

  /** Counts a follower until the result is closed, once. */
  Cancellable add(ClientConnection connection) {
    String token = connection.caller().token();
    String client =
        token != null ? "token=" + token : "from=" + host(connection.channel().remoteAddress());
    byClient.merge(client, 1, Integer::sum);
    return () -> byClient.computeIfPresent(client, (_, count) -> count > 1 ? count - 1 : null);
  }

  /** Logs at most one line in ten seconds. */
  void logLargest() {
    long due = nextLineNanos.get();
    long now = System.nanoTime();
    if (now - due >= 0 && nextLineNanos.compareAndSet(due, now + LOG_INTERVAL_NANOS)) {
      byClient.entrySet().stream()
          .max(Map.Entry.comparingByValue())
          .ifPresent(
              largest ->
                  LOG.warn(
                      "the client with the most followers at replog.limits.streams {} followers={}"
                          + " clients={}",
                      largest.getKey(),
                      largest.getValue(),
                      byClient.size()));
    }
  }

  private static String host(SocketAddress address) {
    return address instanceof InetSocketAddress inet
        ? inet.getHostString()
        : String.valueOf(address);
  }
}
