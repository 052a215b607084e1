package io.replog.storage.recovery;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.RepairSource;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentRebuild;
import io.replog.storage.log.SegmentScanner;
import io.replog.storage.log.UnsupportedFormatException;
import io.replog.storage.log.ValidFrameSearch;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damage in the middle of a log with frames from other replicas. {@code StartupRepair} runs
 * this repair before the node joins the cluster, and {@code replog verify} on request. Follows
 * Alagappan et al., <i>Protocol-Aware Recovery for Consensus-Based Storage</i>, FAST 2018.
 *
 * <p>A store must never return with fewer or different entries than it acknowledged. The repair
 * therefore proves that the result is identical to the original log. The hash of each entry covers
 * all entries before it. The repair follows this hash chain from its origin, through the remaining
 * and the fetched frames, up to the durable mark, and compares the hash there with the hash in the
 * mark. Only then does it replace the damaged files, one at a time. The state file has its own
 * checksum, so the store keeps its id, its promises and its vote. Without a readable mark, this
 * proof is impossible, and {@link DataDirectory#open} gives the store a new id.
 *
 * <p>The proof ends at the mark, but the node may have acknowledged later entries. If the damage
 * has reached the frame at the mark, and no frame of the node's own directly continues that frame,
 * the damage may have destroyed such entries too. The store then gets a new id, and so loses its
 * vote. The repair saves that id first, because the repaired files no longer show the loss.
 *
 * <p>The repair can be interrupted at any point and repeated.
 */
public final class LogRepair {
  private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

  private final Disk disk;
  private final Mark mark;
  private final boolean markKnown;
  private final SegmentRebuild rebuild;
  private final TreeSet<Long> files;
  private final Map<Long, Long> rebuilt = new LinkedHashMap<>();
  private final ScanProgress progress;
  private FrameChecker chainEnd;

  private LogRepair(
      Disk disk, LogOptions options, RepairSource source, @Nullable Mark mark, Hash origin)
      throws IOException {
    this.disk = disk;
    this.markKnown = mark != null;
    List<Long> all = LogFiles.segments(disk);
    this.mark = mark == null ? Mark.emptyAt(LogScan.start(disk, all)) : mark;
    this.rebuild = new SegmentRebuild(disk, source, options.segmentBytes(), this.mark);
    this.progress = new ScanProgress("repairing", this.mark.durableSequence());
    LogStart start = this.mark.start();
    this.files = new TreeSet<>(all.stream().filter(f -> f >= start.sequence()).toList());
    this.chainEnd =
        new FrameChecker(start.before(), start.before() == 0 ? origin : start.hashBefore());
  }

  /**
   * Result of a repair.
   *
   * @param files paths of the files that were replaced, created or deleted
   * @param frames number of frames that came from other replicas
   * @param hasLostVote whether the store has got a new id
   */
  public record Repaired(List<String> files, long frames, boolean hasLostVote) {}

  /**
   * Repairs the log of a directory that no node has open. {@link DataDirectory#open} then checks
   * the log again.
   *
   * @param ids generates a new store id
   * @throws DirectoryInUseException if a node has the directory open
   * @throws DamagedFileException if the state file is damaged: no other replica knows what the node
   *     promised. Also if the log is unreadable above the mark; the files are unchanged
   * @throws StorageException if the replicas do not have the missing frames, or the directory
   *     belongs to no cluster; the files are unchanged
   * @throws IOException if no replica can be reached, or on a disk error
   */
  public static Repaired repair(
      Disk disk, LogOptions options, RepairSource source, Supplier<UUID> ids) throws IOException {
    Closeable lock = disk.lock(LogFiles.LOCK, false);
    try {
      NodeState state = new StateFile(disk).read().orElse(null);
      if (state == null || state.clusterId() == null) {
        throw new StorageException(
            disk.describe(""), disk.describe("") + " belongs to no cluster", null);
      }
      Mark mark = MarkFile.read(disk).orElse(null);
      return new LogRepair(disk, options, source, mark, HashChain.origin(state.clusterId()))
          .run(state, ids);
    } finally {
      lock.close();
    }
  }

  /**
   * Returns the saved state of a directory, or null if it is missing or unreadable. A node may have
   * the directory open.
   */
  public static @Nullable NodeState state(Disk disk) {
    try {
      return new StateFile(disk).read().orElse(null);
    } catch (IOException | DamagedFileException | UnsupportedFormatException e) {
      LOG.warn("cannot read the state of {}: {}", disk.describe(""), e.getMessage());
      return null;
    }
  }

  private Repaired run(NodeState state, Supplier<UUID> ids) throws IOException {
    boolean done = false;
    try {
      followChain();
      if (mayHaveLostEntries()) {
        giveUpVote(state, ids.get());
      }
      done = true;
    } finally {
      if (!done) {
        for (long first : rebuilt.keySet()) {
          disk.delete(LogFiles.rebuiltSegment(first));
        }
      }
    }
    return new Repaired(install(), rebuild.fetchedFrames(), mayHaveLostEntries());
  }

  /** No frame above the mark is ever fetched, so a longer chain has one of the node's own there. */
  private boolean mayHaveLostEntries() {
    return rebuild.hasFetchedMarkedFrame() && chainEnd.sequence() == mark.durableSequence();
  }

  private void giveUpVote(NodeState state, UUID newStore) throws IOException {
    new StateFile(disk).write(state.asNewStore(newStore));
    LOG.warn(
        "this copy has lost entries: from={} to=unknown store={} newStore={} cause=the damage has"
            + " reached the end of the log, and no other node can tell what followed",
        mark.durableSequence() + 1,
        state.store(),
        newStore);
  }

  /** Follows the hash chain to its end and rebuilds the segments that do not continue it. */
  private void followChain() throws IOException {
    List<Long> passed = new ArrayList<>();
    while (true) {
      long next = chainEnd.sequence() + 1;
      long goal = goal(next);
      if (!files.contains(next) && next > goal) {
        break;
      }
      passed.add(next);
      FrameChecker after = checkSegment(next, goal);
      if (after == null) {
        after = rebuild.rebuild(next, chainEnd.hash(), goal);
        rebuilt.put(next, after.sequence());
      }
      chainEnd = after;
      if (chainEnd.sequence() < next) {
        break;
      }
    }
    files.removeAll(passed);
    files.removeIf(first -> first > chainEnd.sequence());
  }

  /** Returns the sequence that the segment must reach if it begins with {@code first}. */
  private long goal(long first) {
    Long following = files.higher(first);
    long durable = markKnown ? mark.durableSequence() : Long.MAX_VALUE;
    if (following != null) {
      return Math.min(following - 1, durable);
    }
    return markKnown ? durable : 0;
  }

  /**
   * Returns the position in the hash chain after a segment, or null if the segment is damaged.
   *
   * <p>A segment that ends cleanly before the next one begins is not damaged: the missing entries
   * get a segment of their own. An invalid end above the mark is a torn tail, not damage.
   */
  private @Nullable FrameChecker checkSegment(long first, long goal) throws IOException {
    if (!disk.exists(LogFiles.segment(first))) {
      return null;
    }
    FrameChecker checker = new FrameChecker(first - 1, chainEnd.hash());
    try (DiskFile file = disk.open(LogFiles.segment(first), Disk.Access.READ)) {
      SegmentHeader header = SegmentHeader.read(file, disk.describe(LogFiles.segment(first)));
      if (header.first() != first || !header.hashBefore().equals(chainEnd.hash())) {
        return null;
      }
      long size = file.size();
      progress.beforeSegment(first, size);
      SegmentScanner scanner =
          new SegmentScanner(file, SegmentHeader.BYTES, size, SegmentScanner.LARGE);
      while (scanner.next() == SegmentScanner.Step.FRAME) {
        Frame frame = FrameCodec.decode(scanner.bytes());
        checker.check(frame);
        if (checker.sequence() == mark.durableSequence()
            && !checker.hash().equals(mark.durableHash())) {
          throw new StorageException(
              disk.describe(LogFiles.MARK),
              "the log and the durable mark do not match: they have different hashes of entry "
                  + checker.sequence(),
              null);
        }
      }
      UnreadableException sector = scanner.unreadable();
      if (sector != null) {
        throw sector;
      }
      boolean clean =
          ValidFrameSearch.firstNonZero(file, scanner.position(), size) == size
              || (markKnown && checker.sequence() >= mark.durableSequence());
      boolean some = checker.sequence() >= first || first > goal;
      return clean && some ? checker : null;
    } catch (DamagedFrameException e) {
      return markKnown && checker.sequence() >= mark.durableSequence() ? checker : null;
    } catch (UnreadableException sector) {
      if (markKnown && checker.sequence() >= mark.durableSequence()) {
        throw DamagedFileException.aboveMark(sector);
      }
      return null;
    }
  }

  private List<String> install() throws IOException {
    List<String> changed = new ArrayList<>();
    for (long first : rebuilt.keySet()) {
      disk.rename(LogFiles.rebuiltSegment(first), LogFiles.segment(first));
      changed.add(disk.describe(LogFiles.segment(first)));
    }
    for (long first : files) {
      disk.delete(LogFiles.segment(first));
      changed.add(disk.describe(LogFiles.segment(first)));
    }
    disk.syncDirectory(LogFiles.LOG);
    return List.copyOf(changed);
  }
}
