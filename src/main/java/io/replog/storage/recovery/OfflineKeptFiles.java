package io.replog.storage.recovery;

import static java.util.Objects.requireNonNull;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.NodeState;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentScanner;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The kept files of a data directory that no node uses, for {@code replog verify DIR} and {@code
 * replog recover}. Changes nothing.
 *
 * @param newest the newest offer or keep, from {@code kept/current} or from the log; null if there
 *     is none
 * @param damageOfCurrent null unless {@code kept/current} is damaged
 */
public record OfflineKeptFiles(
    KeptDirectory directory, @Nullable CatalogEntry newest, @Nullable String damageOfCurrent) {

  /** Reads the whole log if the directory has the format for kept files. */
  public static OfflineKeptFiles read(Disk disk, NodeState state) throws IOException {
    KeptDirectory directory = new KeptDirectory(disk);
    CatalogEntry newest = null;
    String damage = null;
    try {
      newest = directory.readCurrent();
    } catch (KeptFileException e) {
      damage = e.getMessage();
    }
    for (long segment : state.usesKeptFiles() ? LogFiles.segments(disk) : List.<Long>of()) {
      CatalogEntry last = lastIn(disk, segment, state.clusterId());
      newest = last != null && last.isNewerThan(newest) ? last : newest;
    }
    return new OfflineKeptFiles(directory, newest, damage);
  }

  /** Returns the name of the catalog in force, or null. */
  public @Nullable Hash catalogName() {
    return newest == null ? null : newest.catalog();
  }

  /** Reads the files that the directory must have, and describes each missing or damaged one. */
  public Map<Catalog.File, String> badFiles(Catalog catalog) {
    Map<Catalog.File, String> bad = new LinkedHashMap<>();
    for (Catalog.File file : catalog.localFiles()) {
      try {
        if (!requireNonNull(newest).lost().contains(file.name())) {
          new KeptFile(
                  file.name(),
                  directory.has(file.name()) ? directory.size(file.name()) : file.bytes(),
                  directory.source(file.name()))
              .verify();
        }
      } catch (KeptFileException e) {
        bad.put(file, String.valueOf(e.getMessage()));
      }
    }
    return bad;
  }

  /** Stops at a torn or damaged frame, which the checks of the log report. */
  private static @Nullable CatalogEntry lastIn(Disk disk, long segment, @Nullable UUID cluster)
      throws IOException {
    CatalogEntry last = null;
    try (DiskFile file = disk.open(LogFiles.segment(segment), Disk.Access.READ)) {
      var frames =
          new SegmentScanner(
              file,
              SegmentHeader.BYTES,
              Math.max(SegmentHeader.BYTES, file.size()),
              SegmentScanner.LARGE);
      while (frames.next() == SegmentScanner.Step.FRAME) {
        for (Frame frame : FrameCodec.decodeWithEmptyKey(frames.bytes())) {
          CatalogEntry entry = CatalogEntry.of(frame, cluster);
          last = entry == null ? last : entry;
        }
      }
    } catch (DamagedFrameException reportedElsewhere) {
      return last;
    }
    return last;
  }
}
