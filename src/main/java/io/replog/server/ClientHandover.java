package io.replog.server;

import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.connection.ConnectionRelay;
import io.replog.http.response.OpenResponses;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.MasterNode;
import io.replog.node.api.ClusterView;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the clients of a stopping master to its successor, so that a planned change on Kubernetes
 * fails no request. The successor is a standby, or a new pod that needs this master's disk. Each
 * wait has a limit, after which the master stops anyway. A stopping secondary only ends its
 * connections in the same way.
 */
final class ClientHandover {
  private static final Logger LOG = LoggerFactory.getLogger(ClientHandover.class);
  private static final Duration POLL = Duration.ofMillis(10);

  /** In this time a busy client sends a request, and learns that its connection ends. */
  private static final Duration NOTICE = Duration.ofSeconds(1);

  /** New appends wait for this long at most while the earlier ones finish. */
  private static final Duration TO_FINISH = Duration.ofSeconds(3);

  private static final Duration TO_BECOME_READY = Duration.ofSeconds(20);

  /** In this time all machines learn of a change of the Service. */
  private static final Duration PROPAGATION = Duration.ofSeconds(2);

  private final MasterNode node;
  private final ConnectionDrain drain;

  ClientHandover(MasterNode node, ConnectionDrain drain) {
    this.node = node;
    this.drain = drain;
  }

  /** Returns when the clients of a stopping secondary have had their last responses. */
  static void toOtherSecondaries(ConnectionDrain drain) {
    drain.begin();
    pause(NOTICE);
    drain.closeIdle();
    await("requests", TO_FINISH, drain::isCompleteForClients);
  }

  boolean hasOtherMaster() {
    return node.cluster().masters().stream()
        .anyMatch(other -> other.status() != NodeStatus.UNHEALTHY);
  }

  /** Returns when another master leads, and this one has answered or forwarded all requests. */
  void toOtherMaster() {
    giveNotice();
    boolean led = node.role() == NodeRole.MASTER;
    node.retire(TO_FINISH);
    if (led) {
      await("takeover", ProxyTimeouts.BEHIND_SERVICE.hold(), this::followsOrIsAlone);
      pause(NOTICE); // the other standbys must not forward to this node any more
    }
    finishRequests();
  }

  /**
   * Finishes the requests, releases the disk, and relays new connections until the Service leads to
   * the new pod.
   */
  void toNewPod(
      ConnectionRelay relay,
      OpenResponses streams,
      Runnable releaseDisk,
      BooleanSupplier isInService) {
    giveNotice();
    drain.divert(relay);
    var _ = streams.shutdownGracefully();
    finishRequests();
    releaseDisk.run();
    await("successor", TO_BECOME_READY, isInService);
    pause(PROPAGATION);
    await("relay", TO_FINISH, relay::isIdle);
  }

  private boolean followsOrIsAlone() {
    ClusterView view = node.cluster();
    return view.role() != NodeRole.MASTER && (view.active() != null || !hasOtherMaster());
  }

  private void giveNotice() {
    drain.begin();
    pause(NOTICE);
  }

  private void finishRequests() {
    drain.closeIdle();
    await("requests", TO_FINISH, drain::isComplete);
  }

  private static void await(String step, Duration limit, BooleanSupplier condition) {
    poll(limit, condition);
    if (!condition.getAsBoolean()) {
      LOG.info("the handover waits no longer for the {} graceMs={}", step, limit.toMillis());
    }
  }

  private static void pause(Duration time) {
    poll(time, () -> false);
  }

  private static void poll(Duration limit, BooleanSupplier condition) {
    long begun = System.nanoTime();
    while (!condition.getAsBoolean() && System.nanoTime() - begun < limit.toNanos()) {
      LockSupport.parkNanos(POLL.toNanos());
    }
  }
}
