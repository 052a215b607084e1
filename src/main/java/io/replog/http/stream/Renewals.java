package io.replog.http.stream;

import io.replog.core.stream.StreamRow;
import io.replog.http.forward.Forwarder;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Restarts the TTL of streams that are read. Only the active master can do that, so any other node
 * passes a read on to it, and repeats the request until a master has answered. Thread-safe.
 */
@Singleton
final class Renewals {
  /** A node passes on at most this many reads in one TTL. The master's margin covers the others. */
  private static final int PASSES_PER_TTL = 20;

  /** An open live read renews this often in one TTL, and at its end. */
  private static final int LIVE_RENEWALS_PER_TTL = 4;

  /** Most names in {@link #queue} and in {@link #passedAtNanos}. The oldest one makes room. */
  private static final int MAX_NAMES = 20_000;

  private static final int MAX_REQUESTS = 8;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS);

  private final Node node;
  private final Forwarder forwarder;
  private final LinkedHashMap<String, Long> passedAtNanos = new LinkedHashMap<>();
  private final LinkedHashSet<String> queue = new LinkedHashSet<>();
  private int requests;

  Renewals(Node node, Forwarder forwarder) {
    this.node = node;
    this.forwarder = forwarder;
  }

  /** Counts a read of a stream. */
  void renew(StreamRow row) {
    Long ttl = row.settings().ttlSeconds();
    if (ttl == null) {
      return;
    }
    if (isThisNode(node.cluster().active())) {
      node.streams().renew(row.name());
    } else if (enqueue(row.name(), Duration.ofSeconds(ttl).dividedBy(PASSES_PER_TTL))) {
      sendNext();
    }
  }

  /** Renews a stream until the result is closed. */
  Cancellable keepAlive(StreamRow row, ClientConnection connection) {
    Long ttl = row.settings().ttlSeconds();
    if (ttl == null || ttl == 0) {
      return () -> {};
    }
    Duration period = Duration.ofSeconds(ttl).dividedBy(LIVE_RENEWALS_PER_TTL);
    Cancellable timer = connection.every(period, () -> renew(row));
    return () -> {
      timer.close();
      renew(row);
    };
  }

  /** Returns whether the caller has to start a further series of requests. */
  private synchronized boolean enqueue(String name, Duration interval) {
    long now = System.nanoTime();
    Long last = passedAtNanos.get(name);
    if (last != null && Duration.ofNanos(now - last).compareTo(interval) < 0) {
      return false;
    }
    passedAtNanos.putLast(name, now);
    if (passedAtNanos.size() > MAX_NAMES) {
      passedAtNanos.pollFirstEntry();
    }
    add(name);
    boolean hasPlace = requests < MAX_REQUESTS;
    requests += hasPlace ? 1 : 0;
    return hasPlace;
  }

  private synchronized void add(String name) {
    if (queue.add(name) && queue.size() > MAX_NAMES) {
      queue.removeFirst();
    }
  }

  private void sendNext() {
    String name;
    synchronized (this) {
      if (queue.isEmpty()) {
        requests--;
        return;
      }
      name = queue.removeFirst();
    }
    var _ =
        send(name)
            .thenAcceptAsync(
                isDone -> {
                  if (isDone) {
                    sendNext();
                  } else {
                    add(name);
                    AFTER_PAUSE.execute(this::sendNext);
                  }
                });
  }

  private CompletableFuture<Boolean> send(String name) {
    ClusterView.Active active = node.cluster().active();
    if (active != null && !isThisNode(active)) {
      String target = StreamPath.of(name) + "?offset=now";
      return forwarder.ask(active.url(), target, Duration.ZERO).thenApply(got -> got.code() != 503);
    }
    node.streams().renew(name);
    return CompletableFuture.completedFuture(active != null);
  }

  private boolean isThisNode(ClusterView.@Nullable Active active) {
    return active != null && active.node().equals(node.id());
  }
}
