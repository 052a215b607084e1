package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.core.UncheckedFrameHeader;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Searches a segment file after a damaged place for a valid frame that belongs there or later. For
 * {@code LogRecovery}, such a frame proves that the middle of the log is damaged. If no frame
 * follows the damage, the end of the log is lost. {@code LogVerifier} and {@link SalvagedFrames}
 * continue to read at this frame.
 *
 * <p>A frame may begin at any byte. The search therefore checks the plausibility of the header
 * fields before it computes a checksum.
 */
public final class ValidFrameSearch {
  private static final int WINDOW_BYTES = 64 << 10;

  /**
   * Maximum number of bytes to checksum. If this is not enough, the search gives up, and recovery
   * assumes damage in the middle of the log.
   */
  private static final long MAX_CHECKED_BYTES = 4L << 30;

  /** Maximum plausible distance between the expected sequence and the sequence of a found frame. */
  private static final long MAX_SEQUENCE_DISTANCE = 1L << 40;

  /**
   * Maximum plausible distance between two epochs of one log. It is large because a forced
   * configuration jumps to a much higher epoch.
   */
  private static final long MAX_EPOCH_DISTANCE = 1L << 52;

  private final DiskFile file;
  private final long end;
  private final long sequence;
  private final long epoch;
  private long checked;
  private boolean hasSkippedSector;

  /**
   * @param sequence the next sequence that the log needs; frames that end before it are ignored
   * @param epoch epoch of the last valid frame
   */
  public ValidFrameSearch(DiskFile file, long sequence, long epoch) throws IOException {
    this.file = file;
    this.end = file.size();
    this.sequence = sequence;
    this.epoch = epoch;
  }

  /** Where the search ended: at a valid frame, or where it gave up (the header is then null). */
  public record Found(long position, @Nullable FrameHeader header) {}

  /** Returns the first valid frame that begins at or after a position. Skips bad sectors. */
  public Optional<Found> from(long start) throws IOException {
    ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
    long at = start;
    while (at < end) {
      window.clear();
      UnreadableException sector = file.readUpToDamage(window, at);
      window.flip();
      boolean last = sector != null || at + window.limit() >= end;
      int usable = last ? window.limit() : window.limit() - FrameCodec.CLAIM_BYTES;
      for (int i = 0; i < usable; i++) {
        if (window.get(i) != 0) {
          FrameHeader header = check(window.position(i), at + i);
          if (header != null) {
            return Optional.of(new Found(at + i, header));
          }
          if (checked > MAX_CHECKED_BYTES) {
            return Optional.of(new Found(at + i, null));
          }
        }
      }
      hasSkippedSector |= sector != null;
      at = sector == null ? at + Math.max(1, usable) : sector.end();
    }
    return Optional.empty();
  }

  /** Returns whether a search has passed a bad sector, which may hide a valid frame. */
  public boolean hasSkippedSector() {
    return hasSkippedSector;
  }

  private @Nullable FrameHeader check(ByteBuffer window, long position) throws IOException {
    UncheckedFrameHeader claim = FrameCodec.claim(window);
    if (claim == null
        || claim.size() > end - position
        || claim.epoch() < Math.max(1, epoch)
        || claim.epoch() - epoch > MAX_EPOCH_DISTANCE
        || claim.sequence() - sequence > MAX_SEQUENCE_DISTANCE
        || claim.sequence() < 1) {
      return null;
    }
    ByteBuffer bytes = window;
    if (claim.size() > window.remaining()) {
      bytes = ByteBuffer.allocate(claim.size());
      if (file.readUpToDamage(bytes, position) != null) {
        return null;
      }
      bytes.flip();
    }
    checked += claim.size();
    try {
      FrameHeader header = FrameCodec.header(bytes.slice());
      return header.lastSequence() < sequence ? null : header;
    } catch (DamagedFrameException noFrame) {
      return null;
    }
  }

  /**
   * Returns the first position at or after {@code start} whose byte is not zero, or {@code end} if
   * there is none.
   */
  public static long firstNonZero(DiskFile file, long start, long end) throws IOException {
    ByteBuffer window = ByteBuffer.allocate(Math.clamp(end - start, 0, WINDOW_BYTES));
    ByteBuffer zeros = ByteBuffer.allocate(window.capacity());
    for (long at = start; at < end; at += window.limit()) {
      window.clear().limit((int) Math.min(WINDOW_BYTES, end - at));
      if (file.read(window, at) == 0) {
        return end;
      }
      window.flip();
      int mismatch = window.mismatch(zeros.clear().limit(window.limit()));
      if (mismatch >= 0) {
        return at + mismatch;
      }
    }
    return end;
  }
}
