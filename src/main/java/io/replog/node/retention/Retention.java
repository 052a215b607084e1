package io.replog.node.retention;

import io.replog.core.AppendRequest;
import io.replog.core.CommitTracker;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.local.LocalHistory;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.stream.AnchorMover;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Frees the log of the active master, by the configured retention and on request. Each round finds
 * where the log should begin, makes a {@link Plan}, and hands it to an executor. The {@link
 * SegmentTrimmer} deletes whole segments. Once compaction has been on, it deletes them only up to
 * the boundary, and the {@link StepTrimmer} asks for the steps that move the boundary.
 *
 * <p>On the node's thread only.
 */
public final class Retention {
  private final MasterContext context;
  private final AnchorMover anchors;
  private final Absences absences;
  private final LongSupplier oldestKey;
  private final Imports imports;
  private final LastWrite lastWrite;
  private final RetentionWindow window;
  private final Planner planner;
  private final SegmentTrimmer segments;
  private final StepTrimmer steps;
  private final OldestEntry oldest;

  /**
   * @param oldestKey returns the oldest sequence in the deduplication window
   * @param tracker knows the appends that wait
   */
  public Retention(
      MasterContext context,
      Replicators replicators,
      LongSupplier oldestKey,
      CommitTracker<?> tracker,
      AnchorMover anchors,
      Absences absences) {
    this.context = context;
    this.anchors = anchors;
    this.absences = absences;
    this.oldestKey = oldestKey;
    this.imports = new Imports(context);
    this.lastWrite = new LastWrite(context.localLog());
    this.window = new RetentionWindow(context, lastWrite);
    this.planner = new Planner(context, replicators, oldestKey, tracker, imports, absences);
    this.segments = new SegmentTrimmer(context, planner, imports);
    this.steps = new StepTrimmer(context);
    this.oldest = new OldestEntry(context);
  }

  /** Applies the configured retention. Called every few heartbeats, and after each keep. */
  public void tick() {
    long wanted = window.start();
    Plan plan;
    if (context.state().usesKeptFiles()) {
      steps.retainFrom(wanted);
      plan = planner.plan(window.boundary(), Purpose.FREE_DISK);
    } else {
      boolean isArchived = context.history().archiveLifecycle().isUploading();
      plan =
          planner.plan(
              Math.max(wanted, keepFrom()), isArchived ? Purpose.FREE_DISK : Purpose.DELETE);
    }
    oldest.onPlanned(plan);
    anchors.moveSegmentsBefore(plan.moveAnchorsBefore());
    segments.retain(plan, this::tick);
  }

  /**
   * Trims on request. Unlike the configured retention, this also gives up archived entries.
   *
   * @param before the requested first sequence
   */
  public void trim(long before, Consumer<TrimResult> onResult) {
    long end = context.localLog().committedSequence() + 1;
    if (before > end) {
      onResult.accept(new TrimResult.OutOfRange(end));
    } else if (context.state().usesKeptFiles()) {
      steps.trim(
          planner.plan(before, Purpose.GIVE_UP_MESSAGES), new TrimResponse(before, onResult));
    } else {
      Plan plan = planner.plan(before, Purpose.DELETE);
      anchors.moveSegmentsBefore(plan.moveAnchorsBefore());
      segments.trim(plan, new TrimResponse(before, onResult));
    }
  }

  /** See {@link SegmentTrimmer#keepFrom}. */
  public long keepFrom() {
    return segments.keepFrom();
  }

  /** See {@link Imports#onAdmitted}. */
  public void onAdmitted(AppendRequest request) {
    imports.onAdmitted(request);
  }

  /**
   * Shows operators what holds the oldest entry, and who is left behind. Called at every heartbeat.
   */
  public void explain() {
    context.localLog().space().show(oldest.explain(), absences.describe());
  }

  /** The master no longer leads. */
  public void end() {
    segments.end();
    anchors.end();
    context.localLog().streams().reportHold(null);
    context.localLog().space().show(null, List.of());
    steps.end();
  }

  // ---- for compaction

  /** Returns what retention and trims ask of the steps. */
  public StepTrimmer steps() {
    return steps;
  }

  /** See {@link OldestEntry#onCompactionIdle}. */
  public void onCompactionIdle(Obstacle why) {
    oldest.onCompactionIdle(why);
  }

  /** Returns how far steps may move the boundary towards a sequence. */
  public Plan planSteps(long wanted) {
    return planner.plan(wanted, Purpose.COMPACT);
  }

  /** Returns why the cluster's archive takes no kept files from this master, or null. */
  public @Nullable Obstacle unusableArchive() {
    LocalHistory history = context.history();
    return history.archiveNote().hasArchive() && !history.archiveLifecycle().isUploading()
        ? planner.archive().heldBy()
        : null;
  }

  /** Returns the oldest sequence in the deduplication window. */
  public long oldestKey() {
    return oldestKey.getAsLong();
  }

  /** Counts ages back from the log's end, because a full disk may let no client write. */
  public void ageWithoutWrite() {
    lastWrite.atLeast(context.localLog().lastSequence());
  }

  /** Lets steps move the keys before an erasure's seal to kept files; 0 for none. */
  public void letKeysMoveBefore(long seal) {
    planner.letKeysMoveBefore(seal);
  }

  /** Returns whether the deduplication window keeps the boundary from a sequence. */
  public boolean isHeldByKey(long sequence) {
    return Math.max(oldestKey(), planner.keysInFilesBefore()) < sequence;
  }

  /** Returns whether an import runs, whose next sequence no step may take. */
  public boolean isImporting() {
    return imports.isRunning();
  }
}
