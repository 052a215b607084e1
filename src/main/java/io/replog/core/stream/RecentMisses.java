package io.replog.core.stream;

/**
 * Remembers the pages that a full {@link ReadCache} has turned away. The cache takes a page at its
 * second miss, as in the policy 2Q. So a scan neither evicts the pages in use nor fills the old
 * generation of the heap with garbage.
 */
final class RecentMisses {
  private static final int SLOT_BITS = 14;

  private final int[] hashes = new int[1 << SLOT_BITS];
  private final long[] missedAt = new long[1 << SLOT_BITS];
  private long missedBytes;

  /**
   * Records a miss, and returns whether the page has had a recent one.
   *
   * @param windowBytes a miss is recent until other misses of this size have followed
   */
  boolean repeats(CachedRun.Place page, long bytes, long windowBytes) {
    int hash = page.hashCode();
    int slot = (hash * 0x9e3779b9) >>> (Integer.SIZE - SLOT_BITS);
    boolean isRecent = hashes[slot] == hash && missedBytes - missedAt[slot] <= windowBytes;
    hashes[slot] = hash;
    missedAt[slot] = missedBytes;
    missedBytes += bytes;
    return isRecent;
  }
}
