package io.replog.sim.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Cursor;
import io.replog.core.Entry;
import io.replog.core.stream.StreamOutcome;
import io.replog.history.EntryReader;
import io.replog.history.LastMessages;
import io.replog.history.LogTruncatedException;
import io.replog.history.MessageHistory;
import io.replog.history.Result;
import io.replog.node.api.MasterApi;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.streams.StreamWrite;
import io.replog.storage.kept.KeptFileException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Readers of only the messages, which follow their cursors while a cluster compacts its log. */
@Tag("slow")
class MessageReadersTest {
  private static final int READ_BYTES = 300;

  private final Scenario run = new Scenario(2, 2);
  private final List<String> sent = new ArrayList<>();

  /** A {@link MessageFollower} that begins with no message, as {@code last=0} does. */
  private static final class Client {
    private final List<String> read = new ArrayList<>();
    private final MessageFollower follower;

    Client(SimNode node) {
      follower = new MessageFollower(node.committed() + 1);
      readPage(node, 1);
    }

    void readPage(SimNode node, int limit) {
      List<Entry> page = follower.readPage(node, node.node().wholeLog(), limit);
      assertThat(page).as("the page at %d on %s", follower.next(), node.id()).isNotNull();
      page.forEach(entry -> read.add(entry.message()));
    }
  }

  @BeforeEach
  void start() {
    run.cluster().masters().forEach(node -> node.setCompacts(true));
    run.start();
  }

  @Test
  void everyClientGetsEachMessageOnceAcrossCompactionAndTakeovers() throws IOException {
    List<Client> clients = new ArrayList<>();
    List<Integer> missed = new ArrayList<>();
    for (int round = 0; round < 8; round++) {
      churn();
      clients.add(new Client(run.active()));
      missed.add(sent.size());
      compact();
      for (int i = 0; i < round % 3 * 2; i++) {
        sent.add("\u001estream delete " + sent.size());
        run.commit(run.active(), sent.getLast());
        churn();
      }
      if (round % 3 == 2) {
        SimNode lost = run.active();
        lost.kill();
        run.pass(Duration.ofSeconds(5));
        lost.start();
      }
      run.converge();
      for (int i = 0; i < clients.size(); i++) {
        readWhenAvailable(clients.get(i), run.cluster().nodes().get((round + i) % 4), 1 + i % 3);
      }
    }
    compact();
    for (int i = 0; i < clients.size(); i++) {
      clients.get(i).readPage(run.active(), Integer.MAX_VALUE);
      assertThat(clients.get(i).read).isEqualTo(sent.subList(missed.get(i), sent.size()));
    }
    for (int count = 0; count <= sent.size() + 1; count++) {
      var search =
          new LastMessages(run.active().node().wholeLog(), count, run.active().committed());
      MessageFollower.finish(search);
      assertThat(take(reader(search.start()), run.active().committed(), Integer.MAX_VALUE))
          .isEqualTo(sent.subList(Math.max(0, sent.size() - count), sent.size()));
    }
  }

  @Test
  void aReaderThatAStepOvertakesAmongSkippedEntriesGoesOn() throws IOException {
    run.commit(run.active(), "first");
    churn();
    EntryReader reader = reader(1);
    assertThat(take(reader, run.active().committed(), 2)).containsExactly("first");

    churn();
    run.commit(run.active(), "second");
    compact();
    assertThat(take(reader, run.active().committed(), 2)).containsExactly("second");
  }

  @Test
  void aTrimmedMessageIsAnError() throws IOException {
    run.commit(run.active(), "first");
    EntryReader reader = reader(1);
    assertThat(take(reader, run.active().committed(), 2)).containsExactly("first");

    run.commit(run.active(), "second");
    compact();
    SimNode master = run.active();
    MasterApi.TrimResult trim = run.answer(then -> master.node().trim(master.committed(), then));
    assertThat(trim).isInstanceOf(MasterApi.TrimResult.Done.class);
    assertThatThrownBy(() -> take(reader, master.committed(), 1))
        .isInstanceOfSatisfying(
            LogTruncatedException.class,
            stop -> assertThat(stop.result()).isInstanceOf(Result.GivenUp.class));
  }

  @Test
  void aFollowerOutlastsTheTrimOfItsLastMessageAndRestartsAfterwards() throws IOException {
    Client client = new Client(run.active());
    run.commit(run.active(), "first");
    client.readPage(run.active(), 9);
    EntryReader open = reader(1);
    assertThat(take(open, run.active().committed(), 2)).containsExactly("first");

    compact();
    trim();
    assertThat(take(open, run.active().committed(), 1)).isEmpty();
    client.readPage(run.active(), 9);
    for (SimNode node : run.cluster().nodes()) {
      node.kill();
      node.start();
      run.converge();
    }
    compact();
    run.commit(run.active(), "second");
    compact();
    readWhenAvailable(client, run.active(), 9);
    assertThat(client.read).containsExactly("first", "second");
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void nodesThatStartAfterTrimsKnowThatAFollowerHasMissedNothing(
      boolean isInKeptFile, boolean hasEmptyMaster) throws IOException {
    Client behind = new Client(run.active());
    run.commit(run.active(), "first");
    behind.readPage(run.active(), 9);
    List<Client> clients =
        run.cluster().nodes().stream().map(_ -> new Client(run.active())).toList();
    run.commit(run.active(), "second");
    clients.forEach(client -> client.readPage(run.active(), 9));
    long second = clients.getFirst().follower.next() - 1;
    if (isInKeptFile) {
      compact();
    }
    for (int i = 0; i < 2; i++) {
      for (int j = 0; j < 10; j++) {
        churn();
      }
      trim();
    }
    run.commit(run.active(), "third");
    run.converge();
    for (SimNode node : run.cluster().nodes()) {
      node.kill();
      if (hasEmptyMaster && node == run.cluster().masters().getLast()) {
        node.loseDisk();
      }
      node.start();
      run.converge();
    }

    for (int i = 0; i < clients.size(); i++) {
      SimNode node = run.cluster().nodes().get(i);
      readWhenAvailable(clients.get(i), node, 9);
      assertThat(clients.get(i).read).containsExactly("second", "third");
      MessageHistory history = node.node().wholeLog().messages();
      assertThat(history.start().sequence()).isGreaterThan(second + 1);
      assertThat(history.missesNoMessageAfter(new Cursor(second, 0))).as("rolled back").isFalse();
      assertThat(behind.follower.readPage(node, node.node().wholeLog(), 9)).isNull();
    }
  }

  @Test
  void aCursorInAHoleIsRefusedIfItCouldSkipAMessage() {
    run.commit(run.active(), "first");
    churn();
    long raw = run.active().committed();
    Cursor ofOtherLog = new Cursor(raw, 0);
    compact();
    assertThat(run.active().node().wholeLog().messages().missesNoMessageAfter(ofOtherLog))
        .isFalse();
  }

  private void trim() {
    SimNode master = run.active();
    long before = master.node().log().firstSequence();
    MasterApi.TrimResult trim = run.answer(then -> master.node().trim(master.committed(), then));
    assertThat(trim).isInstanceOf(MasterApi.TrimResult.Done.class);
    assertThat(master.node().wholeLog().messages().start().sequence())
        .isGreaterThanOrEqualTo(before);
  }

  /** A node that still fetches a file of compaction answers 503, and the client tries again. */
  private void readWhenAvailable(Client client, SimNode node, int limit) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        client.readPage(node, limit);
        return;
      } catch (KeptFileException unavailable) {
        if (attempt == 10) {
          throw unavailable;
        }
        run.pass(Duration.ofSeconds(1));
      }
    }
  }

  /** Writes dead data until compaction has passed all earlier entries on every node. */
  private void compact() {
    long last = run.active().committed();
    for (int i = 0;
        run.cluster().nodes().stream()
            .anyMatch(node -> node.node().log().firstSequence() <= last + 1);
        i++) {
      assertThat(i).as("rounds until compaction passes %d", last).isLessThan(100);
      churn();
      run.pass(Duration.ofSeconds(1));
    }
  }

  private void churn() {
    for (int i = 0; i < 3; i++) {
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
  }

  private void write(StreamWrite write) {
    StreamOutcome outcome =
        run.answer(
            then ->
                run.active()
                    .node()
                    .streams()
                    .write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
    assertThat(outcome).isNotInstanceOf(StreamOutcome.Failed.class);
  }

  private EntryReader reader(long from) {
    var node = run.active().node();
    return new EntryReader(node.log(), from, READ_BYTES).through(node.wholeLog()).onlyMessages();
  }

  private static List<String> take(EntryReader reader, long upTo, int limit) throws IOException {
    return MessageFollower.take(reader, upTo, limit).stream().map(Entry::message).toList();
  }
}
