package io.replog.cli.client;

import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Sends an append for {@code replog append} or {@code replog client}. After 2 seconds without a
 * response, tells a user at a terminal which nodes the append waits for, and counts the seconds.
 */
final class AppendProgress {
  private static final Duration SILENCE = Duration.ofSeconds(2);
  private static final Duration TO_NAME_ENTRY = Duration.ofSeconds(10);

  private final PrintWriter err;
  private final Progress counter;
  private final long beganNanos = System.nanoTime();
  private final BlockingQueue<Appended> waiting = new ArrayBlockingQueue<>(1);
  private boolean answered;

  private AppendProgress(PrintWriter err) {
    this.err = err;
    this.counter = new Progress(err);
  }

  /**
   * Sends an append and waits for the answer. Explains a long wait if the standard error is a
   * terminal.
   *
   * @param append must have an idempotency key
   */
  static Appended append(ReplogClient client, Append append, PrintWriter err)
      throws ClientException {
    return StandardStreams.isTerminal(2)
        ? append(client, append, err, remainingSilence())
        : client.append(append);
  }

  /** The start of this process is part of the silence, unless it was long ago. */
  private static Duration remainingSilence() {
    Instant now = Instant.now();
    Duration age = Duration.between(ProcessHandle.current().info().startInstant().orElse(now), now);
    return age.isNegative() || age.compareTo(SILENCE) > 0 ? SILENCE : SILENCE.minus(age);
  }

  /**
   * Like {@link #append(ReplogClient, Append, PrintWriter)}, but explains a wait that is longer
   * than {@code silence}, also if the standard error is not a terminal.
   */
  static Appended append(ReplogClient client, Append append, PrintWriter err, Duration silence)
      throws ClientException {
    AppendProgress progress = new AppendProgress(err);
    Thread reporter =
        Thread.ofVirtual().name("append-progress").start(() -> progress.report(client, silence));
    Thread ticker = Thread.ofVirtual().name("append-seconds").start(() -> progress.count(silence));
    try {
      return client.append(append, _ -> {}, progress.waiting::offer);
    } finally {
      progress.end();
      reporter.interrupt();
      ticker.interrupt();
    }
  }

  private void report(ReplogClient client, Duration silence) {
    try {
      Thread.sleep(silence);
      Appended entry = waiting.poll(TO_NAME_ENTRY.toMillis(), TimeUnit.MILLISECONDS);
      if (entry == null) {
        printWithoutEntry("no node has named the entry");
        entry = waiting.take();
      }
      print(AppendedText.describeWait(entry, client.cluster()));
    } catch (InterruptedException e) {
      // the append was answered
    } catch (ClientException e) {
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      printWithoutEntry(Failure.message(e));
    }
  }

  private void printWithoutEntry(String why) {
    print(
        "Still waiting for the answer (%s).%nCtrl-C stops waiting; the message may be in the log."
            .formatted(why));
  }

  /**
   * Has a thread of its own, because a paused node does not answer the report's requests either.
   */
  private void count(Duration silence) {
    try {
      Thread.sleep(silence);
      while (showSeconds()) {
        Thread.sleep(Duration.ofSeconds(1));
      }
    } catch (InterruptedException e) {
      // the append was answered
    }
  }

  private synchronized boolean showSeconds() {
    if (!answered) {
      counter.show(
          () ->
              Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds()
                  + " s  waiting for the answer");
    }
    return !answered;
  }

  private synchronized void print(String text) {
    if (!answered) {
      counter.clear();
      TerminalWriter.escaping(err).println(text);
    }
  }

  private synchronized void end() {
    answered = true;
    counter.clear();
    err.flush();
  }
}
