package io.replog.node.stream;

import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The uses of streams with a TTL that the log does not have yet, at most one for each row. They
 * stay in memory while the disks are at their reserve. The next master continues the clock at the
 * latest recorded use, so one recorded use ages all the others: the master therefore records none
 * until there is room for all. Uses that are already in the log age them too, and then the master
 * {@link #areAgedBy renews all TTLs} for its successor. On the node's thread only.
 */
final class UnrecordedUses {
  /** More than the frame of a renewal takes beside the stream's name. */
  private static final long FRAME_BYTES = 100;

  private final StreamHeadroom headroom;
  private final LinkedHashMap<String, Long> millisByName = new LinkedHashMap<>();
  private boolean isRecording;

  /** An earlier master has lost uses, so each stream counts as used at this time. */
  private long renewedMillis;

  /** A clock that starts later takes more from one of these TTLs than its margin allows. */
  private long safeStartMillis = Long.MAX_VALUE;

  UnrecordedUses(StreamHeadroom headroom) {
    this.headroom = headroom;
  }

  void add(StreamRow row, long ttlMillis, long clockMillis) {
    if (millisByName.put(row.name(), clockMillis) == null) {
      headroom.owe(frameBytes(row.name()));
    }
    if (ttlMillis > StreamClock.MAX_GRACE_MILLIS) {
      safeStartMillis = Math.min(safeStartMillis, row.usedMillis() + ttlMillis / 20);
    }
  }

  /** Returns whether a master whose clock starts at this time would end one of the TTLs early. */
  boolean areAgedBy(long startMillis) {
    return startMillis > safeStartMillis;
  }

  long renewedMillis() {
    return renewedMillis;
  }

  boolean isEmpty() {
    return millisByName.isEmpty();
  }

  /**
   * Dates the uses from before the start of the clock.
   *
   * @param renewedMillis what the {@link StreamRow#clock} row says, or 0
   */
  void dateAll(long clockMillis, long renewedMillis) {
    this.renewedMillis = Math.min(renewedMillis, clockMillis);
    millisByName.replaceAll((_, _) -> clockMillis);
  }

  /** Returns how much later than its row says a stream was last used. */
  long millisAfterRecorded(StreamRow row) {
    return Math.max(0, millisByName.getOrDefault(row.name(), renewedMillis) - row.usedMillis());
  }

  /** Returns whether there is a use, and the disks have room to record it. */
  boolean mayRecord() {
    isRecording =
        !millisByName.isEmpty()
            && (isRecording ? headroom.refusalWithinShare(0) == null : !headroom.isReached());
    return isRecording;
  }

  Map.Entry<String, Long> removeFirst() {
    Map.Entry<String, Long> first = millisByName.firstEntry();
    remove(first.getKey());
    return first;
  }

  void remove(String name) {
    if (millisByName.remove(name) != null) {
      headroom.owe(-frameBytes(name));
      if (millisByName.isEmpty()) {
        isRecording = false;
        safeStartMillis = Long.MAX_VALUE;
      }
    }
  }

  private static long frameBytes(String name) {
    return FRAME_BYTES + StreamName.toPath(name).length();
  }
}
