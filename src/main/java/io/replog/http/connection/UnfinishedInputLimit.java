package io.replog.http.connection;

import io.netty.channel.Channel;
import io.replog.http.tenant.ConnectionLimit;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Limits the bytes of unfinished input whose sender is not known yet: TLS handshakes, or the heads
 * of requests. Above the limit, this class closes the connections with the largest product of size,
 * age, and the number of inputs from the same address. So ordinary input outlasts both a flood of
 * large input and much small input that stalls. A flood can choose its sizes and ages, so each
 * known address also has a reserved part of the limit.
 *
 * <p>{@link TlsDetector} and {@link HeaderLimit} call this class from all event loops. Thread-safe.
 */
final class UnfinishedInputLimit {
  /** The 32 known addresses of a tenant can reserve a third of the limit. */
  private static final int RESERVED_PARTS = 96;

  /**
   * Multiplies the cost of unknown addresses, so that a known proxy keeps several inputs at a time.
   */
  private static final int UNKNOWN_WEIGHT = 8;

  /** The unfinished inputs of one address. */
  private static final class Usage {
    private int inputs;
    private long bytes;
  }

  private record Input(Source source, Usage ofSource, int bytes) {}

  private final long limitBytes;
  private final SequencedMap<Channel, Input> received = new LinkedHashMap<>();
  private final Map<Source, Usage> usages = new HashMap<>();
  private long totalBytes;

  UnfinishedInputLimit(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Counts further bytes of a connection's unfinished input. A connection has one source. */
  void charge(Channel channel, Source source, int bytes) {
    addAndEvict(channel, source, bytes).forEach(ConnectionLimit::abort);
  }

  /** Forgets input that is complete, or whose connection has closed. */
  synchronized void release(Channel channel) {
    Input input = received.remove(channel);
    if (input == null) {
      return;
    }
    totalBytes -= input.bytes();
    input.ofSource().bytes -= input.bytes();
    if (--input.ofSource().inputs == 0) {
      usages.remove(input.source());
    }
  }

  private synchronized List<Channel> addAndEvict(Channel channel, Source source, int bytes) {
    Usage usage = usages.computeIfAbsent(source, _ -> new Usage());
    Input earlier = received.get(channel);
    received.put(
        channel, new Input(source, usage, earlier == null ? bytes : earlier.bytes() + bytes));
    usage.inputs += earlier == null ? 1 : 0;
    usage.bytes += bytes;
    totalBytes += bytes;
    List<Channel> evicted = new ArrayList<>();
    while (totalBytes > limitBytes) {
      evicted.add(mostCostly());
      release(evicted.getLast());
    }
    return evicted;
  }

  /**
   * Returns the connection with the highest cost, or the oldest connection if all input is
   * reserved.
   */
  private Channel mostCostly() {
    Channel found = received.firstEntry().getKey();
    long highest = 0;
    long age = received.size(); // in inputs that began since
    for (var entry : received.entrySet()) {
      Input input = entry.getValue();
      int weight = input.source().isKnown() ? 1 : UNKNOWN_WEIGHT;
      long cost = age-- * weight * input.bytes() * input.ofSource().inputs;
      if (cost > highest && !isReserved(input)) {
        highest = cost;
        found = entry.getKey();
      }
    }
    return found;
  }

  private boolean isReserved(Input input) {
    return input.source().isKnown() && input.ofSource().bytes <= limitBytes / RESERVED_PARTS;
  }
}
