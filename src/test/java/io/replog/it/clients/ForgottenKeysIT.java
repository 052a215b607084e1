package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Appended;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.ReplogClient;
import io.replog.evidence.NodeKeys;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Appends of the Java client wait while others push their keys out of the master's window. */
@Tag("slow")
@Timeout(400)
class ForgottenKeysIT {
  private static final int WINDOW = 20;
  private static final Duration AGE = Duration.ofSeconds(3);

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final List<Waiting> calls = new ArrayList<>();

  /** The client repeats nothing after its first 202 until the test completes {@code mayGoOn}. */
  private record Waiting(String text, CompletableFuture<Void> mayGoOn, Future<Appended> result) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachWriteConcernIsMetAfterAWaitAlsoAtAPausedMaster(boolean isReleased) throws Exception {
    Path keys = Files.createDirectories(processes.newDirectory("keys"));
    for (String node : List.of("master-0", "secondary-0", "secondary-1", "secondary-2")) {
      NodeKeys pair = NodeKeys.generate(node, new SecureRandom());
      Files.writeString(keys.resolve(node + ".pub"), pair.publicPem());
      Files.writeString(keys.resolve(node + ".key"), pair.privatePem());
    }
    TestCluster.Plan plan =
        plan()
            .secondaries(3)
            .keys(keys)
            .setting("REPLOG_UNHEALTHY", "60s")
            .setting("REPLOG_DEDUPLICATION", "content");
    TestCluster cluster =
        isReleased ? ReleasedJar.previous(processes).start(plan) : plan.make().start();
    Limits limits = new Limits(Duration.ofSeconds(10), Duration.ofSeconds(10), Duration.ZERO, 1);
    try (ReplogClient client = new ReplogClient(cluster.master().url(), limits)) {
      cluster.secondaries().forEach(node -> node.process().pause());
      for (String w : List.of("2", "majority", "all", "certified")) {
        appendUntilNamed(client, "w=" + w, w);
      }
      fillWindow(cluster.master(), "1");
      cluster.master().process().pause();
      calls.forEach(call -> call.mayGoOn.complete(null));
      append(client, "w=1", "1", new CompletableFuture<>()).mayGoOn.complete(null);
      Thread.sleep(8000);
      assertThat(calls).noneMatch(call -> call.result.isDone());
      cluster.nodes().forEach(node -> node.process().resume());

      assertStoredOnce(cluster.master());
    }
  }

  @Test
  void appendsLeaveAFrozenMasterWhetherTheNextOneKeepsTheirEntriesOrNot() throws Exception {
    TestCluster cluster =
        plan().masters(2).faults().setting("REPLOG_QUORUM_APPEND_ENABLED", "false").make().start();
    TestNode old = cluster.active();
    TestNode next = cluster.otherMaster(old);
    try (ReplogClient client =
        new ReplogClient(old.url(), Limits.DEFAULT, Credentials.NONE, Failover.to(next.url()))) {
      old.api().put("/faults", "{\"partitionedFrom\":[\"secondary-1\"]}").expect(200);
      appendUntilNamed(client, "kept", "all").mayGoOn.complete(null);
      fillWindow(old, "majority");
      next.process().pause();
      old.api()
          .put("/faults", "{\"partitionedFrom\":[\"secondary-0\",\"secondary-1\"]}")
          .expect(200);
      Waiting rolledBack = appendUntilNamed(client, "rolled back", "majority");
      old.process().pause();
      append(client, "unanswered", "majority", new CompletableFuture<>()).mayGoOn.complete(null);
      next.process().resume();
      calls.getLast().result.get(); // takes the sequence of the entry that is rolled back
      rolledBack.mayGoOn.complete(null);

      assertStoredOnce(next);
      assertThat(rolledBack.result.get().epoch())
          .isGreaterThan(calls.getFirst().result.get().epoch());
    } finally {
      old.process().kill();
    }
  }

  private TestCluster.Plan plan() {
    return TestCluster.with(processes)
        .setting("REPLOG_DEDUPLICATION_WINDOW_ENTRIES", "" + WINDOW)
        .setting("REPLOG_DEDUPLICATION_WINDOW_AGE", AGE.toSeconds() + "s");
  }

  /** Makes the master forget the key of its last entry, and so all earlier keys. */
  private static void fillWindow(TestNode master, String w) throws InterruptedException {
    long sequence = master.api().lastSequence();
    Json last = master.api().get("/messages/" + sequence).expect(200).json();
    Thread.sleep(AGE.multipliedBy(3).dividedBy(2));
    List<String> others = Stream.generate(() -> "" + UUID.randomUUID()).limit(2 * WINDOW).toList();
    master.api().append(Append.batch(others).w(w)).expect(201);
    Append repetition =
        Append.of(last.text("message")).key(last.text("key")).expectedSequence(sequence);
    master.api().append(repetition.w("1")).expectProblem(412, "sequence-mismatch");
  }

  private Waiting appendUntilNamed(ReplogClient client, String text, String w) throws Exception {
    CompletableFuture<Appended> named = new CompletableFuture<>();
    Waiting call = append(client, text, w, named);
    named.get();
    return call;
  }

  private Waiting append(
      ReplogClient client, String text, String w, CompletableFuture<Appended> named) {
    var append = io.replog.client.Append.of(text).withW(w).withKey(text);
    CompletableFuture<Void> mayGoOn = new CompletableFuture<>();
    Future<Appended> result =
        begin(
            () ->
                client.append(
                    append,
                    named::completeExceptionally,
                    entry -> {
                      named.complete(entry);
                      mayGoOn.join();
                    }));
    calls.add(new Waiting(text, mayGoOn, result));
    return calls.getLast();
  }

  private void assertStoredOnce(TestNode master) throws Exception {
    for (Waiting call : calls) {
      Appended result = call.result.get();
      List<String> log = master.api().messages();
      assertThat(result.satisfied()).as(call.text).isTrue();
      assertThat(log).containsOnlyOnce(call.text);
      assertThat(result.firstSequence()).isEqualTo(log.indexOf(call.text) + 1L);
    }
  }

  private static <T> Future<T> begin(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }
}
