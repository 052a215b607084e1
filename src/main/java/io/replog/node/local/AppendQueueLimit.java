package io.replog.node.local;

import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the appends that wait for the node's thread, by number and by memory. This is the queue
 * that grows under overload, since all later steps handle many appends at once. If the queue is
 * full, a new append is refused at once, so that the appends in the queue wait only briefly. {@code
 * MasterNode} adds each append that arrives, and removes it when the node's thread begins with it.
 * The wait for the write concern comes later and does not count.
 *
 * <p>Safe for use by any thread.
 */
public final class AppendQueueLimit {
  /** Maximum appends in the queue: 64 clients with 16 appends in flight each. */
  static final int MAX_APPENDS = 1024;

  /** A token gets three quarters of the places that others leave, so it cannot lock them out. */
  private static final int TOKEN_PLACES_PER_FREE_PLACE = 3;

  /**
   * Appends up to this size count by number only, since {@link #MAX_APPENDS} of them take little
   * memory.
   */
  private static final int MAX_UNCOUNTED_BYTES = 16 << 10;

  /**
   * Minimum of the memory limit, so that the longest allowed append always fits: 8 MiB of text, or
   * 100,000 messages.
   */
  private static final long MIN_BYTES_LIMIT = 12L << 20;

  private static final Refusal.Overloaded TOO_MANY_APPENDS = new Refusal.Overloaded(MAX_APPENDS);

  private final AtomicInteger waiting = new AtomicInteger();
  private final Map<String, AtomicInteger> waitingOfToken = new ConcurrentHashMap<>();
  private final AtomicLong bytes = new AtomicLong();
  private final Refusal.AppendQueueFull tooManyBytes;
  private final long maxBytes;

  /**
   * @param maxBytes maximum memory of all long appends together; at least 12 MiB are allowed
   */
  AppendQueueLimit(long maxBytes) {
    this.maxBytes = Math.max(maxBytes, MIN_BYTES_LIMIT);
    this.tooManyBytes = new Refusal.AppendQueueFull(this.maxBytes);
  }

  /** A limit that allows long appends an eighth of this process's heap. */
  public static AppendQueueLimit forThisProcess() {
    return new AppendQueueLimit(Runtime.getRuntime().maxMemory() / 8);
  }

  /**
   * Adds an append to the queue. The caller has to call {@link #leave} if this returns null.
   *
   * @return why the append is refused, null if it was added
   */
  public @Nullable Refusal enter(AppendRequest request) {
    if (exceedsLimit(waiting.incrementAndGet(), addToToken(request, 1))) {
      waiting.decrementAndGet();
      addToToken(request, -1);
      return TOO_MANY_APPENDS;
    }
    long weight = weight(request);
    if (weight > 0 && bytes.addAndGet(weight) > maxBytes) {
      leave(request);
      return tooManyBytes;
    }
    return null;
  }

  /** Returns the refusal for a token's next append, null while the queue has room. */
  public Refusal.@Nullable Overloaded refusalIfFull(@Nullable String token) {
    AtomicInteger own = token == null ? null : waitingOfToken.get(token);
    return exceedsLimit(waiting.get() + 1, own == null ? 0 : own.get() + 1)
        ? TOO_MANY_APPENDS
        : null;
  }

  /** Removes an append from the queue. */
  public void leave(AppendRequest request) {
    waiting.decrementAndGet();
    addToToken(request, -1);
    long weight = weight(request);
    if (weight > 0) {
      bytes.addAndGet(-weight);
    }
  }

  /**
   * Returns the new number of appends that the request's token has in the queue, 0 without a token.
   */
  private int addToToken(AppendRequest request, int change) {
    String token = request.token();
    return token == null
        ? 0
        : waitingOfToken.computeIfAbsent(token, _ -> new AtomicInteger()).addAndGet(change);
  }

  private static boolean exceedsLimit(int total, int ofToken) {
    return ofToken > TOKEN_PLACES_PER_FREE_PLACE * (MAX_APPENDS - total);
  }

  private static long weight(AppendRequest request) {
    long weight = request.memoryBytes();
    return weight <= MAX_UNCOUNTED_BYTES ? 0 : weight;
  }
}
