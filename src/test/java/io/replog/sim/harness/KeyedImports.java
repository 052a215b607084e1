package io.replog.sim.harness;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.sim.replication.Invariants;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends the batches of an import, in which each message may have a key of its own.
 * Each frame of a batch is one append of the {@link History}, because a takeover may keep only the
 * first frames. So all checks of appends apply to it. The client also repeats whole batches, and
 * single messages with their keys, which no master may store again.
 */
public final class KeyedImports {
  private final SimClock clock;
  private final SimCluster cluster;
  private final Invariants invariants;
  private final History history;
  private final Map<String, Long> counts;
  private final RandomGenerator random;
  private List<Operation.Append> parts = List.of();

  /** The sequence that the first request with these parts has expected. */
  private long expected;

  /** The parts of the last request. */
  private List<AppendAttempt> attempts = List.of();

  /**
   * @param counts gets what has occurred
   */
  public KeyedImports(
      SimClock clock,
      SimCluster cluster,
      Invariants invariants,
      History history,
      Map<String, Long> counts,
      RandomGenerator random) {
    this.clock = clock;
    this.cluster = cluster;
    this.invariants = invariants;
    this.history = history;
    this.counts = counts;
    this.random = random;
  }

  public void start(Duration length) {
    act(clock.nowNanos() + length.toNanos(), 400_000_000L << random.nextInt(3));
  }

  private void act(long endNanos, long pauseNanos) {
    if (clock.nowNanos() >= endNanos) {
      return;
    }
    SimNode node = cluster.masters().get(random.nextInt(cluster.masters().size()));
    if (node.up()) {
      // a repeated part could be completed before the rest of its batch, which waits for more
      boolean waits = attempts.stream().anyMatch(a -> !a.isAnswered() && a.processStillRuns());
      long next = node.node().watermarks().lastSequence() + 1;
      if (waits || parts.isEmpty() || random.nextBoolean()) {
        parts = newParts();
        expected = next;
        sendBatch(node, expected);
      } else if (random.nextBoolean() && parts.stream().allMatch(part -> part.key() != null)) {
        // with another sequence, a key is free again once it has left the window
        boolean isInWindow =
            expected <= next && next - expected < cluster.shape().deduplicationEntries();
        sendBatch(node, isInWindow ? next : expected);
      } else {
        parts.stream().filter(part -> part.key() != null).forEach(part -> repeat(node, part));
        parts = List.of();
      }
    }
    clock.in(
        random.nextLong(pauseNanos), "importer", "client", null, () -> act(endNanos, pauseNanos));
  }

  /** No part without a key follows another, because the master would join them in one frame. */
  private List<Operation.Append> newParts() {
    WriteConcern concern =
        random.nextBoolean() ? new WriteConcern.Majority() : new WriteConcern.Copies(1);
    boolean journal = random.nextInt(4) > 0;
    List<Operation.Append> made = new ArrayList<>();
    for (int count = 2 + random.nextInt(3); made.size() < count; ) {
      int id = history.appends().size();
      boolean hasKey = random.nextInt(4) > 0 || (!made.isEmpty() && made.getLast().key() == null);
      List<String> messages =
          IntStream.range(0, hasKey ? 1 : 2).mapToObj(i -> "imported" + id + "." + i).toList();
      made.add(
          new Operation.Append(
              id,
              messages,
              hasKey ? "k" + id : null,
              concern,
              journal,
              null,
              null,
              clock.nowNanos()));
      history.add(made.getLast());
    }
    return made;
  }

  private void sendBatch(SimNode node, long first) {
    List<byte[]> payloads = new ArrayList<>();
    List<@Nullable String> keys = new ArrayList<>();
    for (Operation.Append part : parts) {
      payloads.addAll(part.request().payloads());
      keys.addAll(Collections.nCopies(part.messages().size(), part.key()));
    }
    Operation.Append any = parts.getFirst();
    List<AppendAttempt> sent = parts.stream().map(part -> new AppendAttempt(part, node)).toList();
    attempts = sent;
    sent.forEach(invariants::asked);
    var _ =
        node.node()
            .append(
                new AppendRequest(
                    payloads, any.concern(), any.journal(), null, first, null, null, keys),
                outcome -> answer(sent, first, outcome));
  }

  private void answer(List<AppendAttempt> sent, long first, AppendOutcome outcome) {
    if (!(outcome instanceof Appended whole)) {
      sent.forEach(attempt -> invariants.answer(attempt, outcome));
      return;
    }
    counts.merge("KEYED_IMPORTS", 1L, Long::sum);
    long next = first;
    for (AppendAttempt attempt : sent) {
      long from = next;
      next += attempt.append().messages().size();
      invariants.answer(
          attempt,
          new Appended(
              from,
              next - 1,
              whole.epoch(),
              whole.concern(),
              whole.journal(),
              whole.satisfied(),
              whole.committed(),
              whole.replayed(),
              whole.copies()));
    }
    if (whole.firstSequence() != first || whole.lastSequence() != next - 1) {
      throw new Violation("8", "an import that expected " + first + " is answered with " + whole);
    }
  }

  private void repeat(SimNode node, Operation.Append part) {
    AppendAttempt attempt = new AppendAttempt(part, node);
    invariants.asked(attempt);
    var _ = node.node().append(part.request(), outcome -> invariants.answer(attempt, outcome));
  }
}
