package io.replog.http.read;

import static java.util.Objects.requireNonNull;

import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.http.problem.Problem;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.Node.Watermarks;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams the log to one client as server-sent events: first the existing entries, read from disk
 * at the client's pace, then new entries as the log grows.
 *
 * <p>If the log truncates entries that were already sent, the stream sends an event {@code
 * log-truncated} with the cursor that it continues from. If the node does not know such a cursor,
 * the stream ends. The client then reconnects and gets the reason as an error response.
 */
final class TailSource implements ChunkSource {
  private static final int CHUNK_BYTES = 64 << 10;

  /**
   * Pause between two lookups of a cursor beyond the log, each of which a growing log would start.
   */
  private static final long PAUSE_MILLIS = 100;

  /** The pause grows with each lookup, because the log may never reach the cursor. */
  private static final long MAX_PAUSE_MILLIS = 2000;

  private final Node node;
  private final CursorLocator cursors;
  private final ReadQuery query;
  private final LongSupplier visibleUpTo;
  private final Share memory;
  private final ClientConnection client;
  private @Nullable ChunkPublisher stream;
  private @Nullable Cancellable logListener;

  /** The last position that the client has read; null if the client named a sequence. */
  private @Nullable Cursor lastRead;

  /** Result of looking up {@link #lastRead}. Only used while {@link #entries} is null. */
  private volatile CompletableFuture<Location> location;

  /** No entry below this sequence wakes the stream; 0 once the log has reached the sequence. */
  private volatile long firstWanted;

  /** The entries to send; null until the log contains the client's position. */
  private @Nullable EntryChunker entries;

  private boolean longReads;
  private long pauseMillis;
  private long remaining;

  /**
   * @param start result of looking up the query's cursor; null if the query has no cursor
   * @param visibleUpTo supplies the last sequence that the read concern shows now
   * @param memory closed at the end of the stream
   */
  TailSource(
      Node node,
      CursorLocator cursors,
      ReadQuery query,
      @Nullable Location start,
      LongSupplier visibleUpTo,
      Share memory,
      ClientConnection client) {
    this.node = node;
    this.cursors = cursors;
    this.query = query;
    this.visibleUpTo = visibleUpTo;
    this.memory = memory;
    this.client = client;
    this.lastRead = query.after();
    this.location = CompletableFuture.completedFuture(start);
    this.remaining = query.limit();
    if (start == null) {
      firstWanted = query.from();
      entries = chunker(new EntryReader(node.log(), query.from(), EntryReader.BULK_READ_BYTES));
    }
  }

  private EntryChunker chunker(EntryReader reader) {
    if (query.since() != null && remaining == query.limit()) {
      reader.skipUntil(query.since());
    }
    EntryChunker chunker = new EntryChunker(reader, new EventFormat(), CHUNK_BYTES, memory);
    chunker.allowLongReads(longReads);
    return chunker;
  }

  @Override
  public void allowLongReads(boolean allowed) {
    longReads = allowed;
    if (entries != null) {
      entries.allowLongReads(allowed);
    }
  }

  @Override
  public void opened(ChunkPublisher publisher) {
    stream = publisher;
    logListener =
        node.onAdvance(
            () -> { // on the node's thread, so idle streams must cost next to nothing
              if (location.isDone() && visibleUpTo.getAsLong() >= firstWanted) {
                publisher.wake();
              }
            });
  }

  @Override
  public byte @Nullable [] next() throws IOException {
    if (remaining == 0) {
      return null;
    }
    EntryChunker chunker = entries;
    if (chunker == null) {
      return resume();
    }
    long upTo = visibleUpTo.getAsLong();
    if (upTo >= firstWanted) {
      firstWanted = 0; // a truncation must wake the stream too
    }
    Utf8JsonWriter out = chunker.beginChunk();
    try {
      while (remaining > 0 && chunker.hasRoom(out) && chunker.write(out, upTo)) {
        remaining -= chunker.isInsideEntry() ? 0 : 1;
      }
    } catch (LogTruncatedException e) {
      Cursor last = chunker.position(upTo);
      if (chunker.isInsideEntry() || last == null) {
        return null; // an event was sent only partially, or the position has been trimmed
      }
      lastRead = last;
      entries = null;
      lookUp(() -> cursors.locateSent(last, client));
      return out.size() > 0 ? out.take() : resume();
    }
    return chunker.endChunk(out);
  }

  /**
   * Continues after {@link #lastRead} if the log contains it, or after the last common position if
   * it has been truncated. Otherwise looks it up again later.
   */
  private byte @Nullable [] resume() throws IOException {
    if (!location.isDone()) {
      return NOTHING_YET;
    }
    return switch (location.join()) {
      case Location.Found found -> {
        continueAfter(found);
        yield next();
      }
      case Location.Truncated(Problem problem, Location.Found common) -> {
        if (common == null) {
          yield null;
        }
        continueAfter(common);
        yield truncatedEvent(problem, Cursor.of(common.sequence(), common.hash()));
      }
      case Location.Unknown unknown -> {
        locateAgain();
        yield NOTHING_YET;
      }
    };
  }

  private void continueAfter(Location.Found position) {
    pauseMillis = 0;
    entries =
        chunker(
            EntryReader.after(
                node.log(), position.sequence(), position.hash(), EntryReader.BULK_READ_BYTES));
  }

  /** The event id is the common cursor, so a client that reconnects resumes there. */
  private static byte[] truncatedEvent(Problem problem, Cursor common) {
    return new Utf8JsonWriter(512)
        .raw("event: log-truncated\nid: " + common + "\ndata: ")
        .raw(problem.json())
        .raw("\n\n")
        .take();
  }

  private void locateAgain() {
    Cursor cursor = requireNonNull(lastRead);
    lookUp(
        () ->
            cursor.sequence() <= node.watermarks().lastSequence()
                ? cursors.locate(cursor, client)
                : CompletableFuture.runAsync(() -> {}, afterPause())
                    .thenCompose(_ -> cursors.locate(cursor, client)));
  }

  /** Starts a lookup of the client's cursor. The next wake-up of the stream checks the result. */
  private void lookUp(Supplier<CompletableFuture<Location>> lookup) {
    ChunkPublisher publisher = requireNonNull(stream);
    Watermarks before = node.watermarks();
    location = lookup.get();
    var _ =
        location.whenComplete(
            (found, failure) -> {
              // an entry committed during the lookup has not woken the stream
              if (!(found instanceof Location.Unknown) || !node.watermarks().equals(before)) {
                publisher.wake();
              }
            });
  }

  private Executor afterPause() {
    pauseMillis = Math.min(pauseMillis + PAUSE_MILLIS, MAX_PAUSE_MILLIS);
    return CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS);
  }

  /** Writes each entry as one event whose id is the cursor after the entry. */
  private record EventFormat() implements EntryFormat {
    @Override
    public void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
      out.raw("id: ").cursor(entry).raw("\ndata: ").entryStart(entry);
    }

    @Override
    public void afterMessage(Utf8JsonWriter out, EntryCursor entry) {
      out.entryEnd(entry).raw("}\n\n");
    }
  }

  @Override
  public void closed() {
    memory.close();
    if (logListener != null) {
      logListener.close();
    }
  }
}
