package io.replog.client;

import java.util.List;

/**
 * A problem that a node lists in its {@link ClusterView}. All texts are for users.
 *
 * @param kind such as {@code NODE_SILENT}; later versions may add kinds
 * @param isCritical whether clients suffer, or data is in danger
 * @param nodes the nodes that have the problem; empty if it belongs to no node
 * @param runbook the section of the manual that has the steps
 */
public record ClusterProblem(
    String kind,
    boolean isCritical,
    List<String> nodes,
    String summary,
    String cause,
    String remedy,
    String runbook) {
  static ClusterProblem of(Json json) {
    return new ClusterProblem(
        json.text("kind", "?"),
        "CRITICAL".equals(json.text("severity")),
        json.texts("nodes"),
        json.text("summary", ""),
        json.text("cause", ""),
        json.text("remedy", ""),
        json.text("runbook", ""));
  }
}
