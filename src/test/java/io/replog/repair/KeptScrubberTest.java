package io.replog.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFileWriter;
import io.replog.storage.kept.KeptLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class KeptScrubberTest {
  @Test
  void aRoundMarksOnlyTheDamagedAndTheMissingFilesForRepair() throws IOException {
    SimDisk disk = new SimDisk("node");
    KeptDirectory directory = new KeptDirectory(disk);
    List<Catalog.File> files = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      try (var draft = directory.draft()) {
        KeptFileWriter writer = new KeptFileWriter(draft::write, 100);
        writer.addAppend("s", i, i, List.of(new KeptEntry(i, new byte[50])));
        files.add(writer.finish(new LogStart(i + 1, LogStart.ORIGIN.hashBefore(), 1, 1), 0, i));
        draft.install(files.getLast().name());
      }
    }
    Catalog catalog = new Catalog(1, files.getLast().end(), LogStart.ORIGIN, 1, 0, files);
    Hash name = directory.save(catalog);
    KeptLog kept = new KeptLog(directory, () -> 4);
    kept.publish(catalog);
    disk.damage(KeptDirectory.path(name), 5, 1);
    disk.damage(KeptDirectory.path(files.get(1).name()), 20, 1);
    disk.delete(KeptDirectory.path(files.get(2).name()));

    List<Integer> paced = new ArrayList<>();
    KeptScrubber round = new KeptScrubber(kept, new SplittableRandom(1), paced::add);
    List<Long> pacedOfEach = new ArrayList<>();
    while (round.remaining() > 0) {
      paced.clear();
      round.checkNext();
      pacedOfEach.add(paced.stream().mapToLong(bytes -> bytes).sum());
    }
    assertThat(pacedOfEach).hasSize(3).contains(files.getFirst().bytes());

    assertThat(directory.has(name)).isFalse();
    assertThat(files).map(file -> directory.has(file.name())).containsExactly(true, false, false);
  }
}
