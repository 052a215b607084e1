package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Several tokens share a cluster that certifies entries. */
class CertifiedTokensTest {
  private static final Duration SOON = Duration.ofSeconds(20);
  private static final SimCluster.Shape SHAPE =
      new SimCluster.Shape(1, 3, true, 10, NetworkConditions.FINE, 1_000_000, null).withKeys();

  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster = SimCluster.of(SHAPE, clock, 7, PlantedPortBug.NONE);
  private final SimNode master = cluster.node("master-0");

  @BeforeEach
  void start() {
    cluster.start();
    assertThat(clock.until(SOON, () -> master.activeEpoch() == 1)).isTrue();
    var _ = clock.until(Duration.ofSeconds(3), () -> false); // all secondaries get their seats
  }

  private Appended append(int messages, WriteConcern concern, String key) {
    var batch = Collections.nCopies(messages, new byte[500]);
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    var _ =
        master
            .node()
            .append(new AppendRequest(batch, concern, true, null, null, key, "web"), outcome::set);
    assertThat(clock.until(SOON, () -> outcome.get() != null)).isTrue();
    return (Appended) outcome.get();
  }

  @Test
  void tokensTakeTurnsForReceipts() {
    assertThat(append(20, new WriteConcern.All(), null).satisfied()).isTrue();

    List<String> order = new ArrayList<>();
    for (int sequence = 1; sequence <= 19; sequence++) {
      String token = sequence < 19 ? "crawler" : "auditor";
      var _ = master.node().receipt(sequence, token, SOON, _ -> order.add(token));
    }

    assertThat(clock.until(SOON, () -> order.size() == 19)).isTrue();
    assertThat(order.indexOf("auditor")).isEqualTo(1);
  }

  @Test
  void theRetryOfATrimmedCertifiedAppendIsAnsweredWithoutSignatures() {
    assertThat(append(1, new WriteConcern.Certified(), "payment").satisfied()).isTrue();
    for (int i = 0; i < 3; i++) {
      assertThat(append(20, new WriteConcern.All(), null).satisfied()).isTrue();
    }
    master.node().trim(60, _ -> {});
    assertThat(clock.until(SOON, () -> master.node().log().firstSequence() > 1)).isTrue();

    Appended retry = append(1, new WriteConcern.Certified(), "payment");

    assertThat(retry.firstSequence()).isEqualTo(1);
    assertThat(retry.replayed()).isTrue();
    assertThat(retry.satisfied()).isFalse();
  }
}
