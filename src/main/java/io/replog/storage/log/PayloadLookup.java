package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.FrameCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up many committed entries of short frames, in any order, with about one disk read for each.
 * A replay follows a stream's links backwards. While its entries lie close together, a read
 * therefore also takes the bytes before the entry, and serves the next lookups too.
 *
 * <p>Like a {@link LogCursor}, a lookup checks the CRC of every frame that it passes. It leaves all
 * unusual cases to a cursor, which also reports damage. Only one thread at a time may use a lookup.
 */
public final class PayloadLookup {
  /** The first read goes this far beyond the likely end, because a second read costs more. */
  private static final int SPARE_BYTES = 512;

  /** A search goes at most this far from a slot of the index. */
  private static final int MAX_SEARCH_BYTES = 4 * SparseIndex.INTERVAL;

  /** To copy this much from the page cache costs about as much as a read of its own. */
  private static final int FAR_BYTES = 3 * SparseIndex.INTERVAL;

  private static final int MAX_AHEAD_BYTES = 64 << 10;

  private final LogReader reader;
  private final EntryCursor entry = new EntryCursor();

  /** The result of the last read. Its position and limit enclose the current search. */
  private ByteBuffer window = ByteBuffer.allocate(MAX_SEARCH_BYTES);

  private long generation;
  private long segmentFirst;

  /** The positions in the segment that {@link #window} has. */
  private int windowStart;

  private int windowEnd;

  /** Where the last search began in the segment. */
  private int lastPosition;

  /** How far the searches have moved backwards in short steps. A read goes no further ahead. */
  private int nearBytes;

  /** Grows after each read that was too short, as happens among entries of very different sizes. */
  private int spareBytes = SPARE_BYTES;

  /** The last search has passed {@link #passed} entries from this one on. */
  private long first;

  private int passed;

  /** Where the payload of each passed entry begins and ends in {@link #window}. */
  private int[] bounds = new int[64];

  PayloadLookup(LogReader reader) {
    this.reader = reader;
  }

  /** Returns null if the log lacks the entry, or if the search meets a long or damaged frame. */
  public byte @Nullable [] at(long sequence) {
    if (first <= sequence && sequence < first + passed) {
      return copy((int) (sequence - first));
    }
    byte[] payload = search(sequence, spareBytes);
    if (payload == null && window.hasRemaining() && window.remaining() < MAX_SEARCH_BYTES) {
      spareBytes = Math.min(spareBytes + SPARE_BYTES, SparseIndex.INTERVAL);
      payload = search(sequence, MAX_SEARCH_BYTES);
    }
    return payload;
  }

  private byte @Nullable [] search(long sequence, int spare) {
    passed = 0;
    window.limit(0);
    if (!reader.read(view -> locate(view, sequence, spare))) {
      return null;
    }
    int start = window.position();
    byte[] payload = scanTo(sequence);
    window.position(start);
    return payload;
  }

  /** Makes {@link #window} begin with a frame at or before an entry. */
  private boolean locate(LogView view, long sequence, int spare) throws IOException {
    if (sequence < view.first() || sequence > view.last()) {
      return false;
    }
    try (OpenSegment segment = reader.open(view, sequence)) {
      if (segment == null) {
        return false;
      }
      if (view.generation() != generation || segment.first() != segmentFirst) {
        generation = view.generation();
        segmentFirst = segment.first();
        windowEnd = 0;
        lastPosition = segment.end();
      }
      SparseIndex.Span span = segment.index().span(sequence);
      int position = span.position();
      int step = lastPosition - position;
      nearBytes = step < 0 || step >= FAR_BYTES ? 0 : Math.min(nearBytes + step, MAX_AHEAD_BYTES);
      lastPosition = position;
      long bytes = Math.min((long) span.likelyBytes() + spare, (long) segment.end() - position);
      int end = position + Math.clamp(bytes, 0, MAX_SEARCH_BYTES);
      if (position < windowStart || end > windowEnd) {
        read(segment, Math.max(0, position - (nearBytes < FAR_BYTES ? 0 : nearBytes)), end);
      }
      int from = Math.min(position, windowEnd) - windowStart;
      window.limit(Math.min(windowEnd - windowStart, from + MAX_SEARCH_BYTES)).position(from);
      return true;
    }
  }

  private void read(OpenSegment segment, int start, int end) throws IOException {
    if (end - start > window.capacity()) {
      window = ByteBuffer.allocate(MAX_AHEAD_BYTES + MAX_SEARCH_BYTES);
    }
    windowStart = start;
    windowEnd = 0; // in case the read fails
    // the caller's cursor reports a bad sector, if the entry lies in it
    var _ = segment.file().readUpToDamage(window.clear().limit(end - start), start);
    windowEnd = start + window.position();
  }

  private byte @Nullable [] scanTo(long sequence) {
    int checkedUpTo = window.position();
    entry.reset(window);
    try {
      while (entry.next()) {
        if (entry.payloadAt() > checkedUpTo) {
          checkedUpTo += FrameCodec.checkedSize(window.position(checkedUpTo));
        }
        if (passed == 0) {
          first = entry.sequence();
        } else if (entry.sequence() != first + passed) {
          return null;
        }
        if (2 * passed == bounds.length) {
          bounds = Arrays.copyOf(bounds, 2 * bounds.length);
        }
        bounds[2 * passed] = entry.payloadAt();
        bounds[2 * passed + 1] = entry.hashAt();
        passed++;
        if (entry.sequence() == sequence) {
          return copy(passed - 1);
        }
      }
    } catch (DamagedFrameException e) {
      // the window ends inside the frame, or the caller's cursor will find the damage too
    }
    return null;
  }

  private byte[] copy(int index) {
    return Arrays.copyOfRange(window.array(), bounds[2 * index], bounds[2 * index + 1]);
  }
}
