package io.replog.http.read;

import io.replog.history.EntryReader;
import io.replog.history.LogTruncatedException;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.GzipChunks;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Streams a range of entries in chunks of about 256 KiB. The chunks are shorter while responses to
 * slow clients use much memory. A long entry may continue in the next chunk.
 */
public final class EntryListSource implements ChunkSource {
  private final EntryListFormat format;
  private final EntryChunker entries;
  private final long last;
  private final long visibleUpTo;
  private @Nullable GzipChunks gzip;
  private long remaining;
  private boolean started;
  private boolean done;

  /**
   * @param entries positioned at the first entry
   * @param end sequence of the last entry, less than the first sequence for an empty list. Each
   *     hole or entry that the reader passes over moves the end, at most to {@code visibleUpTo}
   * @param visibleUpTo last sequence of the log that the client may see. It is always the end of an
   *     append, so that a reader never sees an append that is incomplete. {@code end} may be lower
   *     and inside an append, if the client asked for a limited range
   * @param memory closed at the end of the list
   */
  public EntryListSource(
      EntryReader entries, EntryListFormat format, long end, long visibleUpTo, Share memory) {
    this.format = format;
    this.entries = new EntryChunker(entries, format, MemoryBudget.MAX_CHUNK_BYTES, memory);
    this.remaining = end - entries.sequence() + 1;
    this.last = Math.max(end, visibleUpTo);
    this.visibleUpTo = visibleUpTo;
  }

  /** Makes the chunks those of a gzip body. Call before the first chunk. */
  void compress() {
    gzip = new GzipChunks();
  }

  /** Returns whether {@link #next} has returned the last chunk. */
  boolean isDone() {
    return done;
  }

  @Override
  public boolean readsOldData() {
    return entries.readsOldData();
  }

  @Override
  public void allowLongReads(boolean allowed) {
    entries.allowLongReads(allowed);
  }

  @Override
  public @Nullable Executor executor() {
    return entries.executor();
  }

  @Override
  public byte @Nullable [] next() throws IOException {
    if (done) {
      return null;
    }
    Utf8JsonWriter out = entries.beginChunk();
    if (!started) {
      started = true;
      format.begin(out);
    }
    while (hasMore() && entries.hasRoom(out)) {
      if (!entries.write(out, visibleUpTo)) {
        if (entries.isPaused()) {
          continue;
        } else if (entries.needsLongRead() || !hasMore()) {
          break;
        }
        throw LogTruncatedException.rolledBack(entries.sequence());
      }
      remaining -= entries.isInsideEntry() ? 0 : 1;
    }
    if (!hasMore() && format.beforeEnd(out, entries.chunkBytes())) {
      done = true;
      format.end(out, entries.position(visibleUpTo));
    }
    byte[] chunk = entries.endChunk(out);
    if (chunk.length == 0 && !done && entries.isPaused()) {
      return AGAIN;
    }
    return gzip == null || (chunk.length == 0 && !done) ? chunk : gzip.pack(chunk, done);
  }

  private boolean hasMore() {
    return entries.isInsideEntry() || (remaining > 0 && entries.sequence() <= last);
  }

  @Override
  public void closed() {
    entries.close();
  }
}
