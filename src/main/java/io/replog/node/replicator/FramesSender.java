package io.replog.node.replicator;

import io.replog.core.SecondaryProgress;
import io.replog.core.TransferWindow;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.Replicate;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the log to one secondary, several frames at a time, and tracks which entries the secondary
 * has received, stored and made durable. {@link SecondaryReplicator} decides when to send.
 *
 * <p>Use on the node's thread only.
 */
final class FramesSender {
  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final PeerSession session;
  private final Mastership mastership;
  private final FramesReader reader;
  private final ReplicationTimes times;
  private final InFlightWindow inFlight;
  private SecondaryProgress progress = new SecondaryProgress(0);

  /** A heartbeat, and the last sequence that was sent on the link before it. */
  private record UnacknowledgedHeartbeat(long round, long sentSequence) {}

  /**
   * The heartbeat whose acknowledgement shows next whether entries were lost; null until the next
   * one is sent.
   */
  private @Nullable UnacknowledgedHeartbeat oldestHeartbeat;

  FramesSender(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      PeerSession session,
      Mastership mastership) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.session = session;
    this.mastership = mastership;
    this.reader = new FramesReader(localLog, config.batchBytes());
    this.inFlight = new InFlightWindow(config.batchBytes(), config.replication().inFlightBytes());
    this.times = new ReplicationTimes(localLog.lastSequence());
  }

  SecondaryProgress progress() {
    return progress;
  }

  ReplicationTimes times() {
    return times;
  }

  /** Bytes that were sent and are not acknowledged as stored. */
  long inFlightBytes() {
    return inFlight.bytes();
  }

  /** Forgets the bytes in flight, since the link closed or replication restarts. */
  void clearInFlight() {
    inFlight.clear();
  }

  /**
   * Continues after {@code sequence}, the last entry that both logs have.
   *
   * @return false if the next entry has been trimmed
   */
  boolean restartAfter(long sequence) {
    progress = new SecondaryProgress(sequence);
    times.restartAfter(sequence);
    return seekAfter(sequence);
  }

  /**
   * Goes back to the first entry that the secondary has not stored, to send it again.
   *
   * @return false if that entry has been trimmed
   */
  boolean rewind() {
    times.retried(progress.stored() + 1, progress.next() - 1, loop.nanoTime());
    progress.rewind();
    return seekAfter(progress.next() - 1);
  }

  private boolean seekAfter(long sequence) {
    inFlight.clear();
    oldestHeartbeat = null;
    return reader.beginAfter(sequence);
  }

  /** Returns whether there are entries to send and the window of unacknowledged bytes has room. */
  boolean canSend() {
    if (progress.next() > localLog.lastSequence()) {
      return false;
    }
    boolean isBehind = reader.isBehind(progress.next());
    // all replicators share the bytes of a new append, but each has its own of older ones
    long maxQueued =
        isBehind
            ? (long) TransferWindow.MAX_QUEUED_BATCHES * config.batchBytes()
            : config.replication().inFlightBytes();
    return inFlight.hasRoom(isBehind) && session.queuedBytes() < maxQueued;
  }

  /**
   * Sends the next frames.
   *
   * @param awaitsStored whether an append waits for copies that are stored but not yet on disk
   * @return false if the next entry has been trimmed
   */
  boolean send(boolean awaitsStored) {
    FramesReader.Next next = reader.next(progress.next());
    if (next == null) {
      return false;
    }
    LogRead.Frames frames = next.frames();
    ByteBuffer bytes = frames.bytes();
    int size = bytes.remaining();
    session.send(
        new Replicate(
            mastership,
            frames.firstSequence() - 1,
            next.hashBefore(),
            localLog.committedSequence(),
            awaitsStored,
            bytes));
    long now = loop.nanoTime();
    progress.sent(frames.lastSequence(), now);
    times.sent().passed(frames.lastSequence(), now);
    inFlight.sent(frames.lastSequence(), size, now);
    return true;
  }

  /** Records that a heartbeat follows the entries that were sent so far. */
  void heartbeatSent(long round) {
    if (oldestHeartbeat == null) {
      oldestHeartbeat = new UnacknowledgedHeartbeat(round, progress.next() - 1);
    }
  }

  /**
   * Detects lost entries: the secondary has received a heartbeat that followed them on the same
   * link, but does not have the entries. Either they were lost on the way, or the secondary could
   * not store them later and its {@code DeliveryFailed} was lost. Reports each loss once.
   */
  boolean detectLoss(Acknowledge acknowledge) {
    UnacknowledgedHeartbeat heartbeat = oldestHeartbeat;
    if (heartbeat == null || acknowledge.round() < heartbeat.round()) {
      return false;
    }
    oldestHeartbeat = null;
    return acknowledge.receivedSequence() < heartbeat.sentSequence();
  }

  /**
   * Records an acknowledgement.
   *
   * @param reconciled whether the secondary's log is reconciled with the master's
   * @return whether the secondary has made progress
   */
  boolean onAcknowledge(Acknowledge acknowledge, boolean reconciled, long nowNanos) {
    boolean progressed =
        progress.acknowledged(
            acknowledge.receivedSequence(),
            acknowledge.storedSequence(),
            acknowledge.durableSequence(),
            nowNanos);
    if (oldestHeartbeat != null && acknowledge.round() < oldestHeartbeat.round()) {
      // The secondary is still receiving the bytes before that heartbeat, such as a long frame.
      progress.restartTimeout(nowNanos);
    }
    inFlight.acknowledged(acknowledge.receivedSequence(), acknowledge.storedSequence(), nowNanos);
    if (reconciled) {
      times.stored().passed(acknowledge.storedSequence(), nowNanos);
      times.durable().passed(acknowledge.durableSequence(), nowNanos);
    }
    return progressed;
  }
}
