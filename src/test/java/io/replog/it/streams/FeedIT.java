package io.replog.it.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.Json;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A consumer follows the feed over HTTP through a takeover, and is away during an erasure. A master
 * of the last release applies, compacts and exports the appends, and keeps their times.
 */
@Tag("slow")
@Timeout(600)
class FeedIT {
  private static final String FEED = "/v1/feed?prefix=orders/&prefix=invoices/&limit=1";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void aConsumerEqualsARebuildAfterATakeoverAnErasureAndAnImport() throws Exception {
    TestCluster cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(1)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .make()
            .start();
    TestNode first = cluster.awaitActive();
    TestNode second = cluster.otherMaster(first);
    NodeApi secondary = cluster.secondary(0).api();
    Consumer consumer = new Consumer();
    Instant began = Instant.now().minusSeconds(1);
    commit(first.api(), 1);
    consumer.catchUp(secondary);

    var waiting = second.api().getLater(FEED + "&wait=30000&after=" + consumer.cursor);
    commit(first.api(), 2);
    consumer.take(waiting.join().expect(200).json());
    assertThat(consumer.streams()).contains("orders/2");

    first.process().kill();
    cluster.awaitActive();
    commit(second.api(), 3);
    consumer.catchUp(second.api());
    assertThat(consumer.rows).hasSize(6);

    // the released master applies these entries, and then compacts them
    commit(second.api(), 4);
    second.api().delete("/v1/stream/orders/1").expect(204);
    second.api().delete("/v1/stream/orders/2").expect(204);
    commit(second.api(), 2);
    List<Json> timed = new Consumer().catchUp(secondary).rows;
    ReleasedJar release = ReleasedJar.previous(processes);
    first.process().setJar(release.path());
    first.start();
    cluster.awaitWhole();
    second.process().stop();
    cluster.awaitActive();
    second.start();
    first.api().get(FEED).expectProblem(404, "not-found");
    commit(first.api(), 5);
    erase(first.api());

    consumer.catchUp(secondary);
    assertThat(consumer.resumes).isOne();
    assertThat(consumer.streams()).doesNotContain("orders/1");
    assertThat(consumer.rows)
        .isEqualTo(new Consumer().catchUp(second.api()).rows)
        .startsWith(timed.toArray(Json[]::new));
    assertThat(timed).allMatch(row -> Instant.parse(row.text("time")).isAfter(began));
    assertThat(consumer.rows.getLast().has("time")).isFalse();

    Path export = Files.createDirectories(processes.newDirectory("export")).resolve("log");
    release.run("export", "--file", export.toString(), "--url=" + first.url());
    cluster.nodes().forEach(node -> node.process().kill());
    TestCluster target = TestCluster.with(processes).secondaries(0).registering().make();
    target.master().process().setVariable("REPLOG_STREAMS_ENABLED", "false");
    TestNode imported = target.start().master();
    new Jobs(imported).replog(0, "import --renumber " + export);

    Consumer rebuilt = new Consumer();
    rebuilt.wholeCommits = timed.size();
    assertThat(rebuilt.catchUp(imported.api()).rows).isEqualTo(consumer.rows);
    assertThat(
            imported
                .api()
                .get(FEED + "&after=" + consumer.cursor)
                .expectProblem(410, "gone")
                .has("resumeCursor"))
        .isFalse();
  }

  private static void commit(NodeApi master, int number) {
    String writes =
        """
        {"atomic":true,"writes":[
          {"stream":"orders/%1$d","append":[{"n":%1$d}],"create":{}},
          {"stream":"other/%1$d","append":[0],"create":{}},
          {"stream":"invoices/%1$d","append":[{"n":%1$d}],"create":{}}]}
        """
            .formatted(number);
    Wait.until(
        "the master takes writes",
        TestNode.TO_START,
        () -> master.get("/v1/streams").status() == 200);
    master.post("/v1/writes", writes).expect(200);
  }

  private static void erase(NodeApi master) {
    long seal =
        master.post("/erase", "{\"giveUpHistory\":true}").expect(202).json().number("sequence");
    Wait.untilAsserted(
        "the erasure is complete",
        TestNode.TO_LOAD,
        () ->
            assertThat(master.get("/erase").expect(200).json().number("erasedBefore"))
                .isEqualTo(seal));
  }

  /** Keeps every append of the existing streams, in the order of the feed. */
  private static final class Consumer {
    final List<Json> rows = new ArrayList<>();
    String cursor = "null";
    int resumes;

    /** An import splits the commits without a time, so only so many rows must come in pairs. */
    int wholeCommits = Integer.MAX_VALUE;

    Consumer catchUp(NodeApi node) {
      for (boolean isUpToDate = false; !isUpToDate; ) {
        Answer answer = LongLivedData.read(node, FEED + "&after=" + cursor);
        if (answer.status() == 410) {
          resume(node, answer.json().text("resumeCursor"));
        } else {
          take(answer.expect(200).json());
          isUpToDate = answer.json().bool("upToDate");
        }
      }
      return this;
    }

    void take(Json page) {
      for (Json change : page.list("changes")) {
        if (change.text("kind").equals("append")) {
          rows.add(change);
        } else {
          rows.removeIf(row -> row.text("stream").equals(change.text("stream")));
        }
      }
      cursor = page.text("cursor");
      if (!page.list("changes").isEmpty() && rows.size() <= wholeCommits) {
        assertThat(page.list("changes").getLast().text("stream")).startsWith("invoices/");
      }
    }

    Set<String> streams() {
      return rows.stream().map(row -> row.text("stream")).collect(Collectors.toSet());
    }

    private void resume(NodeApi node, String resumeCursor) {
      Set<String> listed =
          LongLivedData.read(node, "/v1/streams").expect(200).json().list("streams").stream()
              .map(stream -> stream.text("name") + " " + stream.text("id"))
              .collect(Collectors.toSet());
      rows.removeIf(row -> !listed.contains(row.text("stream") + " " + row.text("id")));
      cursor = resumeCursor;
      resumes++;
    }
  }
}
