package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.storage.DataDirectory;
import io.replog.storage.FrameSource;
import io.replog.storage.SegmentedLogContract;
import io.replog.storage.SimDisk;
import io.replog.storage.SimDiskListener;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SegmentedLogTest extends SegmentedLogContract {
  @Override
  public Disk disk() {
    return new SimDisk("data");
  }

  @Test
  void anAppendThatCannotCreateASegmentIsRefusedAndSucceedsLater() {
    SimDisk disk = new SimDisk("data");
    LogOptions small = LogOptions.DEFAULT.withSegmentBytes(4096);
    FrameSource source = new FrameSource();
    try (DataDirectory directory = DataDirectory.open(disk, "n", UUID::randomUUID, small)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      SegmentedLog log = directory.log();
      log.append(source.next("x".repeat(3000)));
      Frame next = source.next("y".repeat(3000));
      disk.onOpen(SimDiskListener.TOO_MANY_OPEN_FILES);

      assertThatThrownBy(() -> log.append(next)).isInstanceOf(DiskFullException.class);
      assertThatThrownBy(() -> log.append(next)).isInstanceOf(DiskFullException.class);
      assertThat(log.lastSequence()).isOne();
      assertThat(log.failure()).isNull();

      disk.onOpen(path -> {});
      log.append(next);
      assertThat(log.lastSequence()).isEqualTo(2);
    }
  }

  @Test
  void aLookupInALongFrameIsCachedUntilATruncation() {
    SimDisk disk = new SimDisk("data");
    FrameSource source = new FrameSource();
    try (var directory = DataDirectory.open(disk, "n", UUID::randomUUID, LogOptions.DEFAULT)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      SegmentedLog log = directory.log();
      for (String first : List.of("truncated", "replacement")) {
        log.truncateAfter(0);
        source.cutAfter(0);
        log.append(source.next(first, "x".repeat(200_000)));
        assertThat(log.hashAt(1)).contains(source.frames().getFirst().first().hash());
      }

      disk.damage(LogFiles.segment(1), 100_000, 1); // shows which lookups read the disk

      assertThat(log.hashAt(1)).contains(source.frames().getFirst().first().hash());
      assertThat(log.epochAt(1)).isPositive();
      assertThatThrownBy(() -> log.entryAt(1)).isInstanceOf(DamagedLogException.class);
    }
  }

  @Test
  void aTruncationThatCannotOpenASegmentChangesNothing() {
    SimDisk disk = new SimDisk("data");
    LogOptions small = LogOptions.DEFAULT.withSegmentBytes(4096);
    FrameSource source = new FrameSource();
    try (DataDirectory directory = DataDirectory.open(disk, "n", UUID::randomUUID, small)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      SegmentedLog log = directory.log();
      log.append(source.next("x".repeat(3000)));
      log.append(source.next("y".repeat(3000)));
      disk.onOpen(SimDiskListener.TOO_MANY_OPEN_FILES);

      assertThatThrownBy(() -> log.truncateAfter(1)).isInstanceOf(StorageException.class);
      assertThat(log.lastSequence()).isEqualTo(2);
      assertThat(log.failure()).isNull();

      disk.onOpen(path -> {});
      log.truncateAfter(1);
      assertThat(log.lastSequence()).isOne();
    }
  }

  @Test
  void theHashAndEpochOfAnEntryInABatchAreFound() {
    FrameSource source = new FrameSource();
    try (DataDirectory directory =
        DataDirectory.open(new SimDisk("data"), "n", UUID::randomUUID, LogOptions.DEFAULT)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      SegmentedLog log = directory.log();
      Frame batch = source.next("a", "b", "c");
      log.append(batch);
      log.append(source.next("d"));

      for (Entry entry : batch.entries()) {
        assertThat(log.hashAt(entry.sequence())).contains(entry.hash());
        assertThat(log.epochAt(entry.sequence())).isEqualTo(entry.epoch());
      }
      assertThat(log.epochAt(5)).isZero();
    }
  }
}
