package io.replog.node.secondary;

import io.replog.core.Membership;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a secondary that has to terminate leave the cluster first. The secondary asks the active
 * master for permission and keeps serving until the master has removed its seat, or has decided
 * that the seat stays. If no master answers for {@code replog.unhealthy}, the secondary stops
 * without permission. {@code SecondaryNode} begins the leave before the process ends.
 *
 * <p>Use on the node's thread only.
 */
public final class GracefulLeave {
  private static final Logger LOG = LoggerFactory.getLogger(GracefulLeave.class);

  private final NodeConfig config;
  private final NodeLoop loop;
  private @Nullable Long answeredAtNanos;
  private @Nullable Runnable onMayStop;

  GracefulLeave(NodeConfig config, NodeLoop loop) {
    this.config = config;
    this.loop = loop;
  }

  /** Returns whether the secondary has begun to leave. */
  boolean hasBegun() {
    return answeredAtNanos != null;
  }

  /**
   * Begins to leave. Later calls do nothing.
   *
   * @param whenOver called once, when this node may stop
   */
  public void begin(Runnable whenOver) {
    if (!hasBegun()) {
      onMayStop = whenOver;
      answeredAtNanos = loop.nanoTime();
      LOG.info("asking to leave node={}", config.id());
    }
  }

  /** Handles the master's answer. */
  void onResponse(boolean mayStop, String why) {
    if (hasBegun()) {
      answeredAtNanos = loop.nanoTime();
      if (mayStop) {
        end(why);
      }
    }
  }

  /**
   * Called at every heartbeat. The leave ends when this node has no seat any more, or when no
   * master has answered for {@code replog.unhealthy}.
   *
   * @return whether the node has to ask the master again
   */
  boolean shouldAskAgain(Membership membership) {
    Long last = answeredAtNanos;
    if (last == null || onMayStop == null) {
      return false;
    }
    if (membership.inForce().stream().allMatch(c -> c.seat(config.id()).isEmpty())) {
      end("it has no seat in the configuration");
    } else if (loop.nanoTime() - last >= config.detection().unhealthy().toNanos()) {
      end("no master answers");
    }
    return onMayStop != null;
  }

  private void end(String why) {
    Runnable callback = onMayStop;
    if (callback != null) {
      LOG.info("leaving node={} why={}", config.id(), why);
      onMayStop = null;
      callback.run();
    }
  }
}
