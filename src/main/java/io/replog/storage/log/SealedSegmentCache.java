package io.replog.storage.log;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An LRU cache of open sealed segments with their indexes, for {@link LogReader}. It loads an index
 * when a read first needs it. It rebuilds an index from the segment if the index file is missing,
 * damaged or does not match the segment. Thread-safe.
 */
public final class SealedSegmentCache {
  private static final Logger LOG = LoggerFactory.getLogger(SealedSegmentCache.class);
  private static final int MAX_INDEX_BYTES = 64 << 20;

  private final Disk disk;
  private final int limit;
  private final LinkedHashMap<SealedSegment, Sealed> open = new LinkedHashMap<>(16, 0.75f, true);
  private long firstKept;
  private long replacements;

  SealedSegmentCache(Disk disk, int limit) {
    this.disk = disk;
    this.limit = limit;
  }

  /** Opens a segment for one read, which must close it. */
  OpenSegment acquire(SealedSegment segment) throws IOException {
    long before;
    synchronized (open) {
      before = replacements;
      Sealed known = open.get(segment);
      if (known != null && known.file.retain()) {
        return known.opened();
      }
    }
    String path = LogFiles.segment(segment.first());
    Sealed opened =
        new Sealed(segment, new ReferenceCountedFile(disk.open(path, Disk.Access.READ)));
    opened.file.retain();
    for (Sealed evicted : keep(opened, before)) {
      evicted.file.release();
    }
    return opened.opened();
  }

  /**
   * Adds an opened file to the cache, unless a segment file was replaced since the file was opened.
   * Returns the files that {@link #acquire} must release.
   *
   * @param before value of {@code replacements} before the file was opened
   */
  private List<Sealed> keep(Sealed opened, long before) {
    List<Sealed> evicted = new ArrayList<>();
    synchronized (open) {
      if (opened.segment.first() < firstKept || replacements != before) {
        return List.of(opened);
      }
      Sealed other = open.put(opened.segment, opened);
      if (other != null) {
        evicted.add(other);
      }
      Iterator<Map.Entry<SealedSegment, Sealed>> eldest = open.entrySet().iterator();
      while (open.size() > limit) {
        evicted.add(eldest.next().getValue());
        eldest.remove();
      }
    }
    return List.copyOf(evicted);
  }

  /** Removes all segments that begin below a sequence. Call it before their files are deleted. */
  void evictBelow(long first) throws IOException {
    List<Sealed> trimmed = new ArrayList<>();
    synchronized (open) {
      firstKept = first;
      for (Iterator<Sealed> all = open.values().iterator(); all.hasNext(); ) {
        Sealed sealed = all.next();
        if (sealed.segment.first() < first) {
          trimmed.add(sealed);
          all.remove();
        }
      }
    }
    for (Sealed sealed : trimmed) {
      sealed.file.release();
    }
  }

  /** Closes all cached files. A file that a read still uses is closed when that read ends. */
  void close() throws IOException {
    List<Sealed> all;
    synchronized (open) {
      all = List.copyOf(open.values());
      open.clear();
    }
    for (Sealed sealed : all) {
      sealed.file.release();
    }
  }

  /** Removes a segment whose file was replaced. The next read opens the new file. */
  void evict(SealedSegment segment) throws IOException {
    Sealed replaced;
    synchronized (open) {
      replacements++;
      replaced = open.remove(segment);
    }
    if (replaced != null) {
      replaced.file.release();
    }
  }

  /** Returns the number of cached files. */
  int size() {
    synchronized (open) {
      return open.size();
    }
  }

  /** Returns the index of a sealed segment and rebuilds its file if necessary. */
  SparseIndex index(SealedSegment segment, DiskFile file) throws IOException {
    SparseIndex stored = readIndexFile(disk, segment);
    if (stored != null) {
      return stored;
    }
    SparseIndex built = build(segment, file);
    try {
      SegmentWriter.writeIndex(disk, segment, built);
    } catch (IOException e) {
      LOG.warn(
          "could not write an index file; it will be rebuilt when next needed: {}", e.getMessage());
    }
    return built;
  }

  /**
   * Reads the index file of a segment. Returns null if the file is missing, unreadable or does not
   * match the segment.
   */
  public static @Nullable SparseIndex readIndexFile(Disk disk, SealedSegment segment)
      throws IOException {
    String path = LogFiles.index(segment.first());
    if (!disk.exists(path)) {
      return null;
    }
    try (DiskFile file = disk.open(path, Disk.Access.READ)) {
      long size = file.size();
      if (size > MAX_INDEX_BYTES) {
        return null;
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) size);
      return file.readUpToDamage(bytes, 0) == null
          ? SparseIndex.decode(bytes.array(), segment)
          : null;
    }
  }

  private SparseIndex build(SealedSegment segment, DiskFile file) throws IOException {
    SparseIndex index = new SparseIndex(segment.first());
    SegmentScanner scanner =
        new SegmentScanner(file, SegmentHeader.BYTES, segment.end(), SegmentScanner.LARGE);
    long expected = segment.first();
    while (scanner.next() == SegmentScanner.Step.FRAME) {
      index.add(scanner.header().firstSequence(), (int) scanner.position());
      expected = scanner.header().lastSequence() + 1;
    }
    if (expected != segment.last() + 1) {
      throw new DamagedLogException(
          disk.describe(LogFiles.segment(segment.first())),
          scanner.position(),
          expected,
          scanner.problem());
    }
    return index;
  }

  private final class Sealed {
    private final SealedSegment segment;
    private final ReferenceCountedFile file;
    private @Nullable SparseIndex index;

    Sealed(SealedSegment segment, ReferenceCountedFile file) {
      this.segment = segment;
      this.file = file;
    }

    OpenSegment opened() {
      return new OpenSegment(file, segment.first(), segment.end(), disk) {
        @Override
        SparseIndex index() throws IOException {
          return Sealed.this.index();
        }
      };
    }

    private synchronized SparseIndex index() throws IOException {
      if (index == null) {
        index = SealedSegmentCache.this.index(segment, file.file());
      }
      return index;
    }
  }
}
