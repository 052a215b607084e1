package io.replog.http.dashboard;

import io.replog.http.response.MemoryBudget.Share;
import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Collects another node's response to {@link NodeProxy} in memory, within the memory limit of all
 * responses. The HTTP client's thread calls the subscriber methods; any thread may call {@link
 * #release}.
 *
 * <p>A pooled connection of the JDK keeps its first response and that response's subscriber. So the
 * bytes are not the response's body, and {@link #release} hands them over.
 */
public final class BoundedBodySubscriber implements BodySubscriber<Void> {
  /** Bytes of a response that need no part of the limit. {@link NodeProxy} limits their number. */
  private static final int UNCOUNTED_BYTES = 32 << 10;

  /** The subscriber keeps the received buffers while it copies them into one array. */
  private static final int COPIES = 2;

  private final List<ByteBuffer> collected = new ArrayList<>();
  private final CompletableFuture<Void> completed = new CompletableFuture<>();
  private final Share memory;
  private final int maxBytes;
  private Flow.@Nullable Subscription upstream;
  private int length;
  private boolean ended;

  /** Thrown if a response exceeds the memory limit. */
  static final class NoMemoryException extends IOException {}

  /**
   * @param memory a share of the limit, which {@link #release} closes
   * @param maxBytes largest accepted response in bytes
   */
  public BoundedBodySubscriber(Share memory, int maxBytes) {
    this.memory = memory;
    this.maxBytes = maxBytes;
  }

  @Override
  public CompletionStage<Void> getBody() {
    return completed;
  }

  @Override
  public synchronized void onSubscribe(Flow.Subscription subscription) {
    upstream = subscription;
    subscription.request(Long.MAX_VALUE);
  }

  @Override
  public synchronized void onNext(List<ByteBuffer> bytes) {
    if (ended) {
      return;
    }
    int counted = Math.max(length, UNCOUNTED_BYTES);
    for (ByteBuffer buffer : bytes) {
      length += buffer.remaining();
    }
    if (length > maxBytes) {
      reject(new IOException("the response has more than " + maxBytes + " bytes"));
    } else if (length > counted && !memory.tryReserve((long) COPIES * (length - counted))) {
      reject(new NoMemoryException());
    } else {
      collected.addAll(bytes);
    }
  }

  /** Returns how many bytes have arrived beyond those of a short response. */
  synchronized int countedBytes() {
    return Math.max(0, length - UNCOUNTED_BYTES);
  }

  private void reject(IOException why) {
    release();
    if (upstream != null) {
      upstream.cancel();
    }
    completed.completeExceptionally(why);
  }

  @Override
  public void onError(Throwable failure) {
    release();
    completed.completeExceptionally(failure);
  }

  @Override
  public void onComplete() {
    completed.complete(null);
  }

  /**
   * Releases the memory and ignores all further bytes. {@link NodeProxy} calls this method after
   * the response or its timeout.
   *
   * @return the bytes that have arrived; empty after the first call
   */
  public synchronized byte[] release() {
    ByteBuffer all = ByteBuffer.allocate(collected.stream().mapToInt(ByteBuffer::remaining).sum());
    collected.forEach(all::put);
    collected.clear();
    memory.close();
    ended = true;
    return all.array();
  }
}
