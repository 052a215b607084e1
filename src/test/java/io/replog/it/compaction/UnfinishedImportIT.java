package io.replog.it.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.ReplogClient;
import io.replog.client.Write;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The import of a compacted log stops between the two appends of a commit. */
@Tag("slow")
@Timeout(300)
class UnfinishedImportIT {
  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Path whole;
  private static Path part;

  @BeforeAll
  static void export() throws Exception {
    TestNode master =
        loneMaster()
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .make()
            .start()
            .master();
    try (var client = new ReplogClient(master.url())) {
      client.commit(List.of(append("stock"), append("order")));
    }
    new LongLivedData(master.api()).growAndCompact(master.api());
    whole = Files.createDirectories(processes.newDirectory("export")).resolve("whole");
    new Jobs(master).replog(0, "export --file " + whole);
    master.process().kill();

    List<String> lines = Files.readAllLines(whole);
    assertThat(lines.getFirst()).isEqualTo("{\"version\":2}");
    long before = lines.stream().takeWhile(line -> !line.contains("stream append stock ")).count();
    part = Files.write(whole.resolveSibling("part"), lines.subList(0, (int) before + 1));
  }

  @Test
  void noNodeConfirmsAReadUntilTheImportHasFinished() {
    TestNode node = importPart();
    node.process().stop();
    node.start();
    node.awaitReady();
    for (String path : List.of("/v1/stream/order", "/v1/streams")) {
      assertThat(node.api().get(path).expect(503).body()).contains("replog import");
    }

    new Jobs(node).replog(0, "import --renumber " + whole);

    assertThat(node.api().get("/v1/stream/stock").expect(200).body()).isEqualTo("stock");
    assertThat(node.api().get("/v1/stream/order").expect(200).body()).isEqualTo("order");
    assertThat(node.api().get("/v1/streams").expect(200).body()).doesNotContain("__ds");
  }

  @Test
  void enablingStreamsGivesTheRestOfTheImportUp() {
    TestNode node = importPart();
    node.process().stop();
    node.process().setVariable("REPLOG_STREAMS_ENABLED", "true");
    node.start();
    node.awaitReady();

    assertThat(LongLivedData.read(node.api(), "/v1/streams").expect(200).body())
        .doesNotContain("__ds");
  }

  private static TestNode importPart() {
    TestCluster cluster = loneMaster().registering().make();
    cluster.master().process().setVariable("REPLOG_STREAMS_ENABLED", "false");
    TestNode node = cluster.start().master();
    assertThat(new Jobs(node).replog(1, "import --renumber " + part)).contains("is incomplete");
    return node;
  }

  private static TestCluster.Plan loneMaster() {
    return TestCluster.with(processes).secondaries(0);
  }

  private static Write append(String stream) {
    var options = AppendOptions.NONE.withCreate(true);
    return Write.append(stream, options, "text/plain", stream.getBytes(UTF_8));
  }
}
