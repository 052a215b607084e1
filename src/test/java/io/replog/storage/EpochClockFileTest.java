package io.replog.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.replog.core.EpochClock;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A wrong reading would delete entries early, so the file is either right or not read. */
class EpochClockFileTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final List<EpochClock> CLOCKS =
      List.of(new EpochClock(1, 5000, 2), new EpochClock(3, 9000, 3));

  private final SimDisk disk = new SimDisk("node");
  private final EpochClockFile file = new EpochClockFile(disk);

  @Test
  void returnsTheReadingsOfItsOwnClusterOnly() throws IOException {
    assertThat(file.read(CLUSTER)).isEmpty();
    file.write(CLUSTER, CLOCKS);
    assertThat(file.read(CLUSTER)).isEqualTo(CLOCKS);
    assertThatIOException()
        .isThrownBy(() -> file.read(new UUID(1, 3)))
        .withMessageContaining("another cluster");
  }

  @Test
  void noticesEveryChangedByteAndEveryCut() throws IOException {
    for (int position = 0; position < 72; position++) {
      for (boolean cuts : List.of(false, true)) {
        file.write(CLUSTER, CLOCKS);
        try (DiskFile open = disk.open(EpochClockFile.NAME, Disk.Access.WRITE)) {
          ByteBuffer one = ByteBuffer.allocate(1);
          assertThat(open.read(one, position)).isOne();
          open.write(one.clear().put(0, (byte) ~one.get(0)), position);
          if (cuts) {
            open.truncate(position);
          }
        }
        assertThatIOException().isThrownBy(() -> file.read(CLUSTER));
      }
    }
  }
}
