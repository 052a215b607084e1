package io.replog.core;

/**
 * Sizes the part of a bulk copy that is under way: as much as the copy has lately moved in a tenth
 * of a second. So a quick link stays busy, and on a slow link or disk other messages wait little.
 */
public final class CopyPace {
  private static final long PERIOD_NANOS = 100_000_000;

  private boolean hasBegun;
  private long sinceNanos;
  private long copiedBytes;
  private long bytesPerPeriod;

  public void onCopied(long bytes) {
    copiedBytes += bytes;
  }

  /** Returns how many bytes may be under way now. A copy begins with the minimum. */
  public int bytes(int min, int max, long nowNanos) {
    long elapsed = nowNanos - sinceNanos;
    if (!hasBegun || elapsed >= PERIOD_NANOS) {
      bytesPerPeriod = hasBegun ? (long) ((double) copiedBytes * PERIOD_NANOS / elapsed) : 0;
      hasBegun = true;
      sinceNanos = nowNanos;
      copiedBytes = 0;
    }
    return Math.clamp(bytesPerPeriod, min, max);
  }
}
