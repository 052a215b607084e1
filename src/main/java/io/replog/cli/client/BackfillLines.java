package io.replog.cli.client;

import io.replog.client.BackfillStatus;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The lines of {@code replog status} about the kept files that masters still fetch. */
final class BackfillLines {
  private BackfillLines() {}

  /**
   * @param views the nodes' own views, in which a node may appear twice
   */
  static void print(List<ClusterView> views, PrintWriter out) {
    Map<String, BackfillStatus> byNode = new TreeMap<>(NodeNames.ORDER);
    for (ClusterView view : views) {
      CompactionStatus compaction = view.compaction();
      BackfillStatus backfill = compaction == null ? null : compaction.backfill();
      if (backfill != null) {
        byNode.put(view.node(), backfill);
      }
    }
    byNode.forEach(
        (node, backfill) ->
            ProblemLines.println(
                out,
                "Backfill: %s still fetches %s of kept files, and reads them from the secondaries."
                    .formatted(node, StorageLines.size(backfill.bytes()))));
  }
}
