package io.replog.sim.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Call;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Commit;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.Committed;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequests;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes that create their streams, and their repetitions after a worker has deleted these. */
class CallsTest {
  private static final StreamOutcome REPEATED = new StreamOutcome.Repeated(Offset.BEGINNING);

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode founder = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");

  @BeforeEach
  void start() {
    scenario.start();
    write(founder, to("first", StreamRequests.put("")));
    scenario.converge();
  }

  @Test
  void aRepetitionBringsNoJobBackAlsoAfterATakeover() {
    assertStored(write(founder, job(1, null)));
    assertThat(write(founder, job(1, 10L)))
        .as("while the stream exists")
        .isInstanceOf(Appended.class);
    delete(founder);
    assertThat(write(founder, job(1, 20L))).isEqualTo(REPEATED);

    scenario.converge();
    takeOver();
    assertThat(write(standby, job(1, 9000L))).isEqualTo(REPEATED);
    assertThat(standby.node().streams().row("job")).isNull();
  }

  @Test
  void aNewMasterStoresAWriteThatNeverArrived() {
    takeOver();

    assertStored(write(standby, job(1, 9000L)));
  }

  @Test
  void aRestartedMasterKnowsTheCallsThatItReplays() {
    standby.kill();
    assertStored(write(founder, job(1, null)));
    delete(founder);
    founder.kill();
    founder.start();
    scenario.awaitMaster(founder);
    scenario.pass(Duration.ofSeconds(1));

    assertThat(write(founder, job(1, 30_000L))).isEqualTo(REPEATED);
    assertStored(write(founder, job(2, 30_000L)));
  }

  @Test
  void aLaterCallWithTheSameKeyAndDataIsStoredAndTheEarlierOneStaysOut() {
    assertStored(write(founder, job(1, null)));
    delete(founder);

    assertStored(write(founder, job(2, 10L)));
    delete(founder);
    write(founder, to("job", StreamRequests.put("")));
    assertThat(write(founder, job(1, 20L))).isEqualTo(REPEATED);
  }

  @Test
  void aCallThatIsOlderThanTheMemoryCreatesNothing() {
    assertStored(write(founder, job(1, null)));
    delete(founder);
    scenario.pass(Duration.ofMinutes(4));

    assertThat(write(founder, job(1, 240_000L))).isEqualTo(new StreamOutcome.NotFound());
    assertStored(write(founder, job(2, 120_000L)));
  }

  @Test
  void aMasterThatLeadsAgainStoresTheCallThatItHasRolledBack() {
    scenario.partition(founder);
    send(founder, job(1, null), _ -> {});
    scenario.awaitMaster(standby);
    scenario.commit(standby, "takes the sequence");
    scenario.converge();
    standby.kill();
    scenario.awaitMaster(founder);
    scenario.pass(Duration.ofSeconds(1));

    assertStored(write(founder, job(1, 60_000L)));
  }

  @Test
  void aStreamThatSomebodyCreatesAgainTakesNoRepetitionOfALibrary() {
    var first = StreamRequests.produce("replog:" + "a".repeat(32), 7, 0, "x");
    var commit = Commit.of(List.of(to("job", first), to("first", StreamRequests.append("debit"))));
    write(founder, to("job", StreamRequests.put("")));
    write(founder, commit);
    delete(founder);
    write(founder, to("job", StreamRequests.put("")));
    scenario.converge();
    takeOver();

    assertThat(((Committed) write(standby, commit)).isRepeated()).isTrue();
    assertThat(write(standby, to("job", first))).isEqualTo(REPEATED);
    assertThat(standby.node().streams().row("first").end().n()).isOne();
    assertThat(standby.node().streams().row("job").end().n()).isZero();
    assertStored(
        write(standby, to("job", StreamRequests.produce("replog:" + "a".repeat(32), 8, 0, "x"))));
  }

  @Test
  void aCommitThatOnlyCreatesIsStoredOnce() {
    var commit = Commit.of(List.of(to("job", creation(null, null, call(1, null)))));
    assertThat(((Committed) write(founder, commit)).isRepeated()).isFalse();
    delete(founder);

    assertThat(write(founder, commit)).isEqualTo(new Committed(List.of(REPEATED), true));
    assertThat(founder.node().streams().row("job")).isNull();
  }

  @Test
  void aCommitCreatesNoStreamThatWouldEndAtOnce() {
    for (Action over : List.of(creation(0L, null, null), creation(null, 1000L, null))) {
      var debit = to("first", StreamRequests.append("debit"));

      assertThat(write(founder, Commit.of(List.of(debit, to("job", over)))))
          .isInstanceOfSatisfying(
              StreamOutcome.Invalid.class, refusal -> assertThat(refusal.why()).contains("job"));
      assertThat(founder.node().streams().row("first").end().n()).isZero();
    }
  }

  private static Action creation(@Nullable Long ttl, @Nullable Long expiry, @Nullable Call call) {
    return new StreamRequest.Create(
        null, StreamBody.EMPTY, false, ttl, expiry, null, false, Caps.NONE, false, call);
  }

  private static StreamRequest job(int call, @Nullable Long ageMillis) {
    return to(
        "job", StreamRequests.creating(new Producer("key", 0, 0), "x", call(call, ageMillis)));
  }

  private static Call call(int number, @Nullable Long ageMillis) {
    return new Call("%032x".formatted(number), ageMillis);
  }

  private static StreamRequest to(String name, Action action) {
    return new StreamRequest(name, action, null, null);
  }

  private static void assertStored(StreamOutcome outcome) {
    assertThat(outcome)
        .isInstanceOfSatisfying(Appended.class, one -> assertThat(one.isDuplicate()).isFalse());
  }

  private void takeOver() {
    founder.kill();
    scenario.awaitMaster(standby);
    scenario.pass(Duration.ofSeconds(1));
  }

  private void delete(SimNode master) {
    assertThat(write(master, to("job", new StreamRequest.Delete())))
        .isEqualTo(new StreamOutcome.Deleted());
  }

  private StreamOutcome write(SimNode master, StreamRequest request) {
    return scenario.answer(onResult -> send(master, request, onResult));
  }

  private static void send(
      SimNode master, StreamRequest request, Consumer<StreamOutcome> onResult) {
    var _ =
        master.node().streams().write(request, onResult, Runnable::run, () -> {}, Runnable::run);
  }
}
