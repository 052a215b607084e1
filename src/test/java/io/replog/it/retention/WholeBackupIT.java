package io.replog.it.retention;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.Commands;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TcpRelay;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * An export that succeeds is whole and current, and an interrupted export or import does not hinder
 * the next one. {@code -Dbackup.seed=N} chooses other points of interruption.
 */
@Tag("slow")
@Timeout(600)
class WholeBackupIT {
  private static final String ORDERS = "/v1/stream/orders";

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final Random random = new Random(Long.getLong("backup.seed", 1));
  private final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final List<Integer> exitCodes = new ArrayList<>();

  @CommandLine.Command(name = "replog")
  static final class Top {}

  @ParameterizedTest(name = "nodes of the last release: {0}")
  @ValueSource(booleans = {false, true})
  void onlyACurrentNodeExportsWithoutTheFlag(boolean isReleased) {
    TestCluster.Plan plan = TestCluster.with(processes).masters(2).secondaries(2);
    TestCluster cluster =
        isReleased ? ReleasedJar.previous(processes).start(plan) : plan.make().start();
    TestNode deposed = cluster.awaitActive();
    TestNode next = cluster.otherMaster(deposed);
    TestNode lagging = cluster.secondary(1);
    for (TestNode node : cluster.nodes()) {
      acknowledged.add("message for " + node.id());
      deposed.api().append(Append.of(acknowledged.getLast()).w("majority")).expect(201);
      assertThat(messagesOf(replog(0, "export", "--url=" + node.url()).out().lines()))
          .isEqualTo(acknowledged);
    }

    deposed.process().pause();
    Wait.until(
        "the standby takes over",
        TestNode.TO_LOAD,
        () ->
            next.api().get("/messages?concern=linearizable&limit=1").status() == 200
                && next.api().cluster().text("role").equals("MASTER"));
    lagging.process().stop();
    next.api().append(Append.of("message that two nodes lack").w("majority")).expect(201);
    next.process().kill();
    cluster.secondary(0).process().kill();
    deposed.process().resume();
    assertThat(replog(1, "export", "--url=" + deposed.url()).err()).contains("--allow-stale");

    deposed.process().kill();
    lagging.process().start();
    lagging.awaitLive();
    String urls = "--url=" + next.url() + "," + lagging.url();
    Path file = processes.newDirectory("export");
    assertThat(replog(1, "export", urls, "--file=" + file).err()).contains("--allow-stale");
    assertThat(file).doesNotExist();
    assertThat(messagesOf(replog(0, "export", urls, "--allow-stale").out().lines()))
        .isEqualTo(acknowledged);
  }

  @Test
  void interruptedExportsAndImportsEndWithAllThatWasAcknowledged() throws Exception {
    TestCluster source =
        TestCluster.with(processes)
            .secondaries(1)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make()
            .start();
    NodeApi api = source.api();
    api.send("PUT", ORDERS, "text/plain", new byte[0]).expect(201);
    for (int i = 0; i < 40; i++) {
      write(api, 15_000);
    }
    Path file = Files.createDirectories(processes.newDirectory("exports")).resolve("log");
    interruptAndCompleteExport(source, file);

    AtomicBoolean isWriting = new AtomicBoolean(true);
    try (var thread = Executors.newSingleThreadExecutor()) {
      var writer =
          thread.submit(
              () -> {
                while (isWriting.get()) {
                  write(api, 1000);
                  assertThat(LongLivedData.waste(api)).isEqualTo(201);
                  Thread.sleep(100);
                }
                return true;
              });
      try {
        for (int round = 0; round < 3; round++) {
          awaitCompactionOf(api, api.lastSequence());
          interruptAndCompleteExport(source, file); // renews the file
          interruptAndCompleteExport(source, file); // continues it, unless a step comes first
          Files.delete(file);
          interruptAndCompleteExport(source, file);
        }
      } finally {
        isWriting.set(false);
      }
      writer.get();
    }
    completeExport(source.master(), file);
    assertThat(exitCodes).as("exit codes of the exports").containsAnyOf(137, 143);
    source.nodes().forEach(node -> node.process().kill());

    TestNode target =
        TestCluster.with(processes)
            .secondaries(0)
            .setting("REPLOG_STREAMS_ENABLED", "false")
            .make()
            .start()
            .master();
    exitCodes.clear();
    try (TcpRelay relay = new TcpRelay(target.port())) {
      String[] load = {"import", file.toString(), "--renumber", "--url=" + relay.url()};
      for (int round = 0; round < 5; round++) {
        int point = relay.requests() + 1 + random.nextInt(30);
        interrupt(() -> relay.requests() >= point, load);
      }
      replog(0, load);
    }
    assertThat(exitCodes).as("exit codes of the imports").containsAnyOf(137, 143);
    assertThat(target.api().messages()).isEqualTo(acknowledged);
    assertThat(target.api().get(ORDERS + "?offset=-1").expect(200).body())
        .isEqualTo(String.join("\n", acknowledged) + "\n");
  }

  /** Appends the same text as a message and to a stream. */
  private void write(NodeApi master, int bytes) {
    String text = "message " + acknowledged.size() + "x".repeat(bytes);
    master.send("POST", ORDERS, "text/plain", (text + "\n").getBytes(UTF_8)).expect(204);
    master.append(Append.of(text).w("majority")).expect(201);
    acknowledged.add(text);
  }

  private static void awaitCompactionOf(NodeApi master, long sequence) {
    Wait.until(
        "compaction passes entry " + sequence,
        TestNode.TO_LOAD,
        () -> {
          Json compaction = master.cluster().at("compaction");
          return compaction.has("boundary") && compaction.number("boundary") > sequence + 1;
        });
  }

  /** Interrupts an export once it has written up to 1 MB, which is less than a whole one. */
  private void interruptAndCompleteExport(TestCluster source, Path file) throws Exception {
    TestNode node = source.nodes().get(random.nextInt(2));
    File directory = file.getParent().toFile();
    long point = bytesIn(directory) + 1 + (random.nextInt(1 << 20) >> random.nextInt(4));
    interrupt(() -> bytesIn(directory) >= point, "export", "--file=" + file, "--url=" + node.url());
    completeExport(node, file);
  }

  private static long bytesIn(File directory) {
    return Stream.of(directory.listFiles()).mapToLong(File::length).sum();
  }

  private void completeExport(TestNode node, Path file) throws IOException {
    int before = acknowledged.size();
    replog(0, "export", "--file=" + file, "--url=" + node.url());
    List<String> exported = messagesOf(Files.readString(file).lines());
    assertThat(exported.size()).isGreaterThanOrEqualTo(before);
    assertThat(exported.subList(0, before).equals(List.copyOf(acknowledged).subList(0, before)))
        .as("the export has the first %d messages", before)
        .isTrue();
    assertThat(file.getParent().toFile().list())
        .allMatch(name -> name.matches("log(\\.until-\\d+)?"));
  }

  /** Starts a command as a process, and sends SIGTERM or SIGKILL unless it succeeds before. */
  private void interrupt(BooleanSupplier isDue, String... arguments) throws InterruptedException {
    boolean isKill = random.nextBoolean();
    ReplogProcess command =
        processes.add(arguments[0], ReplogProcess.SMALL, List.of(arguments), Map.of());
    command.start();
    while (command.isAlive() && !isDue.getAsBoolean()) {
      Thread.sleep(1);
    }
    if (isKill) {
      command.kill();
    } else {
      command.terminate();
    }
    exitCodes.add(command.awaitExit(Duration.ofMinutes(1)));
    assertThat(exitCodes.getLast()).as(command.output()).isIn(0, 137, 143);
  }

  private static List<String> messagesOf(Stream<String> export) {
    return export
        .map(Json::parse)
        .filter(line -> line.has("message") && line.text("message").startsWith("message "))
        .map(line -> line.text("message"))
        .toList();
  }

  /** Runs a command in this process. */
  private static Processes.Finished replog(int exitCode, String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Commands.commandLine(new Top(), (_, _) -> 0)
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .execute(arguments);
    assertThat(code).as("%s", err).isEqualTo(exitCode);
    System.out.print(err);
    return new Processes.Finished(code, out.toString(), err.toString());
  }
}
