package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames of a damaged segment file that still have a valid checksum, in file order.
 * {@link SegmentRebuild} checks whether each frame belongs at its place in the log, copies the
 * frame into a new file, and fetches the missing ones from other nodes. Only one thread may use
 * this object, which does not close the file.
 */
final class SalvagedFrames {
  private final DiskFile file;
  private final long size;

  /** One search for the whole file, so that its limit of work applies to the whole file. */
  private final @Nullable ValidFrameSearch search;

  private @Nullable SegmentScanner scanner;
  private @Nullable Frame next;

  /**
   * @param from position at which the search begins, in bytes
   * @param searchesBehindDamage false: only the frames before the first damage
   */
  SalvagedFrames(DiskFile file, long from, boolean searchesBehindDamage) throws IOException {
    this.search = searchesBehindDamage ? new ValidFrameSearch(file, 1, 0) : null;
    this.file = file;
    this.size = file.size();
    this.scanner = new SegmentScanner(file, from, size, SegmentScanner.LARGE);
  }

  /**
   * Returns the next valid frame that begins at this sequence or later, or null if there is none.
   * Returns the same frame again until a higher sequence is requested.
   */
  @Nullable Frame nextFrom(long sequence) throws IOException {
    while (next != null && next.first().sequence() < sequence) {
      next = null;
      findNext();
    }
    if (next == null) {
      findNext();
      return next == null || next.first().sequence() >= sequence ? next : nextFrom(sequence);
    }
    return next;
  }

  /**
   * Rejects the frame that {@link #nextFrom} returned last, because it does not continue the log.
   * The search goes on behind its first byte: a message can contain the bytes of a valid frame.
   */
  void reject() throws IOException {
    next = null;
    if (scanner != null) {
      searchFrom(scanner.position() + 1);
    }
  }

  private void findNext() throws IOException {
    while (next == null && scanner != null) {
      SegmentScanner at = scanner;
      if (at.next() == SegmentScanner.Step.FRAME) {
        try {
          next = FrameCodec.decode(copy(at.bytes()));
          continue;
        } catch (DamagedFrameException noFrame) {
          // the checksum matches but the content is invalid: search the bytes after it
        }
      }
      searchFrom(at.position() + 1);
    }
  }

  private void searchFrom(long position) throws IOException {
    Optional<ValidFrameSearch.Found> found =
        search != null && position < size ? search.from(position) : Optional.empty();
    boolean more = found.isPresent() && found.get().header() != null;
    scanner =
        more ? new SegmentScanner(file, found.get().position(), size, SegmentScanner.LARGE) : null;
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
  }
}
