package io.replog.node.compaction;

import io.replog.storage.log.SegmentedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Samples the growing end of the log for the {@link Survey}, and reads each frame only once. It
 * takes a random byte of each equal share, and doubles the shares when it has too many samples.
 */
final class TailSamples {
  private static final int MAX_SAMPLES = 128;

  private final long first;
  private final SplittableRandom random;
  private final List<Survey.Hit> hits = new ArrayList<>();
  private long next;
  private long bytes;
  private long shareBytes = 64;
  private long wantedByte;

  /**
   * @param first a sequence that begins a frame
   */
  TailSamples(long first) {
    this.first = first;
    this.next = first;
    this.random = new SplittableRandom(first);
  }

  long first() {
    return first;
  }

  long bytes() {
    return bytes;
  }

  List<Survey.Hit> hits() {
    return hits;
  }

  /** Continues up to the end of a committed frame. */
  void readUpTo(SegmentedLog log, long last) {
    if (next > last) {
      return;
    }
    for (FrameWalk frame = FrameWalk.of(log, next, last + 1); frame.next(); ) {
      long end = bytes + frame.header().size();
      while (wantedByte < end) {
        hits.add(Survey.hit(frame, wantedByte - bytes));
        if (hits.size() == MAX_SAMPLES) {
          halve();
        }
        wantedByte = hits.size() * shareBytes + random.nextLong(shareBytes);
      }
      bytes = end;
      next = frame.header().lastSequence() + 1;
    }
  }

  private void halve() {
    for (int i = 0; i < MAX_SAMPLES / 2; i++) {
      hits.set(i, hits.get(2 * i + random.nextInt(2)));
    }
    hits.subList(MAX_SAMPLES / 2, MAX_SAMPLES).clear();
    shareBytes *= 2;
  }
}
