package io.replog.node.compaction;

import java.time.Duration;
import java.util.function.LongUnaryOperator;

/**
 * Lets compaction rest after a step that has competed with many appends. A rest ends early once the
 * log has grown by a part of what a step takes from it, so that the steps keep up.
 */
final class StepPacing {
  private static final int BUSY_ENTRIES = 200;
  private static final int REST_FACTOR = 3;
  private static final long MAX_REST_NANOS = Duration.ofSeconds(5).toNanos();

  private final long maxGrowthBytes;
  private final LongUnaryOperator bytesAfter;
  private boolean isStepRunning;
  private long beganNanos;
  private long sequenceBefore;
  private long bytesBefore;

  /** The length of the last step together with its rest; 0 without a rest. */
  private long cycleNanos;

  /**
   * @param bytesAfter returns the size of the segments with entries after a sequence
   */
  StepPacing(long maxGrowthBytes, LongUnaryOperator bytesAfter) {
    this.maxGrowthBytes = maxGrowthBytes;
    this.bytesAfter = bytesAfter;
  }

  /** A round begins at a sequence of the log. */
  void onRound(long nanos, long sequence) {
    beganNanos = nanos;
    sequenceBefore = sequence;
    bytesBefore = bytesAfter.applyAsLong(sequence - 1);
    cycleNanos = 0;
  }

  /** The round has built a step, which lasts until the next call of {@link #isResting}. */
  void onStep() {
    isStepRunning = true;
  }

  boolean isResting(long nanos, long sequence) {
    long passed = nanos - beganNanos;
    if (isStepRunning && sequence - sequenceBefore >= BUSY_ENTRIES) {
      cycleNanos = passed + Math.min(REST_FACTOR * passed, MAX_REST_NANOS);
    }
    isStepRunning = false;
    return cycleNanos > 0
        && passed < cycleNanos
        && bytesAfter.applyAsLong(sequenceBefore - 1) - bytesBefore < maxGrowthBytes;
  }
}
