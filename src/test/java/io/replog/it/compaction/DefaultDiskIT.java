package io.replog.it.compaction;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.Answer;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.SmallDisks;
import io.replog.it.harness.TestCluster;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One master with the default settings, on a disk of 1 GiB. */
@Tag("load")
class DefaultDiskIT {
  private static final byte[] MEBIBYTE = "x".repeat(1 << 20).getBytes(US_ASCII);

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final SmallDisks disks = new SmallDisks(processes);

  @AfterEach
  void unmount() {
    disks.unmount();
  }

  @Test
  void threeGibibytesOfStreamsComeAndGo() throws IOException {
    NodeApi api = onSmallDisk().start().api();
    api.send("PUT", "/v1/stream/stays", "text/plain", "live".getBytes(US_ASCII)).expect(201);

    for (int stream = 0; stream < 3072 / 8; stream++) {
      String path = "/v1/stream/brief-" + stream;
      api.send("PUT", path, "text/plain", MEBIBYTE).expect(201);
      for (int i = 1; i < 8; i++) {
        api.send("POST", path, "text/plain", MEBIBYTE).expect(204);
      }
      api.delete(path).expect(204);
    }

    assertThat(api.get("/v1/stream/stays?offset=-1").body()).isEqualTo("live");
  }

  @Test
  void compactionLeavesMostOfTheRoomForLiveData() throws IOException {
    TestCluster uncompacted = onSmallDisk();
    uncompacted.master().process().setVariable("REPLOG_COMPACTION_ENABLED", "false");
    int without = mebibytesUntilFull(uncompacted.start().api());
    processes.killAll();

    int with = mebibytesUntilFull(onSmallDisk().start().api());

    System.out.printf("live data: %d MiB with compaction, %d MiB without%n", with, without);
    assertThat(with).isGreaterThanOrEqualTo(without * 85 / 100);
  }

  private TestCluster onSmallDisk() throws IOException {
    TestCluster cluster = TestCluster.with(processes).secondaries(0).make();
    assumeTrue(disks.mount(cluster.master(), "1g"), SmallDisks.NOT_PERMITTED);
    return cluster;
  }

  private static int mebibytesUntilFull(NodeApi api) {
    for (int stored = 0; stored < 1024; stored++) {
      Answer answer = api.send("PUT", "/v1/stream/live-" + stored, "text/plain", MEBIBYTE);
      if (answer.status() != 201) {
        answer.expect(507);
        return stored;
      }
    }
    throw new AssertionError("the disk has taken more than its size");
  }
}
