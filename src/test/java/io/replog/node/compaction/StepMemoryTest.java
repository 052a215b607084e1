package io.replog.node.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.config.HeapShares;
import io.replog.core.LogStart;
import io.replog.core.stream.Caps;
import io.replog.core.stream.ForkTable;
import io.replog.core.stream.Liveness;
import io.replog.node.retention.StepTrimmer.Goals;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentedLog;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory that a step needs for a file with as many entries as possible. */
@Tag("slow")
class StepMemoryTest {
  @Test
  void aFullFileOfTinyAppendsFitsBesideATableAtItsLimit(@TempDir Path directory) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:NewRatio=5",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                FullFile.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
  }

  /** Builds and rewrites a file with default segments, beside a node's own quarter of the heap. */
  static final class FullFile {
    public static void main(String[] arguments) throws Exception {
      HeapShares heap = HeapShares.OF_PROCESS;
      byte[] own = {};
      FileDisk disk = new FileDisk(Path.of(arguments[0]));
      try (var data = DataDirectory.open(disk, "master-0", UUID::randomUUID, LogOptions.DEFAULT)) {
        data.saveState(data.state().withCluster(ForkTable.CLUSTER));
        SegmentedLog log = data.log();
        ForkTable table = new ForkTable(40 << 20, log::append);
        table.create("s", Caps.NONE);
        System.gc(); // the program and its log have taken a part of that quarter
        long used = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
        own = new byte[(int) (heap.heapBytes() / 4 - used)];
        ManyForksTest.Shape.FORK_AT_EACH_OFFSET.build(
            table, _ -> table.table.memoryBytes() < heap.table());
        LogStart start = new LogStart(log.lastSequence() + 1, log.lastHash(), 1, 0);
        int appends = StepPlanner.fileBytes(log.segmentBytes()) / 50;
        for (int i = 0; i < appends; i++) {
          // the step and its audit index the forks for these appends, when the file is nearly full
          table.append(i / 2 == appends / 4 ? "0" : "s", 1);
        }

        Catalog built =
            run(data, table, Catalog.emptyAt(start), new Step.FromLog(table.last() + 1));
        assertThat(built.boundary().sequence()).as("a full file").isLessThan(table.last());
        Catalog rewritten = run(data, table, built, new Step.Rewrite(built.files()));
        assertThat(rewritten.files().getFirst().name()).isEqualTo(built.files().getFirst().name());
      } finally {
        Reference.reachabilityFence(own);
      }
    }

    private static Catalog run(DataDirectory data, ForkTable table, Catalog catalog, Step step) {
      long end = table.last() + 1;
      Situation now =
          new Situation(
              catalog,
              List.of(),
              Set.of(),
              table.table.snapshot(),
              table.last(),
              List.of(),
              0,
              end,
              0,
              end,
              end,
              1,
              new Goals(0, 0, 0),
              OptionalDouble.empty(),
              Long.MAX_VALUE,
              0,
              (_, _, _) -> 0);
      Liveness liveness = new Liveness(now.table(), table);
      return new StepBuilder(data.log(), new StepFiles(data.kept()), now, liveness)
          .build(step, new Refusals(null));
    }
  }
}
