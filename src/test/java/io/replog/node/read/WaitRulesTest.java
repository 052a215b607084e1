package io.replog.node.read;

import static io.replog.core.ReadConcern.LOCAL;
import static io.replog.core.ReadConcern.MAJORITY;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.ReadConcern;
import io.replog.node.api.Node.Watermarks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Takes the steps of reads on a log in memory, in virtual time. A read may wait for 1000 ms. */
class WaitRulesTest {
  private static final Hash HASH = Hash.of(new byte[Hash.BYTES]);

  private final List<Long> timestamps = new ArrayList<>(List.of(10L, 20L, 30L));
  private final TreeMap<Long, Runnable> events = new TreeMap<>();
  private final WaitRules rules =
      new WaitRules(
          () -> this.nowMillis * 1_000_000,
          () -> 1,
          () -> new Watermarks(timestamps.size(), this.committed),
          () -> 1);
  private long committed = 3;
  private long nowMillis;
  private boolean isStopping;

  private long from = ReadQuery.FROM_START;
  private ReadConcern concern = LOCAL;
  private Duration wait = Duration.ofSeconds(1);
  private Long atLeast;
  private Cursor after;
  private Long since;
  private Long last;
  private boolean showsMessages;
  private boolean awaitsCommit;

  @Test
  void aListByNumberWaitsBrieflyForTheCommitOfWhatTheNodeHas() {
    from = 2;
    committed = 1;
    concern = MAJORITY;
    wait = Duration.ZERO;
    awaitsCommit = true;
    events.put(100L, () -> committed = 2);
    appendAt(150, 40);
    events.put(200L, () -> committed = 3);
    assertThat(list()).isEqualTo("2..3 at 200 ms");
    assertThat(list()).as("entry 4 is never committed").isEqualTo("2..3 at 1200 ms");
  }

  @Test
  void aListThatHasItsFirstEntryDoesNotWait() {
    assertThat(list()).isEqualTo("1..3 at 0 ms");
  }

  @Test
  void aListWaitsForItsFirstEntryUntilItsTimeIsOver() {
    from = 5;
    appendAt(300, 40);
    appendAt(1001, 50);
    assertThat(list()).isEqualTo("5..4 at 1000 ms");
  }

  @Test
  void aMajorityReadWaitsForTheCommit() {
    from = 3;
    committed = 2;
    concern = MAJORITY;
    events.put(400L, () -> committed = 3);
    assertThat(list()).isEqualTo("3..3 at 400 ms");
  }

  @Test
  void theLastEntriesEndWhereTheirCountBegan() {
    last = 2L;
    ReadStep counted = ((ReadStep.Await) rules.list(query())).next().apply(bounds(LOCAL));
    timestamps.add(40L);
    assertThat(take(counted)).isEqualTo("2..3 at 0 ms");
  }

  @Test
  void theLastEntriesOfAnEmptyLogBeginWithTheFirstThatArrives() {
    timestamps.clear();
    last = 2L;
    events.put(300L, () -> timestamps.addAll(List.of(10L, 20L, 30L)));
    assertThat(list()).isEqualTo("1..3 at 300 ms");
  }

  @Test
  void theLastEntriesAreCountedAfterAtLeast() {
    last = 1L;
    atLeast = 5L;
    appendAt(100, 40);
    appendAt(200, 50);
    assertThat(list()).isEqualTo("5..5 at 200 ms");
  }

  @Test
  void aListSinceATimeSkipsOlderEntriesThatArrive() {
    since = 100L;
    appendAt(200, 99);
    appendAt(600, 100);
    assertThat(list()).isEqualTo("5..5 at 600 ms");
  }

  @Test
  void severalWaitsSinceATimeShareOneDeadline() {
    since = 100L;
    concern = MAJORITY;
    appendAt(200, 99);
    appendAt(300, 100);
    events.put(400L, () -> committed = 4);
    events.put(1001L, () -> committed = 5);
    assertThat(list()).isEqualTo("5..4 at 1000 ms");
  }

  @Test
  void aListSinceATimeEndsWhenTheNodeStops() {
    since = 100L;
    events.put(200L, () -> isStopping = true);
    assertThat(list()).isEqualTo("4..3 at 200 ms");
  }

  @Test
  void aListSinceATimeWithAtLeastWaitsForNothingElse() {
    since = 100L;
    atLeast = 4L;
    appendAt(200, 40);
    assertThat(list()).isEqualTo("5..4 at 200 ms");
  }

  @Test
  void anEmptyListSinceATimePassesNoUncommittedEntry() {
    since = 100L;
    committed = 1;
    concern = MAJORITY;
    wait = Duration.ZERO;
    assertThat(list()).isEqualTo("2..1 at 0 ms");
  }

  @Test
  void readersThatSkipToATimeBeginAtTheFirstUncommittedEntry() {
    since = 30L;
    wait = Duration.ZERO;
    assertThat(take(rules.tail(query()))).isEqualTo("tail from 3");
    committed = 1;
    assertThat(take(rules.tail(query()))).isEqualTo("tail from 2");
    showsMessages = true;
    assertThat(list()).isEqualTo("2..3 at 0 ms");
  }

  @Test
  void aTailBeginsWithTheLastEntries() {
    last = 2L;
    wait = Duration.ZERO;
    assertThat(take(rules.tail(query()))).isEqualTo("tail from 2");
    showsMessages = true;
    assertThat(take(rules.tail(query()))).isEqualTo("messages counted back from 3");
  }

  @Test
  void aListOfMessagesKeepsItsTimeForTheFirstMessage() {
    from = 4;
    showsMessages = true;
    assertThat(list()).isEqualTo("4..3 at 0 ms, may wait PT1S for a message");
  }

  @Test
  void aKnownCursorWaitsForTheNextEntry() {
    after(3);
    appendAt(500, 40);
    assertThat(list()).isEqualTo("4..4 at 500 ms, after its hash");
  }

  @Test
  void anUnknownCursorWaitsForItsCommitAndNotForTheNextEntry() {
    after(4);
    appendAt(200, 40);
    events.put(300L, () -> committed = 4);
    assertThat(list()).isEqualTo("5..4 at 300 ms, after its hash");
  }

  @Test
  void aCursorThatStaysUnknownFailsAfterOneWait() {
    after(4);
    assertThat(list()).isEqualTo("unknown at 1000 ms");
    wait = Duration.ZERO;
    nowMillis = 0;
    assertThat(list()).isEqualTo("unknown at 0 ms");
  }

  private void after(long sequence) {
    after = Cursor.of(sequence, HASH);
    from = sequence + 1;
  }

  private void appendAt(long millis, long timestamp) {
    events.put(millis, () -> timestamps.add(timestamp));
  }

  private ReadQuery query() {
    return new ReadQuery(
        from,
        Long.MAX_VALUE,
        concern,
        wait,
        atLeast,
        after,
        since,
        last,
        false,
        showsMessages ? ReadQuery.Shown.MESSAGES : ReadQuery.Shown.ENTRIES,
        awaitsCommit);
  }

  private String list() {
    return take(rules.list(query()));
  }

  private String take(ReadStep step) {
    return switch (step) {
      case ReadStep.Await(var query, var next) -> take(next.apply(await(query)));
      case ReadStep.FindStart(var query, var next) -> take(next.apply(near(query, query.from())));
      case ReadStep.FindNear(var query, long at, var next) -> take(next.apply(near(query, at)));
      case ReadStep.FindLastMessages find -> "messages counted back from " + find.upTo();
      case ReadStep.FindTime(var query, var next) ->
          take(next.apply(1 + timestamps.stream().filter(time -> time < query.since()).count()));
      case ReadStep.FindCursor find when find.cursor().sequence() <= timestamps.size() ->
          take(find.ifFound().apply(HASH));
      case ReadStep.FindCursor find ->
          find.ifUnknown() == null ? "unknown at " + nowMillis + " ms" : take(find.ifUnknown());
      case ReadStep.SendList(var query, var hashBefore, var bounds) ->
          "%d..%d at %d ms".formatted(query.from(), query.end(bounds.last()), nowMillis)
              + (HASH.equals(hashBefore) ? ", after its hash" : "")
              + (showsMessages && query.maxWait().isPositive()
                  ? ", may wait " + query.maxWait() + " for a message"
                  : "");
      case ReadStep.SendTail(var query) -> "tail from " + query.from();
    };
  }

  private static ReadQuery near(ReadQuery query, long sequence) {
    return query.at(Math.max(1, sequence), query.maxWait());
  }

  private Bounds await(ReadQuery query) {
    long deadline = nowMillis + query.maxWait().toMillis();
    while (nowMillis < deadline
        && !isStopping
        && !query.hasRequestedEntry(timestamps::getLast, () -> bounds(query.concern()).last())) {
      Map.Entry<Long, Runnable> event = events.headMap(deadline, true).pollFirstEntry();
      if (event == null) {
        nowMillis = deadline;
      } else {
        nowMillis = event.getKey();
        event.getValue().run();
      }
    }
    return bounds(query.concern());
  }

  private Bounds bounds(ReadConcern shown) {
    return Bounds.of(shown, 0, List.of(), new Watermarks(timestamps.size(), committed));
  }
}
