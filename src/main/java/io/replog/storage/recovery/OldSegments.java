package io.replog.storage.recovery;

import io.replog.core.DamagedFrameException;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SparseIndex;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments that {@link LogScan} may take unread. They end before the mark's durable and
 * committed sequences, so that they have no torn tail and no truncation reaches them. Each also
 * needs an index that agrees with its length and with the next segment's header.
 */
public final class OldSegments {
  private static final Logger LOG = LoggerFactory.getLogger(OldSegments.class);

  private final Disk disk;
  private final List<Long> files;
  private final int count;

  /**
   * @param scannedBytes the segments after the old ones have at least this size
   */
  OldSegments(Disk disk, List<Long> files, Mark mark, long scannedBytes) throws IOException {
    this.disk = disk;
    this.files = files;
    long settled = Math.min(mark.durableSequence(), mark.committedSequence());
    int firstScanned = scannedBytes == LogOptions.WHOLE_LOG ? 0 : files.size() - 1;
    for (long bytes = 0; firstScanned > 0; firstScanned--) {
      long first = files.get(firstScanned);
      try (DiskFile file = disk.open(LogFiles.segment(first), Disk.Access.READ)) {
        bytes += file.size();
      }
      if (bytes >= scannedBytes && first <= settled) {
        break;
      }
    }
    this.count = firstScanned;
  }

  /**
   * Makes the next start read a damaged segment, by deleting its index durably. That needs no room
   * on the disk, and no reader can rebuild the index of invalid frames. Call it only on the way to
   * an exit, because readers need the index to find the segment's intact frames.
   */
  public static void distrust(Disk disk, DamagedLogException damage) {
    try {
      for (long first : LogFiles.indexes(disk)) {
        if (disk.describe(LogFiles.segment(first)).equals(damage.file())) {
          disk.delete(LogFiles.index(first));
        }
      }
      disk.syncDirectory(LogFiles.LOG);
    } catch (IOException | StorageException | DirectoryLockLostException e) {
      LOG.error(
          "the next start may miss the damage file={} reason={}", damage.file(), e.getMessage());
    }
  }

  /** Returns what the headers say about a segment, or null if the scan must read its frames. */
  @Nullable SealedSegment unread(int fileIndex, SegmentHeader header, long bytes)
      throws IOException {
    String indexPath = LogFiles.index(header.first());
    if (fileIndex >= count || bytes > Integer.MAX_VALUE || !disk.exists(indexPath)) {
      return null;
    }
    String nextPath = LogFiles.segment(files.get(fileIndex + 1));
    try (DiskFile index = disk.open(indexPath, Disk.Access.READ);
        DiskFile nextFile = disk.open(nextPath, Disk.Access.READ)) {
      SegmentHeader next = SegmentHeader.read(nextFile, disk.describe(nextPath));
      SealedSegment segment =
          new SealedSegment(
              header.first(),
              next.first() - 1,
              (int) bytes,
              header.hashBefore(),
              next.hashBefore());
      return SparseIndex.describes(index, segment) ? segment : null;
    } catch (DamagedFrameException | UnreadableException e) {
      return null; // the scan rebuilds the index, or reports the header when it gets there
    }
  }
}
