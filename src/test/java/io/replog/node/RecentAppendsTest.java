package io.replog.node;

import static io.replog.core.stream.StreamRequests.CLOSE;
import static io.replog.core.stream.StreamRequests.DELETE;
import static io.replog.core.stream.StreamRequests.TEXT;
import static io.replog.core.stream.StreamRequests.append;
import static io.replog.core.stream.StreamRequests.body;
import static io.replog.core.stream.StreamRequests.fork;
import static io.replog.core.stream.StreamRequests.produce;
import static io.replog.core.stream.StreamRequests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.Faults;
import io.replog.node.api.KeyMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What one master does with a repetition whose producer the stream has forgotten. */
class RecentAppendsTest {
  private static final Append FIRST = produce("p", 7, 0, "first");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final LoneMaster master = new LoneMaster();
  private int keys;

  @BeforeEach
  void start() {
    master.segmentBytes = 1 << 24;
    master.start(true, null);
    write("s", put(""));
  }

  @Test
  void aRepetitionIsStoredOnceAndItsProducerGoesOn() {
    write("s", FIRST);
    forgetProducers();
    master.pass(Duration.ofMinutes(3));

    assertThat(write("s", FIRST))
        .isEqualTo(new Appended(true, row().end(), false, FIRST.producer(), row().id()));
    assertThat(row().end().n()).isEqualTo(1 + StreamRow.MAX_PRODUCERS);
    assertThat(row().producers()).hasSize(StreamRow.MAX_PRODUCERS).endsWith(FIRST.producer());
    assertThat(isStored("s", produce("p", 7, 1, "second"))).isTrue();
  }

  @Test
  void anythingElseUnderAForgottenIdIsStored() {
    List<Append> others =
        List.of(
            produce("p", 7, 0, "other"),
            produce("p", 8, 0, "first"),
            produce("q", 7, 0, "first"),
            new Append(TEXT, body("first"), true, FIRST.producer(), null));
    write("s", FIRST);
    for (Append other : others) {
      forgetProducers();
      assertThat(isStored("s", other)).as("%s", other).isTrue();
    }
  }

  @Test
  void aProducerThatHasGoneOnIsNotRewound() {
    Append second = produce("p", 7, 1, "second");
    write("s", FIRST);
    write("s", second);
    forgetProducers();

    assertThat(isStored("s", FIRST)).isFalse();
    assertThat(write("s", second)).isEqualTo(new StreamOutcome.ProducerGap(0, 1));
  }

  @Test
  void anUncommittedAppendIsRecentAndItsRepetitionWaitsForIt() {
    master.holdSyncs(true);
    send("s", FIRST);
    forgetProducers();
    var repetition = send("s", FIRST);
    master.settle();
    assertThat(repetition.get()).isNull();

    master.holdSyncs(false);
    master.settle();
    assertThat(((Appended) repetition.get()).isDuplicate()).isTrue();
    assertThat(row().end().n()).isEqualTo(1 + StreamRow.MAX_PRODUCERS);
  }

  @Test
  void anAppendThatTheDiskRefusesIsNotRecent() {
    var refused = send("s", FIRST);
    master.node.setFaults(Records.with(Faults.NONE, "diskFull", true));
    master.settle();
    assertThat(refused.get()).isInstanceOf(StreamOutcome.Failed.class);

    master.node.setFaults(Faults.NONE);
    assertThat(isStored("s", FIRST)).isTrue();
  }

  @Test
  void aForkAndAStreamThatWasCreatedAgainAreOtherStreams() {
    write("s", FIRST);
    write("fork", fork("s", null, 0));
    assertThat(isStored("fork", FIRST)).isTrue();

    write("fork", DELETE);
    write("s", DELETE);
    write("s", put(""));
    assertThat(isStored("s", FIRST)).isTrue();
  }

  @Test
  void aClosedStreamRefusesTheRepetition() {
    write("s", FIRST);
    write("s", CLOSE);

    assertThat(write("s", FIRST)).isEqualTo(new StreamOutcome.Closed(row().end()));
  }

  @Test
  void anIdleMasterForgetsAnOldAppendAndFreesItsMemory() {
    memory().limitTo(() -> 1 << 20);
    write("s", FIRST);
    forgetProducers();
    master.pass(SECOND);
    assertThat(memory().usedRatio()).isGreaterThan(0.02);
    master.pass(Duration.ofMinutes(4));

    assertThat(memory().usedRatio()).isLessThan(0.001);
    assertThat(memory().evictedKeys()).isZero();
    assertThat(isStored("s", FIRST)).isTrue();
  }

  @Test
  void aReplayTakesTheAgeOfAnAppendFromItsTimestamp() {
    Append young = produce("young", 0, 0, "x");
    write("s", FIRST);
    master.pass(Duration.ofMinutes(3));
    write("s", young);
    forgetProducers();
    master.pass(Duration.ofMinutes(1));
    write("s", append("last"));
    master.start(true, null);

    assertThat(isStored("s", young)).isFalse();
    assertThat(isStored("s", FIRST)).isTrue();
  }

  @Test
  void anIdThatTheSweepForgetsIsNew() {
    master.producerAge = SECOND;
    master.start(true, 8L << 10);
    write("s", FIRST);
    while (!(write("s", nextKey()) instanceof StreamOutcome.TableFull)) {
      assertThat(row().producer("p")).isNotNull();
    }
    master.pass(SECOND.multipliedBy(3));
    assertThat(row().producer("p")).isNull();

    assertThat(isStored("s", FIRST)).isTrue();
    assertThat(isStored("s", FIRST)).isFalse();
  }

  @Test
  void theOldestAppendsLeaveAFullMemoryBeforeTheKeyOfAnyMessage() {
    int limit = 128 << 10;
    Append young = produce("young", 0, 0, "x");
    memory().limitTo(() -> limit);
    appendMessage("key");
    appendMessage("another key, which fills the window");
    write("s", FIRST);
    for (int i = 0; i < 8; i++) {
      forgetProducers();
      assertThat(master.node.localLog.streams().recent().bytes()).isLessThan(limit);
    }
    write("s", young);
    forgetProducers();
    master.pass(SECOND);

    assertThat(memory().evictedKeys()).isPositive();
    assertThat(memory().usedRatio()).isGreaterThan(0.9);
    long last = master.node.localLog.lastSequence();
    appendMessage("key");
    assertThat(master.node.localLog.lastSequence()).isEqualTo(last);
    assertThat(isStored("s", young)).isFalse();
    assertThat(isStored("s", FIRST)).isTrue();
  }

  @Test
  void plainAppendsAndLaterNumbersTakeNoMemory() {
    write("s", produce("p", 0, 0, "x"));
    write("s", produce("p", 0, 1, "x"));
    master.pass(Duration.ofMinutes(4));
    write("s", produce("p", 0, 2, "x"));
    write("s", append("x"));

    assertThat(row().producers()).containsExactly(new Producer("p", 0, 2));
    assertThat(master.node.localLog.streams().recent().bytes()).isZero();
  }

  private void forgetProducers() {
    for (int i = 0; i < StreamRow.MAX_PRODUCERS; i++) {
      send("s", nextKey());
    }
    master.settle();
  }

  private Append nextKey() {
    return produce("key-" + keys++, 0, 0, "x");
  }

  private void appendMessage(String key) {
    var request =
        new AppendRequest(
            List.of(new byte[] {'m'}), new WriteConcern.Majority(), true, null, null, key, null);
    var _ = master.node.append(request, _ -> {});
    master.settle();
  }

  private boolean isStored(String name, Append append) {
    return !((Appended) write(name, append)).isDuplicate();
  }

  private StreamOutcome write(String name, Action action) {
    var outcome = send(name, action);
    master.settle();
    return outcome.get();
  }

  private AtomicReference<StreamOutcome> send(String name, Action action) {
    AtomicReference<StreamOutcome> outcome = new AtomicReference<>();
    StreamRequest request = new StreamRequest(name, action, null, null);
    var _ =
        master.node.streams().write(request, outcome::set, Runnable::run, () -> {}, Runnable::run);
    return outcome;
  }

  private StreamRow row() {
    return master.node.localLog.streams().row("s");
  }

  private KeyMemory memory() {
    return master.node.recentKeys();
  }
}
