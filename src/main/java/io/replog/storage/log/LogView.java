package io.replog.storage.log;

import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the log. {@link SegmentedLog} publishes a new view after each change.
 * Each read works on one view.
 *
 * @param generation increases with every truncation and restart of the log. While it stays the
 *     same, the bytes that a view covers do not change
 * @param start where the log begins. Its hash is the one from the durable mark, see {@link
 *     #hashBefore}
 * @param sealed all segments except the active one, in order
 * @param active the segment that receives appends, null while the log has no file
 * @param end position after the last frame of the active segment, in bytes
 * @param last sequence of the last entry, {@code first - 1} if the log is empty
 * @param lastHash hash of the last entry, or of the entry before {@code start} if the log is empty;
 *     null while the log is empty and its cluster is not known
 * @param timestamp timestamp of that entry, 0 if there is none
 * @param epoch epoch of that entry, 0 if there is none
 */
public record LogView(
    long generation,
    LogStart start,
    List<SealedSegment> sealed,
    @Nullable ActiveSegment active,
    int end,
    long last,
    @Nullable Hash lastHash,
    long timestamp,
    long epoch) {

  /** Sequence of the first entry that the log has or will have. */
  long first() {
    return start.sequence();
  }

  /** Returns this log without its first segments. */
  LogView trimmedTo(LogStart next, List<SealedSegment> kept) {
    return new LogView(
        generation, next, List.copyOf(kept), active, end, last, lastHash, timestamp, epoch);
  }

  /** Returns an empty log that begins at another place. */
  LogView emptiedAt(LogStart next, @Nullable Hash hashBefore) {
    return new LogView(
        generation + 1,
        next,
        List.of(),
        null,
        0,
        next.before(),
        hashBefore,
        next.timestampBefore(),
        next.epochBefore());
  }

  /**
   * Checks that frames continue the log.
   *
   * @throws IllegalArgumentException if a frame does not continue the log
   */
  void checkContinuedBy(List<Frame> frames) {
    if (lastHash == null) {
      throw new IllegalStateException("cannot append before the cluster id is known");
    }
    long expected = last + 1;
    long epochBefore = epoch;
    long timestampBefore = timestamp;
    for (Frame frame : frames) {
      if (frame.first().sequence() != expected
          || !FrameChecker.inOrder(
              epochBefore, timestampBefore, frame.first().epoch(), frame.first().timestamp())) {
        throw new IllegalArgumentException(
            "%s with time %d does not continue a log that ends with entry %d of epoch %d and time %d"
                .formatted(
                    frame.first(),
                    frame.first().timestamp(),
                    expected - 1,
                    epochBefore,
                    timestampBefore));
      }
      expected = frame.last().sequence() + 1;
      epochBefore = frame.last().epoch();
      timestampBefore = frame.last().timestamp();
    }
  }

  /** Returns this log with one more frame in the active segment. */
  LogView withFrame(FrameHeader frame) {
    return new LogView(
        generation,
        start,
        sealed,
        active,
        end + frame.size(),
        frame.lastSequence(),
        frame.lastHash(),
        frame.timestamp(),
        frame.epoch());
  }

  /**
   * Returns this log with a new active segment. The previous active segment, if any, becomes
   * sealed.
   */
  LogView rolledTo(ActiveSegment next) {
    List<SealedSegment> segments = sealed;
    if (active != null) {
      segments = new ArrayList<>(sealed.size() + 1);
      segments.addAll(sealed);
      segments.add(sealedActive());
    }
    return new LogView(
        generation, start, segments, next, SegmentHeader.BYTES, last, lastHash, timestamp, epoch);
  }

  /** Returns the description of the active segment after sealing. */
  SealedSegment sealedActive() {
    if (active == null || lastHash == null || last < active.first()) {
      throw new IllegalStateException("no active segment with an entry to seal");
    }
    return new SealedSegment(active.first(), last, end, active.hashBefore(), lastHash);
  }

  /** Returns the sealed segment that contains a sequence, or null if none does. */
  @Nullable SealedSegment sealedSegmentOf(long sequence) {
    int low = 0;
    int high = sealed.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      SealedSegment segment = sealed.get(middle);
      if (segment.last() < sequence) {
        low = middle + 1;
      } else if (segment.first() > sequence) {
        high = middle - 1;
      } else {
        return segment;
      }
    }
    return null;
  }

  /** Returns the oldest segments that contain only entries below a sequence. */
  public List<SealedSegment> sealedSegmentsBefore(long sequence) {
    int count = 0;
    while (count < sealed.size() && sealed.get(count).last() < sequence) {
      count++;
    }
    return sealed.subList(0, count);
  }

  /**
   * Returns where the log must begin so that its newest segments have at least this many bytes
   * together.
   */
  long startKeeping(long bytes) {
    long kept = end;
    int oldest = sealed.size();
    while (oldest > 0 && kept < bytes) {
      oldest--;
      kept += sealed.get(oldest).end();
    }
    return oldest < sealed.size()
        ? sealed.get(oldest).first()
        : active == null ? first() : active.first();
  }

  /**
   * Returns where the last bytes of the log begin. Reads nothing, so within a sealed segment it
   * needs the index, and otherwise rounds up to the next segment.
   *
   * @param known the index of any sealed segment
   */
  long startOfLast(long bytes, @Nullable SparseIndex known) {
    if (active != null && end > bytes) {
      return active.index().sequenceAt(end - bytes);
    }
    long left = bytes - end;
    for (SealedSegment segment : sealed.reversed()) {
      if (segment.end() > left) {
        return known != null && known.first() == segment.first()
            ? known.sequenceAt(segment.end() - left)
            : segment.last() + 1;
      }
      left -= segment.end();
    }
    return first();
  }

  /** Returns the hash of the entry before the first one, or null if it is not known. */
  @Nullable Hash hashBefore() {
    if (!sealed.isEmpty()) {
      return sealed.getFirst().hashBefore();
    }
    return active == null ? lastHash : active.hashBefore();
  }
}
