package io.replog.node.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Era;
import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.CatalogEntry.EpochEnd;
import io.replog.core.stream.Erasure;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EpochEndsTest {
  private static final UUID CLUSTER = new UUID(1, 2);

  @AutoClose
  private final DataDirectory directory =
      DataDirectory.open(new SimDisk("disk"), "node", () -> new UUID(3, 4), LogOptions.DEFAULT);

  @BeforeEach
  void join() {
    directory.saveState(directory.state().withCluster(CLUSTER));
  }

  @Test
  void aNewProcessFindsTheLatestEndsInItsLog() {
    SegmentedLog log = directory.log();
    List<EpochEnd> all = new ArrayList<>();
    for (long epoch = 1; epoch < 80; epoch += 2) {
      for (int i = 0; i <= epoch % 5; i++) {
        long next = log.lastSequence() + 1;
        var payloads = List.of(new byte[1]);
        log.append(
            List.of(
                FrameCodec.encode(
                    new HashChain(), log.lastHash(), next, epoch, 1, null, payloads)));
      }
      all.add(new EpochEnd(epoch, log.lastSequence()));
    }
    all.removeLast(); // has not ended

    assertThat(ends().toCarry()).isEqualTo(all.subList(all.size() - 32, all.size()));
  }

  @Test
  void theEndsOfASavedKeepCountOnlyInItsEra() {
    List<EpochEnd> carried = List.of(new EpochEnd(1, 7));
    directory
        .kept()
        .directory()
        .saveCurrent(
            new CatalogEntry(CLUSTER, 2, 9, null, null, List.of(), Erasure.NONE, 0, carried));
    EpochEnds ends = ends();
    assertThat(ends.reaches(1, 7)).isTrue();
    assertThat(ends.reaches(1, 8)).isFalse();
    assertThat(ends.toCarry()).isEqualTo(carried);

    directory.saveState(directory.state().withPromise(Era.EPOCHS + 1, new UUID(3, 4)));

    assertThat(ends.reaches(1, 7)).isFalse();
    assertThat(ends.toCarry()).isEmpty();
  }

  private EpochEnds ends() {
    return new EpochEnds(directory, new CatalogEntries(directory));
  }
}
