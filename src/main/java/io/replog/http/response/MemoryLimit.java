package io.replog.http.response;

import io.replog.http.tenant.Quota;
import io.replog.http.tenant.Tenant;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.function.Supplier;

/**
 * Limits the memory that several connections use together. The injected instance is for streamed
 * responses that wait for slow clients: their chunks get shorter as the limit fills up, so clients
 * that read are still served, and clients that do not read use little memory. Long request bodies,
 * buffered responses and pipelined requests have instances of their own.
 */
@Singleton
public final class MemoryLimit {
  public static final int MAX_CHUNK_BYTES = 256 << 10;

  /**
   * A stream may always use a chunk of this length, even above the limit. The connection limit
   * bounds the number of streams.
   */
  public static final int MIN_CHUNK_BYTES = 16 << 10;

  /** A chunk takes at most this fraction (1/64) of the free memory. */
  private static final int FREE_MEMORY_DIVISOR = 64;

  private final long maxBytes;
  private final Quota quota;

  /** Sets the limit to an eighth of the heap. */
  @Inject
  MemoryLimit() {
    this(Runtime.getRuntime().maxMemory() / 8);
  }

  public MemoryLimit(long maxBytes) {
    this.maxBytes = maxBytes;
    this.quota = new Quota(maxBytes);
  }

  /** Returns how many bytes all shares use now. */
  public long usedBytes() {
    return quota.used();
  }

  /**
   * Returns a new share. Its user must close it.
   *
   * @param owner returns the tenant whose {@link Quota} the share uses; asked whenever the share is
   *     empty or its tenant is unauthenticated
   */
  public Share newShare(Supplier<Tenant> owner) {
    return new Share(owner);
  }

  /**
   * The memory that one user of the limit has reserved: a stream between two chunks, a request
   * body, or the held requests of a connection.
   */
  public final class Share {
    private final Supplier<Tenant> owner;
    private Tenant charged = Tenant.Unauthenticated.NEW;
    private long usedByStream;
    private boolean closed;

    private Share(Supplier<Tenant> owner) {
      this.owner = owner;
    }

    /** Returns the maximum length of the next chunk, in bytes. */
    public int maxChunkBytes() {
      long free = maxBytes - quota.used();
      return Math.clamp(free / FREE_MEMORY_DIVISOR, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
    }

    /**
     * Returns whether the stream may keep {@code bytes} in memory, including log data that it has
     * read ahead. If not, the stream must drop the read-ahead data and read it again later. Half of
     * the limit is reserved for the chunks.
     */
    public synchronized boolean mayCache(long bytes) {
      return !closed && quota.used() - usedByStream + bytes <= maxBytes / 2;
    }

    /** Reserves memory if the limit allows it. Always succeeds if no share uses memory. */
    public synchronized boolean tryReserve(long bytes) {
      if (closed || !quota.tryAcquire(tenant(), bytes)) {
        return false;
      }
      usedByStream += bytes;
      return true;
    }

    /** Sets how many bytes this stream uses from now on. Has no effect after {@link #close}. */
    public synchronized void setUsed(long bytes) {
      if (!closed) {
        quota.add(tenant(), bytes - usedByStream);
        usedByStream = bytes;
      }
    }

    /** Releases a part of the reserved memory. */
    public synchronized void release(long bytes) {
      setUsed(usedByStream - bytes);
    }

    /** Releases all memory of this stream. */
    public synchronized void close() {
      setUsed(0);
      closed = true;
    }

    private Tenant tenant() {
      if (usedByStream == 0) {
        charged = owner.get();
      } else if (charged instanceof Tenant.Unauthenticated) {
        // a token must not use the quota of anonymous clients in addition to its own
        quota.release(charged, usedByStream);
        charged = owner.get();
        quota.add(charged, usedByStream);
      }
      return charged;
    }
  }
}
