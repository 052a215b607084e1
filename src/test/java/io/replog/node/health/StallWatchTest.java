package io.replog.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView.Secondary;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StallWatchTest {
  private final StallWatch watch = new StallWatch();

  private Map<String, Long> at(long seconds, long last, long lag) {
    var secondary =
        new Secondary("s", "", NodeStatus.HEALTHY, true, ReplicationState.STREAMING, last, lag, 0L);
    return watch.examine(List.of(secondary), seconds * 1_000_000_000);
  }

  @Test
  void theTimeCountsFromTheFirstEntryThatAnIdleSecondaryLacks() {
    assertThat(at(0, 5, 0)).isEmpty();
    assertThat(at(100, 5, 1)).isEmpty();
    assertThat(at(129, 5, 9)).isEmpty();
    assertThat(at(130, 5, 9)).containsExactly(Map.entry("s", 30_000L));
  }

  @Test
  void eachStoredEntryAndTheEndOfTheMastersRoleRestartTheTime() {
    assertThat(at(0, 5, 100)).isEmpty();
    assertThat(at(40, 6, 200)).isEmpty();
    assertThat(watch.examine(List.of(), 0)).isEmpty();
    assertThat(at(80, 6, 200)).isEmpty();
  }
}
