package io.replog.storage.log;

import io.replog.core.Entry;
import io.replog.core.Era;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.StreamEntry;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Finds the data of streams in a {@link RollbackFile}, for an erasure. */
public final class RolledBackStreams {
  private static final int READ_BYTES = 64 << 10;

  /** What a file has. */
  public enum Content {
    NO_STREAM,
    /**
     * Only stream entries of the current era. The cluster has all of them that it has acknowledged.
     */
    ONLY_STREAMS,
    /** Stream entries or unreadable lines, and perhaps the last copy of acknowledged data. */
    MIXED
  }

  private final long era;
  private int restOfFrame;
  private boolean hasStreams;
  private boolean hasOthers;

  private RolledBackStreams(long era) {
    this.era = era;
  }

  /** Reads a whole file. */
  public static Content in(Disk disk, String name, long era) throws IOException {
    RolledBackStreams found = new RolledBackStreams(era);
    found.hasOthers = RollbackFile.isLastCopy(name);
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    try (DiskFile file = disk.open(name, Disk.Access.READ)) {
      for (long at = 0;
          line.size() <= EntryJsonLine.MAX_BYTES && file.read(buffer.clear(), at) > 0;
          at += buffer.position()) {
        for (int i = 0; i < buffer.position(); i++) {
          line.write(buffer.get(i));
          if (buffer.get(i) == '\n') {
            found.add(line.toByteArray());
            line.reset();
          }
        }
      }
    } catch (UnreadableException mayHideAnything) {
      return Content.MIXED;
    }
    if (line.size() > 0) {
      found.add(line.toByteArray());
    }
    return !found.hasStreams
        ? Content.NO_STREAM
        : found.hasOthers ? Content.MIXED : Content.ONLY_STREAMS;
  }

  private void add(byte[] line) {
    try {
      Entry entry = EntryJsonLine.parse(line).entry();
      if (StreamEntry.KEY.equals(entry.key())) {
        restOfFrame = StreamEntry.frameLength(entry.payload());
      }
      hasStreams |= restOfFrame > 0 && CatalogEntry.decode(entry.payload()) == null;
      hasOthers |= restOfFrame == 0 || Era.of(entry.epoch()) != era;
      restOfFrame = Math.max(0, restOfFrame - 1);
    } catch (IOException malformed) {
      hasStreams = true;
      hasOthers = true;
    }
  }
}
