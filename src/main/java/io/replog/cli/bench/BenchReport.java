package io.replog.cli.bench;

import io.replog.cli.terminal.ExitCodes;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Results of a benchmark. {@link BenchRun} records each append here. Until the run has ended, only
 * its event loop may use this object.
 *
 * <p>In an open loop, the latency of an append is measured from its scheduled time, not from the
 * time when a client sent it. Otherwise a stalled node would delay the appends and hide its own
 * latency (coordinated omission).
 */
public final class BenchReport {
  private static final long LONGEST_NANOS = 3_600_000_000_000L;
  private static final double[] PERCENTILES = {50, 90, 95, 99, 99.9, 99.99};

  private final BenchLoad load;
  private final Histogram latencies = new Histogram(LONGEST_NANOS, 3);

  /** Latencies by the second in which the appends began, counted from the measurement's start. */
  private final SortedMap<Long, Histogram> seconds = new TreeMap<>();

  private final Map<String, Long> errors = new TreeMap<>();
  private long done;
  private long notInTime;
  private long unsent;
  private long nanos;
  private BenchFollowers.@Nullable Result followers;

  public BenchReport(BenchLoad load) {
    this.load = load;
  }

  /**
   * Counts a successful append.
   *
   * @param satisfied whether the write concern was met (status 201, not 202)
   * @param began when the append began, in nanoseconds since the start of the measurement
   */
  void recordSuccess(boolean satisfied, long began, long tookNanos) {
    done++;
    notInTime += satisfied ? 0 : 1;
    long latency = Math.min(Math.max(1, tookNanos), LONGEST_NANOS);
    latencies.recordValue(latency);
    seconds
        .computeIfAbsent(TimeUnit.NANOSECONDS.toSeconds(began), second -> new Histogram(2))
        .recordValue(latency);
  }

  Histogram latencies() {
    return latencies;
  }

  /** Returns the latencies by the second in which the appends began, from 0. */
  SortedMap<Long, Histogram> latenciesBySecond() {
    return seconds;
  }

  /** Counts an append that failed, or whose result is unknown. */
  void recordFailure(String why) {
    errors.merge(why, 1L, Long::sum);
  }

  /**
   * Ends the measurement.
   *
   * @param due appends of an open loop that were due but not sent because no client was free
   */
  void finish(long tookNanos, long due) {
    nanos = Math.max(1, tookNanos);
    unsent = due;
  }

  void recordFollowers(BenchFollowers.Result result) {
    followers = result;
    errors.putAll(result.failures());
  }

  public long done() {
    return done;
  }

  int exitCode() {
    if (done == 0 || !errors.isEmpty()) {
      return ExitCodes.FAILED;
    }
    return notInTime > 0 ? ExitCodes.NOT_IN_TIME : ExitCodes.DONE;
  }

  double perSecond() {
    return done / (nanos / 1e9);
  }

  private static double ms(long latency) {
    return latency / 1e6;
  }

  void print(PrintWriter out) {
    out.println(load.describe());
    out.printf(
        Locale.ROOT,
        "appends     %d in %.2f s: %.1f appends/s, %.1f messages/s, %.2f MB/s%n",
        done,
        nanos / 1e9,
        perSecond(),
        perSecond() * load.batch(),
        perSecond() * load.batch() * load.size() / 1e6);
    StringBuilder percentiles = new StringBuilder();
    for (double percentile : PERCENTILES) {
      percentiles.append(
          String.format(
              Locale.ROOT,
              "p%s %.3f  ",
              name(percentile),
              ms(latencies.getValueAtPercentile(percentile))));
    }
    out.printf(
        Locale.ROOT,
        "latency ms  %smax %.3f  mean %.3f%n",
        percentiles,
        ms(latencies.getMaxValue()),
        latencies.getMean() / 1e6);
    if (followers != null) {
      out.printf(
          Locale.ROOT,
          "followers   %d got %d events: %.1f events/s, the last %.0f ms after the run%n",
          followers.streams(),
          followers.events(),
          followers.eventsPerSecond(),
          ms(followers.lagNanos()));
    }
    if (notInTime > 0) {
      out.println(
          "not in time " + notInTime + " (202: appended, but the write concern was not met)");
    }
    if (unsent > 0) {
      out.println("not sent    " + unsent + " were due, but no client was free");
    }
    errors.forEach((why, times) -> out.println("failed      " + times + " (" + why + ")"));
  }

  String json() {
    StringBuilder json = new StringBuilder();
    json.append(
        String.format(
            Locale.ROOT,
            "{\"clients\":%d,\"pipeline\":%d,\"rate\":%s,\"w\":%s,\"j\":%s,\"size\":%d,\"batch\":%d,"
                + "\"seconds\":%.3f,\"appends\":%d,\"appendsPerSecond\":%.1f,"
                + "\"messagesPerSecond\":%.1f,\"notInTime\":%d,\"notSent\":%d,",
            load.clients(),
            load.pipeline(),
            load.rate(),
            load.w() == null ? null : '"' + load.w() + '"',
            load.journal(),
            load.size(),
            load.batch(),
            nanos / 1e9,
            done,
            perSecond(),
            perSecond() * load.batch(),
            notInTime,
            unsent));
    json.append("\"latencyMs\":{");
    for (double percentile : PERCENTILES) {
      json.append(
          String.format(
              Locale.ROOT,
              "\"p%s\":%.3f,",
              name(percentile),
              ms(latencies.getValueAtPercentile(percentile))));
    }
    json.append(
        String.format(
            Locale.ROOT,
            "\"max\":%.3f,\"mean\":%.3f},",
            ms(latencies.getMaxValue()),
            latencies.getMean() / 1e6));
    if (followers != null) {
      json.append(
          String.format(
              Locale.ROOT,
              "\"followers\":{\"streams\":%d,\"events\":%d,\"eventsPerSecond\":%.1f,\"lagMs\":%.3f},",
              followers.streams(),
              followers.events(),
              followers.eventsPerSecond(),
              ms(followers.lagNanos())));
    }
    return json.append("\"failed\":{")
        .append(
            errors.entrySet().stream()
                .map(error -> "\"" + error.getKey() + "\":" + error.getValue())
                .collect(Collectors.joining(",")))
        .append("}}")
        .toString();
  }

  private static String name(double percentile) {
    return percentile == Math.rint(percentile)
        ? Long.toString(Math.round(percentile))
        : Double.toString(percentile);
  }
}
