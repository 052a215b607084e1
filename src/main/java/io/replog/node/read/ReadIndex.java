package io.replog.node.read;

import io.replog.core.NodeRole;
import io.replog.core.stream.ImportMark;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.MasterCalls.Index;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Confirms reads on every role (the read index of Raft, section 6.4 of the dissertation). A round
 * gets the committed sequence through {@link MasterContact}, waits until this node has applied it,
 * and shows the table to its reads. A read joins the next round, never one that has already asked,
 * so no clock decides what is current. The next round waits for the reply to the last one, unless
 * it is on a standby and has many reads.
 *
 * <p>Any thread may call it. Callbacks run on the node's thread, and must neither block nor throw.
 */
public final class ReadIndex {
  /** Longest wait for the committed sequence, and until this node has applied it. */
  public static final Duration LIMIT = Duration.ofSeconds(3);

  /** One timer ends all late reads. */
  private static final Duration SWEEP_INTERVAL = Duration.ofMillis(100);

  /** A larger round continues in another task, so that it does not delay heartbeats. */
  private static final int MAX_STEPS_PER_TASK = 512;

  /** So many reads are worth a request of their own. A busy or distant master replies late. */
  private static final int FULL_ROUND = 16;

  private static final int MAX_ASKING_ROUNDS = 4;

  private final Node node;
  private final NodeLoop loop;
  private final MasterContact master;
  private final Renewals renewals;
  private final DecodedRows rows;
  private final Duration limit;

  /** The rounds that have reads, and no result yet. */
  private final Set<Round> open = new LinkedHashSet<>();

  private Round next = new Round();
  private int askingRounds;
  private boolean isAskDue;
  private boolean isSweepDue;

  /**
   * A reset voids earlier read indexes: the new log can reach their sequence before the entry that
   * restates a stream.
   */
  private int resets;

  /**
   * @param limit {@link #LIMIT}, except in tests
   */
  public ReadIndex(
      Node node, NodeLoop loop, MasterContact master, Renewals renewals, Duration limit) {
    this.limit = limit;
    this.node = node;
    this.loop = loop;
    this.master = master;
    this.renewals = renewals;
    this.rows = new DecodedRows(node);
    var _ =
        node.streams()
            .onChange(
                new StreamApi.Listener() {
                  @Override
                  public void changed(StreamTable.Applied change) {}

                  @Override
                  public void reset() {
                    resets++;
                    rows.clear();
                  }
                });
  }

  /** Shows the table once, within {@link #LIMIT}, unless the result is closed before. */
  public Cancellable confirm(Consumer<View> onResult) {
    return read(List.of(), onResult);
  }

  /** Like {@link #confirm}, and counts as a use of these streams, also if it waits or fails. */
  public Cancellable read(List<String> names, Consumer<View> onResult) {
    Read read = new Read(names, onResult);
    loop.execute(() -> arrive(read));
    return read;
  }

  /** Shows the table again under the read index of an earlier view. */
  public void revisit(View earlier, Consumer<View> onResult) {
    loop.execute(() -> onResult.accept(view(earlier.doubt(), earlier.resets)));
  }

  private void arrive(Read read) {
    for (String name : read.names) {
      StreamRow row = rows.get(name);
      if (row != null) {
        renewals.count(row);
      }
    }
    read.deadlineNanos = loop.nanoTime() + limit.minus(SWEEP_INTERVAL).toNanos();
    if (next.reads.isEmpty()) {
      open.add(next);
      scheduleSweep();
    }
    next.reads.add(read);
    if (!isAskDue && mayAsk()) {
      isAskDue = true;
      loop.execute(this::ask); // after the other reads of this turn
    }
  }

  /** A secondary's link carries one request at a time, and the master's rounds are short. */
  private boolean mayAsk() {
    return askingRounds == 0
        ? !next.reads.isEmpty()
        : askingRounds < MAX_ASKING_ROUNDS
            && next.reads.size() >= FULL_ROUND
            && node.role() == NodeRole.STANDBY;
  }

  private void ask() {
    isAskDue = false;
    if (!mayAsk()) {
      return;
    }
    askingRounds++;
    Round round = next;
    next = new Round();
    round.resets = resets;
    master.ask(
        reply -> {
          switch (reply) {
            case Index index -> awaitApplied(round, index.sequence());
            case Doubt doubt -> finish(round, doubt);
          }
          askingRounds--;
          ask();
        });
  }

  private void awaitApplied(Round round, long sequence) {
    if (node.streams().appliedSequence() >= sequence) {
      finish(round, null);
    } else if (!round.reads.isEmpty()) {
      round.wait = node.streams().await(sequence, () -> loop.execute(() -> finish(round, null)));
    }
  }

  private void finish(Round round, @Nullable Doubt doubt) {
    open.remove(round);
    View view = view(doubt, round.resets);
    for (int steps = 0; steps < MAX_STEPS_PER_TASK && !round.reads.isEmpty(); ) {
      Read read = round.reads.removeFirst();
      steps += 1 + read.names.size();
      answer(read, view);
    }
    if (!round.reads.isEmpty()) {
      loop.execute(() -> finish(round, doubt));
    }
  }

  private View view(@Nullable Doubt doubt, int resetsBefore) {
    Doubt why = resets == resetsBefore ? doubt : new Doubt.Late();
    boolean isImporting = node.streams().row(ImportMark.NAME) != null;
    return new View(node.streams(), rows, isImporting ? new Doubt.Importing() : why, resetsBefore);
  }

  /** Counts the use again, because this node may not have known the stream at the arrival. */
  private void answer(Read read, View view) {
    for (String name : read.names) {
      StreamRow row = rows.get(name);
      if (row != null) {
        renewals.count(row);
      } else if (view.doubt() != null) {
        renewals.countUnknown(name);
      }
    }
    Consumer<View> onResult = read.onResult;
    if (onResult != null) {
      onResult.accept(view);
    }
  }

  private void scheduleSweep() {
    if (!isSweepDue && !open.isEmpty()) {
      isSweepDue = true;
      loop.schedule(SWEEP_INTERVAL, this::sweep);
    }
  }

  private void sweep() {
    long now = loop.nanoTime();
    Round late = new Round();
    for (Round round : List.copyOf(open)) {
      for (int left = round.reads.size(); left > 0; left--) {
        Read read = round.reads.removeFirst();
        boolean isOver = read.onResult == null || read.deadlineNanos - now <= 0;
        (isOver ? late : round).reads.add(read);
      }
      if (round.reads.isEmpty()) {
        round.wait.close();
        open.remove(round);
      }
    }
    isSweepDue = false;
    scheduleSweep();
    finish(late, new Doubt.Late());
  }

  /** Reads that share one read index, the oldest first. */
  private static final class Round {
    final ArrayDeque<Read> reads = new ArrayDeque<>();
    Cancellable wait = () -> {};
    int resets;
  }

  private static final class Read implements Cancellable {
    final List<String> names;
    volatile @Nullable Consumer<View> onResult;
    long deadlineNanos;

    Read(List<String> names, Consumer<View> onResult) {
      this.names = names;
      this.onResult = onResult;
    }

    @Override
    public void close() {
      onResult = null;
    }
  }
}
