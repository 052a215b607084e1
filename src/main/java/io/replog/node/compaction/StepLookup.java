package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;

import io.replog.archive.Archive;
import io.replog.core.stream.Links;
import io.replog.core.stream.Liveness;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.WholeLog;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.log.SegmentedLog;
import org.jspecify.annotations.Nullable;

/**
 * The {@link WholeLog} as {@link Liveness} needs it for one round. It reads the catalog in force,
 * because the node may still serve an earlier one. Only a hole in that catalog is dead, and an
 * entry that is given up, lost or yet to come may be live. Off the node's thread.
 */
final class StepLookup implements Links.Lookup<RuntimeException> {
  private final Situation now;
  private final Reach reach;
  private final EntryLookup entries;

  /**
   * @param archive null if the round judges only local entries, whose links lead to no earlier one
   */
  StepLookup(SegmentedLog log, StepFiles kept, Situation now, @Nullable Archive archive) {
    this.now = now;
    this.reach = archive == null ? Reach.LONG_OLD : Reach.LONG_ARCHIVE;
    this.entries = kept.lookup(log, archive, reach, now.catalog());
  }

  @Override
  public byte @Nullable [] payloadAt(long sequence) {
    Catalog.File file = now.catalog().fileOf(sequence);
    if (file != null && !mayRead(file)) {
      return Liveness.UNREADABLE;
    }
    return switch (entries.find(sequence)) {
      case Result.Found<byte[]>(byte[] payload) -> payload;
      case Result.Hole<byte[]> _ -> null;
      case Result.GivenUp<byte[]> _ -> Liveness.UNREADABLE;
      case Result.Unavailable<byte[]>(RuntimeException cause) -> throw cause;
      case Result.NeedsSlowerThread<byte[]> _ -> {
        String path = KeptDirectory.path(requireNonNull(file).name());
        throw new StorageException(path, path + " needs repair", null);
      }
    };
  }

  private boolean mayRead(Catalog.File file) {
    return now.mayRead(file) && (reach.mayUseArchive() || file.last() >= now.catalog().localFrom());
  }
}
