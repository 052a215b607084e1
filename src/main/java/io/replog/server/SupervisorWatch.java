package io.replog.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Stops a node when its supervisor process ends, since the supervisor can no longer stop it. */
final class SupervisorWatch {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private SupervisorWatch() {}

  /**
   * @param pid the supervisor's process id; null if the node has no supervisor
   */
  static void start(@Nullable Long pid) {
    if (pid != null) {
      Thread.ofPlatform().name("supervisor-watch").daemon(true).start(() -> exitAfter(pid));
    }
  }

  /** The JDK reports a process as dead if no file descriptor is free to read its status. */
  private static void exitAfter(long pid) {
    Optional<ProcessHandle> process = ProcessHandle.of(pid);
    while (process.filter(ProcessHandle::isAlive).isPresent()
        || Files.exists(Path.of("/proc/" + pid))) {
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
    System.exit(0);
  }
}
