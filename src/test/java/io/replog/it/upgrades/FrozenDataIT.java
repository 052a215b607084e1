package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.replog.cluster.kubernetes.ApiServerStub;
import io.replog.core.EpochClock;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.storage.EpochClockFile;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the data directories, the archive and the export of each commit that has introduced a
 * format. {@code src/build/freeze-data} has saved them, so the test needs no old program.
 */
class FrozenDataIT {
  private static final Path FIXTURES = Path.of("src/test/resources/frozen");
  private static final String COMPACTION = "REPLOG_COMPACTION_ENABLED";

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  @AutoClose private final ApiServerStub kubernetes = new ApiServerStub();

  private FrozenCluster frozen;

  static List<String> fixtures() throws IOException {
    try (Stream<Path> files = Files.list(FIXTURES)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("fixtures")
  void theClusterOpensTakesAppendsCompactsAndContinuesItsArchive(String fixture)
      throws IOException {
    frozen = FrozenCluster.unpack(FIXTURES.resolve(fixture), processes.newDirectory("frozen"));
    TestCluster cluster = stoppedCluster();
    List<EpochClock> clocks = clocks(cluster.masters().getLast());
    assertThat(clocks.isEmpty()).isEqualTo(!frozen.has("clocks"));

    NodeApi master = cluster.start().awaitActive().api();
    assertThat(master.cluster().text("clusterId")).isEqualTo(frozen.expected().text("clusterId"));
    master.append(Append.of("after the full stop").w("all")).expect(201);
    for (TestNode node : cluster.nodes()) {
      frozen.assertPassesGivenUpEntries(node.api());
      frozen.assertEntries(node.api());
      frozen.assertStreams(node.api());
    }
    frozen.assertRepetitions(master);
    frozen.assertJobs(master);

    master = compact(cluster);
    frozen.assertJobs(master);
    for (TestNode node : cluster.nodes()) {
      assertThat(node.data().resolve("state")).content().startsWith("format=2\n");
      frozen.assertPassesGivenUpEntries(node.api());
      frozen.assertMessages(node.api());
      frozen.assertStreams(node.api());
    }
    assertThat(clocks)
        .allMatch(old -> clocks(cluster.masters().getLast()).stream().anyMatch(continues(old)));

    master.append(Append.of("after the fence").w("all")).expect(201);
    awaitArchive(master);
    cluster.nodes().forEach(node -> node.process().kill());
    NodeApi restored = restore();
    frozen.assertMessages(restored);
    frozen.assertStreams(restored);
    frozen.assertJobs(restored);
    assertThat(restored.get("/messages?show=messages&last=1").expect(200).body())
        .contains("after the fence");
    frozen.continueProducers(restored);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("fixtures")
  void theExportImports(String fixture) throws IOException {
    frozen = FrozenCluster.unpack(FIXTURES.resolve(fixture), processes.newDirectory("frozen"));
    TestNode empty =
        TestCluster.with(processes)
            .secondaries(0)
            .setting("REPLOG_STREAMS_ENABLED", "false")
            .setting(COMPACTION, "" + frozen.has("kept-files"))
            .make()
            .start()
            .master();

    succeed("import", frozen.export().toString(), "--renumber", "--url=" + empty.url());

    frozen.assertImportedMessages(empty.api());
    frozen.assertStreams(empty.api());
    frozen.assertJobs(empty.api());
  }

  /** Compaction is paused, so that the nodes keep every entry. */
  private TestCluster stoppedCluster() throws IOException {
    List<Integer> ports =
        frozen.expected().list("secondaryPorts").stream().map(port -> (int) port.number()).toList();
    TestCluster.Plan plan =
        withArchive()
            .masters(1 + ports.size())
            .frozenSecondaries(ports)
            .setting(COMPACTION, "false");
    boolean isOnKubernetes = frozen.expected().has("record");
    TestCluster cluster = (isOnKubernetes ? onKubernetes(plan, ports) : plan).make();
    for (TestNode node : cluster.nodes()) {
      Files.move(frozen.directory().resolve(node.id()), node.data());
    }
    return cluster;
  }

  private TestCluster.Plan withArchive() {
    return TestCluster.with(processes)
        .setting("REPLOG_SEGMENT_SIZE", "1MiB")
        .setting("REPLOG_ARCHIVE_URL", archive())
        .setting("REPLOG_ARCHIVE_INTERVAL", "100ms");
  }

  private TestCluster.Plan onKubernetes(TestCluster.Plan plan, List<Integer> ports)
      throws IOException {
    String expected = Files.readString(frozen.directory().resolve("expected.json"));
    JsonObject record =
        JsonParser.parseString(expected).getAsJsonObject().getAsJsonObject("record");
    kubernetes.put("record", record);
    kubernetes.replicas(ports.size());
    ports.forEach(port -> kubernetes.addresses(port, List.of("127.0.0.1")));
    String podNames = "-Djdk.net.hosts.file=" + frozen.directory().resolve("hosts");
    return plan.discovering()
        .jvm(Stream.concat(ReplogProcess.SMALL.stream(), Stream.of(podNames)).toList())
        .setting("REPLOG_HOST", "127.0.0.1")
        .setting("REPLOG_KUBERNETES_ENABLED", "true")
        .setting("REPLOG_KUBERNETES_API", kubernetes.url().toString())
        .setting("REPLOG_KUBERNETES_NAMESPACE", "test")
        .setting("REPLOG_KUBERNETES_STATEFUL_SET", "sec")
        .setting("REPLOG_KUBERNETES_SERVICE", "sec")
        .setting("REPLOG_KUBERNETES_RECORD", "record")
        .setting("REPLOG_KUBERNETES_REPLACED_WITHIN", "0s");
  }

  /** Turns compaction on, and lets it pass all frozen entries. Returns the active master. */
  private NodeApi compact(TestCluster cluster) {
    for (TestNode node : cluster.nodes()) {
      node.process().kill();
      // compaction stops at the first key of the window
      node.process().setVariable("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB");
      node.process().setVariable(COMPACTION, "true");
    }
    NodeApi master = cluster.start().awaitActive().api();
    Wait.until(
        "each node has compacted the frozen entries",
        TestNode.TO_LOAD,
        () -> {
          LongLivedData.waste(master);
          return cluster.nodes().stream().allMatch(node -> boundary(node) > frozen.lastSequence());
        });
    return master;
  }

  private static long boundary(TestNode node) {
    Json status = node.api().cluster();
    return status.has("compaction") && status.at("compaction").has("boundary")
        ? status.number("compaction", "boundary")
        : 0;
  }

  private static void awaitArchive(NodeApi master) {
    long last = master.lastSequence();
    Wait.untilAsserted(
        "the archive has entry " + last,
        TestNode.TO_LOAD,
        () -> {
          Json archive = master.cluster().at("archive");
          assertThat(archive.number("archivedSequence"))
              .as("%s", archive)
              .isGreaterThanOrEqualTo(last);
        });
  }

  /** Restores the archive, which has objects of the old program and of this one. */
  private NodeApi restore() {
    assertThat(succeed("archive", "verify", archive())).contains("intact");
    TestCluster restored = withArchive().secondaries(0).make();
    succeed("restore", archive(), restored.master().data().toString(), "--accept-data-loss");
    return restored.start().api();
  }

  private String archive() {
    return "file://" + frozen.directory().resolve("archive");
  }

  private List<EpochClock> clocks(TestNode node) {
    UUID cluster = UUID.fromString(frozen.expected().text("clusterId"));
    try {
      return new EpochClockFile(new FileDisk(node.data())).read(cluster);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Predicate<EpochClock> continues(EpochClock old) {
    return clock -> clock.epoch() == old.epoch() && !old.isAfter(clock);
  }

  private String succeed(String... arguments) {
    Processes.Finished command = processes.run(arguments);
    assertThat(command.exitCode()).as("%s", command).isZero();
    return command.out();
  }
}
