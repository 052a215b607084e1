package io.replog.node.stream;

import io.replog.core.AppendOutcome;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.StreamApplier;
import io.replog.node.local.StreamHold;
import io.replog.node.membership.MasterContext;
import io.replog.storage.log.SealedSegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Moves the anchors that are in the way of a trim, a step or an erasure. No node trims an anchor,
 * so the master writes a {@code state} entry for each of these streams, one frame at a time.
 *
 * <p>On the node's thread only.
 */
public final class AnchorMover {
  /** Memory of the rows in one frame, which is about twice as large. */
  private static final long ROW_BYTES_PER_FRAME = 96 << 10;

  /** Further streams are left to the next scan, so that their names take little memory. */
  private static final int MAX_NAMES = 50_000;

  private final MasterContext context;
  private final StreamApplier applier;
  private final MasterLog master;
  private final StreamOverlay overlay;
  private final StreamWrites writes;
  private final ArrayDeque<String> names = new ArrayDeque<>();

  /** The anchors below this sequence are being replaced; 0 if none are. */
  private long movingBefore;

  /** The streams that the last scan has found beyond {@link #names}. */
  private long moreNames;

  private long streamsLeft;
  private boolean hasEnded;

  public AnchorMover(
      MasterContext context, MasterLog master, StreamOverlay overlay, StreamWrites writes) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.master = master;
    this.overlay = overlay;
    this.writes = writes;
  }

  /** The master no longer leads. */
  public void end() {
    hasEnded = true;
  }

  /** Begins to replace the anchors in the whole segments before a sequence. */
  public void moveSegmentsBefore(long sequence) {
    if (movingBefore == 0 && !applier.isEmpty() && writes.isReady()) {
      List<SealedSegment> segments = context.localLog().log().view().sealedSegmentsBefore(sequence);
      moveBefore(segments.isEmpty() ? 0 : segments.getLast().last() + 1);
    }
  }

  /** Begins to replace all anchors before an erasure's seal. */
  public void moveAnchorsPast(long seal) {
    if (movingBefore == 0 && writes.isReady()) {
      moveBefore(seal);
    }
  }

  /** Returns whether no later entry will name a stream that is dead now. */
  public boolean maySeal() {
    return writes.isReady() && !overlay.hasUnusedRows();
  }

  /** Returns how many anchors are still to be replaced; 0 also during the first scan. */
  public long streamsLeft() {
    return streamsLeft;
  }

  private void moveBefore(long before) {
    StreamHold.Need oldest = applier.hold().anchors();
    if (oldest.stream() != null && oldest.keepFrom() < before) {
      movingBefore = before;
      findNames();
    }
  }

  private void findNames() {
    moreNames = 0;
    applier.scan(
        row -> {
          if (row.anchor() < movingBefore) {
            if (names.size() < MAX_NAMES) {
              names.add(row.name());
            } else {
              moreNames++;
            }
          }
        },
        this::writeFrame);
  }

  /** The scan has only suggested the names: each row comes from the overlay. */
  private void writeFrame() {
    if (hasEnded || master.refusalOfAll() != null) {
      stop();
      return;
    }
    StreamFrame frame = writes.newFrame();
    long bytes = 0;
    while (!names.isEmpty() && bytes < ROW_BYTES_PER_FRAME) {
      StreamRow row = overlay.row(names.removeFirst());
      if (row != null && row.anchor() < movingBefore) {
        bytes += frame.rewrite(row).memoryBytes();
      }
    }
    streamsLeft = names.size() + moreNames;
    if (frame.size() == 0) {
      stop();
    } else {
      writes.appendOwn(frame, this::onWritten);
    }
  }

  /** Continues in a later turn, when the table has the frame. */
  private void onWritten(AppendOutcome outcome) {
    if (outcome instanceof AppendOutcome.Appended) {
      Runnable next = names.isEmpty() && moreNames > 0 ? this::findNames : this::writeFrame;
      context.loop().schedule(Duration.ZERO, next);
    } else {
      stop(); // the next round of the retention begins again
    }
  }

  private void stop() {
    names.clear();
    streamsLeft = 0;
    movingBefore = 0;
  }
}
