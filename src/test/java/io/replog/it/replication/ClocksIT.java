package io.replog.it.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.replog.it.harness.Append;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.it.security.CertificateExpiryIT;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Steps the wall clock of real processes with libfaketime. */
@Tag("slow")
class ClocksIT {
  private static final Duration TO_HAPPEN = Duration.ofMinutes(2);
  private static final long NIGHT = Duration.ofHours(8).toMillis();

  private static final String OFFSET = "replog_clock_offset_seconds";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void entriesGetTheRightTimeSoonAfterAllClocksHaveStepped() throws IOException {
    Path offset = Files.createDirectories(processes.newDirectory("clock")).resolve("offset");
    Files.writeString(offset, "+0\n");
    String url = "file://" + processes.newDirectory("archive").toAbsolutePath();
    TestCluster cluster =
        TestCluster.with(processes)
            .masters(2)
            .delaysMs(0, 2000)
            .setting("REPLOG_ARCHIVE_URL", url)
            .setting("REPLOG_ARCHIVE_INTERVAL", "100ms")
            .setting("LD_PRELOAD", libfaketime().toString())
            .setting("FAKETIME_TIMESTAMP_FILE", offset.toAbsolutePath().toString())
            .setting("FAKETIME_CACHE_DURATION", "1")
            .setting("FAKETIME_DONT_FAKE_MONOTONIC", "1")
            .setting("FAKETIME_FORCE_MONOTONIC_FIX", "0") // or every timed wait of the JVM spins
            .make()
            .start();
    TestNode master = cluster.active();
    long epoch = master.api().cluster().number("epoch");
    AtomicBoolean isOver = new AtomicBoolean();
    List<CompletableFuture<Void>> writers =
        cluster.masters().stream().map(node -> keepAppending(node, isOver)).toList();

    Path next = Files.writeString(offset.resolveSibling("next"), "+8h\n");
    Files.move(next, offset, StandardCopyOption.ATOMIC_MOVE);
    Wait.until(
        "the gauge has the step",
        TO_HAPPEN,
        () -> Math.abs(CertificateExpiryIT.gauge(master, OFFSET) - NIGHT / 1000) < 60);
    Wait.until(
        "a new epoch",
        Duration.ofSeconds(30),
        () -> master.api().cluster().number("epoch") > epoch);
    long before = master.api().append("before the mistake").sequence();
    isOver.set(true);
    writers.forEach(CompletableFuture::join);
    long last = master.api().lastSequence();
    long time = System.currentTimeMillis() + NIGHT + 500;
    Wait.until("a second", TO_HAPPEN, () -> System.currentTimeMillis() + NIGHT > time + 500);
    long mistake = master.api().append("mistake").sequence();

    assertThat(CertificateExpiryIT.gauge(master, OFFSET)).isBetween(-10L, 10L);
    assertThat(cluster.active().id()).isEqualTo(master.id());
    assertThat(master.api().cluster().number("epoch")).isEqualTo(epoch + 1);
    assertThat(master.api().records().get((int) before - 1).number("timestamp"))
        .isCloseTo(time, within(Duration.ofMinutes(1).toMillis()));
    assertThat(master.api().get("/messages?since=" + time).expect(200).body())
        .contains("mistake")
        .doesNotContain("before the mistake");
    Wait.untilAsserted(
        "the archive has the mistake",
        TO_HAPPEN,
        () ->
            assertThat(master.api().cluster().number("archive", "archivedSequence"))
                .isEqualTo(mistake));
    String restored = processes.newDirectory("restored").toString();
    var restore = processes.run("restore", url, restored, "--to-time", String.valueOf(time));
    assertThat(restore.out() + restore.err()).contains("entries 1 to " + last + ".");
  }

  /** A standby forwards its appends to the master. */
  private static CompletableFuture<Void> keepAppending(TestNode node, AtomicBoolean isOver) {
    return CompletableFuture.runAsync(
        () -> {
          while (!isOver.get()) {
            node.api().append(Append.of("through " + node.id()).w(1)).expect(201);
          }
        },
        task -> Thread.ofPlatform().daemon(true).start(task));
  }

  private static Path libfaketime() throws IOException {
    try (Stream<Path> directories = Files.list(Path.of("/usr/lib"))) {
      return directories
          .map(directory -> directory.resolve("faketime/libfaketimeMT.so.1"))
          .filter(Files::exists)
          .findFirst()
          .orElseThrow(() -> new AssertionError("install Debian's package libfaketime"));
    }
  }
}
