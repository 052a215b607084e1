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
   */
  public record Task(Object party, BooleanSupplier isWanted, Runnable work) implements Runnable {
    @Override
    public void run() {
      if (isWanted.getAsBoolean()) {
        work.run();
      }
    }
  }

  /**
   * The party of a TLS handshake. All unknown addresses together get every second turn. The newest
   * task of a source runs first: in order of arrival, every handshake of an overloaded node would
   * time out (Maurer, "Fail at Scale", 2015).
   *
   * @param network from {@link FairQueueHandler#networkOf}
   * @param isKnown whether {@link KnownNetworks} has the address
   */
  public record Source(String network, boolean isKnown) {}

  private final RoundRobinQueue<Task> tasks = new RoundRobinQueue<>();
  private final RoundRobinQueue<Task> ofUnknown = new RoundRobinQueue<>();
  private boolean isTurnOfUnknown;
  private long submitted;

  public RoundRobinExecutor(int threads, ThreadFactory factory) {
    super(threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
  }

  @Override
  public synchronized void execute(Runnable task) {
    super.execute(() -> next().run()); // first, because a stopped pool rejects the task
    Task queued = task instanceof Task own ? own : new Task(new Tenant.Nodes(), () -> true, task);
    if (queued.party() instanceof Source source) {
      (source.isKnown() ? tasks : ofUnknown).addFirst(source, queued, !source.isKnown());
    } else {
      tasks.add(queued.party(), queued);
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
    for (RoundRobinQueue<Task> queue : List.of(tasks, ofUnknown)) {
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
    isTurnOfUnknown = !ofUnknown.isEmpty() && (tasks.isEmpty() || !isTurnOfUnknown);
    RoundRobinQueue<Task> queue = isTurnOfUnknown ? ofUnknown : tasks;
    return queue.isEmpty() ? () -> {} : queue.remove(); // empty if the task was purged
  }
}
