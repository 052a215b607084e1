package io.replog.archive;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * Copies committed frames from the local log to the store. It collects the next pack in memory, and
 * meanwhile uploads the newest frames as tails. Two uploaders of one era need no fencing: their
 * objects may overlap, but cannot disagree.
 *
 * <p>On the upload thread only. After an exception, a new uploader takes this one's place.
 */
final class Uploader {
  private static final int READ_BYTES = 256 << 10;
  private static final int PACKS_PER_ROUND = 16;
  private static final int DELETES_PER_ROUND = 20;
  private static final int MAX_TAILS_PER_PACK = 360;

  private final EraDirectory directory;
  private final SegmentedLog log;
  private final Inspector inspector;
  private final StreamMarkers markers;
  private final ByteBuffer pack;
  private final LogCursor cursor;
  private final Deque<ObjectName> tails = new ArrayDeque<>();
  private LogStart packStart;
  private LogStart packEnd;
  private long archived;

  /** Finds where the archive ends, and checks that the local log continues it. */
  Uploader(
      EraDirectory directory,
      Origin origin,
      SegmentedLog log,
      int packBytes,
      long committed,
      long nowMillis)
      throws DamagedFrameException {
    this.directory = directory;
    this.log = log;
    markers = new StreamMarkers(directory, log);
    checkHash(origin.ownFirst() - 1, origin.hashBefore(), committed);
    inspector = new Inspector(directory, origin, log, packBytes, nowMillis);
    long needed = Math.max(inspector.first(), origin.ownFirst());
    long from = Math.max(needed, log.firstSequence());
    List<ObjectName> oldTails = directory.objects(EraDirectory.TAIL, from - 1).toList();
    List<ObjectName> packs = directory.objects(EraDirectory.PACK, from - 1).toList();
    List<ObjectName> all = Stream.concat(oldTails.stream(), packs.stream()).toList();
    all.stream()
        .filter(name -> name.last() <= committed)
        .max(Comparator.comparingLong(ObjectName::last))
        .ifPresent(name -> checkHash(name.last(), name.lastHash(), committed));
    archived = EraDirectory.firstMissing(all.stream(), from) - 1;
    if (archived > committed) {
      throw new ArchiveException(
          "the archive has entry %d, which this master has not committed; another master has written it"
              .formatted(archived));
    }
    oldTails.stream().filter(name -> name.first() >= from).forEach(tails::add);
    packStart = startOfFrame(log, EraDirectory.firstMissing(packs.stream(), from));
    packEnd = packStart;
    cursor = log.cursor(packStart.sequence());
    pack = ByteBuffer.allocate(packBytes);
  }

  StreamMarkers markers() {
    return markers;
  }

  Inspector inspector() {
    return inspector;
  }

  /** Returns the sequence up to which the archive has the local log. */
  long archived() {
    return archived;
  }

  /**
   * Uploads the packs that the entries up to {@code committed} fill, or the first of them.
   *
   * @param due entries up to this sequence must not wait for a full pack
   */
  void upload(long committed, long due) throws DamagedFrameException {
    long budget = (long) PACKS_PER_ROUND * pack.capacity();
    while (cursor.nextSequence() <= committed) {
      if (budget <= 0) {
        return;
      }
      ByteBuffer frames = frames(cursor.next(Math.min(READ_BYTES, pack.capacity()), committed));
      budget -= frames.remaining();
      add(new FrameRun(packEnd, FrameRun.checkChain(packEnd, frames), frames));
    }
    if (archived < due) {
      if (tails.stream().filter(tail -> !isPacked(tail)).count() >= MAX_TAILS_PER_PACK) {
        putPack(collected());
      } else {
        tails.add(put(EraDirectory.TAIL, collected().from(archived + 1)));
      }
    }
  }

  /** Deletes some of the tails that packs have replaced. */
  void deleteTails() {
    for (int i = 0; i < DELETES_PER_ROUND && !tails.isEmpty() && isPacked(tails.getFirst()); i++) {
      directory.store().delete(tails.removeFirst().key());
    }
  }

  /** See {@link Inspector#confirm}. */
  void confirm(long before, long committed) throws DamagedFrameException {
    packBefore(before);
    inspector.confirm(before, archived, committed);
  }

  /** Writes the entries below a sequence, so that no later pack has them. */
  void packBefore(long before) throws DamagedFrameException {
    upload(before - 1, 0);
    if (packStart.sequence() < before && pack.position() > 0) {
      putPack(collected());
    }
  }

  void raiseFloor(long sequence) {
    if (sequence > inspector.first()) {
      inspector.checkOrigin();
      markers.refresh();
      directory.raiseFloor(sequence);
      inspector.onFloorRaised(sequence);
    }
  }

  private void add(FrameRun frames) throws DamagedFrameException {
    if (frames.size() > pack.remaining() && pack.position() > 0) {
      putPack(collected());
    }
    packEnd = frames.end();
    if (frames.size() > pack.capacity()) {
      putPack(frames);
    } else {
      pack.put(frames.bytes().slice());
    }
  }

  private FrameRun collected() {
    return new FrameRun(packStart, packEnd, pack.slice(0, pack.position()));
  }

  private boolean isPacked(ObjectName tail) {
    return tail.last() < packStart.sequence();
  }

  private void putPack(FrameRun frames) throws DamagedFrameException {
    inspector.onPackWritten(
        put(EraDirectory.PACK, frames),
        ObjectIndex.encode(frames, directory.version().getAsInt()),
        frames.bytes());
    packStart = frames.end();
    pack.clear();
  }

  private ObjectName put(String kind, FrameRun frames) throws DamagedFrameException {
    // nobody could restore an object that goes to an empty mount point
    inspector.checkOrigin();
    markers.beforeUpload(kind, frames);
    ObjectName name = directory.put(kind, frames);
    archived = Math.max(archived, name.last());
    return name;
  }

  private void checkHash(long sequence, Hash hash, long committed) {
    if (sequence <= committed) {
      Inspector.requireSame(log, sequence, hash, directory);
    }
  }

  static LogStart startOfFrame(SegmentedLog log, long sequence) throws DamagedFrameException {
    LogStart start = log.start();
    if (sequence == start.sequence()) {
      return start;
    }
    FrameHeader before =
        FrameCodec.header(frames(log.cursor(sequence - 1).next(1, Long.MAX_VALUE)));
    return before.lastSequence() < sequence
        ? FrameRun.after(before)
        : startOfFrame(log, before.firstSequence());
  }

  static ByteBuffer frames(LogRead read) {
    if (read instanceof LogRead.Frames frames) {
      return frames.bytes();
    }
    throw new ArchiveException("the local log has changed during an upload: " + read);
  }
}
