package io.replog.node.stream;

import static io.replog.node.local.TrimPurpose.DELETE;

import io.replog.core.AppendOutcome;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.StreamApi;
import io.replog.node.local.StreamApplier;
import io.replog.node.local.StreamHold;
import io.replog.node.local.TrimPurpose;
import io.replog.node.membership.MasterContext;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Keeps streams whole under retention. No node trims an anchor, and the master never gives up the
 * last copy of a live stream's first append. When only anchors are in the way, the master writes a
 * {@code state} entry for each of these streams, one frame at a time.
 *
 * <p>On the node's thread only.
 */
public final class StreamRetention {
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

  private boolean hasMoreNames;
  private boolean isErasing;
  private boolean hasEnded;

  /**
   * The first sequence that the streams need.
   *
   * @param why the reason for users, if this is the lowest limit
   */
  public record Limit(long keepFrom, String why) {}

  public StreamRetention(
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
    applier.reportHold(null);
  }

  /** Returns how far the streams let the log be trimmed now. */
  public Limit limit(long wanted, TrimPurpose purpose) {
    StreamHold.Limit anchors = applier.hold().anchors();
    StreamHold.Limit beginnings = purpose == DELETE ? applier.hold().beginnings() : null;
    if (beginnings != null && beginnings.keepFrom() < wanted) {
      return new Limit(
          Math.min(anchors.keepFrom(), beginnings.keepFrom()),
          why(
              beginnings,
              "the stream %s needs the entries from %d on; delete it to free them, or set"
                  + " replog.compaction.enabled"));
    }
    return new Limit(
        anchors.keepFrom(),
        why(
            anchors,
            "the stream %s has its newest state in entry %d; the master writes a newer one once"
                + " enough entries follow, so try again"));
  }

  /**
   * Begins to replace the anchors in the segments that could go otherwise. It waits until the log
   * after them is four times the size of the table, or the new entries would chase each other.
   */
  public void moveAnchors(long wanted, TrimPurpose purpose) {
    if (movingBefore > 0 || applier.isEmpty() || !writes.isReady()) {
      return;
    }
    SegmentedLog log = context.localLog().log();
    long allowed =
        purpose == DELETE ? Math.min(wanted, applier.hold().beginnings().keepFrom()) : wanted;
    long before = endOfSegments(Math.min(allowed, log.startKeeping(4 * applier.memoryBytes())));
    moveBefore(before, false);
  }

  /** Like {@link #moveAnchors}, for an erasure, which waits for no further entries. */
  public void moveAnchorsPast(long seal) {
    if (movingBefore == 0 && writes.isReady()) {
      moveBefore(seal, true);
    }
  }

  /** Returns whether no later entry will name a stream that is dead now. */
  public boolean maySeal() {
    return writes.isReady() && !overlay.hasUnusedRows();
  }

  /**
   * Reports the stream that keeps the configured retention from deleting a segment, if one does.
   */
  public void reportHold(long wanted, TrimPurpose purpose) {
    StreamHold.Limit oldest = purpose == DELETE ? applier.hold().beginnings() : null;
    applier.reportHold(
        oldest != null && oldest.stream() != null && oldest.keepFrom() < endOfSegments(wanted)
            ? new StreamApi.Hold(oldest.stream(), oldest.keepFrom())
            : null);
  }

  private void moveBefore(long before, boolean forErasure) {
    StreamHold.Limit oldest = applier.hold().anchors();
    if (oldest.stream() != null && oldest.keepFrom() < before) {
      movingBefore = before;
      isErasing = forErasure;
      findNames();
    }
  }

  private static String why(StreamHold.Limit limit, String ofStream) {
    String stream = limit.stream();
    return stream == null
        ? "the master still looks for the streams in its log; try again"
        : ofStream.formatted(StreamName.toPath(stream), limit.keepFrom());
  }

  /** Returns the sequence after the last whole segment below a limit, 0 if there is none. */
  private long endOfSegments(long limit) {
    List<SealedSegment> segments = context.localLog().log().view().sealedSegmentsBefore(limit);
    return segments.isEmpty() ? 0 : segments.getLast().last() + 1;
  }

  private void findNames() {
    hasMoreNames = false;
    applier.scan(
        row -> {
          if (row.anchor() < movingBefore) {
            hasMoreNames = names.size() == MAX_NAMES;
            if (!hasMoreNames) {
              names.add(row.name());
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
        // forks need neither the producers nor the readers of a deleted source
        bytes += frame.state(isErasing && row.gone() ? row.forReads() : row).memoryBytes();
      }
    }
    if (frame.size() == 0) {
      stop();
    } else {
      writes.appendOwn(frame, this::onWritten);
    }
  }

  /** Continues in a later turn, when the table has the frame. */
  private void onWritten(AppendOutcome outcome) {
    if (outcome instanceof AppendOutcome.Appended) {
      Runnable next = names.isEmpty() && hasMoreNames ? this::findNames : this::writeFrame;
      context.loop().schedule(Duration.ZERO, next);
    } else {
      stop(); // the next round of the retention begins again
    }
  }

  private void stop() {
    names.clear();
    movingBefore = 0;
  }
}
