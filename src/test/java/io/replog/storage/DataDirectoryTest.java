package io.replog.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.Checksum;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.recovery.LogVerifier;
import io.replog.storage.recovery.StateFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DataDirectoryTest {
  private final SimDisk disk = new SimDisk("data");

  private DataDirectory open(String node) {
    return DataDirectory.open(disk, node, UUID::randomUUID, LogOptions.DEFAULT);
  }

  static NodeState full() {
    Configuration committed =
        new Configuration(
            2,
            7,
            List.of(
                new Seat("secondary-0", new UUID(1, 2), "http://127.0.0.1:8081"),
                new Seat("http://a b%\n:1=x", null, "")));
    Configuration proposed = new Configuration(3, 8, List.of());
    return new NodeState(
        "no de\n%ü",
        NodeRole.MASTER,
        new UUID(3, 4),
        FrameSource.CLUSTER,
        new NodeState.Epoch(5, new UUID(5, 6)),
        new NodeState.Epoch(4, new UUID(7, 8)),
        3,
        new Membership(committed, proposed),
        NodeState.FIRST_FORMAT);
  }

  @Test
  void anEmptyDirectoryIsFormattedAndKeepsItsIds() {
    NodeState state;
    try (DataDirectory directory = open("secondary-0")) {
      state = directory.state();
      assertThat(state.clusterId()).isNull();
    }
    try (DataDirectory directory = open(null)) {
      assertThat(directory.state()).isEqualTo(state);
    }
  }

  @Test
  void anotherNodeIdIsRejectedWithAMessageThatNamesBoth() {
    open("secondary-0").close();
    assertThatThrownBy(() -> open("secondary-1"))
        .isInstanceOf(WrongNodeException.class)
        .hasMessageContaining("secondary-0")
        .hasMessageContaining("secondary-1");
    open("secondary-0").close();
  }

  @Test
  void aDirectoryCanBeOpenedOnlyOnce() {
    try (DataDirectory directory = open("s")) {
      assertThat(directory.lostTail()).isNull();
      assertThatThrownBy(() -> open("s")).isInstanceOf(DirectoryInUseException.class);
      assertThatThrownBy(() -> LogVerifier.verify(disk))
          .isInstanceOf(DirectoryInUseException.class);
    }
  }

  @Test
  void anUnformattedDirectoryNeedsANodeId() {
    assertThatThrownBy(() -> open(null)).hasMessageContaining("no node id");
  }

  @Test
  void aLogWithoutAStateFileIsRejected() {
    try (DataDirectory directory = open("s")) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      directory.log().append(new FrameSource().next("one"));
    }
    disk.remove(LogFiles.STATE);
    assertThatThrownBy(() -> open("s"))
        .isInstanceOf(DamagedFileException.class)
        .hasMessageContaining("missing although there is a log");
  }

  @Test
  void aLogOfAnotherClusterThanItsStateIsRejected() {
    NodeState state;
    try (DataDirectory directory = open("s")) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      directory.log().append(new FrameSource().next("one"));
      state = directory.state();
      assertThatThrownBy(() -> directory.saveState(state.withCluster(new UUID(1, 1))))
          .isInstanceOf(IllegalArgumentException.class);
    }
    disk.put(LogFiles.STATE, StateFile.format(state.withCluster(new UUID(1, 1))).getBytes(UTF_8));
    assertThatThrownBy(() -> open("s")).hasMessageContaining("belong to different clusters");
  }

  @Test
  void everyStateIsReadAsItWasWritten() {
    for (NodeState state : List.of(full(), NodeState.formatted("n", new UUID(9, 9)))) {
      String text = StateFile.format(state);
      assertThat(StateFile.parse("state", ByteBuffer.wrap(text.getBytes(UTF_8)))).isEqualTo(state);
    }
  }

  @Test
  void aStateFileWithAnyFlippedBitIsRejected() {
    byte[] text = StateFile.format(full()).getBytes(UTF_8);
    for (int bit = 0; bit < text.length * 8; bit++) {
      byte[] flipped = text.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThatThrownBy(() -> StateFile.parse("data/state", ByteBuffer.wrap(flipped)))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("data/state");
    }
    for (int length = 0; length < text.length; length++) {
      ByteBuffer cut = ByteBuffer.wrap(text, 0, length);
      assertThatThrownBy(() -> StateFile.parse("data/state", cut))
          .isInstanceOf(DamagedFileException.class)
          .hasMessageMatching("(?s)data/state, line [0-9]+: .*");
    }
  }

  @Test
  void randomLinesAreRejectedAsDamage() {
    for (long seed = 0; seed < 3000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      String text = "format=1\nnode=n\nstore=" + new UUID(1, 1) + "\ncluster=-\n";
      byte[] more = new byte[random.nextInt(100)];
      random.nextBytes(more);
      String body = text + new String(more, UTF_8) + "\n";
      byte[] covered = body.getBytes(UTF_8);
      String whole = body + "crc32c=%08x\n".formatted(Checksum.of(covered, 0, covered.length));
      assertThatThrownBy(() -> StateFile.parse("state", ByteBuffer.wrap(whole.getBytes(UTF_8))))
          .as("seed %d", seed)
          .isInstanceOf(DamagedFileException.class);
    }
  }

  @Test
  void aFailedSaveOnAFullDiskKeepsTheOldState() {
    try (DataDirectory directory = open("s")) {
      NodeState before = directory.state();
      disk.remove(LogFiles.RESERVE); // the node has already deleted the reserve
      disk.setCapacity(disk.used() + 10);
      assertThatThrownBy(() -> directory.saveState(before.withPromise(1, new UUID(1, 1))))
          .isInstanceOf(DiskFullException.class);
      assertThat(directory.state()).isEqualTo(before);
      disk.setCapacity(Long.MAX_VALUE);
      directory.saveState(before.withPromise(2, new UUID(1, 1)));
    }
    try (DataDirectory directory = open("s")) {
      assertThat(directory.state().promisedEpoch()).isEqualTo(2);
    }
  }

  @Test
  void aNodeWithoutFileDescriptorsKeepsItsStateAndRecovers() {
    try (DataDirectory directory = open("s")) {
      NodeState before = directory.state();
      disk.onOpen(SimDiskListener.TOO_MANY_OPEN_FILES);
      assertThatThrownBy(() -> directory.saveState(before.withPromise(1, new UUID(1, 1))))
          .isInstanceOf(DiskFullException.class);
      assertThat(directory.lackOfRoom()).contains("Zu viele offene Dateien");
      assertThat(directory.state()).isEqualTo(before);

      disk.onOpen(path -> {});

      assertThat(directory.lackOfRoom()).isNull();
      directory.saveState(before.withPromise(2, new UUID(1, 1)));
      assertThat(disk.list("")).doesNotContain(LogFiles.RESERVE_PROBE);
    }
  }

  @Test
  void theReserveMakesRoomForTheStateOnAFullDisk() {
    try (DataDirectory directory = open("s")) {
      assertThat(disk.exists(LogFiles.RESERVE)).isTrue();
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      disk.setCapacity(disk.used());
      NodeState promised = directory.state().withPromise(7, new UUID(1, 1));

      directory.saveState(promised);

      disk.setCapacity(disk.used()); // appends take all that is free
      promised = promised.withPromise(8, new UUID(1, 1));
      directory.saveState(promised);

      assertThat(directory.lackOfRoom()).isNotNull();
      assertThat(directory.state()).isEqualTo(promised);
      disk.setCapacity(Long.MAX_VALUE);
      assertThat(directory.lackOfRoom()).isNull();
      assertThat(disk.exists(LogFiles.RESERVE)).isTrue();
    }
    try (DataDirectory directory = open("s")) {
      assertThat(directory.state().promisedEpoch()).isEqualTo(8);
    }
  }
}
