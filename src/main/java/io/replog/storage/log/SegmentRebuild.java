package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a damaged segment as a temporary file. Copies the valid frames of the damaged file and
 * fetches the missing ones from other replicas. {@code LogRepair} (when a node starts) and {@link
 * SealedSegments} (while it runs) then replace the damaged file.
 *
 * <p>Every frame must continue the hash chain, also the next frame of the damaged file after a gap.
 * Frames of the damaged file that do not continue it are replaced too. {@code LogRepair} and {@link
 * SealedSegments} then compare a hash at the end of the chain with the one that they know. If both
 * are equal, the rebuilt segment is identical to the original one.
 */
public final class SegmentRebuild {
  private final Disk disk;
  private final RepairSource source;
  private final int segmentBytes;
  private final Mark mark;
  private long fetchedFrames;
  private boolean hasFetchedMarkedFrame;

  /**
   * @param segmentBytes maximum size in bytes of a segment whose file was missing
   * @param mark the durable mark. The rebuild fails if the entry at its durable sequence has
   *     another hash. {@link Mark#EMPTY} skips this check
   */
  public SegmentRebuild(Disk disk, RepairSource source, int segmentBytes, Mark mark) {
    this.disk = disk;
    this.source = source;
    this.segmentBytes = segmentBytes;
    this.mark = mark;
  }

  /** Returns the number of frames that came from other replicas. */
  public long fetchedFrames() {
    return fetchedFrames;
  }

  /** Returns whether the frame at the durable mark came from another replica. */
  public boolean hasFetchedMarkedFrame() {
    return hasFetchedMarkedFrame;
  }

  /**
   * Rebuilds one segment. The temporary file is durable on return.
   *
   * @param first sequence of the first entry
   * @param hashBefore hash of the entry before the first one
   * @param goal the sequence that the segment must reach. A new file may end earlier, at the
   *     maximum segment size. The rebuild also copies valid frames that follow the goal without a
   *     gap, up to the start of the next segment file
   * @return the position in the hash chain after the last frame written
   * @throws StorageException if the replicas do not have the missing frames, or have different ones
   * @throws DamagedFileException if a bad sector may hide frames behind the goal
   */
  public FrameChecker rebuild(long first, Hash hashBefore, long goal) throws IOException {
    FrameChecker checker = new FrameChecker(first - 1, hashBefore);
    String temporary = LogFiles.rebuiltSegment(first);
    disk.delete(temporary);
    boolean written = false;
    try (DiskFile out = disk.open(temporary, Disk.Access.CREATE)) {
      out.write(new SegmentHeader(first, hashBefore).encode(), 0);
      if (disk.exists(LogFiles.segment(first))) {
        try (DiskFile damaged = disk.open(LogFiles.segment(first), Disk.Access.READ)) {
          writeFrames(out, checker, goal, new SalvagedFrames(damaged));
        }
      } else {
        writeFrames(out, checker, goal, null);
      }
      out.force();
      written = true;
    } finally {
      if (!written) {
        disk.delete(temporary);
      }
    }
    return checker;
  }

  private void writeFrames(
      DiskFile out, FrameChecker checker, long goal, @Nullable SalvagedFrames own)
      throws IOException {
    long position = SegmentHeader.BYTES;
    ByteBuffer fetched = ByteBuffer.allocate(0);
    boolean isBehindGap = false;
    while (checker.sequence() < goal || !disk.exists(LogFiles.segment(checker.sequence() + 1))) {
      long next = checker.sequence() + 1;
      Frame frame = own == null ? null : own.next(checker);
      UnreadableException sector = own == null ? null : own.unreadable();
      if (sector != null && next > goal) {
        throw DamagedFileException.aboveMark(sector);
      }
      if (frame == null && next <= goal && !fetched.hasRemaining()) {
        fetched = source.frames(next, goal).duplicate();
      }
      boolean isFetched = frame == null && next <= goal && fetched.hasRemaining();
      if (isFetched) {
        frame = decode(fetched, next);
        if (own != null) {
          own.skip(frame);
        } else if (position + frame.size() > segmentBytes && position > SegmentHeader.BYTES) {
          return;
        }
        if (frame.last().sequence() > goal) {
          throw failed(goal, "another replica has a batch there that extends beyond the gap");
        }
        fetchedFrames++;
        hasFetchedMarkedFrame |= frame.last().sequence() == mark.durableSequence();
      } else {
        fetched.position(fetched.limit());
        if (frame == null && own != null && (next <= goal || isBehindGap)) {
          frame = own.search(checker);
          if (frame != null && next > goal) {
            // The node may have acknowledged this frame, and no known hash proves the frame.
            throw failed(next, "the file has it at another place, behind the durable mark");
          }
        }
      }
      if (frame == null) {
        if (next <= goal) {
          throw failed(next, "no other replica has it");
        }
        return;
      }
      position = write(out, position, checker, frame);
      isBehindGap = isFetched;
    }
  }

  private Frame decode(ByteBuffer bytes, long sequence) {
    try {
      return FrameCodec.decode(bytes);
    } catch (DamagedFrameException e) {
      throw failed(sequence, "another replica sent a damaged frame: " + e.getMessage());
    }
  }

  private long write(DiskFile out, long position, FrameChecker checker, Frame frame)
      throws IOException {
    try {
      checker.check(frame);
    } catch (DamagedFrameException e) {
      throw failed(frame.first().sequence(), "the replicas differ: " + e.getMessage());
    }
    if (checker.sequence() == mark.durableSequence()
        && !checker.hash().equals(mark.durableHash())) {
      throw failed(checker.sequence(), "its hash differs from the durable mark");
    }
    out.write(frame.bytes().duplicate(), position);
    return position + frame.size();
  }

  private StorageException failed(long sequence, String why) {
    String file = disk.describe(LogFiles.LOG);
    return new StorageException(
        file, "entry %d cannot be repaired: %s".formatted(sequence, why), null);
  }
}
