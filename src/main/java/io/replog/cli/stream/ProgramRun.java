package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * One run of the program of {@code replog stream work}. It gets a message or a page as its input.
 * Its standard error passes through, and the last line becomes the error that the pool shows.
 */
final class ProgramRun {
  /** From SIGTERM to SIGKILL. */
  private static final Duration TO_END = Duration.ofSeconds(10);

  /** A process that the program has left behind can keep the standard error open. */
  private static final Duration TO_FLUSH = Duration.ofSeconds(1);

  private static final int MAX_LINE_BYTES = 1000;

  private final Process process;
  private final Thread errors;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private String lastLine = "";

  ProgramRun(List<String> command, Map<String, String> variables, byte[] input) throws IOException {
    var builder = new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.INHERIT);
    builder.environment().putAll(variables);
    process = builder.start();
    // a write to a full pipe ignores interrupts
    Thread.ofPlatform().daemon().name("program-input").start(() -> write(input));
    errors = Thread.ofPlatform().daemon().name("program-errors").start(this::passErrors);
  }

  /** Returns the exit code, or nothing if the program still runs after the limit. */
  OptionalInt await(Duration limit) throws InterruptedException {
    if (!process.waitFor(limit)) {
      return OptionalInt.empty();
    }
    errors.join(TO_FLUSH);
    return OptionalInt.of(process.exitValue());
  }

  /** Returns the beginning of the last line of the standard error that is not blank. */
  synchronized String lastError() {
    endLine();
    return lastLine;
  }

  /** Ends the program and all that it has started, which would else run beside the next attempt. */
  void end() {
    List<ProcessHandle> all = withDescendants(process.toHandle()).toList();
    all.forEach(ProcessHandle::destroy);
    if (!awaitEnd(all, TO_END)) {
      all = all.stream().flatMap(ProgramRun::withDescendants).toList();
      all.forEach(ProcessHandle::destroyForcibly);
      awaitEnd(all, TO_FLUSH);
    }
    try {
      errors.join(TO_FLUSH);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Stream<ProcessHandle> withDescendants(ProcessHandle parent) {
    return Stream.concat(Stream.of(parent), parent.descendants());
  }

  /** A zombie has no command. It stays for good if this worker is a container's first process. */
  private boolean awaitEnd(List<ProcessHandle> all, Duration atMost) {
    long start = System.nanoTime();
    while (process.isAlive()
        || all.stream().anyMatch(one -> one.isAlive() && one.info().command().isPresent())) {
      if (System.nanoTime() - start > atMost.toNanos()) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
    return true;
  }

  private void write(byte[] input) {
    try (OutputStream pipe = process.getOutputStream()) {
      pipe.write(input);
    } catch (IOException closedPipe) {
      // the program need not read its input; its exit code decides
    }
  }

  private void passErrors() {
    byte[] buffer = new byte[8192];
    try (InputStream pipe = process.getErrorStream()) {
      for (int length = pipe.read(buffer); length >= 0; length = pipe.read(buffer)) {
        note(buffer, length);
        System.err.write(buffer, 0, length);
      }
    } catch (IOException closedPipe) {
      // the program has ended; its exit code decides
    }
  }

  private synchronized void note(byte[] bytes, int length) {
    for (int i = 0; i < length; i++) {
      if (bytes[i] == '\n') {
        endLine();
      } else if (line.size() < MAX_LINE_BYTES) {
        line.write(bytes[i]);
      }
    }
  }

  private void endLine() {
    String text = line.toString(UTF_8).strip();
    lastLine = text.isEmpty() ? lastLine : text;
    line.reset();
  }
}
