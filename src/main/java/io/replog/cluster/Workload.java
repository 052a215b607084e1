package io.replog.cluster;

import java.util.Collection;
import java.util.List;

/**
 * What an orchestrator such as Kubernetes wants of the secondaries. All components come from one
 * response, because one upgrade can change several.
 *
 * @param name the kind and the name of the workload, for people
 * @param firstOrdinal the number in the node id of the first replica
 * @param members the secondaries that the cluster should have
 * @param keepsDisks whether the disk of a secondary remains when the secondary is scaled away
 * @param isPaused whether an operator has declared zero replicas to be a pause
 */
public record Workload(
    String name, int firstOrdinal, List<Member> members, boolean keepsDisks, boolean isPaused) {
  private static final String ID_PREFIX = "secondary-";

  public Workload {
    members = List.copyOf(members);
  }

  /** Returns the node id of the replica with this ordinal. */
  public static String nodeId(int ordinal) {
    return ID_PREFIX + ordinal;
  }

  /** Returns the smallest number of replicas with which all of these nodes run. */
  public int replicasFor(Collection<String> nodes) {
    return nodes.stream()
        .filter(node -> node.matches(ID_PREFIX + "\\d{1,9}"))
        .mapToInt(node -> Integer.parseInt(node.substring(ID_PREFIX.length())) - firstOrdinal + 1)
        .max()
        .orElse(0);
  }
}
