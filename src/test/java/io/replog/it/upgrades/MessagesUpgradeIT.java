package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Append;
import io.replog.client.ClientException;
import io.replog.client.Limits;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Readers of 0.11.0, which expect raw entries, meet nodes that show messages, and the reverse. */
@Tag("slow")
class MessagesUpgradeIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** A user's program, which runs with the Java client of either version. */
  public record Reader(URI url) implements Callable<List<String>> {
    @Override
    public List<String> call() throws ClientException {
      List<String> read = new ArrayList<>();
      try (ReplogClient client = new ReplogClient(url)) {
        client.read(new Read(1, null, null), entry -> read.add(entry.message()));
      }
      return read;
    }
  }

  /** Appends with {@code w=all}, and runs {@code meanwhile} before each repetition. */
  public record Writer(URI url, Runnable meanwhile) implements Callable<Long> {
    @Override
    public Long call() throws ClientException {
      Limits limits = new Limits(Duration.ofSeconds(10), Duration.ofSeconds(10), Duration.ZERO, 1);
      try (ReplogClient client = new ReplogClient(url, limits)) {
        Append append = Append.of("once").withW("all").withKey("once");
        return client.append(append, _ -> {}, _ -> meanwhile.run()).firstSequence();
      }
    }
  }

  @Test
  void theReleasedClientFindsItsMessageAmongStreamsAfterTheMasterHasForgottenItsKey()
      throws Exception {
    ReleasedJar release = ReleasedJar.of("0.11.0", processes);
    TestCluster cluster =
        TestCluster.with(processes)
            .setting("REPLOG_DEDUPLICATION_WINDOW_ENTRIES", "20")
            .setting("REPLOG_DEDUPLICATION_WINDOW_AGE", "3s")
            .make()
            .start();
    NodeApi master = cluster.api();
    master.send("PUT", "/v1/stream/s", "text/plain", "x".getBytes(UTF_8)).expect(201);
    long sequence = master.lastSequence() + 1;
    String repetition = "{\"message\":\"once\",\"key\":\"once\",\"w\":1,\"expectedSequence\":1}";
    cluster.secondary(1).process().pause();
    Runnable forgetTheKey =
        () -> {
          Wait.until(
              "the master forgets the key",
              TestNode.TO_LOAD,
              () -> {
                master.send("POST", "/v1/stream/s", "text/plain", "x".getBytes(UTF_8)).expect(204);
                master.post("/messages", "{\"message\":\"other\",\"w\":2}").expect(201);
                return master.post("/messages", repetition).status() == 412;
              });
          cluster.secondary(1).process().resume();
        };

    assertThat(release.call(Writer.class, master.url(), forgetTheKey)).isEqualTo(sequence);
    assertThat(master.messages()).containsOnlyOnce("once");
  }

  @Test
  void readersAndCursorsOfBothVersionsMissNothing() throws Exception {
    ReleasedJar release = ReleasedJar.of("0.11.0", processes);
    TestCluster cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .setting("REPLOG_MESSAGES_SHOW", "entries")
            .make();
    cluster.secondary(0).process().setJar(release.path());
    NodeApi upgraded = cluster.start().api();
    NodeApi old = cluster.secondary(0).api();
    Path files = Files.createDirectories(processes.newDirectory("exports"));

    upgraded.append("a").expect(201);
    release.run("export", "--file=" + files.resolve("whole"), "--url=" + upgraded.url());
    assertThat(Files.readAllLines(files.resolve("whole"))).hasSize(1);
    upgraded.send("PUT", "/v1/stream/s", "text/plain", "x".getBytes(UTF_8)).expect(201);
    cluster.assertEqualLogs();
    assertExportFails(release, files.resolve("streams-last"), upgraded, "only up to 1");
    String ofOld = old.get("/messages").json().text("cursor");
    String ofUpgraded = upgraded.get("/messages").json().text("cursor");

    upgraded.append("b").expect(201);
    cluster.assertEqualLogs();
    assertExportFails(release, files.resolve("whole"), upgraded, "does not match");
    assertThat(upgraded.get("/messages?after=" + ofOld).json().strings("messages"))
        .containsExactly("b");
    assertThat(old.get("/messages?show=messages&after=" + ofUpgraded).json().strings("messages"))
        .containsExactly("b");
    assertThat(release.call(Reader.class, upgraded.url())).isEqualTo(List.of("a", "b"));
    assertThat(new Reader(old.url()).call()).containsExactly("a", "b");

    String toOld = "/nodes/" + cluster.secondary(0).id() + "/messages?from=1&show=messages";
    String toUpgraded = "/nodes/" + cluster.master().id() + "/messages?from=1&show=messages";
    assertThat(upgraded.get(toOld).json().strings("messages")).containsExactly("a", "b");
    assertThat(old.get(toUpgraded).json().strings("messages")).containsExactly("a", "b");
    assertThat(processes.run("export", "--url=" + old.url()).out())
        .hasLineCount((int) upgraded.lastSequence())
        .isEqualTo(processes.run("export", "--url=" + upgraded.url()).out());
  }

  private static void assertExportFails(ReleasedJar release, Path file, NodeApi node, String why) {
    ReplogProcess export = release.begin("export", "--file=" + file, "--url=" + node.url());
    assertThat(export.awaitExit(TestNode.TO_LOAD)).isOne();
    assertThat(export.output()).contains(why);
  }
}
