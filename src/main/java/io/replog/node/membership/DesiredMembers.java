package io.replog.node.membership;

import io.replog.cluster.Member;
import io.replog.cluster.MemberSource;
import io.replog.core.Configuration;
import io.replog.core.Seat;
import io.replog.node.api.ClusterView;
import io.replog.node.local.NodeLoop;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The secondaries that the cluster should have, according to a {@link MemberSource} such as
 * Kubernetes, and the addresses at which secondaries answer. {@code MasterNode} stores here what
 * the source reports. The last known list stays valid while the source is unavailable. Without a
 * source ({@link #isConfigured} is false) the members are a declared list or register themselves.
 *
 * <p>On the node's thread only.
 */
public final class DesiredMembers {
  private final @Nullable MemberSource source;
  private final NodeLoop loop;
  private @Nullable List<Member> members;
  private Set<String> urls = Set.of();
  private Map<String, String> machines = Map.of();
  private long refreshedAtNanos;
  private boolean refreshed;
  private long succeededAtNanos;
  private @Nullable String failure = "the members have not been looked up yet";

  DesiredMembers(@Nullable MemberSource source, NodeLoop loop) {
    this.source = source;
    this.loop = loop;
  }

  /** Returns the name of the source, for messages. */
  public String name() {
    return source == null ? "no source" : source.name();
  }

  /** Returns whether there is a source. */
  public boolean isConfigured() {
    return source != null;
  }

  /** Returns whether the source has delivered a list yet. */
  public boolean isKnown() {
    return members != null;
  }

  /** Returns the desired secondaries; empty while the list is unknown. */
  public List<Member> members() {
    return members == null ? List.of() : members;
  }

  Optional<Member> member(String node) {
    return members().stream().filter(member -> member.id().equals(node)).findFirst();
  }

  /** Returns whether a node is desired. While the list is unknown, every node with a seat is. */
  boolean isDesired(String node, Configuration newest) {
    return isKnown() ? member(node).isPresent() : newest.seat(node).isPresent();
  }

  /** Returns whether the list is known and does not have this seat's node. */
  boolean isUndesired(Seat seat) {
    return isKnown() && member(seat.node()).isEmpty();
  }

  /**
   * Returns the addresses at which secondaries answer. The source does not know which node has
   * which address.
   */
  Set<String> urls() {
    return urls;
  }

  public void members(List<Member> now) {
    members = List.copyOf(now);
    refreshed = true;
    refreshedAtNanos = loop.nanoTime();
    succeededAtNanos = refreshedAtNanos;
    failure = null;
  }

  public void urls(Set<String> now) {
    urls = Set.copyOf(now);
  }

  public void machines(Map<String, String> now) {
    machines = Map.copyOf(now);
  }

  public void unavailable(String why) {
    refreshed = true;
    refreshedAtNanos = loop.nanoTime();
    failure = why;
  }

  /**
   * Returns whether the source has looked up the members after this time of the node's clock,
   * successfully or not.
   */
  boolean refreshedSince(long nanos) {
    return refreshed && refreshedAtNanos - nanos > 0;
  }

  /** Asks the source to look up the members again. */
  void refresh() {
    if (source != null) {
      source.refresh();
    }
  }

  /** Returns the state of the source for {@code /cluster}, null without a source. */
  public ClusterView.@Nullable Discovery view() {
    if (source == null) {
      return null;
    }
    Long age = isKnown() ? (loop.nanoTime() - succeededAtNanos) / 1_000_000 : null;
    ClusterView.Reachable status =
        failure == null ? ClusterView.Reachable.UP : ClusterView.Reachable.DOWN;
    return new ClusterView.Discovery(source.name(), status, age, failure, machines);
  }
}
