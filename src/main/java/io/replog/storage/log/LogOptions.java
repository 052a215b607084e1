package io.replog.storage.log;

/**
 * Sizes of the log's files, and how many stay open. A node uses {@link #DEFAULT} with the segment
 * size from its settings.
 *
 * @param segmentBytes maximum size of a segment file in bytes. A frame that is longer gets a
 *     segment of its own
 * @param firstChunkBytes number of bytes by which a new segment file is first preallocated with
 *     zeros
 * @param chunkBytes number of bytes of each later preallocation
 * @param largeWriteBytes writes of this size get no preallocation, which would make the disk write
 *     each of their bytes twice
 * @param openSegments maximum number of sealed segments that {@link SealedSegmentCache} keeps open
 * @param scannedBytes recovery reads at least this much of the log's end. {@link #WHOLE_LOG} unless
 *     the caller checks the rest later
 */
public record LogOptions(
    int segmentBytes,
    int firstChunkBytes,
    int chunkBytes,
    int largeWriteBytes,
    int openSegments,
    long scannedBytes) {
  public static final long WHOLE_LOG = Long.MAX_VALUE;

  /** The next fsync has to write a whole chunk of zeros, and all appends wait for it. */
  public static final LogOptions DEFAULT = new LogOptions(64 << 20, 256 << 10, 256 << 10, 16);

  /**
   * For one writer on an ext4 with limited throughput, the zeros begin to cost more than the
   * journal between 32 and 64 KiB.
   */
  private static final int LARGE_WRITE_BYTES = 48 << 10;

  private static final int MAX_SEGMENT_BYTES = 1 << 30;
  private static final int MIN_SEGMENT_BYTES = 256;

  public LogOptions {
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      throw new IllegalArgumentException(
          "a segment must have %d to %d bytes, not %d"
              .formatted(MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES, segmentBytes));
    }
    if (firstChunkBytes < 0 || chunkBytes < 0 || openSegments < 1) {
      throw new IllegalArgumentException(
          "chunk sizes must not be negative, and openSegments must be at least 1");
    }
  }

  /** Creates options with the usual size of a large write. */
  public LogOptions(int segmentBytes, int firstChunkBytes, int chunkBytes, int openSegments) {
    this(segmentBytes, firstChunkBytes, chunkBytes, LARGE_WRITE_BYTES, openSegments, WHOLE_LOG);
  }

  /** Returns these options for a writer that rarely fsyncs, and so gains nothing from zeros. */
  public LogOptions withoutPreallocation() {
    return new LogOptions(segmentBytes, 0, 0, largeWriteBytes, openSegments, scannedBytes);
  }

  /** Returns these options with another segment size in bytes. */
  public LogOptions withSegmentBytes(int bytes) {
    return new LogOptions(
        bytes, firstChunkBytes, chunkBytes, largeWriteBytes, openSegments, scannedBytes);
  }

  public LogOptions withScannedBytes(long bytes) {
    return new LogOptions(
        segmentBytes, firstChunkBytes, chunkBytes, largeWriteBytes, openSegments, bytes);
  }
}
