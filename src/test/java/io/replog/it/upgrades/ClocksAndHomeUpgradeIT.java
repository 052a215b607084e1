package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cluster.kubernetes.ApiServerStub;
import io.replog.core.EpochClock;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.storage.EpochClockFile;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Carries the files {@code epoch-clocks} and {@code home} and the row {@code __ds/clock} through an
 * upgrade and back. Only a master on Kubernetes without secondaries has all three.
 */
@Tag("slow")
class ClocksAndHomeUpgradeIT {
  private static final String STREAM = "/v1/stream/s";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @AutoClose private final ApiServerStub kubernetes = new ApiServerStub();
  private final TestNode master = masterOnKubernetes();

  @Test
  void eachVersionContinuesWhatTheOtherHasStored() throws IOException {
    Path release = ReleasedJar.previous(processes).path();
    NodeApi api = master.api();
    start(release);
    api.send("PUT", STREAM, "text/plain", new byte[0], "Stream-TTL", "900").expect(201);
    UUID cluster = UUID.fromString(api.cluster().text("clusterId"));
    awaitIdleTime(cluster);
    Path home = master.data().resolve("home");
    // as if the disk were a copy from another namespace; a master that ignored it would replace it
    String ofOriginal = Files.readString(home).replace(" test\n", " elsewhere\n");
    Files.writeString(home, ofOriginal);

    for (Path next : List.of(ReplogProcess.jar(), release)) {
      Wait.until("a record of the clock", TestNode.TO_LOAD, () -> lastEntry().contains("__ds"));
      long recorded = used(lastEntry());
      master.process().stop();
      List<EpochClock> idleTimes = idleTimes(cluster);
      start(next);

      api.send("POST", STREAM, "text/plain", new byte[] {'x'}).expect(204);
      assertThat(used(lastEntry())).isGreaterThanOrEqualTo(recorded);
      awaitIdleTime(cluster);
      List<EpochClock> later = idleTimes(cluster);
      for (EpochClock old : idleTimes) {
        assertThat(later).anyMatch(one -> one.epoch() == old.epoch() && !old.isAfter(one));
      }
      assertThat(home).content().isEqualTo(ofOriginal).contains("elsewhere");
    }
    assertThat(api.get(STREAM).expect(200).body()).isEqualTo("xx");
  }

  private TestNode masterOnKubernetes() {
    kubernetes.replicas(0);
    int port = Ports.free();
    Path data = processes.newDirectory("master");
    ReplogProcess process =
        processes.add(
            "master",
            ReplogProcess.SMALL,
            List.of("master", "--host=127.0.0.1", "--port=" + port, "--data=" + data),
            Map.of(
                "REPLOG_DEDUPLICATION_WINDOW_AGE", "1m",
                "REPLOG_KUBERNETES_ENABLED", "true",
                "REPLOG_KUBERNETES_API", kubernetes.url().toString(),
                "REPLOG_KUBERNETES_NAMESPACE", "test",
                "REPLOG_KUBERNETES_STATEFUL_SET", "sec",
                "REPLOG_KUBERNETES_SERVICE", "sec",
                "REPLOG_KUBERNETES_RECORD", "record",
                "REPLOG_KUBERNETES_REPLACED_WITHIN", "0s"));
    return new TestNode("master", port, data, process, new NodeApi(TestNode.url(port)));
  }

  private void start(Path jar) {
    master.process().setJar(jar);
    master.start();
    master.awaitReady();
  }

  private void awaitIdleTime(UUID cluster) {
    long epoch = master.api().records().getLast().number("epoch");
    Wait.until(
        "the idle time of epoch " + epoch,
        TestNode.TO_LOAD,
        () -> idleTimes(cluster).stream().anyMatch(clock -> clock.epoch() == epoch));
  }

  private List<EpochClock> idleTimes(UUID cluster) {
    try {
      return new EpochClockFile(new FileDisk(master.data())).read(cluster);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String lastEntry() {
    return master.api().records().getLast().text("message");
  }

  private static long used(String entry) {
    return Long.parseLong(entry.replaceAll("(?s).* used=([0-9]+).*", "$1"));
  }
}
