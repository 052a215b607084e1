package io.replog.sim.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import io.replog.core.AppendOutcome;
import io.replog.core.Configuration;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.Reach;
import io.replog.node.api.StreamApi;
import io.replog.sim.SimulatorMain;
import io.replog.sim.compaction.KeptInvariants;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One of two secondaries stays away while clients write much more than is live. Then the other one
 * dies, and the first returns. The bits of the seed choose the variant.
 */
public final class AbsenceRun {
  public static final String NAME = "absence";

  private static final Duration LIMIT = Duration.ofSeconds(4);
  private static final long WINDOW_ENTRIES = 4;
  private static final long RETAINED_BYTES = 5000;
  private static final long SEGMENT_BYTES = 2048;

  private final boolean compacts;
  private final boolean staysUp;
  private final boolean restartsMaster;
  private final boolean removesOther;
  private final Scenario run;
  private final SimNode master;
  private final SimNode standby;
  private final SimNode absent;
  private final SimNode other;
  private final List<String> appends = new ArrayList<>();
  private int messages;

  public AbsenceRun(long seed) {
    compacts = (seed & 1) != 0;

    staysUp = (seed & 4) != 0;
    restartsMaster = (seed & 8) != 0;
    removesOther = (seed & 16) != 0;
    Long retained = compacts ? null : RETAINED_BYTES;
    var shape =
        new SimCluster.Shape(
            2, 2, true, WINDOW_ENTRIES, NetworkConditions.FINE, 1_000_000, retained);
    run = new Scenario(shape.withAbsentAfter(LIMIT), seed, PlantedPortBug.NONE, Trace.ifFollowed());
    master = run.node("master-0");
    standby = run.node("master-1");
    absent = run.node("secondary-0");
    other = run.node("secondary-1");
  }

  /** Returns the violation, or null. */
  public Violation run() {
    SimulatorMain.quiet(Level.OFF);
    try {
      leave();
      goOnWithout();
      comeBack();
      return null;
    } catch (Violation found) {
      return found;
    } catch (AssertionError stuck) {
      return new Violation("10", stuck.getMessage(), stuck);
    }
  }

  private void leave() {
    run.cluster().masters().forEach(node -> node.setCompacts(compacts));

    run.start();
    write(new StreamWrite.Create("old", false, null, false, null, null, false));
    churn(10);
    run.pass(Duration.ofSeconds(2));
    run.partition(absent);
    if (!staysUp) {
      absent.powerFailure();
    }
  }

  private void goOnWithout() {
    Configuration seats = master.state().membership().committed();
    long missed = master.committed() + 1;
    long deadline = run.clock().nowNanos() + LIMIT.toNanos() / 2;
    churn(15);
    run.clock().until(LIMIT, () -> run.clock().nowNanos() >= deadline);
    requireLogFrom(missed, "before the limit");

    if (restartsMaster) {
      master.powerFailure();
      master.start();
      run.awaitMaster(master);
    }
    if (compacts) {
      run.cluster().withoutFiles().add(other.id()); // no keep may go on without both secondaries
      churn(10);
      run.pass(LIMIT.multipliedBy(2));
      run.cluster().withoutFiles().clear();
    }
    run.pass(LIMIT);
    churn(30);
    run.pass(Duration.ofSeconds(compacts ? 11 : 22));
    List.of(master, standby, other).forEach(this::checkBound);
    if (!seats.equals(master.state().membership().committed())) {
      throw new Violation("C8", "an absence has changed " + master.state().membership());
    }
  }

  private void comeBack() {
    if (!compacts) {
      append("the only append that holds the log");
    }
    other.powerFailure();
    var waiting = run.appendLater(master, "waits for the files", null);
    run.cluster().withoutFiles().add(absent.id());
    run.heal();
    absent.start();
    run.await("the restart", () -> absent.mirror().last() == master.mirror().last());
    if (removesOther) {
      run.cluster().removeMember(other);
    }
    run.pass(Duration.ofSeconds(4));
    if (compacts && (absent.node().isReady() || master.node().cluster().readWrite())) {
      throw new Violation("C6", absent.id() + " is ready or available without its files");
    }
    run.cluster().withoutFiles().clear();
    run.await(
        "the waiting append",
        () -> waiting.get() instanceof AppendOutcome.Appended done && done.satisfied());
    run.await("readiness", () -> absent.node().isReady());
    append("after the return");
    checkStream(absent);

    run.awaitSeats(master, removesOther ? 1 : 2);
    run.pass(Duration.ofSeconds(1));
    run.loseDisk(master);
    other.start();
    run.awaitMaster(standby);
    run.pass(Duration.ofSeconds(3));
    checkStream(standby);
    run.cluster().expectedMembers().forEach(this::checkStream);
  }

  private void requireLogFrom(long sequence, String when) {
    if (master.node().log().firstSequence() > sequence) {
      throw new Violation("C7", "the master has left " + absent.id() + " behind " + when);
    }
  }

  private void checkBound(SimNode node) {
    if (compacts) {
      run.kept().checkBound(node, WINDOW_ENTRIES);
      return;
    }
    long used = KeptInvariants.usedBytes(node);
    if (used > RETAINED_BYTES + 3 * SEGMENT_BYTES) {
      throw new Violation("C4", node.id() + " uses " + used + " bytes");
    }
  }

  /** Without compaction, an append to the old stream would hold the log. */
  private void churn(int rounds) {
    for (int i = 0; i < rounds; i++) {
      if (compacts) {
        append("append " + appends.size());
      }
      run.commit(master, "message " + messages++);
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
  }

  private void append(String body) {
    appends.add(body);
    write(new StreamWrite.Append("old", false, body, false, null, null, null));
  }

  private void write(StreamWrite write) {
    StreamApi streams = master.node().streams();
    StreamOutcome outcome =
        run.answer(
            then ->
                streams.write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
    if (outcome instanceof StreamOutcome.Failed) {
      throw new Violation("10", write + " has failed: " + outcome);
    }
  }

  private void checkStream(SimNode node) {
    long committed = run.active().committed();
    StreamApi.Lookup old = run.answer(then -> node.node().streams().lookUp("old", committed, then));
    var lookup = node.node().wholeLog().lookup(Reach.LONG_OLD);
    try {
      Links.Page page = Links.page(old.row(), Offset.BEGINNING, 1000, Links.PAGE_BYTES, lookup);
      List<String> found = page.appends().stream().map(body -> new String(body, UTF_8)).toList();
      if (!found.equals(appends)) {
        throw new Violation("S1", node.id() + " reads " + found);
      }
    } catch (UnreadableStreamException e) {
      throw new Violation("S6", node.id() + " cannot read the stream", e);
    }
  }
}
