package io.replog.node;

import static io.replog.core.stream.StreamRequests.DELETE;
import static io.replog.core.stream.StreamRequests.TEXT;
import static io.replog.core.stream.StreamRequests.append;
import static io.replog.core.stream.StreamRequests.body;
import static io.replog.core.stream.StreamRequests.expiring;
import static io.replog.core.stream.StreamRequests.fork;
import static io.replog.core.stream.StreamRequests.produce;
import static io.replog.core.stream.StreamRequests.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Entry;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.Created;
import io.replog.core.stream.StreamOutcome.Failed;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.Faults;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.api.StreamApi;
import io.replog.storage.StreamTableFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The streams of one master, at the moments that a random run of the simulator seldom hits. */
class StreamNodeTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final LoneMaster master = new LoneMaster();

  @BeforeEach
  void start() {
    master.start(true, null);
  }

  @Test
  void neitherADuplicateNorAReadShowsAnUncommittedAppend() {
    write("s", put(""));
    master.holdSyncs(true);
    var first = send("s", produce("p", 0, 0, "a"));
    var retry = send("s", produce("p", 0, 0, "a"));
    master.pass(SECOND);

    assertThat(List.of(first, retry)).allSatisfy(outcome -> assertThat(outcome).hasNullValue());
    assertThat(read("s")).isEmpty();

    master.holdSyncs(false);
    master.settle();
    assertThat(((Appended) retry.get()).isDuplicate()).isTrue();
    assertThat(read("s")).isEqualTo("a");
  }

  @Test
  void aTimeoutIsUnknownForAWriteAndARefusalForItsDuplicate() {
    write("s", put(""));
    master.holdSyncs(true);
    var first = send("s", produce("p", 0, 0, "a"));
    var retry = send("s", produce("p", 0, 0, "a"));
    master.pass(Duration.ofSeconds(11));

    assertThat(((Failed) first.get()).cause()).isInstanceOf(AppendOutcome.Unknown.class);
    assertThat(refusal(retry.get())).isInstanceOf(Refusal.NotActive.class);
  }

  @Test
  void aFrameThatTheDiskRefusesLeavesTheRowOfTheUnappliedOneBeforeIt() {
    write("s", put(""));
    master.holdSyncs(true);
    send("s", produce("p", 0, 0, "a"));
    master.settle();

    var refused = send("s", produce("p", 0, 1, "x"));
    master.node.setFaults(Records.with(Faults.NONE, "diskFull", true));
    var retry = send("s", produce("p", 0, 1, "x"));
    master.settle();
    assertThat(refusal(refused.get())).isInstanceOf(Refusal.DiskFull.class);
    assertThat(refusal(retry.get())).isInstanceOf(Refusal.DiskFull.class);

    master.node.setFaults(Faults.NONE);
    master.holdSyncs(false);
    write("s", produce("p", 0, 1, "b"));
    assertThat(read("s")).isEqualTo("ab");
  }

  @Test
  void aForkWaitsForTheCommitOfItsSource() {
    master.holdSyncs(true);
    send("s", put("abc"));
    var forked = send("f", fork("s", Offset.BEGINNING, 2));
    master.settle();
    master.holdSyncs(false);
    master.settle();

    assertThat(forked.get()).isInstanceOf(Created.class);
    assertThat(read("f")).isEqualTo("ab");
  }

  @Test
  void theTableSurvivesAnOverflowOfTheQueueAndARestart() {
    String large = "x".repeat(1_500_000);
    write("s", put(""));
    master.holdSyncs(true);
    IntStream.range(0, 4).forEach(i -> send("s", append(i + large)));
    master.settle();
    master.holdSyncs(false);
    master.settle();
    StreamRow row = row("s");

    master.start(true, null);

    assertThat(row("s")).isEqualTo(row);
    assertThat(read("s").replace(large, ",")).isEqualTo("0,1,2,3,");
  }

  @Test
  void noMessageChangesAStream() {
    write("s", put("a"));
    write("t", put(""));
    write("t", DELETE);
    byte[] deletion = "\u001estream delete s".getBytes(UTF_8);

    appendEntries(null, null, List.of(deletion));
    appendEntries("key", null, List.of(deletion));
    assertThat(read("s")).isEqualTo("a");
    master.start(true, null);
    assertThat(read("s")).isEqualTo("a");
  }

  @Test
  void aForkHoldsTheEntriesOfItsDeletedSourceUntilItIsDeletedToo() {
    fillSegments();
    write("old source", put("a"));
    long first = row("old source").oldestNeeded();
    fillSegments();
    write("fork", fork("old source", null, 0));
    write("old source", DELETE);
    fillSegments();

    TrimResult.Done held = trim();
    assertThat(held.firstSequence()).isBetween(2L, first + 1);
    assertThat(held.heldBy()).contains("stream fork needs");
    master.start(true, null);
    assertThat(read("fork")).isEqualTo("a");

    write("fork", DELETE);
    assertThat(trim().firstSequence()).isGreaterThan(first + 10);
  }

  @Tag("slow")
  @Test
  void aLargeTableLetsGoOfTheLogAfterItsScan() {
    write("oldest", put(""));
    fillSegments();
    for (int i = 0; i < 5000; i++) {
      send("s" + i, new Create(TEXT, body("a"), false, i == 4999 ? null : 100L, null, null));
      if (i % 500 == 499) {
        master.settle();
      }
    }
    write("oldest", DELETE);

    trim();
    assertThat(trim().heldBy()).contains("stream s0 ");
    assertThat(master.node.log().firstSequence()).isGreaterThan(1);

    master.pass(Duration.ofSeconds(111));
    assertThat(trim().heldBy()).contains("stream s4999 ");
  }

  @Test
  void theRetentionPassesStreamsThatNeedNoOldDataAndNamesTheOneThatDoes() {
    master.retainedBytes = 2L * LoneMaster.SEGMENT_BYTES;
    master.start(true, null);
    write("empty", put(""));
    write("aging", new Create(TEXT, body("a"), false, null, null, null, true, Caps.NONE));
    write("aging", produce("p", 0, 0, "b"));
    write("aging", new StreamRequest.StoreReader("r", row("aging").end(), null));
    StreamRow aging = row("aging");
    fillSegments();
    write("whole", put("c"));
    long first = row("whole").tail().first();
    fillSegments();

    master.pass(Duration.ofSeconds(21));
    assertThat(master.node.log().firstSequence()).isBetween(10L, first);
    assertThat(master.node.streams().stats().hold()).isEqualTo(new StreamApi.Hold("whole", first));

    master.disk.remove(StreamTableFile.NAME);
    master.start(true, null);
    assertThat(row("empty")).isNotNull();
    assertThat(row("aging")).usingRecursiveComparison().ignoringFields("anchor").isEqualTo(aging);
    assertThat(read("whole")).isEqualTo("c");

    write("whole", DELETE);
    master.pass(Duration.ofSeconds(21));
    assertThat(master.node.streams().stats().hold()).isNull();
    long last = master.node.log().lastSequence();
    master.pass(Duration.ofSeconds(100));
    assertThat(master.node.log().lastSequence()).isEqualTo(last);
  }

  @Test
  void withAnArchiveTheRetentionPassesALiveStreamWhoseOldOffsetsStayUsable(@TempDir Path archive)
      throws InterruptedException {
    master.retainedBytes = 2L * LoneMaster.SEGMENT_BYTES;
    master.archiveTo(archive);
    write("s", put("ab"));
    Offset early = row("s").end();
    write("s", append("cd"));
    fillSegments();
    fillSegments();
    master.pass(Duration.ofSeconds(31));

    assertThat(master.node.log().firstSequence()).isGreaterThan(10);
    assertThat(master.node.streams().stats().hold()).isNull();
    assertThat(trim().heldBy()).contains("stream s needs");
    assertThat(await(send("f", fork("s", early, 1)))).isInstanceOf(Created.class);
    assertThat(row("f").tail().bytes()).isEqualTo(3);
    assertThat(await(send("s", new StreamRequest.StoreReader("r", early, null))))
        .isEqualTo(new StreamOutcome.ReaderStored());
    Offset wrong = new Offset(1, early.sum() + 1);
    assertThat(await(send("s", new StreamRequest.StoreReader("r", wrong, null))))
        .isInstanceOf(StreamOutcome.Invalid.class);

    master.archiveTo(null);
    assertThat(refusal(await(send("g", fork("s", early, 1))))).asString().contains("archive.url");
    assertThat(refusal(await(send("s", new StreamRequest.StoreReader("r", wrong, null)))))
        .isInstanceOf(Refusal.NotActive.class);
  }

  @Test
  void theArchiveDoesNotEndWhileItHasTheOnlyCopyOfAStream(@TempDir Path archive) {
    master.retainedBytes = 2L * LoneMaster.SEGMENT_BYTES;
    master.archiveTo(archive);
    write("old", put("a"));
    fillSegments();
    fillSegments();
    write("local", put("b"));
    master.pass(Duration.ofSeconds(31));
    assertThat(master.node.log().firstSequence()).isGreaterThan(10);

    master.archiveTo(null);
    master.node.archiveNote().giveUp();
    master.pass(SECOND);
    assertThat(master.disk.exists(ArchiveNote.FILE)).isTrue();
    assertThat(Archive.Status.of(null, master.node.archiveNote()).lastError())
        .contains("cannot end", "the stream old;");

    write("old", DELETE);
    master.pass(SECOND);
    assertThat(Archive.Status.of(null, master.node.archiveNote())).isNull();
    assertThat(read("local")).isEqualTo("b");
  }

  @Test
  void aStateEntryKeepsAnAppendThatIsNotCommittedYet() {
    write("s", new Create(TEXT, body(""), false, null, null, null, true, Caps.NONE));
    fillSegments();
    master.holdSyncs(true);
    send("s", append("a"));
    trim();
    master.holdSyncs(false);
    master.settle();

    assertThat(row("s").anchor()).isEqualTo(master.node.log().lastSequence());
    assertThat(read("s")).isEqualTo("a");
    assertThat(trim().firstSequence()).isGreaterThan(1);
  }

  @Test
  void aStartUsesTheSavedTableOnlyIfItIsWholeAndFromThisLog() {
    fillSegments();
    fillSegments();
    master.pass(SECOND);
    assertThat(master.disk.exists(StreamTableFile.NAME)).isFalse();
    write("s", put("a"));
    master.pass(SECOND);
    write("s", append("b"));
    byte[] saved = master.disk.content(StreamTableFile.NAME);

    assertThat(master.appliedAtOpening()).isEqualTo(26);
    assertThat(read("s")).isEqualTo("ab");
    master.node.stop(Duration.ZERO);
    assertThat(master.appliedAtOpening()).isEqualTo(27);

    for (int i = 0; i < saved.length; i++) {
      byte[] damaged = saved.clone();
      damaged[i] ^= 0x40;
      master.disk.put(StreamTableFile.NAME, i % 2 == 0 ? damaged : Arrays.copyOf(saved, i));
      assertThat(master.appliedAtOpening()).isZero();
    }
    assertThat(read("s")).isEqualTo("ab");

    ByteBuffer old = ByteBuffer.wrap(saved.clone()).putInt(0, 1); // its rows may lack waits
    CRC32C sum = new CRC32C();
    sum.update(old.array(), 0, saved.length - 4);
    master.disk.put(
        StreamTableFile.NAME, old.putInt(saved.length - 4, (int) sum.getValue()).array());
    assertThat(master.appliedAtOpening()).isZero();
    assertThat(read("s")).isEqualTo("ab");

    StreamNodeTest other = new StreamNodeTest();
    other.start();
    other.appendEntries(null, null, Collections.nCopies(30, new byte[1]));
    other.master.disk.put(StreamTableFile.NAME, saved);
    assertThat(other.master.appliedAtOpening()).isZero();
    assertThat(other.row("s")).isNull();
  }

  @Tag("slow")
  @Test
  void aStartDoesNotReplayALongLogWithoutStreams() {
    for (int i = 0; i < 17; i++) {
      appendEntries(null, null, List.of(new byte[1_000_000]));
    }
    master.pass(SECOND);

    assertThat(master.appliedAtOpening()).isEqualTo(17);
    assertThat(master.node.localLog.streams().hold().marker()).isNull();

    write("s", put("a"));
    write("s", new StreamRequest.Delete());
    master.node.stop(Duration.ZERO);
    assertThat(master.appliedAtOpening()).isEqualTo(20);
    assertThat(master.node.localLog.streams().hold().marker()).isNotNull();
  }

  @Test
  void aNearlyFullDiskTakesOnlyDeletions() {
    write("s", put("a"));
    fillSegments();
    leaveFree(2 * LoneMaster.SEGMENT_BYTES - 1);
    master.pass(SECOND);

    assertThat(refusal(write("s", append("b")))).isInstanceOf(Refusal.DiskFull.class);
    assertThat(appendEntries(null, null, List.of(new byte[1])))
        .isInstanceOf(AppendOutcome.Refused.class);
    assertThat(master.node.cluster().readOnlyReason()).isEqualTo(ReadOnlyReason.DISK_FULL);

    assertThat(write("s", DELETE)).isEqualTo(new StreamOutcome.Deleted());
    assertThat(appendEntries(null, null, List.of(new byte[1])))
        .isInstanceOf(AppendOutcome.Appended.class);
    assertThat(refusal(write("t", put("")))).isInstanceOf(Refusal.DiskFull.class);
    trim();
    assertThat(write("t", put(""))).isInstanceOf(Created.class);
  }

  @Test
  void aLongAppendCannotJumpOverTheReserve() {
    write("s", put("a"));
    leaveFree(3 * LoneMaster.SEGMENT_BYTES);
    master.pass(SECOND);

    assertThat(master.node.streams().stats().disks())
        .singleElement()
        .matches(StreamApi.Disk::isLow);
    assertThat(refusal(write("s", append("x".repeat(8000)))))
        .asString()
        .containsSubsequence("master-0", "enlarge", "other files", "trim");
    assertThat(appendEntries(null, null, Collections.nCopies(250, new byte[0])))
        .isInstanceOf(AppendOutcome.Refused.class);
    assertThat(write("s", append("b"))).isInstanceOf(Appended.class);
  }

  @Test
  void aDiskThatHasRefusedAnAppendStillTakesADeletion() {
    write("s", put("a"));
    master.pass(SECOND);
    leaveFree(500);
    assertThat(refusal(write("s", append("x".repeat(2000))))).isInstanceOf(Refusal.DiskFull.class);
    assertThat(master.node.localLog.isFull()).isTrue();

    assertThat(write("s", DELETE)).isEqualTo(new StreamOutcome.Deleted());
  }

  @Test
  void aUseWithinTheReserveWritesNothingAndOutlivesARestart() {
    write("read", expiring(200L, null));
    write("idle", expiring(200L, null));
    write("jobs", expiring(2000L, null));
    write("jobs", new StreamRequest.StoreReader("r", Offset.BEGINNING, null));
    leaveFree(2 * LoneMaster.SEGMENT_BYTES);
    long last = master.node.log().lastSequence();
    master.pass(Duration.ofSeconds(190));
    master.node.streams().renew("read");
    master.pass(Duration.ofSeconds(40));
    assertThat(row("idle")).isNull();
    assertThat(master.node.log().lastSequence()).isEqualTo(last + 1);

    Offset end = row("jobs").end();
    assertThat(write("jobs", new StreamRequest.StoreReader("r", end, null)))
        .isEqualTo(new StreamOutcome.ReaderStored());
    assertThat(refusal(write("jobs", new StreamRequest.StoreReader("new reader", end, null))))
        .isInstanceOf(Refusal.DiskFull.class);
    master.start(true, null);
    master.pass(Duration.ofSeconds(150));
    assertThat(row("read")).isNotNull();
  }

  @Test
  void aRecordOfTheClockAgesNoUseThatTheReserveKeepsOutOfTheLog() {
    write("read", expiring(200L, null));
    master.pass(Duration.ofSeconds(150));
    assertThat(row(StreamRow.CLOCK)).isNotNull();
    leaveFree(2 * LoneMaster.SEGMENT_BYTES);
    master.pass(Duration.ofSeconds(2));
    master.node.streams().renew("read");
    master.pass(SECOND);

    master.start(true, null);
    master.pass(Duration.ofSeconds(190));
    assertThat(row("read")).isNotNull();
  }

  /** Reads a stream at the reserve, 150 s after its last recorded use and just after another's. */
  private void readAtTheReserveAfterAnotherUse() {
    write("read", expiring(200L, null));
    write("idle", expiring(200L, null));
    master.pass(Duration.ofSeconds(150));
    write("later", expiring(2000L, null));
    leaveFree(2 * LoneMaster.SEGMENT_BYTES);
    master.pass(Duration.ofSeconds(2));
    master.node.streams().renew("read");
    master.pass(Duration.ofMillis(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theUseOfAnotherStreamAgesNoUseThatTheReserveKeepsOutOfTheLog(boolean getsRoom) {
    readAtTheReserveAfterAnotherUse();
    master.start(true, null);
    if (getsRoom) {
      master.disk.setCapacity(Long.MAX_VALUE);
    }
    master.pass(Duration.ofSeconds(100));
    master.start(true, null);
    master.pass(Duration.ofSeconds(100));
    assertThat(row("read")).isNotNull();

    master.pass(Duration.ofSeconds(getsRoom ? 45 : 125));
    assertThat(row("read")).isNull();
  }

  @Test
  void oneEntryStandsForAllUsesAtTheReserveAndKeepsNoIdleStreamFromThisMaster() {
    readAtTheReserveAfterAnotherUse();
    long last = master.node.log().lastSequence();
    for (int reads = 0; reads < 8; reads++) {
      master.node.streams().renew("read");
      master.node.streams().renew("later");
      master.pass(Duration.ofSeconds(10));
    }
    assertThat(row("idle")).isNull();
    assertThat(master.node.log().lastSequence()).isEqualTo(last + 1);
  }

  @Test
  void aMasterThatHasRecordedItsUsesRenewsNoOtherStreamForItsSuccessor() {
    readAtTheReserveAfterAnotherUse();
    master.disk.setCapacity(Long.MAX_VALUE);
    master.pass(Duration.ofSeconds(16));
    master.start(true, null);
    master.pass(Duration.ofSeconds(75));
    assertThat(row("idle")).isNull();
    assertThat(row("read")).isNotNull();
  }

  @Test
  void recordsOfTheClockMakeNoIdleLogLoseEntries() {
    master.retainedAge = Duration.ofSeconds(60);
    master.start(true, null);
    write("s", expiring(1000L, null));
    fillSegments();
    for (int restarts = 0; restarts < 2; restarts++) {
      master.pass(Duration.ofSeconds(100));
      master.start(true, null);
    }
    assertThat(row(StreamRow.CLOCK)).isNotNull();
    assertThat(master.node.log().firstSequence()).isEqualTo(1);

    write("other", put(""));
    master.pass(Duration.ofSeconds(31));
    assertThat(master.node.log().firstSequence()).isGreaterThan(1);
  }

  @Test
  void theReplicatorsGetAWriteOfUpToOneMebibyteFromMemory() {
    write("s", put(""));
    for (int appends : List.of(15, 16)) {
      long first = master.node.log().lastSequence() + 1;
      IntStream.range(0, appends).forEach(_ -> send("s", append("a".repeat(64 << 10))));
      master.pass(SECOND);
      assertThat(master.node.log().lastSequence()).isEqualTo(first + appends - 1);
      assertThat(master.node.localLog.lastAppendIfBeginsAt(first) != null).isEqualTo(appends == 15);
    }
  }

  @Test
  void aMasterWithoutSecondariesFollowsAJumpOfItsClock() {
    write("s", put(""));
    master.wallOffsetMillis += Duration.ofHours(8).toMillis();
    master.pass(Duration.ofSeconds(7));

    write("s", append("a"));
    assertThat(master.currentTimeMillis() - master.node.log().lastTimestamp()).isBetween(0L, 2000L);
  }

  @Test
  void theElectionAfterAJumpHoldsMoreAppendsThanTheQueueOfTheNodeTakes() {
    write("s", put(""));
    master.wallOffsetMillis += Duration.ofHours(8).toMillis();
    master.pass(Duration.ofMillis(4900));
    master.holdSyncs(true);
    List<AtomicReference<StreamOutcome>> outcomes = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      IntStream.range(0, 400).forEach(_ -> outcomes.add(send("s", append("a"))));
      master.pass(Duration.ofMillis(round == 0 ? 600 : 10));
    }
    master.holdSyncs(false);
    master.pass(SECOND);

    assertThat(outcomes).allMatch(outcome -> outcome.get() instanceof Appended);
    assertThat(master.node.cluster().epoch()).isEqualTo(2);
  }

  @Test
  void theCountOfForksIsCorrectedOnceTheDiskHasRoom() {
    write("s", put("a"));
    IntStream.range(0, 3).forEach(i -> write("f" + i, fork("s", null, 0)));
    leaveFree(2 * LoneMaster.SEGMENT_BYTES);
    master.pass(SECOND);
    write("f0", DELETE);
    master.start(true, null);
    write("f1", DELETE);
    assertThat(row("s").forks()).isEqualTo(3);

    master.disk.setCapacity(Long.MAX_VALUE);
    master.pass(SECOND);
    assertThat(row("s").forks()).isEqualTo(1);
  }

  @Tag("slow")
  @Test
  void aLongChainOfDeletedSourcesGoesInSeveralFrames() {
    write("s0", put("a"));
    for (int i = 0; i < 600; i++) {
      write("s" + (i + 1), fork("s" + i, null, 0));
      write("s" + i, DELETE);
    }

    write("s600", DELETE);
    assertThat(master.node.streams().stats().streams()).isEqualTo(601 - 256);
    master.pass(SECOND);
    assertThat(master.node.streams().stats().streams()).isZero();
  }

  @Test
  void forksOfALongAppendTakeTurnsAndDelayNoOtherCheck() {
    write("long", put("x".repeat(200_000)));
    write("short", put("ab"));
    long last = master.node.log().lastSequence();
    master.holdSyncs(true);
    var forks =
        IntStream.range(0, 24)
            .mapToObj(i -> send("f" + i, fork("long", Offset.BEGINNING, 199_999)))
            .toList();
    send("g", fork("short", Offset.BEGINNING, 1));
    master.settle();
    assertThat(master.node.log().lastSequence())
        .as("two forks of three entries")
        .isEqualTo(last + 6);

    master.holdSyncs(false);
    master.settle();
    assertThat(forks).allMatch(outcome -> outcome.get() instanceof Created);
  }

  @Test
  void forksThatTimeOutGiveTheirTurnsBack() {
    write("long", put("x".repeat(200_000)));
    master.holdSyncs(true);
    var forks =
        IntStream.range(0, 3)
            .mapToObj(i -> send("f" + i, fork("long", Offset.BEGINNING, 5)))
            .toList();
    master.pass(Duration.ofSeconds(31));
    assertThat(forks).allMatch(outcome -> outcome.get() instanceof Failed);

    master.holdSyncs(false);
    assertThat(write("g", fork("long", Offset.BEGINNING, 5))).isInstanceOf(Created.class);
  }

  @Test
  void uncommittedRowsWithManyProducersHaveALimit() {
    master.start(false, null);
    String producers =
        IntStream.range(0, 1000)
            .mapToObj(i -> " producer=p" + i + ",0,0")
            .collect(Collectors.joining());
    String fields = " id=00000001 type=text/plain n=0 bytes=0 sum=00000001" + producers;
    appendEntries(
        "",
        1L,
        IntStream.range(0, 110)
            .mapToObj(i -> ("\u001estream create s" + i + fields).getBytes(UTF_8))
            .toList());
    master.start(true, null);

    var outcomes = IntStream.range(0, 110).mapToObj(i -> send("s" + i, append("a"))).toList();
    master.settle();
    assertThat(refusal(outcomes.getLast().get())).asString().contains("many producers");
    assertThat(write("s109", append("a"))).isInstanceOf(Appended.class);
  }

  @Test
  void aFullTableRefusesStreamsAndProducersButNoOtherAppend() {
    master.start(true, 1024L);
    var outcomes = IntStream.range(0, 50).mapToObj(i -> send("s" + i, put(""))).toList();
    master.settle();

    StreamOutcome full = new StreamOutcome.TableFull(1024, false);
    assertThat(outcomes.getLast()).hasValue(full);
    assertThat(master.node.localLog.streams().memoryBytes()).isBetween(800L, 1024L);
    assertThat(write("s0", produce("p".repeat(200), 0, 0, "x"))).isEqualTo(full);
    assertThat(write("s0", append("a"))).isInstanceOf(Appended.class);
    write("s1", DELETE);
    write("s2", DELETE);
    assertThat(write("t", put(""))).isInstanceOf(Created.class);
  }

  @Test
  void aTtlFollowsUseAndIgnoresTheWallClock() {
    write("s", expiring(10L, null));
    master.pass(Duration.ofSeconds(9));
    master.node.streams().renew("s");
    master.pass(Duration.ofSeconds(7)); // so the TTL ends before the jump begins a new epoch
    master.wallOffsetMillis += Duration.ofDays(1).toMillis();

    master.pass(Duration.ofMillis(3_999));
    assertThat(row("s")).isNotNull();
    master.pass(Duration.ofMillis(1));
    assertThat(row("s")).isNull();
  }

  @Test
  void aReadDuringAFullDiskStillPreventsTheExpiry() {
    write("s", expiring(10L, null));
    master.node.setFaults(Records.with(Faults.NONE, "diskFull", true));
    master.pass(Duration.ofSeconds(20));
    master.node.streams().renew("s");
    master.node.setFaults(Faults.NONE);

    master.pass(Duration.ofSeconds(10));
    assertThat(row("s")).isNotNull();
  }

  @Test
  void aNewMasterExpiresTheStreamsOfTheOldOne() {
    master.pass(Duration.ofSeconds(100));
    write("idle", expiring(60L, null));
    write("dated", expiring(null, master.currentTimeMillis() + 5000));
    master.start(true, null);

    master.pass(Duration.ofSeconds(5));
    assertThat(row("dated")).isNull();
    master.pass(Duration.ofSeconds(54));
    assertThat(row("idle")).isNotNull();
    master.pass(Duration.ofSeconds(8));
    assertThat(row("idle")).isNull();
  }

  @Test
  void anImportRebuildsStreamsFrameByFrameWhileTheyAreDisabled() {
    write("s", put("a"));
    write("f", fork("s", null, 0));
    write("f", append("b"));
    write("due", expiring(1L, null));
    List<byte[]> exported = LongStream.rangeClosed(1, 6).mapToObj(this::payloadAt).toList();
    StreamNodeTest target = new StreamNodeTest();
    target.start();

    assertThat(whyNot(target.appendEntries("", 1L, exported))).contains("streams.enabled=false");
    target.master.start(false, null);
    assertThat(whyNot(target.appendEntries("", null, exported))).contains("expectedSequence");
    assertThat(whyNot(target.appendEntries("", 1L, exported.subList(0, 3)))).contains("1 of its 2");
    target.appendEntries(null, 1L, List.of(new byte[1]));
    target.appendEntries("", 2L, exported);
    target.master.pass(Duration.ofSeconds(60));

    assertThat(target.read("f")).isEqualTo("ab");
    assertThat(target.row("f").end()).isEqualTo(row("f").end());
    assertThat(target.row("due")).isNotNull();
    assertThat(target.master.node.log().frameAt(4).orElseThrow().entries())
        .extracting(Entry::sequence)
        .containsExactly(4L, 5L);
    assertThat(target.write("f", DELETE)).isEqualTo(new StreamOutcome.Disabled());
  }

  private AtomicReference<StreamOutcome> send(String name, Action action) {
    AtomicReference<StreamOutcome> outcome = new AtomicReference<>();
    StreamRequest request = new StreamRequest(name, action, Duration.ofSeconds(10), null);
    Consumer<StreamOutcome> once = result -> assertThat(outcome.getAndSet(result)).isNull();
    var _ = master.node.streams().write(request, once, Runnable::run, () -> {}, Runnable::run);
    return outcome;
  }

  private StreamOutcome write(String name, Action action) {
    var outcome = send(name, action);
    master.settle();
    return outcome.get();
  }

  /** Waits for the archive's own threads. */
  private StreamOutcome await(AtomicReference<StreamOutcome> outcome) throws InterruptedException {
    for (int i = 0; i < 6000 && outcome.get() == null; i++) {
      Thread.sleep(5);
      master.settle();
    }
    return outcome.get();
  }

  private <T> T resultOf(Consumer<Consumer<T>> call) {
    AtomicReference<T> result = new AtomicReference<>();
    call.accept(result::set);
    master.settle();
    return result.get();
  }

  private AppendOutcome appendEntries(String key, Long expected, List<byte[]> payloads) {
    var request =
        new AppendRequest(payloads, new WriteConcern.Majority(), true, null, expected, key);
    return resultOf(onResult -> master.node.append(request, onResult));
  }

  private void fillSegments() {
    for (int i = 0; i < 12; i++) {
      appendEntries(null, null, List.of(new byte[LoneMaster.SEGMENT_BYTES / 4]));
    }
  }

  private void leaveFree(long bytes) {
    master.disk.setCapacity(Long.MAX_VALUE - master.disk.usableBytes() + bytes);
  }

  private TrimResult.Done trim() {
    long end = master.node.watermarks().committedSequence() + 1;
    return (TrimResult.Done) this.<TrimResult>resultOf(onResult -> master.node.trim(end, onResult));
  }

  private StreamRow row(String name) {
    return resultOf(
        onRow -> master.node.streams().lookUp(name, 0, found -> onRow.accept(found.row())));
  }

  private byte[] payloadAt(long sequence) {
    return master.node.log().entryAt(sequence).map(Entry::payload).orElse(null);
  }

  private String read(String name) {
    try {
      Links.Page page = Links.page(row(name), Offset.BEGINNING, 100, 1 << 30, this::payloadAt);
      return new String(StreamBody.join(page.appends(), false), UTF_8);
    } catch (UnreadableStreamException e) {
      throw new AssertionError(e);
    }
  }

  private static Refusal refusal(StreamOutcome outcome) {
    return ((AppendOutcome.Refused) ((Failed) outcome).cause()).why();
  }

  private static String whyNot(AppendOutcome outcome) {
    return ((Refusal.BadImport) ((AppendOutcome.Refused) outcome).why()).why();
  }
}
