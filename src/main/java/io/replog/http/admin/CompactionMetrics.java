package io.replog.http.admin;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micronaut.context.annotation.Requires;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.Node;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Registers the meters of compaction. They are 0 on a node that does not know their values. */
@Singleton
@Requires(beans = Node.class)
final class CompactionMetrics {
  /** Sizes, sequences and names of files change often, and each label value makes a series. */
  private static final Pattern CHANGING =
      Pattern.compile("(?<= )\\d+\\b|(?<=kept/)\\S+|(?<=the stream )\\S+");

  private final Node node;
  private final MeterRegistry registry;
  private final MultiGauge held;
  private volatile Optional<String> shown = Optional.empty();

  CompactionMetrics(Node node, MeterRegistry registry) {
    this.node = node;
    this.registry = registry;
    gauge(
        Meters.COMPACTION_STATE,
        "On the active master: 0 never on, 1 starting, 2 on, 3 paused",
        () ->
            progress()
                .map(
                    led ->
                        switch (led.state()) {
                          case STARTING -> 1L;
                          case ON -> 2L;
                          case PAUSED -> 3L;
                        }));
    gauge(
        Meters.COMPACTION_LIVE,
        "Estimated live bytes on the active master's disk",
        () -> progress().map(CompactionApi.Progress::liveBytes));
    gauge(
        Meters.COMPACTION_DEAD,
        "Estimated dead bytes on the active master's disk",
        () -> progress().map(CompactionApi.Progress::deadBytes));
    gauge(
        Meters.COMPACTION_STEPS,
        "Steps since this node became the active master",
        () -> progress().map(CompactionApi.Progress::steps));
    FunctionCounter.builder(
            Meters.COMPACTION_REFUSED,
            this,
            own -> own.progress().map(led -> led.refusals().count()).orElse(0L))
        .description("Steps that the audit has refused since this node became the active master")
        .register(registry);
    gauge(
        Meters.COMPACTION_BOUNDARY,
        "First sequence after the kept files",
        () -> status().map(CompactionApi.Status::boundary));
    gauge(
        Meters.COMPACTION_MISSING,
        "Kept files that this node has to fetch or repair",
        () -> status().map(now -> (long) now.missing().size()));
    gauge(
        Meters.COMPACTION_BACKFILL,
        "Size of the kept files that this master still fetches from the secondaries",
        () -> status().map(CompactionApi.Status::backfill).map(CompactionApi.Backfill::bytes));
    gauge(
        Meters.ERASURE_REQUESTED,
        "Sequence of the newest erasure",
        () -> progress().map(led -> led.erasure().sequence()));
    gauge(
        Meters.ERASURE_COMPLETED,
        "Sequence of the last complete erasure",
        () -> progress().map(led -> led.erasure().erasedBefore()));
    gauge(
        Meters.ERASURE_PENDING_AGE,
        "Seconds for which an erasure has been running without one ending; 0 if none runs",
        () -> progress().map(led -> secondsSince(led.erasure().pendingSinceMillis())));
    gauge(
        Meters.ERASURE_COMPLETED_AGE,
        "Seconds since the last erasure ended, or else since this master began to lead",
        () -> progress().map(led -> secondsSince(led.erasure().erasedAtMillis())));
    held =
        MultiGauge.builder(Meters.COMPACTION_HELD)
            .description("1 while the label's cause holds compaction")
            .register(registry);
  }

  @EventListener
  void onStartup(ServerStartupEvent event) {
    // on another thread, because the node's thread must not wait for the registry's locks
    node.onClusterChange(
        () -> {
          if (!heldBy().equals(shown)) {
            Thread.ofVirtual().name("meters").start(this::showHold);
          }
        });
    showHold();
  }

  private synchronized void showHold() {
    shown = heldBy();
    held.register(
        shown.stream()
            .<MultiGauge.Row<?>>map(why -> MultiGauge.Row.of(Tags.of(Meters.HELD_BY, why), 1))
            .toList());
  }

  private static long secondsSince(long millis) {
    return millis == 0 ? 0 : Math.max(0, System.currentTimeMillis() - millis) / 1000;
  }

  private Optional<String> heldBy() {
    return progress()
        .map(CompactionApi.Progress::heldBy)
        .map(why -> CHANGING.matcher(why).replaceAll("*"));
  }

  private Optional<CompactionApi.Progress> progress() {
    return status().map(CompactionApi.Status::progress);
  }

  private Optional<CompactionApi.Status> status() {
    return Optional.ofNullable(node.compaction());
  }

  private void gauge(String name, String description, Supplier<Optional<Long>> value) {
    Gauge.builder(name, () -> value.get().orElse(0L)).description(description).register(registry);
  }
}
