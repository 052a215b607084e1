package io.replog.sim.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendRequest;
import io.replog.core.Entry;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.sim.harness.LogReading;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Masters get the batches of an import, in which each message may have a key of its own. */
@Tag("slow")
@Tag("simulated")
class ImportedKeysTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final int ENTRIES = 600;

  private final SimClock clock = new SimClock(Trace.off());
  private SimCluster cluster;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void everyMessageKeepsItsKeyAndSequenceOverTakeoversAndLostResponses(long seed) {
    start(seed);
    SplittableRandom random = new SplittableRandom(seed);
    List<@Nullable String> keys =
        IntStream.range(0, ENTRIES).mapToObj(i -> random.nextInt(3) == 0 ? null : "k" + i).toList();
    int crashes = 0;
    for (int done = 0, round = 0; done < ENTRIES; round++) {
      var batch = batch(done + 1, keys.subList(done, Math.min(ENTRIES, done + 50)));
      if (round % 3 == 1 && crashes < 4) {
        crashDuring(batch, random);
        crashes++;
      } else if (outcome(batch) instanceof Refused(Refusal why)) {
        assertThat(why).isInstanceOf(Refusal.SequenceMismatch.class);
        done = (int) ((Refusal.SequenceMismatch) why).next() - 1;
      } else {
        done += batch.payloads().size();
      }
    }

    assertThat(clock.until(SOON, () -> cluster.nodes().stream().allMatch(this::hasAll))).isTrue();
    for (SimNode node : cluster.nodes()) {
      List<Entry> log = LogReading.of(node, 1, ENTRIES);
      assertThat(log).map(Entry::key).isEqualTo(keys);
      assertThat(log).allMatch(entry -> entry.message().equals("m" + entry.sequence()));
    }
    for (int sequence = 1; sequence <= ENTRIES; sequence++) {
      String key = keys.get(sequence - 1);
      if (key != null) {
        assertThat(retry(sequence, key).firstSequence()).isEqualTo(sequence);
      }
    }
    assertThat(active().node().watermarks().lastSequence()).isEqualTo(ENTRIES);
  }

  @Test
  void theMasterNamesEveryReusedKeyAndStoresNothingOfTheBatch() {
    start(7);
    assertThat(outcome(batch(1, Arrays.asList("a", null, "b")))).isInstanceOf(Appended.class);

    assertThat(outcome(batch(4, Arrays.asList(null, null, "b", "c", "c", "d", "a"))))
        .isEqualTo(new Refused(new Refusal.KeysReused(List.of(2, 4, 6))));
    assertThat(outcome(batch(1, Arrays.asList("a", null, "b"))))
        .isEqualTo(new Refused(new Refusal.SequenceMismatch(1, 4)));
    assertThat(outcome(batch(4, List.of("c", "d")))).isInstanceOf(Appended.class);
  }

  @Test
  void aBatchThatAFullDiskRefusesLeavesNoKey() {
    start(7);
    SimNode master = active();
    var batch = batch(1, IntStream.range(0, 500).mapToObj(i -> "k" + i).toList());
    master.disk().setCapacity(1);
    assertThat(outcome(batch))
        .matches(outcome -> outcome instanceof Refused(Refusal.DiskFull _), "a full disk");
    master.disk().setCapacity(Long.MAX_VALUE);
    clock.run(Duration.ofSeconds(10));

    assertThat(outcome(batch)).isInstanceOf(Appended.class);
  }

  private void start(long seed) {
    var shape = new SimCluster.Shape(2, 2, true, 1000, NetworkConditions.FINE, 1_000_000, null);
    cluster = SimCluster.of(shape, clock, seed, PlantedPortBug.NONE);
    cluster.start();
    clock.run(Duration.ofSeconds(5));
  }

  /** Nobody gets the response. */
  private void crashDuring(AppendRequest batch, SplittableRandom random) {
    SimNode master = active();
    var _ = master.node().append(batch, _ -> {});
    clock.run(Duration.ofNanos(random.nextLong(3_000_000)));
    if (random.nextBoolean()) {
      master.kill();
    } else {
      master.powerFailure();
    }
    var _ = active();
    master.start();
    clock.run(Duration.ofSeconds(5));
  }

  private boolean hasAll(SimNode node) {
    return node.committed() == ENTRIES;
  }

  private SimNode active() {
    assertThat(clock.until(SOON, () -> findActive() != null)).isTrue();
    return requireNonNull(findActive());
  }

  private @Nullable SimNode findActive() {
    return cluster.masters().stream()
        .filter(node -> node.up() && node.node().cluster().readWrite())
        .findFirst()
        .orElse(null);
  }

  private static AppendRequest batch(long first, List<@Nullable String> keys) {
    List<byte[]> messages =
        IntStream.range(0, keys.size()).mapToObj(i -> message(first + i)).toList();
    return new AppendRequest(
        messages, new WriteConcern.Copies(1), false, null, first, null, null, keys);
  }

  private Appended retry(long sequence, String key) {
    var concern = new WriteConcern.Copies(1);
    return (Appended)
        outcome(new AppendRequest(List.of(message(sequence)), concern, false, null, null, key));
  }

  private static byte[] message(long sequence) {
    return ("m" + sequence).getBytes(UTF_8);
  }

  private AppendOutcome outcome(AppendRequest request) {
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    var _ = active().node().append(request, outcome::set);
    assertThat(clock.until(SOON, () -> outcome.get() != null)).isTrue();
    return outcome.get();
  }
}
