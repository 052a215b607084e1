package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Compares the search by time with a scan, and measures it. */
class TimeSearchTest {
  private final HashChain chain = new HashChain();
  @TempDir Path root;

  private DataDirectory open(String name, LogOptions options) {
    DataDirectory directory =
        DataDirectory.open(new FileDisk(root.resolve(name)), "master-0", UUID::randomUUID, options);
    directory.log().setOrigin(HashChain.origin(UUID.randomUUID()));
    return directory;
  }

  private void append(SegmentedLog log, long epoch, long timestamp, int entries) {
    log.append(
        FrameCodec.encode(
            chain,
            log.lastHash(),
            log.lastSequence() + 1,
            epoch,
            timestamp,
            null,
            Collections.nCopies(entries, new byte[20])));
  }

  @Test
  void theSearchFindsTheSameEntryAsAScanAlthoughClocksGoBackBetweenEpochs() {
    for (int seed = 0; seed < 20; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      try (DataDirectory directory =
          open("log-" + seed, LogOptions.DEFAULT.withSegmentBytes(4096))) {
        List<Long> timestamps = new ArrayList<>();
        long epoch = 1;
        long now = 50;
        for (int frame = 0; frame < seed * seed / 3; frame++) {
          if (random.nextInt(8) == 0) {
            epoch++;
            now = random.nextInt(150);
          }
          now += random.nextInt(3);
          int entries = 1 + random.nextInt(3);
          append(directory.log(), epoch, now, entries);
          timestamps.addAll(Collections.nCopies(entries, now));
        }
        int older = 0;
        for (long time = 0; time < 250; time++) {
          while (older < timestamps.size() && timestamps.get(older) < time) {
            older++;
          }
          assertThat(directory.log().firstSince(time))
              .as("seed %d, time %d", seed, time)
              .isEqualTo(older + 1);
        }
      }
    }
  }

  /**
   * Searches both logs in turn. Each has five epochs and appends of ten entries. Needs 0.7 GB of
   * disk.
   */
  @Test
  @EnabledIfSystemProperty(named = "replog.benchmark", matches = "true")
  void benchmarkOfOneAndTenMillionEntries() {
    try (DataDirectory small = open("small", LogOptions.DEFAULT);
        DataDirectory large = open("large", LogOptions.DEFAULT)) {
      List<SegmentedLog> logs = List.of(small.log(), large.log());
      int[] appends = {100_000, 1_000_000};
      for (int i = 0; i < 2; i++) {
        for (long time = 0; time < appends[i]; time++) {
          append(logs.get(i), 1 + 5 * time / appends[i], time, 10);
        }
      }
      SplittableRandom random = new SplittableRandom(1);
      long[][] micros = new long[2][5000];
      for (int round = 0; round < micros[0].length; round++) {
        for (int i = 0; i < 2; i++) {
          long time = random.nextInt(appends[i]);
          long began = System.nanoTime();
          long found = logs.get(i).firstSince(time);
          micros[i][round] = (System.nanoTime() - began) / 1000;
          assertThat(found).isEqualTo(10 * time + 1);
        }
      }
      long[] median =
          Arrays.stream(micros)
              .mapToLong(all -> Arrays.stream(all).sorted().toArray()[all.length / 2])
              .toArray();
      System.out.printf(
          "median search: %d us in 1 million entries, %d us in 10 million, ratio %.2f%n",
          median[0], median[1], (double) median[1] / median[0]);
    }
  }
}
