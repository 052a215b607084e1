package io.replog.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides which failures of an outage a client reports: the first one, and each that has another
 * cause than the last report. Causes that take turns are each reported once a minute. Thread-safe.
 */
final class OutageCauses {
  private static final Duration REPETITION = Duration.ofMinutes(1);

  enum News {
    OUTAGE,
    CAUSE,
    NONE
  }

  /** When each cause was reported. Empty unless there is an outage. */
  private final Map<String, Long> reportedNanos = new HashMap<>();

  private String last = "";

  synchronized News onFailure(ClientException failure, long nowNanos) {
    String cause = causeOf(failure);
    if (cause.equals(last)) {
      return News.NONE;
    }
    News news = reportedNanos.isEmpty() ? News.OUTAGE : News.CAUSE;
    reportedNanos.values().removeIf(then -> nowNanos - then >= REPETITION.toNanos());
    if (reportedNanos.putIfAbsent(cause, nowNanos) != null) {
      return News.NONE;
    }
    last = cause;
    return news;
  }

  /** Returns whether there was an outage. */
  synchronized boolean end() {
    boolean wasInOutage = !reportedNanos.isEmpty();
    reportedNanos.clear();
    last = "";
    return wasInOutage;
  }

  /** Leaves out URLs and numbers, which differ between nodes and attempts. */
  private static String causeOf(ClientException failure) {
    return failure instanceof ProblemException refused
        ? refused.status() + " " + refused.problem().name()
        : String.valueOf(failure.getMessage()).replaceAll("https?://\\S+|\\d+", "");
  }
}
