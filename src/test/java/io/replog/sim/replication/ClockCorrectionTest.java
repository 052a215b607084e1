package io.replog.sim.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.WriteConcern;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.Faults;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.master.ClockCorrection;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A master whose wall clock jumps begins a new epoch, with the product's own timeouts. */
@Tag("slow")
@Tag("simulated")
class ClockCorrectionTest {
  private static final long NIGHT = Duration.ofHours(8).toMillis();

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode master = scenario.node("master-0");

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void timestampsFollowAJumpAndNoClientNoticesTheElection(int direction) {
    scenario.start();
    scenario.pass(Duration.ofSeconds(1));
    write("s", creation(null), _ -> {});
    long epoch = master.activeEpoch();
    master.jumpClock(direction * NIGHT);
    scenario.commit(master, "late");
    scenario.pass(Duration.ofMillis(4500));
    assertThat(master.node().clockOffsetMillis()).isCloseTo(direction * NIGHT, within(10_000L));

    List<AtomicReference<AppendOutcome>> appends = new ArrayList<>();
    List<StreamOutcome> writes = new ArrayList<>();
    List<ReadPermit> reads = new ArrayList<>();
    var body = StreamBody.of("x".getBytes(UTF_8), false);
    for (int i = 0; i < 100; i++) {
      appends.add(scenario.appendLater(master, "m" + i, "k" + i));
      write("s", new StreamRequest.Append("text/plain", body, false, null, null), writes::add);
      master.node().readIndex(reads::add);
      scenario.becomes(
          Duration.ofMillis(15),
          () -> {
            // claims drop their leases with the role, and a standby forwards to the active master
            assertThat(master.node().role()).isEqualTo(NodeRole.MASTER);
            assertThat(master.node().isReady()).isTrue();
            assertThat(scenario.node("master-1").node().cluster().active()).isNotNull();
            return false;
          });
    }
    scenario.pass(Duration.ofSeconds(1));

    assertThat(master.activeEpoch()).isEqualTo(epoch + 1);
    assertThat(appends)
        .map(outcome -> (Appended) outcome.get())
        .allMatch(Appended::satisfied)
        .map(Appended::firstSequence)
        .isSorted();
    assertThat(writes).hasSize(100).allMatch(StreamOutcome.Appended.class::isInstance);
    assertThat(reads).hasSize(100).allMatch(ReadPermit.Granted.class::isInstance);
    assertThat(master.node().log().lastTimestamp()).isCloseTo(master.wallMillis(), within(2000L));
    assertThat(master.node().clockOffsetMillis()).isCloseTo(0, within(1000L));
  }

  @Test
  void theKeysOfATokenOutliveTheElection() {
    var shape = new SimCluster.Shape(1, 2, true, 2, NetworkConditions.FINE, 1_000_000, null);
    SimClock clock = new SimClock(Trace.off());
    SimCluster cluster = SimCluster.of(shape, clock, 7, PlantedPortBug.NONE);
    SimNode only = cluster.node("master-0");
    cluster.start();
    clock.run(Duration.ofSeconds(3));
    List<AppendOutcome> outcomes = new ArrayList<>();
    for (String key : List.of("a", "b", "c", "d", "a")) {
      if (outcomes.size() == 4) {
        only.jumpClock(NIGHT);
        clock.run(Duration.ofSeconds(8));
      }
      var payloads = List.of(key.getBytes(UTF_8));
      var request =
          new AppendRequest(payloads, new WriteConcern.Majority(), true, null, null, key, "app");
      var _ = only.node().append(request, outcomes::add);
      clock.run(Duration.ofSeconds(1));
    }
    assertThat(only.activeEpoch()).isEqualTo(2);
    assertThat(((Appended) outcomes.getLast()).replayed()).isTrue();
  }

  @Test
  void aClockThatKeepsJumpingCostsOneEpochAMinuteAndStopsNoTtl() {
    scenario.start();
    scenario.pass(Duration.ofSeconds(1));
    write("s", creation(100L), _ -> {});
    long epoch = master.activeEpoch();
    for (int jump = 0; jump < 30; jump++) {
      master.jumpClock(NIGHT);
      scenario.pass(Duration.ofSeconds(7));
      if (jump == 13) {
        assertThat(master.node().streams().row("s")).isNotNull();
        assertThat(master.node().streams().row(StreamRow.CLOCK)).isNotNull();
        assertThat(master.node().streams().stats().streams()).isEqualTo(1);
      }
    }
    assertThat(master.activeEpoch() - epoch).isBetween(3L, 4L);
    assertThat(master.node().streams().snapshot().rows()).isEmpty();
  }

  @Test
  void aMasterWaitsForATakeoverQuorum() {
    scenario.start();
    scenario.commit(master, "before");
    long epoch = master.activeEpoch();
    scenario.node("secondary-1").kill();
    master.jumpClock(NIGHT);
    scenario.pass(Duration.ofSeconds(15));
    assertThat(master.activeEpoch()).isEqualTo(epoch);
    assertThat(master.node().clockOffsetMillis()).isCloseTo(NIGHT, within(10_000L));

    scenario.node("secondary-1").start();
    scenario.await("a new epoch", () -> master.activeEpoch() == epoch + 1);
  }

  @Test
  void anAppendThatCannotFinishHoldsTheOthersOnlyBriefly() {
    scenario.start();
    long epoch = master.activeEpoch();
    master.jumpClock(NIGHT);
    scenario.pass(Duration.ofMillis(4900));
    scenario.node("secondary-1").pause();
    var stuck = scenario.appendLater(master, List.of("all"), null, new WriteConcern.All(), true);
    scenario.pass(Duration.ofMillis(700));
    var held = scenario.appendLater(master, "majority", null);
    assertThat(scenario.becomes(Duration.ofSeconds(2), () -> held.get() != null)).isTrue();
    assertThat(((Appended) held.get()).satisfied()).isTrue();
    assertThat(stuck.get()).isNull();
    assertThat(master.activeEpoch()).isEqualTo(epoch);
  }

  @Test
  void aDrainThatGivesUpIsLoggedAndEndsNoStreamMeanwhile() {
    scenario.start();
    scenario.node("secondary-1").switchFaults(Faults.delayed(Duration.ofMinutes(1)));
    scenario.pass(Duration.ofSeconds(1));
    master.jumpClock(NIGHT);
    long inDrain = master.wallMillis() + 5500;
    write(
        "s",
        new StreamRequest.Create("text/plain", StreamBody.EMPTY, false, null, inDrain, null),
        _ -> {});
    scenario.pass(Duration.ofMillis(4500));
    scenario.appendLater(master, List.of("all"), null, new WriteConcern.All(), true);
    Logger logger = (Logger) LoggerFactory.getLogger(ClockCorrection.class);
    var logged = new ListAppender<ILoggingEvent>();
    logged.start();
    logger.addAppender(logged);
    logger.setLevel(Level.WARN);
    try {
      scenario.pass(Duration.ofMillis(1700));
      assertThat(master.node().streams().row("s")).isNotNull();
      scenario.pass(Duration.ofSeconds(20));
    } finally {
      logger.setLevel(null);
      logger.detachAppender(logged);
    }

    assertThat(master.node().streams().row("s")).isNull();
    assertThat(logged.list)
        .map(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "cannot begin a new epoch for the wall clock node=master-0 why=an append still waits"
                + " retryInMs=5000; if an append waits, look for a slow secondary. Otherwise look"
                + " for a sick node or a low disk in 'replog status'");
  }

  private static StreamRequest.Create creation(Long ttlSeconds) {
    return new StreamRequest.Create("text/plain", StreamBody.EMPTY, false, ttlSeconds, null, null);
  }

  private void write(String name, StreamRequest.Action action, Consumer<StreamOutcome> onResult) {
    var request = new StreamRequest(name, action, null, null);
    var _ =
        master.node().streams().write(request, onResult, Runnable::run, () -> {}, Runnable::run);
  }
}
