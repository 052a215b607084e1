package io.replog.history;

import java.util.concurrent.Executor;

/** Threads that may wait for the disk. They leave {@linkplain Reach old data} to other threads. */
@FunctionalInterface
public interface ReadExecutor extends Executor {
  /** Returns the threads that do the same work for old data, and nothing else. */
  default Executor forOldData() {
    return this;
  }

  default Executor forData(boolean isOld) {
    return isOld ? forOldData() : this;
  }
}
