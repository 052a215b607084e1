package io.replog.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.archive.ArchiveNote;
import io.replog.core.Cursor;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.RollbackFile;
import io.replog.storage.log.RolledBackStreams;
import io.replog.storage.recovery.LogVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Bad sectors in the files that a node has only on occasion. */
class UnreadableFilesTest {
  private final SimDisk disk = new SimDisk("data");

  @Test
  void aReadGetsAllBytesBeforeTheSector() throws IOException {
    disk.put("file", new byte[2000]);
    disk.spoilSector("file", 1100);
    ByteBuffer bytes = ByteBuffer.allocate(2000).position(7);
    try (DiskFile file = disk.open("file", Disk.Access.READ)) {
      assertThat(file.readUpToDamage(bytes, 100))
          .hasMessageStartingWith("data/file cannot be read at byte 1024: ");
      assertThat(bytes.position()).isEqualTo(7 + 924);
      assertThat(file.read(bytes.clear(), 1536)).isEqualTo(464);
    }
  }

  @Test
  void neitherASingleFailureNorAClosedFileIsDamage() throws IOException {
    int[] calls = {0};
    UnreadableException.SystemRead failsOnce =
        (into, position) -> {
          int count = (int) Math.min(into.remaining(), 700 - position);
          into.put(new byte[count]);
          if (calls[0]++ == 0) {
            throw new IOException("once");
          }
          return count;
        };
    ByteBuffer bytes = ByteBuffer.allocate(2000);
    assertThat(UnreadableException.read(failsOnce, "file", bytes, 0)).isEqualTo(700);
    assertThat(bytes.position()).isEqualTo(700);

    UnreadableException.SystemRead closed =
        (_, _) -> {
          throw new ClosedChannelException();
        };
    assertThatThrownBy(() -> UnreadableException.read(closed, "file", bytes, 0))
        .isInstanceOf(ClosedChannelException.class);
  }

  @Test
  void rolledBackEntriesAreLeftToTheOperator() throws IOException {
    String name = "rolled-back-1-1-7.ndjson";
    FrameSource source = new FrameSource();
    try (DataDirectory directory = open()) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      directory.log().append(source.next("gone"));
      RollbackFile.write(directory.log(), 1, 7);
      Cursor cursor = Cursor.of(1, source.lastHash());
      assertThat(directory.log().truncationOf(cursor)).isPresent();

      disk.spoilSector(name, 0);

      List<String> opened = new ArrayList<>();
      disk.onOpen(opened::add);
      assertThat(directory.log().truncationOf(cursor)).isEmpty();
      assertThat(directory.log().truncationOf(cursor)).isEmpty();
      assertThat(opened).as("one attempt, and so one warning").containsExactly(name);
      assertThat(RolledBackStreams.in(disk, name, 0)).isEqualTo(RolledBackStreams.Content.MIXED);
    }
    assertThat(LogVerifier.verify(disk).damages())
        .singleElement()
        .asString()
        .contains(name, "cannot be read");
  }

  @Test
  void aProofIsNeverForgottenWithoutTheOperator() {
    try (DataDirectory directory = open()) {
      ProofFiles proofs = new ProofFiles(directory);
      proofs.write("liar", "{}");
      disk.spoilSector("evidence/liar.json", 0);
      assertThatThrownBy(proofs::read)
          .isInstanceOf(DamagedFileException.class)
          .hasMessageContainingAll("data/evidence/liar.json cannot be read", "from another node");
    }
  }

  @Test
  void theNoteOfARebuiltCatalogIsWrittenAgain() throws IOException {
    KeptDirectory kept = new KeptDirectory(disk);
    kept.noteRebuild(5);
    disk.spoilSector("kept/rebuilt", 0);
    assertThat(kept.hasNotedRebuild(5)).isFalse();
    kept.noteRebuild(5);
    assertThat(kept.hasNotedRebuild(5)).isTrue();
  }

  @Test
  void theNoteOfAnArchiveStillSaysThatThereIsOne() {
    disk.put(ArchiveNote.FILE, new byte[16]);
    disk.spoilSector(ArchiveNote.FILE, 0);
    assertThat(new ArchiveNote(disk).hasArchive()).isTrue();
    assertThat(disk.hasBadSector(ArchiveNote.FILE)).isFalse();
    assertThat(new ArchiveNote(disk.afterPowerFailure()).hasArchive()).isTrue();
  }

  private DataDirectory open() {
    return DataDirectory.open(disk, "node", UUID::randomUUID, DamageTest.OPTIONS);
  }
}
