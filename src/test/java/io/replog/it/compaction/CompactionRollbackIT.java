package io.replog.it.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Rolls a cluster back whose compaction has begun by itself after its upgrade. */
@Tag("slow")
class CompactionRollbackIT {
  /** What the changelog asks for. */
  private static final Map<String, String> FOR_ROLLBACK =
      Map.of("REPLOG_COMPACTION_ENABLED", "true", "REPLOG_MESSAGES_SHOW", "messages");

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private TestCluster cluster;

  @Test
  void theReleaseServesAndCompactsTheDataWithTheSettingsOfTheChangelog() {
    ReleasedJar release = ReleasedJar.previous(processes);
    cluster =
        release.start(
            TestCluster.with(processes)
                .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
                .setting("REPLOG_SEGMENT_SIZE", "1MiB"));
    NodeApi master = cluster.master().api();
    long seen = master.append(Append.of("seen")).expect(201).sequence();
    String cursor = master.get("/messages").expect(200).json().text("cursor");

    cluster.nodes().reversed().forEach(node -> replace(node, ReplogProcess.jar(), Map.of()));
    for (int i = 0; i < 20; i++) {
      assertThat(LongLivedData.waste(master)).isEqualTo(201);
    }
    Wait.untilAsserted(
        "compaction passes the first message",
        TestNode.TO_START,
        () ->
            assertThat(master.cluster().number("compaction", "boundary")).isGreaterThan(seen + 1));
    String trim = "{\"before\":" + master.lastSequence() + "}";
    Wait.untilAsserted(
        "a trim takes raw entries after the first message",
        TestNode.TO_START,
        () ->
            assertThat(master.post("/trim", trim).expect(200).json().number("firstSequence"))
                .isGreaterThan(seen + 1));
    LongLivedData data = new LongLivedData(master);
    data.growAndCompact(master);

    for (TestNode node : cluster.nodes().reversed()) {
      replace(node, release.path(), FOR_ROLLBACK);
      data.assertServedBy(node.api());
    }
    data.growAndCompact(master);
    for (TestNode node : cluster.nodes()) {
      data.assertServedBy(node.api());
      assertThat(LongLivedData.read(node.api(), "/messages").expect(200).json().strings("messages"))
          .containsExactly("message 0", "message 1", "message 2", "message 3");
    }

    // the catalogs of the release still name the last given-up message
    replace(cluster.master(), ReplogProcess.jar(), Map.of());
    assertThat(
            LongLivedData.read(master, "/messages?after=" + cursor)
                .expect(200)
                .json()
                .strings("messages"))
        .containsExactly("message 0", "message 1", "message 2", "message 3");
  }

  private void replace(TestNode node, Path version, Map<String, String> settings) {
    node.process().stop();
    node.process().setJar(version);
    settings.forEach(node.process()::setVariable);
    node.start();
    cluster.awaitWhole();
  }
}
