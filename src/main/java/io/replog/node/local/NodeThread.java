package io.replog.node.local;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mailbox whose tasks run in turns on one thread. The thread is an event loop that also serves
 * connections. A turn runs the waiting tasks, up to a limit, and then the tasks that were scheduled
 * for its end.
 *
 * <p>One turn handles everything that the event loop has received, and the loop sends the messages
 * of the turn before it receives more.
 *
 * <p>The mailbox has no limit of its own. {@code MasterNode} limits the appends of clients, and the
 * bytes in flight limit what peers add.
 */
public final class NodeThread implements NodeLoop, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeThread.class);

  /**
   * Maximum tasks of each priority in one turn, so that the end of the turn and the thread's other
   * users never wait for long.
   */
  private static final int MAX_TASKS_PER_TURN = 1024;

  /**
   * A turn starts no further task of a priority after this time, since a single append may have
   * megabytes.
   */
  private static final long MAX_TURN_NANOS = 20_000_000;

  /**
   * A task at the end of a turn may add further ones. After this many generations, the rest waits
   * for the end of the next turn, so that a cycle of tasks cannot stop timers and the network.
   */
  private static final int MAX_GENERATIONS = 64;

  /** Each connection queues at most one read, so the limit of connections bounds the queue. */
  private static final int REMOTE_READERS = 4;

  /** A delayed task that is added to the mailbox when it is due. */
  private static final class ScheduledTask implements Timer, Runnable {
    private final Runnable task;
    private @Nullable Future<?> future;
    private boolean cancelled;

    ScheduledTask(Runnable task) {
      this.task = task;
    }

    @Override
    public void cancel() {
      cancelled = true;
      if (future != null) {
        future.cancel(false);
      }
    }

    @Override
    public void run() {
      if (!cancelled) {
        task.run();
      }
    }
  }

  private final ConcurrentLinkedQueue<Runnable> mailbox = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Runnable> lowPriority = new ConcurrentLinkedQueue<>();
  private final ArrayDeque<Runnable> endOfTurn = new ArrayDeque<>();
  private final ThreadPoolExecutor remoteReaders =
      new ThreadPoolExecutor(
          REMOTE_READERS,
          REMOTE_READERS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("remote-reader-", 0).daemon(true).factory());
  private final ScheduledExecutorService thread;
  private final LongSupplier nanoClock;
  private final AwakeClock awakeClock;
  private final Consumer<Throwable> fatal;

  /**
   * True while a turn is scheduled or running. Also true before {@link #start}, so that no turn
   * starts earlier.
   */
  private final AtomicBoolean turnScheduled = new AtomicBoolean(true);

  private boolean hasDeferred;
  private volatile boolean stopped;
  private volatile long turnStartedNanos;

  /** The thread that runs the current turn, null between turns. */
  private volatile @Nullable Thread turnThread;

  /**
   * @param thread single-threaded executor that runs its tasks in order and never interrupts them;
   *     {@code NodeServer} shuts it down after it has stopped the node
   * @param nanoClock clock of the executor's timers, such as {@link System#nanoTime}
   * @param fatal receives an exception that a task did not catch; the node runs no more tasks after
   *     it, since an invariant is broken
   */
  public NodeThread(
      ScheduledExecutorService thread, LongSupplier nanoClock, Consumer<Throwable> fatal) {
    this.thread = thread;
    this.nanoClock = nanoClock;
    this.awakeClock = new AwakeClock(nanoClock);
    this.fatal = fatal;
    remoteReaders.allowCoreThreadTimeOut(true);
  }

  /** Starts to run tasks, beginning with those that were submitted earlier. Call it once. */
  public void start() {
    awakeClock.start();
    thread.execute(this::runTurn);
  }

  @Override
  public long nanoTime() {
    return nanoClock.getAsLong();
  }

  @Override
  public long awakeNanos() {
    return awakeClock.nanoTime();
  }

  @Override
  public long currentTimeMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public void execute(Runnable task) {
    mailbox.add(task);
    scheduleTurn();
  }

  @Override
  public void executeWithLowPriority(Runnable task) {
    lowPriority.add(task);
    scheduleTurn();
  }

  @Override
  public void executeInBackground(Runnable task) {
    Thread.ofPlatform().name("node-background").daemon(true).start(task);
  }

  @Override
  public void executeRemoteRead(Runnable task) {
    remoteReaders.execute(task);
  }

  private void scheduleTurn() {
    if (!stopped && turnScheduled.compareAndSet(false, true)) {
      try {
        thread.execute(this::runTurn);
      } catch (RejectedExecutionException e) {
        if (!stopped) {
          throw e;
        }
      }
    }
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    ScheduledTask timed = new ScheduledTask(task);
    timed.future = thread.schedule(() -> execute(timed), delay.toNanos(), TimeUnit.NANOSECONDS);
    return timed;
  }

  @Override
  public void atEndOfTurn(Runnable task) {
    endOfTurn.add(task);
  }

  /**
   * Returns whether the node still runs tasks and its current turn has not lasted longer than
   * {@code limit}. May be called from any thread.
   */
  public boolean isAlive(Duration limit) {
    return !stopped && (turnThread == null || nanoTime() - turnStartedNanos < limit.toNanos());
  }

  /**
   * Stops after the current turn, and waits for its end, unless a task of that turn calls this
   * method.
   */
  @Override
  public void close() {
    stopped = true;
    awakeClock.stop();
    Thread running = turnThread;
    if (running == null || running.equals(Thread.currentThread())) {
      return;
    }
    Future<?> turnEnd = thread.submit(() -> {});
    boolean interrupted = false;
    while (!turnEnd.isDone()) {
      try {
        turnEnd.get();
      } catch (InterruptedException e) {
        interrupted = true;
      } catch (ExecutionException e) {
        throw new IllegalStateException("an empty task failed", e);
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void runTurn() {
    if (stopped) {
      return;
    }
    turnStartedNanos = nanoTime();
    turnThread = Thread.currentThread();
    try {
      runTasks(mailbox);
      runTasks(lowPriority);
      for (int i = 0; i < MAX_GENERATIONS && !endOfTurn.isEmpty(); i++) {
        for (int left = endOfTurn.size(); left > 0; left--) {
          endOfTurn.remove().run();
        }
      }
      if (!endOfTurn.isEmpty() && !hasDeferred) {
        hasDeferred = true;
        LOG.warn("the tasks at the end of a turn do not end; this may be a bug, please report it");
      }
    } catch (Throwable broken) {
      stopped = true;
      fatal.accept(broken);
    }
    turnThread = null;
    scheduleNextTurn();
  }

  private void runTasks(ConcurrentLinkedQueue<Runnable> tasks) {
    long beganNanos = nanoTime();
    for (int i = 0;
        i < MAX_TASKS_PER_TURN && !stopped && nanoTime() - beganNanos < MAX_TURN_NANOS;
        i++) {
      Runnable task = tasks.poll();
      if (task == null) {
        break;
      }
      task.run();
    }
  }

  private boolean hasTasks() {
    return !mailbox.isEmpty() || !lowPriority.isEmpty();
  }

  /**
   * Schedules the next turn if tasks are left. Uses a timer, since an event loop runs submitted
   * tasks until none is left, and neither reads nor checks its timers before that.
   */
  private void scheduleNextTurn() {
    if (!hasTasks() && endOfTurn.isEmpty()) {
      turnScheduled.set(false);
      if (!hasTasks() || !turnScheduled.compareAndSet(false, true)) {
        return;
      }
    }
    if (!stopped) {
      var _ = thread.schedule(this::runTurn, 0, TimeUnit.NANOSECONDS);
    }
  }
}
