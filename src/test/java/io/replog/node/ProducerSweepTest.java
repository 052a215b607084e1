package io.replog.node;

import static io.replog.core.stream.StreamRequests.DELETE;
import static io.replog.core.stream.StreamRequests.append;
import static io.replog.core.stream.StreamRequests.expiring;
import static io.replog.core.stream.StreamRequests.fork;
import static io.replog.core.stream.StreamRequests.produce;
import static io.replog.core.stream.StreamRequests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.TableFull;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.DiskSpace;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which producers one master forgets, and when. The simulator adds takeovers and outages. */
class ProducerSweepTest {
  private static final long LIMIT = 16 << 10;
  private static final int STREAMS = 20;
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

  private final LoneMaster master = new LoneMaster();

  @Test
  void byDefaultTheProducersOfEndedProcessesLeaveAFullTable() {
    start(null);
    fill(ProducerSweepTest::marked);

    master.pass(TEN_MINUTES.minus(SECOND));
    assertThat(write("s0", produce(marked(-1), 0, 0, "x"))).isInstanceOf(TableFull.class);
    master.pass(SECOND.multipliedBy(2));

    assertThat(tableBytes()).as("the sweep stops at half").isBetween(LIMIT * 4 / 10, LIMIT / 2);
    assertThat(write("s0", produce(marked(-1), 0, 0, "x"))).isInstanceOf(Appended.class);
  }

  @Test
  void theSweepBeginsAtThreeQuarters() {
    start(null);
    int processes = 0;
    while (tableBytes() < LIMIT * 3 / 4 - 50) {
      write("s" + processes % STREAMS, produce(marked(processes++), 0, 0, "x"));
    }
    long last = lastSequence();
    master.pass(TEN_MINUTES.multipliedBy(3));
    assertThat(lastSequence()).isEqualTo(last);

    write("s0", produce(marked(-1), 0, 0, "x"));
    write("s0", produce(marked(-2), 0, 0, "x"));
    master.pass(TEN_MINUTES.plus(SECOND));
    assertThat(tableBytes()).isLessThanOrEqualTo(LIMIT / 2);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void byDefaultNoKeyAndNoProducerOfAReleasedClientIsForgotten() {
    String digits = "0123456789abcdef".repeat(2);
    List<String> ids =
        List.of(
            new UUID(1, 2).toString(), // Java, Python and the command
            digits, // TypeScript
            "order-7",
            "replog%3A" + digits, // the key replog:..., as every library encodes it
            "replog:" + digits + "0",
            "replog:" + digits.substring(1),
            "replog:" + digits.replace('a', 'A'),
            "replog:" + digits.replace('f', 'g'),
            "Replog:" + digits);
    start(null);
    for (int i = 0; i < STREAMS; i++) {
      for (String id : ids) {
        write("s" + i, produce(id, 0, 0, "x"));
      }
    }
    fill(ProducerSweepTest::marked);
    master.pass(TEN_MINUTES.multipliedBy(7));

    for (int i = 0; i < STREAMS; i++) {
      assertThat(idsOf("s" + i)).containsAll(ids);
    }
    assertThat(idsOf("s0")).as("the master has swept this row").isEqualTo(ids);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void byDefaultATableOfKeysStaysFullAndTheMasterWritesNothing() {
    start(null);
    fill(ProducerSweepTest::key);
    long last = lastSequence();
    master.pass(TEN_MINUTES.multipliedBy(7));

    assertThat(lastSequence()).isEqualTo(last);
    assertThat(write("s0", produce(key(-1), 0, 0, "x"))).isEqualTo(new TableFull(LIMIT, true));
  }

  @Test
  void aRepetitionKeepsItsKeyOnlyInItsOwnStream() {
    start(Duration.ofMinutes(1));
    for (int i = 0; i < 300; i++) {
      write("s" + i % 2, produce(key(i / 2), 0, 0, "x"));
    }
    master.pass(Duration.ofSeconds(59));
    for (int i = 0; i < 150; i++) {
      var repeated = (Appended) write(i < 100 ? "s0" : "s1", produce(key(i), 0, 0, "x"));
      assertThat(repeated.isDuplicate()).isTrue();
    }
    master.pass(SECOND.multipliedBy(2));

    assertThat(idsOf("s0")).hasSize(100).startsWith(key(0)).endsWith(key(99));
    assertThat(idsOf("s1")).hasSize(50).startsWith(key(100)).endsWith(key(149));
  }

  @Test
  void theRowWithMostToForgetGoesFirst() {
    start(SECOND);
    for (int i = 0; i < 300; i++) {
      write(i < 200 ? "s7" : "s" + i % 5, produce(key(i), 0, 0, "x"));
    }
    long last = lastSequence();
    master.pass(SECOND.multipliedBy(2));

    assertThat(idsOf("s7")).isEmpty();
    assertThat(lastSequence()).isEqualTo(last + 1);
  }

  @Test
  void keysGoBeforeProducersWithLaterNumbersAndMarkedOnesStayForTenMinutes() {
    start(SECOND.multipliedBy(2));
    for (int i = 0; i < STREAMS; i++) {
      write("s" + i, produce(marked(0), 0, 0, "x"));
      write("s" + i, produce("numbered", 0, 0, "x"));
      write("s" + i, produce("numbered", 0, 1, "x"));
    }
    fill(ProducerSweepTest::key);
    master.pass(SECOND.multipliedBy(3));

    assertThat(tableBytes()).isLessThanOrEqualTo(LIMIT / 2);
    for (int i = 0; i < STREAMS; i++) {
      assertThat(idsOf("s" + i)).contains(marked(0), "numbered");
    }
  }

  @Test
  void aForgottenProducerWithALaterNumberHasToRestart() {
    start(SECOND);
    for (int i = 0; i < 300; i++) {
      write("s0", produce(key(i), 0, 0, "x"));
      write("s0", produce(key(i), 0, 1, "x"));
    }
    master.pass(SECOND.multipliedBy(2));

    assertThat(write("s0", produce(key(0), 0, 2, "x")))
        .isEqualTo(new StreamOutcome.ProducerGap(0, 2));
    assertThat(write("s0", produce(key(0), 1, 0, "x"))).isInstanceOf(Appended.class);
  }

  @Test
  void theMasterDoesNotRewriteALargeRowForOneProducer() {
    start(null);
    for (int i = 0; i < 300; i++) {
      write("s0", produce(i == 0 ? marked(0) : key(i), 0, 0, "x"));
    }
    long last = lastSequence();
    master.pass(TEN_MINUTES.plus(SECOND));

    assertThat(tableBytes()).isGreaterThan(LIMIT * 3 / 4);
    assertThat(lastSequence()).isEqualTo(last);
  }

  @Test
  void aRowKeepsAllButItsProducersAlsoAfterARestart() {
    start(SECOND);
    write("source", expiring(3600L, null));
    write("source", new StreamRequest.StoreReader("mailer", row("source").end(), null));
    for (int i = 0; i < 300; i++) {
      write("source", produce(key(i), 0, 0, "x"));
    }
    write("fork", fork("source", null, 0));
    StreamRow before = row("source");
    master.pass(SECOND.multipliedBy(2));
    master.start(true, LIMIT);

    assertThat(idsOf("source")).isEmpty();
    assertThat(row("source"))
        .usingRecursiveComparison()
        .ignoringFields("producers", "anchor")
        .isEqualTo(before);
  }

  @Test
  void aSweepDuringAnErasureKeepsNoReaderOrKeyOfADeletedSource() {
    master.compacts = true;
    start(SECOND);
    write("source", put(""));
    write("source", new StreamRequest.StoreReader("mailer", row("source").end(), null));
    for (int i = 0; i < 300; i++) {
      write("source", produce(key(i), 0, 0, "x"));
    }
    write("fork", fork("source", null, 0));
    write("source", DELETE);
    StreamRow before = row("source");
    master.pass(Duration.ofMillis(900));
    master.holdSyncs(true); // the sweep is due before the seal is committed
    master.node.erase(false, _ -> {});
    master.pass(SECOND);
    master.holdSyncs(false);
    master.pass(Duration.ofMinutes(1));

    assertThat(master.node.compaction().progress().erasure().erasedBefore()).isPositive();
    assertThat(row("source").readers()).isEmpty();
    assertThat(idsOf("source")).isEmpty();
    assertThat(row("source"))
        .usingRecursiveComparison()
        .ignoringFields("producers", "readers", "anchor")
        .isEqualTo(before);
  }

  @Test
  void theDeletionOfAForkDuringAnErasureKeepsNoKeyOfItsDeletedSource() {
    master.compacts = true;
    start(SECOND);
    write("source", put(""));
    write("source", produce(key(0), 0, 0, "x"));
    write("fork", fork("source", null, 0));
    write("other", fork("source", null, 0));
    write("source", DELETE);
    master.node.erase(false, _ -> {});
    write("other", DELETE);
    master.pass(Duration.ofMinutes(1));

    assertThat(master.node.compaction().progress().erasure().erasedBefore()).isPositive();
    assertThat(idsOf("source")).isEmpty();
  }

  @Test
  void theSweepWaitsForRoomAboveTheReserve() {
    start(SECOND);
    fill(ProducerSweepTest::key);
    long last = lastSequence();
    long free = DiskSpace.reserveBytes(LoneMaster.SEGMENT_BYTES, LIMIT) + 100;
    master.disk.setCapacity(Long.MAX_VALUE - master.disk.usableBytes() + free);
    master.pass(SECOND.multipliedBy(10));
    assertThat(lastSequence()).isEqualTo(last);

    master.disk.setCapacity(Long.MAX_VALUE);
    master.pass(SECOND);
    assertThat(tableBytes()).isLessThanOrEqualTo(LIMIT / 2);
  }

  @Test
  void aMasterThatImportsForgetsNothing() {
    start(SECOND);
    fill(ProducerSweepTest::key);
    long last = lastSequence();
    master.start(false, LIMIT);
    master.pass(SECOND.multipliedBy(10));

    assertThat(lastSequence()).isEqualTo(last);
  }

  @Test
  void theSweepSkipsAStreamInTheGraceOfItsTtl() {
    start(SECOND);
    write("brief", expiring(1L, null));
    for (int i = 0; i < 300; i++) {
      write("brief", produce(key(i), 0, 0, "x"));
    }
    master.start(true, LIMIT);
    master.pass(Duration.ofMillis(2500));

    assertThat(idsOf("brief")).hasSize(300);
  }

  @Test
  void aStreamWithAShortTtlThatStaysInUseIsSwept() {
    start(SECOND);
    write("brief", expiring(10L, null));
    for (int i = 0; i < 300; i++) {
      write("brief", produce(key(i), 0, 0, "x"));
    }
    for (int i = 0; i < 10; i++) {
      master.pass(SECOND);
      write("brief", append("x"));
    }

    assertThat(idsOf("brief")).isEmpty();
  }

  /** The rows that have to shrink are more than one scan keeps. */
  @Tag("slow")
  @Test
  void oneRoundReachesHalfAmongManyStreams() {
    long limit = 17 << 20;
    master.segmentBytes = 16 << 20;
    master.start(true, limit);
    for (int i = 0; tableBytes() < limit * 98 / 100; i++) {
      send("s" + i, put(""));
      send("s" + i, produce(marked(0), 0, 0, "x"));
      send("s" + i, produce(marked(1), 0, 0, "x"));
      if (i % 100 == 0) {
        master.settle();
      }
    }
    master.pass(TEN_MINUTES.plus(SECOND));

    assertThat(tableBytes()).isBetween(limit * 49 / 100, limit / 2);
    assertThat(master.node.streams().snapshot().rows().filter(row -> row.producers().isEmpty()))
        .hasSizeGreaterThan(100_000);
  }

  private void start(Duration producerAge) {
    if (producerAge != null) {
      master.producerAge = producerAge;
    }
    master.start(true, LIMIT);
    IntStream.range(0, STREAMS).forEach(i -> write("s" + i, put("")));
  }

  /** Lets one process after another write to all streams, until the table is full. */
  private void fill(IntFunction<String> idOfProcess) {
    StreamOutcome outcome = null;
    for (int i = 0; !(outcome instanceof TableFull); i++) {
      outcome = write("s" + i % STREAMS, produce(idOfProcess.apply(i / STREAMS), 0, 0, "x"));
      assertThat(outcome).isInstanceOfAny(Appended.class, TableFull.class);
    }
  }

  private static String marked(int number) {
    return "replog:%032x".formatted(number);
  }

  private static String key(int number) {
    return new UUID(0, number).toString();
  }

  private AtomicReference<StreamOutcome> send(String name, Action action) {
    AtomicReference<StreamOutcome> outcome = new AtomicReference<>();
    StreamRequest request = new StreamRequest(name, action, null, null);
    var _ =
        master.node.streams().write(request, outcome::set, Runnable::run, () -> {}, Runnable::run);
    return outcome;
  }

  private StreamOutcome write(String name, Action action) {
    var outcome = send(name, action);
    master.settle();
    return outcome.get();
  }

  private StreamRow row(String name) {
    return master.node.localLog.streams().row(name);
  }

  private List<String> idsOf(String name) {
    return row(name).producers().stream().map(Producer::id).toList();
  }

  private long tableBytes() {
    return master.node.localLog.streams().memoryBytes();
  }

  private long lastSequence() {
    return master.node.localLog.lastSequence();
  }
}
