package io.replog.http.response;

import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The memory that all clients use together, as much as {@link HeapUse} allows: request bodies until
 * the node has taken their messages, and responses until the client has. Streamed responses adapt:
 * their chunks get shorter as the budget fills up. Every other request that does not fit gets 503.
 * Thread-safe.
 */
@Singleton
public final class MemoryBudget {
  public static final int MAX_CHUNK_BYTES = 256 << 10;

  /**
   * A body or chunk of this length always fits, even above the budget. The connection limit and the
   * node's queue bound their number.
   */
  public static final int MIN_CHUNK_BYTES = 16 << 10;

  /** A chunk takes at most this fraction (1/64) of the memory that is free for streams. */
  private static final int FREE_MEMORY_DIVISOR = 64;

  private final LongSupplier maxBytes;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong refusals = new AtomicLong();

  @Inject
  MemoryBudget(HeapUse heap) {
    this.maxBytes = heap::budgetBytes;
  }

  public MemoryBudget(long maxBytes) {
    this.maxBytes = () -> maxBytes;
  }

  /** Returns how many bytes all shares use now. */
  public long usedBytes() {
    return used.get();
  }

  public double usedRatio() {
    return (double) used.get() / maxBytes.getAsLong();
  }

  /** Returns how often a reservation has not fitted. */
  public long refusals() {
    return refusals.get();
  }

  /** Returns the maximum length of the next chunk. Streams leave half of the budget to others. */
  public int maxChunkBytes() {
    long free = maxBytes.getAsLong() / 2 - used.get();
    return Math.clamp(free / FREE_MEMORY_DIVISOR, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
  }

  /** Returns a new share. Its user must close it. */
  public Share newShare() {
    return new Share();
  }

  /** The part of the budget that one body or one response uses. */
  public final class Share {
    private long own;
    private boolean closed;

    private Share() {}

    /** See {@link MemoryBudget#maxChunkBytes}. */
    public int maxChunkBytes() {
      return MemoryBudget.this.maxChunkBytes();
    }

    /**
     * Returns whether a stream may keep {@code bytes} in memory, including log data that it has
     * read ahead. If not, the stream must drop that data and read it again later.
     */
    public synchronized boolean mayCache(long bytes) {
      return !closed && used.get() - own + bytes <= maxBytes.getAsLong() / 4;
    }

    /** Reserves further bytes if they fit. Always succeeds if no other share uses memory. */
    public synchronized boolean tryReserve(long bytes) {
      if (closed) {
        return false;
      }
      long before = used.getAndAdd(bytes);
      if (before > own && before + bytes > maxBytes.getAsLong()) {
        used.addAndGet(-bytes);
        refusals.incrementAndGet();
        return false;
      }
      own += bytes;
      return true;
    }

    /** Reserves what this share lacks of {@code bytes}, if that fits. */
    public synchronized boolean tryGrowTo(long bytes) {
      return bytes <= own || tryReserve(bytes - own);
    }

    /**
     * Uses this many bytes from now on, if they fit.
     *
     * @throws ProblemException 503, if they do not
     */
    public synchronized void require(long bytes) {
      if (bytes <= Math.max(own, 2 * MIN_CHUNK_BYTES)) {
        setUsed(bytes);
      } else if (!tryReserve(bytes - own)) {
        throw new ProblemException(
            new Problem(
                    Problem.Kind.OVERLOADED,
                    "long bodies and responses use all memory for clients, try again")
                .with("limit", maxBytes.getAsLong()));
      }
    }

    /** Uses this many bytes from now on, even above the budget. No effect after {@link #close}. */
    public synchronized void setUsed(long bytes) {
      if (!closed) {
        used.addAndGet(bytes - own);
        own = bytes;
      }
    }

    /** Releases all memory of this share. */
    public synchronized void close() {
      setUsed(0);
      closed = true;
    }
  }
}
