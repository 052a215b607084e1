package io.replog.cli.scenario;

import io.replog.client.Append;
import io.replog.client.ClientException;
import io.replog.client.Failover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The background client that the step {@code write} of a scenario starts. The client appends one
 * message after the other. It retries each message with the same idempotency key at the next master
 * until the write concern is met or two minutes have passed, and records the acknowledged messages.
 * Thread-safe.
 */
final class BackgroundWriter {
  private static final Duration WRITE_CONCERN_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);

  private final ScenarioNodes nodes;
  private final List<ScenarioCluster.Member> masters;
  private final Step.Write plan;
  private final String run = UUID.randomUUID().toString();
  private final List<String> answered = new ArrayList<>();
  private final Thread thread;
  private long lastAnswerNanos = System.nanoTime();
  private long longestNanos;
  private boolean ended;

  /**
   * Starts the client.
   *
   * @param masters masters to try in turn, the active one first
   */
  BackgroundWriter(ScenarioNodes nodes, List<ScenarioCluster.Member> masters, Step.Write plan) {
    this.nodes = nodes;
    this.masters = List.copyOf(masters);
    this.plan = plan;
    this.thread = Thread.ofVirtual().name("writer " + plan.name()).start(this::write);
  }

  private void write() {
    int master = 0;
    for (int number = 1; !hasEnded(); number++) {
      String message = plan.name() + "-" + number;
      long deadline = System.nanoTime() + Failover.DEFAULT.patience().toNanos();
      while (!hasEnded()
          && System.nanoTime() - deadline < 0
          && !append(masters.get(master % masters.size()), message)) {
        master++;
        pause(RETRY_DELAY);
      }
      pause(plan.every());
    }
  }

  private boolean append(ScenarioCluster.Member master, String message) {
    String key = run + "-" + message;
    try {
      Append append = new Append(List.of(message), plan.w(), null, WRITE_CONCERN_TIMEOUT, key);
      if (!nodes.appendClient(master).append(append).satisfied()) {
        return false;
      }
    } catch (ClientException e) {
      return false; // rejected, or the result is unknown: retry with the same key
    }
    recordAnswer(message);
    return true;
  }

  private synchronized void recordAnswer(String message) {
    if (!ended) {
      answered.add(message);
      longestNanos = Math.max(longestNanos, sinceLastAnswer());
      lastAnswerNanos = System.nanoTime();
    }
  }

  private long sinceLastAnswer() {
    return System.nanoTime() - lastAnswerNanos;
  }

  private static void pause(Duration length) {
    try {
      Thread.sleep(length);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean hasEnded() {
    return ended || Thread.currentThread().isInterrupted();
  }

  /** Returns the acknowledged messages in order. */
  synchronized List<String> answered() {
    return List.copyOf(answered);
  }

  /** Returns the longest time without an acknowledged message. */
  synchronized Duration longestPause() {
    return Duration.ofNanos(Math.max(longestNanos, ended ? 0 : sinceLastAnswer()));
  }

  /**
   * Stops the client. Does not wait for an outstanding append, whose message may still be appended.
   */
  void stop() {
    synchronized (this) {
      longestNanos = Math.max(longestNanos, ended ? 0 : sinceLastAnswer());
      ended = true;
    }
    thread.interrupt();
  }
}
