package io.replog.http.tenant;

import java.util.ArrayList;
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
   * @param party the {@link Tenant}; before the first request, the client's network address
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

  private final RoundRobinQueue<Task> tasks = new RoundRobinQueue<>();
  private long submitted;

  public RoundRobinExecutor(int threads, ThreadFactory factory) {
    super(threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
  }

  @Override
  public synchronized void execute(Runnable task) {
    super.execute(() -> next().run()); // first, because a stopped pool rejects the task
    Task queued = task instanceof Task own ? own : new Task(new Tenant.Nodes(), () -> true, task);
    tasks.add(queued.party(), queued);
    if (++submitted % TASKS_BETWEEN_PURGES == 0) {
      purge();
    }
  }

  /**
   * Removes the tasks of clients that have left, because each task keeps its connection in memory.
   */
  @Override
  public synchronized void purge() {
    int before = tasks.size();
    tasks.removeIf(task -> !task.isWanted().getAsBoolean());
    getQueue().drainTo(new ArrayList<>(), before - tasks.size());
  }

  private synchronized Runnable next() {
    return tasks.isEmpty() ? () -> {} : tasks.remove(); // empty if the task was purged
  }
}
