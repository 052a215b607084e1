package io.replog.http.connection;

import io.netty.channel.Channel;
import io.replog.http.tenant.ConnectionLimit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Limits the bytes of all unfinished TLS handshakes. The JDK keeps a peer's certificates and
 * extensions as objects, which can take 30 times their size. Above the limit, this class closes the
 * connections with the largest product of size and age. So an ordinary handshake outlasts both a
 * flood of large handshakes and many small ones that stall.
 *
 * <p>{@link TlsDetector} calls this class from all event loops. Thread-safe.
 */
final class HandshakeLimit {
  private final long limitBytes;
  private final SequencedMap<Channel, Integer> received = new LinkedHashMap<>();
  private long totalBytes;

  HandshakeLimit(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Counts further bytes of a connection's handshake. */
  void charge(Channel channel, int bytes) {
    addAndEvict(channel, bytes).forEach(ConnectionLimit::abort);
  }

  /** Forgets a handshake that has completed or failed. */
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
    long age = received.size(); // in handshakes that began since
    for (var handshake : received.entrySet()) {
      long cost = handshake.getValue() * age--;
      if (cost > highest) {
        highest = cost;
        found = handshake.getKey();
      }
    }
    return found;
  }
}
