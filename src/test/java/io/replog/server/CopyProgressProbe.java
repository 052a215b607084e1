package io.replog.server;

import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;

/** Runs {@link CopyProgress} for a simulated node. */
public final class CopyProgressProbe {
  public static final String LOGGER = CopyProgress.class.getName();

  private CopyProgressProbe() {}

  public static void watch(Node node, NodeLoop loop) {
    loop.execute(() -> CopyProgress.watch(node, loop));
  }
}
