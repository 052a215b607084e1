package io.replog.client;

import org.jspecify.annotations.Nullable;

/**
 * The state of compaction. Only the active master knows the state, the bytes and what holds it.
 *
 * @param state {@code starting}, {@code on} or {@code paused}
 * @param boundary the first sequence after the kept files
 * @param heldBy why no step is possible; null if nothing holds compaction
 * @param missingFiles kept files that the node still has to fetch or repair
 * @param lostFiles kept files that an operator has given up
 * @param erasedBefore see {@link ErasureStatus}
 * @param erasureWaitsFor null unless an erasure runs
 * @param backfill null unless the node runs a backfill
 */
public record CompactionStatus(
    @Nullable String state,
    long boundary,
    long liveBytes,
    long deadBytes,
    @Nullable String heldBy,
    long missingFiles,
    long lostFiles,
    long erasedBefore,
    @Nullable String erasureWaitsFor,
    @Nullable BackfillStatus backfill) {

  static CompactionStatus of(Json json) {
    return new CompactionStatus(
        json.text("state"),
        json.number("boundary", 0),
        json.number("liveBytes", 0),
        json.number("deadBytes", 0),
        json.text("heldBy"),
        json.number("missingFiles", 0),
        json.number("lostFiles", 0),
        json.number("erasedBefore", 0),
        json.text("erasureWaitsFor"),
        json.object("backfill", BackfillStatus::of));
  }
}
