package io.replog.sim.replication;

import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.History;
import io.replog.sim.harness.Operation;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.retention.EntryAges;
import io.replog.sim.streams.StreamHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The committed log of the whole run, and the logs of all new active masters. Checks that each of
 * these logs contains everything that was committed or acknowledged before.
 */
public final class CommittedLog {
  /** An entry that a master committed, and the first epoch in which a master committed it. */
  private record Committed(Entry entry, long epoch) {}

  /** The log of a master when it became active. */
  private record Activation(long epoch, String node, List<Entry> log) {}

  private final Trace trace;
  private final History history;
  private final EntryAges ages;
  private final StreamHistory streams = new StreamHistory();
  private final ForgettingModel forgetting = new ForgettingModel();
  private final List<Committed> entries = new ArrayList<>();
  private final Map<String, Long> positions = new HashMap<>();
  private final List<Activation> activations = new ArrayList<>();

  public CommittedLog(Trace trace, History history, EntryAges ages) {
    this.trace = trace;
    this.history = history;
    this.ages = ages;
  }

  public long last() {
    return entries.size();
  }

  public StreamHistory streams() {
    return streams;
  }

  public ForgettingModel forgetting() {
    return forgetting;
  }

  public long activations() {
    return activations.size();
  }

  public Entry at(long sequence) {
    return entries.get((int) sequence - 1).entry();
  }

  public boolean has(long sequence, Hash hash) {
    return sequence >= 1 && sequence <= last() && at(sequence).hash().equals(hash);
  }

  /**
   * Returns the committed sequence of a message, the last one if the message was repeated; null if
   * the message is not committed.
   */
  @Nullable Long positionOf(String message) {
    return positions.get(message);
  }

  /** Checks the log of a master that has become active. */
  void activated(SimNode node, long epoch) {
    trace.note(node.id() + " is active in epoch " + epoch + " with " + node.mirror().last());
    for (Activation other : activations) {
      if (other.epoch() == epoch) {
        throw new Violation(
            "1", node.id() + " and " + other.node() + " are both active in epoch " + epoch);
      }
    }
    checkAcknowledgedAppends(node, epoch);
    for (long sequence = 1; sequence <= last(); sequence++) {
      Committed committedEntry = entries.get((int) sequence - 1);
      if (committedEntry.epoch() < epoch
          && !node.mirror().has(sequence, committedEntry.entry().hash())) {
        throw new Violation(
            "1",
            "%s is active in epoch %d without entry %d, committed in epoch %d"
                .formatted(node.id(), epoch, sequence, committedEntry.epoch()));
      }
    }
    List<Entry> log = new ArrayList<>();
    for (long sequence = 1; sequence <= node.mirror().last(); sequence++) {
      log.add(node.mirror().at(sequence));
    }
    activations.add(new Activation(epoch, node.id(), log));
  }

  /**
   * Checks that the log contains every append that a master acknowledged as durable on a majority.
   */
  private void checkAcknowledgedAppends(SimNode node, long epoch) {
    for (Operation.Append append : history.appends()) {
      if (append.committedNanos() == Operation.NEVER || append.committedEpoch() >= epoch) {
        continue;
      }
      long sequence = append.firstSequence();
      for (String message : append.messages()) {
        if (sequence > node.mirror().last()
            || !node.mirror().at(sequence).message().equals(message)) {
          throw new Violation(
              "3",
              "%s is active in epoch %d without %s, answered at %d"
                  .formatted(node.id(), epoch, append, sequence));
        }
        sequence++;
      }
    }
  }

  /**
   * Checks an entry that a node considers committed.
   *
   * @param epoch the epoch that the node leads, 0 if it does not lead
   */
  void commit(SimNode node, Entry entry, long epoch, long nowNanos) {
    long sequence = entry.sequence();
    if (sequence <= last()) {
      Entry committedEntry = at(sequence);
      if (!committedEntry.hash().equals(entry.hash())) {
        throw new Violation(
            "2",
            "%s commits %s at %d, where %s is committed"
                .formatted(node.id(), entry.message(), sequence, committedEntry.message()));
      }
      return;
    }
    if (epoch == 0) {
      throw new Violation("2", node.id() + " commits entry " + sequence + ", which no master did");
    }
    for (Activation later : activations) {
      boolean has =
          sequence <= later.log().size()
              && later.log().get((int) sequence - 1).hash().equals(entry.hash());
      if (later.epoch() > epoch && !has) {
        throw new Violation(
            "1",
            "%s commits entry %d in epoch %d, but %s was activated in epoch %d without it"
                .formatted(node.id(), sequence, epoch, later.node(), later.epoch()));
      }
    }
    trace.note(node.id() + " commits " + sequence + " " + entry.message() + " in epoch " + epoch);
    if (!streams.commit(entry, nowNanos)) {
      checkMessage(entry);
    }
    forgetting.commit(entry);
    entries.add(new Committed(entry, epoch));
  }

  private void checkMessage(Entry entry) {
    long sequence = entry.sequence();
    Long twice = positions.put(entry.message(), sequence);
    if (twice != null && !ages.mayRepeat(at(twice), entry)) {
      throw new Violation("4", entry.message() + " is committed at " + twice + " and " + sequence);
    }
    Operation.Append append = history.withMessage(entry.message());
    if (append == null) {
      throw new Violation("8", "no client appended " + entry.message());
    }
    String key = entry.message().equals(append.messages().getFirst()) ? append.key() : null;
    if (!Objects.equals(entry.key(), key)) {
      throw new Violation("4", append + " is committed with the key " + entry.key());
    }
    if (append.isRefused()) {
      throw new Violation("8", append + " was refused and is committed at " + sequence);
    }
  }
}
