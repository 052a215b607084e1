package io.replog.server;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a data directory from a process that stops to the process that replaces it, so that most
 * of the new process's start does not interrupt the service. Kubernetes starts the new pod of a
 * master while the old one stops. If the directory is locked, the new process creates a file in it.
 * The old process serves until this file exists.
 *
 * <p>The file is only a hint: without it the old process stops later, with an outdated one at once.
 * Only the lock of the directory protects the data.
 */
final class DirectoryHandover {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryHandover.class);
  private static final Duration POLL = Duration.ofMillis(20);

  private final Path request;
  private final Duration limit;

  /**
   * @param data the data directory
   * @param limit the longest time that a stopping process waits for a request. Zero: no process
   *     replaces another one, and neither of them waits
   */
  DirectoryHandover(Path data, Duration limit) {
    this.request = data.resolve("handover");
    this.limit = limit;
  }

  /**
   * Opens the directory. If another process uses it, requests it and waits for at most twice the
   * limit, since the other process also needs time to stop.
   *
   * @param open throws a {@link DirectoryInUseException} while another process uses the directory
   */
  <T> T open(Supplier<T> open) {
    long begun = System.nanoTime();
    boolean requested = false;
    while (true) {
      try {
        T opened = open.get();
        change(Files::deleteIfExists);
        return opened;
      } catch (DirectoryInUseException e) {
        if (System.nanoTime() - begun >= 2 * limit.toNanos()) {
          throw e;
        }
        if (!requested) {
          LOG.info("waiting for the data directory: {}", e.getMessage());
          change(file -> FileDisk.open(file, CREATE_NEW, WRITE).close());
          requested = true;
        }
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private void change(FileChange change) {
    try {
      change.apply(request);
    } catch (FileAlreadyExistsException e) {
      LOG.debug("an earlier process left {}", request);
    } catch (IOException e) {
      LOG.warn("cannot create or delete a file: {}", e.toString());
    }
  }

  @FunctionalInterface
  private interface FileChange {
    void apply(Path file) throws IOException;
  }

  /** Waits until another process requests the directory, for at most the limit. */
  void awaitRequest() {
    long begun = System.nanoTime();
    while (!Files.exists(request) && System.nanoTime() - begun < limit.toNanos()) {
      LockSupport.parkNanos(POLL.toNanos());
    }
  }
}
