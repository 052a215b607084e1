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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies committed frames from the local log to the store. It collects the next pack in memory, and
 * meanwhile uploads the newest frames as tails. Two uploaders of one era need no fencing: their
 * objects may overlap, but cannot disagree.
 *
 * <p>On the upload thread only. After an exception, a new uploader takes this one's place.
 */
final class Uploader {
  private static final Logger LOG = LoggerFactory.getLogger(Uploader.class);
  private static final int READ_BYTES = 256 << 10;
  private static final int PACKS_PER_ROUND = 16;
  private static final int DELETES_PER_ROUND = 20;
  private static final int MAX_TAILS_PER_PACK = 360;

  private final EraDirectory directory;
  private final SegmentedLog log;
  private final ByteBuffer pack;
  private final LogCursor cursor;
  private final Deque<ObjectName> tails = new ArrayDeque<>();
  private LogStart packStart;
  private LogStart packEnd;
  private long first;
  private long archived;

  /** Finds where the archive ends, and checks that the local log continues it. */
  Uploader(EraDirectory directory, SegmentedLog log, int packBytes, long committed, long nowMillis)
      throws DamagedFrameException {
    this.directory = directory;
    this.log = log;
    // a new origin in place of a lost one would give up the entries before the local log
    if (directory.isUnused()) {
      Origin origin = new OriginSearch(log, committed, nowMillis).originOf(directory);
      boolean isNew = directory.create(origin);
      if (isNew && directory.create(origin)) {
        LOG.warn("the archive's store ignores If-None-Match, so it lets objects be overwritten");
      }
    }
    Origin origin = directory.origin();
    checkHash(origin.ownFirst() - 1, origin.hashBefore(), committed);
    first = Math.max(origin.first(), directory.floor());
    long needed = Math.max(first, origin.ownFirst());
    long from = Math.max(needed, log.firstSequence());
    List<ObjectName> oldTails = directory.objects(EraDirectory.TAIL, from - 1).toList();
    List<ObjectName> packs = directory.objects(EraDirectory.PACK, from - 1).toList();
    List<ObjectName> all = Stream.concat(oldTails.stream(), packs.stream()).toList();
    all.stream()
        .filter(name -> name.last() <= committed)
        .max(Comparator.comparingLong(ObjectName::last))
        .ifPresent(name -> checkHash(name.last(), name.lastHash(), committed));
    if (from > needed && all.stream().noneMatch(name -> name.has(from - 1))) {
      LOG.warn("the archive has a gap that the local log cannot fill before={}", from);
    }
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

  long first() {
    return first;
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

  void raiseFloor(long sequence) {
    if (sequence > first) {
      directory.raiseFloor(sequence);
      first = sequence;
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
    var _ = put(EraDirectory.PACK, frames);
    packStart = frames.end();
    pack.clear();
  }

  private ObjectName put(String kind, FrameRun frames) throws DamagedFrameException {
    ObjectName name =
        new ObjectName(
            directory.key(kind),
            frames.start().sequence(),
            frames.end().before(),
            frames.end().hashBefore());
    // fails if the archive has vanished: nobody could restore the new object
    var _ = directory.origin();
    // if the name exists, an earlier attempt or another master has stored the same bytes
    var _ = directory.store().create(name.key(), ObjectIndex.encode(frames), frames.bytes());
    archived = Math.max(archived, name.last());
    return name;
  }

  private void checkHash(long sequence, Hash hash, long committed) {
    if (sequence <= committed && !log.hashAt(sequence).orElse(hash).equals(hash)) {
      throw new ArchiveException(
          "entry %d in %s differs from the local log; give this cluster another replog.archive.url"
              .formatted(sequence, directory.key("")));
    }
  }

  private static LogStart startOfFrame(SegmentedLog log, long sequence)
      throws DamagedFrameException {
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

  private static ByteBuffer frames(LogRead read) {
    if (read instanceof LogRead.Frames frames) {
      return frames.bytes();
    }
    throw new ArchiveException("the local log has changed during an upload: " + read);
  }
}
