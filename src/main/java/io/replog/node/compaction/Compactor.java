package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.node.api.CompactionApi.GiveUpResult;
import io.replog.node.kept.BackgroundJob;
import io.replog.node.kept.KeptCopies.Finding;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.ArchiveLifecycle;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.retention.Absences;
import io.replog.node.retention.Obstacle;
import io.replog.node.retention.Retention;
import io.replog.node.stream.AnchorMover;
import io.replog.node.stream.MasterLog;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.CatalogRebuild;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads compaction on the active master. It first lets the nodes pass the {@link Fence}. Then it
 * takes one step at a time: {@link StepSearch} builds a catalog, an offer names it, and once the
 * {@link Holders} and the archive have its files, a keep puts it in force. On the node's thread
 * only.
 */
public final class Compactor {
  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

  /** The master withdraws an older offer, so that its file takes no room meanwhile. */
  private static final Duration OFFER_TIMEOUT = Duration.ofMinutes(5);

  /** Every step waits briefly for other nodes, which is no news for operators. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /** With a long log, a new master first serves the appends that have waited for its takeover. */
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

  /** A shorter log is likely to be in the page cache. */
  private static final long LONG_LOG_BYTES = 16 << 20;

  private final MasterContext context;
  private final Mastership mastership;
  private final MasterLog log;

  private final KeptReplica own;
  private final ArchiveLifecycle archive;
  private final Holders holders;
  private final Fence fence;
  private final Retention retention;
  private final StepSearch search;
  private final Erasures erasures;
  private final Refusals refusals;
  private final BackgroundJob rebuild;
  private final long pauseEndNanos;
  private @Nullable CatalogEntry lastKept;
  private boolean hasStarted;
  private boolean isAppending;
  private boolean hasEnded;
  private boolean hasFilledArchive;
  private long appendedNanos;
  private long steps;
  private @Nullable Obstacle heldBy;
  private @Nullable String rebuildFailure;
  private long freeNanos;

  public Compactor(
      MasterContext context,
      Mastership mastership,
      Replicators replicators,
      MasterLog log,
      AnchorMover anchors,
      Retention retention,
      Absences absences) {
    this.context = context;
    this.mastership = mastership;
    this.log = log;

    this.own = context.kept();
    this.archive = context.history().archiveLifecycle();
    this.holders = new Holders(context, replicators, absences);
    this.fence = new Fence(context, log, holders);
    this.retention = retention;
    this.rebuild = new BackgroundJob(context.loop());
    this.refusals = new Refusals(context);
    ErasureSteps erasing = new ErasureSteps(context, refusals);
    this.search = new StepSearch(context, holders, anchors, retention, erasing, refusals);
    this.erasures = new Erasures(context, mastership.epoch(), holders, anchors, erasing, retention);
    this.appendedNanos = context.loop().nanoTime();
    this.freeNanos = appendedNanos;
    boolean isLong = context.localLog().space().segmentBytesAfter(0) > LONG_LOG_BYTES;
    this.pauseEndNanos = appendedNanos + (isLong ? FIRST_PAUSE.toNanos() : 0);
  }

  /** Called when the master becomes active. */
  public void begin() {
    own.lead(this::advance);
  }

  /** Called when the master loses its role. */
  public void end() {
    hasEnded = true;
    own.lead(null);
    search.end();
    erasures.end();
  }

  /** Called at every heartbeat, and whenever a node has made progress. */
  public void advance() {
    if (hasEnded) {
      return;
    }
    if (erasures.isRequested()) {
      fence.onRequest();
    }
    if (!fence.isWanted()) {
      own.reports().show(null);
      return;
    }
    heldBy = proceed();
    hurryBackfill();
    if (heldBy != null && rebuildFailure != null && own.problem() != null) {
      heldBy = new Obstacle.RebuildFailed(heldBy, rebuildFailure);
    }
    long now = context.loop().nanoTime();
    freeNanos = heldBy == null ? now : freeNanos;
    String text = heldBy == null ? null : heldBy.text();
    String shown = !hasStarted || now - freeNanos >= PATIENCE.toNanos() ? text : null;
    retention.steps().answerOverdueTrims(heldBy);
    erasures.refuseOverdue(text);
    CompactionApi.State running =
        hasStarted ? CompactionApi.State.ON : CompactionApi.State.STARTING;
    own.reports()
        .show(
            new CompactionApi.Progress(
                context.config().mayCompact() ? running : CompactionApi.State.PAUSED,
                search.liveBytes(),
                search.deadBytes(),
                steps,
                shown,
                erasures.progress(shown),
                refusals.shown()));
  }

  /**
   * Returns why the master takes no cap, cut or erasure now, or null. The question starts the
   * fence, also that of an import, which asks with streams disabled.
   */
  public @Nullable Refusal admitForgetting() {
    if (!context.config().mayCompact()) {
      return new Refusal.CompactionOff();
    }
    fence.onRequest();
    return hasStarted || holders.isQuorumFenced()
        ? null
        : new Refusal.NotActive(
            "compaction is still starting" + (heldBy == null ? "" : ": " + heldBy.text()));
  }

  /** See {@link CompactionApi#erase}. */
  public void erase(boolean givesUpHistory, Consumer<EraseResult> onResult) {
    if (!context.config().mayCompact()) {
      onResult.accept(new EraseResult.CompactionOff());
    } else if (archive.isReadOnly()) {
      onResult.accept(new EraseResult.ReadOnlyArchive());
    } else if (!givesUpHistory && context.history().archiveNote().hasArchive()) {
      onResult.accept(new EraseResult.KeepsHistory());
    } else {
      erasures.request(onResult);
      advance();
    }
  }

  /** Names a file as lost, or replaces a lost catalog, in a keep that waits for no node's files. */
  public void giveUp(Hash name, Consumer<GiveUpResult> onResult) {
    CatalogEntry entry = saved();
    Hash inForce = entry == null ? null : entry.catalog();
    Catalog catalog = inForce == null ? null : own.inventory().catalog(inForce);
    Finding finding = own.copies().find(name);
    if (isAppending || !own.isSettled() || cannotAppend() != null) {
      onResult.accept(GiveUpResult.Plain.TRY_AGAIN);
    } else if (entry != null && name.equals(inForce)) {
      giveUpCatalog(entry, name, onResult);
    } else if (entry == null
        || inForce == null
        || catalog == null
        || !names(catalog.files(), name)) {
      onResult.accept(GiveUpResult.Plain.UNKNOWN_FILE);
    } else if (entry.lost().contains(name)) {
      onResult.accept(GiveUpResult.Plain.DONE);
    } else if (finding != Finding.LOST) {
      onResult.accept(refusal(finding, name));
    } else {
      LOG.warn("giving up a kept file node={} file={}", context.config().id(), name);
      append(
          inForce,
          null,
          Stream.concat(entry.lost().stream(), Stream.of(name)).toList(),
          isCommitted ->
              onResult.accept(
                  isCommitted ? GiveUpResult.Plain.DONE : GiveUpResult.Plain.TRY_AGAIN));
    }
  }

  /** An archive may have files that no disk has, so only its own catalog may stand for them. */
  private void giveUpCatalog(CatalogEntry entry, Hash name, Consumer<GiveUpResult> onResult) {
    Finding finding = own.copies().find(name);
    if (finding != Finding.LOST) {
      onResult.accept(refusal(finding, name));
      return;
    }
    if (rebuild.isRunning()
        || own.transfer().census().isRunning()
        || own.problem() == null
        || context.history().archiveNote().hasArchive()) {
      onResult.accept(GiveUpResult.Plain.TRY_AGAIN);
      return;
    }
    Set<String> others = holders.others();
    own.transfer()
        .census()
        .ask(
            others,
            files -> {
              List<String> silent =
                  others.stream().filter(node -> !files.containsKey(node)).toList();
              if (hasEnded || !own.isSettled()) {
                onResult.accept(GiveUpResult.Plain.TRY_AGAIN);
              } else if (silent.isEmpty()) {
                rebuildCatalog(entry, name, files, onResult);
              } else {
                refuseRebuild(
                    "no list of kept files has come from "
                        + String.join(", ", silent)
                        + "; start each such node, on an empty directory if its disk is lost",
                    onResult);
              }
            });
  }

  private void refuseRebuild(String why, Consumer<GiveUpResult> onResult) {
    if (!why.equals(rebuildFailure)) {
      LOG.warn("cannot rebuild the catalog node={} why={}", context.config().id(), why);
    }
    rebuildFailure = why;
    onResult.accept(GiveUpResult.Plain.TRY_AGAIN);
  }

  private void rebuildCatalog(
      CatalogEntry entry,
      Hash name,
      Map<String, List<CatalogRebuild.Range>> elsewhere,
      Consumer<GiveUpResult> onResult) {
    KeptDirectory directory = context.history().kept().directory();
    SegmentedLog segments = context.localLog().log();
    LogStart logStart = search.placeAt(holders.latestStart());
    StreamTable.Snapshot table = context.localLog().streams().snapshot();
    rebuild.run(
        () -> directory.save(CatalogRebuild.run(directory, segments, logStart, elsewhere, table)),
        rebuilt -> {
          rebuildFailure = null;
          if (hasEnded
              || isAppending
              || !entry.equals(saved())
              || own.inventory().catalog(name) != null
              || cannotAppend() != null) {
            onResult.accept(GiveUpResult.Plain.TRY_AGAIN);
            return;
          }
          LOG.warn(
              "replacing a lost catalog node={} was={} catalog={}",
              context.config().id(),
              name,
              rebuilt);
          append(
              rebuilt,
              null,
              entry.lost(),
              erasures.current(),
              log.nextSequence(),
              isCommitted ->
                  onResult.accept(
                      isCommitted ? GiveUpResult.Plain.DONE : GiveUpResult.Plain.TRY_AGAIN));
        },
        why -> refuseRebuild(why, onResult));
  }

  private GiveUpResult refusal(Finding finding, Hash name) {
    return switch (finding) {
      case FOUND -> GiveUpResult.Plain.NOT_LOST;
      case SILENT_SEAT ->
          new GiveUpResult.SilentSeat(requireNonNull(own.copies().describeSilence(name)));
      case PENDING, LOST -> GiveUpResult.Plain.TRY_AGAIN;
    };
  }

  /** Does what is due, and returns what holds the rest. */
  private @Nullable Obstacle proceed() {
    hasStarted |= saved() != null || (erasures.isRequested() && holders.isQuorumFenced());
    Obstacle why = hasStarted ? null : fence.pass();
    if (why != null) {
      return why;
    }
    hasStarted = true;
    if (isAppending) {
      return Obstacle.Plain.STEP_UNCOMMITTED;
    }
    if (!own.isSettled()) {
      String problem = own.problem();
      return problem == null ? Obstacle.Plain.REPLAY : new Obstacle.Reported(problem);
    }
    if (context.loop().nanoTime() - pauseEndNanos < 0) {
      return null; // all that follows may read old segments
    }
    CatalogEntry entry = saved();
    if (entry != null
        && entry.next() == null
        && !entry.equals(lastKept)
        && isInLog(entry)
        && own.inventory().hasCatalog(entry.catalog())) {
      lastKept = entry;
      archive.onKept(entry);
      retention.tick();
    }
    why = cannotAppend();
    if (why != null) {
      return why;
    }
    List<Hash> lost = entry == null ? List.of() : LostFiles.withConsent(entry, own, archive);
    if (entry != null && lost.size() > entry.lost().size()) {
      append(entry.catalog(), null, lost, _ -> {});
      return null;
    }
    boolean isOpen = entry != null && (entry.next() != null || !isInLog(entry));
    erasures.trim();
    Erasures.Change change = erasures.advance(log.nextSequence(), isOpen);
    if (change != null) {
      append(
          entry == null ? null : entry.catalog(),
          null,
          entry == null ? List.of() : entry.lost(),
          change.erasure(),
          rebuiltAt(),
          change.onResult());
      return null;
    }
    if (isOpen) {
      return closeOffer(requireNonNull(entry));
    }
    if (retention.isImporting() && !retention.steps().hasTrims() && !search.isTight()) {
      return Obstacle.Plain.IMPORT;
    }
    return beginStep(entry);
  }

  /** Tells the backfill what cannot go on before this master has all files. */
  private void hurryBackfill() {
    CatalogEntry entry = saved();
    if (entry == null || own.inventory().missingCount() == 0) {
      return;
    }
    hasFilledArchive = hasFilledArchive || !archive.isUploading() || archive.hasKeptFiles(entry);
    if (erasures.sealToReach() > 0) {
      own.transfer().backfill().hurry("an erasure");
    } else if (!hasFilledArchive) {
      own.transfer().backfill().hurry("the archive");
    } else if (search.isTight()) {
      own.transfer().backfill().hurry("a nearly full disk");
    }
  }

  private @Nullable Obstacle beginStep(@Nullable CatalogEntry keep) {
    Hash inForce = keep == null ? null : keep.catalog();
    List<Hash> lost = keep == null ? List.of() : keep.lost();
    Catalog catalog = inForce == null ? null : own.inventory().catalog(inForce);
    long first = context.localLog().log().firstSequence();
    if (catalog != null && catalog.boundary().sequence() < first) {
      String problem = own.transfer().whyLogIsLate();
      return new Obstacle.Reported(
          "the master has yet to copy the entries from %d to %d from a secondary%s"
              .formatted(
                  catalog.boundary().sequence(), first - 1, problem == null ? "" : ": " + problem));
    }
    Obstacle why = holders.lacking(inForce, keep == null ? 0 : keep.sequence());
    if (why != null) {
      if (own.inventory().hasCatalog(inForce)
          && context.loop().nanoTime() - freeNanos >= PATIENCE.toNanos()) {
        search.run(
            inForce == null ? null : own.inventory().catalog(inForce),
            lost,
            erasures.sealToReach(),
            null);
      }
      return why;
    }
    if (search.isWindowInTheWay()
        && isOlderThan(
            context.config().appends().deduplicationAge().dividedBy(50).plusSeconds(1))) {
      search.recheckWindow();
      // only new entries let the window age
      append(inForce, null, lost, _ -> retention.ageWithoutWrite());
    } else {
      search.run(
          inForce == null ? null : own.inventory().catalog(inForce),
          lost,
          erasures.sealToReach(),
          next -> {
            if (!isAppending
                && own.isSettled()
                && Objects.equals(keep, saved())
                && cannotAppend() == null) {
              append(inForce, next, lost, _ -> {});
            }
          });
    }
    return search.heldBy();
  }

  /** Puts the offer in force, or withdraws it by repeating the catalog that is. */
  private @Nullable Obstacle closeOffer(CatalogEntry offer) {
    Hash next = offer.next();
    if (next == null
        || offer.epoch() != mastership.epoch()
        || !own.inventory().hasOfferedFiles()
        || !own.inventory().canUploadOffer()
        || isOlderThan(OFFER_TIMEOUT)) {
      append(offer.catalog(), null, offer.lost(), _ -> {});
      return null;
    }
    boolean isArchived = !archive.isUploading() || archive.hasKeptFiles(offer);
    Obstacle why = holders.lacking(next, offer.sequence());
    if (why != null || !isArchived) {
      return requireNonNullElse(why, Obstacle.Plain.ARCHIVE_LACKS_FILES);
    }
    Catalog catalog = requireNonNull(own.inventory().catalog(next));
    LOG.debug(
        "compacted boundary={} files={} catalog={}",
        catalog.boundary().sequence(),
        catalog.files().size(),
        next);
    append(
        next,
        null,
        offer.lost().stream().filter(name -> names(catalog.files(), name)).toList(),
        isCommitted -> steps += isCommitted ? 1 : 0);
    return null;
  }

  private void append(
      @Nullable Hash catalog, @Nullable Hash next, List<Hash> lost, Consumer<Boolean> onResult) {
    append(catalog, next, lost, erasures.current(), rebuiltAt(), onResult);
  }

  private void append(
      @Nullable Hash catalog,
      @Nullable Hash next,
      List<Hash> lost,
      Erasure erasure,
      long rebuiltAt,
      Consumer<Boolean> onResult) {
    var entry =
        new CatalogEntry(
            mastership.clusterId(),
            mastership.epoch(),
            log.nextSequence(),
            catalog,
            next,
            lost,
            erasure,
            rebuiltAt,
            context.localLog().epochEnds());
    isAppending = true;
    appendedNanos = context.loop().nanoTime();
    log.appendOwn(
        new AppendRequest(
            List.of(entry.encode()),
            new WriteConcern.Majority(),
            true,
            null,
            null,
            StreamEntry.KEY,
            null),
        outcome -> {
          boolean isCommitted =
              outcome instanceof AppendOutcome.Appended appended && appended.committed();
          // an entry with an unknown outcome may still be committed, so no other may follow it
          isAppending = !isCommitted && !(outcome instanceof AppendOutcome.Refused);
          onResult.accept(isCommitted);
        });
  }

  private @Nullable Obstacle cannotAppend() {
    if (!context.config().streams().enabled()) {
      return Obstacle.Plain.STREAMS_DISABLED;
    }
    Obstacle ofArchive = retention.unusableArchive();
    if (ofArchive != null) {
      return ofArchive;
    }
    return switch (log.refusalOfAll()) {
      case null -> null;
      case Refusal.DiskFull _ -> new Obstacle.DiskFull(context.config().id());
      case Refusal.NoQuorum _ -> holders.withoutMajority();
      case Refusal.DiskFailed _ -> new Obstacle.DiskFailed(context.config().id());
      default -> Obstacle.Plain.NO_APPENDS;
    };
  }

  /** A forced configuration may continue a log that has lost the saved entry. */
  private boolean isInLog(CatalogEntry entry) {
    return entry.epoch() == mastership.epoch()
        || entry.equals(lastKept)
        || context.localLog().log().epochAt(entry.sequence()) == entry.epoch();
  }

  private boolean isOlderThan(Duration age) {
    return context.loop().nanoTime() - appendedNanos >= age.toNanos();
  }

  private long rebuiltAt() {
    CatalogEntry entry = saved();
    return entry == null ? 0 : entry.rebuiltAt();
  }

  private @Nullable CatalogEntry saved() {
    return context.history().catalogEntries().saved();
  }

  private static boolean names(List<Catalog.File> files, Hash name) {
    return files.stream().anyMatch(file -> file.name().equals(name));
  }
}
