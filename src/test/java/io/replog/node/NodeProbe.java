package io.replog.node;

import io.replog.core.stream.CatalogEntry;
import io.replog.node.api.Node;
import io.replog.node.local.StreamApplier;
import io.replog.node.master.ActiveMaster;
import io.replog.node.replicator.PeerSession;
import java.lang.reflect.Field;

/** Gives the simulator access to package-private state of a node. */
public final class NodeProbe {
  private NodeProbe() {}

  /** Returns the offer or keep that a node obeys, or null. */
  public static CatalogEntry savedCatalogEntry(Node node) {
    return ((LocalNode) node).history.catalogEntries().saved();
  }

  /** Keeps a node that has just started from replaying its streams, as if its log were huge. */
  public static void stallReplay(Node node) throws ReflectiveOperationException {
    Field isScheduled = StreamApplier.class.getDeclaredField("isPartScheduled");
    isScheduled.setAccessible(true);
    isScheduled.set(((LocalNode) node).localLog.streams(), true);
  }

  /** Returns how far a node has replayed its streams. */
  public static long appliedSequence(Node node) {
    return ((LocalNode) node).localLog.streams().appliedSequence();
  }

  /** Returns the epoch in which a node is the active master, 0 if it is not active. */
  public static long activeEpoch(Node node) {
    return node instanceof MasterNode master && master.phase() instanceof ActiveMaster active
        ? active.epoch()
        : 0;
  }

  /** Returns how often a node has become the active master since its start. */
  public static long takeovers(Node node) {
    return node instanceof MasterNode master ? master.takeovers() : 0;
  }

  /** Returns the phase of a master-capable node, or the role of a secondary, for messages. */
  public static String phase(Node node) {
    return node instanceof MasterNode master
        ? String.valueOf(master.phase())
        : String.valueOf(node.role());
  }

  /** Returns a master's session with a secondary. */
  public static PeerSession session(Node master, String secondary) {
    return ((MasterNode) master).secondaries().byNode(secondary).orElseThrow();
  }
}
