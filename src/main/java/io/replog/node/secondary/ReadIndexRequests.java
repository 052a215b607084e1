package io.replog.node.secondary;

import io.replog.node.local.FaultGate;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReadIndexResponse;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the master for a read index over the replication link, for {@link SecondaryRole}. Only the
 * response to the caller's own request counts, because any other may be older than the caller's
 * reads. If the link gives no index, the caller asks over HTTP. So the clock only chooses the way.
 *
 * <p>Use on the node's thread only.
 */
final class ReadIndexRequests {
  private static final Logger LOG = LoggerFactory.getLogger(ReadIndexRequests.class);

  /** Longest wait for a response. The link may be dead, or the response behind long messages. */
  private static final long PATIENCE_NANOS = Duration.ofMillis(50).toNanos();

  private final NodeLoop loop;
  private final LocalLog localLog;
  private final FaultGate faults;

  private long lastId;
  private @Nullable IncomingLink lastLink;
  private long deadlineNanos;

  /** The caller that waits for the response to the last request. */
  private @Nullable Consumer<OptionalLong> waiting;

  /** True from a missed deadline until a response is in time again. Meanwhile no caller waits. */
  private boolean isSlow;

  private boolean isCheckDue;

  ReadIndexRequests(NodeLoop loop, LocalLog localLog, FaultGate faults) {
    this.loop = loop;
    this.localLog = localLog;
    this.faults = faults;
  }

  /**
   * Calls {@code onResult} once, with a read index or without one.
   *
   * @param master the link of the master that this node obeys now
   */
  void ask(@Nullable IncomingLink master, Consumer<OptionalLong> onResult) {
    if (master == null || !localLog.isReconciledWithMaster() || waiting != null) {

      onResult.accept(OptionalLong.empty());
    } else if (isSlow) {
      if (isOverdue()) {
        send(master); // only to learn whether the link has recovered
      }
      onResult.accept(OptionalLong.empty());
    } else {
      waiting = onResult;
      send(master);
      scheduleCheck();
    }
  }

  void onResponse(IncomingLink link, ReadIndexResponse response) {
    if (link == lastLink && response.id() == lastId) {
      isSlow &= isOverdue();
      answer(OptionalLong.of(response.committedSequence()));
    }
  }

  private void send(IncomingLink master) {
    lastLink = master;
    deadlineNanos = loop.nanoTime() + PATIENCE_NANOS;
    var state = localLog.state();
    var request = new ReadIndexRequest(++lastId, state.promisedEpoch(), state.store());
    faults.send(master.link(), master.node(), request);
  }

  /** One timer serves all requests that begin before it is due. */
  private void scheduleCheck() {
    if (!isCheckDue && waiting != null) {
      isCheckDue = true;
      loop.schedule(Duration.ofNanos(Math.max(0, deadlineNanos - loop.nanoTime())), this::check);
    }
  }

  private void check() {
    isCheckDue = false;
    if (waiting != null && isOverdue()) {
      LOG.debug("confirming reads over HTTP reason=no response on the replication link in time");
      isSlow = true;
      answer(OptionalLong.empty());
    }
    scheduleCheck();
  }

  private boolean isOverdue() {
    return loop.nanoTime() - deadlineNanos >= 0;
  }

  private void answer(OptionalLong index) {
    Consumer<OptionalLong> caller = waiting;
    waiting = null;
    if (caller != null) {
      caller.accept(index);
    }
  }
}
