package io.replog.sim.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Offset;
import io.replog.node.api.StreamApi.Lookup;
import io.replog.sim.compaction.TightDiskRun;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Correct pages that random runs hardly ever read. */
@Tag("slow")
@Tag("simulated")
class StreamInvariantsTest {
  @Test
  void aPageOfAStreamThatWasDeletedAfterTheLookupEndsBeforeADroppedAppend() {
    TightDiskRun client = new TightDiskRun(1);
    Scenario run = client.start();
    SimNode master = run.active();
    client.write(new StreamWrite.Create("read", false, "a", false, null, null, false));
    client.write(new StreamWrite.Append("read", false, "b", false, null, null, null));
    client.fill("stays", 9); // with this size, a step keeps "a" and "b" before the deletion
    run.pass(Duration.ofSeconds(12));
    client.write(new StreamWrite.Append("read", false, "c", false, null, null, null));
    Lookup lookup =
        run.answer(then -> master.node().streams().lookUp("read", master.committed(), then));
    client.write(new StreamWrite.Delete("read"));
    client.fill("stays", 10);
    run.await("the trim", () -> master.node().log().firstSequence() > lookup.appliedSequence());

    String next =
        new StreamInvariants(run.committedLog().streams())
            .checkPage(master, lookup, StreamModel.BEGINNING, 3);

    assertThat(Offset.parse(next).n()).isEqualTo(2);
  }

  @Test
  void aPageOfADeletedForkEndsEarlyThoughAnotherForkOfItsSourceHasItsName() {
    TightDiskRun client = new TightDiskRun(1);
    Scenario run = client.start();
    SimNode master = run.active();
    var source = new StreamWrite.ForkAt("source", null, 0);
    var fork = new StreamWrite.Create("read", false, null, false, null, source, false);
    client.write(new StreamWrite.Create("source", false, "a", false, null, null, false));
    client.write(new StreamWrite.Append("source", false, "b", false, null, null, null));
    client.write(fork);
    client.write(new StreamWrite.Append("read", false, "c", false, null, null, null));
    Lookup lookup =
        run.answer(then -> master.node().streams().lookUp("read", master.committed(), then));
    client.write(new StreamWrite.Delete("read"));
    client.write(fork);
    client.fill("stays", 10);
    run.await("the trim", () -> master.node().log().firstSequence() > lookup.appliedSequence());

    String next =
        new StreamInvariants(run.committedLog().streams())
            .checkPage(master, lookup, StreamModel.BEGINNING, 3);

    assertThat(Offset.parse(next).n()).isEqualTo(2);
  }
}
