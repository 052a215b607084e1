package io.replog.sim.streams;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.assertj.core.api.Assertions.tuple;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.node.claim.Claim;
import io.replog.node.claim.ClaimLimits;
import io.replog.node.claim.Claims;
import io.replog.node.claim.LeaseAction;
import io.replog.node.claim.PoolView;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Claims in simulated time. */
class ClaimsTest {
  private final Scenario scenario = new Scenario(1, 2);
  private final SimNode master = scenario.node("master-0");
  private final List<String> answers = new ArrayList<>();
  private Claims claims;
  private int scans;
  private String lease;

  @Tag("slow")
  @Tag("simulated")
  @Test
  void theInvariantsHoldWithTakeoversAndDyingWorkers() {
    Set<String> met = new TreeSet<>();
    for (int seed = 1; seed <= 6; seed++) {
      ClaimRun run = new ClaimRun(seed);
      assertThat(run.run()).as("seed %d", seed).isNull();
      met.addAll(run.met());
    }
    assertThat(met)
        .contains("Leased", "NoWork", "Unreadable", "NotMaster", "Unconfirmed", "attempt 5")
        .contains("ReaderStored", "WrongOffset", "master-0", "master-1")
        .contains("Renew", "Release", "Fail", "adoption", "death", "Skipped", "Rejected")
        .contains("refused Renew", "refused Release", "refused Fail", "RUNNING", "FAILING");
  }

  @Test
  void theOldestClaimIsServedFirstAndOnlyTheFirstOneScans() {
    begin(ClaimLimits.DEFAULT);
    claim("withdrawn", "o/").close();
    claim("first", "o/");
    claim("second", "o/");
    create("o/b");
    create("o/a");
    assertThat(answers).containsExactly("first o/b", "second o/a");
    assertThat(scans).isOne();
  }

  @Test
  void aPoolIsForgottenOnlyWithoutWorkersAndUntilItsNextClaim() {
    begin(ClaimLimits.DEFAULT);
    var pool = new PoolView.Name("reader", "o/");
    Claims.Ticket waiting = claim("idle", "o/");
    assertThat(forget(pool)).isEqualTo(new PoolView.InUse(1));
    waiting.close();
    create("o/a");

    assertThat(forget(pool)).isEqualTo(new PoolView.Forgotten());
    scenario.pass(Duration.ofSeconds(10));
    assertThat(claims.totals()).isEmpty();
    assertThat(claims.forgotten()).containsExactly(pool);

    claim("late", "o/");
    assertThat(answers).containsExactly("late o/a");
    assertThat(claims.totals()).hasSize(1);
    assertThat(claims.forgotten()).isEmpty();
  }

  private PoolView.Outcome forget(PoolView.Name pool) {
    return scenario.answer(done -> claims.forget(pool, done));
  }

  @Test
  void anIdleQueueMakesRoomAndItsLeasesStay() {
    begin(new ClaimLimits(1, 1 << 20, 2));
    create("o/a");
    claim("1", "o/");
    claim("2", "o");
    scenario.pass(Duration.ofMinutes(5));
    claim("3", "o");
    assertThat(claims.totals()).extracting(PoolView.Totals::prefix).containsExactly("o");
    create("o/b");
    create("o/c");
    claim("4", "o");
    assertThat(answers)
        .containsExactly(
            "1 o/a",
            "2 " + new Claim.TooMany("pairs of a reader and a prefix", 1),
            "3 o/b",
            "4 " + new Claim.TooMany("leases", 2));
  }

  @Test
  void ascendingNamesThatOutpaceTheWorkersStarveNoStream() {
    begin(new ClaimLimits(1, 1000, 1000));
    create("o/z");
    for (int i = 100; i < 400 && !answers.contains("got o/z"); i++) {
      create("o/" + i + "a");
      create("o/" + i + "b");
      claim("got", "o/");
    }
    assertThat(answers).contains("got o/z").doesNotHaveDuplicates();
  }

  @Test
  void pausesDoubleUpToFiveMinutesAndTakeNoPlaceOfALease() {
    begin(new ClaimLimits(1, 1 << 20, 1));
    create("o/a");
    List<Long> pauses = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      act("o/a", new LeaseAction.Retry(Offset.BEGINNING, false));
      claim("1", "o/");
      act("o/a", new LeaseAction.Fail(lease, "no item", null));
      pauses.add(Math.ceilDiv(view("o/").behind().getFirst().retryInMillis(), 1000));
    }
    assertThat(pauses).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 300L, 300L);
    create("o/b");
    claim("2", "o/");
    assertThat(answers).endsWith("2 o/b");
  }

  @Test
  void anAppendThatKillsEachWorkerIsFoundAndOnlyThatOneIsSkipped() {
    begin(ClaimLimits.DEFAULT);
    create("o/a");
    List<Offset> ends = new ArrayList<>(List.of(master.node().streams().row("o/a").end()));
    for (String item : List.of("fatal", "lamp")) {
      write(new StreamWrite.Append("o/a", false, item, false, null, null, null));
      ends.add(master.node().streams().row("o/a").end());
    }
    List<Long> sizes = new ArrayList<>();
    Claim.Pages pages =
        (row, from, width) -> {
          Offset next = width == Claim.Width.ONE ? ends.get((int) from.n()) : row.end();
          return completedFuture(new Claim.Extent(next, false));
        };
    Claim.Pages ofWorker =
        (row, from, width) ->
            pages
                .read(row, from, width)
                .whenComplete((page, _) -> sizes.add(page.next().n() - from.n()));
    Claim claim = new Claim("reader", "o/", Duration.ofSeconds(1), 1, 0, ofWorker);

    var _ = claims.claim(claim, _ -> {});
    scenario.pass(Duration.ofSeconds(2));
    assertThat(view("o/").behind().getFirst().error()).startsWith("the lease has ended");
    assertThat(skip(Offset.BEGINNING, pages)).asString().contains("has not failed alone");

    var _ = claims.claim(claim, _ -> {});
    scenario.pass(Duration.ofMillis(100));
    var finish = new StreamRequest.StoreReader("reader", ends.getFirst(), null);
    write(new StreamRequest("o/a", finish, null, null));
    assertThat(skip(ends.getFirst(), pages)).asString().contains("has not failed alone");

    var _ = claims.claim(claim, _ -> {});
    scenario.pass(Duration.ofSeconds(2));
    assertThat(sizes).containsExactly(3L, 1L, 1L);
    assertThat(skip(ends.getFirst(), pages)).isEqualTo(new LeaseAction.Skipped(ends.get(1)));
  }

  /** Workers begin with the lowest names, so the old work of such a sample would end first. */
  @Test
  void aBacklogsSampleIsNotItsLowestNames() {
    begin(new ClaimLimits(1, 1000, 10));
    IntStream.range(10, 50).forEach(i -> create("o/" + i));
    assertThat(view("o/").behind())
        .hasSize(5)
        .anyMatch(stream -> stream.row().name().compareTo("o/20") > 0);
  }

  @Test
  void aBacklogBeyondThePoolsMemoryIsCountedAndShownWithoutAScanForEachView() {
    begin(new ClaimLimits(1, 1000, 10));
    IntStream.range(0, 8).forEach(i -> create("o/" + i));
    PoolView.Details first = view("o/");
    create("o/8");
    scenario.pass(Duration.ofSeconds(10));
    assertThat(view("o/").totals().streams()).isEqualTo(9);
    assertThat(first.behind()).hasSize(5);
    assertThat(scans).isOne();

    first.behind().forEach(stream -> write(new StreamWrite.Delete(stream.row().name())));
    scenario.pass(Duration.ofSeconds(5));
    assertThat(view("o/").behind()).hasSize(4).allMatch(stream -> stream.sinceMillis() > 15_000);
  }

  @Test
  void theWaitOfABusyStreamGrowsOnlyWhileItsWorkerFallsBehind() {
    begin(ClaimLimits.DEFAULT);
    create("o/a");
    view("o/");
    for (int i = 0; i < 10; i++) { // the stream is never without work
      Offset end = master.node().streams().row("o/a").end();
      write(new StreamWrite.Append("o/a", false, "x", false, null, null, null));
      write(
          new StreamRequest("o/a", new StreamRequest.StoreReader("reader", end, null), null, null));
    }
    assertThat(view("o/").totals().oldestWaitMillis()).isBetween(1900L, 2100L);
    for (int i = 0; i < 10; i++) {
      write(new StreamWrite.Append("o/a", false, "x", false, null, null, null));
    }
    assertThat(view("o/").totals().oldestWaitMillis()).isBetween(11_900L, 12_100L);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aPoolWhoseWorkersAreDeadStaysAndViewsOfOtherPoolsDoNotDisplaceIt() {
    begin(new ClaimLimits(2, 1 << 20, 10));
    claim("1", "o/").close();
    scenario.pass(Duration.ofMinutes(6));
    create("o/a");
    List.of("a", "b", "c").forEach(this::view);
    assertThat(claims.totals())
        .extracting(PoolView.Totals::prefix, PoolView.Totals::streams, PoolView.Totals::queued)
        .containsExactly(tuple("o/", 1L, 1L));
  }

  @Test
  void aClaimOfManyPagesTakesWhatIsThereAndLeavesASlowPageItsTurn() {
    begin(ClaimLimits.DEFAULT);
    List.of("o/a", "o/b", "o/c", "o/d", "o/e").forEach(this::create);
    view("o/"); // a scan sorts the names
    Claim.Pages pages =
        (row, _, _) ->
            row.name().equals("o/c")
                ? new CompletableFuture<>()
                : completedFuture(new Claim.Extent(row.end(), false));

    Claim.Outcome outcome =
        scenario.answer(
            done ->
                claims.claim(new Claim("reader", "o/", Duration.ofHours(1), 4, 0, pages), done));

    assertThat(((Claim.Leased) outcome).grants())
        .extracting(Claim.Grant::name)
        .containsExactly("o/a", "o/b", "o/d");
    claim("next", "o/");
    assertThat(answers).containsExactly("next o/c");
  }

  @Test
  void theFinishOfAPageThatTheMasterHasReadNeedsNoReadOfTheLog() {
    begin(ClaimLimits.DEFAULT);
    create("o/a");
    Offset first = master.node().streams().row("o/a").end();
    write(new StreamWrite.Append("o/a", false, "y", false, null, null, null));
    Claim.Pages pages = (_, _, _) -> completedFuture(new Claim.Extent(first, false));
    scenario.<Claim.Outcome>answer(
        done -> claims.claim(new Claim("reader", "o/", Duration.ofHours(1), 1, 0, pages), done));

    var finish = new StreamRequest.StoreReader("reader", first, Offset.BEGINNING);
    StreamOutcome outcome =
        scenario.answer(
            done ->
                master
                    .node()
                    .streams()
                    .write(
                        new StreamRequest("o/a", finish, null, null),
                        done,
                        Runnable::run,
                        () -> {},
                        _ -> fail("the master reads the log")));

    assertThat(outcome).isEqualTo(new StreamOutcome.ReaderStored());
  }

  private void begin(ClaimLimits limits) {
    scenario.start();
    Executor scanner =
        scan -> {
          scans++;
          scan.run();
        };
    claims = new Claims(master.node(), master.loop(), master.reads().index(), scanner, limits);
  }

  private void create(String name) {
    write(new StreamWrite.Create(name, false, "x", false, null, null, false));
  }

  private void write(StreamWrite write) {
    write(write.request(null));
  }

  private void write(StreamRequest request) {
    master.node().streams().write(request, _ -> {}, Runnable::run, () -> {}, Runnable::run);
    scenario.pass(Duration.ofSeconds(1));
  }

  private void act(String name, LeaseAction action) {
    LeaseAction.Outcome outcome = scenario.answer(done -> claims.act("reader", name, action, done));
    assertThat(outcome).isEqualTo(new LeaseAction.Done());
  }

  private LeaseAction.Outcome skip(Offset from, Claim.Pages pages) {
    var skip = new LeaseAction.Skip(from, false, pages, null, Runnable::run);
    return scenario.answer(done -> claims.act("reader", "o/a", skip, done));
  }

  private PoolView.Details view(String prefix) {
    PoolView.Outcome outcome = scenario.answer(done -> claims.view("reader", prefix, done));
    return (PoolView.Details) outcome;
  }

  private Claims.Ticket claim(String worker, String prefix) {
    AtomicReference<String> stream = new AtomicReference<>();
    Claim.Pages pages =
        (row, _, _) -> {
          stream.set(row.name());
          return completedFuture(new Claim.Extent(row.end(), false));
        };
    Claims.Ticket ticket =
        claims.claim(
            new Claim("reader", prefix, Duration.ofHours(1), 1, 0, pages),
            outcome -> {
              answers.add(
                  worker + " " + (outcome instanceof Claim.Leased ? stream.get() : outcome));
              lease =
                  outcome instanceof Claim.Leased leased
                      ? leased.grants().getFirst().lease()
                      : null;
            });
    scenario.pass(Duration.ofMillis(100));
    return ticket;
  }
}
