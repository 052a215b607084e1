package io.replog.storage.log;

import io.replog.core.Hash;
import io.replog.storage.disk.DiskFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs appended entries in rounds. {@code LocalLog} requests a round after each append. One round
 * covers all entries that were appended before it: it fsyncs the segments and then calls the
 * listener. At most one round runs at a time. Requests during a round cause one more round, which
 * {@link FsyncPace} may delay.
 *
 * <p>The listener does not wait for the durable mark ({@link MarkFile}), so that an append costs
 * one fsync: a round writes the mark after it has called the listener, and only if {@link
 * #saveMark} requested it. After a crash the mark on disk can therefore be older than the last
 * acknowledged entry.
 *
 * <p>A failed fsync is never retried: the operating system may have dropped the dirty pages, and
 * would then report success for the retry. After a failure, the log rejects changes and no further
 * round runs.
 *
 * <p>Thread-safe. Rounds and the listener run on the executor. The listener runs without any lock
 * held.
 */
public final class GroupCommit {
  private enum State {
    IDLE,
    RUNNING,
    RUNNING_AND_REQUESTED,
    FAILED
  }

  private final SegmentedLog log;
  private final Executor syncThread;
  private final Consumer<SyncResult> listener;
  private final FsyncTimes times;
  private final FsyncPace pace = new FsyncPace();
  private State state = State.IDLE;
  private boolean probeRequested;
  private Committed committed = new Committed(0, Mark.NO_HASH);
  private boolean markRequested;
  private final AtomicLong rounds = new AtomicLong();
  private final AtomicLong roundNanos = new AtomicLong();

  private record Committed(long sequence, Hash hash) {}

  public GroupCommit(
      SegmentedLog log, Executor syncThread, FsyncTimes times, Consumer<SyncResult> listener) {
    this.times = times;
    this.log = log;
    this.syncThread = syncThread;
    this.listener = listener;
  }

  /**
   * Requests an fsync of all entries that the log has now. The listener receives the result, unless
   * the log belongs to no cluster yet or an fsync has failed before.
   */
  public void request() {
    synchronized (this) {
      if (state == State.RUNNING) {
        state = State.RUNNING_AND_REQUESTED;
      }
      if (state != State.IDLE) {
        return;
      }
      state = State.RUNNING;
      times.setRunning(true);
    }
    syncThread.execute(this::round);
  }

  /**
   * Requests a round that also writes the durable mark, unless the mark on disk is up to date.
   *
   * @param sequence the committed sequence, 0 if no entry is committed
   * @param hash hash of the entry at this sequence, zeros for sequence 0
   */
  public void saveMark(long sequence, Hash hash) {
    synchronized (this) {
      if (sequence > committed.sequence) {
        committed = new Committed(sequence, hash);
      }
      Mark saved = log.savedMark();
      if (committed.sequence <= saved.committedSequence()
          && log.mark().durableSequence() == saved.durableSequence()) {
        return;
      }
      markRequested = true;
    }
    request();
  }

  /**
   * Waits until no round runs and none is requested. Call it only when no thread requests rounds
   * any more. After a failed fsync, the listener may still run when this method returns.
   *
   * @return true if idle, false if the time limit has passed
   */
  public synchronized boolean awaitIdle(Duration limit) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (state == State.RUNNING || state == State.RUNNING_AND_REQUESTED) {
      long left = deadline - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }

  /** Requests a round that writes the mark even if it is up to date, to measure an idle disk. */
  public void probe() {
    synchronized (this) {
      markRequested = true;
      probeRequested = true;
    }
    request();
  }

  /** Returns how many rounds fsynced new data. Callable from any thread. */
  public long rounds() {
    return rounds.get();
  }

  /** Returns the total duration of these rounds in nanoseconds. Callable from any thread. */
  public long roundNanos() {
    return roundNanos.get();
  }

  private void round() {
    LockSupport.parkNanos(pace.pauseNanos(System.nanoTime()));
    Committed toSave; // read before the fsync, which therefore includes this entry
    boolean isProbe;
    synchronized (this) {
      toSave = markRequested ? committed : null;
      markRequested = false;
      isProbe = probeRequested;
      probeRequested = false;
    }
    try {
      long roundsBefore = rounds.get();
      SyncResult result = sync();
      if (result != null) {
        listener.accept(result);
      }
      if (toSave != null && writeMark(toSave, isProbe) && rounds.get() == roundsBefore) {
        times.onComplete(); // one sample for a round: its first fsync
      }
    } catch (IOException e) {
      synchronized (this) {
        state = State.FAILED;
        times.setRunning(false);
        notifyAll();
      }
      listener.accept(new SyncResult.SyncFailed(log.fail(e)));
      return;
    }
    boolean again;
    synchronized (this) {
      again = state == State.RUNNING_AND_REQUESTED;
      state = again ? State.RUNNING : State.IDLE;
      times.setRunning(again);
      notifyAll();
    }
    if (again) {
      syncThread.execute(this::round);
    }
  }

  /** Fsyncs all entries and writes the mark. Call it only when no round runs. */
  public void close() throws IOException {
    var _ = sync();
    var _ = writeMark(committed, false);
  }

  /**
   * Fsyncs the entries that are not fsynced yet. Returns null if the log has no hash yet and there
   * is nothing to report.
   */
  private @Nullable SyncResult sync() throws IOException {
    DiskFailedException failed = log.failure();
    if (failed != null) {
      throw new IOException("the disk failed earlier: " + failed.getMessage(), failed);
    }
    LogView view = log.view();
    if (view.last() != log.mark().durableSequence()) {
      long startNanos = System.nanoTime();
      view = log.sync();
      long tookNanos = System.nanoTime() - startNanos;
      pace.synced(view.last() - log.mark().durableSequence(), startNanos, tookNanos);
      roundNanos.addAndGet(tookNanos);
      rounds.incrementAndGet();
      times.onComplete();
    }
    Hash hash = view.lastHash();
    if (hash == null) {
      return null;
    }
    LogView synced = view;
    log.durableMark()
        .update(
            () -> log.generation() == synced.generation(),
            mark ->
                synced.last() > mark.durableSequence()
                    ? mark.withDurable(synced.last(), hash)
                    : mark);
    return new SyncResult.Durable(view.last(), hash, view.generation());
  }

  /** Returns whether the mark needed an fsync. */
  private boolean writeMark(Committed toSave, boolean evenIfSaved) throws IOException {
    MarkFile mark = log.durableMark();
    mark.update(
        () -> toSave.sequence > log.mark().committedSequence(),
        now -> now.withCommitted(toSave.sequence, toSave.hash));
    return mark.save(evenIfSaved);
  }
}
