package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Takes uncompacted streams of the last release, with forks, a TTL, a producer, a position, {@code
 * streams} files and an archive, through an upgrade and back. Each version leads a mixed cluster.
 */
@Tag("slow")
class StreamsUpgradeIT {
  private static final String STREAMS = "/v1/stream/";
  private static final String POSITION = "/v1/readers/mailer/orders";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private ReleasedJar release;
  private TestCluster cluster;
  private String firstOffset;
  private String position;

  /** The content of the stream {@code orders}: one digit for each append of its producer. */
  private String orders = "";

  @Test
  void streamsSurviveAnUpgradeAndARollback() throws Exception {
    release = ReleasedJar.previous(processes);
    String archive = "file://" + processes.newDirectory("archive").toAbsolutePath();
    cluster =
        release.start(
            TestCluster.with(processes)
                .masters(2)
                .setting("REPLOG_COMPACTION_ENABLED", "false")
                .setting("REPLOG_ARCHIVE_URL", archive)
                .setting("REPLOG_ARCHIVE_INTERVAL", "100ms")
                .setting("REPLOG_SEGMENT_SIZE", "1MiB")
                .setting("REPLOG_RETENTION_BYTES", "1MiB")
                .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB"));
    write("PUT", "orders", "", "Stream-TTL", "3600").expect(201);
    write("PUT", "large", "").expect(201);
    fork("orders", "fork-0");
    advance();
    firstOffset = position;
    write("PUT", "source", "inherited").expect(201);
    fork("source", "heir");
    write("DELETE", "source", "").expect(204);

    for (Path version : List.of(ReplogProcess.jar(), release.path())) {
      fillUntilTrimmed();
      TestNode leader = cluster.awaitActive();
      TestNode standby = cluster.otherMaster(leader);
      replace(version, standby, cluster.secondary(0));
      advanceAndCheck();
      replace(version, leader);
      advanceAndCheck();
      replace(version, cluster.secondary(1));
      advanceAndCheck();
      if (!version.equals(release.path())) {
        assertReleasedProgramsWork();
      }
    }

    write("DELETE", "heir", "").expect(204);
    write("PUT", "source", "").expect(201);
    assertThat(release.run("archive", "verify", archive)).contains("entries 1 to", "are intact");
  }

  private void replace(Path version, TestNode... nodes) {
    for (TestNode node : nodes) {
      node.process().stop();
      assertThat(node.data().resolve("streams")).exists();
      node.process().setJar(version);
      node.start();
    }
    cluster.awaitWhole();
  }

  /** Leaves all earlier appends only in the archive. */
  private void fillUntilTrimmed() {
    NodeApi master = cluster.awaitActive().api();
    long last = master.lastSequence();
    for (int i = 0; i < 10; i++) {
      write("POST", "large", "x".repeat(500_000)).expect(204);
    }
    Wait.until(
        "retention passes the streams",
        TestNode.TO_START,
        () -> master.cluster().number("firstSequence") > last);
  }

  /** Appends, stores the position, and replaces the fork. */
  private void advance() {
    int number = orders.length();
    position = produce(number).expect(200).header("Stream-Next-Offset").orElseThrow();
    orders += number;
    cluster
        .awaitActive()
        .api()
        .send("PUT", POSITION, "text/plain", position.getBytes(UTF_8))
        .expect(204);
    fork("orders", "fork-" + (number + 1));
    write("DELETE", "fork-" + number, "").expect(204);
  }

  private void advanceAndCheck() {
    cluster.nodes().forEach(this::assertServesStreams);
    produce(orders.length() - 1).expect(204);
    advance();
    cluster.nodes().forEach(this::assertServesStreams);
  }

  private void assertServesStreams(TestNode node) {
    NodeApi api = node.api();
    Wait.untilAsserted(
        node.id() + " serves the streams",
        TestNode.TO_START,
        () -> {
          Answer whole = api.get(STREAMS + "orders").expect(200);
          assertThat(whole.body()).isEqualTo(orders);
          assertThat(whole.header("Stream-Up-To-Date")).contains("true");
          assertThat(whole.header("Stream-Next-Offset")).contains(position);
          assertThat(api.get(STREAMS + "orders?offset=" + firstOffset).expect(200).body())
              .isEqualTo(orders.substring(1));
          assertThat(api.send("HEAD", STREAMS + "orders", "", new byte[0]).header("Stream-TTL"))
              .contains("3600");
          assertThat(api.get(POSITION).expect(200).body().strip()).isEqualTo(position);
          assertThat(api.get(STREAMS + "fork-" + orders.length()).expect(200).body())
              .isEqualTo(orders);
          api.get(STREAMS + "fork-" + (orders.length() - 1)).expect(404);
          assertThat(api.get(STREAMS + "heir").expect(200).body()).isEqualTo("inherited");
          api.get(STREAMS + "source").expect(410);
        });
  }

  private void assertReleasedProgramsWork() throws Exception {
    assertThat(release.call(ReleasedStreamClient.class, cluster.awaitActive().url()))
        .isEqualTo(
            List.of("last [3]", "worked [1,2,3]", "stored true", "closed true", "large 5000000"));
    String url = "--url=" + cluster.awaitActive().url();
    write("PUT", "notes", "").expect(201);
    release.run("stream", "append", "notes", "hello", url);
    release.run("stream", "close", "notes", url);
    assertThat(release.run("stream", "follow", "notes", "--reader", "r", url)).contains("hello");
    assertThat(release.run("stream", "read", "orders", url)).contains(orders);
    assertThat(release.run("stream", "list", url)).contains("orders", "mailer");
    assertThat(release.run("status", url)).contains("READ_WRITE");
  }

  private Answer produce(int number) {
    return write(
        "POST",
        "orders",
        "" + number,
        "Producer-Id",
        "p",
        "Producer-Epoch",
        "0",
        "Producer-Seq",
        "" + number);
  }

  private void fork(String source, String name) {
    write("PUT", name, "", "Stream-Forked-From", STREAMS + source).expect(201);
  }

  private Answer write(String method, String name, String body, String... headers) {
    return cluster
        .awaitActive()
        .api()
        .send(method, STREAMS + name, "text/plain", body.getBytes(UTF_8), headers);
  }
}
