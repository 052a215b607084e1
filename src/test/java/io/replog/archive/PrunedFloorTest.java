package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.storage.log.LogRead;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A node that has just read the floor, when another node raises it and prunes the packs below. */
class PrunedFloorTest {
  private static final long FLOOR = 31;

  private final MemoryStore store = new MemoryStore();
  private final SourceLog source = new SourceLog(store).fill(30);
  private final LogStart atFloor = new ArchivedLog(source.directory).startAt(FLOOR);
  private final Archive archive =
      new Archive(
          new Archive.Options("memory", store, Duration.ofSeconds(10), 500, Runnable::run),
          source.log,
          () ->
              NodeState.formatted("secondary-0", SourceLog.CLUSTER).withCluster(SourceLog.CLUSTER));

  PrunedFloorTest() {
    source.log.restartAt(new ArchivedLog(source.directory).startAt(61));
    source.directory.raiseFloor(3);
    assertThat(archive.firstSequence()).isEqualTo(3);
    source.directory.raiseFloor(FLOOR);
    new ArchivedCluster(store, null).prune(false, _ -> {});
  }

  @Test
  void aPrunedEntryIsTrimmed() {
    assertThat(archive.read(3, null, 60)).isEqualTo(new LogRead.Trimmed(FLOOR));
  }

  @Test
  void aPrunedEntryHasNoHash() {
    assertThat(archive.hashAt(4)).isEmpty();
  }

  @Test
  void theLogStartsAtTheFloor() {
    assertThat(archive.start()).isEqualTo(atFloor);
  }

  @Test
  void anEarlyTimeLeadsToTheFloor() {
    assertThat(archive.firstSince(0)).isEqualTo(FLOOR);
  }

  @Test
  void nothingIsNearAPrunedEntry() {
    assertThat(archive.readAhead(3)).isEqualTo(3);
  }

  @Test
  void aMissingPackAboveTheFloorStaysAnError() {
    ObjectName lost = source.directory.objects(EraDirectory.PACK, FLOOR).findFirst().orElseThrow();
    store.delete(lost.key());

    assertThatThrownBy(() -> archive.read(lost.last(), null, 60))
        .isInstanceOfSatisfying(
            ArchiveException.InGap.class,
            gap -> assertThat(gap.afterGap()).isEqualTo(lost.last() + 1));
  }
}
