package io.replog.client;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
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

  /** With a lock, all callers would queue up whenever the system preempts its holder. */
  private final AtomicReference<State> state =
      new AtomicReference<>(new State(new Batch(0), null, 0, 0));

  /** The attempts of one request. */
  private static final class Batch {
    private final long number;

    /** The attempts that the request has taken, less those that have left since. */
    private final AtomicInteger callers = new AtomicInteger();

    private volatile @Nullable Future<?> request;

    private Batch(long number) {
      this.number = number;
    }
  }

  /** A waiting attempt and those before it, with their count and their bytes. */
  private record Waiting(Attempt last, @Nullable Waiting before, int count, int bytes) {
    static Waiting of(@Nullable Waiting before, Attempt last) {
      int bytes = last.write.length + 1; // with a comma
      return before == null
          ? new Waiting(last, null, 1, bytes)
          : new Waiting(last, before, before.count + 1, before.bytes + bytes);
    }

    /** Returns a new list, the oldest attempt first. */
    List<Attempt> attempts() {
      List<Attempt> all = new ArrayList<>(count);
      for (Waiting one = this; one != null; one = one.before) {
        all.add(one.last);
      }
      return all.reversed();
    }
  }

  /**
   * @param next the batch of the waiting attempts
   * @param firstCounted the attempts of earlier batches do not count as under way
   */
  private record State(Batch next, @Nullable Waiting waiting, int underWay, long firstCounted) {
    State with(@Nullable Waiting other) {
      return new State(next, other, underWay, firstCounted);
    }

    boolean isDue() {
      return waiting != null && waiting.count >= Math.min(underWay, MAX_WRITES);
    }
  }

  /**
   * @param sender sends several writes in one request, and returns an outcome for each
   */
  WriteLane(Function<List<byte[]>, List<Outcome>> sender) {
    this.sender = sender;
  }

  /**
   * Queues a write. The caller must {@linkplain Attempt#await wait}, and {@linkplain Attempt#leave
   * leave} in any case.
   *
   * @param write a JSON object well below 64 KiB
   */
  Attempt enter(byte[] write) {
    while (true) {
      State old = state.get();
      var attempt = new Attempt(write, old);
      Waiting all = Waiting.of(old.waiting, attempt);
      if (all.bytes > MAX_BYTES) {
        var _ = replace(old, old, true);
      } else if (replace(old, old.with(all), false)) {
        return attempt;
      }
    }
  }

  /** Like {@link #enter} for an attempt that goes alone at once, and so needs no JSON. Or null. */
  @Nullable Attempt enterAlone() {
    for (State old = state.get(); old.waiting == null && old.underWay <= 1; old = state.get()) {
      var attempt = new Attempt(NO_JSON, old);
      if (replace(old, old.with(Waiting.of(null, attempt)), true)) {
        return attempt;
      }
    }
    return null;
  }

  /** One write of one caller, for that caller's thread. */
  final class Attempt {
    private final byte[] write;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private final Batch batch;

    /** The first attempt of a batch keeps the time for all, because a timed wait costs more. */
    private final boolean isFirst;

    private boolean hasLeft;
    private boolean wasTaken;

    private Attempt(byte[] write, State before) {
      this.write = write;
      this.batch = before.next;
      this.isFirst = before.waiting == null;
    }

    Outcome await() throws InterruptedException {
      try {
        try {
          return isFirst ? outcome.get(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS) : outcome.get();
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
      while (!hasLeft) {
        State old = state.get();
        wasTaken = old.next.number > batch.number;
        hasLeft = wasTaken ? leaveRequest(old) : leaveQueue(old);
      }
      return wasTaken;
    }

    private boolean leaveRequest(State old) {
      if (batch.number >= old.firstCounted
          && !replace(
              old, new State(old.next, old.waiting, old.underWay - 1, old.firstCounted), false)) {
        return false;
      }
      if (batch.callers.decrementAndGet() == 0 && !outcome.isDone()) {
        Future<?> request = batch.request;
        if (request != null) {
          request.cancel(true); // nobody waits for the response, so close the connection
        }
      }
      return true;
    }

    /** Without the first attempt, nobody would keep the time, so the others then leave at once. */
    private boolean leaveQueue(State old) {
      Waiting others = null;
      for (Attempt one : requireNonNull(old.waiting).attempts()) {
        others = one.equals(this) ? others : Waiting.of(others, one);
      }
      return replace(old, old.with(others), isFirst);
    }

    private void stopWaiting() {
      State old;
      do {
        old = state.get();
      } while (old.next.number == batch.number
          && !replace(old, new State(batch, old.waiting, 0, batch.number), true));
    }
  }

  /**
   * Changes the state, and starts the waiting attempts if they are then due. Returns false if
   * another thread has changed the state first.
   */
  private boolean replace(State old, State changed, boolean mustStart) {
    Waiting waiting = changed.waiting;
    if (waiting == null || !(mustStart || changed.isDue())) {
      return state.compareAndSet(old, changed);
    }
    var next = new Batch(changed.next.number + 1);
    if (!state.compareAndSet(
        old, new State(next, null, changed.underWay + waiting.count, changed.firstCounted))) {
      return false;
    }
    start(changed.next, waiting.attempts());
    return true;
  }

  private void start(Batch batch, List<Attempt> attempts) {
    if (attempts.size() == 1) {
      attempts.getFirst().outcome.complete(new Outcome.Alone());
      return;
    }
    var request = new FutureTask<>(() -> send(attempts), true);
    batch.request = request;
    try {
      if (batch.callers.addAndGet(attempts.size()) > 0) {
        SENDERS.execute(request);
      }
    } catch (OutOfMemoryError noThread) {
      attempts.forEach(one -> one.outcome.complete(new Outcome.Alone()));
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
