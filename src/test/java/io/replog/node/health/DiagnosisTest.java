package io.replog.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Condition;
import io.replog.core.Condition.Kind;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.storage.log.FsyncTimes.LongFsyncs;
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
    var disk = new Symptoms(null, null, false, reading(running, latest, median));
    assertThat(Diagnosis.signsOf(disk, late, rivalLate, false).keySet())
        .containsExactlyElementsOf(Stream.ofNullable(expected).toList());
  }

  @Test
  void aLateMasterStaysSoUntilItHasNoSilences() {
    var disk = new Symptoms(null, null, false, reading(0, 1, 1));
    assertThat(Diagnosis.signsOf(disk, 400, 0, true)).containsOnlyKeys(Kind.SLOW);
    assertThat(Diagnosis.signsOf(disk, 0, 0, true)).isEmpty();
  }

  @Test
  void aFailureHidesAllOtherSigns() {
    Reading stalled = reading(9000, 0, 0);
    assertThat(Diagnosis.signsOf(new Symptoms(null, "full", true, stalled), 0, 0, false))
        .containsOnlyKeys(Kind.DISK_FULL, Kind.DISK_STALLED);
    assertThat(Diagnosis.signsOf(new Symptoms("EIO", "full", true, stalled), 0, 0, false))
        .containsOnlyKeys(Kind.DISK_FAILED);
  }

  @ParameterizedTest
  @CsvSource({"499, 1, false", "500, 1, true", "2999, 1000, false", "5000, 60000, true"})
  void anFsyncIsOverdueByTheStandardOfItsDisk(long running, long usual, boolean expected) {
    assertThat(Diagnosis.isOverdue(reading(running, usual, usual))).isEqualTo(expected);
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
    "DISK_SLOW, 4000, , 200, false, false",
    "SLOW, 1, , 199, false, true",
    "SLOW, 1, , 2500, false, false",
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
                standby, ofMaster, reading(0, masterMillis, masterMillis), false))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"2, 5001, 0, true", "1, 9000, 0, false", "2, 5000, 0, false", "2, 6000, 4000, false"})
  void longFsyncsThatRecurAreASignAlthoughTheMedianIsQuick(
      int count, long filled, long ago, boolean expected) {
    var fsyncs = new Reading(0, 1, 1, 0, new LongFsyncs(count, filled, 4000, ago));

    assertThat(
            Diagnosis.signsOf(new Symptoms(null, null, false, fsyncs), 0, 0, false)
                .containsKey(Kind.DISK_SLOW))
        .isEqualTo(expected);
    assertThat(Succession.isBetterOff(report(null, 1, 0), Kind.DISK_SLOW, fsyncs, false))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    ", 500, 4000, true",
    "DISK_SLOW, 500, 5000, true",
    ", 501, 5000, false",
    "DISK_FULL, 1, 5000, false",
    ", 1, 3999, false",
    ", 1, -1, false"
  })
  void onlyAnAbleAndClearlyQuickerStandbyInterruptsSaves(
      Kind condition, long fsyncMillis, long copied, boolean expected) {
    assertThat(
            Succession.mayInterruptSaves(
                report(condition, fsyncMillis, copied), report(null, 2000, -1), 5000))
        .isEqualTo(expected);
  }

  private static HealthReport report(Kind condition, long fsyncMillis, long copied) {
    var conditions =
        Stream.ofNullable(condition).map(kind -> new Condition("b", kind, 0, "")).toList();
    return new HealthReport("b", 1, conditions, fsyncMillis, 0, copied, false, 0, 0);
  }

  private static Reading reading(long running, long latest, long median) {
    return new Reading(running, latest, median, 0, LongFsyncs.NONE);
  }
}
