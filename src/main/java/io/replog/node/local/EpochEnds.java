package io.replog.node.local;

import io.replog.core.Entry;
import io.replog.core.Frame;
import java.util.List;
import java.util.TreeMap;

/**
 * Remembers where the epochs of a log have ended, also after a trim. One master writes all entries
 * of an epoch, so another log that ends in that epoch, and not later, is a prefix of this one. It
 * knows only the ends that this process has seen. On the node's thread only.
 */
final class EpochEnds {
  private static final int MAX_EPOCHS = 1000;

  private final TreeMap<Long, Long> lastByEpoch = new TreeMap<>();

  /** Takes the frames that follow an entry of this epoch. */
  void onAppended(long epochBefore, List<Frame> frames) {
    long epoch = epochBefore;
    for (Frame frame : frames) {
      Entry first = frame.first();
      if (first.epoch() != epoch) {
        lastByEpoch.put(epoch, first.sequence() - 1);
        epoch = first.epoch();
      }
    }
    while (lastByEpoch.size() > MAX_EPOCHS) {
      lastByEpoch.pollFirstEntry();
    }
  }

  void forgetAfter(long sequence) {
    lastByEpoch.values().removeIf(last -> last > sequence);
  }

  boolean reaches(long epoch, long sequence) {
    return lastByEpoch.getOrDefault(epoch, -1L) >= sequence;
  }
}
