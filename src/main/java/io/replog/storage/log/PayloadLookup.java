package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.FrameCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up many committed entries of short frames, in any order, with one disk read for each. Like
 * a {@link LogCursor}, it checks the CRC of every frame that it passes. It leaves all unusual cases
 * to a cursor, which also reports damage. Only one thread at a time may use a lookup.
 */
public final class PayloadLookup {
  /** The first read goes this far beyond the likely end, because a second read costs more. */
  private static final int SPARE_BYTES = 512;

  private static final int MAX_READ_BYTES = 4 * SparseIndex.INTERVAL;

  private final LogReader reader;
  private final EntryCursor entry = new EntryCursor();
  private final ByteBuffer frames = ByteBuffer.allocate(MAX_READ_BYTES);

  /** Grows after each read that was too short, as happens among entries of very different sizes. */
  private int spareBytes = SPARE_BYTES;

  /** The frames before this position have a valid CRC. */
  private int checkedBytes;

  /** The entries that {@link #frames} is known to have. */
  private long first;

  private long last = -1;

  PayloadLookup(LogReader reader) {
    this.reader = reader;
  }

  /** Returns null if the log lacks the entry, or if the search meets a long or damaged frame. */
  public byte @Nullable [] at(long sequence) {
    if (first <= sequence && sequence <= last) {
      return find(sequence);
    }
    byte[] payload = read(sequence, spareBytes);
    if (payload == null && frames.limit() > 0 && frames.limit() < MAX_READ_BYTES) {
      spareBytes = Math.min(spareBytes + SPARE_BYTES, SparseIndex.INTERVAL);
      payload = read(sequence, MAX_READ_BYTES);
    }
    return payload;
  }

  private byte @Nullable [] read(long sequence, int spare) {
    last = -1;
    checkedBytes = 0;
    frames.limit(0);
    return reader.read(view -> fill(view, sequence, spare)) ? find(sequence) : null;
  }

  private boolean fill(LogView view, long sequence, int spare) throws IOException {
    if (sequence < view.first() || sequence > view.last()) {
      return false;
    }
    try (OpenSegment segment = reader.open(view, sequence)) {
      if (segment == null) {
        return false;
      }
      SparseIndex.Span span = segment.index().span(sequence);
      long bytes =
          Math.min((long) span.likelyBytes() + spare, (long) segment.end() - span.position());
      frames.clear().limit(Math.clamp(bytes, 0, frames.capacity()));
      segment.file().read(frames, span.position());
      frames.flip();
      return true;
    }
  }

  private byte @Nullable [] find(long sequence) {
    entry.reset(frames.position(0));
    try {
      while (entry.next()) {
        if (entry.payloadAt() > checkedBytes) {
          first = checkedBytes == 0 ? entry.sequence() : first;
          checkedBytes += FrameCodec.checkedSize(frames.position(checkedBytes));
        }
        if (entry.sequence() == sequence) {
          last = Math.max(last, sequence);
          return Arrays.copyOfRange(entry.bytes(), entry.payloadAt(), entry.hashAt());
        }
      }
    } catch (DamagedFrameException e) {
      // the buffer ends inside the frame, or the caller's cursor will find the damage too
    }
    return null;
  }
}
