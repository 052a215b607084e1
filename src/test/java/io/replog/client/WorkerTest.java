package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.replog.client.Claim.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String LEASES = "/v1/leases/r/o/a b";
  private static final String POSITION = "/v1/readers/r/o/a b";
  private static final String LEASED = "\"messages\":[1]";

  /** The stub accepts any lease, and a short one makes renewals frequent. */
  private static final Worker.Options SHORT_LEASE =
      Worker.Options.DEFAULT.withClaims(Claim.Options.DEFAULT.withLease(Duration.ofMillis(30)));

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  private final List<String> warnings = new CopyOnWriteArrayList<>();

  @BeforeEach
  void acceptLeaseRequests() {
    node.answersTo(LEASES, 204, JSON, "");
  }

  private StubNode leases(int status, String data) {
    return node.answers(
        200,
        JSON,
        "{\"name\":\"o/a b\",\"from\":\"1\",\"next\":\"2\",\"lease\":\"L\",\"status\":%d,%s}"
            .formatted(status, data));
  }

  private void work(Claim.Handler handler) throws ClientException {
    client.work("r", "o/", Claim.Options.DEFAULT, handler);
  }

  @Test
  void pagesArriveExactlyAndOnlyFinishedOnesMoveTheReader() throws ClientException {
    String values = "[1.10, \"\\u00fc,}\"," + "[".repeat(2000) + "]".repeat(2001);
    node.answers(204, JSON, "").answers(504, PROBLEM, "{}");
    leases(200, "\"messages\":" + values);
    leases(200, "\"messages\":[]").answers(204, JSON, "");
    leases(200, "\"contentType\":\"text/plain; charset=latin1\",\"base64\":\"/A==\"")
        .answers(204, JSON, "");
    List<String> pages = new ArrayList<>();

    work(
        claim -> {
          pages.add(claim.page().text());
          return pages.size() == 1 ? Result.FAILED : Result.DONE_AND_STOP;
        });

    assertThat(pages).containsExactly(values, "ü");
    assertThat(node.requests())
        .filteredOn(one -> one.line().equals("PUT /v1/readers/r/o/a%20b"))
        .map(one -> one.header("If-match") + " " + one.body())
        .containsExactly("1 2", "1 2");
  }

  @Test
  void aConflictIsReportedAndTheWorkGoesOnUntilAPositionFindsNoRoom() {
    for (int status : List.of(412, 400, 410)) {
      leases(200, "\"messages\":[1]").answers(status, PROBLEM, "{}");
    }
    leases(200, "\"messages\":[1]").answers(504, PROBLEM, "{}").answers(404, PROBLEM, "{}");
    leases(200, "\"messages\":[1]").answers(507, PROBLEM, "{\"title\":\"No room\"}");
    List<Integer> conflicts = new ArrayList<>();
    var handler =
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return Result.DONE;
          }

          @Override
          public void onConflict(Claim claim, ProblemException cause) {
            conflicts.add(cause.problem().status());
          }
        };

    assertThatThrownBy(() -> work(handler)).hasMessage("No room");
    assertThat(conflicts).containsExactly(412, 400, 410, 404);
  }

  @Test
  void anInterruptEndsTheWorkerIfItIsTheDirectCauseOfAFailure() {
    leases(200, LEASED);
    leases(200, LEASED).answers(400, PROBLEM, "{}");
    var direct = new IllegalStateException(new InterruptedException());
    var failures = new ArrayList<>(List.of(new IllegalStateException(direct), direct));
    Worker worker =
        client.worker(
            "r",
            "o/",
            Worker.Options.DEFAULT,
            _ -> {
              throw failures.removeFirst();
            });

    assertThatThrownBy(worker::run).hasMessageContaining("interrupted");
    assertThat(Thread.interrupted()).isTrue();
    assertThat(failures).isEmpty();
  }

  @Test
  void aHoleEndsTheWorkAndADeletedStreamDoesNot() {
    leases(404, "\"detail\":\"deleted\"");
    leases(410, "\"detail\":\"trimmed\"");

    assertThatThrownBy(() -> work(_ -> Result.DONE))
        .hasMessage("The stream o/a b cannot be read at 1");
    assertThat(node.requests()).hasSize(3);
    assertThat(node.requests().getLast().body()).contains("\"action\":\"fail\"");
  }

  @Test
  void aPageWithoutALeaseIsNoAnswerOfANode() {
    node.answers(
        200,
        JSON,
        "{\"name\":\"o/a\",\"from\":\"1\",\"next\":\"2\",\"status\":200,\"messages\":[1]}");

    assertThatThrownBy(() -> work(_ -> Result.DONE))
        .isInstanceOf(BadAnswerException.class)
        .hasMessageContaining("names no lease");
  }

  @Test
  void aStreamWithNothingLeftIsReportedBeforeTheReaderMoves() {
    leases(200, "\"skipped\":3,\"messages\":[]");
    var handler =
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return Result.DONE;
          }

          @Override
          public void onAllSkipped(Claim claim) {
            throw new IllegalStateException("missed " + claim.skipped());
          }
        };

    assertThatThrownBy(() -> work(handler)).hasMessage("missed 3");
    assertThat(node.requests()).hasSize(1);
  }

  @Test
  void theErrorOfOneRequestEndsNoWorker() throws ClientException {
    node.answers(500, PROBLEM, "{}").answers(524, "text/html", "a proxy");
    leases(200, "\"messages\":[1]").answers(500, PROBLEM, "{}");
    leases(200, "\"messages\":[2]").answers(404, "text/html", "a proxy");
    leases(200, "\"messages\":[3]").answers(504, PROBLEM, "{}").answers(507, PROBLEM, "{}");
    leases(200, "\"messages\":[4]").answers(204, JSON, "");
    var handler =
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return claim.page().text().equals("[4]") ? Result.DONE_AND_STOP : Result.DONE;
          }

          @Override
          public void onWarning(String stream, String text, Throwable cause) {
            warnings.add(stream + ": " + text);
          }
        };

    client.worker("r", "o/", Worker.Options.DEFAULT, handler).run();

    assertThat(warnings)
        .hasSize(3)
        .allMatch(text -> text.startsWith("o/a b: the position was not stored"));
  }

  @Test
  void aSlowHandlerKeepsItsLease() throws ClientException {
    leases(200, LEASED).answersTo(POSITION, 204, JSON, "");

    worker(
            SHORT_LEASE,
            _ -> {
              waitUntil(() -> leaseRequests().size() >= 3);
              return Result.DONE_AND_STOP;
            })
        .run();

    assertThat(leaseRequests()).containsOnly("{\"action\":\"renew\",\"lease\":\"L\"}");
    assertThat(storedPositions()).isOne();
    assertThat(warnings).isEmpty();
  }

  @Test
  void aLostLeaseInterruptsTheHandlerAndStoresNothing() throws ClientException {
    leases(200, LEASED).answersTo(LEASES, 409, PROBLEM, "{}");

    worker(SHORT_LEASE, WorkerTest::claimsSuccessOnceInterrupted).run();

    assertThat(Thread.interrupted()).isFalse();
    assertThat(storedPositions()).isZero();
    waitUntil(() -> !warnings.isEmpty());
    assertThat(warnings).singleElement().asString().contains("the lease is lost");
  }

  @Test
  void aRenewalThatFailsStopsNoWork() throws ClientException {
    leases(200, LEASED).answersTo(LEASES, 404, PROBLEM, "{}").answersTo(POSITION, 204, JSON, "");

    worker(
            SHORT_LEASE,
            _ -> {
              waitUntil(() -> leaseRequests().size() >= 3);
              return Result.DONE_AND_STOP;
            })
        .run();

    assertThat(storedPositions()).isOne();
    assertThat(warnings).singleElement().asString().contains("not renewed");
  }

  @Test
  void theTimeLimitIsAFailure() throws ClientException {
    leases(200, LEASED);

    worker(
            Worker.Options.DEFAULT.withTimeLimit(Duration.ofMillis(1)),
            WorkerTest::claimsSuccessOnceInterrupted)
        .run();

    assertThat(leaseRequests().getLast()).contains("\"fail\"", "time limit");
    assertThat(storedPositions()).isZero();
  }

  @Test
  void workReportsFailuresWithThePauseOfALeaseAndEndsWhenTheHandlerThrows() {
    leases(200, LEASED);
    leases(200, LEASED);

    assertThatThrownBy(
            () ->
                work(
                    _ -> {
                      if (leaseRequests().isEmpty()) {
                        return Result.FAILED;
                      }
                      throw new IllegalStateException("no item");
                    }))
        .hasMessage("no item");

    assertThat(leaseRequests()).hasSize(2).allMatch(body -> body.endsWith("\"pauseMs\":30000}"));
    assertThat(leaseRequests().getLast()).contains("IllegalStateException: no item");
  }

  @Test
  void aWorkerGoesOnAfterAnExceptionAHoleAndAPositionWithoutRoom() throws ClientException {
    leases(200, LEASED);
    leases(410, "\"detail\":\"trimmed\"");
    leases(200, LEASED).answers(409, PROBLEM, "{\"detail\":\"100 readers\"}");
    leases(200, LEASED).answers(204, JSON, "");

    worker(
            Worker.Options.DEFAULT,
            _ ->
                switch (leaseRequests().size()) {
                  case 0 -> throw new IllegalStateException("no item");
                  case 2 -> Result.DONE;
                  default -> Result.DONE_AND_STOP;
                })
        .run();

    assertThat(String.join("\n", leaseRequests()))
        .containsSubsequence("no item", "trimmed", "100 readers")
        .doesNotContain("pauseMs");
    assertThat(warnings).hasSize(3);
  }

  @Test
  void aDrainLetsTheHandlerFinishAndClaimsNoMore() throws Exception {
    leases(200, LEASED).answersTo(POSITION, 204, JSON, "");
    Worker[] worker = {null};
    Thread drainer = new Thread(() -> worker[0].drain(Duration.ofDays(1)));
    worker[0] =
        worker(
            Worker.Options.DEFAULT,
            _ -> {
              drainer.start();
              waitUntil(() -> drainer.getState() == Thread.State.TIMED_WAITING);
              return Result.DONE;
            });

    worker[0].run();

    drainer.join();
    assertThat(node.requests()).hasSize(2);
    assertThat(storedPositions()).isOne();
  }

  @Test
  void afterTheGracePeriodADrainStopsTheHandlerAndReleasesThePage() throws Exception {
    leases(200, LEASED);
    var begun = new CompletableFuture<Claim>();
    Worker worker =
        worker(
            Worker.Options.DEFAULT,
            claim -> {
              begun.complete(claim);
              claimsSuccessOnceInterrupted(claim);
              throw new IllegalStateException("interrupted");
            });
    FutureTask<?> run = start(worker);

    begun.get();
    worker.drain(Duration.ZERO);

    assertThat(leaseRequests().getLast()).isEqualTo("{\"action\":\"release\",\"lease\":\"L\"}");
    assertThat(storedPositions()).isZero();
    run.get();
  }

  @Test
  void aDrainEndsAWaitingClaim() throws Exception {
    var never = new CompletableFuture<>();
    node.answersOnce(never, 204, JSON, "");
    Worker worker = worker(Worker.Options.DEFAULT, _ -> Result.DONE);
    FutureTask<?> run = start(worker);

    waitUntil(() -> !node.requests().isEmpty());
    worker.drain(Duration.ofDays(1));

    run.get();
    assertThat(node.requests()).hasSize(1);
    never.complete(null);
  }

  @Test
  void onlyAWorkerAndAWaitingStreamOutlastTheirPatience() throws Exception {
    var none = new Failover(Duration.ZERO, List.of());
    var claims = Claim.Options.DEFAULT.withFailover(none);
    node.answers(503, PROBLEM, "{}");
    assertThatThrownBy(() -> client.work("r", "o/", claims, _ -> Result.DONE))
        .isInstanceOf(ProblemException.class);

    node.answers(503, PROBLEM, "{}", Map.of("Retry-After", "1"));
    node.answers(503, PROBLEM, "{}").answers(503, PROBLEM, "{}");
    leases(200, LEASED).answers(204, JSON, "");
    worker(Worker.Options.DEFAULT.withClaims(claims), _ -> Result.DONE_AND_STOP).run();
    assertThat(warnings).containsExactly("outage", "end of the outage");

    node.answers(503, PROBLEM, "{}").answers(200, "text/plain", "7");
    assertThat(client.stream("s", none, new OutageListener() {}).position("r")).isEqualTo("7");
  }

  @Test
  void aWaitKeepsThePositionAndEndsNoWork() throws ClientException {
    var waits =
        new ArrayList<>(
            List.of(
                Wait.until(Instant.parse("2030-01-31T12:00:00Z")),
                Wait.delay(Duration.ofMinutes(15)).orAppend(),
                Wait.delay(Duration.ofSeconds(-1)),
                Wait.delay(Duration.ofNanos(1)),
                Wait.until(Instant.MIN),
                Wait.park("no item")));
    waits.forEach(_ -> leases(200, LEASED));
    leases(200, LEASED).answers(204, JSON, "");

    work(
        _ -> {
          if (waits.isEmpty()) {
            return Result.DONE_AND_STOP;
          }
          throw waits.removeFirst();
        });

    assertThat(leaseRequests())
        .map(body -> body.replace('"', '\''))
        .containsExactly(
            "{'action':'defer','lease':'L','until':'2030-01-31T12:00:00Z'}",
            "{'action':'defer','lease':'L','delayMs':900000,'wakeOnAppend':true}",
            "{'action':'defer','lease':'L','delayMs':0}",
            "{'action':'defer','lease':'L','delayMs':1}",
            "{'action':'defer','lease':'L','until':'1970-01-01T00:00:00Z'}",
            "{'action':'park','lease':'L','error':'no item'}");
    assertThat(storedPositions()).isOne();
    assertThatThrownBy(Wait.park("")::orAppend).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void aRefusedWaitIsAFailureWithThatCause() throws ClientException {
    leases(200, LEASED).answersTo(LEASES, 422, PROBLEM, "{\"detail\":\"no room\"}");
    leases(200, LEASED).answers(204, JSON, "");

    worker(
            Worker.Options.DEFAULT,
            _ -> {
              if (leaseRequests().isEmpty()) {
                throw Wait.park("no item");
              }
              return Result.DONE_AND_STOP;
            })
        .run();

    String cause = "the job was not parked: no room; its error: no item";
    assertThat(warnings).contains(cause);
    assertThat(leaseRequests().getLast()).contains("\"fail\"", cause);
  }

  @Test
  void aHandlerThatWasToldToStopCannotDefer() throws ClientException {
    leases(200, LEASED);
    leases(200, LEASED).answers(204, JSON, "");

    worker(
            Worker.Options.DEFAULT.withTimeLimit(Duration.ofMillis(500)),
            claim -> {
              if (leaseRequests().isEmpty()) {
                claimsSuccessOnceInterrupted(claim);
                throw Wait.delay(Duration.ofHours(1));
              }
              return Result.DONE_AND_STOP;
            })
        .run();

    assertThat(leaseRequests()).singleElement().asString().contains("\"fail\"", "time limit");
  }

  @Test
  void thePauseFollowsTheAttemptAndABrokenFunctionLeavesTheUsualOne() throws ClientException {
    leases(200, LEASED + ",\"attempt\":3");
    leases(200, LEASED + ",\"attempt\":4");
    leases(200, LEASED + ",\"attempt\":5").answers(204, JSON, "");

    worker(
            Worker.Options.DEFAULT.withPause(attempt -> Duration.ofSeconds(7 / (4 - attempt))),
            claim -> claim.attempt() < 5 ? Result.FAILED : Result.DONE_AND_STOP)
        .run();

    assertThat(leaseRequests().getFirst()).contains("\"pauseMs\":7000");
    assertThat(leaseRequests().getLast()).contains("\"fail\"").doesNotContain("pauseMs");
    assertThat(warnings).containsExactly("the function for the pause has failed");
  }

  @Test
  void aClaimNamesTheLimitOfAttemptsAndAsksForOneAppend() throws ClientException {
    leases(200, LEASED).answers(204, JSON, "");

    worker(Worker.Options.DEFAULT.withMaxAttempts(8), _ -> Result.DONE_AND_STOP).run();

    assertThat(node.requests().getFirst().line()).contains("&limit=1&", "&maxAttempts=8");
    assertThatThrownBy(() -> Worker.Options.DEFAULT.withMaxAttempts(-1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void anErrorFailsOnlyItsJobUnlessTheMemoryIsExhausted() {
    var errors =
        new ArrayList<Error>(
            List.of(
                new StackOverflowError(),
                new AssertionError(),
                new NoClassDefFoundError(),
                new OutOfMemoryError()));
    errors.forEach(_ -> leases(200, LEASED));
    Worker worker =
        worker(
            Worker.Options.DEFAULT,
            _ -> {
              throw errors.removeFirst();
            });

    assertThatThrownBy(worker::run).isInstanceOf(OutOfMemoryError.class);

    assertThat(leaseRequests()).hasSize(4).allMatch(body -> body.contains("\"fail\""));
    assertThat(leaseRequests().getFirst()).contains("StackOverflowError");
    assertThat(warnings).hasSize(3);
  }

  private Worker worker(Worker.Options options, Function<Claim, Result> work) {
    return client.worker(
        "r",
        "o/",
        options,
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return work.apply(claim);
          }

          @Override
          public void onWarning(String stream, String text, Throwable cause) {
            warnings.add(text);
          }

          @Override
          public void onOutage(ClientException cause) {
            warnings.add("outage");
          }

          @Override
          public void onOutageEnd() {
            warnings.add("end of the outage");
          }
        });
  }

  private static FutureTask<?> start(Worker worker) {
    var run =
        new FutureTask<>(
            () -> {
              worker.run();
              return worker;
            });
    new Thread(run).start();
    return run;
  }

  private static Result claimsSuccessOnceInterrupted(Claim claim) {
    assertThat(claim.stream()).isEqualTo("o/a b");
    while (!Thread.currentThread().isInterrupted()) {
      LockSupport.park();
    }
    return Result.DONE_AND_STOP;
  }

  private static void waitUntil(BooleanSupplier condition) {
    await().pollInterval(Duration.ofMillis(5)).forever().until(condition::getAsBoolean);
  }

  private List<String> leaseRequests() {
    return node.requests().stream()
        .filter(one -> one.line().equals("POST /v1/leases/r/o/a%20b"))
        .map(StubNode.Request::body)
        .toList();
  }

  private long storedPositions() {
    return node.requests().stream().filter(one -> one.line().startsWith("PUT")).count();
  }
}
