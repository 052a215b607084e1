package io.replog.it.retention;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.Commands;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.SegmentFiles;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;

/**
 * The same streams, one of ten times the retention, pass through every way in which a log is cut,
 * copied and brought back. The archive is on the server of {@code src/build/s3-server} if that
 * runs.
 */
@Tag("slow")
class StreamsStayWholeIT {
  private static final Duration TO_HAPPEN = Duration.ofMinutes(1);
  private static final String ENDPOINT = System.getenv("TEST_S3_ENDPOINT");
  private static final String TEXT = "text/plain";
  private static final String BYTES = "application/octet-stream";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** For each stream, its appends and the offset after each, as the first master gave them. */
  private final Map<String, List<Written>> streams = new LinkedHashMap<>();

  @SuppressWarnings("ArrayRecordComponent") // never compared as a whole
  private record Written(byte[] data, String offset) {}

  @Command(name = "replog")
  static final class Top {}

  @ParameterizedTest(name = "with compaction: {0}")
  @ValueSource(booleans = {true, false})
  void streamsComeBackWholeAtTheSameOffsets(boolean compacts) throws IOException {
    String archive =
        ENDPOINT == null
            ? processes.newDirectory("archive").toUri().toString()
            : "s3://replog/" + UUID.randomUUID();
    TestCluster.Plan plan = TestCluster.with(processes);
    ArchiveIT.aws(ENDPOINT).forEach(plan::setting);
    if (!compacts) {
      plan.setting("REPLOG_COMPACTION_ENABLED", "false");
    }
    TestCluster cluster =
        plan.secondaries(1)
            .registering()
            .setting("REPLOG_ARCHIVE_URL", archive)
            .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_RETENTION_BYTES", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make();
    TestNode master = cluster.master();
    NodeApi api = master.api();
    start(master);
    api.send("PUT", "/v1/stream/deleted", TEXT, "old".getBytes(UTF_8)).expect(201);
    fill(api);
    long beginning = api.lastSequence() + 1;
    writeStreams(api);
    api.delete("/v1/stream/deleted").expect(204);
    create(api, "long", TEXT);
    long firstOfLong = api.lastSequence() + 1;
    for (int i = 0; i < 44; i++) {
      append(api, "long", TEXT, "%04d".formatted(i).repeat(60_000).getBytes(UTF_8));
    }
    append(api, "chat/1", TEXT, "after the filling".getBytes(UTF_8));
    Wait.until("retention passes the streams", TO_HAPPEN, () -> firstOnDisk(master) > firstOfLong);
    long last = api.lastSequence();
    Wait.until(
        "the upload", TO_HAPPEN, () -> api.cluster().number("archive", "archivedSequence") >= last);
    assertWhole(api);

    TestNode secondary = cluster.secondary(0);
    secondary.start();
    cluster.awaitWhole();
    assertThat(firstOnDisk(secondary)).isGreaterThan(firstOfLong);
    assertWhole(secondary.api());

    Path file = processes.newDirectory("export");
    replog("export", "--from", beginning, "--file", file, "--url", master.url());
    assertThat(replog("export", "--url", secondary.url())).startsWith("{\"sequence\":1,");

    cluster.assertEqualLogs();
    loseDisk(master);
    secondary.process().stop();
    assertThat(withArchive("recover", secondary.data(), "--archive", archive, "--accept-data-loss"))
        .contains("has nothing that this log lacks", "whole streams");
    Files.move(secondary.data(), master.data());
    start(master);
    assertWhole(api);

    loseDisk(master);
    assertThat(withArchive("restore", archive, master.data(), "--accept-data-loss"))
        .contains("Restored entries 1 to");
    start(master);
    assertWhole(api);

    loseDisk(master);
    assertThat(withArchive("restore", archive, master.data(), "--accept-data-loss", "--from", last))
        .doesNotContain("Warning");
    start(master);
    assertThat(firstOnDisk(master)).isGreaterThan(firstOfLong);
    assertWhole(api);
    append(api, "fork", TEXT, "after the restore".getBytes(UTF_8));
    assertWhole(api);
    streams.get("fork").removeLast();
    master.process().kill();

    TestNode other =
        TestCluster.with(processes)
            .secondaries(0)
            .registering()
            .setting("REPLOG_STREAMS_ENABLED", "false")
            .make()
            .master();
    start(other);
    assertThat(replog("import", file, "--renumber", "--url", other.url()))
        .doesNotContain("Warning");
    assertWhole(other.api());
  }

  /** The {@code firstSequence} of a compacted log also counts kept files in the archive. */
  private static long firstOnDisk(TestNode node) {
    String segment = SegmentFiles.of(node).getFirst().getFileName().toString();
    return Long.parseLong(segment.replace(".log", ""));
  }

  private void writeStreams(NodeApi api) {
    create(api, "chat/1", TEXT);
    create(api, "bytes", BYTES);
    for (int i = 0; i < 5; i++) {
      append(api, "chat/1", TEXT, ("žluť " + i).getBytes(UTF_8));
      api.append("between " + i).expect(201);
    }
    byte[] noise = new byte[1_200_000];
    new SplittableRandom(1).nextBytes(noise);
    append(api, "bytes", BYTES, noise);
    append(api, "bytes", BYTES, new byte[1_500_000]); // 9 MB as JSON
    List<Written> inherited = streams.get("chat/1").subList(0, 3);
    String[] fork = {
      "Stream-Forked-From", "/v1/stream/chat/1", "Stream-Fork-Offset", inherited.getLast().offset
    };
    create(api, "fork", TEXT, fork);
    streams.get("fork").addAll(inherited);
    append(api, "fork", TEXT, "its own".getBytes(UTF_8));
  }

  private void create(NodeApi api, String name, String type, String... headers) {
    api.send("PUT", "/v1/stream/" + name, type, new byte[0], headers).expect(201);
    streams.put(name, new ArrayList<>());
  }

  private void append(NodeApi api, String name, String type, byte[] data) {
    Answer answer = api.send("POST", "/v1/stream/" + name, type, data).expect(204);
    streams.get(name).add(new Written(data, answer.header("Stream-Next-Offset").orElseThrow()));
  }

  private static void fill(NodeApi api) {
    for (int i = 0; i < 8; i++) {
      api.append(Append.batch(Collections.nCopies(4, "x".repeat(100_000)))).expect(201);
    }
  }

  /** Reads each stream from its beginning, and a short one from the offset after each append. */
  private void assertWhole(NodeApi api) throws IOException {
    for (Map.Entry<String, List<Written>> stream : streams.entrySet()) {
      List<Written> appends = stream.getValue();
      for (int next = 0; next < appends.size(); ) {
        String offset = next == 0 ? "-1" : appends.get(next - 1).offset;
        var page = api.open("/v1/stream/%s?offset=%s".formatted(stream.getKey(), offset));
        try (var body = page.body()) {
          assertThat(page.statusCode()).as("%s", page.uri()).isEqualTo(200);
          String end = page.headers().firstValue("Stream-Next-Offset").orElseThrow();
          int last = appends.stream().map(Written::offset).toList().indexOf(end);
          assertThat(last).as("the end of %s", page.uri()).isGreaterThanOrEqualTo(next);
          for (Written written : appends.subList(next, last + 1)) {
            assertThat(body.readNBytes(written.data.length)).isEqualTo(written.data);
          }
          assertThat(body.read()).isNegative();
          next = appends.size() > 10 ? last + 1 : next + 1;
        }
      }
    }
    api.get("/v1/stream/deleted").expect(404);
  }

  private static void start(TestNode master) {
    master.start();
    master.awaitReady();
    Wait.until(
        "the master leads",
        TO_HAPPEN,
        () -> master.api().cluster().text("mode").equals("READ_WRITE"));
    // until its era is in the archive, a master answers reads of archived entries with 503
    Wait.until(
        "the master has reached its archive",
        TO_HAPPEN,
        () -> {
          Json view = master.api().cluster();
          return !view.has("archive") || view.at("archive").has("archivedSequence");
        });
  }

  private static void loseDisk(TestNode node) {
    node.process().kill();
    Processes.delete(node.data());
  }

  /** Only a process of its own can have the variables for S3. */
  private String withArchive(Object... words) {
    if (ENDPOINT == null) {
      return replog(words);
    }
    String[] arguments = Stream.of(words).map(String::valueOf).toArray(String[]::new);
    Processes.Finished command = processes.run(ArchiveIT.aws(ENDPOINT), "", arguments);
    assertThat(command.exitCode()).as("%s", command).isZero();
    return command.out() + command.err();
  }

  /** Runs a command in this process, and returns what it printed. */
  private static String replog(Object... words) {
    String[] arguments = Stream.of(words).map(String::valueOf).toArray(String[]::new);
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int code =
        Commands.commandLine(new Top(), (_, _) -> 0, arguments)
            .setOut(out)
            .setErr(out)
            .execute(arguments);
    assertThat(code).as(() -> Json.abbreviated(text.toString())).isZero();
    return text.toString();
  }
}
