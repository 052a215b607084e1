package io.replog.node.compaction;

import io.replog.archive.Archive;
import io.replog.archive.EntriesLostException;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.stream.Liveness;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamName;
import io.replog.node.kept.BackgroundJob;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The steps of an erasure after the boundary has reached its seal. They judge every entry of every
 * kept file, also of those that only the archive has, and then extend the catalog over the packs
 * before its start. A new master reads the files again, once it has them all.
 *
 * <p>On the node's thread only, except for the task of a round.
 */
final class ErasureSteps {
  private static final long BYTES_PER_ROUND = 64 << 20;
  private static final Duration RETRY = Duration.ofSeconds(5);

  /**
   * @param next the catalog to offer, or null
   */
  private record Result(
      long cleanBefore, Catalog.@Nullable File built, @Nullable Hash next, boolean isLast) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private final Refusals refusals;

  /** Earlier entries are clean: their files have been read, or were made of files that had been. */
  private long cleanBefore;

  /** The file that this erasure has built last, which is clean if its offer wins. */
  private Catalog.@Nullable File built;

  private int filesLeft;

  private long seal;
  private boolean isDone;
  private long retryNanos;
  private @Nullable String failure;

  ErasureSteps(MasterContext context, Refusals refusals) {
    this.refusals = refusals;
    this.context = context;
    this.localLog = context.localLog();
    this.retryNanos = context.loop().nanoTime();
  }

  boolean isDone(long ofSeal) {
    return seal == ofSeal && isDone;
  }

  /** Returns whether a round is due for the seal to work on, which may be 0. */
  boolean isDue(long toReach, Catalog catalog) {
    if (seal != toReach) {
      seal = toReach;
      isDone = false;
      failure = null;
      cleanBefore = 0;
      built = null;
    }
    return seal > 0
        && !isDone
        && catalog.boundary().sequence() >= seal
        && context.loop().nanoTime() - retryNanos >= 0;
  }

  /**
   * Runs one round.
   *
   * @param isFirst whether no catalog is in force yet
   */
  void run(BackgroundJob job, Situation now, boolean isFirst, Consumer<Hash> onBuilt) {
    if (built != null && built.equals(now.catalog().fileOf(built.first()))) {
      cleanBefore = Math.max(cleanBefore, built.end().sequence());
    }
    List<Catalog.File> files =
        now.catalog().filesFrom(cleanBefore).stream()
            .filter(
                file ->
                    Math.max(file.first(), cleanBefore) < seal
                        && file.streamBytes() > 0
                        && !now.lost().contains(file.name()))
            .toList();
    filesLeft = files.size();
    cleanBefore = files.isEmpty() ? seal : cleanBefore;
    job.run(
        () ->
            isFirst
                ? new Result(
                    0, null, context.history().kept().directory().save(now.catalog()), false)
                : round(now, files),
        result -> {
          failure = null;
          cleanBefore = Math.max(cleanBefore, result.cleanBefore());
          built = result.built();
          isDone = result.isLast();
          Optional.ofNullable(result.next()).ifPresent(onBuilt);
        },
        why -> {
          failure = why;
          retryNanos = context.loop().nanoTime() + RETRY.toNanos();
        });
  }

  String describe(long toReach) {
    ServedCatalog catalog = context.history().kept().published();
    long boundary =
        catalog == null ? localLog.log().firstSequence() : catalog.boundary().sequence();
    if (failure != null) {
      return failure;
    }
    if (catalog == null || boundary < toReach) {
      return "the master still compacts " + (toReach - boundary) + " entries of the log";
    }
    int missing = context.kept().inventory().missingCount();
    if (missing > 0) {
      return "the master still fetches " + missing + " kept files";
    }
    return filesLeft == 0
        ? "the master looks for archived entries before " + catalog.start()
        : "the master still reads " + filesLeft + " kept files";
  }

  private Result round(Situation now, List<Catalog.File> files) {
    StepFiles kept = new StepFiles(context.history().kept());
    Archive archive = context.history().archive();
    Liveness liveness =
        new Liveness(now.table(), new StepLookup(localLog.log(), kept, now, archive));
    long messagesFrom = now.catalog().messagesFrom().sequence();
    long clean = 0;
    Step step = null;
    long bytes = 0;
    for (int i = 0; i < files.size() && step == null && bytes < BYTES_PER_ROUND; i++) {
      Catalog.File file = files.get(i);
      bytes += file.bytes();
      boolean hasGivenUpMessages = file.messages() > 0 && file.last() < messagesFrom;
      if (!hasGivenUpMessages && kept.read(file, open -> isClean(open, liveness, messagesFrom))) {
        clean = file.end().sequence();
      } else {
        step = new Step.Rewrite(List.of(file));
      }
    }
    if (files.isEmpty() && archive != null) {
      List<Archive.Packed> packed = packedBefore(now.catalog(), archive);
      step = packed.isEmpty() ? null : new Step.FromPacks(packed);
    }
    try {
      Catalog next =
          step == null
              ? null
              : new StepBuilder(localLog.log(), kept, now, liveness).build(step, refusals);
      requireDecided(liveness);
      return next == null
          ? new Result(clean, null, null, files.isEmpty())
          : new Result(
              clean,
              step instanceof Step.Rewrite(List<Catalog.File> old)
                  ? next.fileOf(old.getFirst().last())
                  : null,
              kept.directory().save(next),
              false);
    } catch (StepBuilder.NoRoomException e) {
      throw new StorageException(
          KeptDirectory.NAME, "a disk has no room for a kept file; enlarge it", e);
    }
  }

  /**
   * Within a catalog, lost messages would look like dead stream entries. A trim takes whole files.
   */
  private List<Archive.Packed> packedBefore(Catalog catalog, Archive archive) {
    try {
      return archive.framesBefore(
          catalog.start(),
          StepPlanner.fileBytes(localLog.log().segmentBytes()),
          catalog.messagesFrom().sequence() > catalog.start());
    } catch (EntriesLostException gap) {
      LogStart end =
          catalog.files().isEmpty() ? catalog.boundary() : catalog.files().getFirst().end();
      throw new StorageException(
          KeptDirectory.NAME,
          ("the archive has lost entries %d to %d, and an erasure would hide that from readers;"
                  + " save the earlier messages that you need, and run 'replog trim --before %d'")
              .formatted(gap.first(), gap.last(), end.sequence()),
          gap);
    }
  }

  /** An append that nobody can judge stays, so the erasure would prove nothing. */
  private static void requireDecided(Liveness liveness) {
    String fork = liveness.undecided();
    if (fork != null) {
      throw new StorageException(
          KeptDirectory.NAME,
          "the stream "
              + StreamName.toPath(fork)
              + " is a fork that has lost entries; cut it after the loss, or delete it",
          null);
    }
  }

  private static boolean isClean(KeptFile file, Liveness liveness, long messagesFrom) {
    for (KeptEntry entry : file.streamEntries()) {
      StreamEntry decoded = StreamEntry.decode(entry.sequence(), entry.payload());
      boolean isDead =
          switch (decoded) {
            case StreamEntry.Part _ -> false; // the append after it decides
            case StreamEntry.Append _, StreamEntry.Copy _ ->
                liveness.liveAppend(decoded, entry.sequence(), messagesFrom) == null;
            case StreamEntry.Create _,
                StreamEntry.State _,
                StreamEntry.Update _,
                StreamEntry.Delete _ ->
                true;
            case null -> true;
          };
      if (isDead) {
        return false;
      }
    }
    return true;
  }
}
