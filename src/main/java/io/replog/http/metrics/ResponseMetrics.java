package io.replog.http.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Label;
import io.replog.observability.Meters;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The meters of the responses to clients, which each connection's {@code ResponseWatch} reports. A
 * success finds its meters in arrays, and allocates nothing. Thread-safe.
 */
@Singleton
@SuppressWarnings("EnumOrdinal") // indexes only private arrays
public final class ResponseMetrics {
  /** Beyond this many counters, a new kind of failure counts for the route {@code other}. */
  private static final int MAX_COUNTERS = 220;

  private static final int FIRST_FAILURE = 400;
  private static final Duration[] BUCKETS =
      LongStream.of(1, 2, 5, 10, 25, 100, 250, 1000, 5000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);

  private record Labels(Label route, int status, String problem) {}

  private final MeterRegistry registry;
  private final FailureLog log;
  private final Map<Labels, Counter> counters = new ConcurrentHashMap<>();

  /** The counters of statuses below 400 that have occurred, by route and then by status. */
  private final AtomicReferenceArray<@Nullable Counter> successes =
      new AtomicReferenceArray<>(Label.values().length * FIRST_FAILURE);

  private final @Nullable Timer[] times = new Timer[Label.values().length];
  private final Counter[] aborted = new Counter[Label.values().length];

  @Inject
  ResponseMetrics(MeterRegistry registry) {
    this(registry, System::nanoTime);
  }

  /**
   * @param nanoClock limits the rate of log lines
   */
  public ResponseMetrics(MeterRegistry registry, LongSupplier nanoClock) {
    this.registry = registry;
    this.log = new FailureLog(nanoClock);
    for (Label route : Label.values()) {
      aborted[route.ordinal()] =
          Counter.builder(Meters.HTTP_ABORTED)
              .description("Responses that this node has broken off after their head")
              .tag(Meters.ROUTE, route.text())
              .register(registry);
      if (route.isTimed()) {
        times[route.ordinal()] =
            Timer.builder(Meters.HTTP_RESPONSE)
                .description("Time from the head of a request to the head of its response")
                .tag(Meters.ROUTE, route.text())
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
      }
    }
  }

  public static boolean isFailure(int status) {
    return status >= FIRST_FAILURE;
  }

  public void recordSuccess(Label route, int status, long beganNanos) {
    int index = route.ordinal() * FIRST_FAILURE + status;
    Counter counter = successes.get(index);
    if (counter == null) {
      counter = counter(new Labels(route, status, ""));
      successes.set(index, counter);
    }
    counter.increment();
    recordTime(route, beganNanos);
  }

  public void recordFailure(
      Label route, Failure failure, long beganNanos, ClientConnection client) {
    Labels labels = new Labels(route, failure.status(), failure.problem());
    boolean fits = counters.size() < MAX_COUNTERS || counters.containsKey(labels);
    counter(fits ? labels : new Labels(Label.OTHER, labels.status, labels.problem)).increment();
    recordTime(route, beganNanos);
    if (route != Label.PROBE) { // the node logs by itself why it is not ready
      log.onFailure(route, failure, client);
    }
  }

  public void recordAbort(Label route) {
    aborted[route.ordinal()].increment();
  }

  /** Logs an eviction, with the route of the connection's last request. */
  public void logEviction(Label route, ClientConnection client) {
    log.onEviction(route, client);
  }

  private void recordTime(Label route, long beganNanos) {
    Timer timer = times[route.ordinal()];
    if (timer != null) {
      timer.record(System.nanoTime() - beganNanos, TimeUnit.NANOSECONDS);
    }
  }

  private Counter counter(Labels labels) {
    return counters.computeIfAbsent(
        labels,
        _ ->
            Counter.builder(Meters.HTTP_RESPONSES)
                .description("Responses to the clients that have called this node")
                .tag(Meters.ROUTE, labels.route.text())
                .tag(Meters.CODE, Integer.toString(labels.status))
                .tag(Meters.PROBLEM, labels.problem)
                .register(registry));
  }
}
