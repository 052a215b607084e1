package io.replog.config;

/**
 * Divides a node's heap. The table of streams and the connections have fixed limits. The memory
 * budget and the read cache take what these two leave, so they shrink as the others fill.
 */
public record HeapShares(long heapBytes) {
  public static final HeapShares OF_PROCESS = new HeapShares(Runtime.getRuntime().maxMemory());

  /** A follower takes 7 KiB, and with TLS 8.5. */
  public static final int CONNECTION_BYTES = 10 << 10;

  public static final int POLLED_STREAM_BYTES = 1 << 10;

  /** The program, a full deduplication window, the cache of kept files, and the shared tails. */
  private static final long OWN_BYTES = 80 << 20;

  /** The longest body fits while it is parsed, whatever the heap is. */
  private static final long MIN_BUDGET_BYTES = 20 << 20;

  /** The part of the heap that does not count for the number of followers. */
  private static final long WITHOUT_FOLLOWERS_BYTES = 128 << 20;

  /** The part of the heap that does not count for the size of a kept file. */
  private static final long WITHOUT_KEPT_FILE_BYTES = 48 << 20;

  // The heap's size also bounds the buffers outside the heap, so these figures cover both.
  private static final int STALLED_FOLLOWER_BYTES = 24 << 10;
  private static final int STALLED_TLS_FOLLOWER_BYTES = 60 << 10;
  private static final int FULL_BUFFERS_BYTES = 400 << 10;

  /** Returns the default limit of the table of streams. */
  public long table() {
    return heapBytes / 3;
  }

  /** Returns the limit of a kept file. A step of compaction takes up to four times that memory. */
  public long keptFile() {
    return Math.clamp((heapBytes - WITHOUT_KEPT_FILE_BYTES) / 20, 1 << 20, 16 << 20);
  }

  /** Returns how many event streams and polls the heap allows; may be negative. */
  long followers(boolean hasTls) {
    return (heapBytes - WITHOUT_FOLLOWERS_BYTES)
        / (hasTls ? STALLED_TLS_FOLLOWER_BYTES : STALLED_FOLLOWER_BYTES);
  }

  /** Returns how many connections get full buffers: 1000 up to the default heap. */
  public long connectionsWithFullBuffers() {
    return Math.max(1000, heapBytes / FULL_BUFFERS_BYTES);
  }

  /** Returns the size of the events that the followers of one read concern share. */
  public long sharedTail() {
    return Math.min(4 << 20, heapBytes / 64);
  }

  /**
   * Returns the limit of all bodies and responses: up to a quarter of the heap.
   *
   * @param usedBytes what the table of streams, the connections and the polls take now
   */
  public long budget(long usedBytes) {
    return Math.max(MIN_BUDGET_BYTES, Math.min(spare(usedBytes) / 4 * 3, heapBytes / 4));
  }

  /** Like {@link #budget}, for the read cache: up to a twelfth of the heap. */
  public long readCache(long usedBytes) {
    return Math.clamp(spare(usedBytes) / 4, heapBytes / 96, heapBytes / 12);
  }

  /**
   * Returns the limit of the recent idempotency keys: up to a quarter of the heap. They take what
   * the budget does not use now, and give it back, so they lower no other limit. A sixteenth stays
   * theirs during large uploads, unless all shares together nearly fill the heap.
   */
  public long recentKeys(long usedBytes, long usedOfBudget) {
    long least = Math.clamp((heapBytes - total(usedBytes)) / 2, 0, heapBytes / 16);
    return Math.clamp(spare(usedBytes) - readCache(usedBytes) - usedOfBudget, least, heapBytes / 4);
  }

  /** Returns the sum of all shares. The argument is that of {@link #budget}. */
  long total(long usedBytes) {
    return own() + usedBytes + budget(usedBytes) + readCache(usedBytes);
  }

  /** Returns whether connections and polls may take these bytes. They always get a quarter. */
  public boolean hasRoomForClients(long clientBytes, long tableBytes) {
    return clientBytes <= heapBytes / 4 || total(clientBytes + tableBytes) <= heapBytes;
  }

  /** A third stays free for the garbage collector, and for long frames and copies in transit. */
  private long spare(long usedBytes) {
    return heapBytes - heapBytes / 3 - own() - usedBytes;
  }

  private long own() {
    return Math.min(OWN_BYTES, heapBytes / 4);
  }
}
