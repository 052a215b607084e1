package io.replog.node.compaction;

import io.replog.core.Hash;
import io.replog.core.stream.Liveness;
import io.replog.storage.kept.Catalog;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentedLog;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of one survey, and of the step that followed from it.
 *
 * @param next the new catalog, which is durable with its files; null without a step
 * @param newestDeadBytes those of the spared segments, if a third of them is dead and that is worth
 *     an erasure; otherwise 0
 * @param isFinal whether another round in the same situation would find nothing either
 */
record Round(
    StepPlanner.Plan plan,
    @Nullable Hash next,
    long liveBytes,
    long deadBytes,
    long newestDeadBytes,
    boolean isFinal,
    boolean lacksRoom) {

  /** Blocks, so it belongs on a background thread. */
  static Round run(
      SegmentedLog log,
      StepFiles kept,
      Survey survey,
      Situation now,
      boolean mayBuild,
      Refusals refusals) {

    Liveness liveness = new Liveness(now.table(), new StepLookup(log, kept, now, null));
    survey.update(now, liveness);
    StepPlanner.Plan plan = new StepPlanner(now, survey, log.segmentBytes()).plan();
    List<Catalog.File> files = now.catalog().localFiles();
    long passed =
        now.segments().stream().mapToLong(SealedSegment::end).sum()
            - survey.stretches().stream().mapToLong(Survey.Stretch::bytes).sum();
    long dead =
        passed
            + survey.tail().deadBytes()
            + survey.stretches().stream().mapToLong(Survey.Stretch::deadBytes).sum()
            + files.stream().mapToLong(survey::deadBytes).sum();
    long live = now.logBytes() + files.stream().mapToLong(Catalog.File::bytes).sum() - dead;
    List<Survey.Stretch> spared =
        Stream.concat(
                survey.stretches().stream().filter(one -> one.end() > now.spareFrom()),
                Stream.of(survey.tail()))
            .toList();
    long sparedDead = spared.stream().mapToLong(Survey.Stretch::deadBytes).sum();
    // an erasure leaves a few dead entries of its own
    boolean isWorthErasing =
        sparedDead >= log.segmentBytes() / 64
            && 3 * sparedDead >= spared.stream().mapToLong(Survey.Stretch::bytes).sum();
    long newest = isWorthErasing ? sparedDead : 0;
    Step step = plan.step();
    try {
      Hash next =
          step == null || !mayBuild
              ? null
              : kept.directory()
                  .save(new StepBuilder(log, kept, now, liveness).build(step, refusals));
      return new Round(plan, next, live, dead, newest, step == null && survey.isComplete(), false);
    } catch (StepBuilder.NoRoomException e) {
      return new Round(plan, null, live, dead, newest, false, true);
    }
  }
}
