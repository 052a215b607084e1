package io.replog.core.stream;

import static io.replog.core.stream.StreamRequests.CLOSE;
import static io.replog.core.stream.StreamRequests.DELETE;
import static io.replog.core.stream.StreamRequests.KEEP;
import static io.replog.core.stream.StreamRequests.TEXT;
import static io.replog.core.stream.StreamRequests.append;
import static io.replog.core.stream.StreamRequests.body;
import static io.replog.core.stream.StreamRequests.expiring;
import static io.replog.core.stream.StreamRequests.fork;
import static io.replog.core.stream.StreamRequests.lifetime;
import static io.replog.core.stream.StreamRequests.produce;
import static io.replog.core.stream.StreamRequests.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.Conflict;
import io.replog.core.stream.StreamOutcome.Created;
import io.replog.core.stream.StreamOutcome.Invalid;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.ForkOf;
import io.replog.core.stream.StreamRequest.StoreReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamRulesTest {
  private static final String JSON = "application/json";

  private final Map<String, StreamRow> rows = new HashMap<>();
  private final List<byte[]> log = new ArrayList<>();
  private long clockMillis = 1000;
  private int nextId = 1;

  @Test
  void aRepeatedCreationSucceedsOnlyWithTheSameSettings() {
    send("s", put("a"));

    assertThat(send("s", new Create("Text/Plain; charset=x", body("b"), false, null, null, null)))
        .isEqualTo(new Created(false, TEXT, end("s"), false, Caps.NONE));
    assertThat(
            List.of(
                new Create(JSON, StreamBody.EMPTY, false, null, null, null),
                new Create(TEXT, StreamBody.EMPTY, true, null, null, null),
                expiring(5L, null),
                expiring(null, 5L),
                fork("other", null, 0)))
        .allSatisfy(other -> assertThat(send("s", other)).isInstanceOf(Conflict.class));
    assertThat(read("s")).isEqualTo("a");
  }

  @Test
  void aNewLifetimeCountsFromItsChangeAndLeavesTheRestOfTheRow() {
    send("s", expiring(10L, null));
    send("s", produce("p", 0, 0, "a"));
    StreamRow before = rows.get("s");

    clockMillis += 5000;
    assertThat(send("s", lifetime(2L, null)))
        .isEqualTo(new StreamOutcome.LifetimeSet(before.end(), false));
    assertThat(rules().millisUntilExpiry(rows.get("s"), 0)).isEqualTo(2200);
    send("s", lifetime(null, 700L));
    assertThat(rules().millisUntilExpiry(rows.get("s"), 100)).isEqualTo(600);
    send("s", KEEP);
    assertThat(rules().millisUntilExpiry(rows.get("s"), 100)).isEqualTo(Long.MAX_VALUE);
    assertThat(rows.get("s").usedMillis()).as("the next master's clock").isEqualTo(clockMillis);
    assertThat(rows.get("s"))
        .usingRecursiveComparison()
        .ignoringFields("settings.ttlSeconds", "usedMillis", "anchor", "producers")
        .isEqualTo(before);
    assertThat(rows.get("s").producers()).containsExactly(new Producer("p", 0, 0));
    assertThat(read("s")).isEqualTo("a");
  }

  @Test
  void aRepeatedLifetimeWritesOnlyTheUseOfATtl() {
    send("kept", put("a"));
    send("s", expiring(10L, null));
    long anchor = rows.get("s").anchor();
    int entries = log.size();
    clockMillis += 5000;

    assertThat(send("kept", KEEP)).isInstanceOf(StreamOutcome.LifetimeSet.class);
    assertThat(log).hasSize(entries);
    send("s", lifetime(10L, null));
    assertThat(rules().millisUntilExpiry(rows.get("s"), 0)).isEqualTo(11_000);
    assertThat(rows.get("s").anchor()).isEqualTo(anchor);
  }

  @Test
  void aLifetimeNeedsALiveStreamAtTheExpectedOffset() {
    assertThat(send("s", KEEP)).isEqualTo(new StreamOutcome.NotFound());
    send("s", put("a"));
    Offset first = end("s");
    send("s", append("b"));
    send("s", StreamRequests.CLOSE);

    assertThat(send("s", new StreamRequest.SetLifetime(5L, null, first)))
        .isEqualTo(new StreamOutcome.WrongOffset(end("s")));
    assertThat(rows.get("s").settings().ttlSeconds()).isNull();
    assertThat(send("s", new StreamRequest.SetLifetime(5L, null, end("s"))))
        .isEqualTo(new StreamOutcome.LifetimeSet(end("s"), true));
    send("fork", fork("s", null, 0));
    send("s", StreamRequests.DELETE);
    assertThat(send("s", KEEP)).isEqualTo(new StreamOutcome.Gone());
  }

  @Test
  void aRepeatedCreationMustNameTheNewLifetimeUnlessAForkHasInheritedIt() {
    send("s", expiring(10L, null));
    send("fork", fork("s", null, 0));
    send("s", KEEP);

    assertThat(rows.get("fork").settings().ttlSeconds()).isEqualTo(10);
    assertThat(send("s", expiring(10L, null))).isInstanceOf(Conflict.class);
    assertThat(send("s", put(""))).isInstanceOf(Created.class);
    assertThat(send("fork", fork("s", null, 0))).isInstanceOf(Created.class);
    send("fork", lifetime(20L, null));
    assertThat(send("fork", fork("s", null, 0))).isInstanceOf(Created.class);
    var withOldTtl = new Create(null, StreamBody.EMPTY, false, 10L, null, new ForkOf("s", null, 0));
    assertThat(send("fork", withOldTtl)).isInstanceOf(Conflict.class);
  }

  @Test
  void anAppendMayOnlyStateTheSettingsThatItsStreamHas() {
    var caps = new Caps(5, 0, 0);
    send(
        "s",
        new Create(StreamRequests.TEXT, StreamBody.EMPTY, false, 60L, null, null, false, caps));
    int entries = log.size();

    for (StatedSettings other :
        List.of(
            new StatedSettings(61L, null, false, Caps.NONE),
            new StatedSettings(null, 60_000L, false, Caps.NONE),
            new StatedSettings(null, null, true, Caps.NONE),
            new StatedSettings(null, null, false, new Caps(6, 0, 0)),
            new StatedSettings(null, null, false, new Caps(5, 1, 0)))) {
      assertThat(send("s", stating(other))).isInstanceOf(StreamOutcome.Invalid.class);
    }
    assertThat(log).hasSize(entries);

    var same = stating(new StatedSettings(60L, null, false, caps));
    assertThat(send("s", same).toString()).contains("isDuplicate=false");
    send("s", KEEP);
    assertThat(send("s", same).toString()).contains("isDuplicate=true");

    send("s", closing(StatedSettings.NONE));
    assertThat(send("s", closing(new StatedSettings(60L, null, false, Caps.NONE))))
        .isInstanceOf(StreamOutcome.Invalid.class);
  }

  private static StreamRequest.Append closing(StatedSettings stated) {
    return new StreamRequest.Append(
        null, StreamBody.EMPTY, true, null, null, null, null, stated, null, null);
  }

  private static StreamRequest.Append stating(StatedSettings stated) {
    var producer = new Producer("p", 0, 0);
    return new StreamRequest.Append(
        StreamRequests.TEXT,
        StreamRequests.body("a"),
        false,
        producer,
        null,
        null,
        null,
        stated,
        null,
        null);
  }

  @Test
  void aProducerWritesEachNumberOnceAndIsFencedByItsNextEpoch() {
    send("s", put(""));

    assertThat(send("s", produce("p", 0, 1, "x"))).isEqualTo(new StreamOutcome.ProducerGap(0, 1));
    send("s", produce("p", 0, 0, "a"));
    send("s", produce("p", 0, 1, "b"));
    assertThat(send("s", produce("p", 0, 0, "x")))
        .isEqualTo(
            new Appended(true, end("s"), false, new Producer("p", 0, 1), rows.get("s").id()));
    assertThat(send("s", produce("p", 0, 3, "x"))).isEqualTo(new StreamOutcome.ProducerGap(2, 3));
    assertThat(send("s", produce("p", 1, 1, "x"))).isInstanceOf(Invalid.class);
    send("s", produce("p", 1, 0, "c"));
    assertThat(send("s", produce("p", 0, 2, "x"))).isEqualTo(new StreamOutcome.StaleEpoch(1));
    assertThat(read("s")).isEqualTo("abc");
  }

  @Test
  void aRetryIsADuplicateBeforeItsSeqIsStale() {
    send("s", put(""));
    Append first = new Append(TEXT, body("a"), false, new Producer("p", 0, 0), "2");
    send("s", first);

    assertThat(((Appended) send("s", first)).isDuplicate()).isTrue();
    assertThat(send("s", new Append(TEXT, body("x"), false, null, "10")))
        .isEqualTo(new StreamOutcome.StaleSeq("2"));
    assertThat(send("s", new Append(JSON, body("1"), false, null, "1")))
        .isEqualTo(new StreamOutcome.WrongContentType(TEXT));
  }

  @Test
  void aClosedStreamAcceptsOnlyTheRepetitionOfItsClosure() {
    send("s", put(""));
    send("s", produce("p", 0, 0, "a"));
    Producer closer = new Producer("p", 0, 1);
    Append last = new Append(TEXT, body("b"), true, closer, null);
    send("s", last);

    assertThat(send("s", last))
        .isEqualTo(new Appended(true, end("s"), true, closer, rows.get("s").id()));
    assertThat(send("s", CLOSE))
        .isEqualTo(new Appended(true, end("s"), true, null, rows.get("s").id()));
    assertThat(
            List.of(
                append("x"),
                produce("p", 0, 2, "x"),
                new Append(JSON, body("1"), true, null, null)))
        .allSatisfy(
            late -> assertThat(send("s", late)).isEqualTo(new StreamOutcome.Closed(end("s"))));
    assertThat(read("s")).isEqualTo("ab");
  }

  @Test
  void aForkHasItsSourcesDataUpToItsPositionAndNoneOfItsWriters() {
    send("s", put("ab"));
    Offset middle = end("s");
    send("s", produce("p", 3, 0, "cde"));
    send("s", CLOSE);

    send("f", fork("s", middle, 2));
    send("f", produce("p", 0, 0, "X"));

    assertThat(read("f")).isEqualTo("abcdX");
    assertThat(((Created) send("f", fork("s", middle, 2))).isNew()).isFalse();
    assertThat(send("f", fork("s", middle, 1))).isInstanceOf(Conflict.class);
    assertThat(send("g", fork("s", middle, 4))).isInstanceOf(Invalid.class);
    assertThat(send("g", fork("s", new Offset(9, 0), 0))).isInstanceOf(Invalid.class);
    assertThat(send("g", fork("t", null, 0))).isEqualTo(new StreamOutcome.SourceNotFound("t"));
  }

  @Test
  void aForkWithoutAContentTypeParsesItsBodyLikeItsSource() {
    send("s", new Create(JSON, body("1"), false, 60L, null, null));
    ForkOf of = new ForkOf("s", null, 0);

    assertThat(send("f", new Create(null, body("[2,"), false, null, null, of)))
        .isInstanceOf(Invalid.class);
    send("f", new Create(null, body("[2,3]"), false, null, null, of));

    assertThat(read("f")).isEqualTo("[1,2,3]");
    assertThat(rows.get("f").settings().ttlSeconds()).isEqualTo(60);
  }

  @Test
  void aForkMayHaveALongSubOffsetAndALongBody() {
    String zeros = "\0".repeat(8 << 20);
    send("s", put(zeros));
    ForkOf of = new ForkOf("s", Offset.BEGINNING, 4_000_000);

    assertThat(send("f", new Create(null, body(zeros), false, null, null, of)))
        .isInstanceOf(Created.class);
  }

  @Test
  void aForkReadsAgainIfItsSourceWasRecreatedMeanwhile() {
    send("s", put("old"));
    Create fork = fork("s", null, 0);
    OffsetCheck start = OffsetCheck.read(rows.get("s"), fork, this::payloadAt);
    send("s", DELETE);
    send("s", put("new"));

    assertThat(rules().decide(new StreamRequest("f", fork, null, null), start))
        .isEqualTo(new StreamRules.ReadSource(rows.get("s")));
  }

  @Test
  void aDeletedSourceStaysUntilItsLastForkIsDeleted() {
    send("a", put("1"));
    send("b", fork("a", null, 0));
    send("c", fork("b", null, 0));
    send("a", DELETE);
    send("b", DELETE);

    assertThat(send("a", append("x"))).isEqualTo(new StreamOutcome.Gone());
    assertThat(send("a", DELETE)).isEqualTo(new StreamOutcome.Gone());
    assertThat(send("a", put(""))).isInstanceOf(Conflict.class);
    assertThat(send("d", fork("a", null, 0))).isInstanceOf(Conflict.class);
    assertThat(read("c")).isEqualTo("1");

    send("c", DELETE);
    assertThat(rows).isEmpty();
    assertThat(send("a", DELETE)).isEqualTo(new StreamOutcome.NotFound());
  }

  @Test
  void aTtlCountsFromTheLastRecordedUse() {
    send("s", expiring(10L, null));
    clockMillis += 500;
    assertThat(rules().renew(rows.get("s"))).isNull();
    assertThat(rules().millisUntilExpiry(rows.get("s"), Long.MAX_VALUE)).isEqualTo(10_500);

    clockMillis += 1;
    store(rules().renew(rows.get("s")));
    assertThat(rules().millisUntilExpiry(rows.get("s"), 0)).isEqualTo(11_000);

    clockMillis += 7;
    send("s", append("a"));
    assertThat(rules().millisUntilExpiry(rows.get("s"), 0)).isEqualTo(11_000);
  }

  @Test
  void onlyANewProducerOrALongerSeqCountsTowardTheMemoryLimit() {
    send("s", put(""));
    send("s", produce("known", 0, 0, "a"));

    assertThat(addedBytes(append("a"))).isZero();
    assertThat(addedBytes(produce("known", 0, 1, "a"))).isZero();
    assertThat(addedBytes(produce("n".repeat(100), 0, 0, "a"))).isGreaterThan(90);
    assertThat(addedBytes(new Append(TEXT, body("a"), false, null, "9".repeat(500))))
        .isGreaterThan(490);
  }

  @Test
  void ifMatchLetsOneAppendWinAndLeavesItsRetryADuplicate() {
    send("s", put(""));
    Append winner =
        new Append(TEXT, body("a"), false, new Producer("p", 0, 0), null, Offset.BEGINNING);
    send("s", winner);

    assertThat(send("s", new Append(TEXT, body("x"), false, null, null, Offset.BEGINNING)))
        .isEqualTo(new StreamOutcome.WrongOffset(end("s")));
    assertThat(((Appended) send("s", winner)).isDuplicate()).isTrue();
    send("s", new Append(TEXT, body("b"), false, null, null, end("s")));
    assertThat(read("s")).isEqualTo("ab");
  }

  @Test
  void aReaderStoresOnlyOffsetsOfItsStream() {
    send("s", put("a"));
    Offset middle = end("s");
    send("s", append("b"));
    send("s", CLOSE);
    StreamOutcome stored = new StreamOutcome.ReaderStored();

    assertThat(List.of(new Offset(1, middle.sum() + 1), new Offset(3, 0)))
        .allSatisfy(
            bad ->
                assertThat(send("s", new StoreReader("r", bad, null))).isInstanceOf(Invalid.class));
    assertThat(send("s", new StoreReader("r", middle, Offset.BEGINNING))).isEqualTo(stored);
    assertThat(send("s", new StoreReader("r", end("s"), Offset.BEGINNING)))
        .isEqualTo(new StreamOutcome.WrongOffset(middle));
    assertThat(rows.get("s").readers()).containsExactly(new StreamRow.Reader("r", middle));
    assertThat(send("s", new StoreReader("r", null, middle))).isEqualTo(stored);
    assertThat(rows.get("s").readers()).isEmpty();
  }

  @Test
  void aStreamHasAtMostAHundredReaders() {
    send("s", put("a"));
    for (int i = 0; i < 100; i++) {
      send("s", new StoreReader("r" + i, Offset.BEGINNING, null));
    }

    assertThat(send("s", new StoreReader("new", end("s"), null))).isInstanceOf(Conflict.class);
    assertThat(send("s", new StoreReader("r7", end("s"), null)))
        .isEqualTo(new StreamOutcome.ReaderStored());
  }

  @Test
  void aCommitJudgesConditionsAndPositionsByTheStreamsBeforeIt() {
    send("s", put("a"));
    Offset first = end("s");
    send("s", append("b"));
    Offset second = end("s");
    int entries = log.size();

    StreamOutcome outcome =
        commit(
            to("s", append("c")),
            to("new", append("x").creating(put(""))),
            to("s", new StoreReader("one", first, Offset.BEGINNING)),
            to("s", new StoreReader("two", second, null)),
            to("s", new StreamRequest.Expect(second)));

    assertThat(((StreamOutcome.Committed) outcome).results()).hasSize(5);
    assertThat(StreamEntry.frameLength(log.get(entries))).isEqualTo(log.size() - entries);
    assertThat(List.of(read("s"), read("new"))).containsExactly("abc", "x");
    assertThat(rows.get("s").readers())
        .containsExactly(new StreamRow.Reader("one", first), new StreamRow.Reader("two", second));
  }

  @Test
  void aRefusedCommitWritesNothingAndNamesEachFailure() {
    send("s", put("a"));
    int entries = log.size();

    StreamOutcome outcome =
        commit(
            to("new", append("x").creating(put(""))),
            to("absent", append("x")),
            to("s", new StreamRequest.Expect(Offset.BEGINNING)));

    assertThat(((StreamOutcome.CommitRefused) outcome).failures())
        .isEqualTo(
            Map.of(1, new StreamOutcome.NotFound(), 2, new StreamOutcome.WrongOffset(end("s"))));
    assertThat(log).hasSize(entries);
  }

  @Test
  void aRepeatedCommitBringsNoDeletedStreamBack() {
    send("stock", put(""));
    StreamRequest[] writes = {
      to("order", append("x").creating(put(""))), to("stock", produce("key", 0, 0, "a"))
    };
    commit(writes);
    send("order", new StreamRequest.Delete());

    assertThat(((StreamOutcome.Committed) commit(writes)).isRepeated()).isTrue();
    assertThat(rows).containsOnlyKeys("stock");
    assertThat(read("stock")).isEqualTo("a");
  }

  @Test
  void aRepeatedCommitReturnsEachWritesConditionAndElseItsStreamsEnd() {
    List.of("stock", "audit", "gone").forEach(name -> send(name, put("a")));
    Offset at = end("stock");
    var sale =
        new StreamRequest.Append(
            StreamRequests.TEXT,
            StreamRequests.body("b"),
            false,
            new Producer("p", 0, 0),
            null,
            at);
    StreamRequest[] writes = {to("stock", sale), to("audit", append("b")), to("gone", append("b"))};
    commit(writes);
    send("stock", append("of a rival"));
    send("gone", new StreamRequest.Delete());

    List<StreamOutcome> results = ((StreamOutcome.Committed) commit(writes)).results();

    assertThat(((StreamOutcome.Appended) results.getFirst()).next()).isEqualTo(at);
    assertThat(results)
        .endsWith(
            new StreamOutcome.Repeated(end("audit")), new StreamOutcome.Repeated(Offset.BEGINNING));
  }

  @Test
  void aJobsStateOutlastsAStateEntryAndEndsWithAnyPosition() {
    send("s", put("a"));
    JobState job = JobState.NONE.byLease(3, 4).deferred(5000, 1).expired(1, true).paused(9000);
    send("s", new StreamRequest.StoreJob("r, ü", rows.get("s").id(), 0, _ -> job));
    send("s", new StreamRequest.SetLifetime(60L, null, null)); // writes the whole row
    assertThat(rows.get("s").job("r, ü")).isEqualTo(job);

    send("s", new StoreReader("r, ü", Offset.BEGINNING, null));
    assertThat(rows.get("s").job("r, ü")).isEqualTo(JobState.NONE);
  }

  private StreamOutcome commit(StreamRequest... writes) {
    return decide(Commit.of(List.of(writes)), null);
  }

  private static StreamRequest to(String name, Action action) {
    return new StreamRequest(name, action, null, null);
  }

  private long addedBytes(Action action) {
    var decision = rules().decide(new StreamRequest("s", action, null, null), null);
    return ((StreamRules.Write) decision).addedBytes();
  }

  private StreamRules rules() {
    return new StreamRules(
        rows::get, log.size() + 1L, clockMillis, () -> nextId++, false, new NoRepetitions());
  }

  private StreamOutcome send(String name, Action action) {
    return decide(new StreamRequest(name, action, null, null), null);
  }

  private StreamOutcome decide(StreamRequest request, OffsetCheck start) {
    return switch (rules().decide(request, start)) {
      case StreamRules.Answer answer -> answer.outcome();
      case StreamRules.ReadSource(StreamRow source, int part) -> {
        OffsetCheck check =
            OffsetCheck.read(source, request.parts().get(part).action(), this::payloadAt);
        yield decide(request.withCheck(part, check), check);
      }
      case StreamRules.Write write -> {
        store(write.frame());
        yield write.outcome();
      }
    };
  }

  /** Applies the encoded entries, as another node would. */
  private void store(StreamFrame frame) {
    for (byte[] payload : frame.payloads()) {
      log.add(payload);
      StreamEntry entry = StreamEntry.decode(log.size(), payload);
      rows.compute(entry.name(), (_, before) -> entry.applyTo(before, log.size()));
    }
  }

  private byte[] payloadAt(long sequence) {
    return log.get((int) sequence - 1);
  }

  private Offset end(String name) {
    return rows.get(name).end();
  }

  private String read(String name) {
    StreamRow row = rows.get(name);
    try {
      Links.Page page = Links.page(row, Offset.BEGINNING, 100, 1000, this::payloadAt);
      return new String(StreamBody.join(page.appends(), row.isJson()), UTF_8);
    } catch (UnreadableStreamException e) {
      throw new AssertionError(e);
    }
  }
}
