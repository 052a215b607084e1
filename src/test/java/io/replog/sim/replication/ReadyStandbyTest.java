package io.replog.sim.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.Records;
import io.replog.config.CompactionMode;
import io.replog.config.DeduplicationMode;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.node.deduplication.WindowProbe;
import io.replog.node.local.NodeConfig;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.log.SealedSegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A standby takes over from its summaries: no node reads an old segment, and no key is lost. */
@Tag("slow")
@Tag("simulated")
class ReadyStandbyTest {
  private static final int APPENDS = 120;
  private static final SimCluster.Shape SHAPE =
      new SimCluster.Shape(2, 2, true, 1000, NetworkConditions.FINE, 1_000_000, null);

  private final SimClock clock = new SimClock(Trace.off());
  private final List<Long> sequences = new ArrayList<>();
  private DeduplicationMode mode = DeduplicationMode.KEY;
  private boolean compacts;
  private SimCluster cluster;
  private SimNode first;
  private SimNode second;

  @ParameterizedTest
  @EnumSource
  void aStandbyThatHasKeptUpReadsNoOldSegment(DeduplicationMode mode) {
    this.mode = mode;
    startAndFill(SHAPE);

    assertThat(oldReadsOfTakeover(first, second)).isEmpty();
    assertRecognizesAll(second);
    assertThat(append(second, "another key", messages(7)).replayed())
        .isEqualTo(mode == DeduplicationMode.CONTENT);
  }

  @Test
  void aRestartedStandbyFillsItsSummariesInPartsWhileItCopies() {
    startAndFill(SHAPE);
    appendLarge(5);
    second.kill();
    second.start();
    await(() -> summarized(second) > 0);
    fill(first, 1);
    assertThat(summarized(second)).isLessThan(second.node().log().lastSequence());
    fill(first, APPENDS);

    assertThat(oldReadsOfTakeover(first, second)).isEmpty();
    assertRecognizesAll(second);
  }

  @Test
  void aFormerMasterReadsNoOldSegmentAndForgetsWhatItHasRolledBack() {
    startAndFill(SHAPE);
    cluster.partition(List.of(first));
    var _ = first.node().append(request("lost", "rolled back"), _ -> {});
    await(() -> second.activeEpoch() > 0);
    fill(second, APPENDS);
    cluster.network().mend();
    await(() -> first.committed() == second.committed());
    assertThat(first.node().stats().rolledBack()).isEqualTo(1);

    assertThat(oldReadsOfTakeover(second, first)).isEmpty();
    assertRecognizesAll(first);
    assertThat(append(first, "lost", "rolled back").replayed()).isFalse();
  }

  @Test
  void aMasterThatTakesOverRightAfterItsStartReadsWhatItLacks() {
    startAndFill(SHAPE);
    appendLarge(8);
    second.kill();
    first.kill();
    first.start();
    await(() -> new WindowProbe(first.node()).adoptedEpoch() > 0);
    List<String> reads = watchOldSegments();
    await(() -> first.activeEpoch() > 0);

    assertThat(reads).isNotEmpty();
    assertRecognizesAll(first);
  }

  @Test
  void compactionAndRetentionLetTheFirstAppendsPass() {
    compacts = true;
    startAndFill(SHAPE.withAges(Duration.ofHours(1), Duration.ofHours(1)));
    appendLarge(30);
    fill(first, APPENDS);

    List<String> reads = oldReadsOfTakeover(first, second);
    assertThat(reads).isEmpty();
    await(() -> !reads.isEmpty());
  }

  @Test
  void onlyAStandbyHasSummariesAndOnlyOfTheWindow() {
    startAndFill(Records.with(SHAPE, "deduplicationEntries", 50L));
    clock.run(Duration.ofSeconds(1));
    assertThat(summarized(first)).isZero();
    assertThat(summarized(second)).isBetween(50L, 100L);

    assertThat(oldReadsOfTakeover(first, second)).isEmpty();
    assertThat(summarized(second)).isZero();
  }

  private void startAndFill(SimCluster.Shape shape) {
    SimulatorMain.quiet(Level.OFF);
    PlantedPortBug settings =
        new PlantedPortBug() {
          @Override
          public NodeConfig configured(NodeConfig config, long incarnation) {
            var appends = Records.with(config.appends(), "deduplication", mode);
            return Records.with(
                config,
                "appends",
                appends,
                "compaction",
                compacts ? CompactionMode.AT_ONCE : CompactionMode.OFF);
          }
        };
    cluster = SimCluster.of(shape, clock, 7, settings);
    first = cluster.node("master-0");
    second = cluster.node("master-1");
    cluster.start();
    clock.run(Duration.ofSeconds(3));
    fill(first, APPENDS);
  }

  private void fill(SimNode master, int appends) {
    for (int i = 0; i < appends; i++) {
      int next = sequences.size();
      sequences.add(append(master, key(next), messages(next)).firstSequence());
      if (next % 5 == 0) {
        append(master, null, "without a key " + next);
      }
    }
  }

  private void appendLarge(int appends) {
    for (int i = 0; i < appends; i++) {
      append(first, null, "x".repeat(600_000));
    }
    await(() -> second.committed() == first.committed());
  }

  /** Has short keys, the longest that a summary keeps itself, and longer ones. */
  private static String key(int number) {
    return "%03d".formatted(number) + "€".repeat(number % 3 * 61);
  }

  private static String[] messages(int number) {
    return number % 2 == 0 ? new String[] {"m" + number} : new String[] {"a", "b" + number};
  }

  /** The first append comes two heartbeats late, so that it cannot outrun the master's upkeep. */
  private List<String> oldReadsOfTakeover(SimNode master, SimNode standby) {
    clock.run(Duration.ofSeconds(2));
    WindowProbe probe = new WindowProbe(standby.node());
    assertThat(probe.windowFromSummaries()).isEqualTo(probe.windowFromLog());
    master.kill();
    List<String> reads = watchOldSegments();
    await(() -> standby.activeEpoch() > 0);
    clock.run(standby.config().detection().heartbeat().multipliedBy(2));
    assertThat(append(standby, "new", "the first append").satisfied()).isTrue();
    return reads;
  }

  /**
   * Returns a live list of the old files that any node opens. A node keeps two sealed segments
   * open. Once these are the newest two, it cannot read another one unseen.
   */
  private List<String> watchOldSegments() {
    List<String> reads = new ArrayList<>();
    for (SimNode node : cluster.nodes().stream().filter(SimNode::up).toList()) {
      List<SealedSegment> sealed = node.node().log().view().sealed().reversed();
      assertThat(sealed).hasSizeGreaterThan(8);
      sealed.subList(0, 2).forEach(segment -> node.node().log().frameAt(segment.first()));
      assertThat(node.node().log().openSealedFiles()).isEqualTo(2);
      node.disk()
          .onOpen(
              path -> {
                if (path.matches("log/\\d+\\..*")
                    && Long.parseLong(path.replaceAll("\\D", "")) < sealed.get(1).first()) {
                  reads.add(node.id() + " " + path);
                }
              });
    }
    return reads;
  }

  private void assertRecognizesAll(SimNode master) {
    for (int i = 0; i < sequences.size(); i++) {
      assertThat(append(master, key(i), messages(i)).firstSequence()).isEqualTo(sequences.get(i));
      assertThat(outcome(master, request(key(i), "a")))
          .isEqualTo(new AppendOutcome.Refused(new Refusal.KeyReused(key(i), sequences.get(i))));
    }
  }

  private static long summarized(SimNode master) {
    return new WindowProbe(master.node()).summarizedEntries();
  }

  private Appended append(SimNode master, String key, String... messages) {
    return (Appended) outcome(master, request(key, messages));
  }

  private static AppendRequest request(String key, String... messages) {
    List<byte[]> payloads = Stream.of(messages).map(text -> text.getBytes(UTF_8)).toList();
    return new AppendRequest(payloads, new WriteConcern.Majority(), true, null, null, key);
  }

  private AppendOutcome outcome(SimNode master, AppendRequest request) {
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    var _ = master.node().append(request, outcome::set);
    await(() -> outcome.get() != null);
    return outcome.get();
  }

  private void await(BooleanSupplier condition) {
    assertThat(clock.until(Duration.ofSeconds(30), condition)).isTrue();
  }
}
