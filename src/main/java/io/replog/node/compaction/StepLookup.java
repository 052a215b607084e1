package io.replog.node.compaction;

import io.replog.archive.Archive;
import io.replog.archive.EntriesLostException;
import io.replog.core.Entry;
import io.replog.core.stream.Links;
import io.replog.core.stream.Liveness;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.KeptLookup;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import org.jspecify.annotations.Nullable;

/** The committed entries as {@link Liveness} needs them for one round. Off the node's thread. */
final class StepLookup implements Links.Lookup<RuntimeException> {
  private final SegmentedLog log;
  private final KeptLookup files;
  private final Situation now;
  private final @Nullable Archive archive;

  /**
   * @param archive null if the round judges only local entries, whose links lead to no earlier one
   */
  StepLookup(SegmentedLog log, KeptLog kept, Situation now, @Nullable Archive archive) {
    this.log = log;
    this.files = kept.lookup(archive != null);
    this.now = now;
    this.archive = archive;
  }

  @Override
  public byte @Nullable [] payloadAt(long sequence) {
    if (sequence >= now.boundary()) {
      return log.entryAt(sequence).map(Entry::payload).orElse(Liveness.UNREADABLE);
    }
    if (sequence < now.catalog().start()) {
      return fromPacks(sequence);
    }
    Catalog.File file = now.catalog().fileOf(sequence);
    if (file == null) {
      return null;
    }
    if (now.lost().contains(file.name())
        || (archive == null && file.last() < now.catalog().localFrom())) {
      return Liveness.UNREADABLE;
    }
    try {
      return files.payloadAt(sequence);
    } catch (KeptLog.NeedsArchive e) {
      throw new StorageException(
          KeptDirectory.path(file.name()), KeptDirectory.path(file.name()) + " needs repair", e);
    }
  }

  private byte[] fromPacks(long sequence) {
    try {
      if (archive != null
          && archive.read(sequence, null, Long.MAX_VALUE) instanceof LogRead.Frames read) {
        for (FrameWalk frames = FrameWalk.of(read.bytes()); frames.next(); ) {
          if (frames.header().lastSequence() >= sequence) {
            return frames.streamEntries().stream()
                .filter(entry -> entry.sequence() == sequence)
                .map(Entry::payload)
                .findFirst()
                .orElse(Liveness.UNREADABLE);
          }
        }
      }
      return Liveness.UNREADABLE;
    } catch (EntriesLostException acceptedGap) {
      return Liveness.UNREADABLE;
    }
  }
}
