package io.replog.sim.streams;

import static io.replog.core.stream.StreamRequests.KEEP;
import static io.replog.core.stream.StreamRequests.append;
import static io.replog.core.stream.StreamRequests.expiring;
import static io.replog.core.stream.StreamRequests.lifetime;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.LifetimeSet;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.DiskSpace;
import io.replog.node.read.IsolationWatch;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of a lifetime in simulated time. The swarm adds random faults. */
class LifetimeTest {
  private final Scenario run = new Scenario(2, 3);
  private final SimNode master = run.node("master-0");

  @Test
  void aLifetimeThatIsOverIsRefusedAndDeletesNothing() {
    begin(null);
    long inSeconds = (master.wallMillis() + 3_600_000) / 1000;
    for (var over :
        List.of(
            lifetime(0L, null), lifetime(null, inSeconds), lifetime(null, master.wallMillis()))) {
      assertThat(write(over).toString()).contains("Invalid", "DELETE /v1/stream/NAME", "keep");
    }
    assertLivesFor(60);
  }

  @Test
  void aTimerOfTheOldLifetimeEndsNothing() {
    begin(2L);
    assertThat(write(KEEP)).isInstanceOf(LifetimeSet.class);
    assertLivesFor(30);
    write(lifetime(null, master.wallMillis() + 2000));
    write(lifetime(20L, null));
    assertLivesFor(20);
    assertExpiresWithin(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstLifetimeOfAClusterEndsAlthoughTheMasterHadStoppedItsScans(boolean isTtl) {
    begin(null);
    assertLivesFor(40);
    write(isTtl ? lifetime(40L, null) : lifetime(null, master.wallMillis() + 41_000));
    assertLivesFor(40);
    assertExpiresWithin(5);
  }

  @ParameterizedTest
  @CsvSource({"master-0,", "master-1,", "secondary-0,", "secondary-0, 1000"})
  void aLiveReadRenewsByTheNewTtl(String id, Long firstTtl) {
    begin(firstTtl);
    Cancellable read = run.node(id).reads().renewals().keepAlive(row(), () -> {});
    run.pass(Duration.ofSeconds(1));
    write(lifetime(2L, null));
    assertLivesFor(20);
    read.close();
    assertLivesFor(1);
    assertExpiresWithin(2);
  }

  @Test
  void aLiveReadThatBeginsWithAnOutdatedRowRenewsByTheNewTtl() {
    begin(null);
    StreamRow outdated = row();
    write(lifetime(2L, null));
    run.converge();
    var _ = run.node("secondary-0").reads().renewals().keepAlive(outdated, () -> {});
    assertLivesFor(20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCutOffNodeLetsGoOfItsReadersBeforeATtlEndsThatItHasMissed(boolean isTakenOver) {
    begin(null);
    SimNode node = run.node("secondary-0");
    Duration unhealthy = node.config().detection().unhealthy();
    AtomicBoolean hasLetGo = new AtomicBoolean();
    var _ =
        new IsolationWatch(node.node(), node.loop(), node.reads().index(), unhealthy)
            .watch(Duration.ZERO, () -> hasLetGo.set(true));
    run.partition(node);
    write(lifetime(1L, null));
    if (isTakenOver) {
      master.stop();
      run.awaitMaster(run.node("master-1"));
    }

    run.await("the node lets go", hasLetGo::get);
    assertLivesFor(3);
    assertExpiresWithin(10);
  }

  @Test
  void aStreamCanBeKeptAtTheReserveButGetsNoTtl() {
    begin(30L);
    run.node("master-1").kill(); // or the full master would hand over
    run.pass(Duration.ofSeconds(1));
    long used = Long.MAX_VALUE - master.disk().usableBytes();
    long reserve =
        DiskSpace.reserveBytes(
            master.directory().log().segmentBytes(), master.node().streams().memoryBytes());
    master.harmDisk();
    master.disk().setCapacity(used + reserve + 3000);
    run.pass(Duration.ofSeconds(5));
    StreamOutcome outcome;
    do {
      outcome = write(append("x".repeat(100)));
    } while (outcome instanceof StreamOutcome.Appended);
    assertThat(outcome.toString()).contains("DiskFull");

    assertThat(write(lifetime(60L, null)).toString()).contains("DiskFull");
    assertThat(write(KEEP)).isInstanceOf(LifetimeSet.class);
    assertLivesFor(60);
  }

  private void begin(Long ttlSeconds) {
    run.committedLog().streams().leaveToTest();
    run.start();
    assertThat(write(expiring(ttlSeconds, null))).isInstanceOf(StreamOutcome.Created.class);
    run.converge();
  }

  private StreamOutcome write(StreamRequest.Action action) {
    var request = new StreamRequest("s", action, null, null);
    return run.answer(
        onResult ->
            master
                .node()
                .streams()
                .write(request, onResult, Runnable::run, () -> {}, Runnable::run));
  }

  private StreamRow row() {
    return run.active().node().streams().row("s");
  }

  private void assertLivesFor(int seconds) {
    run.pass(Duration.ofSeconds(seconds));
    assertThat(row()).as("after %d s", seconds).isNotNull();
  }

  private void assertExpiresWithin(int seconds) {
    assertThat(run.becomes(Duration.ofSeconds(seconds), () -> row() == null)).isTrue();
  }
}
