package io.replog.node.health;

import static io.replog.core.NodeRole.MASTER;
import static io.replog.core.NodeRole.STANDBY;
import static io.replog.node.api.ClusterView.ReadOnlyReason.LOG_DAMAGED;
import static io.replog.node.api.ClusterView.ReadOnlyReason.NOT_ACTIVE;
import static io.replog.node.api.ClusterView.ReadOnlyReason.NO_QUORUM;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Views;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MasterReadinessTest {
  private static final Shown BOTH = new Shown(true, true);
  private static final Shown NEITHER = new Shown(false, false);
  private static final Shown ONLY_GAUGE = new Shown(true, false);
  private static final Shown ONLY_PROBE = new Shown(false, true);

  private Duration now = Duration.ZERO;
  private boolean othersServe = true;
  private boolean hasKeptFiles = true;
  private boolean isSick;
  private boolean mayHandOver;
  private final MasterReadiness readiness = new MasterReadiness(() -> hasKeptFiles);

  private record Shown(boolean gauge, boolean probe) {}

  @Test
  void aMasterIsReadyOnceItTakesAppendsAndStaysReadyWithoutAQuorum() {
    hasKeptFiles = false;
    assertThat(readiness.isReady()).isFalse();
    assertThat(show(Views.led(Views.of(MASTER, NOT_ACTIVE, 0)))).isEqualTo(NEITHER);
    assertThat(show(Views.led(Views.of(MASTER, null, 1)))).isEqualTo(BOTH);
    assertThat(show(Views.led(Views.of(MASTER, NO_QUORUM, 1)))).isEqualTo(BOTH);
    mayHandOver = true;
    assertThat(show(Views.led(Views.of(MASTER, NOT_ACTIVE, 1)))).isEqualTo(BOTH);
  }

  @Test
  void withoutAServiceTheProbeOfAStandbyEqualsTheGauge() {
    assertThat(show(Views.led(standby(10, 100)))).isEqualTo(BOTH);
    assertThat(show(standby(100, 100))).isEqualTo(NEITHER);
    hasKeptFiles = false;
    assertThat(show(Views.led(standby(100, 100)))).isEqualTo(NEITHER);
  }

  @Test
  void anEmptyStandbyPassesWhenItHasCopiedTheLogAndThenAlsoWithoutALeader() {
    placeBehindService(false);
    now = Duration.ofHours(1);
    assertThat(show(standby(0, 0))).isEqualTo(NEITHER);
    now = now.plusSeconds(2);
    assertThat(show(Views.led(standby(10, 100)))).isEqualTo(ONLY_GAUGE);
    assertThat(show(Views.led(standby(100, 150)))).isEqualTo(BOTH);
    assertThat(show(standby(100, 150))).isEqualTo(ONLY_PROBE);
  }

  @Test
  void aStandbyBesideABusyLogPassesOnlyOnceItIsCurrent() {
    placeBehindService(false);
    assertThat(show(Views.led(standby(10, 100)))).isEqualTo(ONLY_GAUGE);
    now = now.plusMinutes(1);
    assertThat(show(Views.led(standby(100, 900)))).isEqualTo(ONLY_GAUGE);
    now = now.plusSeconds(1);
    assertThat(show(Views.led(standby(900, 910)))).isEqualTo(BOTH);
  }

  @Test
  void aRestartDoesNotSpareAStandbyItsCopyWhileAnotherMasterLeads() {
    placeBehindService(true);
    now = now.plusMinutes(1);
    assertThat(show(standby(10, 100))).isEqualTo(ONLY_PROBE);
    assertThat(show(Views.led(standby(10, 100)))).isEqualTo(ONLY_GAUGE);
    hasKeptFiles = false;
    assertThat(show(Views.led(standby(100, 100)))).isEqualTo(NEITHER);
    hasKeptFiles = true;
    assertThat(show(Views.led(standby(100, 100)))).isEqualTo(BOTH);
  }

  @Test
  void aRestartedMasterThatCannotLeadPassesAfterTenSeconds() {
    now = Duration.ofHours(1);
    placeBehindService(true);
    now = now.plusMillis(9_999);
    assertThat(show(standby(100, 0))).isEqualTo(NEITHER);
    now = now.plusMillis(1);
    assertThat(show(standby(100, 0))).isEqualTo(ONLY_PROBE);
  }

  @Test
  void aStandbyThatHearsNobodyLeavesTheServiceOnlyIfOthersServe() {
    placeBehindService(false);
    ClusterView alone = Views.of(STANDBY, NOT_ACTIVE, 100);
    assertThat(show(Views.led(standby(100, 100)))).isEqualTo(BOTH);
    assertThat(show(alone)).isEqualTo(NEITHER);
    othersServe = false;
    assertThat(show(alone)).isEqualTo(ONLY_PROBE);
  }

  @Test
  void aStandbyWithoutKeptFilesPassesOnlyIfItHasHadTheLog() {
    placeBehindService(false);
    ClusterView view = Views.led(standby(100, 100));
    hasKeptFiles = false;
    assertThat(show(view)).isEqualTo(NEITHER);
    hasKeptFiles = true;
    assertThat(show(view)).isEqualTo(BOTH);
    hasKeptFiles = false;
    assertThat(show(view)).isEqualTo(ONLY_PROBE);
  }

  @Test
  void aSickStandbyIsNotReadyUntilItRecovers() {
    placeBehindService(false);
    ClusterView view = Views.led(standby(100, 100));
    assertThat(show(view)).isEqualTo(BOTH);
    isSick = true;
    assertThat(show(view)).isEqualTo(NEITHER);
    isSick = false;
    assertThat(show(view)).isEqualTo(BOTH);
  }

  @Test
  void aNodeThatRepairsItsLogLeavesTheServiceToAHealthyMaster() {
    placeBehindService(false);
    assertThat(show(Views.led(standby(100, 100)))).isEqualTo(BOTH);
    ClusterView damaged = Views.of(STANDBY, LOG_DAMAGED, 100, secondary(100));
    var other = new ClusterView.Master("master-1", "http://master-1", NodeStatus.HEALTHY, 0L, null);
    assertThat(show(damaged)).isEqualTo(ONLY_PROBE);
    assertThat(show(damaged.with(null, List.of(other)))).isEqualTo(NEITHER);
  }

  private void placeBehindService(boolean hasStartedWithLog) {
    readiness.placeBehind(
        new MasterReadiness.Service(hasStartedWithLog, () -> now.toNanos(), () -> othersServe));
  }

  private Shown show(ClusterView view) {
    readiness.update(view, mayHandOver, isSick);
    return new Shown(readiness.isReady(), readiness.passesProbe(() -> view));
  }

  private static ClusterView standby(long own, long secondary) {
    return Views.of(STANDBY, NOT_ACTIVE, own, secondary(secondary));
  }

  private static ClusterView.Secondary secondary(long last) {
    return Views.secondary("a", ReplicationState.STREAMING, last);
  }
}
