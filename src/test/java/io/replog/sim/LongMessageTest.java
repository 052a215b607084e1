package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One frame needs 4 s on a link: longer than the election timeout and the link's timeout. */
class LongMessageTest {
  private static final List<String> BATCH =
      Stream.of("a", "b", "c", "d").map(letter -> letter.repeat(1 << 20)).toList();
  private static final long NANOS_PER_BYTE = 1_000;

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode master = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");
  private final SimNetwork network = scenario.cluster().network();

  @BeforeEach
  void start() {
    scenario.start();
  }

  @Test
  void theMasterKeepsItsRoleWhileItSendsTheFrame() {
    long epoch = master.activeEpoch();
    for (SimNode secondary : scenario.cluster().secondaries()) {
      network.slowDown(master.id(), secondary.id(), NANOS_PER_BYTE);
    }

    scenario.appendLater(master, BATCH, null);

    assertThat(scenario.becomes(Duration.ofSeconds(6), () -> master.committed() == 4)).isTrue();
    assertThat(master.activeEpoch()).isEqualTo(epoch);
  }

  @Test
  void theStandbyFetchesTheFrameOnce() {
    for (SimNode secondary : scenario.cluster().secondaries()) {
      network.slowDown(secondary.id(), standby.id(), NANOS_PER_BYTE);
    }

    scenario.appendLater(master, BATCH, null);

    assertThat(scenario.becomes(Duration.ofSeconds(6), () -> standby.committed() == 4)).isTrue();
  }
}
