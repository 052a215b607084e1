package io.replog.node.retention;

import static io.replog.node.retention.Purpose.DELETE;
import static io.replog.node.retention.Purpose.FREE_DISK;
import static io.replog.node.retention.Purpose.GIVE_UP_MESSAGES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.node.local.StreamHold.Need;
import io.replog.node.retention.Obstacle.Behind;
import io.replog.node.retention.Obstacle.LiveStream;
import io.replog.node.retention.Obstacle.OldAnchor;
import io.replog.node.retention.Obstacle.Plain;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class PlanTest {
  private static final long WANTED = 100;
  private static final long HELD = 40;
  private static final long FAR = 1000;
  private static final Set<Purpose> ALL = EnumSet.allOf(Purpose.class);

  /** A master with two seats, where nothing holds an entry until a test changes a field. */
  static final class Cluster {
    long committed = FAR;
    long oldestKey = Long.MAX_VALUE;
    long keysInFilesBefore;
    long lowestUncertified = Long.MAX_VALUE;
    long anchor = FAR;
    long beginning = FAR;
    long movableBefore = 1;
    boolean isImported;
    long unarchived = Long.MAX_VALUE;
    final List<Seat> seats = new ArrayList<>(List.of(seat("a"), seat("b")));
    final List<Seat> proposed = new ArrayList<>();
    final Map<String, Long> copied = new TreeMap<>(Map.of("a", FAR, "b", FAR));

    final Set<String> leftBehind = new HashSet<>();
    final Set<String> longVacant = new HashSet<>();

    Plan plan(long wanted, Purpose purpose) {
      List<Seat> next = Stream.concat(seats.stream(), proposed.stream()).toList();
      Facts facts =
          new Facts(
              committed,
              oldestKey,
              keysInFilesBefore,
              lowestUncertified,
              new Facts.Streams(
                  new Need(anchor, "s"), new Need(beginning, "t"), movableBefore, isImported),
              new Limit(unarchived, Plain.UNARCHIVED),
              new Facts.Copies(
                  new Membership(
                      new Configuration(1, 1, seats),
                      proposed.isEmpty() ? null : new Configuration(1, 2, next)),
                  copied.entrySet().stream()
                      .map(
                          one ->
                              new Facts.Secondary(
                                  one.getKey(), store(one.getKey()), one.getValue()))
                      .toList(),
                  leftBehind,
                  longVacant));
      return Plan.of(facts, wanted, purpose);
    }
  }

  /**
   * One reason to keep an entry.
   *
   * @param keepsAll whether it keeps the whole log, wherever it is arranged
   * @param arrange makes the reason hold a sequence
   */
  record Row(
      String name,
      Set<Purpose> holds,
      boolean keepsAll,
      Obstacle obstacle,
      ObjLongConsumer<Cluster> arrange) {
    long keepFrom(long sequence) {
      return keepsAll ? 1 : sequence;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  static List<Row> reasons() {
    return List.of(
        new Row("not committed", ALL, false, Plain.UNCOMMITTED, (c, at) -> c.committed = at - 1),
        new Row(
            "a key in the window", ALL, false, Plain.DEDUPLICATION, (c, at) -> c.oldestKey = at),
        new Row(
            "waits for signatures",
            ALL,
            false,
            Plain.UNSIGNED,
            (c, at) -> c.lowestUncertified = at),
        new Row("not archived", ALL, false, Plain.UNARCHIVED, (c, at) -> c.unarchived = at),
        new Row(
            "an anchor",
            Set.of(DELETE, FREE_DISK, GIVE_UP_MESSAGES),
            false,
            new OldAnchor(new Need(HELD, "s")),
            (c, at) -> c.anchor = at),
        new Row(
            "a live append",
            Set.of(DELETE),
            false,
            new LiveStream(new Need(HELD, "t")),
            (c, at) -> c.beginning = at),
        new Row(
            "imported streams",
            Set.of(DELETE),
            true,
            Plain.IMPORTED_STREAMS,
            (c, _) -> c.isImported = true),
        new Row(
            "a seat is behind", ALL, false, new Behind("b"), (c, at) -> c.copied.put("b", at - 1)),
        new Row(
            "a learner is behind",
            ALL,
            false,
            new Behind("learner"),
            (c, at) -> c.copied.put("learner", at - 1)),
        new Row(
            "a seat has not reported",
            ALL,
            true,
            new Behind("silent"),
            (c, _) -> c.seats.add(seat("silent"))),
        new Row(
            "a proposed seat has not reported",
            ALL,
            true,
            new Behind("new"),
            (c, _) -> c.proposed.add(seat("new"))),
        new Row(
            "a seat is vacant",
            ALL,
            true,
            new Behind("vacant"),
            (c, _) -> c.seats.add(new Seat("vacant", null, "http://vacant"))));
  }

  @ParameterizedTest
  @EnumSource
  void withoutAReasonThePlanGoesAsFarAsWanted(Purpose purpose) {
    assertThat(new Cluster().plan(WANTED, purpose).limit()).isEqualTo(new Limit(WANTED, null));
  }

  @ParameterizedTest
  @MethodSource("reasons")
  void eachReasonKeepsItsEntryAndIsNamed(Row row) {
    Cluster cluster = new Cluster();
    row.arrange().accept(cluster, HELD);
    for (Purpose purpose : ALL) {
      assertThat(cluster.plan(WANTED, purpose).limit())
          .as("to %s", purpose)
          .isEqualTo(
              row.holds().contains(purpose)
                  ? new Limit(row.keepFrom(HELD), row.obstacle())
                  : new Limit(WANTED, null));
    }
  }

  @Test
  void noPlanPassesAnyReasonOrKeepsAnEntryWithoutOne() {
    List<Row> reasons = reasons();
    for (int seed = 1; seed <= 2000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Purpose purpose = List.of(Purpose.values()).get(random.nextInt(ALL.size()));
      long wanted = random.nextLong(1, WANTED);
      Cluster cluster = new Cluster();
      long lowest = wanted;
      for (Row row : reasons) {
        if (random.nextInt(row.keepsAll() ? 20 : 3) == 0) {
          long at = random.nextLong(1, WANTED);
          row.arrange().accept(cluster, at);
          lowest = row.holds().contains(purpose) ? Math.min(lowest, row.keepFrom(at)) : lowest;
        }
      }
      Limit limit = cluster.plan(wanted, purpose).limit();
      assertThat(limit.keepFrom()).as("seed %d", seed).isEqualTo(lowest);
      assertThat(limit.heldBy() != null)
          .as("seed %d has an obstacle", seed)
          .isEqualTo(lowest < wanted);
    }
  }

  /** The oldest anchor is entry 10, the oldest live append 30, and the oldest key 50. */
  @ParameterizedTest
  @CsvSource({
    "DELETE,           80, 10, 30",
    "DELETE,           20, 10, 20",
    "FREE_DISK,        80, 10, 80",
    "COMPACT,          80, 50, 50",
    "COMPACT,          20, 50, 20",
    "GIVE_UP_MESSAGES, 20, 20, 20"
  })
  void anchorsMoveOnlyAsFarAsThatFreesTheLog(
      Purpose purpose, long movableBefore, long keepFrom, long moveBefore) {
    Cluster cluster = new Cluster();
    cluster.anchor = 10;
    cluster.beginning = 30;
    cluster.oldestKey = 50;
    cluster.movableBefore = movableBefore;
    Plan plan = cluster.plan(WANTED, purpose);
    assertThat(plan.limit().keepFrom()).isEqualTo(keepFrom);
    assertThat(plan.moveAnchorsBefore()).isEqualTo(moveBefore);
  }

  @ParameterizedTest
  @CsvSource({"DELETE, 40", "GIVE_UP_MESSAGES, 40", "FREE_DISK, 60", "COMPACT, 60"})
  void aKeyThatKeptFilesTakeLeavesTheLogButIsNotGivenUp(Purpose purpose, long keepFrom) {
    Cluster cluster = new Cluster();
    cluster.oldestKey = 40;
    cluster.keysInFilesBefore = 60;
    assertThat(cluster.plan(WANTED, purpose).limit())
        .isEqualTo(new Limit(keepFrom, Plain.DEDUPLICATION));
  }

  @Test
  void aSecondaryThatIsLeftBehindHoldsNothingButEveryOtherReasonStillDoes() {
    Cluster cluster = new Cluster();
    cluster.copied.putAll(Map.of("a", 59L, "b", 9L, "learner", 19L));
    cluster.seats.add(new Seat("vacant", null, "http://vacant"));
    cluster.proposed.add(seat("silent"));
    cluster.leftBehind.addAll(Set.of("b", "learner", "vacant", "silent"));
    assertThat(cluster.plan(WANTED, DELETE).limit()).isEqualTo(new Limit(60, new Behind("a")));

    cluster.leftBehind.add("a");
    cluster.committed = 59;
    assertThat(cluster.plan(WANTED, DELETE).limit()).isEqualTo(new Limit(60, Plain.UNCOMMITTED));
  }

  @Test
  void aSeatThatStaysVacantHoldsOnlyWhatItsLearnerLacks() {
    Cluster cluster = new Cluster();
    cluster.seats.add(new Seat("vacant", null, "http://vacant"));
    cluster.copied.put("vacant", HELD - 1);
    cluster.longVacant.add("vacant");
    assertThat(cluster.plan(WANTED, DELETE).limit())
        .isEqualTo(new Limit(HELD, new Behind("vacant")));
  }

  @Test
  void aLiveStreamIsNamedBeforeAnOlderAnchor() {
    Cluster cluster = new Cluster();
    cluster.anchor = 10;
    cluster.beginning = 30;
    assertThat(cluster.plan(WANTED, DELETE).limit())
        .isEqualTo(new Limit(10, new LiveStream(new Need(30, "t"))));
  }

  private static Seat seat(String node) {
    return new Seat(node, store(node), "http://" + node);
  }

  private static UUID store(String node) {
    return UUID.nameUUIDFromBytes(node.getBytes(UTF_8));
  }
}
