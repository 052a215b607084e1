package io.replog.node.replicator;

import io.replog.core.NodeStatus;
import io.replog.node.health.Health;
import io.replog.node.kept.CompleteStores.Standing;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.KeptStatus;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicators of a master or candidate, one for each secondary that has reported its status. It
 * also says which secondaries count for what. The conditions differ on purpose, and some guard
 * deletions, so each names its reason. On the node's thread only.
 */
public final class Replicators implements Iterable<SecondaryReplicator> {
  private final LocalLog localLog;
  private final Health health;
  private final KeptReplica kept;
  private final Map<PeerSession, SecondaryReplicator> bySession = new LinkedHashMap<>();
  private final Collection<SecondaryReplicator> all =
      Collections.unmodifiableCollection(bySession.values());

  public Replicators(LocalLog localLog, Health health, KeptReplica kept) {
    this.localLog = localLog;
    this.health = health;
    this.kept = kept;
  }

  /** Returns the replicator of a session, and creates it if there is none. */
  public SecondaryReplicator getOrAdd(
      PeerSession session, Function<PeerSession, SecondaryReplicator> create) {
    return bySession.computeIfAbsent(session, create);
  }

  /** Drops the replicators of all other sessions. */
  public void retain(Collection<PeerSession> sessions) {
    bySession.keySet().retainAll(sessions);
  }

  @Override
  public Iterator<SecondaryReplicator> iterator() {
    return all.iterator();
  }

  public Stream<SecondaryReplicator> stream() {
    return all.stream();
  }

  public int size() {
    return bySession.size();
  }

  public @Nullable SecondaryReplicator bySession(PeerSession session) {
    return bySession.get(session);
  }

  public @Nullable SecondaryReplicator byNode(String node) {
    return stream().filter(one -> one.node().equals(node)).findFirst().orElse(null);
  }

  /** Each append calls this method, so it is a plain loop. */
  public @Nullable SecondaryReplicator byStore(UUID store) {
    for (SecondaryReplicator replicator : bySession.values()) {
      if (store.equals(replicator.store())) {
        return replicator;
      }
    }
    return null;
  }

  /** Returns whether a store has a replicator that meets a condition. */
  public boolean meets(UUID store, Predicate<SecondaryReplicator> condition) {
    for (SecondaryReplicator replicator : bySession.values()) {
      if (store.equals(replicator.store()) && condition.test(replicator)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the secondaries that meet a condition are a write quorum. */
  public boolean isWriteQuorum(Predicate<SecondaryReplicator> condition) {
    return localLog.state().membership().writeQuorum(store -> meets(store, condition));
  }

  /** Returns whether those that meet a condition are a takeover quorum . */
  public boolean isTakeoverQuorum(Predicate<SecondaryReplicator> condition) {
    return localLog.state().membership().takeoverQuorum(store -> meets(store, condition));
  }

  // ---- which secondaries count

  /**
   * For the admission of appends. A secondary that reconnects or has a stalled disk still counts,
   * because an append can wait for it, or needs no fsync.
   */
  public boolean canStoreEntries(SecondaryReplicator one) {
    return one.isWritable()
        && one.session().status() != NodeStatus.UNHEALTHY
        && standingOf(one) != Standing.LACKS_FILES;
  }

  /** For the forecast of losses. An operator relies on this copy now, and on its disk. */
  public boolean isReliable(SecondaryReplicator one) {
    return one.session().hasReported() && canStoreEntries(one) && health.canSave(one.node());
  }

  /** For the patience with an absent secondary. A full one follows too, because trims free it. */
  public boolean isFollowing(SecondaryReplicator one) {
    return one.isStreaming() && one.session().status() != NodeStatus.UNHEALTHY;
  }

  /** For going on without a secondary that is low on space. */
  public boolean canStandIn(SecondaryReplicator one) {
    return keptStatusOf(one) != null && isFollowing(one) && one.isWritable();
  }

  /** For the explanation of a missing majority. This secondary lacks nothing but kept files. */
  public boolean canFetchFiles(SecondaryReplicator one) {
    return one.isStreaming() && one.isWritable() && keptStatusOf(one) != null;
  }

  /** For the same explanation. This secondary needs no start, but perhaps room or a repair. */
  public boolean isAnswering(SecondaryReplicator one) {
    return one.session().hasReported() && one.session().status() != NodeStatus.UNHEALTHY;
  }

  /**
   * For a change of the configuration. An open change needs both majorities, so a secondary that is
   * merely suspected does not count.
   */
  public boolean isHealthy(SecondaryReplicator one) {
    return one.isStreaming() && one.isWritable() && one.session().status() == NodeStatus.HEALTHY;
  }

  /**
   * For a handover. The secondary can save a promise, and its log can soon equal the master's. A
   * full one can only if it lacks nothing.
   *
   * @param needed the sequence that it must have stored
   * @param last the master's last sequence
   */
  public boolean canBeReconciled(SecondaryReplicator one, long needed, long last) {
    return isFollowing(one)
        && health.canSave(one.node())
        && hasStored(one, needed)
        && (one.isWritable() || hasStored(one, last));
  }

  /**
   * For a handover while appends work, which pauses them for several of this secondary's fsyncs.
   *
   * @param durable the sequence that it must have on disk
   */
  public boolean isQuick(SecondaryReplicator one, long durable) {
    return health.isQuick(one.node()) && one.progress().durable() >= durable;
  }

  /** For the end of a handover. A copy without an fsync is enough, because a vote fsyncs it. */
  public boolean hasStored(SecondaryReplicator one, long sequence) {
    return one.isStreaming() && one.progress().stored() >= sequence;
  }

  /** For a seat, and for the consent to a change. Unlike a standing, it needs a recent report. */
  public boolean hasAllFiles(SecondaryReplicator one) {
    return kept.stores().hasAllFiles(one.node(), one.store());
  }

  /** For commits: whether a secondary has the kept files that its acknowledgements stand for. */
  public Standing standingOf(SecondaryReplicator one) {
    return kept.stores().standingOf(one.node(), one.store());
  }

  private @Nullable KeptStatus keptStatusOf(SecondaryReplicator one) {
    return kept.statusOf(one.node(), one.store());
  }
}
