package io.replog.node.secondary;

import io.replog.core.TransferWindow;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.Subscribe;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this secondary's log to one standby or candidate. A request for the position after a part
 * acknowledges that part, and the feed then fills its {@link TransferWindow}. Any other request
 * begins afresh with one part.
 *
 * <p>No safety rule relies on this class: the receiver ignores each part that does not continue its
 * hash chain. On the node's thread only.
 */
final class LogFeed {
  private static final Logger LOG = LoggerFactory.getLogger(LogFeed.class);

  private static final Duration PAUSE_WITH_READERS = Duration.ofMillis(10);

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final SecondaryRole role;
  private final IncomingLink peer;
  private final TransferWindow window;
  private long requested;
  private long next;
  private long sentCommitted;
  private boolean isSubscribed;
  private boolean hasReaders;

  private NodeLoop.@Nullable Timer pause;

  LogFeed(
      NodeConfig config, NodeLoop loop, LocalLog localLog, SecondaryRole role, IncomingLink peer) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.role = role;
    this.peer = peer;
    this.window = new TransferWindow(config.batchBytes(), config.replication().inFlightBytes());
  }

  void onSubscribe(Subscribe request) {
    boolean hadReaders = hasReaders;
    hasReaders = request.hasReaders();
    if (!(request.isRenewal() && isSubscribed && request.fromSequence() == requested)) {
      isSubscribed = true;
      beginAt(request.fromSequence());
    }
    if (hasReaders && !hadReaders && pause != null) {
      pause.cancel();
      endPause();
    }
  }

  void onFetch(long from) {
    if (!window.awaits(from)) {
      beginAt(from);
      return;
    }
    requested = from;
    window.acknowledged(from, loop.nanoTime());
    if (pause == null) {
      sendAhead();
    }
    // The peer waits for an answer, even an empty one. A pause ends with the entries that wait.
    if (window.isEmpty() && (pause == null || !hasEntries())) {
      sendPart();
    }
  }

  /** Called when the log has grown, or more of it is committed. */
  void onLogChanged() {
    // a standby that has changed its source acknowledges nothing more
    if (!isSubscribed
        || pause != null
        || window.waitedNanos(loop.nanoTime()) > config.detection().electionTimeout().toNanos()) {
      return;
    }
    try {
      sendAhead();
      if (next == localLog.lastSequence() + 1 && localLog.committedSequence() > sentCommitted) {
        sendPart();
      }
    } catch (DamagedLogException e) {
      throw e;
    } catch (StorageException e) {
      LOG.warn(
          "cannot send entries node={} to={} reason={}", config.id(), peer.node(), e.getMessage());
      end();
    }
  }

  /** Sends nothing until the next request. */
  void end() {
    isSubscribed = false;
    window.clear();
    if (pause != null) {
      pause.cancel();
      pause = null;
    }
  }

  private void beginAt(long from) {
    window.clear();
    requested = from;
    next = from;
    sendPart();
  }

  private void sendAhead() {
    long maxQueued = (long) TransferWindow.MAX_QUEUED_BATCHES * config.batchBytes();
    for (int sent = 0;
        sent < TransferWindow.MAX_BATCHES_PER_TURN
            && hasEntries()
            && window.hasRoom()
            && peer.link().queuedBytes() < maxQueued;
        sent++) {
      sendPart();
    }
  }

  private boolean hasEntries() {
    return next >= localLog.log().firstSequence() && next <= localLog.lastSequence();
  }

  /** The part is empty if the log lacks the next entry. */
  private void sendPart() {
    long from = next;
    ByteBuffer frames = ByteBuffer.allocate(0);
    if (hasEntries()
        && localLog.log().cursor(from).next(config.batchBytes(), localLog.lastSequence())
            instanceof LogRead.Frames read) {
      frames = read.bytes();
      next = read.lastSequence() + 1;
      window.sent(next, frames.remaining(), loop.nanoTime());
      if (isSubscribed && pause == null && !hasEntries()) {
        beginPause();
      }
    }
    sentCommitted = localLog.committedSequence();
    role.send(peer, new FetchResponse(from, frames, role.replicaStatus(peer)));
  }

  /**
   * A subscriber gets news at once, but a stream of small appends only in one part for each pause.
   * Each part costs it an fsync.
   */
  private void beginPause() {
    Duration time = hasReaders ? PAUSE_WITH_READERS : config.detection().heartbeat().dividedBy(3);
    pause = loop.schedule(time, this::endPause);
  }

  private void endPause() {
    pause = null;
    onLogChanged();
  }
}
