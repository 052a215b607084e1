package io.replog.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Cursor;
import io.replog.storage.log.RollbackFile;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RollbackFileTest {
  /** Every reader can make the node search this file. */
  @Test
  void findsEveryEntryAmongLongAndShortLinesWithoutParsingTheMessages() {
    SimDisk disk = new SimDisk("data");
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, DamageTest.OPTIONS)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      FrameSource source = new FrameSource();
      String decoy = "\",\"hash\":\"" + "0".repeat(64) + "\"}\n";
      for (String message :
          List.of("kept", "x".repeat(50_000), "", decoy, "\1".repeat(9000), "a", "b")) {
        directory.log().append(source.next(message));
      }
      RollbackFile.write(directory.log(), 2, 7);
      disk.damage("rolled-back-2-7-7.ndjson", 1000, 'x' ^ '"');

      for (long sequence = 2; sequence <= 7; sequence++) {
        assertThat(directory.log().truncationOf(Cursor.of(sequence, source.hashAt(sequence))))
            .contains(new RollbackFile.Truncation(Cursor.of(1, source.hashAt(1)), 1));
        assertThat(directory.log().truncationOf(Cursor.of(sequence, source.hashAt(1)))).isEmpty();
      }
    }
  }

  /** The whole JSON of the largest batch does not fit into the default heap. */
  @Test
  void theLinesOfOneBatchAreWrittenInParts() {
    SimDisk disk = new SimDisk("data");
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, DamageTest.OPTIONS)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      byte[] escapedInJson = "\1".repeat(1000).getBytes(UTF_8);
      directory
          .log()
          .append(new FrameSource().next(null, Collections.nCopies(4000, escapedInJson)));
      long before = disk.operations();

      RollbackFile.write(directory.log(), 1, 7);

      byte[] file = disk.content("rolled-back-1-4000-7.ndjson");
      assertThat(disk.operations() - before).isGreaterThan(file.length >> 20);
      assertThat(new String(file, UTF_8).lines())
          .hasSize(4000)
          .allMatch(line -> line.startsWith("{\"sequence\":"));
    }
  }
}
