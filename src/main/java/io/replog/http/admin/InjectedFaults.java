package io.replog.http.admin;

import static io.replog.http.admin.ClusterProblem.Severity.CRITICAL;
import static io.replog.http.admin.ClusterProblem.Severity.WARNING;

import io.replog.http.admin.ClusterProblem.Kind;
import io.replog.node.api.Faults;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes the faults of this node for {@link ProblemRules}. A delay with which the node has
 * started is a setting, and no fault.
 *
 * @param areEnabled whether {@code PUT /faults} works on this node
 */
record InjectedFaults(boolean areEnabled, Faults now, Faults initial) {
  static final String REMEDY =
      "end the fault: press \"End faults\" in the dashboard, or send DELETE /faults to the node";

  /** Returns null without a fault. The problem is critical only if appends fail. */
  @Nullable ClusterProblem problem(String node, boolean leads) {
    List<String> names = names();
    if (names.isEmpty()) {
      return null;
    }
    boolean failsAppends = leads && now.errorRate() > 0;
    return Kind.FAULT_INJECTED.of(
        failsAppends ? CRITICAL : WARNING,
        List.of(node),
        "%s has an injected fault: %s".formatted(node, String.join(", ", names)),
        "PUT /faults has set it"
            + (failsAppends ? ", so " + percent(now.errorRate()) + " of the appends get 500" : ""),
        REMEDY);
  }

  boolean hasDelay() {
    return now.delay().isPositive() && !now.delay().equals(initial.delay());
  }

  /** Returns whether a fault drops messages between this node and one of these. */
  boolean cutsOff(List<String> nodes) {
    return now.dropRate() > 0 || nodes.stream().anyMatch(now.partitionedFrom()::contains);
  }

  /** {@code ProblemLines} and the dashboard's stuck.js recognize the faults by these words. */
  private List<String> names() {
    List<String> names = new ArrayList<>();
    if (hasDelay()) {
      names.add("delay " + now.delay().toMillis() + " ms");
    }
    if (now.errorRate() > 0) {
      names.add(percent(now.errorRate()) + " errors");
    }
    if (now.dropRate() > 0) {
      names.add(percent(now.dropRate()) + " of messages lost");
    }
    if (!now.partitionedFrom().isEmpty()) {
      names.add(
          "cut off from " + ProblemRules.names(List.copyOf(new TreeSet<>(now.partitionedFrom()))));
    }
    if (now.diskFull()) {
      names.add("disk full");
    }
    if (now.fsyncDelay().isPositive()) {
      names.add("fsync delay " + now.fsyncDelay().toMillis() + " ms");
    }
    return names;
  }

  private static String percent(double share) {
    return BigDecimal.valueOf(share).movePointRight(2).stripTrailingZeros().toPlainString() + " %";
  }
}
