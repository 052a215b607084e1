package io.replog.storage.recovery;

import io.replog.core.FrameHeader;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.RepairSource;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentScanner;
import io.replog.storage.log.ValidFrameSearch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.TreeSet;

/**
 * Reads frames from the data directory of a stopped node, for {@code replog verify --repair-from}.
 * That log may be damaged too, so this class searches for the frames behind each damaged place.
 * {@link LogRepair} proves what it takes. Changes nothing. For use by one thread.
 */
public final class DirectoryRepairSource implements RepairSource {
  private static final int BATCH_BYTES = 1 << 20;

  /** A frame, from which the search for a later one can begin. */
  private record Place(long segment, long sequence, long position) {}

  private final Disk disk;
  private final TreeSet<Long> segments;
  private Place last = new Place(0, 0, 0);

  /** The caller holds the lock of the directory. */
  public DirectoryRepairSource(Disk disk) throws IOException {
    this.disk = disk;
    this.segments = new TreeSet<>(LogFiles.segments(disk));
  }

  @Override
  public ByteBuffer frames(long from, long upTo) throws IOException {
    Long segment = segments.floor(from);
    if (segment == null) {
      return ByteBuffer.allocate(0);
    }
    long position =
        last.segment() == segment && last.sequence() <= from
            ? last.position()
            : SegmentHeader.BYTES;
    try (DiskFile file = disk.open(LogFiles.segment(segment), Disk.Access.READ)) {
      ValidFrameSearch search = new ValidFrameSearch(file, from, 0);
      while (true) {
        var scanner = new SegmentScanner(file, position, file.size(), SegmentScanner.LARGE);
        while (scanner.next() == SegmentScanner.Step.FRAME) {
          if (scanner.header().firstSequence() == from) {
            last = new Place(segment, from, scanner.position());
            return batch(scanner, upTo);
          }
        }
        var behindDamage = search.from(scanner.position() + 1).orElse(null);
        if (behindDamage == null || behindDamage.header() == null) {
          return ByteBuffer.allocate(0);
        }
        position = behindDamage.position();
      }
    }
  }

  /** Returns the scanner's frame, and those that follow it without a gap. */
  private static ByteBuffer batch(SegmentScanner scanner, long upTo) throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    FrameHeader header;
    do {
      header = scanner.header();
      byte[] frame = new byte[header.size()];
      scanner.bytes().get(frame);
      frames.writeBytes(frame);
    } while (header.lastSequence() < upTo
        && frames.size() < BATCH_BYTES
        && scanner.next() == SegmentScanner.Step.FRAME
        && scanner.header().firstSequence() == header.lastSequence() + 1);
    return ByteBuffer.wrap(frames.toByteArray());
  }
}
