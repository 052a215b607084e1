package io.replog.node.stream;

import io.replog.core.stream.Floor;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Cuts off the appends that have outlived their stream's cap on age. A scan of the table suggests
 * the streams, and the overlay decides. On the node's thread only.
 */
final class StreamAging {
  private static final long MIN_PAUSE_MILLIS = 500;
  private static final long MAX_PAUSE_MILLIS = 10_000;

  /** A pause of a millisecond for so much of the table keeps the scans' share of the time small. */
  private static final long TABLE_BYTES_PER_MILLI = 2000;

  private static final int MAX_NAMES = 50_000;
  private static final int CUTS_PER_FRAME = 256;

  private final MasterContext context;
  private final StreamApplier applier;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final StreamClock clock;
  private final OwnAppends own;
  private final ArrayDeque<String> due = new ArrayDeque<>();

  /** Of the streams with aging appends and no TTL, the one with the shortest cap. */
  private @Nullable StreamRow timekeeper;

  private long recordedMillis;
  private long nextScanMillis;
  private long lastCreation;
  private boolean mayHaveCaps = true;
  private boolean isBusy;

  StreamAging(
      MasterContext context,
      StreamOverlay overlay,
      StreamHeadroom headroom,
      StreamClock clock,
      OwnAppends own) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.overlay = overlay;
    this.headroom = headroom;
    this.clock = clock;
    this.own = own;
  }

  void onCreated(StreamRow row) {
    if (row.settings().caps().seconds() > 0) {
      mayHaveCaps = true;
      lastCreation = row.anchor();
    }
  }

  /** Called at every heartbeat, once the clock runs. */
  void tick() {
    long now = clock.millis();
    if (mayHaveCaps
        && !isBusy
        && now >= nextScanMillis
        && context.state().usesKeptFiles()
        && mayWrite()) {
      nextScanMillis =
          now
              + Math.clamp(
                  applier.memoryBytes() / TABLE_BYTES_PER_MILLI,
                  MIN_PAUSE_MILLIS,
                  MAX_PAUSE_MILLIS);
      mayHaveCaps = applier.appliedSequence() < lastCreation;
      isBusy = true;
      timekeeper = null;
      due.clear();
      applier.scan(row -> suggest(row, now), this::writeFrame);
    }
  }

  private void suggest(StreamRow row, long now) {
    long seconds = row.settings().caps().seconds();
    mayHaveCaps |= seconds > 0;
    recordedMillis = Math.max(recordedMillis, row.usedMillis());
    if (row.cutDueAt(now) == null) {
      if (mayKeepTime(row)
          && (timekeeper == null || seconds < timekeeper.settings().caps().seconds())) {
        timekeeper = row;
      }
    } else if (due.size() < MAX_NAMES) {
      due.add(row.name());
    } else {
      nextScanMillis = now;
    }
  }

  private void writeFrame() {
    StreamFrame frame = own.newFrame();
    while (!due.isEmpty() && frame.size() < CUTS_PER_FRAME) {
      StreamRow row = overlay.row(due.removeFirst());
      Floor floor = row == null ? null : row.cutDueAt(clock.millis());
      if (row != null && floor != null) {
        frame.update(row, RowChange.cutAt(floor, 0));
      }
    }
    if (frame.size() == 0) {
      recordClock(frame);
    }
    isBusy = frame.size() > 0 && mayWrite();
    if (isBusy) {
      own.append(frame, _ -> context.loop().schedule(Duration.ZERO, this::writeFrame));
    }
  }

  /**
   * The next master continues the clock at its last record. Without one, the appends of an idle
   * cluster would grow young again at each restart.
   */
  private void recordClock(StreamFrame frame) {
    StreamRow row = timekeeper == null ? null : overlay.row(timekeeper.name());
    timekeeper = null;
    if (row != null
        && mayKeepTime(row)
        && !headroom.isReached()
        && clock.millis() - recordedMillis
            > Math.max(MAX_PAUSE_MILLIS, row.settings().caps().seconds() * 10)) {
      frame.update(row, new RowChange(false, null, null, clock.millis(), null));
    }
  }

  /** The record would renew a TTL. */
  private static boolean mayKeepTime(StreamRow row) {
    return !row.gone() && !row.front().cohorts().isEmpty() && row.settings().ttlSeconds() == null;
  }

  private boolean mayWrite() {
    return own.mayAppend() && headroom.refusalWithinShare(0) == null;
  }
}
