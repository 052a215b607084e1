package io.replog.http.stream;

import io.replog.core.stream.ReadCache;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.read.Renewals;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps live readers by their stream, so that an append wakes only the readers of that stream. It
 * holds rows and no data: a reader asks {@link StreamPages} when it can send more. Thread-safe.
 */
@Singleton
public final class StreamWaiters implements StreamApi.Listener {
  /**
   * The node's thread wakes so many readers of a stream. A reader thread wakes more, once for a
   * burst of appends.
   */
  private static final int MAX_WOKEN_AT_ONCE = 16;

  /** A stream that is created again is another stream. */
  private record Key(String name, int id) {}

  private final StreamApi streams;
  private final Renewals renewals;
  private final ReadCache cache;
  private final Executor readers;
  private final Map<Key, Watched> watched = new ConcurrentHashMap<>();

  StreamWaiters(
      Node node,
      StreamPages pages,
      Renewals renewals,
      @Named(ReaderThreads.READERS) Executor readers) {
    this.streams = node.streams();
    this.renewals = renewals;
    this.cache = pages.cache();
    this.readers = readers;
    var _ = streams.onChange(this);
  }

  /**
   * Registers a reader, who keeps the stream from expiring. The caller checks the result once for
   * changes that it has missed.
   *
   * @param row what the reader knows
   * @param wake called after an append, a cut, a new lifetime, the closure or the end of the
   *     stream; must not block
   */
  Waiter add(StreamRow row, Runnable wake) {
    Key key = new Key(row.name(), row.id());
    Watched stream =
        watched.compute(
            key,
            (_, known) -> {
              Watched chosen = known == null || known.isOver ? new Watched(row) : known;
              chosen.waiting.add(wake);
              return chosen;
            });
    stream.update(row);
    if (!stream.isChecked.getAndSet(true)) { // the table may have changed since the reader's lookup
      var _ = streams.lookUp(row.name(), 0, found -> stream.update(found.row()));
    }
    return new Waiter(key, stream, wake, renewals.keepAlive(row, () -> stream.update(null)));
  }

  /** Returns whether a read on this node would keep the stream from expiring. */
  boolean canRenew(StreamRow row) {
    return !renewals.hasLapsed(row);
  }

  /** Returns the number of live readers. */
  public int size() {
    return watched.values().stream().mapToInt(stream -> stream.waiting.size()).sum();
  }

  @Override
  public void changed(StreamTable.Applied change) {
    cache.changed(change); // first, so that the readers find the append there
    StreamRow before = change.before();
    Watched stream = before == null ? null : watched.get(new Key(before.name(), before.id()));
    if (stream != null) {
      stream.update(change.after());
    }
  }

  @Override
  public void reset() {
    cache.reset();
    watched.values().forEach(stream -> stream.update(null));
  }

  /** The registration of one reader. */
  final class Waiter implements Cancellable {
    private final Key key;
    private final Watched stream;
    private final Runnable wake;
    private final Cancellable renewal;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private Waiter(Key key, Watched stream, Runnable wake, Cancellable renewal) {
      this.key = key;
      this.stream = stream;
      this.wake = wake;
      this.renewal = renewal;
    }

    /** Returns the newest row. After a deletion, it is the last one that the stream has had. */
    StreamRow row() {
      return stream.row;
    }

    /** Returns whether {@link #row} will never change again, although the stream is not closed. */
    boolean isOver() {
      return stream.isOver;
    }

    @Override
    public void close() {
      if (!isClosed.getAndSet(true)) {
        watched.compute(
            key,
            (_, now) -> {
              stream.waiting.remove(wake); // in here, so that only one reader is the last
              if (!stream.waiting.isEmpty()) {
                return now;
              }
              stream.closeFollowing.close();
              return stream.equals(now) ? null : now;
            });
        renewal.close();
      }
    }
  }

  /** A stream with readers. */
  private final class Watched {
    private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isWakeDue = new AtomicBoolean();
    private final AtomicBoolean isChecked = new AtomicBoolean();
    private final Cancellable closeFollowing = streams.followClosely();
    private volatile StreamRow row;
    private volatile boolean isOver;

    Watched(StreamRow row) {
      this.row = row;
    }

    void update(@Nullable StreamRow now) {
      if (!advance(now) || isWakeDue.getAndSet(true)) {
        return;
      }
      try {
        if (waiting.size() <= MAX_WOKEN_AT_ONCE) {
          wakeAll();
        } else {
          readers.execute(this::wakeAll);
        }
      } catch (RejectedExecutionException e) {
        // the node is shutting down and closes its connections
      }
    }

    /** Returns false for a row that is not newer. */
    private synchronized boolean advance(@Nullable StreamRow now) {
      if (now == null || now.id() != row.id() || now.gone()) {
        isOver = true;
      } else if (now.end().n() > row.end().n()
          || (now.closed() && !row.closed())
          || now.floor().n() > row.floor().n()
          || (now.anchor() > row.anchor() && !now.settings().equals(row.settings()))) {
        row = now.forReads();
      } else {
        return false;
      }
      return true;
    }

    private void wakeAll() {
      isWakeDue.set(false);
      waiting.forEach(Runnable::run);
    }
  }
}
