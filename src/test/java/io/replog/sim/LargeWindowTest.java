package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** A master takes over a log whose deduplication window has many bytes. */
class LargeWindowTest {
  private static final Duration SOON = Duration.ofSeconds(20);
  private static final int APPENDS = 20;

  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster =
      SimCluster.of(
          new SimCluster.Shape(1, 0, true, 1000, NetworkConditions.FINE, 1_000_000, null),
          clock,
          7,
          PlantedPortBug.NONE);
  private final SimNode master = cluster.node("master-0");

  /** In a single turn the master would send no heartbeats, and another master would depose it. */
  @Test
  void theMasterLoadsTheWindowInManyTurnsBeforeItTakesAppends() {
    cluster.start();
    assertThat(clock.until(SOON, () -> master.activeEpoch() == 1)).isTrue();
    for (int i = 0; i < APPENDS; i++) {
      assertThat(append("key-" + i).replayed()).isFalse();
    }

    master.kill();
    master.start();
    AtomicInteger events = new AtomicInteger();
    assertThat(
            clock.until(
                SOON,
                () -> {
                  events.addAndGet(master.up() && master.state().logEpoch() == 2 ? 1 : 0);
                  return master.activeEpoch() == 2;
                }))
        .isTrue();

    assertThat(events).hasValueGreaterThanOrEqualTo(APPENDS);
    assertThat(append("key-0").replayed()).isTrue();
    assertThat(append("key-" + (APPENDS - 1)).replayed()).isTrue();
  }

  private Appended append(String key) {
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    var request =
        new AppendRequest(
            List.of(new byte[600_000]), new WriteConcern.Majority(), true, null, null, key);
    var _ = master.node().append(request, outcome::set);
    assertThat(clock.until(SOON, () -> outcome.get() != null)).isTrue();
    return (Appended) outcome.get();
  }
}
