package io.replog.storage.log;

import io.replog.core.Frame;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Writes the frames that {@link SegmentedLog} appends to segment files. While the writes are small,
 * it preallocates each file with zeros, so that most fsyncs do not have to record a new file length
 * in the journal of the file system. Only the node thread uses this class, except for {@link
 * #writeIndex}. It never fsyncs.
 */
final class SegmentWriter {
  private static final int BUFFER_BYTES = 256 << 10;

  /** The newest write makes up one part in this many of {@link #meanWriteBytes}. */
  private static final int MEAN_PARTS = 8;

  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(64 << 10).asReadOnlyBuffer();

  private final Disk disk;
  private final LogOptions options;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** Length of the active segment file in bytes, including the preallocated zeros. */
  private long allocated;

  /** A moving average, so that a small write among large ones causes no zeros. */
  private int meanWriteBytes;

  SegmentWriter(Disk disk, LogOptions options) {
    this.disk = disk;
    this.options = options;
  }

  /** Creates a segment file with its header. Deletes the file again if this fails. */
  ActiveSegment create(long first, Hash hashBefore) throws IOException {
    String path = LogFiles.segment(first);
    DiskFile file = disk.open(path, Disk.Access.CREATE);
    boolean written = false;
    try {
      file.write(new SegmentHeader(first, hashBefore).encode(), 0);
      written = true;
    } finally {
      if (!written) {
        file.close();
        disk.delete(path);
      }
    }
    allocated = SegmentHeader.BYTES;
    return new ActiveSegment(
        first, hashBefore, new ReferenceCountedFile(file), new SparseIndex(first));
  }

  /**
   * Continues an existing segment file.
   *
   * @param fileBytes length of the file, including the preallocated zeros
   */
  void resume(long fileBytes) {
    allocated = fileBytes;
  }

  /** Returns whether to write a frame to the active segment rather than to a new one. */
  boolean fits(LogView view, Frame frame) {
    return view.active() != null && (view.end() == SegmentHeader.BYTES || fits(view.end(), frame));
  }

  /**
   * Returns whether a frame still fits into a segment that ends at a position. A seal begins a new
   * one, so that an erasure can trim the log exactly there.
   */
  boolean fits(long end, Frame frame) {
    return end + frame.size() <= options.segmentBytes() && !CatalogEntry.isSeal(frame);
  }

  /**
   * Appends frames to the active segment. Combines frames that fit into the buffer into one write.
   */
  LogView write(LogView view, List<Frame> frames) throws IOException {
    ActiveSegment active = view.active();
    if (active == null) {
      throw new IllegalStateException("no segment to write to");
    }
    LogView after = view;
    int writeAt = view.end();
    buffer.clear();
    for (Frame frame : frames) {
      if (frame.size() > buffer.remaining()) {
        writeAt = flush(active.file().file(), writeAt);
      }
      if (frame.size() > buffer.capacity()) {
        active.file().file().write(frame.bytes().duplicate(), writeAt);
        writeAt += frame.size();
      } else {
        buffer.put(frame.bytes().duplicate());
      }
      active.index().add(frame.first().sequence(), after.end());
      after = after.withFrame(headerOf(frame));
    }
    flush(active.file().file(), writeAt);
    allocated = Math.max(allocated, after.end());
    int written = after.end() - view.end();
    meanWriteBytes += (written - meanWriteBytes) / MEAN_PARTS;
    if (Math.max(written, meanWriteBytes) < options.largeWriteBytes()) {
      preallocate(active.file().file(), after.end());
    }
    return after;
  }

  private static FrameHeader headerOf(Frame frame) {
    return new FrameHeader(
        frame.size(),
        frame.last().epoch(),
        frame.first().sequence(),
        frame.last().sequence(),
        frame.last().timestamp(),
        frame.last().hash());
  }

  private int flush(DiskFile file, int position) throws IOException {
    buffer.flip();
    int written = buffer.remaining();
    if (written > 0) {
      file.write(buffer, position);
    }
    buffer.clear();
    return position + written;
  }

  /**
   * Preallocates zeros after the last frame if necessary. This only improves performance, so a
   * failed write is not an error here. If the disk stays full, the next append fails.
   */
  private void preallocate(DiskFile file, int end) throws IOException {
    if (end < allocated || end >= options.segmentBytes()) {
      return;
    }
    int chunk = end <= options.firstChunkBytes() ? options.firstChunkBytes() : options.chunkBytes();
    long target = Math.min((long) end + chunk, options.segmentBytes());
    try {
      while (allocated < target) {
        ByteBuffer zeros = ZEROS.duplicate();
        zeros.limit((int) Math.min(zeros.capacity(), target - allocated));
        int length = zeros.remaining();
        file.write(zeros, allocated);
        allocated += length;
      }
    } catch (IOException e) {
      allocated = file.size();
    }
  }

  /** Truncates the file of the active segment after its last frame. */
  void truncateFile(ActiveSegment active, int end) throws IOException {
    DiskFile file = active.file().file();
    if (file.size() > end) {
      file.truncate(end);
    }
    allocated = end;
  }

  /**
   * Writes the index file of a sealed segment and replaces an existing one. After an error there is
   * no index file.
   */
  static void writeIndex(Disk disk, SealedSegment segment, SparseIndex index) throws IOException {
    String path = LogFiles.index(segment.first());
    disk.delete(path);
    boolean written = false;
    try (DiskFile file = disk.open(path, Disk.Access.CREATE)) {
      file.write(index.encode(segment), 0);
      written = true;
    } finally {
      if (!written) {
        disk.delete(path);
      }
    }
  }
}
