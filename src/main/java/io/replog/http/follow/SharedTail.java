package io.replog.http.follow;

import static java.util.Objects.requireNonNull;

import io.replog.config.HeapShares;
import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.core.ReadConcern;
import io.replog.history.EntryReader;
import io.replog.history.HistoryStart;
import io.replog.http.follow.EventWindow.Chunk;
import io.replog.http.follow.EventWindow.Event;
import io.replog.http.follow.EventWindow.Position;
import io.replog.http.read.EntryJsonWriter;
import io.replog.http.read.Utf8JsonWriter;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.Node.Watermarks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and encodes each new message once for all live streams of messages of one read concern,
 * into an {@link EventWindow}, and wakes the streams.
 *
 * <p>The window is only a cache. At a truncation, a long frame or a failed read the tail discards
 * it, and each stream meets the cause in its own read of the disk. The first stream that reaches
 * the end of the log opens a new window. Thread-safe.
 */
final class SharedTail {
  private static final Logger LOG = LoggerFactory.getLogger(SharedTail.class);
  private static final long WINDOW_BYTES = HeapShares.OF_PROCESS.sharedTail();

  /** A window, the reader that fills it, and the generation of the log for which it is valid. */
  private record Feed(EventWindow window, EntryReader reader, long generation) {}

  private final Node node;
  private final HistoryStart start;
  private final ReadConcern concern;
  private final Executor readers;

  /** Number of unhandled changes of the log. While it is not 0, a task is queued or running. */
  private final AtomicInteger changes = new AtomicInteger();

  /** Followers that read the disk. Each change of the log wakes them. */
  private final Set<Follower> onDisk = new LinkedHashSet<>();

  /** Followers at the end of the window. Its next change wakes them, once. */
  private Set<Follower> atEnd = new LinkedHashSet<>();

  private int followers;
  private @Nullable Cancellable logListener;
  private volatile @Nullable Feed feed;

  /** Where the last window was discarded. A new one there could fail again, in a busy loop. */
  private long discardedAt = -1;

  SharedTail(Node node, ReadConcern concern, Executor readers) {
    this.node = node;
    this.start = node.wholeLog().start();
    this.concern = concern;
    this.readers = readers;
  }

  /** Returns the last sequence that the read concern shows now. */
  long visibleUpTo() {
    Watermarks marks = node.watermarks();
    return concern == ReadConcern.LOCAL ? marks.lastSequence() : marks.committedSequence();
  }

  /**
   * Registers a stream, which reads the disk at first.
   *
   * @param wake called when the stream may have more to send; must not block
   */
  synchronized Follower follow(Runnable wake) {
    if (followers++ == 0) {
      logListener = node.onAdvance(this::onChange);
    }
    Follower follower = new Follower(wake);
    onDisk.add(follower);
    return follower;
  }

  /** Opens a window after the last entry of an append, unless there is one. May read the disk. */
  void openAfter(long sequence) {
    if (!mayOpenAfter(sequence)) {
      return;
    }
    long generation = node.log().generation();
    Hash hash = node.log().hashAt(sequence).orElse(null);
    synchronized (this) {
      if (hash == null || !mayOpenAfter(sequence)) {
        return;
      }
      var reader =
          EntryReader.after(node.log(), sequence, hash, EntryReader.BULK_READ_BYTES).onlyMessages();
      reader.allowLongReads(false);
      feed = new Feed(new EventWindow(sequence, WINDOW_BYTES), reader, generation);
    }
    onChange(); // the log may have grown already
  }

  private synchronized boolean mayOpenAfter(long sequence) {
    return feed == null && followers > 0 && sequence != discardedAt;
  }

  private void onChange() {
    if (changes.getAndIncrement() == 0) {
      submit();
    }
  }

  private void submit() {
    try {
      readers.execute(this::update);
    } catch (RejectedExecutionException e) {
      // the node is shutting down and closes its connections
    }
  }

  private void update() {
    int seen = changes.get();
    Feed filled = feed;
    List<Event> events = filled == null ? List.of() : readNew(filled);
    List<Follower> lagging;
    Set<Follower> waiting = Set.of();
    synchronized (this) {
      if (filled != null && filled.equals(feed)) {
        if (events == null) {
          discardedAt = filled.window().lastSequence();
          feed = null;
        } else {
          filled.window().add(events, filled.reader().sequence() - 1);
        }
        if (events == null || !events.isEmpty()) {
          waiting = atEnd;
          atEnd = new LinkedHashSet<>();
        }
      }
      lagging = List.copyOf(onDisk);
    }
    waiting.forEach(follower -> follower.wake.run());
    lagging.forEach(follower -> follower.wake.run());
    if (changes.addAndGet(-seen) != 0) {
      submit();
    }
  }

  /** Returns the events of one disk read, or null if the window cannot continue. */
  private @Nullable List<Event> readNew(Feed from) {
    EntryReader reader = from.reader();
    EventFormat format = new EventFormat(null);
    EntryJsonWriter writer = new EntryJsonWriter(format);
    Utf8JsonWriter out = Utf8JsonWriter.ofThread();
    List<Event> events = new ArrayList<>();
    long upTo = visibleUpTo();
    try {
      EntryCursor entry = reader.next(upTo);
      while (entry != null) {
        writer.write(out, entry, Integer.MAX_VALUE);
        events.add(new Event(entry.sequence(), requireNonNull(format.lastHash()), out.take()));
        entry = reader.isBufferConsumed() ? null : reader.next(upTo);
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("followers return to the disk sequence={}", reader.sequence(), e);
      return null;
    }
    if ((!events.isEmpty() || reader.isPaused()) && reader.sequence() <= upTo) {
      onChange();
    }
    return reader.needsLongRead() || from.generation() != node.log().generation() ? null : events;
  }

  /**
   * Returns null unless the window has the next message of a stream. The log can be truncated
   * before {@link #update} learns of it, and an erasure can remove entries that the window still
   * has.
   */
  private @Nullable EventWindow windowAfter(Position sent, long lookedUpTo, long generation) {
    Feed now = feed;
    return now != null
            && now.generation() == generation
            && generation == node.log().generation()
            && now.window().continues(Math.max(lookedUpTo, sent.sequence()))
            && start.mayServeFromCache(now.window().nextSequence(sent))
        ? now.window()
        : null;
  }

  /** The registration of one stream. No method reads the disk. */
  final class Follower {
    private final Runnable wake;
    private boolean isClosed;

    /** The stream has read every entry up to here, in this generation of the log. */
    private long lookedUpTo;

    private long generation;

    private Follower(Runnable wake) {
      this.wake = wake;
    }

    /**
     * Changes from the disk to the window, if it continues the position.
     *
     * @param upTo the stream has found no further message up to this entry, in this generation
     */
    boolean tryJoin(Position sent, long upTo, long inGeneration) {
      synchronized (SharedTail.this) {
        lookedUpTo = upTo;
        generation = inGeneration;
        return windowAfter(sent, lookedUpTo, generation) != null && onDisk.remove(this);
      }
    }

    /** Returns a later cursor if retention has taken the stream's last message; otherwise null. */
    @Nullable Cursor cursorAheadOfTrims(Position sent) {
      synchronized (SharedTail.this) {
        long committed = node.watermarks().committedSequence();
        EventWindow window = windowAfter(sent, lookedUpTo, generation);
        if (window == null || !node.wholeLog().isTrimmed(sent.sequence())) {
          return null;
        }
        long seen = Math.min(window.lastSequence(), window.nextSequence(sent) - 1);
        return node.wholeLog().newestCursor(Math.min(seen, committed));
      }
    }

    /**
     * Reads the window, see {@link EventWindow#read}.
     *
     * @return null if the stream has to read the disk again
     */
    @Nullable Chunk read(Position sent, long maxEvents, int maxBytes) {
      synchronized (SharedTail.this) {
        if (isClosed) {
          return null;
        }
        EventWindow window = windowAfter(sent, lookedUpTo, generation);
        Chunk chunk = window == null ? null : window.read(sent, maxEvents, maxBytes);
        if (chunk == null) {
          onDisk.add(this);
        } else if (chunk.bytes().length == 0) {
          atEnd.add(this);
        }
        return chunk;
      }
    }

    /** Ends the registration. Call it once. */
    void close() {
      synchronized (SharedTail.this) {
        isClosed = true;
        onDisk.remove(this);
        atEnd.remove(this);
        if (--followers == 0) {
          requireNonNull(logListener).close();
          feed = null;
        }
      }
    }
  }
}
