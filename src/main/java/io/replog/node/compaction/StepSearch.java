package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;

import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.node.kept.BackgroundJob;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalLog;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import io.replog.node.retention.Obstacle;
import io.replog.node.retention.Retention;
import io.replog.node.retention.StepTrimmer;
import io.replog.node.stream.AnchorMover;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Round} in the background whenever the situation has changed, and moves the anchors
 * that are in the way. Rounds without a step get a tenth of the time. On the node's thread only.
 */
final class StepSearch {
  private static final Logger LOG = LoggerFactory.getLogger(StepSearch.class);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration RETRY = Duration.ofSeconds(5);

  /** What a round's result depends on. */
  private record Inputs(
      long applied,
      long limit,
      long firstAnchor,
      long firstHeld,
      StepTrimmer.Goals goals,
      boolean isTight,
      long seal,
      int missingFiles) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private final SegmentedLog log;
  private final Holders holders;
  private final AnchorMover anchors;

  private final Retention retention;
  private final StepFiles files;
  private final Survey survey;
  private final ErasureSteps erasure;
  private final Refusals refusals;
  private final BackgroundJob job;
  private final StepPacing pacing;

  /** The inputs of the last round, if it has found nothing. */
  private @Nullable Inputs exhausted;

  private long nextNanos;
  private long liveBytes;
  private long deadBytes;
  private long wantedBoundary;
  private long seal;
  private boolean wasErasing;
  private @Nullable Obstacle heldBy;
  private boolean isWindowInTheWay;
  private boolean hasEnded;

  StepSearch(
      MasterContext context,
      Holders holders,
      AnchorMover anchors,
      Retention retention,
      ErasureSteps erasure,
      Refusals refusals) {
    this.refusals = refusals;
    this.erasure = erasure;
    this.context = context;
    this.localLog = context.localLog();
    this.log = localLog.log();
    this.holders = holders;
    this.anchors = anchors;

    this.retention = retention;
    this.files = new StepFiles(context.history().kept());
    this.survey = new Survey(log, files);
    this.job = new BackgroundJob(context.loop());
    this.pacing =
        new StepPacing(
            StepPlanner.fileBytes(log.segmentBytes()) / 2, localLog.space()::segmentBytesAfter);
    this.nextNanos = context.loop().nanoTime();
  }

  long liveBytes() {
    return liveBytes;
  }

  long deadBytes() {
    return deadBytes;
  }

  @Nullable Obstacle heldBy() {
    // an erasure moves all anchors by itself, so nobody has to try again
    return seal > 0 && heldBy instanceof Obstacle.OldAnchor
        ? new Obstacle.MovingAnchors(anchors.streamsLeft())
        : heldBy;
  }

  /** Returns whether the deduplication window holds a step that would free a nearly full disk. */
  boolean isWindowInTheWay() {
    return isWindowInTheWay && !job.isRunning();
  }

  /**
   * Gives a round the next turn, however long a slow node takes for the entry that ages the window.
   */
  void recheckWindow() {
    isWindowInTheWay = false;
    exhausted = null;
  }

  void end() {
    hasEnded = true;
  }

  /**
   * Begins a round, if one is due. The table must have all committed entries.
   *
   * @param inForce null before the first step
   * @param toReach the seal of an erasure that needs steps, or 0
   * @param onBuilt receives the next catalog; null to renew only the estimates
   */
  void run(
      @Nullable Catalog inForce, List<Hash> lost, long toReach, @Nullable Consumer<Hash> onBuilt) {
    long began = context.loop().nanoTime();
    boolean isPausing = began - nextNanos < 0;
    if (job.isRunning() || (isPausing && toReach == 0)) {
      return;
    }
    seal = toReach;
    moveAnchors();
    Catalog catalog = inForce == null ? Catalog.emptyAt(placeAt(holders.latestStart())) : inForce;
    Holders.Fullest disk = holders.fullest();
    Inputs inputs = inputs(catalog);
    boolean isUrgent = inputs.isTight() || seal > 0 || retention.steps().hasTrims();
    if (pacing.isResting(began, inputs.applied()) && !isUrgent) {
      return;
    }
    boolean isIdle = isPausing || (inputs.equals(exhausted) && !retention.steps().hasTrims());
    // the two kinds take turns, so that a long erasure lets no disk fill up
    wasErasing =
        onBuilt != null
            && erasure.isDue(seal, catalog)
            && inputs.missingFiles() == 0
            && (isIdle || !wasErasing);
    if (wasErasing) {
      erasure.run(
          job,
          situation(catalog, lost, inputs, disk),
          inForce == null,
          next -> {
            if (!hasEnded) {
              requireNonNull(onBuilt).accept(next);
            }
          });
    }
    if (wasErasing || isIdle) {
      return;
    }
    Situation now = situation(catalog, lost, inputs, disk);
    pacing.onRound(began, inputs.applied());
    job.run(
        () -> Round.run(log, files, survey, now, onBuilt != null, refusals),
        round -> {
          liveBytes = round.liveBytes();
          deadBytes = round.deadBytes();
          Hash next = round.next();
          if (next == null) {
            nextNanos =
                began
                    + Math.max(
                        (round.lacksRoom() ? RETRY : PAUSE).toNanos(),
                        10 * (context.loop().nanoTime() - began));
          } else {
            pacing.onStep();
          }
          if (!hasEnded && onBuilt != null) {
            onRound(round, now, inputs, disk);
            Optional.ofNullable(next).ifPresent(onBuilt);
          }
        },
        this::onFailure);
  }

  /** Returns whether a disk nears its reserve, so that steps spare little. */
  boolean isTight() {
    long reserve = DiskSpace.reserveBytes(log.segmentBytes(), localLog.streams().memoryBytes());
    return holders.leastFreeBytes() < 2 * reserve + localLog.space().longFrameBytes();
  }

  private Inputs inputs(Catalog catalog) {
    StreamApplier applier = localLog.streams();
    boolean isTight = isTight();
    long limit =
        isTight && awaitsTrim(catalog) ? 0 : retention.planSteps(Long.MAX_VALUE).limit().keepFrom();
    return new Inputs(
        applier.appliedSequence(),
        limit,
        applier.hold().anchors().keepFrom(),
        applier.hold().beginnings().keepFrom(),
        retention.steps().goals(),
        isTight,
        seal,
        context.kept().inventory().missingCount());
  }

  /** Returns whether the log still has a segment that kept files have replaced. */
  private boolean awaitsTrim(Catalog catalog) {
    return catalog.boundary().sequence() > catalog.start()
        && !log.view().sealedSegmentsBefore(catalog.boundary().sequence()).isEmpty();
  }

  private Situation situation(
      Catalog catalog, List<Hash> lost, Inputs inputs, Holders.Fullest disk) {
    long boundary = catalog.boundary().sequence();

    return new Situation(
        catalog,
        lost,
        Set.copyOf(context.kept().inventory().missingInForce()),
        localLog.streams().snapshot(),
        inputs.applied(),
        log.view().sealedSegmentsBefore(inputs.applied() + 1).stream()
            .filter(segment -> segment.last() >= boundary)
            .toList(),
        localLog.space().segmentBytesAfter(boundary - 1),
        log.startKeeping(sparedBytes(inputs)),
        context.desired().isDiskEphemeral()
            ? StepPlanner.LONG_LOG_SEGMENTS_OF_PODS
            : StepPlanner.LONG_LOG_SEGMENTS,
        inputs.limit(),
        inputs.firstAnchor(),
        inputs.firstHeld(),
        inputs.goals().keepingLocal(retention.oldestKey()),
        context.config().mayCompact()
            ? OptionalDouble.of(inputs.isTight() ? 1.0 / 20 : 1.0 / 3)
            : OptionalDouble.empty(),
        disk.freeBytes() - StepPlanner.fileBytes(log.segmentBytes()) / 8,
        inputs.seal(),
        localLog.epochClocks());
  }

  private long sparedBytes(Inputs inputs) {
    return 4 * localLog.streams().memoryBytes() + (inputs.isTight() ? 0 : 2L * log.segmentBytes());
  }

  private void onRound(Round round, Situation now, Inputs inputs, Holders.Fullest disk) {
    exhausted = round.isFinal() ? inputs : null;
    wantedBoundary = round.plan().wantedBoundary();
    moveAnchors();
    context.kept().transfer().backfill().want(round.plan().awaited());
    boolean isHeld = round.next() == null && wantedBoundary > now.boundary();
    boolean holdsFiles = retention.oldestKey() < Math.min(now.boundary(), now.goals().boundary());
    isWindowInTheWay =
        inputs.isTight()
            && ((isHeld && retention.isHeldByKey(wantedBoundary))
                || (holdsFiles && round.next() == null));
    if (round.lacksRoom()) {
      heldBy = holders.needsRoom(disk);
    } else if (round.next() == null && !round.plan().awaited().isEmpty()) {
      heldBy = new Obstacle.LacksFiles(context.config().id(), context.kept().problem());
    } else {
      heldBy = isHeld ? whyHeld(now) : null;
    }
    // the window moves on by itself, and nobody waits for it unless a disk or a request does
    boolean isInWindow =
        heldBy == Obstacle.Plain.DEDUPLICATION
            && !inputs.isTight()
            && now.seal() == 0
            && now.goals().boundary() <= now.boundary()
            && !retention.steps().hasTrims();
    heldBy = isInWindow ? null : heldBy;
    retention.onCompactionIdle(
        isInWindow
            ? new Obstacle.Window(
                round.deadBytes(), retention.oldestKey(), context.config().appends())
            : round.newestDeadBytes() > 0
                ? new Obstacle.Newest(round.newestDeadBytes(), sparedBytes(inputs))
                : Obstacle.Plain.LIVE_DATA);
    // a master that still serves an earlier catalog has that catalog's messages on its disk
    ServedCatalog served = context.history().kept().published();
    if (!round.plan().isRetaining()
        && inputs.goals().equals(retention.steps().goals())
        && (served == null || served.isSameAs(now.catalog()))) {
      retention.steps().onGoalsReached();
    }
  }

  private Obstacle whyHeld(Situation now) {
    Obstacle ofPlan = retention.planSteps(wantedBoundary).limit().heldBy();
    if (ofPlan != null) {
      return ofPlan;
    }
    return now.limit() == 0
        ? Obstacle.Plain.UNTRIMMED
        : new Obstacle.OldAnchor(localLog.streams().hold().anchors());
  }

  private void onFailure(String why) {
    Obstacle failure = new Obstacle.StepFailed(why);
    if (!failure.equals(heldBy) && !hasEnded) {
      LOG.warn(
          "a step of compaction has failed node={} retryIn={} why={}",
          context.config().id(),
          RETRY,
          why);
    }
    heldBy = failure;
    nextNanos = context.loop().nanoTime() + RETRY.toNanos();
  }

  private void moveAnchors() {
    if (seal > 0) {
      anchors.moveAnchorsPast(seal);
    }
    anchors.moveSegmentsBefore(retention.planSteps(wantedBoundary).moveAnchorsBefore());
  }

  LogStart placeAt(long sequence) {
    return log.entryAt(sequence - 1)
        .map(before -> new LogStart(sequence, before.hash(), before.epoch(), before.timestamp()))
        .orElseGet(log::start);
  }
}
