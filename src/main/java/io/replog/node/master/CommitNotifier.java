package io.replog.node.master;

import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.node.replicator.Replicators;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Makes an {@link ActiveMaster} send a heartbeat when the secondaries would otherwise learn a new
 * committed sequence late. Batches carry the committed sequence too, so under load no extra
 * heartbeat is needed. Once the whole log is committed, the master sends a heartbeat before it
 * answers the append. A client that then reads from a secondary usually finds the entry committed.
 *
 * <p>A client that appends in a tight loop is the exception: its next batch carries the sequence
 * almost as soon. So in a quick series of commits, the master waits a moment for that batch. If
 * none comes, the client may itself be waiting for a reader on a secondary, and the master waits
 * more and more rarely.
 *
 * <p>On the node's thread only.
 */
final class CommitNotifier {
  /** Delay before a heartbeat if a batch will probably carry the committed sequence earlier. */
  private static final Duration DELAY = Duration.ofMillis(5);

  /** How long the master waits for the next batch of a series. */
  private static final Duration SERIES_DELAY = Duration.ofMillis(1);

  // Limits of the number of commits between a wait in vain and the next wait
  private static final int MIN_BACKOFF = 16;
  private static final int MAX_BACKOFF = 1024;

  private final NodeLoop loop;
  private final LocalLog localLog;
  private final Replicators replicators;
  private final Runnable sendHeartbeats;
  private boolean scheduled;
  private boolean ended;
  private long wholeLogCommittedAtNanos;
  private int backoff = MIN_BACKOFF;
  private int commitsUntilWait = MIN_BACKOFF;
  private NodeLoop.@Nullable Timer seriesTimer;

  /**
   * @param sendHeartbeats sends a heartbeat to all secondaries
   */
  CommitNotifier(
      NodeLoop loop, LocalLog localLog, Replicators replicators, Runnable sendHeartbeats) {
    this.loop = loop;
    this.localLog = localLog;
    this.replicators = replicators;
    this.sendHeartbeats = sendHeartbeats;
  }

  /**
   * Called when the committed sequence has grown, before the appends are answered.
   *
   * @param entriesFollow whether the master replicates further entries in this turn
   */
  void onCommitAdvanced(boolean entriesFollow) {
    if (!entriesFollow && localLog.committedSequence() == localLog.lastSequence()) {
      onWholeLogCommitted(localLog.committedSequence());
    } else {
      schedule();
    }
  }

  /** Called when the master loses its role. */
  void end() {
    ended = true;
  }

  private void onWholeLogCommitted(long sequence) {
    long now = loop.nanoTime();
    boolean isSeries = now - wholeLogCommittedAtNanos < DELAY.toNanos();
    wholeLogCommittedAtNanos = now;
    if (seriesTimer != null) {
      seriesTimer.cancel();
      seriesTimer = null;
    }
    if (!isSeries) {
      commitsUntilWait = Math.max(commitsUntilWait, MIN_BACKOFF);
    }
    if (commitsUntilWait > 0) {
      commitsUntilWait--;
      send(sequence);
    } else {
      backoff /= 2;
      seriesTimer = loop.schedule(SERIES_DELAY, () -> endWait(sequence));
    }
  }

  private void endWait(long sequence) {
    if (!wasSent(sequence)) {
      backoff = Math.clamp(8L * backoff, MIN_BACKOFF, MAX_BACKOFF);
      commitsUntilWait = backoff;
      send(sequence);
    }
  }

  /** Sends a heartbeat after the delay, unless batches have carried the sequence until then. */
  private void schedule() {
    if (!scheduled) {
      scheduled = true;
      long sequence = localLog.committedSequence();
      loop.schedule(
          DELAY,
          () -> {
            scheduled = false;
            send(sequence);
          });
    }
  }

  private void send(long sequence) {
    if (ended) {
      return;
    }
    if (!wasSent(sequence)) {
      sendHeartbeats.run();
    } else if (localLog.committedSequence() > sequence) {
      schedule(); // more entries were committed during the delay
    }
  }

  private boolean wasSent(long sequence) {
    return replicators.stream().allMatch(replicator -> replicator.hasSentCommitted(sequence));
  }
}
