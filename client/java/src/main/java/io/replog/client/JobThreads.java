package io.replog.client;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * The threads on which one run of a {@link Worker} handles several pages at once. A page takes one
 * of {@code concurrency} places until its handler has ended. No place is free while as many pages
 * wait for the response to their report. Thread-safe.
 */
final class JobThreads {
  private final int concurrency;
  private final WorkerThread claimer;

  /** Busy handlers on virtual threads would hold up the requests that renew their leases. */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("replog-job-", 0).factory());

  private final Set<WorkerThread> running = new HashSet<>();
  private final Set<WorkerThread> inPlaces = new HashSet<>();
  private @Nullable Throwable failure;

  /** Set once the run claims no more. It then ends a claim that still waits. */
  private @Nullable Alarm ending;

  /** The work for one page. */
  interface Task {
    void run(WorkerThread thread) throws ClientException;
  }

  JobThreads(int concurrency, WorkerThread claimer) {
    this.concurrency = concurrency;
    this.claimer = claimer;
  }

  /** Waits for free places, and returns their number; 0 once the run claims no more. */
  synchronized int awaitPlaces() throws InterruptedException {
    while (ending == null && freePlaces() == 0) {
      wait();
    }
    return ending == null ? freePlaces() : 0;
  }

  /** Starts a task in a free place. If the task throws, the run claims no more. */
  void start(Task task) {
    var thread = new WorkerThread();
    synchronized (this) {
      running.add(thread);
      inPlaces.add(thread);
      if (ending != null) {
        thread.beginDrain();
      }
    }
    try {
      threads.execute(() -> run(task, thread));
    } catch (RuntimeException | Error noThread) {
      remove(thread);
      throw noThread;
    }
  }

  synchronized void freePlace(WorkerThread thread) {
    inPlaces.remove(thread);
    if (freePlaces() > 0) {
      notifyAll();
    }
  }

  /** Lets running handlers finish, and begins no other. */
  synchronized void endClaims() {
    if (ending == null) {
      ending = Alarm.after(WorkerThread.TO_END_CLAIM, claimer::endClaim);
      running.forEach(WorkerThread::beginDrain);
      notifyAll();
    }
  }

  /** Ends the claims, and keeps a failure for {@link #finish}. */
  synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    } else if (!failure.equals(cause)) {
      failure.addSuppressed(cause);
    }
    endClaims();
  }

  synchronized List<WorkerThread> running() {
    return new ArrayList<>(running);
  }

  /**
   * Waits for all tasks on the claiming thread, and passes an interrupt of that thread on to them.
   * Throws the first failure of the run.
   */
  synchronized void finish() throws ClientException {
    endClaims();
    claimer.beginReport();
    boolean isInterrupted = false;
    while (!running.isEmpty()) {
      try {
        wait();
      } catch (InterruptedException e) {
        if (!claimer.isCutShort()) { // a drain stops each task itself
          isInterrupted = true;
          running.forEach(WorkerThread::passInterrupt);
        }
      }
    }
    threads.shutdown();
    if (ending != null) {
      ending.cancel();
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    switch (failure) {
      case null -> {}
      case ClientException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      default -> throw new IllegalStateException("a handler has failed", failure);
    }
  }

  private int freePlaces() {
    int reporting = running.size() - inPlaces.size();
    return reporting < concurrency ? concurrency - inPlaces.size() : 0;
  }

  private void run(Task task, WorkerThread thread) {
    thread.enter();
    try {
      task.run(thread);
    } catch (Throwable e) {
      fail(e);
    } finally {
      thread.leave();
      remove(thread);
    }
  }

  private synchronized void remove(WorkerThread thread) {
    running.remove(thread);
    freePlace(thread);
  }
}
