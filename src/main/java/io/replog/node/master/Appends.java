package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.CommitTracker;
import io.replog.core.ConfirmedEntries;
import io.replog.core.Deduplicator;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.Refusal;
import io.replog.core.SequenceTimes;
import io.replog.core.SlewedClock;
import io.replog.core.TokenKeys;
import io.replog.core.WriteConcern;
import io.replog.node.api.Node;
import io.replog.node.api.Stalls;
import io.replog.node.deduplication.DeduplicationWindow;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.master.Admission.Decision;
import io.replog.node.membership.MasterContext;
import io.replog.node.stream.StreamImport;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The appends of an {@link ActiveMaster}, from the request to the answer. {@link #assignSequence}
 * gives an append its sequence and registers a waiter for its write concern. At the end of the turn
 * (one round of the node's thread), or earlier if there are many, the master writes the frames of
 * the turn to the log together, and only then replicates them.
 *
 * <p>On the node's thread only.
 */
final class Appends {
  /**
   * An append that waits for its write concern. Its entries are in the log or will be written at
   * the end of this turn.
   */
  static final class Pending {
    // The fields are copied from the request, since the request would keep the messages in memory.
    private final WriteConcern concern;

    /** The client's {@code j}: whether a copy counts only after its fsync. */
    private final boolean journal;

    private final String token;
    private final @Nullable String key;
    private final Consumer<AppendOutcome> onResult;
    private final long firstSequence;
    private final long lastSequence;
    private final long epoch;
    private final boolean duplicate;
    private long sinceNanos;
    private @Nullable Earlier identified;
    private NodeLoop.@Nullable Timer timeout;
    private CommitTracker.@Nullable Waiter<Pending> waiter;
    private AppendSteps.@Nullable Followed followed;

    /** True once the append was answered. Another thread reads this before it cancels. */
    private volatile boolean completed;

    private Pending(
        AppendRequest request,
        Consumer<AppendOutcome> onResult,
        long firstSequence,
        long lastSequence,
        long epoch,
        boolean duplicate) {
      this.concern = request.concern();
      this.journal = request.journal();
      this.token = Objects.requireNonNullElse(request.token(), "");
      this.key = request.key();
      this.onResult = onResult;
      this.firstSequence = firstSequence;
      this.lastSequence = lastSequence;
      this.epoch = epoch;
      this.duplicate = duplicate;
    }
  }

  private record TokenKey(String token, String identity, Earlier append) {}

  private static final Logger LOG = LoggerFactory.getLogger(Appends.class);

  private static final int MAX_REMEMBERED_TIMES = 4096;

  /**
   * The frames of a turn are written early once they reach this size, in bytes. It limits memory:
   * an entry with an empty message takes four times as much memory as disk space.
   */
  private static final int MAX_TURN_BYTES = 1 << 20;

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final CommitTracker<Pending> tracker;
  private final LongFunction<List<AppendOutcome.Copy>> copies;
  private final Runnable onStored;
  private final Runnable onRefused;
  private final Runnable scheduleEvaluation;
  private final long epoch;
  private final DeduplicationWindow window;
  private final Deduplicator deduplicator;
  private final TokenKeys tokenKeys;

  /** The keys of this turn, which enter {@link #tokenKeys} once the log has their appends. */
  private final List<TokenKey> turnKeys = new ArrayList<>();

  private final SlewedClock clock;
  private final HashChain chain = new HashChain();
  private final List<Frame> frames = new ArrayList<>();
  private int frameBytes;
  private long writtenBytes;
  private final List<Pending> turnAppends = new ArrayList<>();
  private final SequenceTimes appendedTimes = new SequenceTimes(MAX_REMEMBERED_TIMES);
  private final SequenceTimes durableTimes = new SequenceTimes(MAX_REMEMBERED_TIMES);
  private final ConfirmedEntries confirmed;
  private final AppendSteps steps;
  private long lastSequence;
  private Hash lastHash;

  /**
   * @param window must be loaded
   * @param copies returns the copies of a sequence, for the answer
   * @param onStored called after frames were written
   * @param onRefused called after frames could not be written
   * @param scheduleEvaluation makes the master advance the committed sequence and answer the
   *     appends whose write concern is met, at the end of this turn
   */
  Appends(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      long epoch,
      DeduplicationWindow window,
      CommitTracker<Pending> tracker,
      LongFunction<List<AppendOutcome.Copy>> copies,
      Runnable onStored,
      Runnable onRefused,
      Runnable scheduleEvaluation) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.epoch = epoch;
    this.tracker = tracker;
    this.copies = copies;
    this.steps = new AppendSteps(config.appendLog(), loop, localLog, copies);
    this.onStored = onStored;
    this.onRefused = onRefused;
    this.scheduleEvaluation = scheduleEvaluation;
    this.window = window;
    this.deduplicator = window.deduplicator();
    this.tokenKeys = window.tokenKeys();
    this.lastSequence = localLog.lastSequence();
    this.lastHash = localLog.lastHash();
    this.confirmed = new ConfirmedEntries(lastSequence);
    this.clock =
        new SlewedClock(
            loop.nanoTime(),
            loop.currentTimeMillis(),
            localLog.log().lastTimestamp(),
            Appends::logClockJump);
    appendedTimes.beginAfter(lastSequence);
    durableTimes.beginAfter(lastSequence);
  }

  private static void logClockJump(long expectedMillis, long actualMillis) {
    LOG.warn(
        "wall clock jumped: expected={} actual={}; deduplication and retention ignore the jump",
        Instant.ofEpochMilli(expectedMillis),
        Instant.ofEpochMilli(actualMillis));
  }

  /** Called when the master becomes active. */
  void begin(MasterContext context) {
    window.begin(context, this::flush);
  }

  /** Returns the timestamp that an entry gets now. */
  long timestamp() {
    return clock.millis(loop.nanoTime(), loop.currentTimeMillis());
  }

  long clockOffsetMillis() {
    return clock.offsetMillis(loop.nanoTime(), loop.currentTimeMillis());
  }

  AppendSteps steps() {
    return steps;
  }

  SequenceTimes appendedTimes() {
    return appendedTimes;
  }

  SequenceTimes durableTimes() {
    return durableTimes;
  }

  /** Returns a live view of the entries that this master has confirmed to clients. */
  ConfirmedEntries confirmed() {
    return confirmed;
  }

  boolean hasWaitedOver(Duration time) {
    long now = loop.nanoTime();
    return tracker.subjects().anyMatch(pending -> now - pending.sinceNanos > time.toNanos());
  }

  /** Returns null unless an append has waited for longer than {@link Stalls#LIMIT}. */
  Stalls.@Nullable Appends stalled() {
    long now = loop.nanoTime();
    List<Pending> late =
        tracker.subjects().filter(one -> now - one.sinceNanos > Stalls.LIMIT.toNanos()).toList();
    if (late.isEmpty()) {
      return null;
    }
    Pending oldest = Collections.max(late, Comparator.comparingLong(one -> now - one.sinceNanos));
    List<String> awaited =
        copies.apply(oldest.lastSequence).stream()
            .filter(copy -> !(oldest.journal ? copy.durable() : copy.stored()))
            .map(AppendOutcome.Copy::node)
            .sorted()
            .toList();
    return new Stalls.Appends(late.size(), (now - oldest.sinceNanos) / 1_000_000, awaited);
  }

  int waiting() {
    return tracker.waiting();
  }

  /**
   * Looks for an earlier append with the same idempotency key or, if configured, with the same
   * content. The key is looked up first: a reused key with other content is rejected, even if the
   * log has that content from another append. If the earlier append belongs to this turn, this
   * method first writes the frames of this turn to the log.
   *
   * @param keepFrom the nodes may have trimmed the entries below this sequence
   * @return null if the append is new
   */
  @Nullable Decision findDuplicate(AppendRequest request, long keepFrom) {
    String key = request.key();
    Earlier byKey = key == null ? null : findByKey(key, request);
    Earlier earlier =
        byKey == null && config.deduplicateByContent()
            ? deduplicator
                .find(Deduplicator.identityOf(HashChain.ofContent(request.payloads())))
                .orElse(null)
            : byKey;
    String waitsFor = window.waitsFor();
    if (waitsFor != null
        && (key != null ? byKey == null : earlier == null && config.deduplicateByContent())) {
      return Admission.reject(
          new Refusal.NotActive(
              "this master cannot tell yet whether the append repeats an earlier one, because "
                  + waitsFor));
    }
    if (earlier == null) {
      return null;
    }
    if (earlier.firstSequence() > localLog.lastSequence()) {
      flush(); // if the write of the earlier append fails, this append is new
    }
    if (earlier.firstSequence() > localLog.lastSequence()) {
      return null;
    }
    if (key != null && byKey != null && !byKey.hasMessages(key, request.payloads())) {
      return Admission.reject(new Refusal.KeyReused(key, byKey.firstSequence()));
    }
    if (earlier.lastSequence() < keepFrom && request.concern() instanceof WriteConcern.Certified) {
      // no node can sign a trimmed entry, so the append would block the queue for signatures
      return new Decision.Rejected(outcome(duplicate(request, earlier, _ -> {}), false));
    }
    return new Decision.Duplicate(earlier);
  }

  private @Nullable Earlier findByKey(String key, AppendRequest request) {
    String token = request.token();
    String identity = Deduplicator.identityOf(key);
    Earlier own = token == null ? null : tokenKeys.find(token, identity, loop.nanoTime());
    Earlier known = own != null ? own : deduplicator.find(identity).orElse(null);
    if (known != null) {
      return known;
    }
    Earlier unsatisfied =
        window
            .unsatisfiedKeys()
            .find(Objects.requireNonNullElse(token, ""), identity, loop.nanoTime());
    // outside the window, the key is free for other messages
    if (unsatisfied != null && unsatisfied.hasMessages(key, request.payloads())) {
      return unsatisfied;
    }
    if (lastSequence - localLog.lastSequence() > config.appends().deduplicationEntries()) {
      flush(); // a key of this turn has left the window, and is a recent key only once it is stored
    }
    return window.recentKeys().find(key, request);
  }

  /** Answers a duplicate once the earlier append meets the write concern of this request. */
  Node.Cancellable awaitEarlier(
      AppendRequest request, Earlier earlier, Consumer<AppendOutcome> onResult) {
    Pending pending = duplicate(request, earlier, onResult);
    pending.identified = earlier;
    pending.followed = steps.onReceived(request, earlier.firstSequence(), true);
    awaitWriteConcern(pending, request.timeout());
    scheduleEvaluation.run();
    return () -> cancel(pending);
  }

  private static Pending duplicate(
      AppendRequest request, Earlier earlier, Consumer<AppendOutcome> onResult) {
    return new Pending(
        request, onResult, earlier.firstSequence(), earlier.lastSequence(), earlier.epoch(), true);
  }

  /**
   * Gives the append the next sequence and registers its waiter. The end of the turn writes it to
   * the log.
   */
  Node.Cancellable assignSequence(AppendRequest request, Consumer<AppendOutcome> onResult) {
    return assignSequence(request, timestamp(), onResult);
  }

  Node.Cancellable assignSequence(
      AppendRequest request, long timestamp, Consumer<AppendOutcome> onResult) {
    long first = lastSequence + 1;
    Earlier identified = null;
    if (StreamImport.isImport(request)) {
      StreamImport.frames(request).forEach(payloads -> addFrame(request, payloads, timestamp));
    } else if (!request.keys().isEmpty()) {
      request.parts().forEach(part -> addFrame(part, part.payloads(), timestamp));
    } else {
      identified = addFrame(request, request.payloads(), timestamp);
    }
    Pending pending = new Pending(request, onResult, first, lastSequence, epoch, false);
    pending.identified = identified;
    pending.followed = steps.onReceived(request, first, false);
    turnAppends.add(pending);
    awaitWriteConcern(pending, request.timeout());
    if (frameBytes >= MAX_TURN_BYTES) {
      flush();
    } else if (turnAppends.size() == 1) {
      loop.atEndOfTurn(this::flush);
    }
    return () -> cancel(pending);
  }

  /** Returns the frame's append if it has an identity, otherwise null. */
  private @Nullable Earlier addFrame(AppendRequest request, List<byte[]> payloads, long timestamp) {
    Frame frame =
        FrameCodec.encode(
            chain, lastHash, lastSequence + 1, epoch, timestamp, request.key(), payloads);
    frames.add(frame);
    frameBytes += frame.size();
    lastSequence = frame.last().sequence();
    lastHash = frame.last().hash();
    Earlier identified = window.remember(frame);
    if (identified != null && request.key() != null && request.token() != null) {
      turnKeys.add(
          new TokenKey(request.token(), Deduplicator.identityOf(request.key()), identified));
    }
    return identified;
  }

  /**
   * Returns the oldest sequence in the deduplication window, or the next sequence if the window is
   * empty. Includes the windows of all logs that end at the committed sequence or later, since the
   * next master's log may end there. Returns 1 while the window is incomplete.
   */
  long deduplicationWindowStart() {
    deduplicator.committed(localLog.committedSequence());
    return window.waitsFor() == null ? deduplicator.oldest(nextSequence()) : 1;
  }

  /** Returns the sequence that the next append will get. */
  long nextSequence() {
    return lastSequence + 1;
  }

  /** Returns the size of all frames that have got a sequence from this master. */
  long assignedBytes() {
    return writtenBytes + frameBytes;
  }

  /** Answers the appends whose write concern is met. */
  void answerSatisfied() {
    for (CommitTracker.Waiter<Pending> waiter : tracker.satisfied()) {
      Pending pending = waiter.subject();
      confirmed.add(pending.firstSequence, pending.lastSequence);
      answer(pending, true);
    }
  }

  /**
   * Called when the master loses its role. Answers all waiting appends as unknown, never as
   * refused: the next master's log may have them. Drops the frames of this turn that were not
   * written yet.
   */
  void failPending() {
    turnAppends.clear();
    clearFrames();
    for (CommitTracker.Waiter<Pending> waiter : tracker.drain()) {
      Pending pending = waiter.subject();
      cancelTimeout(pending);
      complete(pending, new AppendOutcome.Unknown(pending.firstSequence, pending.epoch));
    }
    steps.end();
    window.end();
  }

  private void awaitWriteConcern(Pending pending, @Nullable Duration timeout) {
    pending.sinceNanos = loop.nanoTime();
    pending.waiter =
        tracker.register(
            pending.lastSequence, pending.concern, pending.journal, pending.token, pending);
    if (timeout != null) {
      pending.timeout = loop.schedule(timeout, () -> endWait(pending));
    }
  }

  /** Returns whether entries of this turn are still to be written and replicated at its end. */
  boolean hasUnwritten() {
    return !frames.isEmpty();
  }

  /** Writes the frames that this turn has collected to the log, with one write. */
  void flush() {
    if (frames.isEmpty()) {
      return;
    }
    List<Pending> written = List.copyOf(turnAppends);
    List<Frame> batch = List.copyOf(frames);
    int batchBytes = frameBytes;
    List<TokenKey> keys = List.copyOf(turnKeys);
    turnAppends.clear();
    clearFrames();
    boolean failedBefore = localLog.log().failure() != null;
    try {
      localLog.append(batch);
    } catch (StorageException e) {
      boolean mayReappear = !failedBefore && !(e instanceof DiskFullException);
      refuseUnwritten(written, batchBytes, e, mayReappear);
      return;
    }
    writtenBytes += batchBytes;
    deduplicator.written();
    for (TokenKey key : keys) {
      tokenKeys.remember(key.token(), key.identity(), key.append(), loop.nanoTime());
    }
    appendedTimes.passed(lastSequence, loop.nanoTime());
    onStored.run();
  }

  private void clearFrames() {
    frames.clear();
    turnKeys.clear();
    frameBytes = 0;
  }

  /**
   * Refuses appends after a failed write, which has left none of their frames in the log. Later
   * appends get their sequences.
   *
   * @param mayReappear true if the disk has failed during the write. A restart may then find the
   *     frames in the file, so the outcome is unknown
   */
  private void refuseUnwritten(
      List<Pending> refused, long refusedBytes, StorageException cause, boolean mayReappear) {
    lastSequence = localLog.lastSequence();
    lastHash = localLog.lastHash();
    deduplicator.truncateAfter(lastSequence, refusedBytes);
    onRefused.run();
    Refusal refusal =
        cause instanceof DiskFullException
            ? new Refusal.DiskFull(String.valueOf(cause.getMessage()))
            : new Refusal.DiskFailed(String.valueOf(cause.getMessage()));
    for (Pending pending : refused) {
      stopWaiting(pending);
      cancelTimeout(pending);
      complete(
          pending,
          mayReappear
              ? new AppendOutcome.Unknown(pending.firstSequence, pending.epoch)
              : new AppendOutcome.Refused(refusal));
    }
  }

  /**
   * Answers an append that has timed out or whose client went away. Waits for the end of the turn,
   * since an acknowledgement that arrives in the same turn may still satisfy the append.
   */
  private void endWait(Pending pending) {
    pending.timeout = null;
    scheduleEvaluation.run();
    loop.atEndOfTurn(
        () -> {
          if (!pending.completed) {
            stopWaiting(pending);
            rememberUnsatisfied(pending);
            answer(pending, false);
          }
        });
  }

  private void rememberUnsatisfied(Pending pending) {
    if (pending.key != null
        && pending.identified != null
        && pending.lastSequence <= localLog.lastSequence()) {
      String identity = Deduplicator.identityOf(pending.key);
      window
          .unsatisfiedKeys()
          .remember(pending.token, identity, pending.identified, loop.nanoTime());
    }
  }

  /**
   * Stops waiting because the client went away. The message stays in the log, and the outcome is
   * the same as after a timeout. Called on any thread; returns at once if the append was answered.
   */
  private void cancel(Pending pending) {
    if (pending.completed) {
      return;
    }
    loop.execute(
        () -> {
          cancelTimeout(pending);
          endWait(pending);
        });
  }

  private void stopWaiting(Pending pending) {
    if (pending.waiter != null) {
      tracker.remove(pending.waiter);
    }
  }

  private void answer(Pending pending, boolean satisfied) {
    cancelTimeout(pending);
    complete(pending, outcome(pending, satisfied));
  }

  private Appended outcome(Pending pending, boolean satisfied) {
    return new Appended(
        pending.firstSequence,
        pending.lastSequence,
        pending.epoch,
        pending.concern,
        pending.journal,
        satisfied,
        localLog.committedSequence() >= pending.lastSequence,
        pending.duplicate,
        copies.apply(pending.lastSequence));
  }

  private void complete(Pending pending, AppendOutcome outcome) {
    pending.completed = true;
    if (pending.followed != null) {
      steps.onAnswered(pending.followed, outcome);
    }
    pending.onResult.accept(outcome);
  }

  private static void cancelTimeout(Pending pending) {
    if (pending.timeout != null) {
      pending.timeout.cancel();
      pending.timeout = null;
    }
  }
}
