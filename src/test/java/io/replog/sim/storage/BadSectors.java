package io.replog.sim.storage;

import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes a sector unreadable in any file of one node but its old segments, and checks what the next
 * start does about it. If the start may refuse, the sector becomes readable again afterwards, so
 * that the run loses no disk.
 */
public final class BadSectors {
  /**
   * @param acknowledged the last entry that the store had fsynced when its process ended
   * @param isUnprovable whether the sector is in the state, or reaches beyond the mark
   */
  private record Fault(String path, UUID store, long acknowledged, boolean isUnprovable) {}

  private final SimNode node;

  /** What the next start must deal with. */
  private @Nullable Fault pending;

  /** The kept file that the running node must replace. */
  private @Nullable String kept;

  public BadSectors(SimNode node) {
    this.node = node;
  }

  public boolean isPending() {
    return pending != null;
  }

  public boolean isRepaired() {
    return pending == null && (kept == null || !node.disk().hasBadSector(kept));
  }

  /** Spoils a file without which the node goes on, such as an index. Returns its path. */
  String spoilDispensableFile(RandomGenerator random) {
    String path =
        anyOf(
            node.disk().paths().stream()
                .filter(
                    any -> !any.matches("state|mark|.*\\.(log|tmp|rebuilt)|kept/\\p{XDigit}{64}"))
                .filter(any -> !any.endsWith(".index") || random.nextInt(8) == 0)
                .toList(),
            random);
    spoil(path, random);
    return path;
  }

  /** Ends the process, and spoils a file that the node needs. Returns its path. */
  String spoilNeededFile(Runnable endProcess, RandomGenerator random) {
    SegmentedLog log = node.directory().log();
    UUID store = node.state().store();
    ServedCatalog catalog = node.node().kept().published();
    endProcess.run();
    SimDisk disk = node.disk();
    String path;
    boolean isUnprovable = false;
    int kind = random.nextInt(8);
    if (kind < 3 && catalog != null && !catalog.localFiles().isEmpty()) {
      path = KeptDirectory.path(anyOf(catalog.localFiles(), random).name());
      if (disk.exists(path)) {
        kept = path;
        spoil(path, random);
      }
    } else if (kind == 3) {
      path = LogFiles.STATE;
      isUnprovable = true;
      spoil(path, random);
    } else if (kind == 4 || segmentsFromMark().isEmpty()) {
      path = LogFiles.MARK;
      disk.spoilSector(path, olderSlot());
    } else {
      path = LogFiles.segment(anyOf(segmentsFromMark(), random));
      DamagedMark.Place marked = DamagedMark.find(node);
      int end = Math.min(spoil(path, random), disk.content(path).length);
      isUnprovable = marked == null || !path.equals(marked.path()) || end > marked.to();
      if (!isUnprovable && end > marked.from()) {
        disk.mendSectors(path); // this could cost the vote, which only DamagedMark may risk
      }
    }
    pending = new Fault(path, store, log.mark().durableSequence(), isUnprovable);
    return path;
  }

  /** Returns the end of the sector. */
  private int spoil(String path, RandomGenerator random) {
    int length = node.disk().content(path).length;
    return length == 0 ? 0 : node.disk().spoilSector(path, random.nextInt(length));
  }

  /** The loss of the newer slot may cost the store its id, like a flipped bit. */
  private int olderSlot() {
    ByteBuffer file = ByteBuffer.wrap(node.disk().content(LogFiles.MARK));
    int counter = 16;
    return file.getLong(counter) < file.getLong(MarkFile.SLOT_DISTANCE + counter)
        ? 0
        : MarkFile.SLOT_DISTANCE;
  }

  /** Returns the segment with the marked entry, and all later ones. No start skips them. */
  private List<Long> segmentsFromMark() {
    try {
      long marked = marked();
      List<Long> all = LogFiles.segments(node.disk());
      long from = all.stream().filter(first -> first <= marked).reduce(0L, Math::max);
      return all.stream().filter(first -> first >= from).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long marked() throws IOException {
    return MarkFile.read(node.disk()).orElseThrow().durableSequence();
  }

  /** Returns the files that a start which refuses must not change. */
  public Map<String, ByteBuffer> snapshot() {
    return node.disk().paths().stream()
        .filter(path -> pending != null && path.matches("state|mark|.*\\.log"))
        .collect(
            Collectors.toMap(path -> path, path -> ByteBuffer.wrap(node.disk().content(path))));
  }

  public void onOpened(DataDirectory opened) {
    Fault fault = pending;
    pending = null;
    if (fault == null) {
      return;
    }
    if (opened.state().store().equals(fault.store())
        && opened.log().lastSequence() < fault.acknowledged()) {
      throw new Violation("3", node.id() + " keeps its vote without entry " + fault.acknowledged());
    }
    if (!fault.path().equals(kept) && node.disk().hasBadSector(fault.path())) {
      throw new Violation("7", node.id() + " starts with a bad sector in " + fault.path());
    }
  }

  /** The start has said that no other node can help. */
  public void onRefused(DamagedFileException refusal, Map<String, ByteBuffer> before) {
    if (pending == null
        || !pending.isUnprovable()
        || !refusal.file().equals(node.disk().describe(pending.path()))) {
      throw new Violation("7", node.id() + " gives up a store that it could repair", refusal);
    }
    if (!snapshot().equals(before)) {
      throw new Violation("7", node.id() + " has changed files, and then refused them", refusal);
    }
    mend();
  }

  /** Makes the sector readable again: the other nodes may lack entries that are not committed. */
  public void mend() {
    node.disk().mendSectors(pending.path());
    pending = null;
  }

  private static <T> T anyOf(List<T> all, RandomGenerator random) {
    return all.get(random.nextInt(all.size()));
  }
}
