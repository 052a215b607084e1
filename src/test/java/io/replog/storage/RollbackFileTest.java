package io.replog.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.storage.log.RollbackFile;
import java.util.Collections;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RollbackFileTest {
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
