package io.replog.http.connection;

import io.netty.channel.Channel;
import io.replog.http.tenant.ConnectionLimit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Limits the bytes of unfinished input whose sender is not known yet: TLS handshakes, or the heads
 * of requests. Above the limit, this class closes the connections with the largest product of size
 * and age. So ordinary input outlasts both a flood of large input and much small input that stalls.
 *
 * <p>{@link TlsDetector} and {@link HeaderLimit} call this class from all event loops. Thread-safe.
 */
final class UnfinishedInputLimit {
  private final long limitBytes;
  private final SequencedMap<Channel, Integer> received = new LinkedHashMap<>();
  private long totalBytes;

  UnfinishedInputLimit(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Counts further bytes of a connection's unfinished input. */
  void charge(Channel channel, int bytes) {
    addAndEvict(channel, bytes).forEach(ConnectionLimit::abort);
  }

  /** Forgets input that is complete, or whose connection has closed. */
  synchronized void release(Channel channel) {
    Integer bytes = received.remove(channel);
    totalBytes -= bytes == null ? 0 : bytes;
  }

  private synchronized List<Channel> addAndEvict(Channel channel, int bytes) {
    received.merge(channel, bytes, Integer::sum);
    totalBytes += bytes;
    List<Channel> evicted = new ArrayList<>();
    while (totalBytes > limitBytes) {
      evicted.add(mostCostly());
      release(evicted.getLast());
    }
    return evicted;
  }

  private Channel mostCostly() {
    Channel found = received.firstEntry().getKey();
    long highest = 0;
    long age = received.size(); // in inputs that began since
    for (var input : received.entrySet()) {
      long cost = input.getValue() * age--;
      if (cost > highest) {
        highest = cost;
        found = input.getKey();
      }
    }
    return found;
  }
}
