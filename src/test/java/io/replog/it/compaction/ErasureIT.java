package io.replog.it.compaction;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.ObjectStore;
import io.replog.archive.S3Stores;
import io.replog.it.harness.Answer;
import io.replog.it.harness.EventStream;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.retention.ArchiveIT;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Erases, searches every stored byte, restores, and imports an export. The archive is on the server
 * of {@code src/build/s3-server} if that runs, otherwise in a directory. Nothing is stored
 * compressed, so the encodings are base64 for bodies and percent signs for names.
 */
@Tag("slow")
class ErasureIT {
  private static final String ENDPOINT = System.getenv("TEST_S3_ENDPOINT");
  private static final String BYTES = "application/octet-stream";
  private static final Pattern WORD = Pattern.compile("(?:dead|live)-[a-z]{4}");
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]{12,}");

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private TestCluster cluster;
  private ObjectStore store;

  @Test
  void nothingDeadRemainsAndARestoreHasAllThatLives() throws Exception {
    String place = "replog/" + UUID.randomUUID();
    String archive =
        ENDPOINT == null ? processes.newDirectory("archive").toUri().toString() : "s3://" + place;
    store =
        ENDPOINT == null
            ? ObjectStore.of(URI.create(archive))
            : S3Stores.connect(ENDPOINT, place, "test-secret", Map.of());
    TestCluster.Plan plan =
        TestCluster.with(processes).jvm(ReplogProcess.TWO_PROCESSORS).masters(2).secondaries(1);
    ArchiveIT.aws(ENDPOINT).forEach(plan::setting);
    cluster =
        plan.setting("REPLOG_ARCHIVE_URL", archive)
            .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    TestNode standby = cluster.otherMaster(cluster.active());
    NodeApi api = standby.api();
    String url = "--url=" + standby.url();

    succeed(
        "stream", "create", "capped", "--max-appends=1", "--max-bytes=1MiB", "--max-age=1d", url);
    long message = api.append("live-text").sequence();
    append(api, "capped", "dead-caps");
    append(api, "capped", "live-caps");
    String secret = "dead-name%20%C3%A9";
    for (String name : List.of(secret, "source", "cut")) {
      api.send("PUT", "/v1/stream/" + name, BYTES, new byte[0]).expect(201);
    }
    api.put("/v1/readers/dead-user/" + secret, append(api, secret, "ÿdead-bits")).expect(204);
    append(api, "source", "live-fork");
    api.send(
            "PUT", "/v1/stream/fork", BYTES, new byte[0], "Stream-Forked-From", "/v1/stream/source")
        .expect(201);
    append(api, "source", "dead-rest");
    String offset = append(api, "cut", "dead-cuts");
    append(api, "cut", "ÿlive-cuts");
    assertThat(api.put("/v1/starts/cut", "0000000000000001-00000000").expect(400).body())
        .contains("other data");
    assertThat(api.put("/v1/starts/cut", "0000000000000009-00000000").expect(400).body())
        .contains("beyond");
    assertThat(api.post("/erase", "").expect(409).body()).contains("giveUpHistory");
    // the recipe's erasure moves these streams into kept files
    try (var programs = new PrintedPrograms(processes, Path.of("/dev/null"))) {
      assertThat(programs.recipe("Erase a person's data", standby.url().toString(), "").finish())
          .isEmpty();
    }
    api.get("/v1/stream/people/ann/profile").expect(404);
    assertThat(succeed("erase", "--give-up-history", url))
        .contains("master-0", "master-1", "secondary-0");
    append(api, secret, "dead-last");
    assertThat(storedWords())
        .contains("dead-name", "dead-user", "dead-bits", "dead-rest", "dead-cuts", "dead-last");

    succeed("stream", "cut", "cut", "--offset", offset, url);
    api.delete("/v1/stream/" + secret).expect(204);
    api.delete("/v1/stream/source").expect(204);
    assertThat(succeed("erase", "--give-up-history", "--wait=1m", url))
        .contains("Checked disks: master-0, master-1, secondary-0", archive, "exports");
    assertThat(storedWords()).containsExactly("live-caps", "live-cuts", "live-fork", "live-text");

    String export =
        Files.createDirectories(processes.newDirectory("export")).resolve("log").toString();
    succeed("export", "--file", export, url);
    for (TestNode node : cluster.nodes()) {
      node.process().kill();
      Processes.delete(node.data());
    }
    succeed("restore", archive, cluster.master().data().toString(), "--accept-data-loss");
    cluster.master().start();
    cluster.master().awaitReady();
    assertLiveStreams(cluster.master().api());
    assertThat(cluster.master().api().get("/messages/" + message).expect(200).body())
        .contains("live-text");

    cluster.master().process().kill();
    TestNode copy =
        TestCluster.with(processes)
            .jvm(ReplogProcess.TWO_PROCESSORS)
            .secondaries(0)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .setting("REPLOG_STREAMS_ENABLED", "false")
            .make()
            .start()
            .master();
    assertThat(succeed("import", export, "--renumber", "--url=" + copy.url()))
        .doesNotContain("Warning");
    assertLiveStreams(copy.api());
  }

  /** Readers keep the caches of every role warm, and a follower holds each node's window. */
  @Test
  void noNodeServesErasedDataOnceTheCommandHasEnded() throws Exception {
    cluster =
        TestCluster.with(processes)
            .jvm(ReplogProcess.TWO_PROCESSORS)
            .masters(2)
            .secondaries(1)
            .setting("REPLOG_ARCHIVE_URL", processes.newDirectory("archive").toUri().toString())
            .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    NodeApi api = cluster.active().api();
    long before = api.append("live-head").sequence();
    List<EventStream> followers = new ArrayList<>();
    for (TestNode node : cluster.nodes()) {
      followers.add(
          EventStream.open(node.api(), "/messages?show=entries&sparse=true&from=" + before));
      assertThat(followers.getLast().next().data()).contains("live-head");
    }
    api.send("PUT", "/v1/stream/dead-name", "text/plain", "dead-body".getBytes(ISO_8859_1))
        .expect(201);
    long last = api.append("live-tail").sequence();
    cluster.awaitWhole();
    for (TestNode node : cluster.nodes()) {
      assertThat(servedWords(node, before, last)).contains("dead-name", "dead-body");
    }
    api.delete("/v1/stream/dead-name").expect(204);

    AtomicBoolean hasEnded = new AtomicBoolean();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Set<String>>> afterwards = new ArrayList<>();
      for (TestNode node : cluster.nodes()) {
        afterwards.add(
            threads.submit(
                () -> {
                  while (!hasEnded.get()) {
                    readDuringErasure(node.api(), before + 1);
                    Thread.sleep(50);
                  }
                  return servedWords(node, before, last);
                }));
      }
      try {
        succeed("erase", "--give-up-history", "--url=" + cluster.active().url());
      } finally {
        hasEnded.set(true);
      }
      for (Future<Set<String>> words : afterwards) {
        assertThat(words.get()).containsExactly("live-head", "live-tail");
      }
    }
    for (TestNode node : cluster.nodes()) {
      Path export = Files.createDirectories(processes.newDirectory("export")).resolve(node.id());
      succeed("export", "--file", export.toString(), "--url=" + node.url());
      Set<String> words = new TreeSet<>();
      search(Files.readAllBytes(export), words);
      assertThat(words).containsExactly("live-head", "live-tail");
    }
    for (EventStream follower : followers) {
      follower.close();
    }
  }

  /** A response that a trim overtakes ends early, and the next request gets 410. */
  private static void readDuringErasure(NodeApi api, long sequence) {
    try {
      api.poll("/messages/" + sequence);
    } catch (UncheckedIOException overtaken) {
      api.poll("/messages/" + sequence).expectProblem(410, "trimmed");
    }
  }

  /** Asks every route that can show the entries from {@code first} to {@code last}. */
  private static Set<String> servedWords(TestNode node, long first, long last) throws Exception {
    List<String> paths =
        new ArrayList<>(
            List.of(
                "/messages?sparse=true&show=entries&from=1",
                "/v1/streams",
                "/v1/stream/dead-name",
                "/kept",
                "/cluster"));
    for (long sequence = first; sequence <= last; sequence++) {
      paths.addAll(
          List.of(
              "/messages/" + sequence,
              "/frames?from=" + sequence,
              "/messages?show=entries&from=" + sequence));
    }
    Set<String> words = new TreeSet<>();
    for (String path : paths) {
      Answer answer = node.api().poll(path);
      if (answer.status() == 200) {
        search(answer.body().getBytes(ISO_8859_1), words);
      }
    }
    try (EventStream tail =
        EventStream.open(node.api(), "/messages?show=entries&sparse=true&from=" + (first + 1))) {
      for (String data = "";
          !data.contains("live-tail");
          search(data.getBytes(ISO_8859_1), words)) {
        data = tail.next().data();
      }
    }
    return words;
  }

  private static void assertLiveStreams(NodeApi api) {
    assertThat(
            Stream.of("capped", "fork", "cut")
                .map(name -> api.get("/v1/stream/" + name).expect(200).body()))
        .containsExactly("live-caps", "live-fork", "\ufffdlive-cuts");
  }

  private static String append(NodeApi api, String name, String body) {
    return api.send("POST", "/v1/stream/" + name, BYTES, body.getBytes(ISO_8859_1))
        .expect(204)
        .header("Stream-Next-Offset")
        .orElseThrow();
  }

  /** Searches again if a file vanishes meanwhile. */
  private Set<String> storedWords() {
    Set<String> words = new TreeSet<>();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              searchObjects("", words);
              for (TestNode node : cluster.nodes()) {
                try (Stream<Path> files = Files.walk(node.data())) {
                  for (Path file : files.filter(Files::isRegularFile).toList()) {
                    search(Files.readAllBytes(file), words);
                  }
                }
              }
            });
    return words;
  }

  private void searchObjects(String directory, Set<String> words) {
    for (String name : store.list(directory, "", Integer.MAX_VALUE)) {
      if (name.endsWith("/")) {
        searchObjects(directory + name, words);
      } else {
        search(store.read(directory + name, 0, 9 << 20), words);
      }
    }
  }

  private static void search(byte[] bytes, Set<String> words) {
    String text = new String(bytes, ISO_8859_1);
    WORD.matcher(text).results().forEach(word -> words.add(word.group()));
    for (String run : BASE64.matcher(text).results().map(MatchResult::group).toList()) {
      for (int shift = 0; shift < 4; shift++) {
        search(
            Base64.getDecoder()
                .decode(
                    run.substring(shift, run.length() - ((run.length() - shift) % 4 == 1 ? 1 : 0))),
            words);
      }
    }
  }

  private String succeed(String... arguments) {
    Processes.Finished command = processes.run(ArchiveIT.aws(ENDPOINT), "", arguments);
    assertThat(command.exitCode()).as("%s", command).isZero();
    return command.out() + command.err();
  }
}
