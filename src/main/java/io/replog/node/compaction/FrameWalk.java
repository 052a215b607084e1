package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;

import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Visits the frames of a committed range of the log, or of a run in a kept file or a pack. */
final class FrameWalk {
  private static final int READ_BYTES = 256 << 10;

  /** Returns the next frames, and none at the end. */
  private final Supplier<ByteBuffer> source;

  private ByteBuffer frames = ByteBuffer.allocate(0);
  private @Nullable FrameHeader header;
  private @Nullable List<Entry> streamEntries;

  private FrameWalk(Supplier<ByteBuffer> source) {
    this.source = source;
  }

  /** Both sequences must begin a frame. */
  static FrameWalk of(SegmentedLog log, long from, long before) {
    LogCursor cursor = log.cursor(from);
    return new FrameWalk(
        () -> {
          long next = cursor.nextSequence();
          if (next >= before) {
            return ByteBuffer.allocate(0);
          }
          if (cursor.next(READ_BYTES, before - 1) instanceof LogRead.Frames read
              && read.firstSequence() == next) {
            return read.bytes();
          }
          throw new StorageException(
              LogFiles.LOG, "the log has no frame that begins with entry " + next, null);
        });
  }

  static FrameWalk of(ByteBuffer run) {
    ByteBuffer all = run.duplicate();
    return new FrameWalk(() -> all);
  }

  /** Moves to the next frame, if there is one. */
  boolean next() {
    if (!frames.hasRemaining()) {
      frames = source.get();
    }
    streamEntries = null;
    try {
      header = frames.hasRemaining() ? FrameCodec.header(frames) : null;
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a checked frame is damaged", e);
    }
    return header != null;
  }

  FrameHeader header() {
    return requireNonNull(header);
  }

  ByteBuffer bytes() {
    return frames.slice(frames.position() - header().size(), header().size());
  }

  /** Returns no entries for a frame of messages. */
  List<Entry> streamEntries() {
    if (streamEntries == null) {
      try {
        List<Frame> decoded = FrameCodec.decodeWithEmptyKey(bytes());
        streamEntries = decoded.isEmpty() ? List.of() : decoded.getFirst().entries();
      } catch (DamagedFrameException e) {
        throw new IllegalStateException("a frame with a valid CRC cannot be parsed", e);
      }
    }
    return streamEntries;
  }
}
