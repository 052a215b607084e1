package io.replog.storage.recovery;

import static java.util.Objects.requireNonNull;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.NodeState;
import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SealedSegmentCache;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentScanner;
import io.replog.storage.log.SparseIndex;
import io.replog.storage.log.UnsupportedFormatException;
import io.replog.storage.log.ValidFrameSearch;
import io.replog.storage.recovery.VerifyReport.Damage;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a data directory that no node uses, for {@code replog verify DIR}: framing, CRCs, hash
 * chain, gaps, headers, index files, durable mark, state file, kept files and rollback files.
 * Changes nothing. Continues after the first damage to find the rest. An invalid end above the
 * durable mark ({@link Mark}) is a torn tail, not damage. Neither is a stale index or one invalid
 * slot of the mark: a crash leaves these too, and the node needs nobody to mend them.
 */
public final class LogVerifier {
  /** Maximum number of damages, and of notes, in the report. */
  private static final int MAX_LISTED = 1000;

  private final Disk disk;
  private final List<Damage> damages = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private Mark mark = Mark.EMPTY;
  private boolean markKnown;
  private FrameChecker checker = new FrameChecker(0, Mark.NO_HASH);

  /** True while the log is intact from its beginning. */
  private boolean intact = true;

  /** True if the hash before the next frame is known. */
  private boolean hashKnown = true;

  private long intactUpTo;
  private @Nullable Hash intactHash;
  private long frames;
  private long entries;
  private long bytes;

  private LogVerifier(Disk disk) {
    this.disk = disk;
  }

  /**
   * Verifies a directory.
   *
   * @throws DirectoryInUseException if a node uses the directory
   * @throws UnsupportedFormatException if a later release wrote it
   * @throws StorageException if the directory cannot be read
   */
  public static VerifyReport verify(Disk disk) {
    try {
      Closeable lock = disk.exists("") ? disk.lock(LogFiles.LOCK, true) : () -> {};
      try {
        return new LogVerifier(disk).run();
      } finally {
        lock.close();
      }
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
  }

  private VerifyReport run() throws IOException {
    NodeState state = readState();
    checkMarkFile(state != null);
    Hash origin =
        state == null || state.clusterId() == null ? null : HashChain.origin(state.clusterId());
    List<Long> files = segmentFiles();
    Hash before = mark.firstSequence() == 1 ? origin : mark.start().hashBefore();
    intactUpTo = mark.start().before();
    intactHash = before;
    if (!files.isEmpty() && origin == null) {
      addDamage(LogFiles.STATE, 0, "the log has files, but the state has no cluster id");
    }
    checker = new FrameChecker(intactUpTo, before == null ? Mark.NO_HASH : before);
    hashKnown = before != null;
    for (int i = 0; i < files.size(); i++) {
      checkSegment(files.get(i), i == files.size() - 1);
    }
    if (markKnown && intact && checker.sequence() < mark.durableSequence()) {
      addDamage(
          LogFiles.MARK,
          0,
          "entry %d was fsynced, but the log ends with entry %d"
              .formatted(mark.durableSequence(), checker.sequence()));
    }
    checkRollbackFiles();
    if (state != null && state.usesKeptFiles()) {
      checkKeptFiles(OfflineKeptFiles.read(disk, state));
    }
    return new VerifyReport(
        intactUpTo,
        intactHash,
        mark.durableSequence(),
        files.size(),
        frames,
        entries,
        bytes,
        List.copyOf(damages),
        List.copyOf(notes));
  }

  /**
   * Returns the first sequences of the segment files. Skips files before the start of the log: they
   * are left over from an interrupted trim.
   */
  private List<Long> segmentFiles() throws IOException {
    List<Long> all = LogFiles.segments(disk);
    long first = mark.firstSequence();
    for (long trimmed : all) {
      if (trimmed < first) {
        addNote(
            "%s is trimmed; the next start deletes it"
                .formatted(disk.describe(LogFiles.segment(trimmed))));
      }
    }
    return all.stream().filter(f -> f >= first).toList();
  }

  private @Nullable NodeState readState() throws IOException {
    try {
      Optional<NodeState> state = new StateFile(disk).read();
      if (state.isEmpty()) {
        addDamage(LogFiles.STATE, 0, "the state file is missing");
      }
      return state.orElse(null);
    } catch (DamagedFileException e) {
      addDamage(LogFiles.STATE, 0, String.valueOf(e.getMessage()));
      return null;
    }
  }

  private void checkMarkFile(boolean expected) throws IOException {
    if (!disk.exists(LogFiles.MARK)) {
      if (expected) {
        addDamage(LogFiles.MARK, 0, "the durable mark is missing");
      }
      return;
    }
    String name = disk.describe(LogFiles.MARK);
    Optional<Mark> read = Optional.empty();
    try {
      read = MarkFile.read(disk);
    } catch (DamagedFileException e) {
      addDamage(LogFiles.MARK, 0, String.valueOf(e.getMessage()));
    }
    markKnown = read.isPresent();
    try (DiskFile file = disk.open(LogFiles.MARK, Disk.Access.READ)) {
      for (int slot = 0; slot < 2; slot++) {
        long offset = (long) slot * MarkFile.SLOT_DISTANCE;
        boolean isValid = MarkFile.isValid(file, slot, name);
        if (!markKnown || (!isValid && file.size() < MarkFile.FILE_BYTES)) { // no crash cuts it
          addDamage(LogFiles.MARK, offset, "the slot is damaged");
        } else if (!isValid) {
          addNote("%s: byte %d: torn slot; the node uses the other one".formatted(name, offset));
        }
      }
      long stray = ValidFrameSearch.firstNonZero(file, MarkFile.SLOT_BYTES, MarkFile.SLOT_DISTANCE);
      if (stray < MarkFile.SLOT_DISTANCE) {
        addDamage(LogFiles.MARK, stray, "unexpected bytes between the slots; they are harmless");
      }
      if (file.size() > MarkFile.FILE_BYTES) {
        addDamage(LogFiles.MARK, MarkFile.FILE_BYTES, "the file is too long; this is harmless");
      }
    } catch (UnreadableException sector) {
      if (markKnown) {
        addNote(sector.getMessage() + "; the node uses the readable slot");
      }
    }
    mark =
        read.isPresent() ? read.get() : Mark.emptyAt(LogScan.start(disk, LogFiles.segments(disk)));
  }

  private void checkRollbackFiles() throws IOException {
    for (String name : disk.list("")) {
      if (RollbackFileVerifier.isRollbackFile(name)) {
        RollbackFileVerifier.Problem problem = RollbackFileVerifier.check(disk, name);
        if (problem != null) {
          addDamage(name, problem.offset(), problem.what());
        }
      }
    }
  }

  private void checkKeptFiles(OfflineKeptFiles kept) {
    if (kept.damageOfCurrent() != null) {
      addDamage(KeptDirectory.NAME, 0, kept.damageOfCurrent());
    }
    Hash name = kept.catalogName();
    if (name == null) {
      return;
    }
    try {
      Catalog catalog = kept.directory().readCatalog(name);
      Map<Catalog.File, String> bad = kept.badFiles(catalog);
      bad.values().forEach(why -> addDamage(KeptDirectory.NAME, 0, why));
      long boundary = catalog.boundary().sequence();
      if (boundary < mark.firstSequence()) {
        addDamage(
            KeptDirectory.NAME,
            0,
            "the kept files end before entry %d, but the log begins with entry %d"
                .formatted(boundary, mark.firstSequence()));
      }
      addNote(
          "%d kept files before entry %d, %d of them missing or damaged"
              .formatted(catalog.localFiles().size(), boundary, bad.size()));
      requireNonNull(kept.newest())
          .lost()
          .forEach(lost -> addNote(KeptDirectory.path(lost) + " has been given up"));
    } catch (KeptFileException e) {
      addDamage(KeptDirectory.NAME, 0, "the catalog " + e.getMessage());
      if (kept.directory().readSpare(name) != null) {
        addNote("the next start repairs the catalog from its second copy");
      }
    }
  }

  private void checkSegment(long first, boolean last) throws IOException {
    String path = LogFiles.segment(first);
    if (first != checker.sequence() + 1) {
      addProblem(
          path,
          0,
          "found entry %d where entry %d belongs".formatted(first, checker.sequence() + 1));
      restartAfter(first - 1, Mark.NO_HASH, false);
    }
    try (DiskFile file = disk.open(path, Disk.Access.READ)) {
      bytes += file.size();
      SegmentHeader header = checkHeader(path, file, first);
      SparseIndex index = new SparseIndex(first);
      long end = checkFrames(path, file, index);
      if (end > SegmentHeader.BYTES && header != null && !last) {
        checkIndex(
            new SealedSegment(
                first, checker.sequence(), (int) end, header.hashBefore(), checker.hash()),
            index);
      }
    }
  }

  private @Nullable SegmentHeader checkHeader(String path, DiskFile file, long first)
      throws IOException {
    SegmentHeader header;
    try {
      header = SegmentHeader.read(file, disk.describe(path));
    } catch (DamagedFrameException e) {
      addProblem(path, 0, String.valueOf(e.getMessage()));
      return null;
    } catch (UnreadableException sector) {
      addUnreadable(path, 0, sector);
      return null;
    }
    if (header.first() != first) {
      addProblem(
          path, 0, "according to its header, the segment begins with entry " + header.first());
    } else if (hashKnown && !header.hashBefore().equals(checker.hash())) {
      addProblem(
          path, 0, "the hash in the segment header differs from the hash of the previous entry");
    } else if (!hashKnown) {
      restartAfter(first - 1, header.hashBefore(), true);
    }
    return header;
  }

  /**
   * Verifies the frames of a segment. Returns the position after the last frame, or 0 if any frame
   * is invalid.
   */
  private long checkFrames(String path, DiskFile file, SparseIndex index) throws IOException {
    long size = file.size();
    long from = SegmentHeader.BYTES;
    boolean valid = true;
    if (size <= from) {
      return 0;
    }
    while (true) {
      SegmentScanner scanner = new SegmentScanner(file, from, size, SegmentScanner.LARGE);
      SegmentScanner.Step step;
      while ((step = scanner.next()) == SegmentScanner.Step.FRAME) {
        index.add(scanner.header().firstSequence(), (int) scanner.position());
        valid &= checkFrame(path, scanner);
      }
      long position = scanner.position();
      UnreadableException sector = scanner.unreadable();
      try {
        if (step == SegmentScanner.Step.END
            && ValidFrameSearch.firstNonZero(file, position, size) == size) {
          return valid ? position : 0;
        }
      } catch (UnreadableException behindFrames) {
        sector = behindFrames;
      }
      valid = false;
      Optional<ValidFrameSearch.Found> next = new ValidFrameSearch(file, 1, 0).from(position + 1);
      String what =
          step == SegmentScanner.Step.END
              ? "invalid bytes after the last frame"
              : scanner.problem();
      long upTo = next.map(ValidFrameSearch.Found::position).orElse(size);
      if (sector == null) {
        addProblem(path, position, what + "; no valid frame before byte " + upTo);
      } else {
        addUnreadable(path, position, sector);
      }
      hashKnown = false;
      if (next.isEmpty()) {
        return 0;
      }
      from = upTo;
    }
  }

  private boolean checkFrame(String path, SegmentScanner scanner) {
    frames++;
    Frame frame;
    try {
      frame = FrameCodec.decode(scanner.bytes());
    } catch (DamagedFrameException e) {
      addProblem(path, scanner.position(), String.valueOf(e.getMessage()));
      return false;
    }
    entries += frame.entries().size();
    boolean follows = true;
    long expected = checker.sequence() + 1;
    if (!hashKnown && frame.first().sequence() >= expected) {
      restartAfter(frame.last().sequence(), frame.last().hash(), true);
      return true;
    }
    try {
      checker.check(frame);
    } catch (DamagedFrameException e) {
      addProblem(path, scanner.position(), String.valueOf(e.getMessage()));
      restartAfter(frame.last().sequence(), frame.last().hash(), true);
      follows = false;
    }
    if (intact) {
      intactUpTo = checker.sequence();
      intactHash = checker.hash();
    }
    checkMark(frame.last().sequence(), frame.last().hash());
    return follows;
  }

  private void checkMark(long sequence, Hash hash) {
    if (markKnown && sequence == mark.durableSequence() && !hash.equals(mark.durableHash())) {
      addDamage(LogFiles.MARK, 0, "the log has another hash for durable entry " + sequence);
    }
    if (markKnown && sequence == mark.committedSequence() && !hash.equals(mark.committedHash())) {
      addDamage(LogFiles.MARK, 0, "the log has another hash for committed entry " + sequence);
    }
  }

  private void restartAfter(long sequence, Hash hash, boolean knowsHash) {
    checker = new FrameChecker(sequence, hash);
    hashKnown = knowsHash;
  }

  private void checkIndex(SealedSegment segment, SparseIndex expected) throws IOException {
    if (disk.exists(LogFiles.index(segment.first()))
        && !expected.equals(SealedSegmentCache.readIndexFile(disk, segment))) {
      addNote(
          "%s does not match its segment; the node will rebuild this index"
              .formatted(disk.describe(LogFiles.index(segment.first()))));
    }
  }

  /**
   * Reports an error at the next sequence: as a note (torn tail) if the sequence is above the mark,
   * otherwise as damage.
   */
  private void addProblem(String path, long offset, String what) {
    long sequence = checker.sequence() + 1;
    if (markKnown && sequence > mark.durableSequence()) {
      addNote(
          "%s: byte %d: torn tail after entry %d"
              .formatted(disk.describe(path), offset, sequence - 1));
    } else {
      addDamage(path, offset, what);
    }
    intact = false;
  }

  /** A bad sector is damage also above the mark, where no repair can prove its entries. */
  private void addUnreadable(String path, long offset, UnreadableException sector) {
    boolean isAboveMark = markKnown && checker.sequence() >= mark.durableSequence();
    addDamage(
        path,
        offset,
        isAboveMark
            ? String.valueOf(DamagedFileException.aboveMark(sector).getMessage())
            : sector.problem());
    intact = false;
  }

  private void addDamage(String path, long offset, String what) {
    if (damages.size() < MAX_LISTED) {
      damages.add(new Damage(disk.describe(path), offset, what));
    }
  }

  private void addNote(String what) {
    if (notes.size() < MAX_LISTED) {
      notes.add(what);
    }
  }
}
