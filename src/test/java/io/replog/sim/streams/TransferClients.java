package io.replog.sim.streams;

import static io.replog.sim.streams.TransferInvariants.ACCOUNTS;
import static io.replog.sim.streams.TransferInvariants.LEDGER;
import static io.replog.sim.streams.TransferInvariants.READER;

import io.replog.core.Entry;
import io.replog.core.stream.Commit;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamRow;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.seeds.Hazard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends commits: transfers between accounts, which it repeats, and the finishes of jobs with their
 * effects, which a frozen worker sends again. The {@link TransferInvariants} check them. It also
 * drives the {@link MailClients}.
 */
public final class TransferClients {
  private static final long MILLI = 1_000_000;
  private static final int ATTEMPTS = 3;

  private final SimClock clock;
  private final SimCluster cluster;
  private final List<Entry> committed;
  private final RandomGenerator random;
  private final Map<String, Long> counts;
  private final TransferInvariants invariants = new TransferInvariants();
  private final Map<SimNode, Long> checkedSequences = new HashMap<>();
  private final MailClients mails;
  private int transfers;
  private int checked;

  /**
   * @param counts gets how often the run has met each kind of event
   */
  public TransferClients(
      SimClock clock,
      SimCluster cluster,
      CommittedLog log,
      RandomGenerator random,
      Map<String, Long> counts) {
    this.clock = clock;
    this.cluster = cluster;
    this.committed = log.forgetting().committed;
    this.random = random;
    this.counts = counts;
    this.mails =
        new MailClients(
            random, () -> clock.nowNanos() / MILLI, this::send, this::later, this::count);
  }

  /** Plans the commits, spread over the given time. */
  public void start(Duration length) {
    for (long i = 2 * length.toSeconds(); i > 0; i--) {
      later(length.toMillis(), random.nextInt(3) == 0 ? this::finishJob : this::transfer);
    }
    for (long i = length.toSeconds() / 2; i > 0; i--) {
      later(length.toMillis(), mails::sendMail);
    }
  }

  /** Call when the committed log has all that the node has committed in this turn. */
  public void afterTurn(SimNode node) {
    readLog();
    if (node.up()) {
      Long applied = node.node().streams().appliedSequence();
      if (!applied.equals(checkedSequences.put(node, applied))) {
        invariants.checkTable(node.id(), applied, node.node().streams()::row);
      }
    }
  }

  private void readLog() {
    while (checked < committed.size()) {
      mails.onCommitted(committed.get(checked));
      invariants.onCommitted(committed.get(checked++));
    }
  }

  private void transfer() {
    String id = "transfer" + transfers++;
    List<String> accounts = new ArrayList<>(ACCOUNTS);
    Collections.shuffle(accounts, random);
    int amount = 1 + random.nextInt(100);
    List<StreamRequest> writes = new ArrayList<>();
    writes.add(entry(accounts.get(0), id + " " + -amount, new Producer(id, 0, 0)));
    writes.add(entry(accounts.get(1), id + " " + amount, null));
    if (random.nextInt(4) == 0) {
      String other = accounts.get(2);
      var condition = new StreamRequest.Expect(offset(other, recentEnd(other)));
      writes.add(new StreamRequest(other, condition, null, null));
    }
    Collections.shuffle(writes, random);
    attempt(id, Commit.of(writes), 1);
  }

  /** Repeats a transfer that is in doubt, and some others, as if their answers were lost. */
  private void attempt(String id, StreamRequest commit, int number) {
    boolean[] isOver = {number == ATTEMPTS};
    boolean[] isRepeated = {number > 1};
    send(
        commit,
        outcome -> {
          if (outcome instanceof StreamOutcome.Committed done) {
            invariants.onAcknowledged(id);
            count(done.isRepeated() ? "repeated commit" : Hazard.COMMITS.name());
            isOver[0] |= random.nextBoolean();
          } else if (outcome instanceof StreamOutcome.CommitRefused && !isRepeated[0]) {
            invariants.onRefused(id);
            count("refused commit");
            isOver[0] = true;
          }
        });
    later(
        2000,
        () -> {
          if (!isOver[0]) {
            isRepeated[0] = true;
            attempt(id, commit, number + 1);
          }
        });
  }

  private void finishJob() {
    SimNode master = anyLeader();
    String name = ACCOUNTS.getFirst();
    StreamRow row = master == null ? null : master.node().streams().row(name);
    int from = row == null ? 0 : (int) row.position(READER).n();
    if (from < invariants.appendsOf(name)) {
      var position =
          new StreamRequest.StoreReader(READER, offset(name, from + 1), offset(name, from));
      StreamRequest commit =
          Commit.of(
              List.of(
                  append(LEDGER, "job" + from, null, null),
                  new StreamRequest(name, position, null, null)));
      send(commit, _ -> count("finish with effects"));
      later(random.nextBoolean() ? 5 : 3000, () -> send(commit, _ -> {}));
    }
  }

  private StreamRequest entry(String account, String text, @Nullable Producer key) {
    int at = random.nextBoolean() ? -1 : recentEnd(account);
    return append(account, text + " " + at, key, at < 0 ? null : offset(account, at));
  }

  private static StreamRequest append(
      String name, String text, @Nullable Producer key, @Nullable Offset at) {
    var append =
        new StreamRequest.Append(
            StreamRequests.TEXT, StreamRequests.body(text), false, key, null, at);
    var create =
        new StreamRequest.Create(StreamRequests.TEXT, StreamBody.EMPTY, false, null, null, null);
    return new StreamRequest(name, append.creating(create), null, null);
  }

  private int recentEnd(String account) {
    return Math.max(0, invariants.appendsOf(account) - (random.nextInt(4) == 0 ? 1 : 0));
  }

  private Offset offset(String account, int appends) {
    return Offset.parse(invariants.offset(account, appends));
  }

  private void send(StreamRequest commit, Consumer<StreamOutcome> onOutcome) {
    SimNode master = anyLeader();
    if (master != null) {
      // the check of an answer waits for the end of the turn in which the master has committed
      Consumer<StreamOutcome> afterTurn =
          outcome ->
              later(
                  1,
                  () -> {
                    readLog();
                    onOutcome.accept(outcome);
                  });
      DirectWrites.send(clock, random, master, commit, afterTurn);
    }
  }

  private @Nullable SimNode anyLeader() {
    return DirectWrites.anyLeader(cluster, random);
  }

  private void later(long atMostMillis, Runnable task) {
    clock.in(random.nextLong(atMostMillis * MILLI), "bank", "client", null, task);
  }

  private void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }
}
