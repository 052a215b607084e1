package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster as one node knows it. A value is null if that node does not know it.
 *
 * @param modeDetail why a master-capable node does not lead although no other master does, or why
 *     the active master refuses appends, as a text for users
 * @param nodes the secondaries
 * @param masters the other master-capable nodes
 * @param atRisk what the loss of each node would cost; empty unless the node is the active master
 * @param json the unparsed response
 */
public record ClusterView(
    @Nullable String clusterId,
    String node,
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
    List<AtRisk> atRisk,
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
   * Why a node that answers cannot do its work.
   *
   * @param condition the kind, such as {@code DISK_STALLED}; later releases may add kinds
   * @param sinceMs milliseconds for which the node has had the condition
   * @param detail the measurement, as a text for users
   */
  public record Condition(String node, String condition, long sinceMs, String detail) {}

  /**
   * Returns the conditions of this node, and on a master or standby also those of the nodes that it
   * hears. Nodes of release 0.5.0 or earlier report none.
   */
  public List<Condition> conditions() {
    return parsed().objects("conditions").stream()
        .map(
            one ->
                new Condition(
                    requireNonNullElse(one.text("node"), "?"),
                    requireNonNullElse(one.text("condition"), "?"),
                    requireNonNullElse(one.number("sinceMs"), 0L),
                    requireNonNullElse(one.text("detail"), "")))
        .toList();
  }

  /**
   * A node's certificate or its authority, with less than a tenth of its validity left.
   *
   * @param notAfter the end of the validity, such as {@code 2027-03-01T12:00:00Z}
   */
  public record ExpiringCertificate(String subject, String notAfter) {}

  /**
   * Returns null unless this node needs a new certificate. Release 0.6.0 and earlier report none.
   */
  public @Nullable ExpiringCertificate expiringCertificate() {
    Json found = member("expiringCertificate");
    return found == null
        ? null
        : new ExpiringCertificate(
            requireNonNullElse(found.text("subject"), "?"),
            requireNonNullElse(found.text("notAfter"), "?"));
  }

  /**
   * Returns by how many milliseconds the active master's wall clock is ahead of the timestamps of
   * new entries; null unless that master has answered, and they differ by over 10 s.
   */
  public @Nullable Long clockOffsetMs() {
    return parsed().number("clockOffsetMs");
  }

  /**
   * Returns the id and URL of each secondary that this master lists, but has dropped. Release 0.7.0
   * and earlier report none.
   */
  public List<NodeView> droppedSecondaries() {
    return parsed().objects("droppedSecondaries").stream().map(ClusterView::nodeView).toList();
  }

  /** Returns the state of the archive; null if the response names none. */
  public @Nullable ArchiveStatus archive() {
    return ArchiveStatus.in(json);
  }

  /** Returns the entries that the archive lacks, unless an operator has accepted their loss. */
  public List<AtRisk.Range> archiveGaps() {
    return ArchiveStatus.gapsIn(json);
  }

  /** Returns whether the committed configuration has a seat for this secondary. */
  public boolean hasSeat(String secondary) {
    Json configuration = member("configuration");
    return configuration != null
        && configuration.objects("seats").stream()
            .anyMatch(seat -> secondary.equals(seat.text("node")));
  }

  /** Returns an object in the response; null if there is none with this name. */
  @Nullable Json member(String name) {
    return parsed().object(name);
  }

  private Json parsed() {
    try {
      return Json.read(json.isEmpty() ? "{}" : json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses the response. Returns null if a required member is missing. */
  static @Nullable ClusterView of(Json answer, String json) {
    String node = answer.text("node");
    String role = answer.text("role");
    if (node == null || role == null) {
      return null;
    }
    Json active = answer.object("active");
    Json quorum = answer.object("quorum");
    return new ClusterView(
        answer.text("clusterId"),
        node,
        role,
        answer.text("mode"),
        answer.text("modeReason"),
        answer.text("modeDetail"),
        answer.number("epoch"),
        answer.number("firstSequence"),
        answer.number("lastSequence"),
        answer.number("committedSequence"),
        active == null ? null : new Active(active.text("node"), active.url("url")),
        quorum == null
            ? null
            : new Quorum(
                quorum.number("copies"), quorum.number("majority"), quorum.number("available")),
        answer.objects("nodes").stream().map(ClusterView::nodeView).toList(),
        answer.objects("masters").stream().map(ClusterView::nodeView).toList(),
        answer.objects("atRisk").stream().map(part -> AtRisk.of(part, "")).toList(),
        json);
  }

  private static NodeView nodeView(Json node) {
    String name = node.text("node");
    return new NodeView(
        name == null ? "?" : name,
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
