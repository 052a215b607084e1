package io.replog.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.replog.Records;
import io.replog.config.NodeKind;
import io.replog.config.Settings;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.repair.RepairSettings.Pace;
import io.replog.storage.DataDirectory;
import io.replog.storage.Fate;
import io.replog.storage.FrameSource;
import io.replog.storage.SimDisk;
import io.replog.storage.SimulatedCrash;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.RepairSource;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.recovery.LogRepair;
import io.replog.storage.recovery.LogVerifier;
import io.replog.storage.recovery.OldSegments;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a start skips, and what makes it read more. */
class StartupRepairTest implements RepairEnvironment {
  private static final LogOptions OPTIONS = new LogOptions(1000, 0, 0, 2);
  private static final Pace PACE = new Pace(Duration.ofSeconds(1), 1);
  private static final int ENTRIES = 60;

  /** Each segment has three entries. */
  private static final String OLD = LogFiles.segment(7);

  private static final String NEWEST = LogFiles.segment(58);

  private final FrameSource source = new FrameSource();
  private SimDisk disk = new SimDisk("data");
  private RepairSettings settings = new RepairSettings(2000, PACE, PACE, Duration.ofSeconds(1));
  private Set<URI> replicas = Set.of(URI.create("http://peer"));
  private boolean peerAnswers;
  private long nanos;

  @BeforeEach
  void writeLog() throws IOException {
    try (DataDirectory directory = open(OPTIONS)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      for (int i = 0; i < ENTRIES; i++) {
        directory.log().append(source.next("x".repeat(250)));
      }
    }
    mark(ENTRIES, ENTRIES);
    disk = disk.copy("data"); // the system has written the indexes back
  }

  @Test
  void readsTheEndAndAllThatIsNotBothDurableAndCommitted() throws IOException {
    assertThat(skippedByAStart()).isEqualTo(51);
    mark(ENTRIES, 30);
    assertThat(skippedByAStart()).isEqualTo(27);
    mark(19, ENTRIES);
    assertThat(skippedByAStart()).isEqualTo(18);
  }

  @Test
  void readsAllWithoutABackgroundCheck() {
    settings = Records.with(settings, "skipped", new Pace(Duration.ofSeconds(1), 0));
    assertThat(skippedByAStart()).isZero();
  }

  @Test
  void readsAllOfTheOnlyCopyEvenIfItKnowsAUrl() {
    leadWith(List.of());
    assertThat(skippedByAStart()).isZero();
    leadWith(List.of(new Seat("s", null, "http://peer")));
    assertThat(skippedByAStart()).isZero();
    leadWith(List.of(new Seat("s", UUID.randomUUID(), "http://peer")));
    assertThat(skippedByAStart()).isPositive();
    replicas = Set.of();
    assertThat(skippedByAStart()).isZero();
  }

  @Test
  void eachDoubtLeadsToAWholeScan() {
    disk.damage(OLD, 500, 1);
    assertThat(skippedByAStart()).isPositive();
    SimDisk before = disk;
    String other = LogFiles.segment(22);
    for (Runnable doubt :
        List.<Runnable>of(
            () -> disk.remove(LogFiles.MARK),
            () -> disk.remove(other),
            () -> disk.remove(LogFiles.segment(58)),
            () -> disk.damage(other, 30, 1),
            () -> disk.damage(LogFiles.segment(55), 500, 1),
            () -> disk.overwrite(other, Arrays.copyOf(disk.content(other), 500)))) {
      disk = before.copy("data");
      doubt.run();
      assertThatThrownBy(this::start)
          .isInstanceOf(DamagedLogException.class)
          .hasMessageContaining(OLD);
    }
  }

  @Test
  void aTornTailIsNoDoubt() throws IOException {
    mark(59, 59);
    disk.damage(LogFiles.segment(58), 900, 1);
    try (DataDirectory directory = start()) {
      assertThat(directory.skippedUpTo()).isEqualTo(51);
      assertThat(directory.log().lastSequence()).isEqualTo(59);
    }
  }

  @Test
  void anyDamageOfAnIndexCostsNoEntry() {
    String path = LogFiles.index(7);
    byte[] index = disk.content(path);
    disk.remove(path);
    assertThat(skippedByAStart()).isEqualTo(51);
    for (int at = 0; at < index.length; at++) {
      assertThat(disk.content(path)).isEqualTo(index);
      disk.damage(path, at, 0x80);
      try (DataDirectory directory = start()) {
        assertThat(directory.log().hashAt(8)).contains(source.hashAt(8));
      }
    }
  }

  @Test
  void anExitForDamageOnAFullDiskKeepsTheNodeFromStartingUntilItIsRepaired() {
    byte[] intact = disk.content(OLD);
    disk.damage(OLD, 500, 1);
    DataDirectory running = start();
    disk.setCapacity(0);
    assertThatThrownBy(() -> running.log().entryAt(8))
        .isInstanceOfSatisfying(
            DamagedLogException.class, damage -> OldSegments.distrust(disk, damage));
    for (int i = 0; i < 2; i++) {
      disk = disk.afterPowerFailure();
      assertThatThrownBy(this::start).hasMessageContaining(OLD);
    }

    peerAnswers = true;
    assertThat(skippedByAStart()).isEqualTo(51);
    assertThat(disk.content(OLD)).isEqualTo(intact);
  }

  @Test
  void anExplicitRateAppliesAfterAStartButNoLongPause() {
    assertThat(paceWith(Map.of())).isEqualTo(new Pace(Duration.ofSeconds(10), 16 << 20));
    assertThat(paceWith(Map.of("replog.scrub.rate", "1MiB")))
        .isEqualTo(new Pace(Duration.ofSeconds(10), 1 << 20));
    assertThat(paceWith(Map.of("replog.scrub.pause", "1h")))
        .isEqualTo(new Pace(Duration.ofSeconds(10), 16 << 20));
    assertThat(paceWith(Map.of("replog.scrub.pause", "1s", "replog.scrub.rate", "0")))
        .isEqualTo(new Pace(Duration.ofSeconds(1), 0));
  }

  @Test
  void aBadSectorInAnySegmentUpToTheMarkIsRepaired() {
    settings = Records.with(settings, "skipped", new Pace(Duration.ofSeconds(1), 0));
    peerAnswers = true;
    SimDisk intact = disk;
    for (String path : intact.paths().stream().filter(any -> any.endsWith(".log")).toList()) {
      for (int at = 0; at < intact.content(path).length; at += 512) {
        disk = intact.copy("data");
        disk.spoilSector(path, at);

        assertThat(skippedByAStart()).isZero();

        assertThat(disk.hasBadSector(path)).as("%s at %d", path, at).isFalse();
        assertThat(disk.content(path)).isEqualTo(intact.content(path));
        assertThat(hasStateOf(intact)).isEqualTo(!path.equals(NEWEST) || at == 0);
      }
    }
  }

  /** Zeroes every range that begins in the marked frame or in one of its neighbours. */
  @ParameterizedTest
  @ValueSource(longs = {56, 57, 58})
  void aRepairCostsTheVoteIfNoOwnFrameContinuesTheDamagedFrameAtTheMark(long marked)
      throws IOException {
    peerAnswers = true;
    mark(marked, marked);
    disk.damage(LogFiles.segment(52), 100, 1);
    SimDisk before = disk;
    for (long from = marked - 1; from <= marked + 1; from++) {
      for (long to = from; to <= ENTRIES; to++) {
        disk = before.copy("data");
        LongStream.rangeClosed(from, to).forEach(this::zero);
        boolean keepsVote = from > marked || to <= marked;

        try (DataDirectory directory = start()) {
          assertThat(hasStateOf(before)).as("entries %d to %d", from, to).isEqualTo(keepsVote);
          assertThat(directory.log().lastSequence()).isEqualTo(to <= marked ? ENTRIES : marked);
        }
      }
    }
  }

  @Test
  void noCrashDuringARepairBringsTheVoteBack() throws IOException {
    peerAnswers = true;
    mark(59, 59);
    disk.damage(LogFiles.segment(55), 100, 1);
    LongStream.of(59, 60).forEach(this::zero);
    SimDisk before = disk;
    boolean hasCrashed = true;
    for (int operation = 1; hasCrashed; operation++) {
      disk = before.copy("data");
      disk.crashAtOperation(operation);
      hasCrashed = catchThrowable(this::start) instanceof SimulatedCrash;
      disk.crash(Fate.MIXED, new SplittableRandom(operation));
      disk = disk.copy("data");

      try (DataDirectory directory = start()) {
        assertThat(directory.state().store()).isNotEqualTo(LogRepair.state(before).store());
        assertThat(directory.log().lastSequence()).isBetween(58L, 59L);
      }
    }
  }

  private void zero(long sequence) {
    int size = source.frames().getFirst().size();
    int index = (int) (sequence - 1) % 3;
    String path = LogFiles.segment(sequence - index);
    byte[] bytes = disk.content(path).clone();
    int from = SegmentHeader.BYTES + index * size;
    Arrays.fill(bytes, from, from + size, (byte) 0);
    disk.put(path, bytes);
  }

  private boolean hasStateOf(SimDisk other) {
    return Arrays.equals(disk.content(LogFiles.STATE), other.content(LogFiles.STATE));
  }

  @Test
  void aBadSectorAtTheEndIsNoLostTailIfNobodyAnswers() {
    disk.spoilSector(NEWEST, 900);
    replicas = Set.of();
    assertRefused(
        DamagedLogException.class,
        NEWEST,
        "byte 512 cannot be read",
        "no other node is known",
        "replog verify data --repair-from OTHER");
  }

  @Test
  void aBadSectorAboveTheMarkStopsTheNodeAlthoughAPeerHasTheEntries() throws IOException {
    peerAnswers = true;
    SimDisk intact = disk;
    for (long marked = 54; marked < ENTRIES; marked++) {
      for (int at : marked < 59 ? List.of(0, 900) : List.of(900)) {
        for (boolean alsoBelow : List.of(false, true)) {
          disk = intact.copy("data");
          mark(marked, marked);
          disk.spoilSector(NEWEST, at);
          if (alsoBelow) {
            disk.spoilSector(LogFiles.segment(52), 0);
          }
          assertRefused(DamagedFileException.class, NEWEST, "needs a new store");
          assertThat(LogVerifier.verify(disk).damages()).anyMatch(d -> d.file().endsWith(NEWEST));
        }
      }
    }
  }

  @Test
  void aRepairBelowTheMarkKeepsTheEntriesAboveIt() throws IOException {
    peerAnswers = true;
    mark(59, 59);
    disk.spoilSector(NEWEST, 0);
    assertThat(skippedByAStart()).isEqualTo(51);
    assertThat(disk.hasBadSector(NEWEST)).isFalse();
  }

  @Test
  void aBadSectorBehindAFlippedBitIsNoLostTail() {
    disk.damage(NEWEST, 400, 1);
    disk.spoilSector(NEWEST, 900);
    assertRefused(DamagedLogException.class, NEWEST, "is damaged at byte");
  }

  @Test
  void aNodeStopsIfTheRebuiltFileIsUnreadableToo() {
    peerAnswers = true;
    disk.onOpen(
        path -> {
          if (path.equals(NEWEST)) {
            disk.spoilSector(path, 0);
          }
        });
    assertRefused(DamagedLogException.class, NEWEST, "the rebuilt file is damaged too");
  }

  @Test
  void anUnreadableIndexIsRebuilt() {
    disk.spoilSector(LogFiles.index(7), 0);
    assertThat(skippedByAStart()).isEqualTo(51);
    assertThat(disk.exists(LogFiles.index(7))).isTrue();
    assertThat(disk.hasBadSector(LogFiles.index(7))).isFalse();
  }

  @Test
  void aMarkWithOneUnreadableSlotIsReplacedAtomically() {
    SimDisk intact = disk;
    for (int slot : List.of(0, MarkFile.SLOT_DISTANCE)) {
      for (int operation = 1; operation < 12; operation++) {
        disk = intact.copy("data");
        disk.spoilSector(LogFiles.MARK, slot);
        assertThat(LogVerifier.verify(disk).notes()).singleElement().asString().contains("mark");
        disk.crashAtOperation(operation);
        assertThatThrownBy(this::skippedByAStart).isInstanceOf(SimulatedCrash.class);
        disk.crash(Fate.MIXED, new SplittableRandom(operation));

        skippedByAStart();
        assertThat(disk.hasBadSector(LogFiles.MARK)).isFalse();
        assertThat(disk.content(LogFiles.STATE)).isEqualTo(intact.content(LogFiles.STATE));
      }
    }
  }

  @Test
  void withoutAReadableMarkOnlyTheOperatorGivesUpTheVote() {
    disk.spoilSector(LogFiles.MARK, 0);
    disk.spoilSector(LogFiles.MARK, MarkFile.SLOT_DISTANCE);
    assertRefused(DamagedFileException.class, LogFiles.MARK, "Delete this file");
    assertThat(LogVerifier.verify(disk).damages()).isNotEmpty();

    UUID store = LogRepair.state(disk).store();
    disk.remove(LogFiles.MARK);
    assertThat(skippedByAStart()).isZero();
    assertThat(LogRepair.state(disk).store()).isNotEqualTo(store);
  }

  @Test
  void withoutAMarkARepairThatDropsEntriesAlsoDropsTheVote() {
    peerAnswers = true;
    UUID store = LogRepair.state(disk).store();
    disk.remove(LogFiles.MARK);
    disk.damage(NEWEST, 400, 1);
    try (DataDirectory directory = start()) {
      assertThat(directory.log().lastSequence()).isLessThan(ENTRIES);
      assertThat(directory.state().store()).isNotEqualTo(store);
    }
  }

  @Test
  void anUnreadableStateStopsTheNode() {
    disk.spoilSector(LogFiles.STATE, 0);
    assertRefused(DamagedFileException.class, LogFiles.STATE, "needs a new store");
  }

  /** Also checks that the start has changed nothing but indexes. */
  private void assertRefused(Class<? extends StorageException> type, String path, String... text) {
    Map<String, ByteBuffer> before = contents();
    assertThatThrownBy(this::start)
        .isInstanceOf(type)
        .hasMessageStartingWith(disk.describe(path))
        .hasMessageContainingAll(text);
    assertThat(contents()).isEqualTo(before);
  }

  private Map<String, ByteBuffer> contents() {
    return disk.paths().stream()
        .filter(path -> !path.endsWith(".index"))
        .collect(Collectors.toMap(path -> path, path -> ByteBuffer.wrap(disk.content(path))));
  }

  private static Pace paceWith(Map<String, String> byName) {
    byName.forEach(System::setProperty);
    try {
      Settings all = Settings.of(NodeKind.SECONDARY, Map.of());
      return RepairSettings.of(all, all.node().storage()).skipped();
    } finally {
      byName.keySet().forEach(System::clearProperty);
    }
  }

  private void leadWith(List<Seat> seats) {
    try (DataDirectory directory = open(OPTIONS)) {
      directory.saveState(
          directory.state().withMembership(new Membership(new Configuration(1, 1, seats), null)));
    }
  }

  private void mark(long durable, long committed) throws IOException {
    MarkFile file = MarkFile.open(disk, Mark.EMPTY);
    file.write(
        Mark.EMPTY
            .endingAt(durable, source.hashAt(durable))
            .withCommitted(committed, source.hashAt(committed)));
    file.close();
  }

  private long skippedByAStart() {
    try (DataDirectory directory = start()) {
      assertThat(directory.log().lastHash()).isEqualTo(source.lastHash());
      return directory.skippedUpTo();
    }
  }

  private DataDirectory start() {
    return new StartupRepair(NodeKind.MASTER, settings, this, disk, OPTIONS).open(this::open);
  }

  private DataDirectory open(LogOptions options) {
    return DataDirectory.open(disk, "node", UUID::randomUUID, options);
  }

  @Override
  public Set<URI> replicas(NodeState state) {
    return replicas;
  }

  @Override
  public RepairSource framesOf(URI replica) {
    return (from, _) ->
        peerAnswers ? source.frames().get((int) from - 1).bytes() : ByteBuffer.allocate(0);
  }

  @Override
  public RandomGenerator random() {
    return new SplittableRandom(1);
  }

  @Override
  public UUID newStoreId() {
    return UUID.randomUUID();
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public void sleep(Duration time) {
    nanos += time.toNanos();
  }
}
