package io.replog.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which attempts of concurrent writes share a request. The waiting writes leave together as
 * soon as they are at least as many as the writes under way. A write is under way until its caller
 * has taken the result, so the callers that return first wait for the others. Thread-safe.
 */
final class WriteLane {
  /** Once a write has waited this long, the writes under way count no more. */
  private static final Duration MAX_WAIT = Duration.ofMillis(50);

  /** A full request leaves at once. This leaves room for the brackets of a body of 64 KiB. */
  private static final int MAX_BYTES = (64 << 10) - 16;

  private static final int MAX_WRITES = 128;

  private static final byte[] NO_JSON = {};

  /** On a caller's thread, an interrupt of that caller would end a request for all. */
  private static final ExecutorService SENDERS =
      Executors.newCachedThreadPool(
          Thread.ofPlatform()
              .daemon()
              .inheritInheritableThreadLocals(false)
              .name("replog-writes")
              .factory());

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
  private int waitingBytes;
  private int underWay;

  /** Rises when the writes under way stop counting. */
  private long round;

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
  synchronized @Nullable Attempt enterAlone() {
    return waiting.isEmpty() && underWay <= 1 ? enter(NO_JSON) : null;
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
        try {
          return outcome.get(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          stopWaiting();
          return outcome.get();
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
          } else {
            underWay -= batch.round == round ? 1 : 0;
            if (--batch.callers == 0 && batch.request != null && !outcome.isDone()) {
              batch.request.cancel(true); // nobody waits for the response, so close the connection
            }
          }
          dispatch();
        }
        return batch != null;
      }
    }

    private void stopWaiting() {
      synchronized (WriteLane.this) {
        if (batch == null) {
          round++;
          underWay = 0;
          dispatch();
        }
      }
    }

    /** Includes a comma. */
    private int bytes() {
      return write.length + 1;
    }
  }

  /** The attempts of one request. */
  private static final class Batch {
    private long round;
    private int callers;
    private @Nullable Future<?> request;
  }

  /** Starts the requests that are due. */
  private void dispatch() {
    while (!waiting.isEmpty()
        && (waiting.size() >= Math.min(underWay, MAX_WRITES) || waitingBytes >= MAX_BYTES)) {
      start();
    }
  }

  private void start() {
    var batch = new Batch();
    List<Attempt> attempts = new ArrayList<>();
    int bytes = 0;
    do {
      Attempt attempt = waiting.remove();
      attempt.batch = batch;
      attempts.add(attempt);
      bytes += attempt.bytes();
    } while (!waiting.isEmpty() && bytes + waiting.element().bytes() <= MAX_BYTES);
    waitingBytes -= bytes;
    underWay += attempts.size();
    batch.round = round;
    batch.callers = attempts.size();
    if (attempts.size() == 1) {
      attempts.getFirst().outcome.complete(new Outcome.Alone());
    } else {
      try {
        batch.request = SENDERS.submit(() -> send(attempts));
      } catch (OutOfMemoryError noThread) {
        attempts.forEach(one -> one.outcome.complete(new Outcome.Alone()));
      }
    }
  }

  private void send(List<Attempt> attempts) {
    try {
      List<byte[]> writes = new ArrayList<>(attempts.size());
      attempts.forEach(one -> writes.add(one.write));
      List<Outcome> outcomes = sender.apply(writes);
      for (int i = 0; i < attempts.size(); i++) {
        attempts.get(i).outcome.complete(outcomes.get(i));
      }
    } catch (RuntimeException | Error e) {
      attempts.forEach(one -> one.outcome.completeExceptionally(e));
    }
  }
}
