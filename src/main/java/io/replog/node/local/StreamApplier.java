package io.replog.node.local;

import io.replog.core.DamagedFrameException;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi.Disk;
import io.replog.node.api.StreamApi.Hold;
import io.replog.node.api.StreamApi.Listener;
import io.replog.node.api.StreamApi.Stats;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives the table of streams from a {@link LocalLog}. It applies committed frames only, so a
 * rollback never touches the table. Fresh frames come through a bounded queue. After a start, and
 * for frames that the queue has dropped, it replays the log, one part in each turn.
 *
 * <p>On the node's thread only, except for {@link #appliedSequence}, {@link #stats} and {@link
 * #subscribe}.
 */
public final class StreamApplier {
  private static final Logger LOG = LoggerFactory.getLogger(StreamApplier.class);

  private static final int PART_BYTES = 1 << 20;

  /** The queue drops its oldest frames beyond this size. They take about thrice as much memory. */
  private static final int MAX_QUEUED_BYTES = 4 << 20;

  private static final Duration RETRY = Duration.ofSeconds(1);

  private record Waiter(long sequence, long number, Runnable onApplied) {}

  private final SegmentedLog log;
  private final NodeLoop loop;
  private final LongSupplier committed;
  private final long seed;
  private final Consumer<Frame> onFrame;
  private final CopyOnWriteArrayList<Listener> listeners = new CopyOnWriteArrayList<>();
  private final TreeSet<Waiter> waiters =
      new TreeSet<>(Comparator.comparingLong(Waiter::sequence).thenComparingLong(Waiter::number));
  private final ArrayDeque<Frame> queue = new ArrayDeque<>();
  private final UndescribedStreams undescribed = new UndescribedStreams();
  private final RecentAppends recent;
  private long queuedBytes;

  /** The queue has every unapplied stream frame from this sequence on. */
  private long queuedFrom;

  private StreamTable table;
  private StreamHold hold;
  private volatile long applied;
  private volatile int size;
  private volatile long memoryBytes;
  private volatile long producerBytes;
  private volatile @Nullable Hold reportedHold;

  /** The last snapshot while it is current and in use, so that scans share it. */
  private WeakReference<StreamTable.@Nullable Snapshot> snapshot = new WeakReference<>(null);

  private boolean hasClockRow;
  private boolean hasAppliedStream;

  private long seenBytes;
  private @Nullable LogCursor cursor;
  private boolean isPartScheduled;
  private @Nullable String failure;
  private long nextWaiter;

  StreamApplier(
      SegmentedLog log, NodeLoop loop, LongSupplier committed, long seed, Consumer<Frame> onFrame) {
    this.onFrame = onFrame;
    this.log = log;
    this.loop = loop;
    this.committed = committed;
    this.seed = seed;
    this.table = new StreamTable(seed);
    this.recent = new RecentAppends(loop::nanoTime, seed);
    this.applied = log.firstSequence() - 1;
    this.hold = new StreamHold(this, loop, false);
    this.queuedFrom = log.lastSequence() + 1;
    recent.onEntry(log.lastEpoch(), log.lastTimestamp());
    if (applied > 0) {
      recent.onSkipped();
    }
  }

  /** Returns the last sequence that the table reflects. */
  public long appliedSequence() {
    return applied;
  }

  public @Nullable StreamRow row(String name) {
    return table.get(name);
  }

  /** Returns whether the table has a stream, or has had one since this node's start. */
  public boolean hasHadStream() {
    return hasAppliedStream;
  }

  public boolean isEmpty() {
    return table.size() == 0;
  }

  public long memoryBytes() {
    return memoryBytes;
  }

  /** Returns how much of {@link #memoryBytes} the producers and keys take. */
  public long producerBytes() {
    return producerBytes;
  }

  public StreamTable.Snapshot snapshot() {
    StreamTable.Snapshot current = snapshot.get();
    if (current == null) {
      current = table.snapshot();
      snapshot = new WeakReference<>(current);
    }
    return current;
  }

  /** Sets the stream that holds the master's retention back, for {@link #stats}. */
  public void reportHold(@Nullable Hold holding) {
    reportedHold = holding;
  }

  public Stats stats(long memoryLimitBytes, List<Disk> disks) {
    return new Stats(size, memoryBytes, producerBytes, memoryLimitBytes, reportedHold, disks);
  }

  public UndescribedStreams undescribed() {
    return undescribed;
  }

  public RecentAppends recent() {
    return recent;
  }

  /** Returns how the streams hold retention back. */
  public StreamHold hold() {
    return hold;
  }

  /**
   * Visits the rows as they are now. A small table is done when this method returns; a large one
   * takes several turns.
   */
  public void scan(Consumer<StreamRow> visitor, Runnable onDone) {
    new RowScan(snapshot().rows().iterator(), loop, visitor, onDone).run();
  }

  /** Tells the listener of each change of the table, until closed. */
  public Cancellable subscribe(Listener listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  /**
   * Runs a task once a sequence is applied, which may be at once.
   *
   * @return a handle that ends the wait, from any thread
   */
  public Cancellable await(long sequence, Runnable onApplied) {
    if (sequence <= applied) {
      onApplied.run();
      return () -> {};
    }
    Waiter waiter = new Waiter(sequence, nextWaiter++, onApplied);
    waiters.add(waiter);
    return () -> loop.execute(() -> waiters.remove(waiter));
  }

  /** Returns whether anybody waits for further entries. */
  public boolean hasReaders() {
    return !waiters.isEmpty();
  }

  /** Applies the committed frames, and returns whether the table then has them all. */
  public boolean advance() {
    long upTo = committed.getAsLong();
    if (applied < Math.min(upTo, queuedFrom - 1) && !isPartScheduled) {
      replayPart(Math.min(upTo, queuedFrom - 1));
    }
    if (applied >= queuedFrom - 1) {
      while (!queue.isEmpty() && queue.getFirst().last().sequence() <= upTo) {
        apply(dequeue());
      }
      long nextFrame = queue.isEmpty() ? Long.MAX_VALUE : queue.getFirst().first().sequence();
      applied = Math.max(applied, Math.min(upTo, nextFrame - 1));
    }
    while (!waiters.isEmpty() && waiters.getFirst().sequence() <= applied) {
      waiters.removeFirst().onApplied().run();
    }
    return applied >= upTo;
  }

  void onAppended(List<Frame> frames) {
    recent.onAppended(frames);
    for (Frame frame : frames) {
      seenBytes += frame.size();
      if (StreamEntry.isStreamFrame(frame)) {
        queue.add(frame);
        queuedBytes += frame.size();
      }
    }
    while (queuedBytes > MAX_QUEUED_BYTES) {
      queuedFrom = dequeue().last().sequence() + 1;
    }
  }

  void onTruncated() {
    recent.onTruncated();
    queue.clear();
    queuedBytes = 0;
    queuedFrom = log.lastSequence() + 1;
  }

  /** Begins again with an empty table, at the first entry of the log. */
  void restart() {
    onTruncated();
    replace(new StreamTable(seed), log.firstSequence() - 1);
    hold = new StreamHold(this, loop, false);
    listeners.forEach(Listener::reset);
  }

  /** Begins with a saved table, before the first replay. */
  void restore(List<byte[]> encodedRows, long sequence, boolean hasHadRow) {
    replace(new StreamTable(seed, encodedRows), sequence);
    hold = new StreamHold(this, loop, hasHadRow);
  }

  /** Returns the size of all frames that were appended or replayed since the start. */
  long seenBytes() {
    return seenBytes;
  }

  private void replace(StreamTable next, long sequence) {
    table = next;
    if (sequence > 0) {
      recent.onSkipped();
    }
    undescribed.clear();
    snapshot.clear();
    applied = sequence;
    cursor = null;
    hasClockRow = table.get(StreamRow.CLOCK) != null;
    size = table.size() - (hasClockRow ? 1 : 0);
    hasAppliedStream |= size > 0;
    memoryBytes = table.memoryBytes();
    producerBytes = table.producerBytes();
  }

  private Frame dequeue() {
    Frame frame = queue.removeFirst();
    queuedBytes -= frame.size();
    return frame;
  }

  /** A read that fails stops only the streams. The log itself reports damage for repair. */
  private void replayPart(long upTo) {
    if (cursor == null || cursor.nextSequence() != applied + 1) {
      cursor = log.cursor(applied + 1);
    }
    try {
      int left = PART_BYTES;
      while (left > 0 && cursor.next(left, upTo) instanceof LogRead.Frames read) {
        FrameCodec.decodeWithEmptyKey(read.bytes()).forEach(this::apply);
        applied = read.lastSequence();
        left -= read.bytes().remaining();
        seenBytes += read.bytes().remaining();
      }
      failure = null;
      if (left <= 0 && applied < upTo) {
        scheduleNextPart(Duration.ZERO);
      }
    } catch (StorageException | DamagedFrameException e) {
      String reason = String.valueOf(e.getMessage());
      if (!reason.equals(failure)) {
        failure = reason;
        LOG.warn("cannot replay streams from={} retryIn={} reason={}", applied + 1, RETRY, reason);
      }
      scheduleNextPart(RETRY);
    }
  }

  private void scheduleNextPart(Duration delay) {
    isPartScheduled = true;
    loop.schedule(
        delay,
        () -> {
          isPartScheduled = false;
          advance();
        });
  }

  private void apply(Frame frame) {
    onFrame.accept(frame);
    List<StreamTable.Applied> changes = table.apply(frame);
    undescribed.onApplied(frame, table);
    snapshot.clear();
    for (StreamTable.Applied change : changes) {
      hasClockRow = change.name().equals(StreamRow.CLOCK) ? change.after() != null : hasClockRow;
    }
    size = table.size() - (hasClockRow ? 1 : 0);
    hasAppliedStream |= size > 0;
    memoryBytes = table.memoryBytes();
    producerBytes = table.producerBytes();
    recent.onApplied(frame);
    for (StreamTable.Applied change : changes) {
      recent.onApplied(frame, change);
      hold.onChange(change, frame.last().sequence());
      listeners.forEach(listener -> listener.changed(change));
    }
  }
}
