package io.replog.client;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster as one node knows it. A value is null if that node does not know it.
 *
 * @param version the node's version of replog
 * @param modeDetail why a master-capable node does not lead although no other master does, or why
 *     the active master refuses appends, as a text for users
 * @param nodes the secondaries
 * @param masters the other master-capable nodes
 * @param links the open links of a master to secondaries, or of a secondary to masters
 * @param atRisk what the loss of each node would cost; empty unless the node is the active master
 * @param seats the secondaries that have a seat in the committed configuration
 * @param droppedSecondaries the id and URL of each secondary that this master lists, but has
 *     dropped
 * @param conditions those of this node, and on a master or standby also those of the nodes that it
 *     hears
 * @param problems the active master lists those of the cluster, and every node lists its own
 * @param discovery null unless the node is a master or standby that Kubernetes runs
 * @param streams null if the node has no streams
 * @param compaction null if compaction has never been on
 * @param expiringCertificate null unless this node needs a new certificate
 * @param clockOffsetMs by how much the active master's wall clock is ahead of the timestamps of new
 *     entries; null unless that master has answered, and they differ by over 10 s
 * @param delayMs the artificial delay of every entry; null without one
 * @param json the unparsed response, for printing
 */
public record ClusterView(
    @Nullable String clusterId,
    String node,
    String version,
    String role,
    @Nullable String mode,
    @Nullable String modeReason,
    @Nullable String modeDetail,
    @Nullable Long epoch,
    @Nullable Long firstSequence,
    @Nullable Long lastSequence,
    @Nullable Long committedSequence,
    @Nullable Active active,
    @Nullable Quorum quorum,
    List<NodeView> nodes,
    List<NodeView> masters,
    List<Link> links,
    List<AtRisk> atRisk,
    List<String> seats,
    List<NodeView> droppedSecondaries,
    List<Condition> conditions,
    List<ClusterProblem> problems,
    @Nullable Discovery discovery,
    @Nullable StorageStatus storage,
    @Nullable StreamsStatus streams,
    @Nullable CompactionStatus compaction,
    @Nullable ArchiveStatus archive,
    @Nullable ExpiringCertificate expiringCertificate,
    @Nullable Long clockOffsetMs,
    @Nullable Long delayMs,
    String json) {

  /** The active master. */
  public record Active(@Nullable String node, @Nullable String url) {}

  /** The number of copies: configured, needed for a majority, and available now. */
  public record Quorum(@Nullable Long copies, @Nullable Long majority, @Nullable Long available) {}

  /** Another node. */
  public record NodeView(
      String node,
      @Nullable String role,
      @Nullable String url,
      @Nullable String status,
      @Nullable Boolean voting,
      @Nullable String state,
      @Nullable Long lastSequence,
      @Nullable Long lag,
      @Nullable Long lastContactMs) {}

  /**
   * An open link to another node.
   *
   * @param version that node's version of replog
   */
  public record Link(String node, String version) {}

  /**
   * Why a node that answers cannot do its work.
   *
   * @param condition the kind, such as {@code DISK_STALLED}; later versions may add kinds
   * @param sinceMs milliseconds for which the node has had the condition
   * @param detail the measurement, as a text for users
   */
  public record Condition(String node, String condition, long sinceMs, String detail) {}

  /**
   * What a node knows from the Kubernetes API.
   *
   * @param machines the machine of each node by its id
   */
  public record Discovery(Map<String, String> machines) {}

  /**
   * A node's certificate or its authority, with less than a tenth of its validity left.
   *
   * @param notAfter the end of the validity, such as {@code 2027-03-01T12:00:00Z}
   */
  public record ExpiringCertificate(String subject, String notAfter) {}

  /** Parses the response. Returns null if a required member is missing. */
  static @Nullable ClusterView of(Json answer, String json) {
    String node = answer.text("node");
    String role = answer.text("role");
    if (node == null || role == null) {
      return null;
    }
    Json configuration = answer.object("configuration");
    return new ClusterView(
        answer.text("clusterId"),
        node,
        answer.text("version", "?"),
        role,
        answer.text("mode"),
        answer.text("modeReason"),
        answer.text("modeDetail"),
        answer.number("epoch"),
        answer.number("firstSequence"),
        answer.number("lastSequence"),
        answer.number("committedSequence"),
        answer.object("active", one -> new Active(one.text("node"), one.url("url"))),
        answer.object(
            "quorum",
            one ->
                new Quorum(one.number("copies"), one.number("majority"), one.number("available"))),
        answer.objects("nodes", ClusterView::nodeView),
        answer.objects("masters", ClusterView::nodeView),
        answer.objects("links", one -> new Link(one.text("node", "?"), one.text("version", "?"))),
        answer.objects("atRisk", part -> AtRisk.of(part, "")),
        configuration == null
            ? List.of()
            : configuration.objects("seats", seat -> seat.text("node", "?")),
        answer.objects("droppedSecondaries", ClusterView::nodeView),
        answer.objects("conditions", ClusterView::condition),
        answer.objects("problems", ClusterProblem::of),
        answer.object("discovery", ClusterView::discovery),
        answer.object("storage", StorageStatus::of),
        answer.object("streams", StreamsStatus::of),
        answer.object("compaction", CompactionStatus::of),
        answer.object("archive", ArchiveStatus::of),
        answer.object(
            "expiringCertificate",
            one -> new ExpiringCertificate(one.text("subject", "?"), one.text("notAfter", "?"))),
        answer.number("clockOffsetMs"),
        answer.number("delayMs"),
        json);
  }

  private static Condition condition(Json one) {
    return new Condition(
        one.text("node", "?"),
        one.text("condition", "?"),
        one.number("sinceMs", 0),
        one.text("detail", ""));
  }

  private static Discovery discovery(Json one) {
    Json machines = one.object("machines");
    return new Discovery(machines == null ? Map.of() : machines.membersExcept());
  }

  private static NodeView nodeView(Json node) {
    return new NodeView(
        node.text("node", "?"),
        node.text("role"),
        node.url("url"),
        node.text("status"),
        node.bool("voting"),
        node.text("state"),
        node.number("lastSequence"),
        node.number("lag"),
        node.number("lastContactMs"));
  }
}
