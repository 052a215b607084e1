package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.CommitRefusedException;
import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.client.Write;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Takes commits from the last release through an upgrade and back, under a load of commits. Each
 * version leads a mixed cluster, and compacts the other's commits. An import and a restore follow.
 */
@Tag("slow")
@Timeout(600)
class CommitsUpgradeIT {
  private static final String TEXT = "text/plain";
  private static final AppendOptions CREATE = AppendOptions.NONE.withCreate(true);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final Map<String, String> expected = new TreeMap<>();
  private final List<String> rounds = new ArrayList<>();
  private TestCluster cluster;
  @AutoClose private SteadyProducer load;

  @Test
  void commitsStayWholeThroughAnUpgradeAndARollback() throws Exception {
    ReleasedJar release = ReleasedJar.previous(processes);
    String archive = "file://" + processes.newDirectory("archive");
    cluster =
        release.start(
            TestCluster.with(processes)
                .masters(2)
                .secondaries(1)
                .setting("REPLOG_COMPACTION_ENABLED", "true")
                .setting("REPLOG_ARCHIVE_URL", archive)
                .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
                .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
                .setting("REPLOG_SEGMENT_SIZE", "1MiB"));
    load = SteadyProducer.ofCommits(cluster);
    LongLivedData kept = new LongLivedData(cluster.awaitActive().api());
    commitRound();

    for (Path version : List.of(ReplogProcess.jar(), release.path())) {
      TestNode leader = cluster.awaitActive();
      replace(cluster.otherMaster(leader), version);
      String job = "/v1/stream/job-" + rounds.size();
      long began = System.nanoTime();
      leader.api().send("PUT", job, "application/json", new byte[0]).expect(201);
      addJob(leader, job, "").expect(200);
      leader.api().delete(job).expect(204);
      replace(leader, version);
      String age = ",\"callAgeMs\":" + (System.nanoTime() - began) / 1_000_000;
      addJob(cluster.awaitActive(), job, age).expect(404); // the repetition brings no job back
      kept.growAndCompact(cluster.awaitActive().api());
      commitRound();
      replace(cluster.secondary(0), version);
    }

    load.close();
    TestNode master = cluster.awaitActive();
    long last = master.api().lastSequence();
    Wait.until(
        "the archive has entry " + last,
        TestNode.TO_LOAD,
        () -> master.api().cluster().number("archive", "archivedSequence") >= last);
    Path export = Files.createDirectories(processes.newDirectory("export")).resolve("log");
    new Jobs(master).replog(0, "export --file " + export);
    cluster.nodes().forEach(node -> node.process().kill());

    TestCluster target = loneMaster();
    target.master().process().setVariable("REPLOG_STREAMS_ENABLED", "false");
    TestNode imported = target.start().master();
    new Jobs(imported).replog(0, "import --renumber " + export);
    assertWhole(imported);
    imported.process().kill();

    TestCluster restored = loneMaster();
    String data = restored.master().data().toString();
    assertThat(processes.run("restore", archive, data, "--accept-data-loss").exitCode()).isZero();
    assertWhole(restored.start().master());
  }

  private static Answer addJob(TestNode master, String path, String age) {
    String create = "{\"call\":\"%s\"%s}".formatted("a".repeat(32), age);
    return master
        .api()
        .post(
            path,
            "1",
            "Replog-Create",
            create,
            "Producer-Id",
            "p",
            "Producer-Epoch",
            "0",
            "Producer-Seq",
            "0");
  }

  private void replace(TestNode node, Path jar) {
    node.process().stop();
    node.process().setJar(jar);
    if (cluster.masters().contains(node)) {
      cluster.awaitActive(); // so that the node returns as the standby
    }
    node.start();
    cluster.awaitWhole();
    load.awaitProgress();
    cluster.nodes().forEach(this::assertWhole);
  }

  private void commitRound() throws ClientException {
    String round = rounds.size() + "/";
    try (var client = new ReplogClient(cluster.awaitActive().url())) {
      commit(client, round);
      finishTwice(client, round);
    }
    rounds.add(round);
  }

  private void commit(ReplogClient client, String round) throws ClientException {
    String large = "l".repeat(1_500_000);
    String dead = round + "dead";
    String stock = round + "stock";
    String order = round + "order";
    List<String> ends =
        client.commit(
            List.of(
                append(dead, "d"),
                append(stock, "a"),
                append(round + "bulky", large),
                append(order, "o")));
    client.commit(List.of(append(stock, "b"), append(dead, "d"), Write.expect(order, ends.get(3))));
    client.stream(dead).delete();

    var stale =
        List.of(append(order, "x"), Write.expect(stock, ends.get(1)), Write.expect(dead, "-1"));
    assertThat(
            catchThrowableOfType(CommitRefusedException.class, () -> client.commit(stale))
                .failures())
        .containsOnlyKeys(1, 2);
    expected.putAll(Map.of(stock, "ab", round + "bulky", large, order, "o"));
  }

  /** In the first page, a successor commits while the worker stands still. */
  private void finishTwice(ReplogClient client, String round) throws ClientException {
    String order = round + "order";
    String effect = round + "effect";
    List<Integer> conflicts = new ArrayList<>();
    Claim.Handler handler =
        new Claim.Handler() {
          @Override
          public Claim.Result handle(Claim claim) throws ClientException {
            if (conflicts.isEmpty()) {
              var position = Write.position(order, "r", claim.from(), claim.page().nextOffset());
              client.commit(List.of(append(effect, "successor,"), append(order, "p"), position));
            }
            claim.finish(List.of(append(effect, claim.page().text())));
            return Claim.Result.DONE_AND_STOP;
          }

          @Override
          public void onConflict(Claim claim, ProblemException cause) {
            conflicts.add(cause.problem().status());
          }
        };
    client.work("r", order, Claim.Options.DEFAULT, handler);
    assertThat(conflicts).containsExactly(412);
    expected.putAll(Map.of(effect, "successor,p", order, "op"));
  }

  private static Write append(String stream, String text) {
    return Write.append(stream, CREATE, TEXT, text.getBytes(UTF_8));
  }

  private TestCluster loneMaster() {
    return TestCluster.with(processes).secondaries(0).registering().make();
  }

  private void assertWhole(TestNode node) {
    expected.forEach(
        (name, text) ->
            assertThat(LongLivedData.read(node.api(), "/v1/stream/" + name).expect(200).body())
                .as(name)
                .isEqualTo(text));
    for (String round : rounds) {
      String position = "/v1/readers/r/" + round + "order";
      assertThat(LongLivedData.read(node.api(), position).expect(200).body())
          .startsWith("0000000000000002-");
    }
    load.assertServedBy(node.api());
  }
}
