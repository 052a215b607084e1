package io.replog.http.read;

import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.history.EntryReader;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.MemoryBudget.Share;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Formats log entries as chunks of a streamed response, for {@link EntryListSource} and {@code
 * TailSource}. Between two chunks the stream keeps the log data that it has read ahead, as long as
 * the memory limit allows it. One thread at a time may use a chunker.
 */
public final class EntryChunker {
  /**
   * Maximum number of bytes read from the log for one chunk. Limits the time that a chunk occupies
   * a reader thread if the log has long idempotency keys, which a list of messages omits. A longer
   * frame is still read whole.
   */
  static final int MAX_READ_BYTES = 4 * EntryReader.BULK_READ_BYTES;

  private final EntryReader entries;
  private final EntryFormat format;
  private final EntryJsonWriter entryWriter;
  private final int maxChunkBytes;
  private final Share memory;
  private int chunkBytes;
  private int lastChunkBytes;
  private boolean mayKeepBuffer;
  private long readBefore;

  /**
   * @param maxChunkBytes target length of a chunk; a chunk may be a few bytes longer
   * @param memory is charged for the current chunk and the log data that was read ahead
   */
  public EntryChunker(EntryReader entries, EntryFormat format, int maxChunkBytes, Share memory) {
    this.entries = entries;
    this.format = format;
    this.entryWriter = new EntryJsonWriter(format, entries.hidesRawText());
    this.maxChunkBytes = maxChunkBytes;
    this.memory = memory;
  }

  /** See {@link ChunkSource#allowLongReads}. */
  public void allowLongReads(boolean allowed) {
    entries.allowLongReads(allowed);
    mayKeepBuffer = allowed;
    releaseBuffer();
  }

  /** Returns whether {@link #write} returned false because it may not read a long frame. */
  public boolean needsLongRead() {
    return entries.needsLongRead();
  }

  /** See {@link EntryReader#isPaused}. */
  public boolean isPaused() {
    return entries.isPaused();
  }

  /** See {@link EntryReader#executor}. */
  public @Nullable Executor executor() {
    return entries.executor();
  }

  /** See {@link EntryReader#readsOldData}. */
  public boolean readsOldData() {
    return entries.readsOldData();
  }

  /** Begins a chunk. The client has taken the previous one. */
  public Utf8JsonWriter beginChunk() {
    memory.setUsed(entries.bufferedBytes() + format.memoryBytes());
    chunkBytes = Math.min(maxChunkBytes, memory.maxChunkBytes());
    readBefore = entries.bytesRead();
    return Utf8JsonWriter.ofThread();
  }

  /** Returns the target length of the current chunk. */
  int chunkBytes() {
    return chunkBytes;
  }

  /** Returns whether the current chunk has room for more entries. */
  public boolean hasRoom(Utf8JsonWriter out) {
    boolean mayRead = entries.bytesRead() - readBefore < MAX_READ_BYTES;
    return out.size() < chunkBytes && (mayRead || !entries.isBufferConsumed());
  }

  /** Returns whether the current entry continues in the next chunk. */
  public boolean isInsideEntry() {
    return entryWriter.isInsideEntry();
  }

  /** Returns the position after the last entry, see {@link EntryReader#position}. */
  public @Nullable Cursor position(long visibleUpTo) {
    return entries.position(visibleUpTo);
  }

  /** See {@link EntryReader#firstSkipped}. */
  public long firstSkipped() {
    return entries.firstSkipped();
  }

  /** See {@link EntryReader#generation}. */
  public long generation() {
    return entries.generation();
  }

  /** Returns the sequence of the next entry. */
  public long sequence() {
    return entries.sequence();
  }

  /**
   * Writes the next entry, or the part of an entry that fits into the chunk.
   *
   * @param visibleUpTo last sequence that the reader may see; the last entry of an append
   * @return false if the log has no further visible entry yet, or {@link #needsLongRead} or {@link
   *     #isPaused}
   */
  public boolean write(Utf8JsonWriter out, long visibleUpTo) throws IOException {
    EntryCursor entry =
        entryWriter.isInsideEntry() ? entries.current(visibleUpTo) : entries.next(visibleUpTo);
    if (entry == null) {
      return false;
    }
    entryWriter.write(out, entry, chunkBytes);
    return true;
  }

  /** Ends the chunk and returns its bytes, or {@link ChunkSource#LONG_READ}. */
  public byte[] endChunk(Utf8JsonWriter out) {
    byte[] chunk = out.take();
    lastChunkBytes = chunk.length;
    releaseBuffer();
    return chunk.length == 0 && entries.needsLongRead() ? ChunkSource.LONG_READ : chunk;
  }

  /** Releases the log data that was read ahead, unless the stream needs it and may keep it. */
  private void releaseBuffer() {
    boolean needsBuffer = entryWriter.isInsideEntry() || !entries.isBufferConsumed();
    if (!needsBuffer
        || !(mayKeepBuffer || memory.mayCache(lastChunkBytes + entries.bufferedBytes()))) {
      entries.releaseBuffer(entryWriter.isInsideEntry());
    }
    memory.setUsed(lastChunkBytes + entries.bufferedBytes() + format.memoryBytes());
  }

  /** Releases the memory of the stream. */
  void close() {
    memory.close();
  }
}
