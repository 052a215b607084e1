package io.replog.cli.recover;

import static java.util.Objects.requireNonNull;

import io.replog.archive.ArchiveException;
import io.replog.archive.ArchiveNote;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedEra;
import io.replog.archive.Gap;
import io.replog.archive.ObjectStore;
import io.replog.cli.recover.OtherNode.Verdict;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.config.NodeSettings;
import io.replog.core.Era;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentScanner;
import io.replog.storage.recovery.OfflineLog;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The archive, which {@code replog recover} compares with the chosen log like {@linkplain OtherNode
 * another node}. It has only committed entries, so the log must have each of them.
 *
 * @param finding continues a sentence that begins with "the archive"
 * @param epoch an epoch of the highest archived era; a restore would overlook a lower new era
 */
record ArchivedCopy(String finding, Verdict verdict, long epoch) {
  /** Returns null if neither the operator nor the directory knows of an archive. */
  static @Nullable ArchivedCopy compare(
      @Nullable URI url, Function<URI, ObjectStore> stores, Disk disk, OfflineLog chosen) {
    try {
      if (url == null) {
        return disk.exists(ArchiveNote.FILE)
            ? new ArchivedCopy(
                "of this cluster was not compared: it has no URL", Verdict.UNKNOWN, 0)
            : null;
      }
      if (url.equals(NodeSettings.Archive.NONE)) {
        return null;
      }
      ObjectStore store = stores.apply(url);
      UUID cluster = requireNonNull(chosen.state().clusterId());
      return ArchivedCluster.exists(store, cluster)
          ? compare(url, new ArchivedCluster(store, cluster), disk, chosen)
          : new ArchivedCopy(url + " has nothing of this cluster", Verdict.UNKNOWN, 0);
    } catch (ArchiveException e) {
      return new ArchivedCopy(url + " cannot be read: " + e.getMessage(), Verdict.UNKNOWN, 0);
    } catch (IOException e) {
      throw new CommandFailedException(
          StorageException.of(disk.describe(""), e).getMessage() + "; nothing was changed");
    }
  }

  private static ArchivedCopy compare(
      URI url, ArchivedCluster cluster, Disk disk, OfflineLog chosen) throws IOException {
    long epoch = cluster.highestEra() * Era.EPOCHS;
    long own = Era.of(Math.max(chosen.state().logEpoch(), chosen.lastEpoch()));
    List<ArchivedEra> current = cluster.current();
    for (ArchivedEra era : current.reversed()) {
      if (!era.isReadable()) {
        return new ArchivedCopy(
            url + " cannot be read: " + era.damage().getFirst(), Verdict.UNKNOWN, epoch);
      }
      // the log has trimmed only committed entries, but a higher era may have given them up
      boolean isContained =
          era.last() < chosen.mark().start().before()
              ? era.number() <= own || era.last() < era.ownFirst()
              : era.last() == 0 || Objects.equals(era.lastHash(), hashAt(era.last(), disk, chosen));
      if (!isContained) {
        return new ArchivedCopy(url + " " + surplus(era, chosen), Verdict.MAYBE_BETTER, epoch);
      }
    }
    return new ArchivedCopy(
        "%s ends with entry %d, and has nothing that this log lacks"
            .formatted(url, current.getLast().last()),
        Verdict.NOT_BETTER,
        epoch);
  }

  private static String surplus(ArchivedEra era, OfflineLog chosen) {
    List<Gap> gaps = era.gaps();
    return "has committed entries up to %d in era %d%s, and this log %s"
        .formatted(
            era.last(),
            era.number(),
            gaps.isEmpty() ? "" : " (with gaps; see 'replog archive list')",
            era.last() > chosen.lastSequence()
                ? "ends with entry " + chosen.lastSequence()
                : "differs from them");
  }

  /** Returns the hash of an entry of the log; null unless a frame ends with that entry. */
  private static @Nullable Hash hashAt(long sequence, Disk disk, OfflineLog log)
      throws IOException {
    if (sequence == log.mark().start().before()) {
      return log.mark().start().hashBefore();
    }
    List<Long> segments = LogFiles.segments(disk).stream().filter(at -> at <= sequence).toList();
    if (sequence > log.lastSequence() || segments.isEmpty()) {
      return null;
    }
    try (DiskFile file = disk.open(LogFiles.segment(segments.getLast()), Disk.Access.READ)) {
      var frames = new SegmentScanner(file, SegmentHeader.BYTES, file.size(), SegmentScanner.LARGE);
      while (frames.next() == SegmentScanner.Step.FRAME) {
        if (frames.header().lastSequence() == sequence) {
          return frames.header().lastHash();
        }
      }
      return null;
    }
  }
}
