package io.replog.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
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

  /** A master that confirms a read, but whose epoch the token may not see. */
  private static final long UNKNOWN_EPOCH = 0;

  /** With these statuses, a node answers a {@code HEAD} of a stream only after a confirmation. */
  private static final Set<Integer> CONFIRMED = Set.of(200, 404, 410);

  /** Why a request leaves its node. */
  private enum Reason {
    OTHER_MASTER("another master leads"),
    POSSIBLY_OTHER_MASTER("the master may have changed"),
    SILENT_CONNECTION("the connection stays silent"),
    ALL_SILENT("no node has answered within the patience");

    private final String text;

    Reason(String text) {
      this.text = text;
    }
  }

  private final ReplogClient client;
  private final List<URI> urls;
  private final Transport node;
  private final boolean mayRenew;
  private final Thread caller = Thread.currentThread();
  private final Duration patience;
  private final Moment began = Moment.now();
  private long lastAnswerNanos = System.nanoTime();
  private boolean givesUp;
  private @Nullable String streamPath;
  private long epoch;
  private int healthyRounds;
  private @Nullable Thread watcher;
  private boolean hasEnded;
  private @Nullable Reason reasonToLeave;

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

  /** Names the request's stream, for a token that may read this stream, but not the cluster. */
  MasterWatch ofStream(String path) {
    streamPath = path;
    return this;
  }

  /** Sends the request on the thread that has made this watch. */
  <T> T send(Retries.Attempt<T> request) throws ClientException {
    Alarm alarm = Alarm.after(INTERVAL, this::begin);
    try {
      return request.sendTo(node);
    } catch (LostAnswerException e) {
      Reason reason = end();
      if (reason == Reason.ALL_SILENT) {
        throw LostAnswerException.unknown(reason.text);
      }
      throw reason == null ? e : new LostAnswerException(node.url(), reason.text, null);
    } finally {
      alarm.cancel();
      end();
    }
  }

  private synchronized void begin() {
    if (!hasEnded) {
      watcher = Thread.ofVirtual().name("replog-watch").start(this::watch);
    }
  }

  private void watch() {
    Reason reason = probe();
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
  private @Nullable Reason probe() {
    Long own = epochBehind(node.url());
    if (own == null) {
      healthyRounds = 0;
      boolean hasOther =
          urls.stream().anyMatch(url -> !url.equals(node.url()) && epochBehind(url) != null);
      Duration silence = Duration.ofNanos(System.nanoTime() - lastAnswerNanos);
      if (givesUp && silence.minus(client.limits().beyondTimeout()).compareTo(patience) > 0) {
        return Reason.ALL_SILENT;
      }
      // the other URL may lead to the same master, which has just woken up
      return hasOther && epochBehind(node.url()) == null ? Reason.OTHER_MASTER : null;
    }
    if (own == UNKNOWN_EPOCH) {
      return null;
    }
    client.onEpoch(own);
    if (epoch != 0 && own > epoch) {
      return Reason.OTHER_MASTER; // behind a load balancer, or after a restart of the machine
    }
    if (epoch == 0
        && client.limits().attempts() > 1
        && !began.isOlderThan(patience.minus(INTERVAL))) {
      return Reason.POSSIBLY_OTHER_MASTER; // only once, because the client now knows an epoch
    }
    epoch = own;
    return ++healthyRounds >= ROUNDS_TO_RENEWAL && mayRenew ? Reason.SILENT_CONNECTION : null;
  }

  /** Returns the epoch of the master to which a URL leads; null if it leads to none. */
  private @Nullable Long epochBehind(URI url) {
    Transport other = client.transport(url);
    try {
      ActiveNode master = ActiveNode.behind(other, PROBE_TIMEOUT);
      lastAnswerNanos = System.nanoTime();
      return master.epoch();
    } catch (LostAnswerException | UnreachableException silent) {
      return null;
    } catch (ClientException refusal) {
      lastAnswerNanos = System.nanoTime();
      return refusal.status() == 403 && confirmsRead(other) ? UNKNOWN_EPOCH : null;
    }
  }

  /** Only a master with a majority can confirm a read. A {@code HEAD} renews no TTL. */
  private boolean confirmsRead(Transport other) {
    if (streamPath == null) {
      return false;
    }
    try {
      var response = other.send(new Request("HEAD", streamPath, "*/*"), PROBE_TIMEOUT);
      response.close();
      return CONFIRMED.contains(response.status());
    } catch (LostAnswerException | UnreachableException unconfirmed) {
      return false;
    }
  }

  /** Takes back the interrupt of this watch, and returns its reason; null if there was none. */
  private synchronized @Nullable Reason end() {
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
