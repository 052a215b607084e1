package io.replog.client;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The producers of one client that still run, or whose failure no call has thrown. It flushes them
 * when the client closes, and when the program ends. Thread-safe; it calls no producer under its
 * lock.
 */
final class OpenProducers {
  private static final Duration EXIT = Duration.ofSeconds(20);
  private static final Duration EXIT_AFTER_CTRL_C = Duration.ofSeconds(2);

  /** A program may never call its failed producers again. */
  private static final int MAX_FAILED = 1000;

  private final Set<Producer<?, ?>> producers = new LinkedHashSet<>();
  private final LinkedHashSet<Producer<?, ?>> failed = new LinkedHashSet<>();
  private @Nullable Thread hook;
  private boolean isClosed;

  /** Returns false if the client is closed. */
  synchronized boolean add(Producer<?, ?> producer) {
    if (isClosed) {
      return false;
    }
    producers.add(producer);
    if (hook == null) {
      hook = new Thread(null, this::flushAtExit, "replog-exit", 0, false);
      try {
        Runtime.getRuntime().addShutdownHook(hook);
      } catch (IllegalStateException exitHasBegun) {
        // the hook that has started this producer must close it, or its client
      }
    }
    return true;
  }

  synchronized void onFailure(Producer<?, ?> producer) {
    if (producers.contains(producer) && failed.add(producer) && failed.size() > MAX_FAILED) {
      remove(failed.getFirst());
    }
  }

  synchronized void remove(Producer<?, ?> producer) {
    producers.remove(producer);
    failed.remove(producer);
    if (producers.isEmpty() && hook != null) {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException exitHasBegun) {
        // the hook finds no producer
      }
      hook = null;
    }
  }

  /**
   * Flushes the producers, and lets their threads end. An interrupt ends the wait, and a callback
   * does not wait at all.
   *
   * @param closeConnections makes the remaining items fail
   * @throws IllegalStateException if a producer has lost items, and no other call has said so
   */
  void close(Duration patience, Runnable closeConnections) {
    boolean isInCallback = all().stream().anyMatch(Producer::isSender);
    if (!isInCallback) {
      awaitAll(flushes(), patience);
    }
    List<Producer<?, ?>> rest;
    synchronized (this) {
      isClosed = true;
      rest = all();
      rest.forEach(this::remove);
    }
    IllegalStateException first = null;
    for (Producer<?, ?> producer : rest) {
      IllegalStateException loss = producer.beginFlush().loss("the client is closed");
      if (first == null) {
        first = loss;
      } else if (loss != null) {
        first.addSuppressed(loss);
      }
    }
    closeConnections.run();
    rest.forEach(Producer::onClientClosed);
    if (first != null) {
      if (isInCallback) {
        print(first); // a future that nobody reads would get the exception
      }
      throw first;
    }
  }

  /** Leaves the producers open, so that other hooks can use them. */
  private void flushAtExit() {
    List<Producer<?, ?>.Flush> flushes = flushes();
    long began = System.nanoTime();
    while (!awaitAll(flushes, EXIT_AFTER_CTRL_C)) {
      if (System.nanoTime() - began >= EXIT.toNanos() || isInterrupted()) {
        break;
      }
    }
    for (var flush : flushes) {
      IllegalStateException loss = flush.loss("the program has ended");
      if (loss != null) {
        print(loss);
      }
    }
  }

  /** The JVM shows Ctrl-C only as a thread, which lives until the exit is over. */
  private static boolean isInterrupted() {
    return Thread.currentThread().isInterrupted()
        || Thread.getAllStackTraces().keySet().stream()
            .anyMatch(thread -> thread.getName().equals("SIGINT handler"));
  }

  /** Returns whether all flushes have ended in time. */
  private static boolean awaitAll(List<Producer<?, ?>.Flush> flushes, Duration time) {
    long began = System.nanoTime();
    try {
      for (var flush : flushes) {
        if (!flush.endsWithin(time.minusNanos(System.nanoTime() - began))) {
          return false;
        }
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The JDK's logging has a hook of its own, which removes its handlers during the exit. */
  private static void print(IllegalStateException loss) {
    System.err.println("replog: " + loss.getMessage());
  }

  private List<Producer<?, ?>.Flush> flushes() {
    return all().stream().<Producer<?, ?>.Flush>map(Producer::beginFlush).toList();
  }

  private synchronized List<Producer<?, ?>> all() {
    return List.copyOf(producers);
  }
}
