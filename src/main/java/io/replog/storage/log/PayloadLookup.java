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
  /** A frame begins less than one interval after its slot in the index. */
  private static final int FIRST_READ_BYTES = SparseIndex.INTERVAL + 512;

  private static final int MAX_READ_BYTES = 4 * SparseIndex.INTERVAL;

  private final LogReader reader;
  private final EntryCursor entry = new EntryCursor();
  private ByteBuffer frames = ByteBuffer.allocate(FIRST_READ_BYTES);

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
    byte[] payload = read(sequence);
    if (payload == null && frames.limit() == FIRST_READ_BYTES) {
      frames = ByteBuffer.allocate(MAX_READ_BYTES);
      payload = read(sequence);
    }
    return payload;
  }

  private byte @Nullable [] read(long sequence) {
    last = -1;
    return reader.read(view -> fill(view, sequence)) ? find(sequence) : null;
  }

  private boolean fill(LogView view, long sequence) throws IOException {
    if (sequence < view.first() || sequence > view.last()) {
      return false;
    }
    try (OpenSegment segment = reader.open(view, sequence)) {
      if (segment == null) {
        return false;
      }
      int position = segment.index().floor(sequence);
      frames.clear().limit(Math.clamp((long) segment.end() - position, 0, frames.capacity()));
      segment.file().read(frames, position);
      frames.flip();
      return true;
    }
  }

  private byte @Nullable [] find(long sequence) {
    entry.reset(frames.position(0));
    try {
      while (entry.next()) {
        if (entry.payloadAt() > frames.position()) {
          first = frames.position() == 0 ? entry.sequence() : first;
          frames.position(frames.position() + FrameCodec.checkedSize(frames));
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
