package io.replog.node.local;

import static java.util.Objects.requireNonNull;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.archive.Archiver;
import io.replog.config.Home;
import io.replog.core.Hash;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.history.HistoryStart;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's use of its cluster's archive, from the setting to the archive's end. While the node is
 * the active master, this class runs the {@link Archiver}, and tells {@code Retention} what the
 * archive has.
 *
 * <p>On the node's thread only, as are all callbacks. Any thread may call {@link #archive} and
 * {@link #note}.
 */
public final class ArchiveLifecycle {
  private final LocalLog localLog;
  private final KeptLog kept;
  private final CatalogEntries catalogEntries;
  private final NodeLoop loop;
  private final ArchiveNote note;
  private final HistoryStart start;
  private final BeginningSearch search;
  private volatile @Nullable Archive archive;
  private @Nullable Archiver archiver;
  private boolean isOfOriginal;

  /** The latest beginning of a secondary's log, as of this node's last heartbeat as the master. */
  private long secondariesStart;

  ArchiveLifecycle(
      LocalLog localLog,
      KeptLog kept,
      CatalogEntries catalogEntries,
      NodeLoop loop,
      ArchiveNote note) {
    this.localLog = localLog;
    this.kept = kept;
    this.catalogEntries = catalogEntries;
    this.loop = loop;
    this.note = note;
    this.start =
        new HistoryStart(
            localLog.log(),
            kept,
            this::archive,
            note::hasArchive,
            () -> localLog.streams().appliedSequence(),
            catalogEntries.seals());
    this.search = new BeginningSearch(localLog, kept, loop);
  }

  /** See {@code Node.requireArchive}. */
  public void require(@Nullable Archive configured) {
    note.require();
    if (configured != null) {
      start.bound(configured);
    }
    archive = configured;
    kept.setRemote(configured == null ? null : configured.keptFiles());
  }

  @Nullable Archive archive() {
    return archive;
  }

  HistoryStart start() {
    return start;
  }

  ArchiveNote note() {
    return note;
  }

  /**
   * Called at every heartbeat. Ends the archive if the operator wants it, and no stream objects.
   */
  void tick() {
    noteTrims();
    if (!note.isEnding()) {
      return;
    }
    StreamHold.Need oldest = localLog.streams().hold().beginnings();
    String stream = oldest.stream();
    StreamRow row = stream == null ? null : localLog.streams().row(stream);
    long first = firstOnAllDisks();
    if (oldest.keepFrom() < first && row != null && row.forgets()) {
      // that append may be dead, so the last decision holds until the search has ended
      search.run(first, this::decideEnd);
    } else {
      decideEnd(oldest);
    }
  }

  private void noteTrims() {
    start.noteTrims(() -> localLog.streams().hold().beginnings().keepFrom());
  }

  private void decideEnd(StreamHold.Need oldest) {
    String stream = oldest.stream();
    note.decideEnd(
        oldest.keepFrom() < firstOnAllDisks(), stream == null ? null : StreamName.toPath(stream));
  }

  /**
   * This node has become the active master.
   *
   * @param original the cluster that this one was copied from, and that owns the archive; null if
   *     this cluster is no copy
   */
  public void lead(long epoch, @Nullable Home original) {
    Archive configured = archive;
    isOfOriginal = configured != null && !configured.isReadOnly() && original != null;
    if (configured != null && original != null && isOfOriginal) {
      configured.leaveTo(original.namespace() + "/" + original.statefulSet());
    }
    archiver =
        configured == null || isReadOnly() ? null : configured.lead(epoch, note, kept.directory());
  }

  /**
   * Called at every heartbeat of the active master. Passes the committed entries to the archive.
   *
   * @param reported the last status of each secondary that has sent one
   * @param secondaries sends a message to all of them
   */
  public void tickAsMaster(List<ReplicaStatus> reported, Consumer<ArchiveReport> secondaries) {
    // a founder may still give up its cluster
    if (archiver != null && localLog.state().incumbentEpoch() > 0) {
      var marker = localLog.streams().hold().marker();
      if (marker != null) {
        archiver.markStreams(marker.at(), marker.from());
      }
      CatalogEntry newest = catalogEntries.saved();
      if (newest != null) {
        archiver.follow(newest);
      }
      archiver.tick(localLog.committedSequence(), loop.nanoTime(), loop.currentTimeMillis());
    }
    secondariesStart = latestStart(reported);
    tick();
    if (note.isWorthTelling()) {
      secondaries.accept(new ArchiveReport(note.state()));
    }
  }

  /** Returns whether this node is the active master, and writes to the archive. */
  public boolean isUploading() {
    return archiver != null;
  }

  /** Returns whether this node has the archive, but must change nothing in it. */
  public boolean isReadOnly() {
    Archive configured = archive;
    return configured != null && (configured.isReadOnly() || isOfOriginal);
  }

  /** Returns whether the archive is read-only because this cluster is a copy. */
  public boolean isOfOriginal() {
    return isOfOriginal;
  }

  /** See {@link Archiver#filesToGiveUp}. */
  public List<Hash> filesToGiveUp() {
    return archiver == null ? List.of() : archiver.filesToGiveUp();
  }

  /**
   * Returns the end of a catalog's first files if they were lost with a former archive: they are
   * given up, no node had them, and the packs begin after them. Otherwise returns 0.
   */
  public long lostBefore(Catalog catalog) {
    Archive configured = archive;
    Long packed = configured == null ? null : configured.status().firstSequence();
    CatalogEntry entry = catalogEntries.saved();
    if (packed == null || entry == null) {
      return 0;
    }
    Set<Hash> lost = Set.copyOf(entry.lost());
    return catalog.files().stream()
        .takeWhile(
            file ->
                lost.contains(file.name()) && file.last() < Math.min(packed, catalog.localFrom()))
        .mapToLong(file -> file.end().sequence())
        .max()
        .orElse(0);
  }

  /** Returns the first sequence that the nodes must keep for the archive's sake. */
  public long keepFrom() {
    if (archiver != null) {
      return archiver.archived() + 1;
    }
    return note.hasArchive() ? 1 : Long.MAX_VALUE;
  }

  /** See {@link Archiver#confirm}. Only while this node {@link #isUploading}. */
  public void confirm(long before, Runnable onConfirmed) {
    requireNonNull(archiver).confirm(before, () -> loop.execute(onConfirmed));
  }

  /** Called for each committed keep, also for the one that this master has inherited. */
  public void onKept(CatalogEntry keep) {
    if (archiver != null) {
      archiver.follow(keep);
    }
  }

  /**
   * Has the files of a committed offer uploaded, and returns whether the archive has them all. Only
   * while this node {@link #isUploading}.
   */
  public boolean hasKeptFiles(CatalogEntry offer) {
    requireNonNull(archiver).follow(offer);
    return archiver.hasKeptFiles(offer);
  }

  /** See {@link Archiver#confirmKeptFiles}. Only while this node {@link #isUploading}. */
  public void confirmKeptFiles(Catalog catalog, long before, Runnable onConfirmed) {
    requireNonNull(archiver).confirmKeptFiles(catalog, before, () -> loop.execute(onConfirmed));
  }

  /**
   * Gives up the archived entries below a sequence. Only while this node {@link #isUploading}.
   *
   * @param onDone receives the archive's first sequence, even after a timeout
   * @param onError called if the store fails, or has not answered by the deadline
   */
  public void giveUpBefore(long before, LongConsumer onDone, Consumer<String> onError) {
    noteTrims();
    String silence = "no answer from the archive's store yet; the trim may still take effect";
    NodeLoop.Timer deadline = loop.schedule(Archive.DEADLINE, () -> onError.accept(silence));
    Consumer<Runnable> answer =
        callback ->
            loop.execute(
                () -> {
                  deadline.cancel();
                  callback.run();
                });
    requireNonNull(archiver)
        .trim(
            before,
            first -> answer.accept(() -> onDone.accept(first)),
            why -> answer.accept(() -> onError.accept(why)));
  }

  /** See {@link Archiver#erase}. Only while this node {@link #isUploading}. */
  public @Nullable String erase(Erasure erasure, long trimmedBefore) {
    return requireNonNull(archiver).erase(erasure, trimmedBefore);
  }

  /** This node is no longer the active master. */
  public void resign() {
    if (archiver != null) {
      archiver.end(localLog.committedSequence());
      archiver = null;
    }
  }

  /** Returns the sequence from which no node needs the archive for a live entry. */
  private long firstOnAllDisks() {
    long inLogs = Math.max(secondariesStart, localLog.log().firstSequence());
    ServedCatalog catalog = kept.published();
    return catalog != null && inLogs <= catalog.boundary().sequence()
        ? catalog.localFrom()
        : inLogs;
  }

  /**
   * This master may have kept entries that the others have left to the archive. A seat that has not
   * reported may lack every entry.
   */
  private long latestStart(List<ReplicaStatus> reported) {
    List<UUID> stores = reported.stream().map(ReplicaStatus::store).toList();
    boolean isSeatAbsent =
        localLog.state().membership().inForce().stream()
            .flatMap(configuration -> configuration.seats().stream())
            .map(Seat::store)
            .anyMatch(store -> store != null && !stores.contains(store));
    return isSeatAbsent
        ? localLog.committedSequence() + 1
        : reported.stream().mapToLong(status -> status.start().sequence()).max().orElse(0);
  }
}
