package io.replog.http.response;

import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Factory;
import io.replog.history.ReadExecutor;
import jakarta.inject.Named;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates the threads that read the log for HTTP responses. The threads also parse long request
 * bodies and read the dashboard's files. They are platform threads and never interrupted, because
 * an interrupt closes the {@code FileChannel} for all readers. Each stream queues at most one task,
 * so the connection limit bounds the queue.
 *
 * <p>Each pool has a twin for old data, which may wait long for the disk. Nothing else runs there.
 *
 * <p>The beans do not have the type {@code ExecutorService}: Micronaut would wrap each task.
 */
@Factory
public final class ReaderThreads {
  /** Threads for everything except reads of long frames. */
  public static final String READERS = "readers";

  /**
   * Threads for reads of long frames (above 128 KiB). Their number limits how many responses read a
   * long frame or keep it in memory at a time. The other responses wait in order, and short reads
   * do not wait. They use at most half of the processors, but at least one, so that clients that
   * keep reading long frames cannot take the time that the node needs for its heartbeats.
   */
  public static final String LONG_READERS = "long-readers";

  /** A thread on which lists of streams take turns, so that no read waits for them. */
  public static final String LISTS = "lists";

  /** A thread for old frames that another node needs for a repair, which replays must not delay. */
  public static final String REPAIRS = "repairs";

  /**
   * Threads for the pages of feeds that are far behind. Such a page keeps a CPU busy, so these
   * threads are as few as the {@link #LONG_READERS}.
   */
  public static final String REBUILDS = "rebuilds";

  private static final int THREADS = 4;
  private static final int MAX_BUSY_THREADS = 2;

  /**
   * Starts all threads at once. If the system allows too few threads, the node then fails at its
   * start; a thread that could not start later would leave a reader without a response.
   */
  @Context
  @Named(READERS)
  @Bean(preDestroy = "shutdown")
  Pool readers() {
    return new Pool(THREADS, "reader-");
  }

  @Context
  @Named(LONG_READERS)
  @Bean(preDestroy = "shutdown")
  Pool longReaders() {
    return new Pool(busyThreads(), "long-reader-");
  }

  @Context
  @Named(REBUILDS)
  @Bean(preDestroy = "shutdown")
  ThreadPoolExecutor rebuilds() {
    return new Started(busyThreads(), "feed-reader-");
  }

  @Context
  @Named(REPAIRS)
  @Bean(preDestroy = "shutdown")
  ThreadPoolExecutor repairs() {
    return new Started(1, "repair-reader-");
  }

  @Context
  @Named(LISTS)
  @Bean(preDestroy = "shutdown")
  ThreadPoolExecutor lists() {
    return new Started(1, "list-reader-");
  }

  private static int busyThreads() {
    return Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, MAX_BUSY_THREADS);
  }

  static class Started extends ThreadPoolExecutor {
    Started(int threads, String name) {
      super(
          threads,
          threads,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name(name, 0).daemon(true).factory());
      prestartAllCoreThreads();
    }
  }

  /** Some threads, and as many for old data. */
  public static final class Pool extends Started implements ReadExecutor {
    private final ThreadPoolExecutor old;

    Pool(int threads, String name) {
      super(threads, name);
      old = new Started(threads, "old-" + name);
    }

    @Override
    public ThreadPoolExecutor forOldData() {
      return old;
    }

    @Override
    public void shutdown() {
      super.shutdown();
      old.shutdown();
    }
  }
}
