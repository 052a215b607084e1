package io.replog.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * The master's window has one entry, so only an answer with 202 lets it remember a key for long.
 */
class UnsatisfiedKeysTest {
  private final LoneMaster master = new LoneMaster();

  @Test
  void aKeyThatGot202OutlivesTheWindowAndHoldsNoTrim() {
    master.start(false, null);
    master.holdSyncs(true);
    assertThat(append("waits", "m").satisfied()).isFalse();
    master.holdSyncs(false);
    assertThat(append("done", "m").satisfied()).isTrue();
    master.pass(Duration.ofMinutes(4));
    for (int i = 0; i < 20; i++) {
      append(null, "x".repeat(1000));
    }
    master.node.trim(20, _ -> {});
    master.settle();

    assertThat(master.node.log().firstSequence()).isGreaterThan(2);
    assertThat(append("waits", "m"))
        .matches(again -> again.firstSequence() == 1 && again.satisfied());
    assertThat(append("done", "m").replayed()).isFalse();
    assertThat(append("waits", "another message").replayed()).isFalse();
  }

  private Appended append(String key, String message) {
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    Duration timeout = Duration.ofMillis(100);
    var request =
        new AppendRequest(
            List.of(message.getBytes(UTF_8)), new WriteConcern.All(), true, timeout, null, key);
    var _ = master.node.append(request, outcome::set);
    master.pass(timeout);
    return (Appended) outcome.get();
  }
}
