package io.replog.node.health;

import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a master or a standby is ready. {@code MasterNode} gives it the facts on the node
 * thread, and any thread may ask. The gauge {@code replog_ready} shows {@link #isReady}, and the
 * readiness probe shows {@link #passesProbe}. The two differ only behind a Kubernetes Service.
 */
public final class MasterReadiness {
  /** A restarted master has this long to lead before it passes the probe for reads alone. */
  private static final Duration TIME_TO_LEAD = Duration.ofSeconds(10);

  /** A standby is current if it has the entries that the secondaries had at most this long ago. */
  private static final Duration MAX_LAG = Duration.ofSeconds(2);

  private final BooleanSupplier hasKeptFiles;
  private volatile State state = State.WITHOUT_MASTER;

  // Guarded by this
  private @Nullable Service service;
  private long startedAtNanos;
  private boolean hasLog;

  /** The end of the secondaries' logs at {@link #lookedAtNanos}. */
  private long sequenceToCopy = Long.MAX_VALUE;

  private long lookedAtNanos;

  private enum State {
    /** Nobody leads, or the cluster's first configuration is not committed yet. */
    WITHOUT_MASTER,
    LEADING,
    FORWARDING,
    SICK_STANDBY
  }

  /**
   * The Kubernetes Service in front of a master, which leads only to pods that pass the probe.
   *
   * @param hasStartedWithLog whether the node has found the log of a cluster on its disk
   * @param doOthersServe whether the Service has another master that will stay in it
   */
  public record Service(
      boolean hasStartedWithLog, LongSupplier nanoClock, BooleanSupplier doOthersServe) {}

  /**
   * @param hasKeptFiles whether the node has had enough kept files, and has missed no erasure
   */
  public MasterReadiness(BooleanSupplier hasKeptFiles) {
    this.hasKeptFiles = hasKeptFiles;
  }

  /** Call it before the first probe, if the node is behind a Service. */
  public synchronized void placeBehind(Service service) {
    this.service = service;
    this.startedAtNanos = service.nanoClock().getAsLong();
  }

  /**
   * Takes the node's newest view.
   *
   * @param mayHandOver whether this master is sick, and has found a standby to take its place
   * @param isSickStandby whether this node's disk is stalled or full, and the active master's not
   */
  public void update(ClusterView view, boolean mayHandOver, boolean isSickStandby) {
    noteEndOfSecondaries(view);
    if (view.active() == null) {
      state = State.WITHOUT_MASTER;
    } else if (view.role() == NodeRole.MASTER) {
      boolean hasBegun = view.readOnlyReason() != ReadOnlyReason.NOT_ACTIVE || mayHandOver;
      state = hasBegun ? State.LEADING : State.WITHOUT_MASTER;
    } else if (isSickStandby) {
      state = State.SICK_STANDBY;
    } else {
      boolean isFounded = view.membership().committed().version() > 0;
      state = isFounded ? State.FORWARDING : State.WITHOUT_MASTER;
    }
  }

  /**
   * Returns whether this node is the active master, or can forward requests to it. A master that
   * loses its quorum stays ready, since it still serves reads.
   */
  public boolean isReady() {
    return switch (state) {
      case LEADING -> true;
      case FORWARDING -> hasKeptFiles.getAsBoolean();
      case WITHOUT_MASTER, SICK_STANDBY -> false;
    };
  }

  /**
   * Returns whether the readiness probe succeeds. Behind a Service, a standby must first be
   * current, so that a rolling upgrade waits for its copy. It then passes also while nobody leads,
   * so that clients can still read and ask why. So does a node that has restarted with a log.
   *
   * @param cluster gives the node's view with its present last sequence
   */
  public synchronized boolean passesProbe(Supplier<ClusterView> cluster) {
    boolean isReady = isReady();
    if (service == null) {
      return isReady;
    }
    ClusterView view = cluster.get();
    if (isReady) {
      hasLog |= view.role() == NodeRole.MASTER || view.lastSequence() >= sequenceToCopy;
    }
    boolean servesWithoutMaster =
        service.hasStartedWithLog()
            && state != State.FORWARDING
            && service.nanoClock().getAsLong() - startedAtNanos >= TIME_TO_LEAD.toNanos();
    boolean hasBetterPeer =
        view.readOnlyReason() == ReadOnlyReason.LOG_DAMAGED
            && view.masters().stream().anyMatch(other -> other.status() == NodeStatus.HEALTHY);
    boolean isCutOff =
        !isReady && view.nodes().stream().noneMatch(node -> node.status() == NodeStatus.HEALTHY);
    return (hasLog || servesWithoutMaster)
        && !hasBetterPeer
        && !(isCutOff && service.doOthersServe().getAsBoolean())
        && state != State.SICK_STANDBY;
  }

  private synchronized void noteEndOfSecondaries(ClusterView view) {
    if (service == null || hasLog) {
      return;
    }
    long now = service.nanoClock().getAsLong();
    if (sequenceToCopy == Long.MAX_VALUE || now - lookedAtNanos >= MAX_LAG.toNanos()) {
      sequenceToCopy = endOfSecondaries(view);
      lookedAtNanos = now;
    }
  }

  private static long endOfSecondaries(ClusterView view) {
    return view.nodes().stream()
        .filter(node -> node.voting() && node.status() == NodeStatus.HEALTHY)
        .mapToLong(ClusterView.Secondary::lastSequence)
        .max()
        .orElse(Long.MAX_VALUE);
  }
}
