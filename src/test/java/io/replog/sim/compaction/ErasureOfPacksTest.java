package io.replog.sim.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.Gap;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.history.MessageHistory;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.WholeLog;
import io.replog.node.NodeProbe;
import io.replog.node.api.CompactionApi.ErasureProgress;
import io.replog.sim.harness.ArchivingCluster;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Erases in an archive from before compaction, which begins with a live stream and a message. */
@Tag("slow")
@Tag("simulated")
class ErasureOfPacksTest {
  private static final String LIVE = "body-1.";
  private static final String MESSAGE = "body-2.";

  private final ArchivingCluster run = new ArchivingCluster(1);

  /** The objects that a test has taken out of the store. */
  private final Map<String, byte[]> hidden = new HashMap<>();

  @BeforeEach
  void fillTheArchive() {
    run.cluster.start();
    run.clock.run(Duration.ofSeconds(5));
    var create = new StreamRequest("s", StreamRequests.put(LIVE), null, null);
    run.active().node().streams().write(create, _ -> {}, Runnable::run, () -> {}, Runnable::run);
    run.active()
        .node()
        .append(
            new AppendRequest(
                List.of(MESSAGE.getBytes(UTF_8)),
                new WriteConcern.Majority(),
                true,
                null,
                null,
                null),
            _ -> {});
    run.load(35);
    assertThat(run.first()).isGreaterThan(100);
  }

  @Test
  void anErasureRemovesTrimmedMessagesBesideLiveAppendsAndLeavesNoOldCatalog() {
    switchOn();
    assertThat(erase().waitsFor()).isNull();
    assertThat(archivedWords()).contains(LIVE, MESSAGE);
    List<String> catalogs = run.keys("offer");

    run.trim(100);

    assertThat(erase().waitsFor()).isNull();
    assertThat(archivedWords()).containsOnly(LIVE);
    assertThat(run.keys("offer")).isNotEmpty().doesNotContainAnyElementsOf(catalogs);
  }

  @Test
  void anAcceptedGapHoldsTheErasureUntilItsMessagesAreGivenUp() {
    run.store.objects.remove(run.keys("pack").get(2));
    Gap gap = run.archived().gaps(1, run.first()).getFirst();
    run.archived().accept(gap);
    switchOn();

    String obstacle = erase().waitsFor();
    assertThat(obstacle).contains("has lost entries " + gap.first(), "trim --before ");

    run.trim(Long.parseLong(obstacle.replaceFirst(".*--before ([0-9]+).*", "$1")));
    assertThat(erase().waitsFor()).isNull();
    assertThat(archivedWords()).containsOnly(LIVE);
  }

  @Test
  void aStandbyServesNoPackOnceTheFloorHasRisen() {
    switchOn();
    MessageHistory history = run.standby().node().wholeLog().messages();
    assertThat(history.read(1)).isInstanceOf(Result.Found.class);
    run.active().node().erase(true, _ -> {});

    assertThat(run.clock.until(Duration.ofMinutes(2), () -> run.archived().first() > 1)).isTrue();

    assertThat(history.read(1)).isInstanceOf(Result.Hole.class);

    run.clock.run(Duration.ofSeconds(10));
    assertThat(progress().erasedBefore()).isPositive();
  }

  @Test
  void aNodeWithTheUrlOfAnEndedArchiveServesNoErasedPack() {
    var delete = new StreamRequest("s", StreamRequests.DELETE, null, null);
    run.active().node().streams().write(delete, _ -> {}, Runnable::run, () -> {}, Runnable::run);
    run.load(5);
    SimNode master = run.active();
    SimNode standby = run.standby();
    SimNode secondary = run.cluster.secondaries().getFirst();
    run.urls.put(secondary, "memory:/orders");
    run.urls.put(master, ArchivingCluster.NONE);
    master.setCompacts(true);
    List.of(standby, master, secondary).forEach(SimNode::kill);
    List.of(master, secondary).forEach(SimNode::start);
    assertThat(run.active()).isSameAs(master);
    standby.start();
    run.clock.run(Duration.ofSeconds(15));
    assertThat(standby.node().wholeLog().messages().read(2)).isInstanceOf(Result.Found.class);

    assertThat(erase().waitsFor()).isNull();

    assertThat(secondary.node().wholeLog().messages().read(2)).isInstanceOf(Result.GivenUp.class);
    run.clock.run(Duration.ofSeconds(2));
    run.cluster.nodes().forEach(SimNode::kill);
    for (SimNode node : List.of(standby, secondary)) {
      node.start();
      run.clock.run(Duration.ofSeconds(1));
      assertThat(node.node().wholeLog().messages().read(2)).isInstanceOf(Result.GivenUp.class);
    }
  }

  /** The standby is cut off before compaction begins, before the seal, or right after it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aStandbyThatMissesAnErasureCallsNoKeptEntryGivenUp(int stepsSeen) {
    SimNode standby;
    if (stepsSeen == 0) {
      standby = run.standby();
      run.cluster.partition(List.of(standby));
      SimNode master = run.active();
      master.setCompacts(true);
      master.kill();
      master.start();
      run.clock.run(Duration.ofSeconds(10));
    } else {
      switchOn();
      standby = run.standby();
    }
    if (stepsSeen == 2) {
      run.isSilent = true; // no step ends
      long before = run.active().committed();
      run.active().node().erase(true, _ -> {});
      assertThat(run.clock.until(Duration.ofSeconds(20), () -> standby.committed() > before + 1))
          .isTrue();
    }
    run.cluster.partition(List.of(standby));
    run.isSilent = false;
    if (stepsSeen < 2) {
      run.active().node().erase(true, _ -> {});
    }
    assertThat(run.clock.until(Duration.ofMinutes(12), () -> progress().erasedBefore() > 0))
        .isTrue();

    long firstAppend = standby.node().streams().row("s").tail().first();
    WholeLog log = standby.node().wholeLog();
    MessageHistory history = log.messages();
    for (ThrowingCallable read :
        List.<ThrowingCallable>of(
            () -> history.read(5),
            () -> history.readMessages(5, null, true, Long.MAX_VALUE),
            () -> history.hashAt(5, 6),
            () -> history.withoutHole(5, 50),
            () -> history.startOfLast(5, true),
            () -> history.startSince(0),
            history::firstSequence,
            history::start,
            () -> log.lookup(Reach.LONG_ARCHIVE).payloadAt(firstAppend))) {
      assertThatThrownBy(read)
          .isInstanceOf(ArchiveException.class)
          .hasMessageContaining("caught up");
    }

    run.cluster.network().mend();
    run.clock.run(Duration.ofSeconds(20));
    assertThat(history.read(5)).isInstanceOf(Result.Found.class);
    assertThat(log.lookup(Reach.LONG_ARCHIVE).payloadAt(firstAppend)).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTrimUpToTheSealOfAWaitingErasureLeavesTheHistoryReadable(boolean passesSeal) {
    var delete = new StreamRequest("s", StreamRequests.DELETE, null, null);
    run.active().node().streams().write(delete, _ -> {}, Runnable::run, () -> {}, Runnable::run);
    run.load(1);
    long seal = waitingErasure();
    run.trim(passesSeal ? run.active().committed() : seal);
    long floor = run.archived().first();
    assertThat(floor).isGreaterThanOrEqualTo(passesSeal ? seal + 1 : seal);

    assertReadableFrom(run.active(), floor);
    assertThat(NodeProbe.savedCatalogEntry(run.active().node()).erasure().needsSteps()).isTrue();
    SimNode standby = run.standby();
    run.clock.run(Duration.ofMillis(500));
    run.cluster.partition(List.of(standby));
    run.clock.run(Archive.FLOOR_MAX_AGE);
    assertThat(NodeProbe.savedCatalogEntry(standby.node()).erasure().needsSteps()).isTrue();
    assertReadableFrom(standby, floor);
  }

  /** The standby's catalog has given up the messages, but only the packs have the live append. */
  @Test
  void aStandbyThatHasSeenATrimButMissesTheErasureCallsNoKeptEntryGivenUp() {
    long seal = waitingErasure();
    run.trim(run.active().committed());
    run.clock.run(Duration.ofSeconds(1));
    SimNode standby = run.standby();
    assertThat(standby.node().kept().published().messagesFrom().sequence()).isGreaterThan(seal);
    run.cluster.partition(List.of(standby));
    run.store.objects.putAll(hidden);
    assertThat(run.clock.until(Duration.ofMinutes(12), () -> progress().erasedBefore() > 0))
        .isTrue();

    long firstAppend = standby.node().streams().row("s").tail().first();
    WholeLog log = standby.node().wholeLog();
    assertThatThrownBy(() -> log.lookup(Reach.LONG_ARCHIVE).payloadAt(firstAppend))
        .hasMessageContaining("caught up");
    assertThatThrownBy(log.messages()::start).hasMessageContaining("caught up");
  }

  private static void assertReadableFrom(SimNode node, long floor) {
    MessageHistory history = node.node().wholeLog().messages();
    assertThat(history.read(1)).isInstanceOf(Result.GivenUp.class);
    long first = Math.min(floor, node.node().log().firstSequence());
    assertThat(history.start().sequence()).isEqualTo(first);
    assertThat(history.firstSequence()).isEqualTo(first);
    assertThat(history.startOfLast(1, true)).isEqualTo(first);
  }

  /** Requests an erasure that waits for a missing pack, and returns its seal. */
  private long waitingErasure() {
    String pack = run.keys("pack").get(2);
    hidden.put(pack, run.store.objects.remove(pack));
    switchOn();
    assertThat(erase().waitsFor()).isNotNull();
    run.load(5);
    return NodeProbe.savedCatalogEntry(run.active().node()).erasure().compacting();
  }

  private void switchOn() {
    run.cluster.masters().forEach(node -> node.setCompacts(true));
    run.restartWith("memory:/orders");
    run.clock.run(Duration.ofSeconds(5));
  }

  private ErasureProgress erase() {
    long before = run.active().committed();
    run.active().node().erase(true, _ -> {});
    run.clock.until(Duration.ofMinutes(2), () -> progress().erasedBefore() > before);
    return progress();
  }

  private ErasureProgress progress() {
    return run.active().node().compaction().progress().erasure();
  }

  private List<String> archivedWords() {
    return run.store.objects.values().stream()
        .flatMap(bytes -> ForgettingModel.wordsIn(bytes).stream())
        .toList();
  }
}
