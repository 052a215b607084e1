package io.replog.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Condition;
import io.replog.core.Condition.Kind;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.storage.log.FsyncTimes.Reading;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiagnosisTest {
  @ParameterizedTest
  @CsvSource({
    "0, 1, 1, 0, 0,",
    "4999, 4999, 199, 0, 0,",
    "5000, 1, 1, 0, 0, DISK_STALLED",
    "0, 5000, 5000, 0, 0, DISK_STALLED",
    "0, 1, 200, 0, 0, DISK_SLOW",
    "0, 300, 300, 4000, 0, DISK_SLOW",
    "0, 1, 1, 599, 0,",
    "0, 1, 1, 600, 150, SLOW",
    "0, 1, 1, 4000, 1001,"
  })
  void measurementsYieldSigns(
      long running, long latest, long median, long late, long rivalLate, Kind expected) {
    var disk = new Symptoms(null, null, false, new Reading(running, latest, median, 0));
    assertThat(Diagnosis.signsOf(disk, late, rivalLate, false).keySet())
        .containsExactlyElementsOf(Stream.ofNullable(expected).toList());
  }

  @Test
  void aLateMasterStaysSoUntilItHasNoSilences() {
    var disk = new Symptoms(null, null, false, new Reading(0, 1, 1, 0));
    assertThat(Diagnosis.signsOf(disk, 400, 0, true)).containsOnlyKeys(Kind.SLOW);
    assertThat(Diagnosis.signsOf(disk, 0, 0, true)).isEmpty();
  }

  @Test
  void aFailureHidesAllOtherSigns() {
    Reading stalled = new Reading(9000, 0, 0, 0);
    assertThat(Diagnosis.signsOf(new Symptoms(null, "full", true, stalled), 0, 0, false))
        .containsOnlyKeys(Kind.DISK_FULL, Kind.DISK_STALLED);
    assertThat(Diagnosis.signsOf(new Symptoms("EIO", "full", true, stalled), 0, 0, false))
        .containsOnlyKeys(Kind.DISK_FAILED);
  }

  @ParameterizedTest
  @CsvSource({"499, 1, false", "500, 1, true", "2999, 1000, false", "5000, 60000, true"})
  void anFsyncIsOverdueByTheStandardOfItsDisk(long running, long usual, boolean expected) {
    assertThat(Diagnosis.isOverdue(new Reading(running, usual, usual, 0))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "50, 0", "300, 2000", "600000, 15000"})
  void onlySlowDisksGetMoreTimeAndOnlyUpToALimit(long fsyncMillis, long expected) {
    assertThat(Diagnosis.allowance(fsyncMillis)).hasMillis(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "DISK_FULL, 1, , 1, false, true",
    "DISK_FULL, 1, , 1, true, false",
    "DISK_FULL, 1, DISK_SLOW, 900, false, true",
    "DISK_FULL, 1, DISK_STALLED, 1, false, false",
    "DISK_STALLED, 5000, DISK_SLOW, 1000, true, true",
    "DISK_STALLED, 5000, DISK_SLOW, 4000, false, false",
    "DISK_STALLED, 5000, DISK_FULL, 1, true, false",
    "DISK_SLOW, 300, , 75, false, true",
    "DISK_SLOW, 300, , 150, false, false",
    "SLOW, 1, DISK_SLOW, 300, false, false"
  })
  void aStandbyMustBeClearlyBetterOff(
      Kind ofMaster,
      long masterMillis,
      Kind ofStandby,
      long standbyMillis,
      boolean isLow,
      boolean expected) {
    var conditions =
        Stream.ofNullable(ofStandby).map(kind -> new Condition("b", kind, 0, "")).toList();
    var standby = new HealthReport("b", 1, conditions, standbyMillis, 0, 0, isLow, 0, 0);
    assertThat(
            Succession.isBetterOff(
                standby, ofMaster, new Reading(0, masterMillis, masterMillis, 0), false))
        .isEqualTo(expected);
  }
}
