package io.replog.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which attempts of concurrent writes share a request. An attempt at an idle lane leaves at
 * once. Otherwise two requests take turns, each with about half of the calls, so that the callers
 * of one work while the node serves the other. Thread-safe.
 */
final class WriteLane {
  /** A request that takes longer holds back no other. */
  private static final Duration HANG = Duration.ofMillis(100);

  /** Leaves room for the brackets of a body of 64 KiB. */
  private static final int MAX_BYTES = (64 << 10) - 16;

  private static final int MAX_WRITES = 1000;

  /** What became of an attempt. */
  sealed interface Outcome {
    /** No node has executed the attempt, and its caller sends it as a plain request. */
    record Alone() implements Outcome {}

    /** The attempt's element of the array in the response. */
    record Answered(Json result) implements Outcome {}

    /** The shared request has failed. All its attempts get the same exception. */
    record Failed(ClientException failure) implements Outcome {}
  }

  private final Function<List<byte[]>, List<Outcome>> sender;
  private final ArrayDeque<Attempt> waiting = new ArrayDeque<>();
  private final List<Batch> underWay = new ArrayList<>();
  private int waitingBytes;

  /**
   * @param sender sends several writes in one request, and returns an outcome for each
   */
  WriteLane(Function<List<byte[]>, List<Outcome>> sender) {
    this.sender = sender;
  }

  /**
   * Queues a write. The caller must {@linkplain Attempt#leave leave} in any case.
   *
   * @param write a JSON object well below 64 KiB
   */
  synchronized Attempt enter(byte[] write) {
    var attempt = new Attempt(write);
    waiting.add(attempt);
    waitingBytes += attempt.bytes();
    dispatch();
    return attempt;
  }

  /** Like {@link #enter} for an attempt that goes alone at once, and so needs no JSON. Or null. */
  synchronized @Nullable Attempt enterIfIdle() {
    return waiting.isEmpty() && underWay.isEmpty() ? enter(new byte[0]) : null;
  }

  /** One write of one caller. */
  final class Attempt {
    private final byte[] write;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private @Nullable Batch batch;
    private boolean hasLeft;

    private Attempt(byte[] write) {
      this.write = write;
    }

    Outcome await() throws InterruptedException {
      try {
        while (true) {
          try {
            return outcome.get(HANG.toNanos(), TimeUnit.NANOSECONDS);
          } catch (TimeoutException e) {
            dispatch();
          }
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("a shared request has failed", e.getCause());
      }
    }

    /** Ends the attempt, and returns whether a request has taken it. It may be called again. */
    boolean leave() {
      synchronized (WriteLane.this) {
        if (!hasLeft) {
          hasLeft = true;
          if (batch == null) {
            waiting.remove(this);
            waitingBytes -= bytes();
          } else if (--batch.callers == 0) {
            underWay.remove(batch);
            if (batch.thread != null && !outcome.isDone()) {
              batch.thread.interrupt(); // nobody waits for the response, so close the connection
            }
          }
          dispatch();
        }
        return batch != null;
      }
    }

    /** Includes a comma. */
    private int bytes() {
      return write.length + 1;
    }
  }

  /**
   * The attempts of one request. It counts as under way until its last caller has left. Otherwise
   * the first caller to return with its next write would find the lane idle, and go alone.
   */
  private static final class Batch {
    /** When the request has left, or its response has arrived. */
    private long sinceNanos = System.nanoTime();

    private int callers;
    private @Nullable Thread thread;
  }

  /** Starts the requests that are due. */
  private synchronized void dispatch() {
    while (!waiting.isEmpty()) {
      long now = System.nanoTime();
      underWay.removeIf(batch -> now - batch.sinceNanos >= HANG.toNanos());
      int callers = 0;
      for (Batch batch : underWay) {
        callers += batch.callers;
      }
      if (waitingBytes >= MAX_BYTES || waiting.size() >= MAX_WRITES) {
        start(MAX_WRITES);
      } else if (underWay.size() < 2 && waiting.size() + 1 >= callers) {
        start(Math.min(MAX_WRITES, Math.ceilDiv(waiting.size() + callers, 2)));
      } else {
        return;
      }
    }
  }

  private void start(int maxWrites) {
    var batch = new Batch();
    List<Attempt> attempts = new ArrayList<>();
    int bytes = 0;
    do {
      Attempt attempt = waiting.remove();
      attempt.batch = batch;
      attempts.add(attempt);
      bytes += attempt.bytes();
    } while (attempts.size() < maxWrites
        && !waiting.isEmpty()
        && bytes + waiting.element().bytes() <= MAX_BYTES);
    waitingBytes -= bytes;
    batch.callers = attempts.size();
    underWay.add(batch);
    if (attempts.size() == 1) {
      attempts.getFirst().outcome.complete(new Outcome.Alone());
    } else {
      // on a caller's thread, an interrupt of that caller would end the request for all
      batch.thread = Thread.ofVirtual().name("replog-writes").start(() -> send(batch, attempts));
    }
  }

  private void send(Batch batch, List<Attempt> attempts) {
    try {
      List<Outcome> outcomes = sender.apply(attempts.stream().map(one -> one.write).toList());
      onResponse(batch);
      for (int i = 0; i < attempts.size(); i++) {
        attempts.get(i).outcome.complete(outcomes.get(i));
      }
    } catch (RuntimeException | Error e) {
      attempts.forEach(one -> one.outcome.completeExceptionally(e));
    }
  }

  /** Counts a slow request as under way again, so that its callers return together. */
  private synchronized void onResponse(Batch batch) {
    batch.sinceNanos = System.nanoTime();
    if (batch.callers > 0 && !underWay.contains(batch)) {
      underWay.add(batch);
    }
  }
}
