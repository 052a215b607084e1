package io.replog.cli.stream;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a signal has gone to all processes of a worker, as Ctrl-C and systemd send it. A
 * program may answer such a signal with the exit code 0, although its work is not done. Java cannot
 * give the program a process group of its own, so an idle {@code cat} gets the same signals.
 * Thread-safe.
 */
final class SignalWitness implements AutoCloseable {
  private @Nullable Process cat;

  /**
   * Call it before a program starts. The result tells whether a signal has come since then, also
   * after a later program has got a new {@code cat}.
   */
  synchronized BooleanSupplier watch() {
    try {
      if (cat == null || !cat.isAlive()) {
        cat = new ProcessBuilder("cat").start();
      }
    } catch (IOException absent) {
      return () -> false; // as on Windows; the program's exit code then decides alone
    }
    Process present = cat;
    return () -> hasSeenSignal(present);
  }

  /** A process with a pending signal echoes nothing more, even if it has not ended yet. */
  private synchronized boolean hasSeenSignal(Process witness) {
    try {
      witness.getOutputStream().write('\n');
      witness.getOutputStream().flush();
      return witness.getInputStream().read() < 0;
    } catch (IOException closedPipe) {
      return true;
    }
  }

  @Override
  public synchronized void close() {
    if (cat != null) {
      cat.destroy();
    }
  }
}
