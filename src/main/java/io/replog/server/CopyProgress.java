package io.replog.server;

import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs how far a node has copied the log, until it is ready and has caught up for the first time.
 */
final class CopyProgress {
  private static final Logger LOG = LoggerFactory.getLogger(CopyProgress.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private CopyProgress() {}

  /** On the node's thread. */
  static void watch(Node node, NodeLoop loop) {
    long before = node.log().lastSequence();
    loop.schedule(
        INTERVAL,
        () -> {
          if (node.isReady() && !isStandbyBehind(node.cluster())) {
            return;
          }
          long last = node.log().lastSequence();
          if (last > before) {
            LOG.info("copying the log node={} lastSequence={} was={}", node.id(), last, before);
          }
          watch(node, loop);
        });
  }

  /** A standby is ready while it copies, because it can forward requests. */
  private static boolean isStandbyBehind(ClusterView view) {
    return view.role() == NodeRole.STANDBY
        && view.nodes().stream()
            .anyMatch(
                secondary ->
                    secondary.status() == NodeStatus.HEALTHY
                        && secondary.lastSequence() > view.lastSequence());
  }
}
