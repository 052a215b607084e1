package io.replog.http.response;

import io.micronaut.core.io.buffer.ReadBuffer;
import io.micronaut.core.io.buffer.ReadBufferFactory;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Streams the chunks of a {@link ChunkSource} as a response body, with back-pressure. {@code
 * ListResponses} creates one publisher for each long list, {@code TailStreams} one for each live
 * stream. The publisher requests a chunk only after the client has taken the previous one. A slow
 * client therefore costs one chunk of memory, and a thread only while the source produces a chunk.
 * After each chunk the stream queues up behind the other streams of the executor.
 *
 * <p>Supports one subscriber. Closes the source when the client disconnects, even if nothing has
 * subscribed.
 */
public final class ChunkPublisher implements Publisher<ReadBuffer>, Subscription {
  /**
   * A stream gives its thread for long reads back when the client has taken nothing for this time.
   */
  private static final long MAX_IDLE_NANOS = 25_000_000;

  /** Longest turn of a stream on a thread for long reads, because other streams may wait for it. */
  private static final long MAX_TURN_NANOS = 250_000_000;

  private static final long POLL_NANOS = 100_000;

  /** A chunk of this length shows a bulk read. */
  private static final int BULK_CHUNK_BYTES = 64 << 10;

  private final ClientConnection connection;
  private final ReadExecutor executor;
  private final ReadExecutor longReaders;

  /**
   * Passes chunks to the framework. The framework fails if it gets a chunk after the connection has
   * closed, and only the event loop knows whether it has.
   */
  private final Executor eventLoop;

  private final Node.@Nullable Cancellable disconnectListener;
  private final AtomicLong demand = new AtomicLong();

  /** Number of unhandled wake-ups. While it is not 0, a task is queued or running. */
  private final AtomicInteger wakeUps = new AtomicInteger();

  /** Chunks on their way to the event loop, which a chunk that is made there must not overtake. */
  private final AtomicInteger queuedChunks = new AtomicInteger();

  private final AtomicBoolean closed = new AtomicBoolean();

  /** The chunk to send before those of the source; null once it is sent. */
  private volatile byte @Nullable [] first;

  private volatile ChunkSource source;
  private volatile @Nullable Subscriber<? super ReadBuffer> subscriber;
  private boolean needsLongRead;
  private volatile boolean finished;
  private volatile boolean endRequested;

  public ChunkPublisher(ChunkSource source, ClientConnection client, Executor executor) {
    this(null, source, client, executor::execute, executor::execute);
  }

  /**
   * @param first a chunk that was read already and is sent before those of the source; null for
   *     none
   * @param executor runs the source, which may block
   * @param longReaders runs the source after {@link ChunkSource#LONG_READ}, for up to 250 ms at a
   *     time
   */
  public ChunkPublisher(
      byte @Nullable [] first,
      ChunkSource source,
      ClientConnection client,
      ReadExecutor executor,
      ReadExecutor longReaders) {
    this.connection = client;
    this.first = first;
    this.source = source;
    this.executor = executor;
    this.longReaders = longReaders;

    this.eventLoop = client.whileOpen(client::execute);
    this.disconnectListener = client.onClose(this::cancel);
  }

  /** Completes the body normally as soon as {@link ChunkSource#mayEnd}. From any thread. */
  public void end() {
    endRequested = true;
    wake();
  }

  /** Runs on the event loop of the client's connection. */
  @Override
  public void subscribe(Subscriber<? super ReadBuffer> newSubscriber) {
    subscriber = newSubscriber;
    if (!finished) {
      source.opened(this);
    }
    newSubscriber.onSubscribe(this);
  }

  @Override
  public void request(long n) {
    demand.getAndAccumulate(n, (a, b) -> a + b < 0 ? Long.MAX_VALUE : a + b);
    wake();
  }

  @Override
  public void cancel() {
    finished = true;
    close();
  }

  /** Asks the source again after it returned {@link ChunkSource#NOTHING_YET}. From any thread. */
  public void wake() {
    // A stream without demand needs no task: the client's next request wakes it.
    if (demand.get() > 0 && wakeUps.getAndIncrement() == 0) {
      submit();
    }
  }

  private void submit() {
    try {
      Executor threads = source.executor();
      if (threads == null) {
        threads =
            connection.whileOpen(
                (needsLongRead ? longReaders : executor).forData(source.readsOldData()));
      }
      threads.execute(needsLongRead ? this::runLongReads : this::run);
    } catch (RejectedExecutionException e) {
      cancel(); // the node is shutting down and closes its connections
    }
  }

  private void run() {
    int seen = wakeUps.get();
    // After a chunk, the wake-ups stay counted, so run again.
    if (sendChunk() || wakeUps.addAndGet(-seen) != 0) {
      submit();
    }
  }

  /**
   * Sends chunks as fast as the client takes them, so that a long frame is read once for many
   * chunks. A client that takes nothing loses its turn, and gets another one when it takes a chunk.
   */
  private void runLongReads() {
    needsLongRead = false;
    source.allowLongReads(true);
    long began = System.nanoTime();
    while (awaitDemand(began) && sendChunk() && !needsLongRead) {
      // sendChunk has sent a chunk
    }
    source.allowLongReads(false);
    submit(); // the wake-ups stay counted
  }

  /** Returns whether the client requests a chunk before its turn ends. */
  private boolean awaitDemand(long turnBeganNanos) {
    long idleEnd = System.nanoTime() + MAX_IDLE_NANOS;
    while (!finished && System.nanoTime() - turnBeganNanos < MAX_TURN_NANOS) {
      if (demand.get() > 0) {
        return true;
      } else if (System.nanoTime() - idleEnd >= 0) {
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return false;
  }

  /**
   * Sends a chunk if the client requested one and the source has one. Returns whether to continue.
   */
  @SuppressWarnings("ReferenceEquality") // the constants of the source are compared by identity
  private boolean sendChunk() {
    Subscriber<? super ReadBuffer> client = subscriber;
    if (client == null || finished || demand.get() == 0) {
      return false;
    }
    try {
      byte[] ready = first;
      byte[] chunk = endRequested && source.mayEnd() ? null : ready == null ? source.next() : ready;
      first = null;
      if (chunk == ChunkSource.LONG_READ) {
        needsLongRead = true;
        return true;
      }
      if (chunk == ChunkSource.AGAIN) {
        return true;
      }
      if (chunk == null) {
        finished = true;
        eventLoop.execute(client::onComplete);
        close();
      } else if (chunk.length > 0) {
        demand.decrementAndGet();
        if (queuedChunks.get() == 0 && connection.channel().eventLoop().inEventLoop()) {
          deliver(client, chunk);
        } else {
          queuedChunks.incrementAndGet();
          eventLoop.execute(
              () -> {
                queuedChunks.decrementAndGet();
                deliver(client, chunk);
              });
        }
        return true;
      }
    } catch (Throwable e) {
      finished = true;
      eventLoop.execute(() -> client.onError(e));
      close();
    }
    return false;
  }

  /** On the event loop only. */
  private void deliver(Subscriber<? super ReadBuffer> client, byte[] chunk) {
    if (chunk.length >= BULK_CHUNK_BYTES) {
      connection.tryLargeSendBuffer(source instanceof ServerSentEvents);
    }
    if (connection.channel().isActive()) {
      try {
        client.onNext(ReadBufferFactory.getJdkFactory().adapt(chunk));
      } catch (Throwable e) { // such as a lack of direct memory
        cancel();
        client.onError(e);
      }
    }
  }

  private void close() {
    if (closed.compareAndSet(false, true)) {
      if (disconnectListener != null) { // null while the constructor runs
        disconnectListener.close();
      }
      // A task in a reader's queue may keep this publisher, whose memory no limit counts any more.
      ChunkSource closing = source;
      source = () -> ChunkSource.NOTHING_YET;
      first = null;
      closing.closed();
    }
  }
}
