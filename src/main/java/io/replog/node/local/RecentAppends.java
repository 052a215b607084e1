package io.replog.node.local;

import io.replog.core.ElapsedTime;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.SlewedClock;
import io.replog.core.stream.AppendDigest;
import io.replog.core.stream.Call;
import io.replog.core.stream.DigestQueue;
import io.replog.core.stream.Producer;
import io.replog.core.stream.Repetitions;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.core.stream.StreamTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The appends at number 0 of the last three minutes. A row forgets its oldest producer at {@link
 * StreamRow#MAX_PRODUCERS}, however young that is, and would take its repeated number 0 for new.
 * The memory also has the {@link Call}s of that time, which outlast their streams. Each master and
 * standby has one such memory for all its roles.
 *
 * <p>The {@link StreamApplier} adds the committed appends. The active master also adds its own when
 * they get their sequences, because uncommitted keys already push others out of the row. On the
 * node's thread only.
 */
public final class RecentAppends implements Repetitions {
  private static final long MAX_MILLIS = SlewedClock.maxMillisIn(Duration.ofMinutes(3));

  /** The epoch of a time that only the node's clock dates, because no entry follows it. */
  private static final long UNDATED = Long.MAX_VALUE;

  /** With this {@code producer-age}, an append has left before the sweep forgets its producer. */
  private static final Duration HARMLESS_PRODUCER_AGE = Duration.ofMinutes(4);

  /**
   * A repetition states the age of its call when it leaves, and arrives at most this much later.
   */
  private static final Duration TRANSIT = Duration.ofSeconds(2);

  /** The memory that these appends may take. */
  public interface Room {
    long limitBytes();

    /** Says that so many digests have left early, and how old the last of them was. */
    void onEvicted(long count, long ageMillis);
  }

  private record Unapplied(long sequence, AppendDigest digest) {}

  private final LongSupplier nanoTime;
  private final AppendDigest.Maker digests;
  private final DigestQueue applied = new DigestQueue();
  private final EpochSpans spans = new EpochSpans();
  private final ArrayDeque<Unapplied> unapplied = new ArrayDeque<>();
  private final Map<AppendDigest, Long> unappliedSequences = new HashMap<>();
  private final Map<AppendDigest, Long> unappliedCalls = new HashMap<>();

  /** The time of the newest digest that has left, or null. */
  private DigestQueue.@Nullable Time forgotten;

  /** A time after all entries whose calls the node may have missed, or null. */
  private DigestQueue.@Nullable Time skipped;

  private ElapsedTime.Gaps gaps = (_, _, _) -> 0;
  private boolean followsSweep;

  /** Null on a secondary, which remembers nothing. */
  private @Nullable Room room;

  RecentAppends(LongSupplier nanoTime, long salt) {
    this.nanoTime = nanoTime;
    this.digests = new AppendDigest.Maker(salt);
  }

  /** Begins to remember. A master calls it before its first replay. */
  public void start(Room shared, ElapsedTime.Gaps betweenEpochs, Duration producerAge) {
    room = shared;
    gaps = betweenEpochs;
    followsSweep = producerAge.compareTo(HARMLESS_PRODUCER_AGE) < 0;
  }

  @Override
  public Finding find(StreamRow row, Producer producer, StreamBody body) {
    AppendDigest digest = digests.of(row, producer, body);
    long first = digest == null || producer.seq() > 0 ? DigestQueue.ABSENT : orderOf(digest);
    if (first == DigestQueue.ABSENT || orderOf(digests.ofSwept(row, producer)) > first) {
      return new Unseen(digest);
    }
    if (producer.isMarked() && orderOf(digests.ofDeletion(row.name())) > first) {
      return new Deleted();
    }
    return new Repeated(orderOf(digests.ofSecond(row, producer)) < first);
  }

  @Override
  public Call.Fate find(String name, Call call) {
    AppendDigest digest = digests.ofCall(name, call.id());
    if (unappliedCalls.containsKey(digest) || applied.positionOf(digest) != DigestQueue.ABSENT) {
      return Call.Fate.STORED;
    }
    Long age = call.ageMillis();
    return age == null || (isOlder(forgotten, age) && isOlder(skipped, age))
        ? Call.Fate.NEW
        : Call.Fate.UNKNOWN;
  }

  /** Takes a write of the active master whose frame ends at this sequence. */
  public void onSequenced(long sequence, StreamRules.Write write) {
    AppendDigest digest = write.digest();
    if (digest != null) {
      unapplied.add(new Unapplied(sequence, digest));
      unappliedSequences.put(digest, sequence);
    }
    write.frame().forEachCall((name, id) -> unappliedCalls.put(digests.ofCall(name, id), sequence));
  }

  /** Forgets the unapplied appends above a sequence, because other frames may take their places. */
  public void withdrawAfter(long sequence) {
    while (!unapplied.isEmpty() && unapplied.getLast().sequence() > sequence) {
      remove(unapplied.removeLast());
    }
    unappliedCalls.values().removeIf(last -> last > sequence);
  }

  public long bytes() {
    return applied.bytes();
  }

  /** Called at every heartbeat. Frees the old appends, and more of them if the heap is short. */
  public void tick() {
    while (!applied.isEmpty() && millisSince(applied.oldest()) > MAX_MILLIS) {
      removeOldest();
    }
    if (room == null) {
      return;
    }
    long limit = room.limitBytes();
    long count = 0;
    long age = 0;
    while (!applied.isEmpty() && applied.bytes() > limit) {
      age = millisSince(applied.oldest());
      count += removeOldest();
    }
    if (count > 0) {
      room.onEvicted(count, age);
    }
  }

  /** Takes the time of an entry that the log has, also of a message. */
  void onEntry(long epoch, long timestamp) {
    spans.add(epoch, timestamp);
  }

  /** Takes the time from the frames that the log has just stored. */
  void onAppended(List<Frame> frames) {
    if (room != null && !frames.isEmpty()) {
      onEntry(frames.getFirst().first().epoch(), frames.getFirst().first().timestamp());
      onEntry(frames.getLast().last().epoch(), frames.getLast().last().timestamp());
    }
  }

  /** The time of discarded entries may overlap with that of the epoch which replaces them. */
  void onTruncated() {
    spans.clear();
  }

  /** Notes that the table begins after entries that this memory has not seen. */
  void onSkipped() {
    skipped = new DigestQueue.Time(UNDATED, 0, nanoTime.getAsLong());
  }

  /** Takes a committed frame, before its effects. */
  void onApplied(Frame frame) {
    if (room == null || !StreamEntry.isStreamFrame(frame)) {
      return;
    }
    Entry last = frame.last();
    if (skipped != null && skipped.epoch() == UNDATED) {
      skipped = new DigestQueue.Time(last.epoch(), last.timestamp(), skipped.nanos());
      spans.add(last.epoch(), last.timestamp());
    }
    StreamEntry.forEachCall(
        frame,
        (name, id) -> {
          AppendDigest digest = digests.ofCall(name, id);
          unappliedCalls.remove(digest);
          add(digest, last);
        });
  }

  /** Takes one effect of a committed frame. */
  void onApplied(Frame frame, StreamTable.Applied change) {
    StreamRow before = change.before();
    StreamRow after = change.after();
    if (room == null || before == null) {
      return;
    }
    if (after == null) {
      add(digests.ofDeletion(change.name()), frame.last());
      return;
    }
    Producer producer = change.producer();
    if (producer != null
        && change.origin().timeMillis() == 0) { // a master of 0.13.0 stores no call
      skipped = timeOf(frame.last());
      spans.add(skipped.epoch(), skipped.timestamp());
    }
    if (after.gone() || (after.closed() && (producer == null || !producer.isMarked()))) {
      return;
    }
    StreamBody body = change.appended();
    if (producer != null && body != null && producer.seq() <= 1) {
      AppendDigest known = takeUnapplied(frame.last().sequence());
      add(known == null ? digests.of(after, producer, body) : known, frame.last());
    } else if (followsSweep
        && !after.closed()
        && after.producers().size() < before.producers().size()) {
      for (Producer earlier : before.producers()) {
        if (!earlier.isMarked() && after.producer(earlier.id()) == null) {
          add(digests.ofSwept(after, earlier), frame.last());
        }
      }
    }
  }

  private void add(@Nullable AppendDigest digest, Entry entry) {
    if (digest != null && applied.add(digest, timeOf(entry))) {
      spans.add(entry.epoch(), entry.timestamp());
      tick(); // a replay could add far more than the limit between two heartbeats
    }
  }

  /** Returns the digest that the active master has for a frame, so that it hashes the data once. */
  private @Nullable AppendDigest takeUnapplied(long sequence) {
    AppendDigest found = null;
    while (!unapplied.isEmpty() && unapplied.getFirst().sequence() <= sequence) {
      Unapplied oldest = unapplied.removeFirst();
      remove(oldest);
      found = oldest.sequence() == sequence ? oldest.digest() : null;
    }
    return found;
  }

  private DigestQueue.Time timeOf(Entry entry) {
    return new DigestQueue.Time(entry.epoch(), entry.timestamp(), nanoTime.getAsLong());
  }

  private int removeOldest() {
    forgotten = applied.oldest();
    return applied.removeOldest();
  }

  /** Returns whether a time is surely before the first attempt of a call. */
  private boolean isOlder(DigestQueue.@Nullable Time time, long callMillis) {
    return time == null
        || millisSince(time) > SlewedClock.maxMillisIn(TRANSIT.plusMillis(callMillis));
  }

  private void remove(Unapplied append) {
    unappliedSequences.remove(append.digest(), append.sequence());
  }

  /** Returns a number that is higher for a later digest, and lowest for an unknown one. */
  private long orderOf(AppendDigest digest) {
    Long sequence = unappliedSequences.get(digest);
    return sequence == null ? applied.positionOf(digest) : Integer.MAX_VALUE + sequence;
  }

  /** The timestamps date a replayed append, and the node's clock dates those of an idle log. */
  private long millisSince(DigestQueue.Time time) {
    return Math.max(
        spans.millisSince(time.epoch(), time.timestamp(), gaps),
        (nanoTime.getAsLong() - time.nanos()) / 1_000_000);
  }
}
