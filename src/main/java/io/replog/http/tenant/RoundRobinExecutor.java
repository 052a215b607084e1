package io.replog.http.tenant;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A fixed thread pool that takes one task of each {@link Tenant} in turn. Such pools read the log
 * and compute TLS handshakes. The open connections limit the number of tasks. Thread-safe.
 */
public final class RoundRobinExecutor extends ThreadPoolExecutor {
  private static final int TASKS_BETWEEN_PURGES = 256;

  /**
   * A task of a tenant. The pool charges any other task to the nodes.
   *
   * @param party the {@link Tenant}; before the first request, the {@link Source}
   * @param isWanted false once the client has left; must not block or take a lock
   * @param isContinuation whether the pool has already run a task of the same handshake
   */
  public record Task(Object party, BooleanSupplier isWanted, Runnable work, boolean isContinuation)
      implements Runnable {
    /** Creates a task that continues no handshake. */
    public Task(Object party, BooleanSupplier isWanted, Runnable work) {
      this(party, isWanted, work, false);
    }

    @Override
    public void run() {
      if (isWanted.getAsBoolean()) {
        work.run();
      }
    }
  }

  /**
   * The party of a TLS handshake. All unknown addresses together get every second turn. The newest
   * handshake of a source begins first: in order of arrival, every handshake of an overloaded node
   * would time out (Maurer, "Fail at Scale", 2015). But no new handshake overtakes a begun one of
   * its source, because a handshake has several tasks, and would rarely be the newest each time.
   *
   * @param network from {@link FairQueueHandler#networkOf}
   * @param isKnown whether {@link KnownNetworks} has the address
   */
  public record Source(String network, boolean isKnown) {}

  private final RoundRobinQueue<Task> tasks = new RoundRobinQueue<>();
  private final RoundRobinQueue<Task> ofUnknown = new RoundRobinQueue<>();

  /** Precedes {@link #ofUnknown}. Has at most one continuation of each address. */
  private final RoundRobinQueue<Task> begunOfUnknown = new RoundRobinQueue<>();

  private boolean isTurnOfUnknown;
  private long submitted;

  public RoundRobinExecutor(int threads, ThreadFactory factory) {
    super(threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
  }

  @Override
  public synchronized void execute(Runnable task) {
    super.execute(() -> next().run()); // first, because a stopped pool rejects the task
    Task queued = task instanceof Task own ? own : new Task(new Tenant.Nodes(), () -> true, task);
    if (!(queued.party() instanceof Source source)) {
      tasks.add(queued.party(), queued);
    } else if (source.isKnown()) {
      tasks.addFirst(source, queued, false, Task::isContinuation);
    } else if (queued.isContinuation() && !begunOfUnknown.has(source)) {
      begunOfUnknown.add(source, queued);
    } else {
      ofUnknown.addFirst(source, queued, true, Task::isContinuation);
    }
    if (++submitted % TASKS_BETWEEN_PURGES == 0) {
      purge();
    }
  }

  /**
   * Removes the tasks of clients that have left, because each task keeps its connection in memory.
   */
  @Override
  public synchronized void purge() {
    for (RoundRobinQueue<Task> queue : List.of(tasks, ofUnknown, begunOfUnknown)) {
      int before = queue.size();
      queue.removeIf(task -> !task.isWanted().getAsBoolean());
      getQueue().drainTo(new ArrayList<>(), before - queue.size());
    }
  }

  /** Returns whether a task of another tenant waits for a thread. */
  public synchronized boolean hasTaskOfOtherThan(Tenant tenant) {
    return tasks.hasOtherThan(tenant);
  }

  private synchronized Runnable next() {
    RoundRobinQueue<Task> unknown = begunOfUnknown.isEmpty() ? ofUnknown : begunOfUnknown;
    isTurnOfUnknown = !unknown.isEmpty() && (tasks.isEmpty() || !isTurnOfUnknown);
    RoundRobinQueue<Task> queue = isTurnOfUnknown ? unknown : tasks;
    return queue.isEmpty() ? () -> {} : queue.remove(); // empty if the task was purged
  }
}
