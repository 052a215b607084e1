package io.replog.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.replication.http.OldPeers;
import java.util.List;

/**
 * An element of {@code problems} in {@code GET /cluster}. {@code replog status} and the dashboard
 * show it without knowing its kind, so a new kind needs only a rule in {@link ProblemRules}.
 *
 * @param nodes the nodes that have the problem; empty if it belongs to no node
 * @param summary a headline that fits the dashboard's header
 * @param cause a clause with the facts
 * @param remedy a clause that begins with the harmless steps
 * @param view the view of the dashboard that has the details
 * @param runbook the section of the manual that has the steps
 */
@Serdeable.Serializable
@JsonInclude(JsonInclude.Include.ALWAYS)
record ClusterProblem(
    Kind kind,
    Severity severity,
    List<String> nodes,
    String summary,
    String cause,
    String remedy,
    String view,
    String runbook) {

  enum Severity {
    /** Clients suffer, or data is in danger. */
    CRITICAL,
    WARNING
  }

  /** The names are part of the HTTP API. */
  enum Kind {
    NO_MASTER("replication", "troubleshooting.md#no-master-leads"),
    APPENDS_REFUSED("replication", "troubleshooting.md#appends-are-refused-with-503-reads-work"),
    APPENDS_WAIT("replication", "troubleshooting.md#appends-hang-or-get-202"),
    NODE_SILENT("replication", "troubleshooting.md#a-node-is-down"),
    NODE_SICK("replication", "troubleshooting.md#a-node-is-sick"),
    DISKS_LOST("replication", "recovery.md#a-majority-of-the-disks-is-gone"),
    DISCOVERY_DOWN(
        "replication", "troubleshooting.md#what-the-master-hears-from-the-kubernetes-api"),
    SHARED_MACHINE("replication", "troubleshooting.md#one-machine-has-too-many-nodes"),
    ONLY_COPY("replication", "kubernetes.md#scale-to-zero"),
    LOG_DAMAGED("replication", "recovery.md#a-log-is-damaged"),
    OTHER_CLUSTER("replication", "troubleshooting.md#what-status-says"),
    OLD_PEER("replication", OldPeers.RUNBOOK),
    DIVERGED("replication", "troubleshooting.md#what-status-says"),
    STORES_NOTHING("replication", "troubleshooting.md#a-secondary-falls-behind"),
    FAULT_INJECTED("replication", "troubleshooting.md#a-fault-is-injected"),
    LIMIT_NEAR("replication", "troubleshooting.md#a-limit-is-nearly-reached"),
    CERTIFICATE_EXPIRES("replication", "security.md#a-certificate-expires"),
    STREAM_TABLE_FULL("streams", "troubleshooting.md#a-request-to-a-stream-fails"),
    DISK_SPACE("storage", "troubleshooting.md#a-disk-is-full"),
    ARCHIVE_FAILS("storage", "backup.md#the-archive-is-behind"),
    ARCHIVE_HAS_GAP("storage", "backup.md#gaps"),
    KEPT_FILES_MISSING("storage", "recovery.md#a-kept-file-is-damaged-or-lost"),
    BACKFILL_WAITS("storage", "kubernetes.md#a-new-master-fetches-the-kept-files"),
    STEP_REFUSED("storage", "disk-space.md#the-audit-has-refused-a-step"),
    COMPACTION_WAITS("storage", "disk-space.md#what-compaction-waits-for"),
    ERASURE_WAITS("storage", "erasure.md#what-an-erasure-waits-for"),
    RETENTION_WAITS("storage", "disk-space.md#a-disk-grows");

    private final String view;
    private final String section;

    Kind(String view, String section) {
      this.view = view;
      this.section = section;
    }

    ClusterProblem of(
        Severity severity, List<String> nodes, String summary, String cause, String remedy) {
      return new ClusterProblem(
          this, severity, nodes, summary, cause, remedy, view, "docs/operate/" + section);
    }
  }

  /** Returns this problem as one that has the cause, the remedy and the runbook of another. */
  ClusterProblem causedBy(ClusterProblem other) {
    return new ClusterProblem(
        kind, severity, nodes, summary, other.cause, other.remedy, view, other.runbook);
  }

  /** Returns this problem as the cause of what clients suffer. */
  ClusterProblem withEffect(String newSummary, String newCause) {
    return new ClusterProblem(
        kind, Severity.CRITICAL, nodes, newSummary, newCause, remedy, view, runbook);
  }
}
