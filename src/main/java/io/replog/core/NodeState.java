package io.replog.core;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a node, except its log. A node writes a change to disk before it sends a
 * message that depends on the change.
 *
 * @param node the node id that the data directory belongs to
 * @param role role for which the directory is used: {@code MASTER} (active or standby) or {@code
 *     SECONDARY}; null before the first start
 * @param store random id of this store; a node takes a new one when it formats the directory or has
 *     lost acknowledged data
 * @param clusterId the cluster whose log this is, null until the store has joined one
 * @param promised the highest epoch that this node has promised to follow, and its master; the node
 *     rejects masters of lower epochs
 * @param log the last epoch in which this log was fully reconciled with the master's, and that
 *     master. While {@link #everReconciled} is false, it is the first epoch of the {@link Era} of
 *     the log's entries
 * @param incumbentEpoch on a master: the last epoch in which it became active, 0 for none. If no
 *     other node has led since then, the master already saves the epoch of its next takeover before
 *     that takeover is complete
 * @param membership the configurations in force
 * @param format of the data directory; it never decreases
 */
public record NodeState(
    String node,
    @Nullable NodeRole role,
    UUID store,
    @Nullable UUID clusterId,
    Epoch promised,
    Epoch log,
    long incumbentEpoch,
    Membership membership,
    int format) {
  /** The format of a node that has never used compaction. */
  public static final int FIRST_FORMAT = 1;

  /** The format of a node that may have kept files. */
  public static final int KEPT_FILES_FORMAT = 2;

  /**
   * An epoch.
   *
   * @param number 0 for none
   * @param master store id of its master, null for none
   */
  public record Epoch(long number, @Nullable UUID master) {
    static final Epoch NONE = new Epoch(0, null);
  }

  public long promisedEpoch() {
    return promised.number();
  }

  public @Nullable UUID promisedTo() {
    return promised.master();
  }

  public long logEpoch() {
    return log.number();
  }

  public @Nullable UUID logEpochStore() {
    return log.master();
  }

  /** The state of a newly formatted store. */
  public static NodeState formatted(String node, UUID store) {
    return new NodeState(
        node, null, store, null, Epoch.NONE, Epoch.NONE, 0, Membership.FOUNDING, FIRST_FORMAT);
  }

  /** Returns a copy with another role. */
  public NodeState withRole(NodeRole now) {
    return new NodeState(
        node, now, store, clusterId, promised, log, incumbentEpoch, membership, format);
  }

  /**
   * Returns whether this store has started to found a cluster but has not yet become its active
   * master. Such a log is empty.
   */
  public boolean foundingUnfinished() {
    return clusterId != null
        && incumbentEpoch == 0
        && store.equals(log.master())
        && membership.newest().version() == 0;
  }

  /**
   * Returns whether the log was ever fully reconciled with a master's since the store got its id.
   */
  public boolean everReconciled() {
    return log.master() != null;
  }

  /** Returns whether compaction has ever been on, so that every peer must know kept files. */
  public boolean usesKeptFiles() {
    return format >= KEPT_FILES_FORMAT;
  }

  public NodeState withKeptFiles() {
    return new NodeState(
        node,
        role,
        store,
        clusterId,
        promised,
        log,
        incumbentEpoch,
        membership,
        Math.max(format, KEPT_FILES_FORMAT));
  }

  public NodeState withCluster(UUID id) {
    return new NodeState(node, role, store, id, promised, log, incumbentEpoch, membership, format);
  }

  public NodeState withPromise(long epoch, UUID to) {
    return new NodeState(
        node,
        role,
        store,
        clusterId,
        new Epoch(epoch, to),
        log,
        incumbentEpoch,
        membership,
        format);
  }

  public NodeState withLogEpoch(long epoch, UUID master) {
    return new NodeState(
        node,
        role,
        store,
        clusterId,
        promised,
        new Epoch(epoch, master),
        incumbentEpoch,
        membership,
        format);
  }

  public NodeState withIncumbentEpoch(long epoch) {
    return new NodeState(node, role, store, clusterId, promised, log, epoch, membership, format);
  }

  public NodeState withMembership(Membership next) {
    return new NodeState(node, role, store, clusterId, promised, log, incumbentEpoch, next, format);
  }

  /**
   * Returns the state after another store has founded the cluster instead of this one. The log of
   * this store is empty, so it gives up its log epoch.
   */
  public NodeState withoutFounding() {
    return new NodeState(
        node, role, store, clusterId, promised, Epoch.NONE, 0, Membership.FOUNDING, format);
  }

  /**
   * Returns the state after the node has lost acknowledged data. The new store id keeps quorums
   * from counting this node until its log is reconciled again. The state keeps the era of the log,
   * so that a later forced configuration is still recognized (see {@link LogStart#mayReplace}).
   */
  public NodeState asNewStore(UUID newStore) {
    return new NodeState(
        node,
        role,
        newStore,
        clusterId,
        promised,
        new Epoch(Era.first(Era.of(log.number())), null),
        0,
        membership,
        format);
  }
}
