package io.replog.archive;

import static java.util.Objects.requireNonNull;

import io.replog.archive.ErasableObjects.Deletion;
import io.replog.core.DamagedFrameException;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.storage.kept.Catalog;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes what one erasure removes from the archive. Each round gets a list from {@link
 * ErasableObjects}, checks that the archive can spare these objects, and deletes them. The rounds
 * are short, so that the {@link UploadSession} uploads in between.
 *
 * <p>On the upload thread only, unless a method says otherwise.
 */
final class ArchiveEraser {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveEraser.class);
  private static final int CHECKS_PER_ROUND = 8;
  private static final int DELETIONS_PER_ROUND = 200;

  private final EraDirectory own;
  private final KeptUploader kept;
  private final Erasure erasure;
  private final int packBytes;
  private final Set<Catalog.File> intact = new HashSet<>();
  private long deleted;
  private volatile long trimmedBefore;
  private volatile boolean isDone;
  private volatile @Nullable String activity;

  ArchiveEraser(EraDirectory own, KeptUploader kept, Erasure erasure, int packBytes) {
    this.own = own;
    this.kept = kept;
    this.erasure = erasure;
    this.packBytes = packBytes;
  }

  /** Returns the sequence that names the erasure. From any thread. */
  long seal() {
    return erasure.compacted();
  }

  /** Takes an operator's consent to give up the messages before a sequence. From any thread. */
  void allowLossBefore(long trimmed) {
    trimmedBefore = trimmed;
  }

  /** Returns whether the last list was empty. From any thread. */
  boolean isDone() {
    return isDone;
  }

  /** Returns what the last round has done, or what it waits for. From any thread. */
  @Nullable String activity() {
    return activity;
  }

  /** Asks for another round, although the last list was empty. */
  void lookAgain() {
    isDone = false;
  }

  /**
   * Uploads what replaces the erased objects: the newest keep with its marker and its files, and
   * the entries up to it. Returns that keep, or null while the store lacks any of this.
   */
  @Nullable CatalogEntry storeNewestKeep(Uploader uploader) throws DamagedFrameException {
    CatalogEntry keep = kept.storedKeep(uploader.inspector());
    if (keep != null) {
      uploader.upload(keep.sequence(), keep.sequence());
      uploader.packBefore(seal());
    }
    if (keep == null
        || keep.erasure().compacted() < seal()
        || uploader.archived() < keep.sequence()
        || !uploader.inspector().gaps().isEmpty()) {
      activity = "the archive does not have the newest catalog with all its files yet";
      return null;
    }
    return keep;
  }

  /**
   * Does the next part. Returns false if the store has failed, or needs an operator.
   *
   * @param keep the result of {@link #storeNewestKeep}
   */
  boolean tryRound(CatalogEntry keep, Uploader uploader) throws DamagedFrameException {
    try {
      activity = round(keep, uploader);
      isDone = activity == null;
      return true;
    } catch (ArchiveException e) {
      String why = String.valueOf(e.getMessage());
      if (!why.equals(activity)) {
        LOG.warn("cannot erase in the archive why={}", why);
      }
      activity = why;
      return false;
    }
  }

  /** Returns what it has done, or null if nothing is left to delete. */
  private @Nullable String round(CatalogEntry keep, Uploader uploader)
      throws DamagedFrameException {
    long trimmed = trimmedBefore;
    List<EraDirectory> eras = EraDirectory.all(own.store(), own.cluster());
    ErasureChecks.requireNoRival(own, eras);
    ErasableObjects erasable = new ErasableObjects(own, eras, erasure);
    List<Deletion> deletions = erasable.list(keep, kept.namedFiles(), DELETIONS_PER_ROUND);

    if (deletions.isEmpty() && uploader.inspector().first() >= seal()) {
      eras.forEach(EraDirectory::settle);
      ErasureChecks.requireNoDamagedObject(eras, erasable);
      uploader.inspector().checkOrigin(); // an empty mount point lists nothing either
      return null;
    }

    Catalog catalog = new KeptObjects(() -> own).readCatalog(requireNonNull(keep.catalog()));
    ErasureChecks.requireAllMessagesKept(own, catalog, trimmed);
    long unchecked = checkReplacements(keep, catalog);
    if (unchecked > 0) {
      return "the master still checks " + unchecked + " kept files in the archive";
    }

    uploader.raiseFloor(seal());
    for (Deletion deletion : deletions) {
      ObjectName pastSeal = deletion.pastSeal();
      if (pastSeal != null) {
        storeEntriesFromSeal(pastSeal);
      }
      own.store().delete(deletion.key());
      deleted++;
    }
    kept.listAgain();
    return "the master has deleted " + deleted + " objects of the archive so far";
  }

  /** Checks some of the files that become the only copy, and returns how many are left. */
  private long checkReplacements(CatalogEntry keep, Catalog catalog) {
    List<Catalog.File> open =
        catalog.files().stream()
            .filter(
                file ->
                    file.builtAt() < erasure.compactedAt()
                        && !intact.contains(file)
                        && !keep.lost().contains(file.name()))
            .toList();
    for (Catalog.File file : open.subList(0, Math.min(open.size(), CHECKS_PER_ROUND))) {
      if (!kept.isIntact(file)) {
        throw new ArchiveException("the archive lacks an intact " + KeptObjects.nameOf(file));
      }
      intact.add(file);
    }
    return Math.max(0, open.size() - CHECKS_PER_ROUND);
  }

  private void storeEntriesFromSeal(ObjectName name) throws DamagedFrameException {
    Optional<StoredObject> found = StoredObject.fetch(own.store(), name, packBytes);
    if (found.isEmpty()) {
      return;
    }
    if (!found.get().isWhole()) {
      own.keepDamaged(found.get().name(), found.get().bytes());
    }
    for (FrameRun run : found.get().intact()) {
      if (run.end().sequence() > seal()) {
        var _ = own.put(EraDirectory.PACK, run.from(seal()));
      }
    }
  }
}
