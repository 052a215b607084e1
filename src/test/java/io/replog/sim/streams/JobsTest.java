package io.replog.sim.streams;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.JobState;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Claim;
import io.replog.node.claim.ClaimLimits;
import io.replog.node.claim.Claims;
import io.replog.node.claim.LeaseAction;
import io.replog.node.claim.PoolView;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs that wait, give up and take turns, in simulated time. */
class JobsTest {
  private static final LeaseAction.Outcome DONE = new LeaseAction.Done();
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration LEASE = Duration.ofSeconds(30);

  private record Job(String name, int attempt, String lease, long wallMillis) {}

  private final Scenario scenario = new Scenario(2, 2);
  private final List<Job> jobs = new ArrayList<>();
  private final List<Claim.Width> widths = new ArrayList<>();
  private ClaimLimits limits = ClaimLimits.DEFAULT;
  private SimNode master;
  private Claims claims;
  private int maxAttempts;
  private int scans;
  private Claim.Pages pages =
      (row, _, width) -> {
        widths.add(width);
        return completedFuture(new Claim.Extent(row.end(), false));
      };

  @Test
  void aDeferralAndTheAttemptsOutlastATakeover() {
    begin();
    create("o/timer", null);
    long due = master.wallMillis() + 60_000;
    assertThat(act(next(), lease -> new LeaseAction.Defer(lease, due, false, false)))
        .isEqualTo(DONE);
    create("o/bad", null);
    fail(next());
    Job second = next();
    fail(second);

    takeOver();
    fail(second); // the worker has missed the answer
    Job third = next();
    finish(third);
    Job timer = next();

    assertThat(third).extracting(Job::name, Job::attempt).containsExactly("o/bad", 3);
    assertThat(timer).extracting(Job::name, Job::attempt).containsExactly("o/timer", 1);
    assertThat(timer.wallMillis() - due).isBetween(0L, 50L);
  }

  @Test
  void aJobWhoseWorkersDieIsParkedUntilARetryGivesItAllAttemptsBack() {
    maxAttempts = 2;
    begin();
    create("o/a", null);
    claim(Duration.ofSeconds(1));
    scenario.pass(Duration.ofSeconds(2));
    claim(Duration.ofSeconds(1));
    scenario.pass(Duration.ofSeconds(2));
    takeOver();
    claim(HOUR);
    append("o/a");
    scenario.pass(Duration.ofMinutes(2));
    assertThat(jobs).extracting(Job::attempt).containsExactly(1, 2);
    assertThat(totals()).extracting("streams", "parked").containsExactly(0L, 1L);

    assertThat(act("o/a", new LeaseAction.Retry(Offset.BEGINNING, true))).isEqualTo(DONE);
    scenario.pass(Duration.ofSeconds(1));
    assertThat(jobs).extracting(Job::attempt).containsExactly(1, 2, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void ofSixteenJobsThatDieWithTheirWorkerOnlyTheGuiltyOneStays(int limit) {
    maxAttempts = limit;
    begin();
    createAll(16);
    for (int restart = 0; restart < 7; restart++) {
      workUntilKilledBy("o/flood/7");
      if (restart == 1) {
        takeOver();
      }
    }

    assertThat(totals())
        .extracting("streams", "parked")
        .isEqualTo(limit == 0 ? List.of(1L, 0L) : List.of(0L, 1L));
    assertThat(row("o/flood/7").job("reader").attempts()).isEqualTo(limit == 0 ? 7 : 5);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void afterOneCrashAllJobsRunTogetherAgain(int limit) {
    maxAttempts = limit;
    begin();
    createAll(16);
    crash(1);
    assertThat(take(16)).hasSize(16);
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void afterTwoCrashesJobsThatNeverEndAllRunWithinThreeMinutes(int limit) {
    maxAttempts = limit;
    begin();
    createAll(16);
    crash(2);
    Worker worker = new Worker(_ -> Integer.MAX_VALUE, "", 0);
    List<Integer> running = new ArrayList<>();
    for (int step = 0; step < 18; step++) {
      worker.step();
      running.add(worker.steps.size());
    }
    assertThat(running.stream().distinct()).containsExactly(1, 3, 7, 15, 16);
  }

  @Test
  void eachTrialThatEndsWellMakesRoomForTwo() {
    begin();
    createAll(15);
    crash(2);
    for (int expected : List.of(1, 2, 4, 8)) {
      assertThat(take(16)).hasSize(expected).allSatisfy(grant -> finish(grant.name()));
    }
  }

  /** The good jobs outlast the fatal one, or end at different times. */
  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @CsvSource({"1, 7, 9", "2, 7, 0", "3, 4, 0", "3, 0, 9"})
  void aJobThatKillsItsWorkerAfterRenewalsIsParkedAlone(int limit, int fatalStep, int goodSteps) {
    maxAttempts = limit;
    begin();
    createAll(16);
    Worker worker =
        new Worker(
            name -> goodSteps > 0 ? goodSteps : 1 + Math.floorMod(name.hashCode(), 12),
            "o/flood/7",
            fatalStep);
    for (int step = 0; step < 300 && totals().streams() > 0; step++) {
      worker.step();
    }

    assertThat(totals()).extracting("streams", "parked").containsExactly(0L, 1L);
    assertThat(row("o/flood/7").job("reader").hold()).isEqualTo(JobState.Hold.PARKED);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aFatalJobIsParkedWhileATrialHangsInAnotherWorker() {
    maxAttempts = 2;
    begin();
    createAll(2);
    crash(2);
    Worker hanging = new Worker(_ -> Integer.MAX_VALUE, "", 0);
    hanging.step();
    hanging.concurrency = 1;
    for (int step = 0; step < 20; step++) {
      hanging.step();
      var _ = take(1); // its worker dies
    }

    assertThat(hanging.steps).hasSize(1);
    assertThat(totals()).extracting("running", "parked").asString().isEqualTo("[1, 1]");
  }

  /** Renews its leases in each step of 10 s. It starts again after a crash. */
  private final class Worker {
    final Map<Claim.Grant, Integer> steps = new LinkedHashMap<>();
    int concurrency = 16;
    private final ToIntFunction<String> length;
    private final String fatal;
    private final int fatalStep;

    Worker(ToIntFunction<String> length, String fatal, int fatalStep) {
      this.length = length;
      this.fatal = fatal;
      this.fatalStep = fatalStep;
    }

    void step() {
      if (steps.size() < concurrency) {
        take(concurrency - steps.size()).forEach(grant -> steps.put(grant, 0));
      }
      if (steps.entrySet().stream()
          .anyMatch(job -> job.getKey().name().equals(fatal) && job.getValue() == fatalStep)) {
        steps.clear();
      }
      scenario.pass(LEASE.dividedBy(3));
      for (Claim.Grant grant : List.copyOf(steps.keySet())) {
        String name = grant.name();
        if (steps.merge(grant, 1, Integer::sum) < length.applyAsInt(name) || name.equals(fatal)) {
          assertThat(act(name, new LeaseAction.Renew(grant.lease()))).isEqualTo(DONE);
        } else {
          finish(name);
          steps.remove(grant);
        }
      }
    }
  }

  /** Lets the leases of all jobs run out so often. */
  private void crash(int times) {
    for (int i = 0; i < times; i++) {
      assertThat(take(16)).isNotEmpty();
      scenario.pass(LEASE.plusSeconds(1));
    }
  }

  private List<Claim.Grant> take(int maxPages) {
    Claim claim = new Claim("reader", "o/", LEASE, maxPages, maxAttempts, pages);
    return scenario.<Claim.Outcome>answer(done -> claims.claim(claim, done).endWait())
            instanceof Claim.Leased(List<Claim.Grant> grants, _)
        ? grants
        : List.of();
  }

  @Test
  void aJobAtItsLastAttemptRunsApartFromOneWhoseLeaseHasRunOutOnlyOnce() {
    maxAttempts = 3;
    begin();
    create("o/flaky", null);
    fail(next());
    fail(next());
    create("o/fatal", null);
    for (int restart = 0; restart < 4; restart++) {
      workUntilKilledBy("o/fatal");
    }

    assertThat(totals()).extracting("streams", "parked").containsExactly(0L, 1L);
    assertThat(row("o/fatal").job("reader").hold()).isEqualTo(JobState.Hold.PARKED);
  }

  @Test
  void aJobThatHasRunAloneIsParkedWhenItsOnlyLeaseRunsOut() {
    maxAttempts = 1;
    begin();
    create("o/fatal", null);
    workUntilKilledBy("o/fatal");
    assertThat(totals().parked()).isOne();
  }

  /** Finishes up to 16 jobs at a time, until the fatal one is among them. Their leases run out. */
  private void workUntilKilledBy(String fatal) {
    Claim claim = new Claim("reader", "o/", Duration.ofSeconds(5), 16, maxAttempts, pages);
    while (scenario.<Claim.Outcome>answer(done -> claims.claim(claim, done).endWait())
            instanceof Claim.Leased(List<Claim.Grant> grants, _)
        && grants.stream().noneMatch(grant -> grant.name().equals(fatal))) {
      grants.forEach(grant -> finish(grant.name()));
    }
    scenario.pass(Duration.ofSeconds(6));
  }

  @Test
  void aDamagedPageIsParkedAfterItsLastAttempt() {
    maxAttempts = 2;
    pages = (_, _, _) -> completedFuture(new Claim.Extent(null, false));
    begin();
    create("o/a", null);
    fail(next());
    fail(next());
    assertThat(totals().parked()).isOne();
  }

  @Test
  void theGroupWithTheFewestRunningJobsGetsTheNextClaim() {
    begin();
    createAll(10);
    IntStream.range(0, 3).forEach(_ -> next());
    IntStream.range(0, 5).forEach(i -> create("o/quick/" + i, null));

    for (int i = 0; i < 5; i++) {
      Job job = next();
      assertThat(job.name()).isEqualTo("o/quick/" + i);
      finish(job);
    }
  }

  /** The epochs are those of a later master, and of the master that gives the lease. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 50})
  void aNewMasterAdoptsTheLeaseOfAJobThatAnotherClusterHasDeferred(int epochsAhead) {
    begin();
    create("o/a", null);
    JobState imported =
        JobState.NONE.byLease(master.activeEpoch() + epochsAhead, 1L << 40).deferred(1, 0);
    var store = new StreamRequest.StoreJob("reader", row("o/a").id(), 0, _ -> imported);
    write(new StreamRequest("o/a", store, null, null));
    Job job = next();

    takeOver();
    assertThat(act(job, LeaseAction.Renew::new)).isEqualTo(DONE);

    act(job, LeaseAction.Release::new);
    fail(next());
    claims =
        new Claims(master.node(), master.loop(), master.reads().index(), Runnable::run, limits);
    assertThat(act(job, LeaseAction.Renew::new))
        .as("once a later lease has ended")
        .isInstanceOf(LeaseAction.Rejected.class);
  }

  @Test
  void theStreamsOfAForgottenPoolReachTheirTtlWhateverHasFailed() {
    begin();
    create("o/a", 20L);
    create("o/full", 20L);
    for (int i = 0; i < StreamRequest.StoreReader.MAX_READERS; i++) {
      var position = new StreamRequest.StoreReader("other" + i, Offset.BEGINNING, null);
      write(new StreamRequest("o/full", position, null, null));
    }
    for (int i = 0; i < 2; i++) {
      act(next(), lease -> new LeaseAction.Fail(lease, "no item", HOUR));
    }

    assertThat(forget("o/")).isEqualTo(new PoolView.Forgotten());
    scenario.pass(Duration.ofMinutes(1));
    assertThat(row("o/a")).isNull();
    assertThat(row("o/full")).isNull();
  }

  @Test
  void aPoolWithAWaitIsNotForgottenAndNoOtherPoolClearsItsAttempts() {
    begin();
    createAll(3);
    deferForAnHour(next(), false);
    act(next(), lease -> new LeaseAction.Park(lease, "no item"));
    fail(next());

    assertThat(forget("o/")).isEqualTo(new PoolView.HasWaits(2));
    assertThat(forget("o")).isEqualTo(new PoolView.Forgotten());
    assertThat(claims.totals())
        .singleElement()
        .extracting("failing", "deferred", "parked")
        .containsExactly(1L, 1L, 1L);
  }

  @Test
  void aParkedJobIsReportedForDaysWithoutWorkersAndAfterATakeover() {
    begin();
    create("o/a", null);
    act(next(), lease -> new LeaseAction.Park(lease, "no item"));
    scenario.cluster().nodes().forEach(SimNode::pause); // a day of heartbeats would take long
    scenario.pass(Duration.ofHours(25));
    scenario.cluster().nodes().forEach(SimNode::resume);
    scenario.pass(Duration.ofSeconds(30));
    assertThat(claims.totals()).extracting(PoolView.Totals::parked).containsExactly(1L);

    takeOver();
    var pool = new PoolView.Name("reader", "o/");
    assertThat(parkedWithoutPool()).isEqualTo(Map.of(pool, 1L));
    scans = 0;
    assertThat(parkedWithoutPool()).isEqualTo(Map.of(pool, 1L));
    assertThat(scans).isZero();

    act("o/a", new LeaseAction.Retry(Offset.BEGINNING, true));
    assertThat(parkedWithoutPool()).isEqualTo(Map.of(pool, 0L));
  }

  private Map<PoolView.Name, Long> parkedWithoutPool() {
    var _ = claims.parkedWithoutPool();
    scenario.pass(Duration.ofSeconds(1));
    return claims.parkedWithoutPool();
  }

  private PoolView.Outcome forget(String prefix) {
    return scenario.answer(done -> claims.forget(new PoolView.Name("reader", prefix), done));
  }

  @Test
  void aHandlerThatDefersAgainAfterItsNewsCausesNoLoop() {
    begin();
    create("o/a", null);
    Job first = next();
    append("o/a"); // is there already when the worker defers
    deferForAnHour(first, true);
    deferForAnHour(next(), true);
    claim(HOUR);
    scenario.pass(Duration.ofMinutes(1));
    assertThat(widths).containsExactly(Claim.Width.USUAL, Claim.Width.WIDE);

    append("o/a");
    assertThat(widths).containsExactly(Claim.Width.USUAL, Claim.Width.WIDE, Claim.Width.WIDE);
  }

  @Test
  void onlyARetryThatAsksForItEndsADeferral() {
    begin();
    create("o/a", null);
    deferForAnHour(next(), false);
    claim(HOUR);
    append("o/a");
    act("o/a", new LeaseAction.Retry(Offset.BEGINNING, true));
    scenario.pass(Duration.ofSeconds(5));
    assertThat(jobs).hasSize(1);

    act("o/a", new LeaseAction.Retry(Offset.BEGINNING, false));
    scenario.pass(Duration.ofSeconds(1));
    assertThat(jobs).hasSize(2);
  }

  @Test
  void aDeferralFollowsTheWallClockInBothDirections() {
    begin();
    create("o/a", null);
    act(next(), lease -> new LeaseAction.Defer(lease, 10_000, true, false));
    master.jumpClock(-HOUR.toMillis());
    claim(HOUR);
    scenario.pass(Duration.ofMinutes(1));
    assertThat(jobs).hasSize(1);

    master.jumpClock(HOUR.toMillis());
    scenario.pass(Duration.ofSeconds(5));
    assertThat(jobs).hasSize(2);
  }

  @Test
  void aTtlWaitsForALeaseAndAParkedJobAndThenCountsFromTheFinish() {
    begin();
    create("o/a", 5L);
    Job job = next();
    scenario.pass(Duration.ofSeconds(30));
    assertThat(act(job, lease -> new LeaseAction.Park(lease, "no item"))).isEqualTo(DONE);
    takeOver();
    scenario.pass(Duration.ofMinutes(3));
    assertThat(row("o/a")).isNotNull();

    finish(job);
    scenario.pass(Duration.ofSeconds(3));
    assertThat(row("o/a")).isNotNull();
    scenario.pass(Duration.ofSeconds(4));
    assertThat(row("o/a")).isNull();
    assertThat(totals().dropped()).isZero();
  }

  @Test
  void aTtlAlsoWaitsForAFailureForWhichTheStreamHasNoRoom() {
    begin();
    create("o/a", 5L);
    for (int i = 0; i < StreamRequest.StoreReader.MAX_READERS; i++) {
      var position = new StreamRequest.StoreReader("other" + i, Offset.BEGINNING, null);
      write(new StreamRequest("o/a", position, null, null));
    }
    assertThat(act(next(), lease -> new LeaseAction.Fail(lease, "no item", HOUR))).isEqualTo(DONE);

    scenario.pass(Duration.ofMinutes(2));
    assertThat(row("o/a").isInWork()).isFalse();
  }

  @Test
  void aPoolCountsTheJobThatNoWorkerHasTakenWithinItsTtl() {
    begin();
    claim(HOUR).close();
    create("o/a", 5L);
    append("o/a");
    scenario.pass(Duration.ofSeconds(30));
    assertThat(row("o/a")).isNull();
    assertThat(totals()).extracting("streams", "dropped").containsExactly(0L, 2L);
  }

  @Test
  void aWaitBeyondTheStreamsExpiryIsRefusedAndTheLeaseGoesOn() {
    begin();
    create("o/a", null);
    var expiry = new StreamRequest.SetLifetime(null, master.wallMillis() + 600_000, null);
    write(new StreamRequest("o/a", expiry, null, null));
    Job job = next();

    assertThat(act(job, lease -> new LeaseAction.Defer(lease, 900_000, true, false)))
        .isInstanceOf(LeaseAction.WaitRefused.class)
        .asString()
        .contains("Stream-Expires-At");
    assertThat(act(job, LeaseAction.Renew::new)).isEqualTo(DONE);
    assertThat(act(job, lease -> new LeaseAction.Defer(lease, 1000, true, false))).isEqualTo(DONE);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void waitsBeyondThePoolsMemoryEachEndOnTimeWithFewScans() {
    limits = new ClaimLimits(1, 4000, 1000);
    begin();
    createAll(100);
    long first = master.wallMillis() + 120_000;
    for (int i = 0; i < 100; i++) {
      long due = first + i * 1000L;
      act(next(), lease -> new LeaseAction.Defer(lease, due, false, false));
    }
    List<Job> deferred = List.copyOf(jobs);
    scans = 0;
    scenario.pass(Duration.ofSeconds(60));
    assertThat(scans).as("while nothing is due").isLessThan(2);
    assertThat(totals()).extracting("streams", "queued", "deferred").containsExactly(0L, 0L, 100L);

    for (int i = 0; i < 100; i++) {
      Job job = next();
      assertThat(job.name()).isEqualTo(deferred.get(i).name());
      assertThat(job.wallMillis() - first - i * 1000L).isBetween(0L, 50L);
    }
    assertThat(scans).isLessThan(30);
  }

  @Test
  void aQuietGroupGetsOneOfTheNextTwoClaimsBesideAFloodThatOverflowsTheQueue() {
    limits = new ClaimLimits(1, 64 << 10, 1000); // has room for 130 names
    begin();
    createAll(300);
    create("o/quiet/early", null);
    assertThat(List.of(next().name(), next().name())).contains("o/quiet/early");

    for (String name : List.of("o/quiet/late", "o/another/1")) {
      next();
      create(name, null);
      assertThat(List.of(next().name(), next().name())).contains(name);
    }
  }

  @Test
  void theListOfFailingStreamsHasThoseWhoseAttemptsAreOnlyInMemory() {
    begin();
    create("o/a", null);
    for (int i = 0; i < StreamRequest.StoreReader.MAX_READERS; i++) {
      var position = new StreamRequest.StoreReader("other" + i, row("o/a").end(), null);
      write(new StreamRequest("o/a", position, null, null));
    }
    create("o/b", null);
    for (int i = 0; i < 2; i++) {
      act(next(), lease -> new LeaseAction.Fail(lease, "no item", HOUR));
    }

    assertThat(failingAfter("")).containsExactly("o/a", "o/b");
    assertThat(failingAfter("o/a")).containsExactly("o/b");
  }

  private List<String> failingAfter(String name) {
    var filter = new PoolView.Filter(PoolView.State.FAILING, name);
    PoolView.Outcome outcome = scenario.answer(done -> claims.view("reader", "o/", filter, done));
    return ((PoolView.Details) outcome).behind().stream().map(one -> one.row().name()).toList();
  }

  private void begin() {
    scenario.start();
    useActiveMaster();
  }

  private void takeOver() {
    master.kill();
    scenario.awaitMaster(standby());
    useActiveMaster();
  }

  private SimNode standby() {
    return scenario.node(master.id().equals("master-0") ? "master-1" : "master-0");
  }

  private void useActiveMaster() {
    master = scenario.active();
    Executor scanner =
        scan -> {
          scans++;
          scan.run();
        };
    claims = new Claims(master.node(), master.loop(), master.reads().index(), scanner, limits);
  }

  private void createAll(int streams) {
    IntStream.range(0, streams).forEach(i -> create("o/flood/" + i, null));
  }

  private void create(String name, Long ttl) {
    write(new StreamWrite.Create(name, false, "x", false, ttl, null, false).request(null));
  }

  private void append(String name) {
    write(new StreamWrite.Append(name, false, "x", false, null, null, null).request(null));
    scenario.pass(Duration.ofMillis(100));
  }

  private void finish(Job job) {
    finish(job.name());
  }

  private void finish(String name) {
    var position = new StreamRequest.StoreReader("reader", row(name).end(), null);
    write(new StreamRequest(name, position, null, null));
  }

  private void write(StreamRequest request) {
    StreamOutcome outcome =
        scenario.answer(
            done ->
                master
                    .node()
                    .streams()
                    .write(request, done, Runnable::run, () -> {}, Runnable::run));
    assertThat(outcome).isNotInstanceOf(StreamOutcome.Failed.class);
  }

  private StreamRow row(String name) {
    return master.node().streams().row(name);
  }

  private void fail(Job job) {
    assertThat(act(job, lease -> new LeaseAction.Fail(lease, "no item", Duration.ZERO)))
        .isEqualTo(DONE);
  }

  private void deferForAnHour(Job job, boolean wakes) {
    assertThat(act(job, lease -> new LeaseAction.Defer(lease, HOUR.toMillis(), true, wakes)))
        .isEqualTo(DONE);
  }

  private LeaseAction.Outcome act(Job job, Function<String, LeaseAction> action) {
    return act(job.name(), action.apply(job.lease()));
  }

  private LeaseAction.Outcome act(String name, LeaseAction action) {
    return scenario.answer(done -> claims.act("reader", name, action, done));
  }

  private PoolView.Totals totals() {
    PoolView.Outcome outcome = scenario.answer(done -> claims.view("reader", "o/", done));
    return ((PoolView.Details) outcome).totals();
  }

  private Job next() {
    int before = jobs.size();
    claim(HOUR);
    assertThat(scenario.becomes(Duration.ofMinutes(2), () -> jobs.size() > before)).isTrue();
    return jobs.getLast();
  }

  private Claims.Ticket claim(Duration lease) {
    Claims.Ticket ticket =
        claims.claim(
            new Claim("reader", "o/", lease, 1, maxAttempts, pages),
            outcome -> {
              Claim.Grant grant = ((Claim.Leased) outcome).grants().getFirst();
              jobs.add(new Job(grant.name(), grant.attempt(), grant.lease(), master.wallMillis()));
            });
    scenario.pass(Duration.ofMillis(50));
    return ticket;
  }
}
