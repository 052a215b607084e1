package io.replog.sim.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import io.replog.Records;
import io.replog.archive.Archive;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.MemoryStore;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.Reach;
import io.replog.history.WholeLog;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.node.api.CompactionApi.ErasureProgress;
import io.replog.sim.SimulatorMain;
import io.replog.sim.compaction.ForgettingChecks;
import io.replog.sim.harness.ArchivingCluster;
import io.replog.sim.harness.SimNode;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.LogRead;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator drills, undoes a trim, and ends or loses the archive of a compacted cluster. */
@Tag("slow")
class CompactedArchiveMishapTest {
  private static final String URL = "memory:/orders";

  private final ArchivingCluster run = new ArchivingCluster(1);

  @BeforeAll
  static void quiet() {
    SimulatorMain.quiet(Level.OFF);
  }

  @ParameterizedTest
  @ValueSource(strings = {"trim", "none"})
  void anErasureDeletesNoMessageThatAnUndoneMistakeHasBroughtBack(String mistake) {
    start(Caps.NONE);
    write(run, StreamRequests.DELETE);
    if (mistake.equals("trim")) {
      run.trim(100);
      run.keys("floor").forEach(run.store.objects::remove);
    } else {
      run.restartWith(ArchivingCluster.NONE);
      pass(25);
    }
    run.restartWith(URL);
    pass(10);
    long keptFrom = catalog().messagesFrom().sequence();
    assertThat(keptFrom).isGreaterThan(10);

    String remedy = "replog trim --before " + keptFrom;
    assertThat(erase().waitsFor()).contains("messages from 1 to", remedy);
    assertThat(run.archived().verify(1, keptFrom - 1, _ -> {}).sequence()).isEqualTo(keptFrom);
    run.trim(5);
    assertThat(erase().waitsFor()).contains("messages from 5 to", remedy);

    run.trim(keptFrom);
    pass(20);
    assertThat(compaction(run).erasure().waitsFor()).isNull();
  }

  @Test
  void aDrillReadsPacksAndKeptFilesAndChangesNoObjectEvenIfItErases() throws Exception {
    run.cluster.start();
    pass(5);
    run.load(30); // these entries stay in packs only
    start(Caps.NONE);
    assertThat(catalog().start()).isGreaterThan(1);
    MemoryStore before = run.store.copy();
    ArchivingCluster drill = new ArchivingCluster(1);
    drill.port = run.store;
    drill.isReadOnly = true;
    drill.cluster.nodes().forEach(SimNode::joins);
    drill.cluster.masters().forEach(node -> node.setCompacts(true));
    new ForgettingChecks(null, run.store, run.random)
        .restore(drill.cluster.masters().getFirst().disk());

    drill.cluster.start();
    drill.load(25);
    drill.takeOver();
    assertThat(read(drill)).containsExactly("a", "b");
    assertThat(drill.active().node().archive().read(1, null, Long.MAX_VALUE))
        .isInstanceOf(LogRead.Frames.class);
    write(drill, StreamRequests.DELETE);
    List<EraseResult> results = new ArrayList<>();
    drill.active().node().erase(true, results::add);
    drill.active().node().trim(drill.active().committed(), _ -> {});
    drill.load(25);
    drill.cluster.nodes().forEach(SimNode::stop);
    drill.clock.run(Duration.ofSeconds(5));

    assertThat(results).containsExactly(new EraseResult.ReadOnlyArchive());
    assertThat(run.store.objects).containsExactlyEntriesOf(before.objects);
    assertThat(erase().waitsFor()).isNull();
    assertThat(read(run)).containsExactly("a", "b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cut at the end", "cap on appends", "cap on bytes"})
  void anArchiveWithOnlyDeadAppendsEndsAndStaysEnded(String floor) throws Exception {
    start(new Caps(floor.endsWith("appends") ? 1 : 0, floor.endsWith("bytes") ? 1 : 0, 0));
    if (floor.startsWith("cut")) {
      write(run, new StreamRequest.Cut(row(run).end()));
    } else {
      write(run, StreamRequests.append("c"));
    }
    run.restartWith(ArchivingCluster.NONE);
    pass(3);
    assertThat(run.status()).isNull();

    write(run, StreamRequests.append("d"));
    for (int round = 0; round < 2; round++) {
      long boundary = catalog().boundary().sequence();
      run.load(25);
      assertThat(run.cluster.nodes()).noneMatch(node -> node.node().archiveNote().hasArchive());
      assertThat(catalog().boundary().sequence()).isGreaterThan(boundary);
      assertThat(catalog().files()).isEqualTo(catalog().localFiles());
      assertThat(read(run)).containsExactly("d");
      run.takeOver();
    }
    assertThat(erase().waitsFor()).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"cut", "cap on appends", "cap on bytes"})
  void anArchiveWithOneLiveAppendAboveAFloorDoesNotEnd(String floor) throws Exception {
    start(new Caps(floor.endsWith("appends") ? 2 : 0, floor.endsWith("bytes") ? 2 : 0, 0));
    if (floor.equals("cut")) {
      write(run, new StreamRequest.Cut(page(run).ends().getFirst()));
    }
    write(run, StreamRequests.append("c"));
    run.restartWith(ArchivingCluster.NONE);
    pass(25);
    assertThat(run.status().lastError()).contains("cannot end", "the stream s;");

    run.restartWith(URL);
    pass(5);
    assertThat(read(run)).containsExactly("b", "c");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneConsentEndsTheOutageAfterALostArchive(boolean changesMaster) {
    start(Caps.NONE);
    Offset afterLoss = row(run).end();
    write(run, StreamRequests.append("c"));
    long localFrom = catalog().localFrom();
    run.store.objects.clear();
    pass(25);
    assertThat(run.status().lastError()).contains("archive begin");

    Archive.allowNewArchive(run.store, run.active().state().clusterId());
    if (changesMaster) {
      // once a secondary knows of the new archive, the next master takes it too
      var note = run.cluster.secondaries().getFirst().node().archiveNote();
      assertThat(run.clock.until(Duration.ofSeconds(10), () -> note.state().originFirst() > 1))
          .isTrue();
      run.takeOver();
    }
    pass(25);

    assertThat(run.status().lastError()).isNull();
    assertThat(catalog().messagesFrom().sequence()).isEqualTo(localFrom);
    assertThat(run.active().node().compaction().lost()).isEmpty();
    assertThatThrownBy(() -> read(run))
        .isInstanceOfSatisfying(
            UnreadableStreamException.class,
            gone -> assertThat(gone.resumeOffset()).isEqualTo(afterLoss));
    assertThat(run.store.objects.keySet()).allMatch(key -> key.matches(".*/[0-9]{20}/.*"));
    assertThat(erase().waitsFor()).isNull();
  }

  @Test
  void oneConsentGivesUpTheFilesThatAreLostNowButNoLaterOne() {
    start(Caps.NONE);
    List<Catalog.File> files = catalog().files();
    files.subList(1, 3).forEach(this::lose);
    pass(25);
    assertThat(run.status().lastError()).contains("2 such files", "accept-gaps");
    var era = new ArchivedCluster(run.store, null).era(null);
    assertThat(era.lostFiles()).hasSize(2);

    era.acceptLostFiles();
    pass(10);
    assertThat(run.status().lastError()).isNull();
    assertThat(new ArchivedCluster(run.store, null).era(null).lostFiles()).isEmpty();
    assertThat(catalog().files()).containsAll(files.subList(0, 3));

    lose(files.getFirst());
    pass(40);
    assertThat(run.status().lastError()).contains("give-up-file " + files.getFirst().name());
    assertThat(run.active().node().compaction().lost()).hasSize(2);
  }

  /** Leaves the appends "a" and "b" of the stream "s" to the archive's kept files. */
  private void start(Caps caps) {
    run.cluster.masters().forEach(node -> node.setCompacts(true));
    run.cluster.start();
    run.restartWith(URL);
    pass(5);
    write(run, Records.with(StreamRequests.put("a"), "caps", caps));
    write(run, StreamRequests.append("b"));
    long last = run.active().committed();
    run.load(30);
    pass(35);
    assertThat(catalog().localFrom()).isGreaterThan(last);
    assertThat(catalog().files().size() - catalog().localFiles().size()).isGreaterThan(2);
  }

  private void lose(Catalog.File file) {
    run.store.objects.keySet().removeIf(key -> key.endsWith(file.name().toString()));
  }

  private void pass(int seconds) {
    run.clock.run(Duration.ofSeconds(seconds));
  }

  private ServedCatalog catalog() {
    return run.active().node().kept().published();
  }

  private ErasureProgress erase() {
    long before = run.active().committed();
    run.active().node().erase(true, _ -> {});
    run.clock.until(Duration.ofMinutes(1), () -> compaction(run).erasure().erasedBefore() > before);
    assertThat(compaction(run).erasure().sequence()).isGreaterThan(before);
    return compaction(run).erasure();
  }

  private static CompactionApi.Progress compaction(ArchivingCluster on) {
    return on.active().node().compaction().progress();
  }

  private static StreamRow row(ArchivingCluster on) {
    return on.active().node().streams().row("s");
  }

  private static List<String> read(ArchivingCluster on) throws UnreadableStreamException {
    return page(on).appends().stream()
        .map(body -> new String(body, StandardCharsets.UTF_8))
        .toList();
  }

  private static Links.Page page(ArchivingCluster on) throws UnreadableStreamException {
    var node = on.active().node();
    WholeLog withoutPacks = WholeLog.of(node.log(), node.kept(), null);
    return Links.lastPage(
        row(on),
        Long.MAX_VALUE,
        Links.PAGE_APPENDS,
        Links.PAGE_BYTES,
        withoutPacks.lookup(Reach.LONG_ARCHIVE));
  }

  private static void write(ArchivingCluster on, StreamRequest.Action action) {
    List<StreamOutcome> outcomes = new ArrayList<>();
    var request = new StreamRequest("s", action, null, null);
    on.active()
        .node()
        .streams()
        .write(request, outcomes::add, Runnable::run, () -> {}, Runnable::run);
    on.clock.run(Duration.ofSeconds(1));
    assertThat(outcomes).singleElement().asString().doesNotContain("Refus", "Failed", "Conflict");
  }
}
