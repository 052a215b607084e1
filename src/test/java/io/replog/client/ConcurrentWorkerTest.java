package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.replog.client.Claim.Result;
import io.replog.client.StubNode.Request;
import io.replog.client.StubNode.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The stub leases one page of each of the streams 0, 1, 2 and so on. */
@Timeout(120)
class ConcurrentWorkerTest {
  private static final String JSON = "application/json";
  private static final Worker.Options THREE = Worker.Options.DEFAULT.withConcurrency(3);

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  private final Queue<String> waiting = new ConcurrentLinkedQueue<>();
  private final List<String> begun = new CopyOnWriteArrayList<>();
  private final List<String> finished = new CopyOnWriteArrayList<>();
  private final List<String> actions = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Result> go = new CompletableFuture<>();
  private final CompletableFuture<Object> end = new CompletableFuture<>();
  private volatile CompletableFuture<?> positionsDue = CompletableFuture.completedFuture(null);

  private volatile Worker worker;
  private Thread runner;

  @AfterEach
  void endWaitingClaims() {
    end.complete(null);
  }

  @Test
  void thirtyTwoWorkersNeedOneRequestForFourJobs() throws Exception {
    var run = start(640, Worker.Options.DEFAULT.withConcurrency(32), _ -> Result.DONE);

    until(() -> finished.size() == 640);
    worker.drain(Duration.ofDays(1));

    run.get();
    assertThat(finished).doesNotHaveDuplicates();
    assertThat(node.requests()).hasSizeLessThanOrEqualTo(640 / 4);
  }

  @Test
  void aWorkerClaimsOnlyForFreePlacesAndLimitsItsUnansweredFinishes() throws Exception {
    positionsDue = new CompletableFuture<>();
    var run = start(20, THREE, _ -> go.join());

    until(() -> begun.size() == 3);
    assertThat(node.requests()).singleElement().matches(one -> one.line().endsWith("&pages=3"));
    go.complete(Result.DONE);
    Thread.sleep(500);
    assertThat(waiting).as("two finishes and three places at most").hasSizeGreaterThanOrEqualTo(15);
    positionsDue.complete(null);

    until(() -> finished.size() == 20);
    worker.drain(Duration.ZERO);
    run.get();
  }

  @Test
  void handlersThatBlockBeginTogetherAndKeepTheirLeases() throws Exception {
    var run =
        start(
            3,
            THREE.withClaims(Claim.Options.DEFAULT.withLease(Duration.ofMillis(90))),
            _ -> {
              while (!actions.containsAll(List.of("renew 0", "renew 1", "renew 2"))) {
                Thread.onSpinWait();
              }
              return Result.DONE_AND_STOP;
            });

    run.get();
    assertThat(finished).containsExactlyInAnyOrder("0", "1", "2");
  }

  @Test
  void aFailureThatEndsTheWorkLetsTheOtherHandlersFinish() {
    var run =
        start(
            9,
            THREE.withGoesOn(false),
            claim -> {
              until(() -> begun.size() == 3);
              if (claim.stream().equals("0")) {
                throw new IllegalStateException("no item");
              }
              until(() -> actions.contains("fail 0"));
              return Result.DONE;
            });

    assertThatThrownBy(run::get).cause().hasMessage("no item");
    assertThat(finished).containsExactlyInAnyOrder("1", "2");
    assertThat(waiting).hasSize(6);
  }

  @Test
  void aHandlerThatStopsTheWorkEndsAWaitingClaim() throws Exception {
    var run = start(1, THREE, _ -> go.join());

    until(() -> node.requests().size() == 2);
    go.complete(Result.DONE_AND_STOP);

    run.get();
    assertThat(finished).containsExactly("0");
  }

  @Test
  void aLostLeaseStopsOnlyItsOwnHandler() throws Exception {
    node.answersTo("/v1/leases/r/0", 409, "application/problem+json", "{}");
    var stopped = new AtomicInteger();
    var run =
        start(
            3,
            THREE.withClaims(Claim.Options.DEFAULT.withLease(Duration.ofMillis(90))),
            claim -> {
              if (claim.stream().equals("0")) {
                awaitInterrupt();
                stopped.incrementAndGet();
              } else {
                until(() -> stopped.get() == 1 && actions.contains("renew " + claim.stream()));
              }
              return Result.DONE;
            });

    until(() -> finished.size() == 2);
    worker.drain(Duration.ofDays(1));

    run.get();
    assertThat(finished).containsExactlyInAnyOrder("1", "2");
  }

  @Test
  void eachPageHasItsOwnTimeLimit() throws Exception {
    var run = start(5, THREE.withTimeLimit(Duration.ofMillis(1)), _ -> awaitInterrupt());

    until(() -> actions.size() == 5);
    worker.drain(Duration.ofDays(1));

    run.get();
    assertThat(actions).allMatch(action -> action.startsWith("fail")).doesNotHaveDuplicates();
    assertThat(finished).isEmpty();
  }

  @Test
  void afterTheGracePeriodADrainStopsAllHandlersAndReleasesTheirPages() throws Exception {
    var run = start(9, THREE, _ -> awaitInterrupt());

    until(() -> begun.size() == 3);
    worker.drain(Duration.ZERO);

    assertThat(actions).containsExactlyInAnyOrder("release 0", "release 1", "release 2");
    assertThat(finished).isEmpty();
    assertThat(run.get()).as("interrupted").isFalse();
  }

  @Test
  void aHandlerThatDrainsGivesUpOnlyItsOwnPage() throws Exception {
    var run =
        start(
            9,
            THREE,
            claim -> {
              until(() -> begun.size() == 3);
              if (claim.stream().equals("0")) {
                worker.drain(Duration.ZERO);
              } else {
                until(() -> actions.contains("release 0"));
              }
              return Result.DONE;
            });

    run.get();
    assertThat(finished).containsExactlyInAnyOrder("1", "2");
    assertThat(waiting).hasSize(6);
  }

  @Test
  void anInterruptOfTheWorkerReachesAllHandlers() {
    var run = start(9, THREE, _ -> awaitInterrupt());

    until(() -> begun.size() == 3);
    runner.interrupt();

    assertThatThrownBy(run::get).cause().hasMessageContaining("interrupted");
    assertThat(finished).isEmpty();
  }

  /** The result tells whether the worker has left its thread interrupted. */
  private FutureTask<Boolean> start(int jobs, Worker.Options options, Claim.Handler handler) {
    for (int i = 0; i < jobs; i++) {
      waiting.add("" + i);
    }
    node.computes(this::respond);
    worker =
        client.worker(
            "r",
            "",
            options,
            claim -> {
              begun.add(claim.stream());
              return handler.handle(claim);
            });
    var run =
        new FutureTask<>(
            () -> {
              worker.run();
              return Thread.interrupted();
            });
    runner = Thread.ofPlatform().start(run);
    return run;
  }

  private Response respond(Request request) {
    LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    String line = request.line();
    String stream = line.substring(line.lastIndexOf('/') + 1);
    if (line.startsWith("POST /v1/claims/")) {
      return claim(line);
    } else if (line.startsWith("POST /v1/leases/")) {
      actions.add(request.body().split("\"", -1)[3] + " " + stream);
      return new Response(204, JSON, "", Map.of());
    }
    positionsDue.join();
    if (line.startsWith("PUT /v1/readers/")) {
      finished.add(stream);
      return new Response(204, JSON, "", Map.of());
    }
    List<Json> writes = SharedWritesTest.writesOf(request);
    writes.forEach(write -> finished.add(write.text("stream")));
    List<String> results = writes.stream().map(_ -> "{\"status\":204}").toList();
    return new Response(200, JSON, "{\"results\":" + results + "}", Map.of());
  }

  private Response claim(String line) {
    String[] parts = line.split("&pages=", -1);
    int most = parts.length > 1 ? Integer.parseInt(parts[1]) : 1;
    List<String> pages = new ArrayList<>();
    while (pages.size() < most && !waiting.isEmpty()) {
      pages.add(
          "{\"name\":\"%s\",\"from\":\"1\",\"next\":\"2\",\"lease\":\"L\",\"status\":200,\"messages\":[1]}"
              .formatted(waiting.remove()));
    }
    if (pages.isEmpty()) {
      end.join();
      return null;
    }
    String body = parts.length > 1 ? "{\"pages\":" + pages + "}" : pages.getFirst();
    return new Response(200, JSON, body, Map.of());
  }

  /** Claims a success, which must not count. */
  private static Result awaitInterrupt() {
    while (!Thread.currentThread().isInterrupted()) {
      LockSupport.park();
    }
    return Result.DONE;
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).forever().until(condition);
  }
}
