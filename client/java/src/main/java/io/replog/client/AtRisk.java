package io.replog.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries that would be lost if some nodes failed now and never came back.
 *
 * @param without ids of these nodes
 * @param lost entries that no remaining secondary has on its disk
 * @param answered maximum number of lost entries that the master has answered with success
 * @param readOnly whether the remaining nodes could accept no appends
 * @param archive null without an archive, and in a {@link ClusterView}, which has its own
 * @param missingFiles how many kept files each node lacks, without the nodes that have them all
 * @param json the unparsed response; empty if this is a part of a {@link ClusterView}
 */
public record AtRisk(
    List<String> without,
    List<Range> lost,
    long answered,
    boolean readOnly,
    @Nullable ArchiveStatus archive,
    Map<String, Long> missingFiles,
    String json) {

  /** Entries in a row. */
  public record Range(long from, long to) {}

  /** Parses the response. */
  static AtRisk of(Json answer, String json) {
    Map<String, Long> missing = new TreeMap<>();
    Json counts = answer.object("missingFiles");
    if (counts != null) {
      counts.membersExcept().keySet().forEach(node -> missing.put(node, counts.number(node, 0)));
    }
    return new AtRisk(
        answer.texts("without"),
        ranges(answer.objects("lost")),
        answer.number("answered", 0),
        answer.isTrue("readOnly"),
        answer.object("archive", ArchiveStatus::of),
        missing,
        json);
  }

  static List<Range> ranges(List<Json> objects) {
    List<Range> ranges = new ArrayList<>();
    for (Json range : objects) {
      Long from = range.number("from");
      Long to = range.number("to");
      if (from != null && to != null) {
        ranges.add(new Range(from, to));
      }
    }
    return ranges;
  }
}
