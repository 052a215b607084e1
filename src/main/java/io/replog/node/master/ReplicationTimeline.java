package io.replog.node.master;

import io.replog.core.AppendOutcome.Copy;
import io.replog.core.SequenceTimes;
import io.replog.node.api.MasterApi.EntryTimeline;
import io.replog.node.kept.KeptCopies;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells which nodes have an entry and when it was appended, sent, stored and fsynced. Responses to
 * appends and to {@code GET /messages/{sequence}} contain this. The master and its replicators
 * remember when their logs passed a sequence, for the newest sequences only. The times of a
 * secondary are those at which the master received its acknowledgements.
 *
 * <p>On the node's thread only.
 */
final class ReplicationTimeline {
  private final MasterContext context;
  private final Replicators replicators;

  /**
   * Wall-clock time at which the loop's monotonic clock was zero, in milliseconds since 1970. It is
   * read once, so that the time of an event never changes.
   */
  private final long clockOffsetMillis;

  private SequenceTimes appended = new SequenceTimes(1);
  private SequenceTimes durable = new SequenceTimes(1);

  ReplicationTimeline(MasterContext context, Replicators replicators) {
    this.context = context;
    this.replicators = replicators;
    this.clockOffsetMillis =
        context.loop().currentTimeMillis() - context.loop().nanoTime() / 1_000_000;
  }

  /** Sets the master's own times: when each sequence was appended, and when it was on disk. */
  void setMasterTimes(SequenceTimes appendedTimes, SequenceTimes durableTimes) {
    appended = appendedTimes;
    durable = durableTimes;
  }

  /**
   * Returns the state of a sequence on every node: the master first, then the secondaries by name,
   * including those that never answered.
   */
  List<Copy> copies(long sequence) {
    long appendedAt = appended.at(sequence);
    List<Copy> copies = new ArrayList<>(replicators.size() + 1);
    boolean isMasterDurable = context.localLog().durableSequence() >= sequence;
    copies.add(
        new Copy(
            context.config().id(),
            true,
            isMasterDurable,
            millis(appendedAt, isMasterDurable ? durable.at(sequence) : appendedAt)));
    for (SecondaryReplicator replicator : replicators) {
      boolean isReconciled = replicator.isStreaming() && !lacksKeptEntry(replicator, sequence);
      boolean stored = isReconciled && replicator.progress().stored() >= sequence;
      boolean isDurable = isReconciled && replicator.progress().durable() >= sequence;
      long at =
          isDurable
              ? replicator.times().durable().at(sequence)
              : replicator.times().stored().at(sequence);
      copies.add(
          new Copy(replicator.node(), stored, isDurable, stored ? millis(appendedAt, at) : -1));
    }
    for (PeerSession session : context.secondaries().all()) {
      if (replicators.bySession(session) == null) {
        copies.add(new Copy(session.node(), false, false, -1));
      }
    }
    if (copies.size() > 2) {
      copies.subList(1, copies.size()).sort(Comparator.comparing(Copy::node));
    }
    return copies;
  }

  static KeptCopies.Log logOf(SecondaryReplicator replicator) {
    return new KeptCopies.Log(
        replicator.node(),
        replicator.store(),
        replicator.firstSequence(),
        replicator.durableSequence());
  }

  /** A secondary whose log has restarted has the earlier entries only with the kept files. */
  private boolean lacksKeptEntry(SecondaryReplicator replicator, long sequence) {
    return sequence < replicator.firstSequence()
        && context.state().usesKeptFiles()
        && context.kept().copies().heldUpTo(logOf(replicator)) < sequence;
  }

  /** Returns the remembered history of a sequence, null if the log ends before it. */
  @Nullable EntryTimeline of(long sequence) {
    if (sequence < 1 || sequence > context.localLog().lastSequence()) {
      return null;
    }
    Events events = new Events(appended.at(sequence));
    String master = context.config().id();
    events.add(master, "appended", appended.at(sequence));
    events.add(master, "stored", appended.at(sequence));
    events.add(master, "visible", appended.at(sequence));
    events.add(master, "durable", durable.at(sequence));
    for (SecondaryReplicator replicator : replicators) {
      events.add(replicator.node(), "sent", replicator.times().sent().at(sequence));
      replicator
          .times()
          .retriesOf(sequence)
          .forEach(at -> events.add(replicator.node(), "retried", at));
      long storedAt = replicator.times().stored().at(sequence);
      // A secondary serves reads of an entry as soon as it has stored it.
      events.add(replicator.node(), "stored", storedAt);
      events.add(replicator.node(), "visible", storedAt);
      events.add(replicator.node(), "acknowledged", storedAt);
      events.add(replicator.node(), "durable", replicator.times().durable().at(sequence));
    }
    return new EntryTimeline(copies(sequence), events.inOrder());
  }

  /** Collects the events of one entry and sorts them by time. */
  private final class Events {
    private record Timed(long nanos, EntryTimeline.Event event) {}

    private final long appendedAt;
    private final List<Timed> events = new ArrayList<>();

    Events(long appendedAt) {
      this.appendedAt = appendedAt;
    }

    void add(String node, String what, long nanos) {
      if (nanos >= 0) {
        long at = clockOffsetMillis + nanos / 1_000_000;
        events.add(
            new Timed(nanos, new EntryTimeline.Event(at, millis(appendedAt, nanos), node, what)));
      }
    }

    List<EntryTimeline.Event> inOrder() {
      events.sort(Comparator.comparingLong(Timed::nanos));
      return events.stream().map(Timed::event).toList();
    }
  }

  private static double millis(long from, long to) {
    return from < 0 || to < 0 ? -1 : Math.round((to - from) / 1_000.0) / 1_000.0;
  }
}
