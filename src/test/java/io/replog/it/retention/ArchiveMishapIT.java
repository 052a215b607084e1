package io.replog.it.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Takes an archive through a standby without the setting, a late mount, a gap and a restart. */
@Tag("slow")
class ArchiveMishapIT {
  private static final Duration TO_HAPPEN = Duration.ofMinutes(2);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void noMishapHidesAHole() throws IOException {
    Path mount = processes.newDirectory("mount").resolve("orders");
    String url = "file://" + mount.toAbsolutePath();
    TestCluster cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(2)
            .setting("REPLOG_ARCHIVE_URL", url)
            .setting("REPLOG_ARCHIVE_INTERVAL", "100ms")
            .setting("REPLOG_HEARTBEAT", "100ms")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_RETENTION_BYTES", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make();
    TestNode master = cluster.master();
    TestNode standby = cluster.otherMaster(master);
    Stream.of(cluster.secondary(0), cluster.secondary(1), master).forEach(TestNode::start);
    master.awaitReady();
    fillUntilTrimmed(master);

    standby.process().startThrough("unset REPLOG_ARCHIVE_URL; exec");
    standby.start();
    awaitError(standby, "set replog.archive.url again");
    master.process().stop();
    cluster.awaitActive();
    long first = standby.api().cluster().number("firstSequence");
    fill(standby);
    assertThat(standby.api().post("/trim", "{\"before\":70}").expect(200).json().text("heldBy"))
        .contains("this cluster has an archive");
    assertThat(standby.api().cluster().number("firstSequence")).isEqualTo(first);
    assertThat(metrics(standby)).containsPattern("replog_archive_error\\S* 1.0");

    Path share = Files.move(mount, mount.resolveSibling("share"));
    master.start();
    master.awaitLive();
    standby.process().stop();
    awaitError(master, "has vanished");
    assertThat(mount).doesNotExist();
    Files.move(share, mount);
    fillUntilTrimmed(master);
    assertThat(succeed("archive", "verify", url)).contains("entries 1 to 120 are intact");

    var mode = new HashSet<>(PosixFilePermissions.fromString("rw-r-----"));
    mode.retainAll(permissions(Files.createFile(mount.resolveSibling("plain")))); // the umask
    // the master may still replace a tail, which fails a walk
    Wait.untilAsserted(
        "others may read no object, and the first object is deleted",
        TO_HAPPEN,
        () -> {
          assertThat(objects(mount, "%020d-.*".formatted(120)))
              .map(ArchiveMishapIT::permissions)
              .containsOnly(mode);
          for (Path object : objects(mount, "0[0-9]+-%020d-.*".formatted(1))) {
            Files.deleteIfExists(object);
          }
        });
    awaitError(master, "the archive lacks entr");
    Json gap = master.api().cluster().list("archive", "gaps").getFirst();
    assertThat(gap.number("from")).isEqualTo(1);
    String node = master.url().toString();
    assertThat(succeed("status", "--url", node)).contains("up to entry 120 except for 1");
    assertThat(succeed("at-risk", master.id(), "--url", node)).contains("except for 1");
    assertThat(metrics(master))
        .containsPattern("replog_archive_missing_entries\\S* " + gap.number("to") + ".0");

    succeed("archive", "accept-gaps", url, "--accept-data-loss");
    fillUntilTrimmed(master);
    assertThat(master.api().cluster().at("archive").has("lastError")).isFalse();
    assertThat(succeed("trim", "--before", "110", "--url", node))
        .contains("The archive begins with entry 110");

    master.process().stop();
    master.start();
    master.awaitReady();
    fillUntilTrimmed(master);
    assertThat(succeed("archive", "verify", url)).contains("entries 110 to 200 are intact");
  }

  private static List<Path> objects(Path mount, String name) throws IOException {
    try (Stream<Path> files = Files.walk(mount)) {
      return files.filter(file -> file.toString().matches(".*/(pack|tail)/" + name)).toList();
    }
  }

  private static Set<PosixFilePermission> permissions(Path file) {
    try {
      return Files.getPosixFilePermissions(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void fill(TestNode master) {
    for (int i = 0; i < 40; i++) {
      Append append = Append.of("x".repeat(100_000)).key(master.api().lastSequence() + "-" + i);
      Wait.until("an append", TO_HAPPEN, () -> master.api().append(append).status() / 100 == 2);
    }
  }

  private static void fillUntilTrimmed(TestNode master) {
    fill(master);
    long last = master.api().lastSequence();
    Wait.until(
        "the retention follows the archive",
        TO_HAPPEN,
        () -> {
          Json view = master.api().cluster();
          return view.number("firstSequence") > last - 30
              && view.number("archive", "archivedSequence") == last;
        });
  }

  private static void awaitError(TestNode node, String error) {
    Wait.until(
        node.id() + " says " + error,
        TO_HAPPEN,
        () ->
            node.api()
                .clusterOrNone()
                .filter(view -> view.has("archive") && view.at("archive").has("lastError"))
                .filter(view -> view.text("archive", "lastError").contains(error))
                .isPresent());
  }

  private static String metrics(TestNode node) {
    return node.api().get("/prometheus").expect(200).body();
  }

  private String succeed(String... arguments) {
    Processes.Finished command = processes.run(Map.of(), "", arguments);
    assertThat(command.exitCode()).as("%s", command).isZero();
    return command.out();
  }
}
