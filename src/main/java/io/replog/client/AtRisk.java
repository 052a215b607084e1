package io.replog.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries that would be lost if some nodes failed now and never came back.
 *
 * @param without ids of these nodes
 * @param lost entries that no remaining secondary has on its disk
 * @param answered maximum number of lost entries that the master has answered with success
 * @param readOnly whether the remaining nodes could accept no appends
 * @param json the unparsed response; empty if this is a part of a {@link ClusterView}
 */
public record AtRisk(
    List<String> without, List<Range> lost, long answered, boolean readOnly, String json) {

  /** Entries in a row. */
  public record Range(long from, long to) {}

  /** Returns the state of the archive; null if the response names none. */
  public @Nullable ArchiveStatus archive() {
    return ArchiveStatus.in(json);
  }

  /** Returns the entries that the archive lacks, unless an operator has accepted their loss. */
  public List<Range> archiveGaps() {
    return ArchiveStatus.gapsIn(json);
  }

  /** Returns how many kept files each node lacks, without the nodes that have them all. */
  public Map<String, Long> missingFiles() {
    Json counts;
    try {
      counts = json.isEmpty() ? null : Json.read(json).object("missingFiles");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, Long> missing = new TreeMap<>();
    if (counts != null) {
      counts
          .membersExcept()
          .keySet()
          .forEach(node -> missing.put(node, Objects.requireNonNullElse(counts.number(node), 0L)));
    }
    return missing;
  }

  /** Parses the response. */
  static AtRisk of(Json answer, String json) {
    Long answered = answer.number("answered");
    return new AtRisk(
        answer.texts("without"),
        ranges(answer.objects("lost")),
        answered == null ? 0 : answered,
        Boolean.TRUE.equals(answer.bool("readOnly")),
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
