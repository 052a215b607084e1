package io.replog.http.tenant;

import io.netty.channel.Channel;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the open connections of the server. At the limit, a new connection evicts a connection of
 * the {@link Tenant} that has the most (longest queue drop). To reject the new connection instead
 * would let idle sockets lock out clients, probes and the other nodes. Nodes lose a connection only
 * while they have more than half of the limit. Among connections without a request, the limit
 * evicts the oldest one. If that connection is younger than two seconds, the limit evicts from the
 * address that has the most instead; {@link KnownNetworks} may have eight times as many.
 *
 * <p>{@code ServerPipeline} calls this class from all event loops. Thread-safe.
 */
public final class ConnectionLimit {
  /** With this weight, a client keeps four fifths of the limit against unauthenticated peers. */
  private static final int UNAUTHENTICATED_WEIGHT = 8;

  private static final int UNKNOWN_WEIGHT = 8;

  /** Enough for a handshake and a request of a distant client. */
  private static final long GRACE_NANOS = 2_000_000_000;

  /** Bounds the time of an eviction. The address of a steady flood is among the oldest ones. */
  private static final int MAX_COMPARED_SOURCES = 256;

  private record Arrival(Source source, long nanos) {}

  private final int limit;
  private final LongSupplier nanoClock;
  private final Map<Channel, Tenant> tenants = new HashMap<>();

  /** The connections of each tenant, the least recently used first. */
  private final Map<Tenant, SequencedSet<Channel>> connections = new HashMap<>();

  /** The connections of {@link Tenant.Unauthenticated#NEW} by address, the oldest first. */
  private final Map<Source, SequencedSet<Channel>> newBySource = new LinkedHashMap<>();

  private final Map<Channel, Arrival> arrivals = new HashMap<>();
  private final KnownNetworks known = new KnownNetworks();

  /**
   * @param limit most open connections, at least 1
   */
  public ConnectionLimit(int limit) {
    this(limit, System::nanoTime);
  }

  /** Like {@link #ConnectionLimit(int)}, with a monotonic clock in nanoseconds. */
  public ConnectionLimit(int limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  /** Returns the address of a connection's client, and whether requests have come from there. */
  public synchronized Source sourceOf(Channel channel) {
    String network = FairQueueHandler.networkOf(channel);
    return new Source(network, known.contains(network));
  }

  /** Counts a new connection until it closes. Closes one connection if the limit is exceeded. */
  public void admit(Channel channel) {
    Channel evicted = addAndEvict(channel);
    channel.closeFuture().addListener(closed -> remove(channel));
    if (evicted != null) {
      abort(evicted);
    }
  }

  /**
   * Charges a connection to a tenant, and marks the connection as used. Ignores a connection that
   * is closed or evicted. Anonymous connections never get more than an eighth of the limit, because
   * each response takes buffers outside the heap.
   */
  public synchronized void assign(Channel channel, Tenant tenant) {
    if (!tenants.containsKey(channel)) {
      return;
    }
    known.onRequest(FairQueueHandler.networkOf(channel), tenant, nanoClock.getAsLong());
    remove(channel);
    SequencedSet<Channel> ofTenant = add(channel, tenant);
    if (tenant.equals(Tenant.Unauthenticated.ANONYMOUS)
        && ofTenant.size() > Math.ceilDiv(limit, UNAUTHENTICATED_WEIGHT)) {
      abort(ofTenant.getFirst());
      remove(ofTenant.getFirst());
    }
  }

  /**
   * Closes connections of clients to free memory, those of the tenant that has the most first.
   *
   * @param kept the number of connections that stay open, beside those of nodes; at least 0
   * @return the number of closed connections
   */
  public synchronized int shedTo(int kept) {
    int excess = Math.max(0, ofClients() - kept);
    for (int i = 0; i < excess; i++) {
      abort(evict());
    }
    return excess;
  }

  /** Returns the number of open connections that are not those of nodes. */
  public synchronized int ofClients() {
    SequencedSet<Channel> ofNodes = connections.get(new Tenant.Nodes());
    return tenants.size() - (ofNodes == null ? 0 : ofNodes.size());
  }

  /** Returns the number of open connections that belong to a {@link Tenant.Client}. */
  public synchronized int ofAuthenticatedClients() {
    return (int) tenants.values().stream().filter(Tenant.Client.class::isInstance).count();
  }

  /** Returns the number of open connections. */
  public synchronized int open() {
    return tenants.size();
  }

  /**
   * Closes a connection from any thread. Bypasses the handlers, which would wait for pending
   * responses and for the end of TLS.
   */
  public static void abort(Channel channel) {
    channel
        .eventLoop()
        .execute(
            () -> {
              var first = channel.pipeline().firstContext();
              var _ = first == null ? channel.close() : first.close();
            });
  }

  private synchronized @Nullable Channel addAndEvict(Channel channel) {
    add(channel, Tenant.Unauthenticated.NEW);
    Source source = sourceOf(channel);
    arrivals.put(channel, new Arrival(source, nanoClock.getAsLong()));
    newBySource.computeIfAbsent(source, _ -> new LinkedHashSet<>()).add(channel);
    if (tenants.size() <= limit) {
      return null;
    }
    // A relay at a stopped node's address can keep the far half of each connection that it passes
    // on.
    if (tenants.size() - ofClients() > limit / 2) {
      Channel unused = Objects.requireNonNull(connections.get(new Tenant.Nodes())).getFirst();
      remove(unused);
      return unused;
    }
    return evict();
  }

  private Channel evict() {
    var largest =
        Collections.max(
            connections.entrySet(),
            Comparator.comparingInt(entry -> weight(entry.getKey()) * entry.getValue().size()));
    Channel evicted = largest.getValue().getFirst();
    Arrival arrival = arrivals.get(evicted);
    if (arrival != null && nanoClock.getAsLong() - arrival.nanos() < GRACE_NANOS) {
      evicted = oldestOfLargestSource();
    }
    remove(evicted);
    return evicted;
  }

  private Channel oldestOfLargestSource() {
    return newBySource.entrySet().stream()
        .limit(MAX_COMPARED_SOURCES)
        .max(
            Comparator.comparingInt(
                entry -> (entry.getKey().isKnown() ? 1 : UNKNOWN_WEIGHT) * entry.getValue().size()))
        .orElseThrow()
        .getValue()
        .getFirst();
  }

  private static int weight(Tenant tenant) {
    return switch (tenant) {
      case Tenant.Nodes _ -> 0;
      case Tenant.Client _ -> 1;
      case Tenant.Unauthenticated _ -> UNAUTHENTICATED_WEIGHT;
    };
  }

  private SequencedSet<Channel> add(Channel channel, Tenant tenant) {
    tenants.put(channel, tenant);
    SequencedSet<Channel> ofTenant =
        connections.computeIfAbsent(tenant, _ -> new LinkedHashSet<>());
    ofTenant.add(channel);
    return ofTenant;
  }

  private synchronized void remove(Channel channel) {
    SequencedSet<Channel> ofTenant = connections.get(tenants.remove(channel));
    if (ofTenant != null) {
      ofTenant.remove(channel);
    }
    Arrival arrival = arrivals.remove(channel);
    if (arrival != null) {
      newBySource.computeIfPresent(
          arrival.source(),
          (_, ofSource) -> ofSource.remove(channel) && ofSource.isEmpty() ? null : ofSource);
    }
  }
}
