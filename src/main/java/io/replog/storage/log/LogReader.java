package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.EntryCursor;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log for {@link SegmentedLog} and {@link LogCursor} while the node thread appends and
 * truncates. Each read takes a {@link LogView} and is valid only if the log still has the same
 * generation afterwards; otherwise it is retried with a new view. A concurrent truncation is
 * therefore never reported as damage, and truncated entries are never returned.
 */
final class LogReader {
  private static final int MIN_CACHED_FRAME_BYTES = 128 << 10;
  private static final int MAX_CACHED = 256;

  private record Key(long generation, long sequence) {}

  private record EpochAndHash(long epoch, Hash hash) {}

  /**
   * The latest lookups in long frames. To certify an entry, a node looks it up several times on its
   * own thread, and each lookup would read and check up to 12 MB.
   */
  private final Map<Key, EpochAndHash> cache =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<Key, EpochAndHash> eldest) {
              return size() > MAX_CACHED;
            }
          });

  private final Disk disk;
  private final Supplier<LogView> views;
  private final SealedSegmentCache sealedFiles;
  private volatile Consumer<DamagedLogException> damageListener = damage -> {};
  private volatile boolean closed;

  LogReader(Disk disk, Supplier<LogView> views, SealedSegmentCache sealedFiles) {
    this.disk = disk;
    this.views = views;
    this.sealedFiles = sealedFiles;
  }

  /** A read from one view of the log. Returns null to request a retry with a newer view. */
  interface ReadOperation<T> {
    @Nullable T run(LogView view) throws IOException;
  }

  /** Runs a read operation and retries it if the log was truncated meanwhile. */
  <T> T read(ReadOperation<T> operation) {
    while (!closed) {
      LogView view = views.get();
      try {
        T result = operation.run(view);
        if (result != null && isCurrent(view)) {
          return result;
        }
      } catch (StorageException e) {
        if (hasAllFiles(view)) {
          if (e instanceof DamagedLogException damage) {
            damageListener.accept(damage);
          }
          throw e;
        }
      } catch (IOException e) {
        if (hasAllFiles(view)) {
          throw StorageException.of(disk.describe(LogFiles.LOG), e);
        }
      }
    }
    throw new IllegalStateException("the log is closed");
  }

  /**
   * Sets the listener for damage that a read finds. It is called on the reader's thread before the
   * read throws.
   */
  void onDamage(Consumer<DamagedLogException> listener) {
    damageListener = listener;
  }

  /** Rejects new reads and stops retries. */
  void close() {
    closed = true;
  }

  LogView view() {
    return views.get();
  }

  /**
   * Returns whether all files of a view still exist. Entries that were read before their segment
   * was trimmed stay valid.
   */
  private boolean hasAllFiles(LogView view) {
    return isCurrent(view) && views.get().first() == view.first();
  }

  private boolean isCurrent(LogView view) {
    return views.get().generation() == view.generation();
  }

  Optional<Hash> hashAt(long sequence) {
    return read(
        view -> {
          if (sequence == view.last()) {
            return Optional.ofNullable(view.lastHash());
          }
          if (sequence == view.first() - 1) {
            return Optional.ofNullable(view.hashBefore());
          }
          if (sequence < view.first() || sequence > view.last()) {
            return Optional.empty();
          }
          EpochAndHash found = lookUp(view, sequence);
          return found == null ? null : Optional.of(found.hash());
        });
  }

  /** Returns null if the view is outdated. */
  private @Nullable EpochAndHash lookUp(LogView view, long sequence) throws IOException {
    Key key = new Key(view.generation(), sequence);
    EpochAndHash cached = cache.get(key);
    if (cached != null) {
      return cached;
    }
    try (OpenSegment segment = open(view, sequence)) {
      if (segment == null) {
        return null;
      }
      SegmentScanner frame = segment.find(sequence);
      FrameHeader header = frame.header();
      Hash hash =
          header.lastSequence() == sequence
              ? header.lastHash()
              : entry(segment, frame, sequence).hash();
      EpochAndHash found = new EpochAndHash(header.epoch(), hash);
      if (header.size() >= MIN_CACHED_FRAME_BYTES) {
        cache.put(key, found);
      }
      return found;
    }
  }

  /** Decodes only one entry, because a batch can have 100,000. */
  private static Entry entry(OpenSegment segment, SegmentScanner frame, long sequence) {
    EntryCursor entries = new EntryCursor();
    entries.reset(frame.bytes());
    try {
      while (entries.next() && entries.sequence() < sequence) {}
      return entries.entry();
    } catch (DamagedFrameException e) {
      throw segment.damaged(frame.position(), sequence, String.valueOf(e.getMessage()));
    }
  }

  /** Returns the header of the frame that contains a sequence. The log must have this sequence. */
  FrameHeader headerAt(long sequence) {
    return findHeader(sequence)
        .orElseThrow(() -> new IllegalArgumentException("the log does not have entry " + sequence));
  }

  Optional<FrameHeader> findHeader(long sequence) {
    return read(
        view -> {
          if (sequence < view.first() || sequence > view.last()) {
            return Optional.empty();
          }
          try (OpenSegment segment = open(view, sequence)) {
            return segment == null ? null : Optional.of(segment.find(sequence).header());
          }
        });
  }

  /** Returns the epoch of an entry; 0 if the log does not have the entry. */
  long epochAt(long sequence) {
    return read(
        view -> {
          if (sequence < view.first() || sequence > view.last()) {
            return 0L;
          }
          if (sequence == view.last()) {
            return view.epoch();
          }
          EpochAndHash found = lookUp(view, sequence);
          return found == null ? null : Long.valueOf(found.epoch());
        });
  }

  Optional<Entry> entryAt(long sequence) {
    return read(
        view -> {
          if (sequence < view.first() || sequence > view.last()) {
            return Optional.empty();
          }
          try (OpenSegment segment = open(view, sequence)) {
            return segment == null
                ? null
                : Optional.of(entry(segment, segment.find(sequence), sequence));
          }
        });
  }

  Optional<Frame> frameAt(long sequence) {
    return read(
        view -> {
          if (sequence < view.first() || sequence > view.last()) {
            return Optional.empty();
          }
          try (OpenSegment segment = open(view, sequence)) {
            return segment == null
                ? null
                : Optional.of(decode(segment, segment.find(sequence), sequence));
          }
        });
  }

  private static Frame decode(OpenSegment segment, SegmentScanner found, long sequence) {
    try {
      ByteBuffer copy = ByteBuffer.allocate(found.header().size()).put(found.bytes()).flip();
      return FrameCodec.decode(copy);
    } catch (DamagedFrameException e) {
      throw segment.damaged(found.position(), sequence, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Opens the segment that contains a sequence. The view must have this sequence. Returns null if
   * the view is outdated.
   */
  @Nullable OpenSegment open(LogView view, long sequence) throws IOException {
    ActiveSegment active = view.active();
    if (active == null || sequence < active.first()) {
      SealedSegment sealed = view.sealedSegmentOf(sequence);
      if (sealed == null) {
        throw new IllegalStateException("no segment holds entry " + sequence);
      }
      return sealedFiles.acquire(sealed);
    }
    if (!active.file().retain()) {
      return null;
    }
    return new OpenSegment(active.file(), active.first(), view.end(), disk) {
      @Override
      SparseIndex index() {
        return active.index();
      }
    };
  }
}
