package io.replog.node.master;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.Condition;
import io.replog.core.Condition.Kind;
import io.replog.core.NodeStatus;
import io.replog.node.health.OtherMasters.Rival;
import io.replog.node.master.Candidacy.Own;
import io.replog.node.master.Candidacy.Pause;
import io.replog.node.master.Candidacy.Voter;
import io.replog.node.master.Candidacy.Wait;
import io.replog.replication.PeerMessage.HealthReport;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each row changes the facts of a healthy standby that has just lost its master. */
class CandidacyTest {
  private static final UUID OWN = new UUID(0, 1);
  private static final UUID RIVAL = new UUID(0, 2);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          healthy                                            |
          led                                                |
          led, slow, rival                                   | STANDS_BACK
          led, disk error                                    | STANDS_BACK
          led, slow                                          |
          led, slow, rival, rival is slow                    |
          led, fetching                                      | FETCHING
          fetching                                           |
          empty, rival, rival copies                         | RIVAL_IS_AHEAD
          slow, rival, rival copies                          | RIVAL_IS_AHEAD
          rival, rival copies                                |
          empty, rival copies                                |
          empty, rival copies, just started                  | RIVAL_IS_AHEAD
          empty, rival, rival copies, rival is full          |
          empty, rival, rival copies, after 30 s             |
          empty, rival, third attempt                        |
          full, rival, rival is slow                         | RIVAL_IS_ABLER
          disk error, rival, rival is slow                   | RIVAL_IS_ABLER
          full, rival, rival is slow, after 30 s             |
          full, rival, rival is full                         |
          overdue                                            | FSYNC_OVERDUE
          """)
  void aStandbyWaitsOnlyForAReason(String facts, Wait expected) {
    assertThat(candidacy(facts).reasonToWait().orElse(null)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # facts                        | least | spread | spread after the loss
          healthy                        |    50 |    200 |   0
          rival                          |    50 |    200 | 200
          led, rival                     |   800 |    800 | 800
          full                           |  3250 |    200 |   0
          slow, rival                    |  3250 |    200 | 200
          slow, rival, third attempt     |    50 |    200 | 200
          full, rival, rival is slow     |  5250 |    200 | 200
          rival, rival is far ahead      |  3250 |    200 | 200
          rival, rival is level          |    50 |    200 | 200
          low, rival, rival is level     |  3250 |    200 | 200
          """)
  void aStandbyThatIsBetterOffTriesFirst(String facts, long least, long spread, long afterLoss) {
    assertThat(candidacy(facts).pause()).isEqualTo(pause(least, spread));
    assertThat(candidacy(facts).pauseAfterLoss()).isEqualTo(pause(least, afterLoss));
  }

  private static Candidacy candidacy(String facts) {
    Candidacy candidacy =
        new Candidacy(
            new Own(OWN, report("own", null, 1, 5000), false, false, false, false, false),
            List.of(new Voter(true, false, 4, RIVAL, 4, 5000)),
            List.of(),
            List.of(),
            Duration.ZERO,
            Duration.ofMinutes(1),
            Duration.ofMillis(800));
    for (String fact : facts.split(", ", -1)) {
      candidacy = with(candidacy, fact);
    }
    return candidacy;
  }

  private static Candidacy with(Candidacy facts, String fact) {
    return switch (fact) {
      case "healthy" -> facts;
      case "led" -> Records.with(voter(facts, "hearsMaster", true), "timeWithoutMaster", null);
      case "after 30 s" -> Records.with(facts, "timeWithoutMaster", Duration.ofSeconds(30));
      case "just started" -> Records.with(facts, "timeAsStandby", Duration.ZERO);
      case "slow" -> own(facts, "report", report("own", Kind.DISK_SLOW, 300, 5000));
      case "full" ->
          own(own(facts, "isFull", true), "report", report("own", Kind.DISK_FULL, 1, 5000));
      case "low" -> own(facts, "report", Records.with(facts.own().report(), "isLow", true));
      case "disk error" -> own(facts, "hadDiskError", true);
      case "overdue" -> own(facts, "isFsyncOverdue", true);
      case "empty" -> own(facts, "isLogEmpty", true);
      case "fetching" -> own(facts, "isFetching", true);
      case "rival" ->
          Records.with(
              facts, "rivals", List.of(new Rival("rival", RIVAL, NodeStatus.HEALTHY, false)));
      case "rival copies" -> voter(facts, "promisedEpoch", 5L);
      case "third attempt" -> voter(facts, "promisedEpoch", 7L);
      case "rival is slow" -> rival(facts, Kind.DISK_SLOW, 300, 5000);
      case "rival is full" -> rival(facts, Kind.DISK_FULL, 1, 5000);
      case "rival is level" -> rival(facts, null, 1, 6000);
      case "rival is far ahead" -> rival(facts, null, 1, 6001);
      default -> throw new IllegalArgumentException(fact);
    };
  }

  private static Candidacy own(Candidacy facts, String name, Object value) {
    return Records.with(facts, "own", Records.with(facts.own(), name, value));
  }

  private static Candidacy voter(Candidacy facts, String name, Object value) {
    return Records.with(
        facts, "voters", List.of(Records.with(facts.voters().getFirst(), name, value)));
  }

  private static Candidacy rival(Candidacy facts, Kind condition, long fsyncMillis, long copied) {
    return Records.with(facts, "reports", List.of(report("rival", condition, fsyncMillis, copied)));
  }

  private static HealthReport report(String node, Kind condition, long fsyncMillis, long copied) {
    var conditions =
        Stream.ofNullable(condition).map(kind -> new Condition(node, kind, 0, "")).toList();
    return new HealthReport(node, 1, conditions, fsyncMillis, 0, copied, false, 0, 0);
  }

  private static Pause pause(long leastMillis, long spreadMillis) {
    return new Pause(Duration.ofMillis(leastMillis), Duration.ofMillis(spreadMillis));
  }
}
