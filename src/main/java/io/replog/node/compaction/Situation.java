package io.replog.node.compaction;

import io.replog.core.ElapsedTime;
import io.replog.core.Hash;
import io.replog.core.stream.StreamTable;
import io.replog.node.retention.StepTrimmer.Goals;
import io.replog.storage.kept.Catalog;
import io.replog.storage.log.SealedSegment;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * All that one step depends on. The node's thread takes it, and a background thread uses it.
 *
 * @param missing the local files that this master has yet to fetch
 * @param applied the last sequence in the table
 * @param segments the sealed segments that end at or after the boundary
 * @param logBytes the size of those and of the active segment
 * @param spareFrom newer entries are left alone, because they often die soon
 * @param longLogSegments a longer log is compacted even if it is live
 * @param limit the boundary may not pass it, whatever the anchors do
 * @param firstAnchor the boundary may not pass it yet
 * @param firstHeld only streams that are trimmed with the log have earlier appends
 * @param minDeadShare the share that is worth a step; empty while the switch is off
 * @param roomBytes what a new file may take on the fullest disk
 * @param seal where an erasure needs the boundary, or 0
 */
record Situation(
    Catalog catalog,
    List<Hash> lost,
    Set<Hash> missing,
    StreamTable.Snapshot table,
    long applied,
    List<SealedSegment> segments,
    long logBytes,
    long spareFrom,
    int longLogSegments,
    long limit,
    long firstAnchor,
    long firstHeld,
    Goals goals,
    OptionalDouble minDeadShare,
    long roomBytes,
    long seal,
    ElapsedTime.Gaps gaps) {

  /** Returns whether a step may read a local file. It leaves every other file as it is. */
  boolean mayRead(Catalog.File file) {
    return !lost.contains(file.name()) && !missing.contains(file.name());
  }

  long boundary() {
    return catalog.boundary().sequence();
  }
}
