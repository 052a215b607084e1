package io.replog.http.response;

import io.replog.config.HeapShares;
import jakarta.inject.Singleton;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts what fills the heap, and tells what {@link HeapShares} leaves to the rest. Thread-safe.
 */
@Singleton
public final class HeapUse {
  private static final HeapShares SHARES = HeapShares.OF_PROCESS;

  private final AtomicLong clientBytes = new AtomicLong();
  private volatile LongSupplier tableBytes = () -> 0;
  private volatile Runnable shrinkCache = () -> {};

  /** Adds the table of streams and the read cache, which exist only once the node does. */
  public void attach(LongSupplier bytesOfTable, Runnable shrinkReadCache) {
    tableBytes = bytesOfTable;
    shrinkCache = shrinkReadCache;
  }

  /** Counts the memory of a connection or a poll until {@link #remove}. */
  public void add(long bytes) {
    clientBytes.addAndGet(bytes);
    shrinkCache.run();
  }

  public void remove(long bytes) {
    clientBytes.addAndGet(-bytes);
  }

  /** Returns whether the heap has room for all that was added. */
  public boolean fits() {
    return SHARES.hasRoomForClients(clientBytes.get(), tableBytes.getAsLong());
  }

  public long budgetBytes() {
    return SHARES.budget(usedBytes());
  }

  public long readCacheBytes() {
    return SHARES.readCache(usedBytes());
  }

  /** Returns the limit of the recent idempotency keys. */
  public long recentKeysBytes(long usedOfBudget) {
    return SHARES.recentKeys(usedBytes(), usedOfBudget);
  }

  private long usedBytes() {
    return clientBytes.get() + tableBytes.getAsLong();
  }
}
