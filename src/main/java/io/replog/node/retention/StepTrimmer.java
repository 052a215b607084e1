package io.replog.node.retention;

import io.replog.archive.Archive;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.ArchiveLifecycle;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Follows retention and trims by setting {@link Goals} for the steps of compaction, and answers a
 * trim when the steps have reached its goal. Steps carry live streams along, so no live stream
 * holds them back. On the node's thread only.
 */
public final class StepTrimmer {
  /** The response must arrive before a client gives up. */
  private static final Duration TRIM_PATIENCE = Duration.ofSeconds(5);

  /** One check of the archive covers so many files, so that its evidence is fresh. */
  private static final int FILES_PER_CHECK = 16;

  /**
   * How far the steps should raise these numbers of the catalog.
   *
   * @param localFrom the archive has just confirmed the earlier files
   */
  public record Goals(long boundary, long messagesFrom, long localFrom) {
    /** Returns goals that leave the messages from a sequence on in the files of every disk. */
    public Goals keepingLocal(long sequence) {
      return new Goals(boundary, Math.min(messagesFrom, sequence), Math.min(localFrom, sequence));
    }
  }

  private record Trim(Plan plan, TrimResponse response, long deadlineNanos) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private final ArchiveLifecycle archive;

  private final ArrayDeque<Trim> trims = new ArrayDeque<>();
  private long boundary;
  private long messagesFrom;
  private long localFrom;
  private long confirmedNanos;
  private boolean hasEnded;

  StepTrimmer(MasterContext context) {
    this.context = context;
    this.localLog = context.localLog();
    this.archive = context.history().archiveLifecycle();
  }

  /** Applies the configured retention: the disks need no entry below this sequence. */
  void retainFrom(long sequence) {
    boundary = Math.max(boundary, sequence);
    CatalogEntry entry = context.history().catalogEntries().saved();
    Hash inForce = entry == null ? null : entry.catalog();
    Catalog catalog = inForce == null ? null : context.kept().inventory().catalog(inForce);
    if (!context.history().archiveNote().hasArchive() && !archive.isUploading()) {
      // an archive that has ended takes its files with it
      long archived = catalog == null ? 0 : catalog.localFrom();
      boolean isNeeded = localLog.streams().hold().beginnings().keepFrom() < archived;
      messagesFrom = Math.max(messagesFrom, Math.max(sequence, isNeeded ? 0 : archived));
    } else if (catalog != null && archive.isUploading()) {
      messagesFrom = Math.max(messagesFrom, archive.lostBefore(catalog));
      catalog.localFiles().stream()
          .limit(FILES_PER_CHECK)
          .mapToLong(file -> file.end().sequence())
          .filter(end -> end <= sequence)
          .max()
          .ifPresent(
              before -> archive.confirmKeptFiles(catalog, before, () -> onConfirmed(before)));
    }
  }

  /** Gives up the messages below the plan's limit, in whole segments and files. */
  void trim(Plan plan, TrimResponse response) {
    boundary = Math.max(boundary, plan.limit().keepFrom());
    messagesFrom = Math.max(messagesFrom, plan.limit().keepFrom());
    trims.add(new Trim(plan, response, context.loop().nanoTime() + TRIM_PATIENCE.toNanos()));
  }

  public Goals goals() {
    boolean isFresh = context.loop().nanoTime() - confirmedNanos < Archive.DEADLINE.toNanos();
    return new Goals(boundary, messagesFrom, isFresh ? localFrom : 0);
  }

  public boolean hasTrims() {
    return !trims.isEmpty();
  }

  /** No further step would get nearer to the goals. */
  public void onGoalsReached() {
    while (!trims.isEmpty()) {
      answer(trims.removeFirst(), null);
    }
  }

  public void answerOverdueTrims(@Nullable Obstacle heldBy) {
    while (!trims.isEmpty() && context.loop().nanoTime() - trims.getFirst().deadlineNanos() >= 0) {
      answer(trims.removeFirst(), new Obstacle.Unfinished(heldBy));
    }
  }

  void end() {
    hasEnded = true;
    while (!trims.isEmpty()) {
      answer(trims.removeFirst(), Obstacle.Plain.ROLE_LOST);
    }
  }

  private void onConfirmed(long before) {
    localFrom = before;
    confirmedNanos = context.loop().nanoTime();
  }

  /** Returns whether a step has yet to rewrite a file, perhaps once the master has fetched it. */
  private boolean hasMessagesBefore(long sequence) {
    ServedCatalog catalog = context.history().kept().published();
    CatalogEntry entry = context.history().catalogEntries().saved();
    return catalog != null
        && entry != null
        && catalog.localFilesWithMessagesBefore(sequence).stream()
            .anyMatch(file -> !entry.lost().contains(file.name()));
  }

  /** Also has the archive give up its packs, as far as the steps have come. */
  private void answer(Trim trim, @Nullable Obstacle ofSteps) {
    ServedCatalog catalog = context.history().kept().published();
    long inLog = localLog.log().firstSequence();
    long first = catalog == null ? inLog : catalog.messagesFrom().sequence();
    Limit limit = trim.plan().limit();
    TrimResponse response = trim.response();
    if (ofSteps != null
        && (first < limit.keepFrom() || hasMessagesBefore(Math.min(first, trim.plan().wanted())))) {
      response.markUnfinished(ofSteps);
    }
    Obstacle heldBy = limit.heldBy() == null ? ofSteps : limit.heldBy();
    if (hasEnded || !archive.isUploading()) {
      // a boundary inside a segment leaves the whole segment on the disk
      response.done(Math.min(first, inLog), heldBy, null);
      return;
    }
    long before = trim.plan().wanted();
    long reached = Math.min(before, first);
    // the packs have the only copy of the appends before the catalog
    var beginnings = localLog.streams().hold().beginnings();
    long firstLive = beginnings.keepFrom();
    long floor =
        catalog != null && firstLive >= catalog.start() ? reached : Math.min(firstLive, reached);
    Obstacle ofPacks = floor < reached ? new Obstacle.LiveInArchive(beginnings) : heldBy;
    archive.giveUpBefore(
        floor,
        archived -> response.done(Math.min(first, archived), ofPacks, archived),
        response::archiveFailed);
  }
}
