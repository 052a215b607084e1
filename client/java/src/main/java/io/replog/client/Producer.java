package io.replog.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appends messages, or the data of a stream, in order and exactly once. One batch is under way at a
 * time, and what arrives meanwhile forms the next, so a lone item never waits for others. The
 * producer repeats a batch over a takeover, and the master recognizes the repetition.
 *
 * <p>If a batch fails for good, so do all later items, because they would leave a hole in the
 * order. Futures complete in order on the producer's thread; their callbacks should not block. This
 * class is thread-safe.
 *
 * <p>Closing the client flushes the producer, and so does the end of the program, for at most 20 s,
 * or 2 s after Ctrl-C. The end of the program prints a loss, but cannot change the exit code. The
 * JVM runs all shutdown hooks at once, so a hook of yours that sends must also flush.
 *
 * <p>A batch has up to 512 KiB, and {@link #send} waits by default while 4 MiB are unconfirmed. A
 * producer of messages repeats an unanswered batch with the same key, by default for up to two
 * minutes. With {@code deduplication=content}, the master compares whole batches.
 *
 * <p>If a restore has removed messages that the producer had confirmed, the producer fails, and
 * {@link HoleCheck#isHole} is true. The producer checks for such a loss after a second's pause or a
 * failed attempt. If that check gets no answer, the producer notices the loss only after it has
 * appended another batch. Its failure then names that batch's sequences.
 *
 * @param <T> an item
 * @param <R> the result for one item
 */
public final class Producer<T, R> implements AutoCloseable {
  /** Leaves room for the escapes of JSON below 1 MiB, the default limit of common proxies. */
  private static final int BATCH_BYTES = 512 << 10;

  /** The memory of an item beside its content. It also limits a batch to 8,192 items. */
  private static final int ITEM_BYTES = 64;

  private final Lock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final CountDownLatch ended = new CountDownLatch(1);

  private final OpenProducers open;
  private final Target<T, R> target;
  private final long bufferBytes;
  private final Thread sender;
  private final Deque<Pending<T, R>> queue = new ArrayDeque<>();
  private long bufferedBytes;
  private long accepted;
  private long finished;
  private boolean isClosed;
  private boolean isClientClosed;
  private @Nullable Throwable failure;
  private @Nullable Batch failedBatch;
  private boolean isFailureThrown;

  /**
   * The settings of a producer of messages. A producer of a stream has only a buffer.
   *
   * @param w the write concern; null for the node's default. Below {@code majority}, a takeover can
   *     lose messages that were confirmed
   * @param journal whether a copy counts only when it is fsynced; null for the node's default. If
   *     false, the power cut of one machine can lose an append that a majority had
   * @param timeout after this time a result may be not {@linkplain Appended#satisfied satisfied};
   *     null to wait for the copies without limit
   * @param bufferBytes {@link #send} waits while the unconfirmed items take this much memory
   */
  public record Options(
      @Nullable String w,
      @Nullable Boolean journal,
      @Nullable Duration timeout,
      long bufferBytes,
      Failover failover) {
    public static final Options DEFAULT =
        new Options("majority", null, null, 4 << 20, Failover.DEFAULT);

    public Options withFailover(Failover other) {
      return new Options(w, journal, timeout, bufferBytes, other);
    }
  }

  /**
   * The items of one request.
   *
   * @param key for messages, the idempotency key with which the same batch is safe to repeat
   */
  public record Batch(String key, int items) {}

  /** Where the items go. Only the producer's thread calls {@link #append}. */
  interface Target<T, R> {
    /** Returns an item that nobody changes. Rejects one that would make its whole batch fail. */
    T check(T item);

    int size(T item);

    /** Returns the result for each index. */
    IntFunction<R> append(List<T> items, String key) throws ClientException;
  }

  /** A wait for the items that the producer had at its start. */
  final class Flush {
    private final long wanted = accepted;

    boolean endsWithin(Duration time) throws InterruptedException {
      lock.lock();
      try {
        if (finished < wanted && hasCallbackExited()) {
          return true;
        }
        for (long nanos = TimeUnit.NANOSECONDS.convert(time); finished < wanted && nanos > 0; ) {
          nanos = changed.awaitNanos(nanos);
        }
        return finished >= wanted;
      } finally {
        lock.unlock();
      }
    }

    /** Returns null if these items are stored, or if a call has thrown their failure. */
    @Nullable IllegalStateException loss(String why) {
      lock.lock();
      try {
        if (failure != null) {
          String text = "a producer has failed: " + failure.getLocalizedMessage();
          return isFailureThrown ? null : new IllegalStateException(text, failure);
        }
        // a callback runs when its batch is stored
        long unconfirmed = isSender() || hasCallbackExited() ? queue.size() : wanted - finished;
        return unconfirmed <= 0
            ? null
            : new IllegalStateException(
                "%s, and the last %d of a producer's %d items may be lost"
                    .formatted(why, unconfirmed, wanted));
      } finally {
        lock.unlock();
      }
    }
  }

  private record Pending<T, R>(T item, long bytes, CompletableFuture<R> result) {}

  private Producer(ReplogClient client, Target<T, R> target, long bufferBytes) {
    this.open = client.producers();
    this.target = target;
    this.bufferBytes = bufferBytes;
    sender = Thread.ofPlatform().name("replog-producer").daemon(true).unstarted(this::run);
  }

  static <T, R> Producer<T, R> start(ReplogClient client, Target<T, R> target, long bufferBytes) {
    Producer<T, R> producer = new Producer<>(client, target, bufferBytes);
    if (!producer.open.add(producer)) {
      producer.onClientClosed();
    }
    producer.sender.start();
    return producer;
  }

  /**
   * Queues an item. Waits while the buffer is full, except in a callback of this producer.
   *
   * @throws ClientException if an earlier batch has failed, or the client is closed
   * @throws IllegalArgumentException if no node would take this item; the producer goes on
   */
  public CompletableFuture<R> send(T item) throws ClientException, InterruptedException {
    T checked = target.check(item);
    long bytes = (long) target.size(checked) + ITEM_BYTES;
    Pending<T, R> pending = new Pending<>(checked, bytes, new CompletableFuture<>());
    lock.lock();
    try {
      while (bufferedBytes > 0 && bufferedBytes + bytes > bufferBytes && !isSender()) {
        changed.await();
      }
      throwFailure();
      if (isClosed) {
        throw new IllegalStateException("the producer is closed");
      }
      if (isClientClosed) {
        throw Transport.closedFailure();
      }
      queue.add(pending);
      bufferedBytes += bytes;
      accepted++;
      if (queue.size() == 1) {
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
    return pending.result;
  }

  /** Waits until the futures of all items so far are complete. Fails if one of them has failed. */
  public void flush() throws ClientException, InterruptedException {
    if (isSender()) {
      throw new IllegalStateException("a callback cannot wait for its own producer");
    }
    lock.lock();
    try {
      for (long wanted = accepted; finished < wanted; ) {
        changed.await();
      }
      throwFailure();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the batch that has failed, or null. No later item was sent. */
  public @Nullable Batch failedBatch() {
    lock.lock();
    try {
      return failedBatch;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sends the remaining items. Fails if a batch has failed and no other call has said so. An
   * interrupt gives up the remaining items.
   */
  @Override
  public void close() throws ClientException {
    lock.lock();
    try {
      isClosed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    boolean isInterrupted = false;
    while (ended.getCount() > 0 && !isSender()) {
      try {
        ended.await();
      } catch (InterruptedException e) {
        isInterrupted = true;
        sender.interrupt();
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    lock.lock();
    try {
      if (!isFailureThrown) {
        throwFailure();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets the thread end. The closed client makes the remaining items fail. */
  void onClientClosed() {
    lock.lock();
    try {
      isClientClosed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  Flush beginFlush() {
    lock.lock();
    try {
      return new Flush();
    } finally {
      lock.unlock();
    }
  }

  boolean isSender() {
    return Thread.currentThread().equals(sender);
  }

  /**
   * Returns whether a callback has called {@code System.exit}, so that the sender never goes on.
   */
  private boolean hasCallbackExited() {
    return Stream.of(sender.getStackTrace())
        .anyMatch(
            frame ->
                frame.getClassName().equals("java.lang.Runtime")
                    && frame.getMethodName().equals("exit"));
  }

  private void throwFailure() throws ClientException {
    if (failure != null) {
      isFailureThrown = true;
      open.remove(this);
      if (failure instanceof ClientException cause) {
        throw cause;
      }
      throw new IllegalStateException("the producer has failed", failure);
    }
  }

  private void run() {
    try {
      sendBatches();
    } finally {
      if (failedBatch() == null) {
        open.remove(this);
      } else {
        open.onFailure(this);
      }
      ended.countDown();
    }
  }

  private void sendBatches() {
    List<Pending<T, R>> batch = new ArrayList<>();
    while (true) {
      String key = UUID.randomUUID().toString();
      try {
        if (!take(batch)) {
          return;
        }
        IntFunction<R> results = target.append(batch.stream().map(Pending::item).toList(), key);
        for (int i = 0; i < batch.size(); i++) {
          batch.get(i).result.complete(results.apply(i));
        }
        finish(batch);
      } catch (ClientException | InterruptedException | RuntimeException | Error e) {
        lock.lock();
        try {
          failure = e;
          failedBatch = new Batch(key, batch.size());
          batch.addAll(queue);
          queue.clear();
        } finally {
          lock.unlock();
        }
        batch.forEach(pending -> pending.result.completeExceptionally(e));
        finish(batch);
        return;
      }
    }
  }

  /** Waits for the next batch. Returns false if none will come. */
  private boolean take(List<Pending<T, R>> batch) throws InterruptedException {
    lock.lock();
    try {
      while (queue.isEmpty() && !isClosed && !isClientClosed) {
        changed.await();
      }
      long bytes = 0;
      while (!queue.isEmpty() && (bytes == 0 || bytes + queue.getFirst().bytes <= BATCH_BYTES)) {
        bytes += queue.getFirst().bytes;
        batch.add(queue.removeFirst());
      }
      return !batch.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  private void finish(List<Pending<T, R>> batch) {
    lock.lock();
    try {
      finished += batch.size();
      bufferedBytes -= batch.stream().mapToLong(Pending::bytes).sum();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    batch.clear();
  }
}
