package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.UncheckedFrameHeader;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the intact frames of a damaged segment file for {@link SegmentRebuild}. A message can
 * contain the bytes of a valid frame, even of a frame that continues the hash chain. So this class
 * reads a frame only where the previous frame ends, and searches the file only on request. Only one
 * thread may use this object, which does not close the file.
 */
final class SalvagedFrames {
  private final DiskFile file;
  private final long size;

  /** Where the next frame belongs, in bytes. */
  private long position = SegmentHeader.BYTES;

  /** The end of the last intact frame, in bytes. */
  private long intactEnd;

  /** Reads on at {@link #position}; null behind damage. */
  private @Nullable SegmentScanner scanner;

  /** The bad sector that has made the last call of {@link #next} fail, or null. */
  private @Nullable UnreadableException unreadable;

  SalvagedFrames(DiskFile file) throws IOException {
    this.file = file;
    this.size = file.size();
  }

  /**
   * Returns the next frame and moves behind it. Returns null if that frame does not continue the
   * chain.
   */
  @Nullable Frame next(FrameChecker chain) throws IOException {
    if (scanner == null && !claims(chain.sequence() + 1)) {
      return null; // a scanner for each frame of a long gap would read the file again and again
    }
    SegmentScanner at =
        scanner == null ? new SegmentScanner(file, position, size, SegmentScanner.LARGE) : scanner;
    Frame frame = at.next() == SegmentScanner.Step.FRAME ? continuing(chain, at.bytes()) : null;
    scanner = frame == null ? null : at;
    unreadable = at.unreadable();
    if (frame != null) {
      position += frame.size();
      intactEnd = position;
    }
    return frame;
  }

  private boolean claims(long sequence) throws IOException {
    if (unreadable != null
        && unreadable.offset() <= position
        && position < Math.min(unreadable.end(), size)) {
      return false; // a disk may need seconds for each attempt
    }
    ByteBuffer head = ByteBuffer.allocate(FrameCodec.CLAIM_BYTES);
    unreadable = position < size ? file.readUpToDamage(head, position) : null;
    UncheckedFrameHeader claim = FrameCodec.claim(head.flip());
    return claim != null && claim.sequence() == sequence;
  }

  /** Returns the bad sector that hides the next frame after {@link #next} found none, or null. */
  @Nullable UnreadableException unreadable() {
    return unreadable;
  }

  /** Moves behind a damaged frame, whose copy has come from another replica. */
  void skip(Frame frame) {
    position += frame.size();
    scanner = null;
  }

  /**
   * Like {@link #next}, but searches behind the last intact frame: damage may have moved the
   * frames. The result may be the content of a message.
   *
   * @throws StorageException if the search exceeds its limit
   */
  @Nullable Frame search(FrameChecker chain) throws IOException {
    ValidFrameSearch search = new ValidFrameSearch(file, chain.sequence() + 1, 0);
    var found = search.from(intactEnd).orElse(null);
    while (found != null) {
      if (found.header() == null) {
        throw new StorageException(
            LogFiles.LOG,
            "entry %d cannot be repaired: too many bytes behind the damage look like frames"
                .formatted(chain.sequence() + 1),
            null);
      }
      if (found.header().firstSequence() == chain.sequence() + 1) {
        position = found.position();
        scanner = null;
        Frame frame = next(chain);
        if (frame != null) {
          return frame;
        }
      }
      found = search.from(found.position() + found.header().size()).orElse(null);
    }
    return null;
  }

  private static @Nullable Frame continuing(FrameChecker chain, ByteBuffer bytes) {
    try {
      Frame frame = FrameCodec.decode(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip());
      new FrameChecker(chain.sequence(), chain.hash()).check(frame);
      return frame;
    } catch (DamagedFrameException notOfThisLog) {
      return null;
    }
  }
}
