package io.replog.http.follow;

import io.replog.node.api.Node.Watermarks;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs the writes of many streams on one event loop, so that they hardly delay its appends and
 * heartbeats. A round serves the streams that wait at its start, in slices between which the loop
 * serves its sockets. If appends compete with a large round, it begins after a pause, and the
 * entries of that time reach each stream in one write.
 *
 * <p>Each stream queues at most one task, which must neither block nor throw. Thread-safe.
 */
public final class FanOut implements Executor {
  static final int SLICE_TASKS = 8;

  /** A round of at most this many tasks begins at once. */
  static final int SMALL_ROUND_TASKS = 64;

  /** Lets the master replicate and answer the append that has caused the round. */
  private static final long MIN_PAUSE_NANOS = 2_000_000;

  private static final long MAX_PAUSE_NANOS = 50_000_000;

  /** A pause is this many times as long as the round before it, if that has met an append. */
  private static final int PAUSE_FACTOR = 2;

  private final ScheduledExecutorService loop;
  private final Supplier<Watermarks> log;
  private Queue<Runnable> waiting = new ArrayDeque<>();
  private boolean isActive;
  private volatile boolean hasBacklog;
  private long pauseEndNanos = System.nanoTime();

  private long committedBeforeRound;
  private boolean hasMetAppend;

  public FanOut(ScheduledExecutorService loop, Supplier<Watermarks> log) {
    this.log = log;
    this.loop = loop;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      waiting.add(task);
      if (isActive) {
        return;
      }
      isActive = true;
    }
    loop.execute(this::planRound);
  }

  /** Skips the next pause, because a stream has more to send than one write takes. */
  public void hurry() {
    hasBacklog = true;
  }

  private void planRound() {
    int tasks;
    synchronized (this) {
      tasks = waiting.size();
      isActive = tasks > 0;
    }
    boolean pauses = tasks > SMALL_ROUND_TASKS && !hasBacklog && hasCompetingAppends();
    hasBacklog = false;
    if (pauses) {
      after(Math.max(MIN_PAUSE_NANOS, pauseEndNanos - System.nanoTime()), this::beginRound);
    } else if (tasks > 0) {
      beginRound();
    }
  }

  /** Returns whether an append waits for its commit, or has done so during the last round. */
  private boolean hasCompetingAppends() {
    Watermarks now = log.get();
    return hasMetAppend || now.lastSequence() > now.committedSequence();
  }

  private void beginRound() {
    committedBeforeRound = log.get().committedSequence();
    Queue<Runnable> round;
    synchronized (this) {
      round = waiting;
      waiting = new ArrayDeque<>();
    }
    runSlice(round, System.nanoTime());
  }

  private void runSlice(Queue<Runnable> round, long beganNanos) {
    for (int i = 0; i < SLICE_TASKS && !round.isEmpty(); i++) {
      round.remove().run();
    }
    if (round.isEmpty()) {
      long now = System.nanoTime();
      hasMetAppend = log.get().lastSequence() > committedBeforeRound;
      pauseEndNanos =
          now + (hasMetAppend ? Math.min(PAUSE_FACTOR * (now - beganNanos), MAX_PAUSE_NANOS) : 0);
      after(0, this::planRound);
    } else {
      after(0, () -> runSlice(round, beganNanos));
    }
  }

  /** Uses a timer even without a delay: the loop would run a task before it serves its sockets. */
  private void after(long nanos, Runnable step) {
    var _ = loop.schedule(step, nanos, TimeUnit.NANOSECONDS);
  }
}
