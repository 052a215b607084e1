package io.replog.storage.log;

import io.replog.core.FrameHeader;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;

/**
 * A segment that {@link LogReader#open} has opened for one read, which must close it. It covers the
 * frames from the segment header to {@code end}.
 */
abstract class OpenSegment implements Closeable {
  private static final int LOOKUP_BYTES = 2 * SparseIndex.INTERVAL;

  private final ReferenceCountedFile file;
  private final long first;
  private final int end;
  private final Disk disk;

  /** Takes over one reference to the file. */
  OpenSegment(ReferenceCountedFile file, long first, int end, Disk disk) {
    this.file = file;
    this.first = first;
    this.end = end;
    this.disk = disk;
  }

  abstract SparseIndex index() throws IOException;

  DiskFile file() {
    return file.file();
  }

  long first() {
    return first;
  }

  int end() {
    return end;
  }

  /**
   * Finds the frame that contains a sequence. The returned scanner is positioned at this frame.
   *
   * @throws DamagedLogException if the search meets an invalid frame, or the segment does not
   *     contain the sequence
   */
  SegmentScanner find(long sequence) throws IOException {
    return find(sequence, false);
  }

  /**
   * Returns the position of the frame that contains a sequence. Does not read and check that frame
   * if it is long.
   */
  long position(long sequence) throws IOException {
    return find(sequence, true).position();
  }

  private SegmentScanner find(long sequence, boolean onlyPosition) throws IOException {
    SegmentScanner scanner =
        new SegmentScanner(file.file(), index().floor(sequence), end, LOOKUP_BYTES);
    while (true) {
      // the index has the frame after such a long one, and the search would have begun there if the
      // sequence were not in this frame
      if (onlyPosition && scanner.skip() > LOOKUP_BYTES) {
        return scanner;
      }
      if (scanner.next() != SegmentScanner.Step.FRAME) {
        throw damaged(scanner.position(), sequence, scanner.problem());
      }
      FrameHeader header = scanner.header();
      if (header.firstSequence() > sequence) {
        throw damaged(
            scanner.position(), sequence, "found entry " + header.firstSequence() + " instead");
      }
      if (header.lastSequence() >= sequence) {
        return scanner;
      }
    }
  }

  DamagedLogException damaged(long offset, long sequence, String what) {
    return new DamagedLogException(disk.describe(LogFiles.segment(first)), offset, sequence, what);
  }

  @Override
  public void close() throws IOException {
    file.release();
  }
}
