package io.replog.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Ends one request that waits at a frozen or vanished node, once another master leads. A timeout
 * could not do that: an append may wait for its copies, or for a paused single master, without
 * limit. Only requests that are safe to repeat get a watch. A quick response costs just a timer.
 */
final class MasterWatch {
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  /** A firewall may drop an idle connection silently. This outlasts the 60 s for a slow upload. */
  private static final int ROUNDS_TO_RENEWAL = 18;

  private static final String ALL_SILENT = "no node has answered within the patience";

  private final ReplogClient client;
  private final List<URI> urls;
  private final Transport node;
  private final boolean mayRenew;
  private final Thread caller = Thread.currentThread();
  private final Duration patience;
  private final Moment began = Moment.now();
  private long lastAnswerNanos = System.nanoTime();
  private boolean givesUp;
  private long epoch;
  private int healthyRounds;
  private @Nullable Thread watcher;
  private boolean hasEnded;
  private @Nullable String reasonToLeave;

  /**
   * @param mayRenew whether the request also ends after 90 s at a healthy master
   */
  MasterWatch(
      ReplogClient client, List<URI> urls, Transport node, boolean mayRenew, Duration patience) {
    this.patience = patience;
    this.client = client;
    this.urls = urls;
    this.node = node;
    this.mayRenew = mayRenew;
    this.epoch = client.epoch();
  }

  /** Sets whether the whole call fails once all URLs have been silent for the patience. */
  MasterWatch givingUp(boolean other) {
    givesUp = other;
    return this;
  }

  /** Sends the request on the thread that has made this watch. */
  <T> T send(Retries.Request<T> request) throws ClientException {
    CompletableFuture<Boolean> timer = Transport.after(INTERVAL.toMillis(), this::begin);
    try {
      return request.sendTo(node);
    } catch (LostAnswerException e) {
      String reason = end();
      if (ALL_SILENT.equals(reason)) {
        throw LostAnswerException.unknown(ALL_SILENT);
      }
      throw reason == null ? e : new LostAnswerException(node.url(), reason, null);
    } finally {
      timer.complete(true);
      end();
    }
  }

  private synchronized void begin() {
    if (!hasEnded) {
      watcher = Thread.ofVirtual().name("replog-watch").start(this::watch);
    }
  }

  private void watch() {
    String reason = probe();
    while (reason == null && client.pause(INTERVAL)) {
      reason = probe();
    }
    synchronized (this) {
      if (reason != null && !hasEnded && !caller.isInterrupted()) {
        reasonToLeave = reason;
        caller.interrupt();
      }
    }
  }

  /** Returns why the request should leave its node, or null. */
  private @Nullable String probe() {
    ActiveNode own = masterBehind(node.url());
    if (own == null) {
      healthyRounds = 0;
      boolean hasOther =
          urls.stream().anyMatch(url -> !url.equals(node.url()) && masterBehind(url) != null);
      Duration silence = Duration.ofNanos(System.nanoTime() - lastAnswerNanos);
      if (givesUp && silence.minus(client.limits().beyondTimeout()).compareTo(patience) > 0) {
        return ALL_SILENT;
      }
      // the other URL may lead to the same master, which has just woken up
      return hasOther && masterBehind(node.url()) == null ? "another master leads" : null;
    }
    client.onEpoch(own.epoch());
    if (epoch != 0 && own.epoch() > epoch) {
      return "another master leads"; // behind a load balancer, or after a restart of the machine
    }
    if (epoch == 0
        && client.limits().attempts() > 1
        && !began.isOlderThan(patience.minus(INTERVAL))) {
      return "the master may have changed"; // only once, because the client now knows an epoch
    }
    epoch = own.epoch();
    return ++healthyRounds >= ROUNDS_TO_RENEWAL && mayRenew ? "the connection stays silent" : null;
  }

  private @Nullable ActiveNode masterBehind(URI url) {
    try {
      ActiveNode master = ActiveNode.behind(client.transport(url), PROBE_TIMEOUT);
      lastAnswerNanos = System.nanoTime();
      return master;
    } catch (LostAnswerException | UnreachableException silent) {
      return null;
    } catch (ClientException noMaster) {
      lastAnswerNanos = System.nanoTime();
      return null;
    }
  }

  /** Takes back the interrupt of this watch, and returns its reason; null if there was none. */
  private synchronized @Nullable String end() {
    if (!hasEnded && reasonToLeave != null) {
      Thread.interrupted();
    }
    hasEnded = true;
    if (watcher != null) {
      watcher.interrupt();
    }
    return reasonToLeave;
  }
}
