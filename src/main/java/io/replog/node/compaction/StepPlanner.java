package io.replog.node.compaction;

import io.replog.config.HeapShares;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.kept.Catalog;
import io.replog.storage.log.SealedSegment;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next step: first what retention or an erasure asks for, then the highest dead share,
 * then the beginning of a long log, and last a merge of small files.
 */
final class StepPlanner {
  /** A longer log is compacted even if it is live, so that an empty master has little to copy. */
  static final int LONG_LOG_SEGMENTS = 16;

  /**
   * The limit where the masters' disks end with their pods, so that every new pod copies the log.
   */
  static final int LONG_LOG_SEGMENTS_OF_PODS = 4;

  private static final int MAX_SEGMENTS_PER_STEP = 8;

  /** A step must take more from the log than its own entries add, or steps would never cease. */
  private static final int MIN_PREFIX_BYTES = 1536;

  /**
   * @param step null if none is possible and worthwhile
   * @param wantedBoundary where the boundary should be, if nothing held it
   * @param isRetaining whether retention or a trim needs this step, or waits for anchors or files
   * @param awaited the missing files that have given-up messages
   */
  record Plan(@Nullable Step step, long wantedBoundary, boolean isRetaining, List<Hash> awaited) {}

  private record Prefix(long end, double deadShare) {}

  private final Situation now;
  private final Catalog catalog;
  private final Survey survey;
  private final long segmentBytes;

  StepPlanner(Situation now, Survey survey, long segmentBytes) {
    this.now = now;
    this.catalog = now.catalog();
    this.survey = survey;
    this.segmentBytes = segmentBytes;
  }

  /** Returns the size at which a file is full. The master sorts a file in memory. */
  static int fileBytes(long segmentBytes) {
    return Math.clamp(segmentBytes / 2, 1024, (int) HeapShares.OF_PROCESS.keptFile());
  }

  Plan plan() {
    long retained = prefixEnd(now.goals().boundary());
    long wanted = Math.max(retained, Math.max(longLogEnd(), bestPrefix(now.spareFrom()).end()));
    Step step = fromLog(prefixEnd(now.goals().messagesFrom()));
    step = step == null ? release() : step;
    step = step == null ? fromLog(retained) : step;
    step = step == null ? withoutGivenUpMessages() : step;
    List<Hash> awaited = missingWithGivenUpMessages();
    boolean isRetaining =
        step != null
            || !awaited.isEmpty()
            || prefixEnd(Math.min(retained, now.limit())) > now.boundary();
    step = step == null ? towardsSeal() : step;
    if (step == null && now.minDeadShare().isPresent()) {
      step = mostDead();
      step = step == null ? fromLog(longLogEnd()) : step;
      step = step == null ? merge() : step;
    }
    return new Plan(step, Math.max(wanted, now.seal()), isRetaining, awaited);
  }

  private @Nullable Step release() {
    LogStart messagesFrom = placeUpTo(now.goals().messagesFrom(), catalog.messagesFrom());
    long localFrom =
        catalog.localFiles().stream()
            .mapToLong(file -> file.end().sequence())
            .filter(end -> end <= now.goals().localFrom())
            .max()
            .orElse(catalog.localFrom());
    // readers get 410 for the appends of a dropped file, and 503 for those of a listed one
    Set<Hash> lost = Set.copyOf(now.lost());
    long goneBefore = Math.min(messagesFrom.sequence(), catalog.localFrom());
    List<Catalog.File> remaining =
        catalog.files().stream()
            .dropWhile(file -> file.last() < goneBefore && lost.contains(file.name()))
            .filter(
                file ->
                    file.last() >= messagesFrom.sequence()
                        || (file.streamBytes() > 0 && file.last() >= now.firstHeld()))
            .toList();
    boolean changes =
        !messagesFrom.equals(catalog.messagesFrom())
            || localFrom > catalog.localFrom()
            || remaining.size() < catalog.files().size();
    return changes ? new Step.Release(messagesFrom, localFrom, remaining) : null;
  }

  /** Returns the last end of a file, or the boundary, between a place and a sequence. */
  private LogStart placeUpTo(long sequence, LogStart atLeast) {
    return Stream.concat(
            catalog.files().stream().map(Catalog.File::end), Stream.of(catalog.boundary()))
        .filter(place -> place.sequence() > atLeast.sequence() && place.sequence() <= sequence)
        .reduce(atLeast, (_, later) -> later);
  }

  /** Operators expect a trim to delete its messages, however small their share of a file is. */
  private @Nullable Step withoutGivenUpMessages() {
    return catalog.localFiles().stream()
        .filter(file -> file.last() < catalog.messagesFrom().sequence() && now.mayRead(file))
        .filter(
            file ->
                file.messages() > 0
                    || (now.minDeadShare().isEmpty() && 3 * survey.deadBytes(file) >= file.bytes()))
        .findFirst()
        .map(file -> new Step.Rewrite(List.of(file)))
        .orElse(null);
  }

  private List<Hash> missingWithGivenUpMessages() {
    return catalog.localFilesWithMessagesBefore(catalog.messagesFrom().sequence()).stream()
        .map(Catalog.File::name)
        .filter(now.missing()::contains)
        .toList();
  }

  private @Nullable Step mostDead() {
    Prefix prefix = bestPrefix(Math.min(now.spareFrom(), now.limit()));
    Step best = fromLog(prefix.end());
    double share = best == null ? 0 : prefix.deadShare();
    for (Catalog.File file : catalog.localFiles()) {
      double dead = (double) survey.deadBytes(file) / file.bytes();
      if (dead > share && isWorthwhile(dead) && now.mayRead(file)) {
        best = new Step.Rewrite(List.of(file));
        share = dead;
      }
    }
    return best;
  }

  /** Returns the longest prefix that is worthwhile, with the highest share of any such prefix. */
  private Prefix bestPrefix(long limit) {
    Prefix best = new Prefix(now.boundary(), 0);
    long bytes = now.segments().isEmpty() ? 0 : passedBytes();
    double dead = bytes;
    for (Survey.Stretch stretch : survey.stretches()) {
      bytes += stretch.bytes();
      dead += stretch.deadBytes();
      if (stretch.end() <= limit
          && bytes >= MIN_PREFIX_BYTES
          && isWorthwhile(dead / bytes)
          && (best.deadShare() == 0
              || isWorthwhile((double) stretch.deadBytes() / stretch.bytes()))) {
        best = new Prefix(stretch.end(), Math.max(best.deadShare(), dead / bytes));
      }
    }
    return best;
  }

  /** The part of a segment before the boundary is dead too, and goes only with the rest. */
  private long passedBytes() {
    return now.segments().getFirst().end() - survey.stretches().getFirst().bytes();
  }

  private boolean isWorthwhile(double deadShare) {
    return deadShare >= now.minDeadShare().orElse(Double.POSITIVE_INFINITY);
  }

  private long longLogEnd() {
    int excess = now.segments().size() + 1 - now.longLogSegments();
    return excess <= 0 || now.minDeadShare().isEmpty()
        ? now.boundary()
        : prefixEnd(Math.min(now.spareFrom(), now.segments().get(excess - 1).last() + 1));
  }

  /** A file takes a far smaller neighbour only while it is small, or each merge would copy it. */
  private @Nullable Step merge() {
    List<Catalog.File> files = catalog.localFiles();
    int full = fileBytes(segmentBytes);
    for (int i = 0; i + 1 < files.size(); i++) {
      List<Catalog.File> pair = files.subList(i, i + 2);
      LongSummaryStatistics sizes =
          pair.stream()
              .mapToLong(file -> file.messageBytes() + file.streamBytes())
              .summaryStatistics();
      if (sizes.getSum() <= full / 2
          && sizes.getMax() <= Math.max(2 * sizes.getMin(), full / 8)
          && pair.stream().allMatch(now::mayRead)) {
        return new Step.Rewrite(pair);
      }
    }
    return null;
  }

  /** Unlike other steps, this one is due however little it takes from the log. */
  private @Nullable Step towardsSeal() {
    return now.seal() <= Math.min(now.limit(), now.firstAnchor()) ? fromLogUpTo(now.seal()) : null;
  }

  private @Nullable Step fromLog(long wanted) {
    return fromLogUpTo(prefixEnd(Math.min(wanted, Math.min(now.limit(), now.firstAnchor()))));
  }

  private @Nullable Step fromLogUpTo(long end) {
    long reach =
        now.segments().size() > MAX_SEGMENTS_PER_STEP
            ? now.segments().get(MAX_SEGMENTS_PER_STEP).first()
            : Long.MAX_VALUE;

    return end > now.boundary() ? new Step.FromLog(Math.min(end, reach)) : null;
  }

  /** Returns the last end of a segment up to a sequence; the boundary if that gains too little. */
  private long prefixEnd(long sequence) {
    List<SealedSegment> before =
        now.segments().stream().takeWhile(segment -> segment.last() < sequence).toList();
    return before.stream().mapToLong(SealedSegment::end).sum() < MIN_PREFIX_BYTES
        ? now.boundary()
        : before.getLast().last() + 1;
  }
}
