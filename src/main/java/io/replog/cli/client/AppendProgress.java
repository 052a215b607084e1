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

/**
 * Sends an append for {@code replog append} or {@code replog client}. After 2 seconds without a
 * response, tells a user at a terminal which nodes the append waits for, and counts the seconds.
 */
final class AppendProgress {
  private static final Duration SILENCE = Duration.ofSeconds(2);

  private final PrintWriter err;
  private final Progress counter;
  private final long beganNanos = System.nanoTime();
  private boolean answered;
  private boolean hasAsked;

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
        Thread.ofVirtual()
            .name("append-progress")
            .start(() -> progress.report(client, append, silence));
    Thread ticker = Thread.ofVirtual().name("append-seconds").start(() -> progress.count(silence));
    try {
      // after a refusal, the reporter's request could append a message that counts as refused
      return client.append(append, _ -> reporter.interrupt());
    } catch (ClientException e) {
      progress.endAfter(e, append);
      throw e;
    } finally {
      progress.end();
      reporter.interrupt();
      ticker.interrupt();
    }
  }

  private void report(ReplogClient client, Append append, Duration silence) {
    try {
      Thread.sleep(silence);
      if (!beginAsking()) {
        return;
      }
      // the same key: the node appends nothing, and answers at once where the entry is
      Appended entry = client.append(append.withTimeout(Duration.ZERO));
      if (!entry.satisfied()) {
        print(AppendedText.describeWait(entry, client.cluster()));
      }
    } catch (InterruptedException e) {
      // the append was answered
    } catch (ClientException e) {
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      print(
          "Still waiting for the answer (%s).%nCtrl-C stops waiting; the message may be in the log."
              .formatted(Failure.message(e)));
    }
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

  private synchronized boolean beginAsking() {
    hasAsked = !answered;
    return hasAsked;
  }

  /** The report's request is an attempt too, and may have succeeded where the first one has not. */
  private synchronized void endAfter(ClientException failure, Append append) {
    if (hasAsked && !failure.isOutcomeUnknown()) {
      print(
          "replog: a second request has asked for the progress, so the message may be in the log,"
              + " with the key "
              + append.key());
    }
    end();
  }

  private synchronized void end() {
    answered = true;
    counter.clear();
    err.flush();
  }
}
