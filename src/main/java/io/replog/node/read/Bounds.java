package io.replog.node.read;

import io.replog.core.ReadConcern;
import io.replog.node.api.Node.Watermarks;
import java.util.List;

/**
 * The part of the log that a response of {@code GET /messages} may show.
 *
 * @param last last sequence that the read concern shows
 * @param committed the committed sequence
 * @param manualEntries messages of {@code POST /replicate}, shown instead of the log; empty on a
 *     node that belongs to a cluster
 */
public record Bounds(long last, long committed, List<String> manualEntries) {
  /**
   * Returns the bounds for a read concern.
   *
   * @param readIndex the committed sequence that a quorum confirmed; 0 for other read concerns
   */
  public static Bounds of(
      ReadConcern concern, long readIndex, List<String> manualEntries, Watermarks marks) {
    long committed = Math.max(readIndex, marks.committedSequence());
    if (concern != ReadConcern.LOCAL) {
      return new Bounds(committed, committed, List.of());
    }
    return manualEntries.isEmpty()
        ? new Bounds(marks.lastSequence(), committed, manualEntries)
        : new Bounds(manualEntries.size(), committed, manualEntries);
  }
}
