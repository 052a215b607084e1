package io.replog.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.NodeRole;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.Views;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ServiceReadinessTest {
  private Duration now = Duration.ZERO;
  private boolean othersServe = true;
  private final ServiceReadiness readiness =
      new ServiceReadiness(() -> now.toNanos(), () -> othersServe);

  @Test
  void aStandbyThatHearsNobodyLeavesTheServiceOnlyIfOthersServe() {
    ClusterView alone = Views.of(NodeRole.STANDBY, ReadOnlyReason.NOT_ACTIVE, 100);
    assertThat(readiness.isReady(standby(100, 100), true)).isTrue();
    assertThat(readiness.isReady(alone, false)).isFalse();
    othersServe = false;
    assertThat(readiness.isReady(alone, false)).isTrue();
  }

  @Test
  void anEmptyStandbyIsReadyWhenItHasCopiedTheLogAndStaysReadyWithoutALeader() {
    now = Duration.ofHours(1);
    assertThat(readiness.isReady(standby(0, 0), false)).isFalse();
    assertThat(readiness.isReady(standby(10, 100), true)).isFalse();
    assertThat(readiness.isReady(standby(100, 150), true)).isTrue();
    assertThat(readiness.isReady(standby(100, 150), false)).isTrue();
  }

  @Test
  void aRestartedMasterThatCannotLeadBecomesReadyForReads() {
    readiness.onStartedWithLog();
    assertThat(readiness.isReady(standby(100, 0), false)).isFalse();
    now = Duration.ofSeconds(10);
    assertThat(readiness.isReady(standby(100, 0), false)).isTrue();
  }

  private static ClusterView standby(long own, long secondary) {
    return Views.of(
        NodeRole.STANDBY,
        ReadOnlyReason.NOT_ACTIVE,
        own,
        Views.secondary("a", ReplicationState.STREAMING, secondary));
  }
}
