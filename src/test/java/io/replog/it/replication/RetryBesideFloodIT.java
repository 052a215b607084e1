package io.replog.it.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A master freezes before it answers, and another client fills the default window of the next. */
class RetryBesideFloodIT {
  private static final int WINDOW = 100_000;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void aReleasedCommandAndAPlainRequestAreStoredOnce() {
    ReleasedJar released = ReleasedJar.previous(processes);
    TestCluster cluster = TestCluster.with(processes).masters(2).faults().make().start();
    TestNode old = cluster.active();
    TestNode next = cluster.otherMaster(old);
    Append plain = Append.of("plain").key("k").w("majority");
    assertThat(old.api().append(plain).expect(201).sequence()).isEqualTo(1);

    old.api().put("/faults", "{\"partitionedFrom\":[\"secondary-1\"]}").expect(200);
    ReplogProcess command =
        released.begin("append", "-w", "all", "--url", old.url() + "," + next.url(), "once");
    Wait.until(
        "the standby has the entry", TestNode.TO_START, () -> next.api().lastSequence() == 2);
    old.process().pause();
    command.pause();
    try {
      Append flood = Append.batch(Collections.nCopies(WINDOW, "")).key("flood").w("all");
      Wait.untilAsserted(
          "the standby leads",
          TestNode.TO_START,
          () -> assertThat(next.api().cluster().text("mode")).isEqualTo("READ_WRITE"));
      next.api().append(flood).expect(201);
      command.resume();

      assertThat(command.awaitExit(TestNode.TO_START)).as(command.output()).isZero();
      assertThat(next.api().append(plain).expect(201).sequence()).isEqualTo(1);
      assertThat(next.api().lastSequence()).as(command.output()).isEqualTo(2 + WINDOW);
      // the window has lost the key, or else it would reject another message
      assertThat(next.api().append(Append.of("other").key("k")).expect(201).sequence())
          .isEqualTo(3 + WINDOW);
      Wait.untilAsserted(
          "the keys count against their share of the heap",
          TestNode.TO_START,
          () ->
              assertThat(next.api().get("/prometheus").body())
                  .containsPattern(
                      "replog_limit_used_ratio\\{limit=\"recent-keys\".*}"
                          + " (0\\.0+[1-9]|\\d\\.\\d+E-[3-5]\\n"
                          + ")"));
    } finally {
      old.process().kill();
    }
  }
}
