package io.replog.node;

import io.replog.core.Hash;
import io.replog.core.Membership;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.api.Node;
import io.replog.node.kept.Backfill;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.StreamApplier;
import io.replog.node.master.ActiveMaster;
import io.replog.node.master.RequestQueue;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.UUID;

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

  /** Returns whether a master holds requests for a jump of its clock, or for its secondaries. */
  public static boolean holdsRequests(Node master) {
    try {
      Field requests = MasterNode.class.getDeclaredField("requests");
      requests.setAccessible(true);
      for (String name : new String[] {"held", "earlyWrites"}) {
        Field queue = RequestQueue.class.getDeclaredField(name);
        queue.setAccessible(true);
        if (!((Collection<?>) queue.get(requests.get(master))).isEmpty()) {
          return true;
        }
      }
      return false;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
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

  /** Returns the store that a secondary has last reported to a master, or null. */
  public static UUID reportedStore(Node master, String secondary) {
    return ((MasterNode) master)
        .secondaries()
        .byNode(secondary)
        .map(PeerSession::replicaStatus)
        .map(ReplicaStatus::store)
        .orElse(null);
  }

  /** Returns the sequence of the offer or keep that a secondary has lately reported, or null. */
  public static Long reportedCatalogEntry(Node master, String secondary, UUID store) {
    KeptStatus status = contextOf(master).kept().statusOf(secondary, store);
    return status == null ? null : status.sequence();
  }

  /** Returns the name of the newest committed catalog that a master knows. */
  public static Hash appliedCatalog(Node master) {
    return contextOf(master).history().catalogEntries().applied().catalog();
  }

  /** Returns whether a master's kept files and erasures let it be ready. */
  public static boolean isReadyWithItsFiles(Node master) {
    try {
      // an erasure that the node has missed delays its readiness, but not this decision
      Field field = KeptReplica.class.getDeclaredField("state");
      field.setAccessible(true);
      Object state = field.get(contextOf(master).kept());
      Field hasEnough = state.getClass().getDeclaredField("hasHadEnoughFiles");
      hasEnough.setAccessible(true);
      return contextOf(master).kept().isReady() || hasEnough.getBoolean(state);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** Makes a master's rest between two kept files endless, or ends it. */
  public static void holdBackfill(Node master, boolean isHeld) {
    try {
      Field restUntil = Backfill.class.getDeclaredField("restUntilNanos");
      restUntil.setAccessible(true);
      restUntil.set(
          contextOf(master).kept().transfer().backfill(), isHeld ? Long.MAX_VALUE / 2 : 0);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** Keeps a master from fetching any file, even one that something waits for. */
  public static void stopFetching(Node master, boolean isStopped) {
    contextOf(master).kept().transfer().postponeFetching(isStopped);
  }

  /**
   * Returns what keeps a secondary from following the catalog, as it has told a master; or null.
   */
  public static String reportedProblem(Node master, String secondary, UUID store) {
    KeptStatus status = contextOf(master).kept().statusOf(secondary, store);
    return status == null ? null : status.problem();
  }

  /** Returns the newest configurations that a master knows or has heard of. */
  public static Membership newestMembership(Node master) {
    return contextOf(master).newestMembership();
  }

  private static MasterContext contextOf(Node master) {
    try {
      Field context = MasterNode.class.getDeclaredField("context");
      context.setAccessible(true);
      return (MasterContext) context.get(master);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** Returns the replicators of the active master. */
  public static Replicators replicators(Node master) throws ReflectiveOperationException {
    Field replicators = ActiveMaster.class.getDeclaredField("replicators");
    replicators.setAccessible(true);
    return (Replicators) replicators.get(((MasterNode) master).phase());
  }

  /** Returns a master's session with a secondary. */
  public static PeerSession session(Node master, String secondary) {
    return ((MasterNode) master).secondaries().byNode(secondary).orElseThrow();
  }
}
