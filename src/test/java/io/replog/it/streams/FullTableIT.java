package io.replog.it.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator gets room in a table of streams that producers with their own ids have filled. */
@Tag("slow")
class FullTableIT {
  private static final int LIMIT_BYTES = 8192;
  private static final int STREAMS = 10;
  private static final String AGE = "REPLOG_STREAMS_PRODUCER_AGE";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private TestCluster cluster;
  private int appended;

  @Test
  void theTableTakesWritesAgainWithAnAgeOfProducersAndNoStreamLosesData() {
    cluster =
        TestCluster.with(processes)
            .setting("REPLOG_STREAMS_MEMORY", "" + LIMIT_BYTES)
            .make()
            .start();
    TestNode master = cluster.master();
    for (int i = 0; i < STREAMS; i++) {
      cluster.api().send("PUT", "/v1/stream/s" + i, "text/plain", new byte[0]).expect(201);
    }
    while (appended <= 250 && produce(UUID.randomUUID().toString()).status() == 200) {
      appended++;
    }
    assertThat(appended).isBetween(150, 250);

    assertThat(produce("k".repeat(200)).expect(507).body()).contains("replog.streams.producer-age");
    assertThat(processes.run("status", "--url=" + master.url()).out())
        .containsPattern("Producers and keys: [89]\\d % of the streams' memory")
        .containsPattern("Remedy: .*replog.streams.producer-age");

    master.process().setVariable(AGE, "1s");
    restart(master);
    assertThat(master.process().output()).contains("can be stored twice");
    for (TestNode node : cluster.nodes()) {
      Wait.untilAsserted(
          node.id() + " has room",
          Duration.ofMinutes(1),
          () ->
              assertThat(node.api().cluster().number("streams", "memoryBytes"))
                  .isLessThanOrEqualTo(LIMIT_BYTES / 2));
    }
    append(30);
    assertEveryNodeHasAllAppends();

    master.process().removeVariable(AGE);
    restart(master);
    append(30);
    assertEveryNodeHasAllAppends();
    cluster.assertEqualLogs();
  }

  private void append(int count) {
    for (int i = 0; i < count; i++) {
      produce(UUID.randomUUID().toString()).expect(200);
      appended++;
    }
  }

  /** Sends the next number to its stream, as the first append of a producer. */
  private Answer produce(String id) {
    String[] headers = {"Producer-Id", id, "Producer-Epoch", "0", "Producer-Seq", "0"};
    String path = "/v1/stream/s" + appended % STREAMS;
    return cluster
        .api()
        .send("POST", path, "text/plain", (appended + ";").getBytes(UTF_8), headers);
  }

  private void restart(TestNode node) {
    node.process().stop();
    node.start();
    cluster.awaitWhole();
  }

  private void assertEveryNodeHasAllAppends() {
    for (int i = 0; i < STREAMS; i++) {
      String expected =
          IntStream.iterate(i, number -> number < appended, number -> number + STREAMS)
              .mapToObj(number -> number + ";")
              .collect(Collectors.joining());
      for (TestNode node : cluster.nodes()) {
        assertThat(read(node, i)).as(node.id()).isEqualTo(expected);
      }
    }
  }

  private static String read(TestNode node, int stream) {
    return node.api().get("/v1/stream/s" + stream).expect(200).body();
  }
}
