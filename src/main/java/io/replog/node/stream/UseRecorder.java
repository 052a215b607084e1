package io.replog.node.stream;

import io.replog.core.AppendOutcome;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.Map;

/**
 * Appends what the next master needs to continue the TTLs: the uses of streams that no write has
 * recorded, and the {@link StreamClock}. On the node's thread only.
 */
final class UseRecorder {
  private static final int MAX_FRAMES_PER_TURN = 256;

  private final NodeLoop loop;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final StreamClock clock;
  private final OwnAppends own;
  private final UnrecordedUses uses;

  private ClockRecord lastScan = new ClockRecord();
  private NodeLoop.Timer timer = () -> {};
  private long latestUseMillis;

  /** After a refusal, the master tries again at the next heartbeat. */
  private boolean hasTriedToRenewAll;

  UseRecorder(
      NodeLoop loop,
      StreamOverlay overlay,
      StreamHeadroom headroom,
      StreamClock clock,
      OwnAppends own) {
    this.loop = loop;
    this.overlay = overlay;
    this.headroom = headroom;
    this.clock = clock;
    this.own = own;
    this.uses = new UnrecordedUses(headroom);
  }

  /** Takes a row of the table that this master has adopted. */
  void visit(StreamRow row) {
    latestUseMillis = Math.max(latestUseMillis, row.usedMillis());
    lastScan.visit(row);
  }

  /** Starts the clock at the latest use, after the last {@link #visit}. */
  void start() {
    clock.start(latestUseMillis);
    uses.dateAll(latestUseMillis, recordedRenewalMillis());
  }

  /** Called at every heartbeat after the start. */
  void tick() {
    hasTriedToRenewAll = false;
    run();
  }

  /** Restarts the TTL of a stream that a client has read, or has tried to write. */
  void renew(String name) {
    StreamRow row = own.hasEnded() ? null : overlay.row(name);
    Long ttlSeconds = row == null ? null : row.settings().ttlSeconds();
    if (row != null
        && ttlSeconds != null
        && (!own.isReady() || own.rulesAt(clock.millis()).renew(row) != null)) {
      uses.add(row, ttlSeconds * 1000, clock.millis());
      schedule();
    }
  }

  /** Called before a write, which may take the room that the unrecorded uses have just got. */
  void claimRoom() {
    if (uses.mayRecord()) {
      schedule();
    }
  }

  /** Drops the unrecorded use of a deleted stream. */
  void forget(String name) {
    uses.remove(name);
  }

  boolean hasUnrecordedUses() {
    return !uses.isEmpty();
  }

  /** Returns how much later than its row says a stream was last used. */
  long millisAfterRecorded(StreamRow row) {
    return uses.millisAfterRecorded(row);
  }

  /** Takes what a later scan of the table has found, and records the clock if that is due. */
  void onScanned(ClockRecord found) {
    lastScan = found;
    recordClock(false);
  }

  /**
   * Records the clock if a stream needs that. The record would age the uses that the log lacks.
   *
   * @param isLast whether the epoch is about to end
   */
  void recordClock(boolean isLast) {
    if (own.mayAppend() && !headroom.isReached() && uses.isEmpty()) {
      boolean hasRow = overlay.row(StreamRow.CLOCK) != null;
      StreamRow row = StreamRow.clock(clock.millis(), uses.renewedMillis());
      boolean isUrgent = isLast || recordedRenewalMillis() > row.renewedMillis();
      StreamFrame frame = own.newFrame();
      lastScan.write(frame, row, hasRow, isUrgent);
      if (frame.size() > 0) {
        own.append(frame, _ -> {});
      }
    }
  }

  /** The next tick does what the master cannot append now. */
  private void run() {
    for (int step = 0; step < MAX_FRAMES_PER_TURN && own.mayDelete(); step++) {
      if (mayRecordUse()) {
        recordUse(uses.removeFirst());
      } else if (mustRenewAll()) {
        renewAllForSuccessor();
      } else {
        break;
      }
    }
    schedule();
  }

  private void schedule() {
    timer.cancel();
    if (own.mayDelete() && (mayRecordUse() || mustRenewAll())) {
      timer = loop.schedule(Duration.ZERO, this::run);
    }
  }

  private boolean mayRecordUse() {
    return uses.mayRecord() && own.mayAppend();
  }

  private void recordUse(Map.Entry<String, Long> use) {
    StreamRow row = overlay.row(use.getKey());
    StreamFrame frame = row == null ? null : own.rulesAt(use.getValue()).renew(row);
    if (frame != null) {
      own.append(
          frame,
          outcome -> {
            if (outcome instanceof AppendOutcome.Refused) {
              renew(use.getKey());
            }
          });
    }
  }

  private boolean mustRenewAll() {
    long startMillis = successorsStartMillis();
    return !hasTriedToRenewAll
        && uses.areAgedBy(startMillis)
        && recordedRenewalMillis() < startMillis;
  }

  /**
   * Writes one entry instead of the uses for which the disks have no room. The next master cannot
   * know which streams were used, so it begins all TTLs anew.
   */
  private void renewAllForSuccessor() {
    hasTriedToRenewAll = true;
    StreamFrame frame = own.newFrame();
    frame.state(StreamRow.clock(0, successorsStartMillis()));
    own.append(frame, _ -> {});
  }

  private long successorsStartMillis() {
    return Math.max(latestUseMillis, overlay.latestUseMillis());
  }

  private long recordedRenewalMillis() {
    StreamRow row = overlay.row(StreamRow.CLOCK);
    return row == null ? 0 : row.renewedMillis();
  }
}
