package io.replog.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a data directory from a process that stops to the process that replaces it, so that most
 * of the new process's start does not interrupt the service. Kubernetes starts the new pod of a
 * master while the old one stops. If the directory is locked, the new process creates a file in it.
 * The old process serves until this file exists. Each process writes its URL into the file for the
 * other one.
 *
 * <p>The file is only a hint: without it the old process stops later, with an outdated one at once.
 * Only the lock of the directory protects the data.
 */
final class DirectoryHandover {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryHandover.class);
  private static final Duration POLL = Duration.ofMillis(20);

  private final Path request;
  private final Duration limit;
  private final URI self;
  private @Nullable InetSocketAddress predecessor;

  /**
   * @param data the data directory
   * @param limit the longest time that a stopping process waits for a request. Zero: no process
   *     replaces another one, and neither of them waits
   * @param self the URL of this process
   */
  DirectoryHandover(Path data, Duration limit, URI self) {
    this.self = self;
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
        predecessor = requested ? otherProcess() : null;
        change(Files::deleteIfExists);
        return opened;
      } catch (DirectoryInUseException e) {
        if (System.nanoTime() - begun >= 2 * limit.toNanos()) {
          throw e;
        }
        if (!requested) {
          LOG.info("waiting for the data directory: {}", e.getMessage());
          change(this::writeOwnUrl);
          requested = true;
        }
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  /** Returns the process that passed the directory to this one, null if none has named itself. */
  @Nullable InetSocketAddress predecessor() {
    return predecessor;
  }

  /** Answers a request. Returns the process that made it, null if none has named itself. */
  @Nullable InetSocketAddress answerRequest() {
    InetSocketAddress successor = otherProcess();
    if (successor != null) {
      change(this::writeOwnUrl);
    }
    return successor;
  }

  private void writeOwnUrl(Path file) throws IOException {
    Path draft = file.resolveSibling("handover.new");
    Files.deleteIfExists(draft);
    try (var channel = FileDisk.open(draft, CREATE_NEW, WRITE)) {
      channel.write(UTF_8.encode(self.toString()));
    } finally {
      // on a full disk, an empty file still is a request
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private @Nullable InetSocketAddress otherProcess() {
    try {
      URI url = URI.create(Files.readString(request));
      var address = new InetSocketAddress(url.getHost(), url.getPort());
      return url.equals(self) || address.isUnresolved() ? null : address;
    } catch (IOException | IllegalArgumentException e) {
      LOG.debug("{} names no process", request, e); // a full disk leaves the file empty
      return null;
    }
  }

  private void change(FileChange change) {
    try {
      change.apply(request);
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
