package io.replog.http.connection;

import io.micronaut.context.annotation.Requires;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import io.replog.config.HeapShares;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The one limit on open connections. At the limit, a new connection evicts the least useful one. To
 * reject the new connection instead would let idle sockets lock out probes and the other nodes.
 * Thread-safe.
 */
@Singleton
@Requires(beans = HttpSettings.class)
public final class ConnectionLimit {
  /** Enough for the handshake and the request of a distant client. */
  private static final long GRACE_NANOS = 2_000_000_000;

  /**
   * Connections beyond this number get small buffers, so that the node survives if all clients stop
   * reading at once, as in a network partition.
   */
  private static final long WITH_FULL_BUFFERS = HeapShares.OF_PROCESS.connectionsWithFullBuffers();

  private static final AttributeKey<Long> ACCEPTED_NANOS = AttributeKey.valueOf("replog.accepted");

  /** The use of a connection. The limit evicts in this order, and the oldest among equals. */
  public enum Use {
    /** No request is in progress, or one without valid credentials. */
    IDLE,
    CLIENT,
    NODE
  }

  /** The place of one connection. */
  public final class Place {
    private final Channel channel;
    private volatile Use use = Use.IDLE;

    /** True until the first request with valid credentials. */
    private volatile boolean isStranger = true;

    private volatile long sinceNanos;

    private Place(Channel channel) {
      this.channel = channel;
      this.sinceNanos =
          Objects.requireNonNullElseGet(channel.attr(ACCEPTED_NANOS).get(), nanoClock::getAsLong);
    }

    /** Records that a request begins, or that the last one has ended. */
    public void mark(Use now) {
      use = now;
      if (now != Use.IDLE) {
        isStranger = false;
      }
      sinceNanos = nanoClock.getAsLong();
    }

    boolean isUsedByNode() {
      return use == Use.NODE;
    }

    /** Without the grace, new connections would evict each other while all others are in use. */
    private Use rank(long nowNanos) {
      return use == Use.IDLE && nowNanos - sinceNanos < GRACE_NANOS ? Use.CLIENT : use;
    }
  }

  private final int limit;
  private final LongSupplier nanoClock;
  private final Set<Place> places = ConcurrentHashMap.newKeySet();
  private final AtomicLong evictions = new AtomicLong();

  @Inject
  ConnectionLimit(HttpSettings settings) {
    this(settings.limits().connections(), System::nanoTime);
  }

  /**
   * @param limit most open connections, at least 1
   */
  public ConnectionLimit(int limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  /**
   * Counts the age of each connection from the moment that the listener accepts it. An event loop
   * that lags admits old connections late, and these must not pass for the newest.
   */
  public void onListening(Channel listener) {
    var stamp =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object accepted) {
            ((Channel) accepted).attr(ACCEPTED_NANOS).set(nanoClock.getAsLong());
            context.fireChannelRead(accepted);
          }
        };
    listener.pipeline().addFirst(stamp);
  }

  /** Counts a new connection until it closes. At the limit, closes another one. */
  public Place admit(Channel channel) {
    Place place = new Place(channel);
    add(place).ifPresent(this::evict);
    channel.closeFuture().addListener(_ -> places.remove(place));
    if (places.size() > WITH_FULL_BUFFERS) {
      new ClientConnection(channel).useSmallBuffers();
    }
    return place;
  }

  /** Returns the number of open connections. */
  public int open() {
    return places.size();
  }

  public double usedRatio() {
    return (double) open() / limit;
  }

  public long evictions() {
    return evictions.get();
  }

  private void evict(Place place) {
    evictions.incrementAndGet();
    ResponseWatch.onEviction(place.channel);
    LingeringClose.abort(place.channel);
  }

  private synchronized Optional<Place> add(Place place) {
    Optional<Place> evicted =
        places.size() < limit ? Optional.empty() : leastUseful(nanoClock.getAsLong());
    evicted.ifPresent(places::remove);
    places.add(place);
    return evicted;
  }

  /** Strangers that have a quarter of the places evict each other, and no established client. */
  private Optional<Place> leastUseful(long nowNanos) {
    List<Place> strangers = places.stream().filter(one -> one.isStranger).toList();
    Collection<Place> candidates = strangers.size() > limit / 4 ? strangers : places;
    return candidates.stream()
        .min(
            Comparator.comparing((Place one) -> one.rank(nowNanos))
                .thenComparingLong(one -> one.sinceNanos - nowNanos));
  }
}
