package io.replog.http.dashboard;

import io.replog.http.response.MemoryLimit.Share;
import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Collects another node's response to {@link NodeProxy} in memory, within the memory limit of all
 * responses. The HTTP client's thread calls the subscriber methods; any thread may call {@link
 * #release}.
 */
public final class BoundedBodySubscriber implements BodySubscriber<byte[]> {
  /** Bytes of a response that need no part of the limit. {@link NodeProxy} limits their number. */
  private static final int UNCOUNTED_BYTES = 32 << 10;

  /** The JDK keeps the received buffers while it copies them into one array. */
  private static final int COPIES = 2;

  private final BodySubscriber<byte[]> collected = BodySubscribers.ofByteArray();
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
  public CompletionStage<byte[]> getBody() {
    return collected.getBody();
  }

  @Override
  public synchronized void onSubscribe(Flow.Subscription subscription) {
    upstream = subscription;
    collected.onSubscribe(subscription);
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
      collected.onNext(bytes);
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
    collected.onError(why);
  }

  @Override
  public void onError(Throwable failure) {
    release();
    collected.onError(failure);
  }

  @Override
  public void onComplete() {
    collected.onComplete();
  }

  /**
   * Releases the memory and ignores all further bytes. {@link NodeProxy} calls this method after
   * the response or its timeout.
   */
  public synchronized void release() {
    memory.close();
    ended = true;
  }
}
