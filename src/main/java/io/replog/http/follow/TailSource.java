package io.replog.http.follow;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.history.EntryReader;
import io.replog.history.LogTruncatedException;
import io.replog.http.follow.EventWindow.Chunk;
import io.replog.http.follow.EventWindow.Part;
import io.replog.http.follow.EventWindow.Position;
import io.replog.http.problem.Problem;
import io.replog.http.read.CursorLocator;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.read.EntryChunker;
import io.replog.http.read.ReadableLog;
import io.replog.http.read.Utf8JsonWriter;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Watermarks;
import io.replog.node.read.ReadQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams the log to one client as server-sent events: first the existing entries, read from disk
 * at the client's pace, then new entries from the {@link SharedTail}. A client that falls behind
 * the shared tail reads the disk again. The shared tail has only messages, so a client that wants
 * all entries always reads the disk.
 *
 * <p>If the log truncates entries that were already sent, the stream sends an event {@code
 * log-truncated} with the cursor that it continues from. If the node does not know such a cursor,
 * the stream ends. The client then reconnects and gets the reason as an error response.
 */
final class TailSource implements ChunkSource {
  private static final int CHUNK_BYTES = 64 << 10;

  /** Length of a chunk and of a disk read if {@link ClientConnection#hasSmallBuffers}. */
  private static final int SMALL_CHUNK_BYTES = 8 << 10;

  /**
   * Pause between two lookups of a cursor beyond the log, each of which a growing log would start.
   */
  private static final long PAUSE_MILLIS = 100;

  /** The pause grows with each lookup, because the log may never reach the cursor. */
  private static final long MAX_PAUSE_MILLIS = 2000;

  private final Node node;
  private final ReadableLog log;
  private final CursorLocator cursors;
  private final ReadQuery query;
  private final SharedTail tail;
  private final FanOut fanOut;
  private final int chunkBytes;
  private final Share memory;
  private final ClientConnection client;
  private final NoMasterNotice notice;
  private @Nullable ChunkPublisher stream;
  private SharedTail.@Nullable Follower follower;

  /** The last position that the client has read; null if the client named a sequence. */
  private @Nullable Cursor lastRead;

  /** Result of looking up {@link #lastRead}. Only used while {@link #entries} is null. */
  private volatile CompletableFuture<Location> location;

  /** No entry below this sequence wakes the stream; 0 once the log has reached the sequence. */
  private volatile long firstWanted;

  /**
   * Reads the disk; null until the log contains the client's position, and while {@link #shared} is
   * set.
   */
  private @Nullable EntryChunker entries;

  private EventFormat format = new EventFormat(null);

  /** The position in the shared tail; null while the stream reads the disk. */
  private @Nullable Position shared;

  /**
   * What {@link #entries} will write again, because the stream left the shared tail inside an
   * event.
   */
  private @Nullable Part repeated;

  private boolean longReads;
  private long pauseMillis;
  private long remaining;

  /**
   * @param start result of looking up the query's cursor; null if the query has no cursor
   * @param tail of the query's read concern
   * @param fanOut of the client's event loop
   * @param memory closed at the end of the stream
   */
  TailSource(
      Node node,
      ReadableLog log,
      CursorLocator cursors,
      ReadQuery query,
      @Nullable Location start,
      SharedTail tail,
      FanOut fanOut,
      Share memory,
      NoMasterNotice notice,
      ClientConnection client) {
    this.notice = notice;
    this.node = node;
    this.log = log;
    this.cursors = cursors;
    this.query = query;
    this.tail = tail;
    this.fanOut = fanOut;
    this.chunkBytes = client.hasSmallBuffers() ? SMALL_CHUNK_BYTES : CHUNK_BYTES;
    this.memory = memory;
    this.client = client;
    this.lastRead = query.after();
    this.location = CompletableFuture.completedFuture(start);
    this.remaining = query.limit();
    if (start == null) {
      firstWanted = query.from();
      readDiskAfter(query.from() - 1, null);
    }
  }

  private void readDiskAfter(long sequence, @Nullable Hash hash) {
    int readBytes = client.hasSmallBuffers() ? SMALL_CHUNK_BYTES : EntryReader.BULK_READ_BYTES;
    EntryReader reader = log.entries(query.at(sequence + 1, Duration.ZERO), hash, readBytes);
    if (skipsOlderEntries()) {
      reader.skipUntil(requireNonNull(query.since()));
    }
    format = new EventFormat(hash);
    entries = new EntryChunker(reader, format, chunkBytes, memory);
    entries.allowLongReads(longReads);
  }

  private boolean skipsOlderEntries() {
    return query.since() != null && remaining == query.limit();
  }

  @Override
  public @Nullable Executor executor() {
    if (shared != null) {
      return fanOut;
    }
    return entries == null ? null : entries.executor();
  }

  @Override
  public boolean readsOldData() {
    return entries != null && entries.readsOldData();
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
    notice.start(publisher::wake);
    follower =
        tail.follow(
            () -> {
              if (location.isDone() && tail.visibleUpTo() >= firstWanted) {
                publisher.wake();
              }
            });
  }

  @Override
  public byte[] heartbeat(byte[] usual) {
    byte[] comment = notice.inPlaceOf(usual);
    Cursor later = shared == null ? null : requireNonNull(follower).cursorAheadOfTrims(shared);
    // an id without data is no event, but the client reconnects with it
    return later == null
        ? comment
        : (new String(comment, US_ASCII) + "id: " + later + "\n\n").getBytes(US_ASCII);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the constants are compared by identity
  public byte @Nullable [] next() throws IOException {
    byte[] chunk = nextEvents();
    if (chunk == null || chunk == AGAIN || chunk == LONG_READ) {
      return chunk;
    }
    if (chunk.length == 0 && (entries == null || !entries.isPaused())) {
      return notice.whileIdle();
    }
    notice.onAdvance();
    return chunk;
  }

  private byte @Nullable [] nextEvents() throws IOException {
    if (remaining == 0) {
      return null;
    }
    if (shared != null) {
      return nextShared(shared);
    }
    EntryChunker chunker = entries;
    if (chunker == null) {
      return resume();
    }
    return tryJoin(chunker) ? AGAIN : nextFromDisk(chunker);
  }

  /** Runs on the event loop, so it leaves each read of the disk to the next call. */
  private byte[] nextShared(Position sent) {
    Chunk chunk =
        requireNonNull(follower)
            .read(sent, remaining, Math.min(chunkBytes, memory.maxChunkBytes()));
    if (chunk == null) {
      shared = null;
      repeated = sent.part();
      readDiskAfter(sent.sequence(), sent.hash());
      return AGAIN;
    }
    shared = chunk.end();
    remaining -= chunk.events();
    if (chunk.hasMore()) {
      fanOut.hurry();
    }
    // Short chunks would fill the budget until the next round, long after they have left.
    int length = chunk.bytes().length;
    memory.setUsed(length > MemoryBudget.MIN_CHUNK_BYTES ? length : 0);
    return chunk.bytes();
  }

  private boolean tryJoin(EntryChunker chunker) {
    Position sent = new Position(chunker.firstSkipped() - 1, format.lastHash(), null);
    if (!query.showsMessages()
        || chunker.isInsideEntry()
        || repeated != null
        || skipsOlderEntries()
        || !requireNonNull(follower).tryJoin(sent, chunker.sequence() - 1, chunker.generation())) {
      return false;
    }
    firstWanted = 0;
    shared = sent;
    entries = null;
    return true;
  }

  private byte @Nullable [] nextFromDisk(EntryChunker chunker) throws IOException {
    long upTo = tail.visibleUpTo();
    if (upTo >= firstWanted) {
      firstWanted = 0; // a truncation must wake the stream too
    }
    Utf8JsonWriter out = chunker.beginChunk();
    try {
      while (remaining > 0 && chunker.hasRoom(out) && chunker.write(out, upTo)) {
        remaining -= chunker.isInsideEntry() ? 0 : 1;
        if (repeated != null) {
          return withoutRepeated(chunker.endChunk(out), repeated);
        }
      }
    } catch (LogTruncatedException e) {
      Cursor last = chunker.position(upTo);
      if (chunker.isInsideEntry() || repeated != null || last == null) {
        return null; // an event was sent only partially, or the position has been trimmed
      }
      if (!e.isRollback()) {
        remaining = 0;
        return out.size() > 0 ? out.take() : null;
      }
      lastRead = last;
      entries = null;
      lookUp(() -> cursors.locateSent(last, query, client));
      return out.size() > 0 ? out.take() : resume();
    }
    byte[] chunk = chunker.endChunk(out);
    if (repeated != null && !chunker.needsLongRead()) {
      return null; // the entry of the begun event has been truncated
    }
    if (chunker.isPaused()) {
      requireNonNull(stream).wake(); // unlike AGAIN, an empty chunk lets a heartbeat pass
    } else if (chunker.sequence() - 1 == upTo && query.showsMessages()) {
      tail.openAfter(upTo);
    }
    return chunk.length == 0 && tryJoin(chunker) ? AGAIN : chunk;
  }

  /** Returns null if another entry has replaced the one whose event has begun. */
  private byte @Nullable [] withoutRepeated(byte[] chunk, Part sent) {
    if (!sent.hash().equals(requireNonNull(format.lastHash()))) {
      return null;
    }
    if (chunk.length <= sent.bytes()) {
      repeated = new Part(sent.hash(), sent.bytes() - chunk.length);
      return AGAIN;
    }
    repeated = null;
    return Arrays.copyOfRange(chunk, sent.bytes(), chunk.length);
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
        yield readsOldData() ? AGAIN : nextEvents();
      }
      case Location.Unchecked(long sequence) -> {
        readDiskAfter(sequence, null);
        yield AGAIN;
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
    readDiskAfter(position.sequence(), position.hash());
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
                ? cursors.locate(cursor, query, client)
                : CompletableFuture.runAsync(() -> {}, afterPause())
                    .thenCompose(_ -> cursors.locate(cursor, query, client)));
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

  @Override
  public void closed() {
    notice.close();
    memory.close();
    if (follower != null) {
      follower.close();
    }
  }
}
