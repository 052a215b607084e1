package io.replog.server;

import io.replog.cluster.kubernetes.ClusterObjects.Event;
import io.replog.core.Condition;
import io.replog.core.NodeRole;
import io.replog.core.ReplicationState;
import io.replog.core.Seat;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Derives Kubernetes Events from two consecutive views of a master. */
final class ViewEvents {
  private ViewEvents() {}

  /** Each master reports its own disk. Only the active one reports the cluster. */
  static List<Event> between(ClusterView before, ClusterView now) {
    List<Event> events = new ArrayList<>();
    String self = now.node();
    if (begins(ReadOnlyReason.DISK_FULL, before, now)) {
      events.add(new Event(true, "DiskFull", "the disk of " + self + " is full"));
    }
    if (begins(ReadOnlyReason.DISK_FAILED, before, now)) {
      events.add(new Event(true, "DiskFailed", "the disk of " + self + " has failed"));
    }
    List<Condition> known = reported(before).map(Condition::withoutMeasurements).toList();
    reported(now)
        .filter(one -> !known.contains(one.withoutMeasurements()))
        .map(one -> "%s has %s: %s".formatted(one.node(), one.condition(), one.detail()))
        .forEach(message -> events.add(new Event(true, "NodeSick", message)));
    if (now.role() != NodeRole.MASTER) {
      return events;
    }
    if (before.role() != NodeRole.MASTER) {
      events.add(new Event(false, "TookOver", self + " leads in epoch " + now.epoch()));
    }
    if (begins(ReadOnlyReason.NO_QUORUM, before, now)) {
      events.add(new Event(true, "QuorumLost", self + " reaches no majority and refuses appends"));
    }
    if (before.readOnlyReason() == ReadOnlyReason.NO_QUORUM && now.readWrite()) {
      events.add(new Event(false, "QuorumRestored", self + " accepts appends again"));
    }
    added(voters(before), voters(now))
        .forEach(node -> events.add(new Event(false, "MemberJoined", node + " has a vote")));
    added(voters(now), voters(before))
        .forEach(
            node -> events.add(new Event(false, "MemberLeft", node + " has no vote any more")));
    added(notStoring(before), notStoring(now))
        .map(node -> "the disk of " + node + " is full or has failed")
        .forEach(message -> events.add(new Event(true, "CannotStore", message)));
    return events;
  }

  /** Returns the master's own conditions, and those of the secondaries if it is active. */
  private static Stream<Condition> reported(ClusterView view) {
    return view.conditions().stream()
        .filter(one -> one.node().equals(view.node()) || leads(view, one.node()));
  }

  private static boolean leads(ClusterView view, String secondary) {
    return view.role() == NodeRole.MASTER
        && view.nodes().stream().anyMatch(node -> node.node().equals(secondary));
  }

  private static boolean begins(ReadOnlyReason reason, ClusterView before, ClusterView now) {
    return now.readOnlyReason() == reason && before.readOnlyReason() != reason;
  }

  private static Stream<String> added(List<String> before, List<String> now) {
    return now.stream().filter(node -> !before.contains(node));
  }

  private static List<String> voters(ClusterView view) {
    return view.membership().committed().seats().stream()
        .filter(seat -> seat.store() != null)
        .map(Seat::node)
        .toList();
  }

  private static List<String> notStoring(ClusterView view) {
    return view.nodes().stream()
        .filter(node -> node.state() == ReplicationState.CANNOT_STORE)
        .map(ClusterView.Secondary::node)
        .toList();
  }
}
