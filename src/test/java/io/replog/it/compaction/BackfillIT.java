package io.replog.it.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * New masters of a compacted cluster, as real processes. Slow fsyncs hold their backfill back, so
 * they lack most kept files while they serve.
 */
@Tag("slow")
class BackfillIT {
  private static final Duration TO_HAPPEN = Duration.ofMinutes(2);
  private static final String STREAMS = "/v1/stream/";
  private static final int MIB = 1 << 20;

  /** The streams and messages of each group lie in other files, so no cache has the next group. */
  private static final List<String> GROUPS = List.of("a", "b");

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final Map<String, String> offsetAfterFirst = new HashMap<>();
  private final Map<String, Long> messageAt = new HashMap<>();
  private final List<String> messages = new ArrayList<>();
  private TestCluster cluster;
  private int fillers;

  @Test
  void aNewMasterServesEveryKindOfOldReadAlsoAfterASecondaryHasDied() throws IOException {
    cluster = plan().make().start();
    fill();
    TestNode former = cluster.awaitActive();
    TestNode master = cluster.otherMaster(former);
    replace(master, ReplogProcess.jar());
    assertLacksMostFiles(master);
    assertServesPages(master.api(), "a");

    former.process().kill();
    awaitTakeover(master);
    assertServesEverything(master, "a");
    compactFurther(master.api());
    assertLacksMostFiles(master);

    cluster.secondary(0).process().kill();
    assertServesEverything(master, "b");
    assertThat(missingFiles(master)).isPositive();

    awaitAllFiles(master);
    assertThat(keptFiles(master)).containsAll(keptFiles(cluster.secondary(1)));
  }

  @Test
  void anUpgradeAndARollbackInTheMiddleOfABackfillLoseNothing() throws IOException {
    ReleasedJar release = ReleasedJar.previous(processes);
    cluster = release.start(plan());
    fill();
    TestNode former = cluster.awaitActive();
    TestNode master = cluster.otherMaster(former);
    replace(master, ReplogProcess.jar());
    former.process().stop();
    awaitTakeover(master);
    assertServesEverything(master, "a");
    compactFurther(master.api());
    assertLacksMostFiles(master);

    TestNode emptied = cluster.secondary(0);
    loseDisk(emptied);
    emptied.start();
    emptied.awaitReady();
    assertThat(missingFiles(master)).as("the released secondary has filled first").isPositive();
    assertThat(emptied.process().output()).doesNotContain("saved the old log");
    restart(cluster.secondary(1), ReplogProcess.jar());
    append(master.api(), "during the backfill");

    // the release finds a directory that lacks files, and an empty one
    assertThat(missingFiles(master)).isPositive();
    loseDisk(former);
    master.process().kill();
    master.process().setJar(release.path());
    master.start();
    former.start();
    restart(cluster.secondary(1), release.path());
    cluster.awaitWhole();
    for (TestNode node : cluster.nodes()) {
      awaitAllFiles(node);
      GROUPS.forEach(group -> assertServesPages(node.api(), group));
      assertServesMessages(node.api());
    }
    compactFurther(cluster.awaitActive().api());
  }

  private TestCluster.Plan plan() {
    return TestCluster.with(processes)
        .masters(2)
        .faults()
        .setting("REPLOG_COMPACTION_ENABLED", "true")
        .setting("REPLOG_SEGMENT_SIZE", "1MiB")
        .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB");
  }

  /** Writes each group's data, and then 60 MiB of other live streams. */
  private void fill() {
    NodeApi master = cluster.awaitActive().api();
    for (String group : GROUPS) {
      offsetAfterFirst.put(
          group,
          write(master, "PUT", group + "/orders", "first;")
              .expect(201)
              .header("Stream-Next-Offset")
              .orElseThrow());
      messageAt.put(group, append(master, "message " + group));
      addFillers(master, 4);
      write(master, "POST", group + "/orders", "second;").expect(204);
      addFillers(master, 4);
    }
    addFillers(master, 240);
    awaitShortLog(master);
  }

  private long append(NodeApi master, String message) {
    messages.add(message);
    return master.append(Append.of(message).w("majority")).expect(201).json().number("sequence");
  }

  private void addFillers(NodeApi master, int count) {
    for (int i = 0; i < count; i++) {
      write(master, "PUT", "filler/" + fillers++, "x".repeat(MIB / 4)).expect(201);
    }
  }

  /** Three fillers fit a segment, so 16 segments have 12 MiB. */
  private static void awaitShortLog(NodeApi master) {
    Wait.until(
        "compaction has shortened the log",
        TO_HAPPEN,
        () -> master.cluster().number("storage", "logBytes") < 13 * MIB);
  }

  private void compactFurther(NodeApi master) {
    long boundary = master.cluster().number("compaction", "boundary");
    addFillers(master, 8);
    Wait.until(
        "a step", TO_HAPPEN, () -> master.cluster().number("compaction", "boundary") > boundary);
  }

  /** Starts a master with an empty and slow disk, and waits until it is ready. */
  private void replace(TestNode master, Path jar) throws IOException {
    loseDisk(master);
    setFaultsOfSecondaries("{\"partitionedFrom\":[\"" + master.id() + "\"]}");
    master.process().setJar(jar);
    master.start();
    master.awaitLive();
    master.api().put("/faults", "{\"fsyncDelayMs\":250}").expect(200);
    setFaultsOfSecondaries("{\"partitionedFrom\":[]}");
    master.awaitReady();
  }

  /** The probe follows the takeover by up to a heartbeat, and so do claims. */
  private void awaitTakeover(TestNode master) {
    assertThat(cluster.awaitActive()).isEqualTo(master);
    master.awaitReady();
  }

  private void setFaultsOfSecondaries(String faults) {
    cluster.secondaries().forEach(node -> node.api().put("/faults", faults).expect(200));
  }

  private static void restart(TestNode node, Path jar) {
    node.process().stop();
    node.process().setJar(jar);
    node.start();
    node.awaitReady();
  }

  private static void loseDisk(TestNode node) throws IOException {
    node.process().kill();
    try (Stream<Path> files = Files.list(node.data())) {
      files.forEach(Processes::delete);
    }
  }

  private void assertLacksMostFiles(TestNode master) {
    long all = cluster.secondary(1).api().cluster().number("storage", "keptBytes");
    assertThat(all).isGreaterThan(40L * MIB);
    assertThat(master.api().cluster().number("storage", "keptBytes")).isLessThan(all / 2);
  }

  /** No request is repeated, so a single 503 fails the test. */
  private void assertServesEverything(TestNode node, String group) throws IOException {
    NodeApi master = node.api();
    String orders = group + "/orders";
    String poll = "{\"streams\":{\"" + orders + "\":\"-1\"}}";
    assertThat(master.post("/v1/poll", poll).expect(200).body()).contains(base64("first;second;"));
    assertThat(master.post("/v1/claims/mailer?wait=0&prefix=" + group + "/", "").expect(200).body())
        .containsAnyOf(base64("first;"), base64("first;second;"));
    String fork = "forks/" + group;
    master
        .send(
            "PUT",
            STREAMS + fork,
            "text/plain",
            new byte[0],
            "Stream-Forked-From",
            STREAMS + orders,
            "Stream-Fork-Offset",
            offsetAfterFirst.get(group))
        .expect(201);
    assertThat(master.get(STREAMS + fork).expect(200).body()).isEqualTo("first;");
    assertServesPages(master, group);
    long message = messageAt.get(group);
    assertThat(master.get("/messages/" + message).expect(200).body()).contains("message " + group);
    assertThat(master.get("/hash/" + message).expect(200).json().text("hash"))
        .isEqualTo(cluster.secondary(1).api().get("/hash/" + message).json().text("hash"));
    assertServesMessages(master);
    assertServesAMissingFile(node);
    Path export = Files.createDirectories(processes.newDirectory("export-" + group)).resolve("log");
    Processes.Finished exported =
        processes.run("export", "--file", export.toString(), "--url", node.url().toString());
    assertThat(exported.exitCode()).as("%s", exported).isZero();
    assertThat(Files.size(export)).isGreaterThan((long) fillers * MIB / 4);
  }

  private void assertServesPages(NodeApi node, String group) {
    String orders = STREAMS + group + "/orders?offset=";
    assertThat(node.get(orders + offsetAfterFirst.get(group)).expect(200).body())
        .isEqualTo("second;");
    assertThat(node.get(orders + "-1&live=long-poll").expect(200).body())
        .isEqualTo("first;second;");
    assertThat(node.get(STREAMS + "filler/" + 8 * GROUPS.indexOf(group)).expect(200).body())
        .hasSize(MIB / 4);
  }

  private void assertServesMessages(NodeApi node) {
    for (String query : List.of("", "&last=" + messages.size())) {
      assertThat(node.get("/messages?show=messages" + query).expect(200).json().strings("messages"))
          .isEqualTo(messages);
    }
  }

  private void assertServesAMissingFile(TestNode master) throws IOException {
    TestNode complete = cluster.secondary(1);
    List<String> own = keptFiles(master);
    String name =
        keptFiles(complete).stream().filter(file -> !own.contains(file)).findFirst().orElseThrow();
    try (InputStream body = master.api().open("/kept/" + name).body()) {
      assertThat(complete.data().resolve("kept").resolve(name))
          .hasBinaryContent(body.readAllBytes());
    }
  }

  private static void awaitAllFiles(TestNode node) {
    node.api().put("/faults", "{\"fsyncDelayMs\":0}").expect(200);
    Wait.until(node.id() + " has all kept files", TO_HAPPEN, () -> missingFiles(node) == 0);
  }

  private static long missingFiles(TestNode node) {
    return node.api().cluster().number("compaction", "missingFiles");
  }

  private static List<String> keptFiles(TestNode node) throws IOException {
    try (Stream<Path> files = Files.list(node.data().resolve("kept"))) {
      return files
          .filter(file -> file.toFile().length() > MIB / 8) // no catalog
          .map(file -> file.getFileName().toString())
          .filter(name -> name.length() == 64)
          .toList();
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static Answer write(NodeApi master, String method, String name, String body) {
    return master.send(method, STREAMS + name, "text/plain", body.getBytes(UTF_8));
  }
}
