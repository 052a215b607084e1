package io.replog.storage.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.storage.SimDisk;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class SetAsideTest {
  @Test
  void aGivenUpFileThatCannotBeOpenedMayBeTheLastCopy() throws IOException {
    SimDisk disk = new SimDisk("master-0");
    KeptDirectory directory = new KeptDirectory(disk);
    Hash name = Hash.parse("a".repeat(64));
    disk.createDirectory("kept");
    disk.put(KeptDirectory.path(name), new byte[] {1});
    disk.onOpen(
        _ -> {
          throw new IOException("Input/output error");
        });

    directory.setAsideIntact(List.of(name));

    assertThat(disk.content(KeptDirectory.path(name) + ".set-aside")).containsExactly(1);
  }
}
