package io.replog.node.read;

import io.replog.core.stream.StreamSummary;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest change of each stream under a watched prefix, for {@link PrefixWatch}. The
 * watchers of one prefix share these changes, and each has only a position in them. So a slow
 * watcher takes no memory of its own. A full journal drops its oldest changes, and a watcher that
 * has not read one of them must begin again. Thread-safe.
 */
public final class ChangeJournal implements StreamApi.Listener {
  /** The node's thread wakes so many watchers of a prefix. Another thread wakes more. */
  private static final int MAX_WOKEN_AT_ONCE = 16;

  /** A change with its position. Positions grow, and are unique across all prefixes. */
  record Change(long position, String name, WatchEvent event) {}

  private record Key(Feed feed, String name) {}

  private final StreamApi streams;
  private final Executor wakes;
  private final long limitBytes;
  private final Map<String, Feed> feeds = new ConcurrentHashMap<>();

  // guarded by this
  private final LinkedHashMap<Key, Change> oldestFirst = new LinkedHashMap<>();
  private long bytes;
  private long lastPosition;

  /**
   * @param wakes wakes the watchers of a prefix that has many
   */
  public ChangeJournal(Node node, Executor wakes, long limitBytes) {
    this.streams = node.streams();
    this.wakes = wakes;
    this.limitBytes = limitBytes;
    var _ = streams.onChange(this);
  }

  /** Looks up each prefix of the name, so the number of other watchers does not matter. */
  @Override
  public void changed(StreamTable.Applied change) {
    if (feeds.isEmpty()) {
      return;
    }
    String name = change.name();
    int length = 0;
    do {
      Feed feed = feeds.get(name.substring(0, length));
      if (feed != null) {
        StreamSummary now = StreamSummary.ofLive(change.after());
        if (Objects.equals(now, StreamSummary.ofLive(change.before()))) {
          return;
        }
        add(feed, name, now == null ? new WatchEvent.Deleted(name) : new WatchEvent.Present(now));
        feed.wake();
      }
      length = name.indexOf('/', length) + 1;
    } while (length > 0);
  }

  /** The new table tells of no stream that only the old one had, so every watch must end. */
  @Override
  public void reset() {
    List<Feed> all = List.copyOf(feeds.values());
    synchronized (this) {
      lastPosition++;
      all.forEach(feed -> feed.droppedUpTo = lastPosition);
    }
    all.forEach(Feed::wake);
  }

  /**
   * Begins to keep the changes under a prefix, and perhaps those of some other streams.
   *
   * @param wake called after a change; must not block
   */
  synchronized Subscription subscribe(String prefix, Runnable wake) {
    Feed feed = feeds.computeIfAbsent(prefix.substring(0, prefix.lastIndexOf('/') + 1), Feed::new);
    Subscription subscription = new Subscription(feed, wake, lastPosition);
    feed.subscriptions.add(subscription);
    return subscription;
  }

  synchronized long lastPosition() {
    return lastPosition;
  }

  private synchronized void add(Feed feed, String name, WatchEvent event) {
    Key key = new Key(feed, name);
    remove(key);
    Change change = new Change(++lastPosition, name, event);
    oldestFirst.put(key, change);
    feed.changes.put(change.position(), change);
    bytes += event.bytes();
    while (bytes > limitBytes) {
      Map.Entry<Key, Change> oldest = oldestFirst.firstEntry();
      Feed loser = oldest.getKey().feed();
      loser.droppedUpTo = Math.max(loser.droppedUpTo, oldest.getValue().position());
      remove(oldest.getKey());
    }
  }

  private void remove(Key key) {
    Change change = oldestFirst.remove(key);
    if (change != null) {
      key.feed().changes.remove(change.position());
      bytes -= change.event().bytes();
    }
  }

  /** The position of one watcher. */
  final class Subscription implements Cancellable {
    private final Feed feed;
    private final Runnable wake;
    private final Cancellable closeFollowing = streams.followClosely();
    private long position;

    private Subscription(Feed feed, Runnable wake, long position) {
      this.feed = feed;
      this.wake = wake;
      this.position = position;
    }

    /**
     * Returns the next changes up to a position, and moves past them.
     *
     * @return null if this watcher has missed a change
     */
    @Nullable List<Change> take(long upTo, int maxBytes) {
      synchronized (ChangeJournal.this) {
        if (position < feed.droppedUpTo) {
          return null;
        }
        List<Change> taken = new ArrayList<>();
        int takenBytes = 0;
        for (Change change : feed.changes.tailMap(position, false).values()) {
          if (change.position() > upTo || takenBytes >= maxBytes) {
            break;
          }
          taken.add(change);
          takenBytes += change.event().bytes();
          position = change.position();
        }
        return taken;
      }
    }

    @Override
    public void close() {
      synchronized (ChangeJournal.this) {
        if (!feed.subscriptions.remove(this)) {
          return;
        }
        if (feed.subscriptions.isEmpty()) {
          feeds.remove(feed.prefix);
          List.copyOf(feed.changes.values()).forEach(old -> remove(new Key(feed, old.name())));
        }
      }
      closeFollowing.close();
    }
  }

  /** The changes under one prefix, which is empty or ends with a slash. */
  private final class Feed {
    final String prefix;
    final Set<Subscription> subscriptions = new CopyOnWriteArraySet<>();
    final AtomicBoolean isWakeDue = new AtomicBoolean();

    // guarded by the journal
    final TreeMap<Long, Change> changes = new TreeMap<>();
    long droppedUpTo;

    Feed(String prefix) {
      this.prefix = prefix;
    }

    void wake() {
      if (subscriptions.size() <= MAX_WOKEN_AT_ONCE) {
        wakeAll();
      } else if (!isWakeDue.getAndSet(true)) {
        try {
          wakes.execute(this::wakeAll);
        } catch (RejectedExecutionException e) {
          // the node is shutting down and closes its connections
        }
      }
    }

    private void wakeAll() {
      isWakeDue.set(false);
      subscriptions.forEach(subscription -> subscription.wake.run());
    }
  }
}
