package io.replog.node.stream;

import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The uses of streams with a TTL that the log does not have yet, at most one for each row. They
 * stay in memory while the disks are at their reserve. The next master continues the clock at the
 * latest recorded use, so one recorded use ages all the others: the master therefore records none
 * until there is room for all. On the node's thread only.
 */
final class UnrecordedUses {
  /** More than the frame of a renewal takes beside the stream's name. */
  private static final long FRAME_BYTES = 100;

  private final StreamHeadroom headroom;
  private final LinkedHashMap<String, Long> millisByName = new LinkedHashMap<>();
  private boolean isRecording;

  UnrecordedUses(StreamHeadroom headroom) {
    this.headroom = headroom;
  }

  void add(String name, long clockMillis) {
    if (millisByName.put(name, clockMillis) == null) {
      headroom.owe(frameBytes(name));
    }
  }

  boolean isEmpty() {
    return millisByName.isEmpty();
  }

  /** Dates the uses from before the start of the clock. */
  void dateAll(long clockMillis) {
    millisByName.replaceAll((_, _) -> clockMillis);
  }

  /** Returns how much later than its row says a stream was last used. */
  long millisAfterRecorded(StreamRow row) {
    return Math.max(0, millisByName.getOrDefault(row.name(), 0L) - row.usedMillis());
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
      isRecording &= !millisByName.isEmpty();
    }
  }

  private static long frameBytes(String name) {
    return FRAME_BYTES + StreamName.toPath(name).length();
  }
}
