package io.replog.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which part of the log every node has acknowledged. From that, it computes the committed
 * sequence and the appends whose write concern is met (protocol, <i>Normal operation</i>, rules 3
 * and 4).
 *
 * <p>The watermark of {@code w=k} is the k-th largest acknowledged sequence over all copies. There
 * are two of them: one over durable sequences and one over stored sequences. The write concerns
 * differ in the copies that they count:
 *
 * <ul>
 *   <li>{@code majority} counts voting stores only, in each configuration in force.
 *   <li>A number counts every copy, learners included. A number of a majority's size or more also
 *       needs the majority's watermark.
 *   <li>{@code all} needs every seat.
 *   <li>{@code certified} waits for a call of {@link #certified(long)}.
 * </ul>
 *
 * <p>The master registers an append before it sends the entries. No method blocks: the master calls
 * {@link #satisfied()} to get the appends that it can answer.
 *
 * <p>Not thread-safe.
 *
 * @param <T> the caller's object for a waiting append
 */
public final class CommitTracker<T> {
  /** An append that waits for its write concern. */
  public static final class Waiter<T> {
    private final long sequence;
    private final long order;
    private final Condition condition;
    private final T subject;
    private final @Nullable Turn turn;

    private Waiter(long sequence, long order, Condition condition, @Nullable Turn turn, T subject) {
      this.sequence = sequence;
      this.turn = turn;
      this.order = order;
      this.condition = condition;
      this.subject = subject;
    }

    public T subject() {
      return subject;
    }

    public long sequence() {
      return sequence;
    }
  }

  private record Condition(WriteConcern concern, boolean journal) {}

  private static final Condition CERTIFIED = new Condition(new WriteConcern.Certified(), true);

  /** The place of a {@code certified} append in the queue for signatures. */
  private record Turn(String token, long number) {}

  private record Copy(UUID store, long stored, long durable) {}

  private final Map<Condition, TreeSet<Waiter<T>>> waiting = new HashMap<>();
  private final Map<String, Copy> copies = new HashMap<>();
  private Membership membership;
  private long masterStored;
  private long masterDurable;
  private long committed;
  private final Set<Long> certified = new HashSet<>();

  /** The number of waiting {@code certified} appends of each token. */
  private final Map<String, Integer> certifiedOfToken = new HashMap<>();

  private long registered;
  private int size;

  /**
   * @param membership configurations in force
   * @param lastSequence last sequence in the master's log
   * @param durableSequence last sequence on the master's disk
   * @param committed committed sequence known so far
   */
  public CommitTracker(
      Membership membership, long lastSequence, long durableSequence, long committed) {
    this.membership = membership;
    this.masterStored = lastSequence;
    this.masterDurable = durableSequence;
    this.committed = committed;
  }

  /**
   * Registers an append whose last sequence is {@code sequence}.
   *
   * @param token name of the client's token, empty if clients need no token
   */
  public Waiter<T> register(
      long sequence, WriteConcern concern, boolean journal, String token, T subject) {
    boolean isCertified = concern instanceof WriteConcern.Certified;
    Condition condition = isCertified ? CERTIFIED : new Condition(concern, journal);
    Waiter<T> waiter =
        new Waiter<>(
            sequence, registered++, condition, isCertified ? nextTurn(token) : null, subject);
    waiting
        .computeIfAbsent(condition, c -> new TreeSet<>(c.equals(CERTIFIED) ? byTurn() : order()))
        .add(waiter);
    size++;
    return waiter;
  }

  /**
   * Fair queueing (Demers, Keshav and Shenker, 1989): a token's append waits one turn for each
   * waiting append of the same token. The current turn admits no further append, and so ends.
   */
  private Turn nextTurn(String token) {
    TreeSet<Waiter<T>> waiters = waiting.get(CERTIFIED);
    long current = waiters == null ? 0 : turnOf(waiters.first());
    return new Turn(token, current + certifiedOfToken.merge(token, 1, Integer::sum));
  }

  private static long turnOf(Waiter<?> waiter) {
    return waiter.turn == null ? 0 : waiter.turn.number();
  }

  private void endTurn(Waiter<T> waiter) {
    if (waiter.turn != null) {
      certifiedOfToken.computeIfPresent(
          waiter.turn.token(), (_, count) -> count > 1 ? count - 1 : null);
    }
  }

  /** Stops waiting for an append. Does nothing if the append was answered already. */
  public void remove(Waiter<T> waiter) {
    TreeSet<Waiter<T>> waiters = waiting.get(waiter.condition);
    if (waiters != null && waiters.remove(waiter)) {
      size--;
      endTurn(waiter);
      if (waiters.isEmpty()) {
        waiting.remove(waiter.condition);
      }
    }
  }

  /** The waiting appends, in no particular order. */
  public Stream<T> subjects() {
    return waiting.values().stream().flatMap(Set::stream).map(Waiter::subject);
  }

  /** The write concerns for which appends wait. */
  public Stream<WriteConcern> awaitedConcerns() {
    return waiting.keySet().stream().map(Condition::concern);
  }

  /** Number of waiting appends. */
  public int waiting() {
    return size;
  }

  /**
   * Removes and returns all waiting appends in sequence order. The master calls this when it loses
   * its role.
   */
  public List<Waiter<T>> drain() {
    List<Waiter<T>> all = new ArrayList<>(size);
    waiting.values().forEach(all::addAll);
    all.sort(order());
    waiting.clear();
    certifiedOfToken.clear();
    size = 0;
    return all;
  }

  /** Updates the sequences of the master's own copy. */
  public void updateMaster(long stored, long durable) {
    masterStored = Math.max(masterStored, stored);
    masterDurable = Math.max(masterDurable, durable);
  }

  /**
   * Records the acknowledgement of a secondary whose log is reconciled in the current epoch. The
   * sequences of a store never decrease. If the node has a new store, its values replace those of
   * the old store.
   */
  public void acknowledged(String node, UUID store, long stored, long durable) {
    copies.merge(
        node,
        new Copy(store, stored, durable),
        (old, now) ->
            old.store().equals(store)
                ? new Copy(store, Math.max(old.stored(), stored), Math.max(old.durable(), durable))
                : now);
  }

  /** Removes the copy of a node that is not a secondary any more or has lost its store. */
  public void forget(String node) {
    copies.remove(node);
  }

  public void membership(Membership now) {
    membership = now;
  }

  /**
   * Computes the committed sequence: the majority's watermark over durable sequences. It never
   * decreases.
   */
  public long committed() {
    committed = Math.max(committed, majority(true));
    return committed;
  }

  /**
   * Records that a certified quorum has signed the entry at {@code sequence}. The next call of
   * {@link #satisfied} returns the appends that wait for it.
   */
  public void certified(long sequence) {
    certified.add(sequence);
  }

  /**
   * The committed sequences for which appends with write concern {@code certified} wait. The tokens
   * take turns, so that the appends or retries of one token cannot keep others waiting.
   *
   * @param max maximum length of the list
   */
  public List<Long> uncertified(int max) {
    return awaitingSignatures()
        .filter(sequence -> sequence <= committed)
        .distinct()
        .limit(max)
        .toList();
  }

  /** The lowest sequence for which a {@code certified} append waits; the largest long if none. */
  public long lowestUncertified() {
    return awaitingSignatures().reduce(Long.MAX_VALUE, Math::min);
  }

  private Stream<Long> awaitingSignatures() {
    Set<Waiter<T>> waiters = waiting.get(CERTIFIED);
    return waiters == null ? Stream.empty() : waiters.stream().map(Waiter::sequence);
  }

  /** Returns whether an append without {@code journal} waits for a secondary's copy. */
  public boolean awaitsStored() {
    for (Condition condition : waiting.keySet()) {
      if (!condition.journal()
          && !(condition.concern() instanceof WriteConcern.Copies(int count) && count == 1)) {
        return true;
      }
    }
    return false;
  }

  /** Removes and returns the appends whose write concern is met, in sequence order. */
  public List<Waiter<T>> satisfied() {
    List<Waiter<T>> met = new ArrayList<>();
    var conditions = waiting.entrySet().iterator();
    while (conditions.hasNext()) {
      var entry = conditions.next();
      TreeSet<Waiter<T>> waiters = entry.getValue();
      if (entry.getKey().concern() instanceof WriteConcern.Certified) {
        takeCertified(waiters, met);
      } else {
        long watermark = watermark(entry.getKey());
        while (!waiters.isEmpty() && waiters.first().sequence <= watermark) {
          met.add(waiters.pollFirst());
        }
      }
      if (waiters.isEmpty()) {
        conditions.remove();
      }
    }
    certified.clear();
    met.forEach(this::endTurn);
    size -= met.size();
    met.sort(order());
    return met;
  }

  /** A certificate covers one entry only, not the entries before it. So there is no watermark. */
  private void takeCertified(Set<Waiter<T>> waiters, List<Waiter<T>> met) {
    if (!certified.isEmpty()) {
      waiters.removeIf(waiter -> certified.contains(waiter.sequence) && met.add(waiter));
    }
  }

  private long watermark(Condition condition) {
    boolean journal = condition.journal();
    return switch (condition.concern()) {
      case WriteConcern.Majority() -> majority(journal);
      case WriteConcern.Certified() -> 0;
      case WriteConcern.All() ->
          membership.allSequence(master(journal), store -> sequence(store, journal));
      case WriteConcern.Copies(int count) -> {
        long reached = kthLargest(count, journal);
        boolean majoritySized =
            reached > 0 && membership.inForce().stream().anyMatch(c -> count >= c.majority());
        yield majoritySized ? Math.min(reached, majority(journal)) : reached;
      }
    };
  }

  private long majority(boolean journal) {
    return membership.majoritySequence(master(journal), store -> sequence(store, journal));
  }

  private long kthLargest(int k, boolean journal) {
    if (k > copies.size() + 1) {
      return 0;
    }
    long[] sequences = new long[copies.size() + 1];
    int i = 0;
    sequences[i++] = master(journal);
    for (Copy copy : copies.values()) {
      sequences[i++] = journal ? copy.durable() : copy.stored();
    }
    Arrays.sort(sequences);
    return sequences[sequences.length - k];
  }

  private long master(boolean journal) {
    return journal ? masterDurable : masterStored;
  }

  private long sequence(UUID store, boolean journal) {
    for (Copy copy : copies.values()) {
      if (copy.store().equals(store)) {
        return journal ? copy.durable() : copy.stored();
      }
    }
    return 0;
  }

  private static <T> Comparator<Waiter<T>> byTurn() {
    return Comparator.<Waiter<T>>comparingLong(CommitTracker::turnOf)
        .thenComparingLong(w -> w.order);
  }

  private static <T> Comparator<Waiter<T>> order() {
    return Comparator.<Waiter<T>>comparingLong(w -> w.sequence).thenComparingLong(w -> w.order);
  }
}
