package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cluster.kubernetes.ClusterObjects.Event;
import io.replog.core.Condition;
import io.replog.core.NodeRole;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.Views;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ViewEventsTest {
  private ClusterView before = Views.of(NodeRole.STANDBY, ReadOnlyReason.NOT_ACTIVE, 0);

  @Test
  void theActiveMasterReportsEachChangeOnce() {
    var a = Views.secondary("a", ReplicationState.STREAMING, 0);
    var b = Views.secondary("b", ReplicationState.STREAMING, 0);
    var full = Views.secondary("b", ReplicationState.CANNOT_STORE, 0);
    assertThat(next(NodeRole.STANDBY, ReadOnlyReason.NOT_ACTIVE, a)).isEmpty();
    assertThat(next(NodeRole.MASTER, null, a)).containsExactly("TookOver");
    assertThat(next(NodeRole.MASTER, null, a, b)).containsExactly("MemberJoined");
    assertThat(next(NodeRole.MASTER, null, b)).containsExactly("MemberLeft");
    assertThat(next(NodeRole.MASTER, ReadOnlyReason.NO_QUORUM, full))
        .containsExactly("QuorumLost", "CannotStore");
    assertThat(next(NodeRole.MASTER, ReadOnlyReason.NO_QUORUM, full)).isEmpty();
    assertThat(next(NodeRole.MASTER, null, b)).containsExactly("QuorumRestored");
    assertThat(next(NodeRole.MASTER, ReadOnlyReason.DISK_FULL, b)).containsExactly("DiskFull");
    assertThat(next(NodeRole.STANDBY, ReadOnlyReason.DISK_FAILED, b)).containsExactly("DiskFailed");
  }

  @Test
  void oneMasterReportsAConditionWhenItBegins() {
    var a = Views.secondary("a", ReplicationState.STREAMING, 0);
    ClusterView active = Views.of(NodeRole.MASTER, null, 0, a);
    ClusterView standby = Views.of(NodeRole.STANDBY, ReadOnlyReason.NOT_ACTIVE, 0, a);
    Event own = new Event(true, "NodeSick", active.node() + " has DISK_STALLED: 5 s");

    assertThat(ViewEvents.between(active, stalled(active, 5)))
        .containsExactly(own, new Event(true, "NodeSick", "a has DISK_STALLED: 5 s"));
    assertThat(ViewEvents.between(standby, stalled(standby, 5))).containsExactly(own);
    assertThat(ViewEvents.between(stalled(active, 5), stalled(active, 6))).isEmpty();
  }

  private static ClusterView stalled(ClusterView view, long seconds) {
    return view.withConditions(
        Stream.of(view.node(), "other-master", "a")
            .map(
                id ->
                    new Condition(id, Condition.Kind.DISK_STALLED, seconds * 1000, seconds + " s"))
            .toList());
  }

  private List<String> next(NodeRole role, ReadOnlyReason reason, ClusterView.Secondary... nodes) {
    ClusterView now = Views.of(role, reason, 0, nodes);
    List<Event> events = ViewEvents.between(before, now);
    before = now;
    return events.stream().map(Event::reason).toList();
  }
}
