package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing the nodes' logs.
 *
 * @param sequence the sequence up to which the logs were compared
 * @param json the unparsed response
 */
public record LogComparison(long sequence, boolean equal, List<NodeEquality> nodes, String json) {

  /**
   * The log of one node compared with the master's log.
   *
   * @param equal null if the node did not respond
   * @param firstDifference the first sequence at which the logs differ, or null
   */
  public record NodeEquality(
      String node,
      @Nullable Boolean equal,
      @Nullable String hash,
      @Nullable Long firstDifference) {}

  /** Parses the response. Returns null if a required member is missing. */
  static @Nullable LogComparison of(Json answer, String json) {
    Long sequence = answer.number("sequence");
    if (sequence == null) {
      return null;
    }
    return new LogComparison(
        sequence,
        Boolean.TRUE.equals(answer.bool("equal")),
        answer.objects("nodes").stream().map(LogComparison::node).toList(),
        json);
  }

  private static NodeEquality node(Json node) {
    String name = node.text("node");
    return new NodeEquality(
        name == null ? "?" : name,
        node.bool("equal"),
        node.text("hash"),
        node.number("firstDifference"));
  }
}
