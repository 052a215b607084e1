package io.replog.node.stream;

import static java.util.Objects.requireNonNull;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.core.stream.Commit;
import io.replog.core.stream.Offset;
import io.replog.core.stream.OffsetCheck;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.SetLifetime;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.history.ReadExecutor;
import io.replog.node.api.MasterApi.NotMaster;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stream requests of the active master, from the request to the answer. {@link StreamRules}
 * decides each on the {@link StreamOverlay}. A write becomes one frame of the {@link MasterLog}. An
 * answer that writes nothing waits until the entries that it relies on are committed, and a quorum
 * has confirmed that this master still leads; otherwise it could report a state that later
 * vanishes.
 *
 * <p>On the node's thread only.
 */
public final class StreamWrites {
  private static final WriteConcern MAJORITY = new WriteConcern.Majority();

  private static final Duration FENCE_PATIENCE = Duration.ofSeconds(10);
  private static final Duration FENCE_POLL = Duration.ofMillis(50);

  private final MasterContext context;
  private final MasterLog log;
  private final StreamHeadroom headroom;
  private final StreamOverlay overlay;
  private final StreamUpkeep upkeep;
  private final OffsetChecks checks;
  private final Supplier<@Nullable Refusal> fence;
  private final Set<Wait> waits = new LinkedHashSet<>();

  /** A request that waits without having written anything, so that its client may repeat it. */
  private final class Wait {
    private final Consumer<StreamOutcome> onResult;
    private final DeferredCancellation handle = new DeferredCancellation();
    private final NodeLoop.@Nullable Timer timer;
    private final long sinceNanos = context.loop().nanoTime();
    private Cancellable forCommit = () -> {};
    private OffsetChecks.@Nullable Check check;

    Wait(@Nullable Duration timeout, Consumer<StreamOutcome> onResult) {
      this.onResult = onResult;
      this.timer = timeout == null ? null : context.loop().schedule(timeout, this::giveUp);
      waits.add(this);
    }

    /** Returns the handle with which the client ends this wait, or the step that follows it. */
    Cancellable handle() {
      return () -> {
        handle.close();
        context.loop().execute(this::giveUp);
      };
    }

    void afterCommitOf(long sequence, Runnable next) {
      if (waits.contains(this)) {
        forCommit = context.localLog().streams().await(sequence, next);
      }
    }

    void giveUp() {
      refuse(new Refusal.NotActive("no majority has confirmed the state of the stream in time"));
    }

    void refuse(Refusal why) {
      answer(StreamOutcome.refused(why));
    }

    void answer(StreamOutcome outcome) {
      if (end()) {
        onResult.accept(outcome);
      }
    }

    /** Returns false if the wait had ended before. */
    boolean end() {
      if (!waits.remove(this)) {
        return false;
      }
      if (timer != null) {
        timer.cancel();
      }
      forCommit.close();
      if (check != null) {
        check.cancel();
        check = null;
      }
      return true;
    }
  }

  /**
   * @param fence returns why the master takes no caps and cuts now
   */
  public StreamWrites(
      MasterContext context,
      MasterLog log,
      StreamHeadroom headroom,
      StreamOverlay overlay,
      Supplier<@Nullable Refusal> fence) {
    this.fence = fence;
    this.context = context;
    this.log = log;
    this.headroom = headroom;
    this.overlay = overlay;
    OwnAppends own = new OwnAppends(context, log, overlay, headroom, this::appendOwn);
    this.upkeep = new StreamUpkeep(context, log, overlay, headroom, own);
    this.checks = new OffsetChecks(context.history().wholeLog(), context.loop());
  }

  /** Called when the master becomes active. */
  public void begin() {
    if (context.config().streams().enabled()) {
      upkeep.begin();
    }
  }

  /** Called at every heartbeat. */
  public void tick() {
    overlay.dropApplied();
    upkeep.tick();
  }

  /** Called when the master loses its role. */
  public void end() {
    upkeep.end();
    context.localLog().streams().recent().withdrawAfter(0); // they return if they are committed
    for (Wait wait : List.copyOf(waits)) {
      wait.refuse(new Refusal.NotActive("this master has lost its role"));
    }
  }

  /** Returns whether streams are enabled, and the overlay has all their rows. */
  boolean isReady() {
    return upkeep.isReady();
  }

  /** Returns whether requests must still wait for the table. */
  public boolean isStarting() {
    return context.config().streams().enabled() && !isReady();
  }

  /** Returns whether the end of this epoch would lose a renewal of a TTL. */
  public boolean hasUnrecordedUses() {
    return upkeep.uses().hasUnrecordedUses();
  }

  /** Called when the master begins to hold requests, in order to end its epoch. */
  public void recordClock() {
    upkeep.recordClock();
  }

  /** Returns the number of requests that wait here, and not in the {@link MasterLog}. */
  public int waiting() {
    return waits.size();
  }

  /** Returns whether one of these requests has waited for longer than a time. */
  public boolean hasWaitedOver(Duration time) {
    long now = context.loop().nanoTime();
    return waits.stream().anyMatch(wait -> now - wait.sinceNanos > time.toNanos());
  }

  /** Restarts the TTL of a stream that a client has read. */
  public void renew(String name) {
    if (context.config().streams().enabled()) {
      upkeep.uses().renew(name);
    }
  }

  public boolean isBeingDeleted(StreamRow row) {
    return overlay.hasDeleted(row);
  }

  public void onOffsetRead(StreamRow row, Offset offset) {
    checks.remember(row, offset);
  }

  public Cancellable write(
      StreamRequest request, Consumer<StreamOutcome> onResult, ReadExecutor readers) {
    String name = request.name(); // the callback must not keep the body in memory
    List<String> used = usedBy(request);
    request.parts().forEach(upkeep::onRequest);
    return admit(
        request,
        outcome -> {
          if (outcome instanceof StreamOutcome.Deleted) {
            upkeep.onDeleted(name);
          } else if (mayBeUnrecorded(outcome)) {
            used.forEach(this::renew);
          }
          onResult.accept(outcome);
        },
        readers);
  }

  private static List<String> usedBy(StreamRequest request) {
    return switch (request.action()) {
      case Create create when create.fork() != null -> List.of(create.fork().source());
      case StreamRequest.Delete _ -> List.of();
      case Commit commit -> commit.writes().stream().map(StreamRequest::name).toList();
      default -> List.of(request.name());
    };
  }

  /** Returns whether a request counts as a use, although no entry may say so. */
  private static boolean mayBeUnrecorded(StreamOutcome outcome) {
    return outcome instanceof StreamOutcome.Failed
        || outcome instanceof StreamOutcome.TableFull
        || outcome instanceof StreamOutcome.ReaderStored
        || outcome instanceof StreamOutcome.Cut
        || outcome instanceof StreamOutcome.Committed
        || (outcome instanceof StreamOutcome.Appended appended && appended.isDuplicate());
  }

  private Cancellable admit(
      StreamRequest request, Consumer<StreamOutcome> onResult, ReadExecutor readers) {
    int limit = context.config().appends().maxWaiting();
    if (!context.config().streams().enabled()) {
      return answerNow(new StreamOutcome.Disabled(), onResult);
    }
    for (StreamRequest part : request.parts()) {
      if (part.setsPastLifetime(context.loop().currentTimeMillis())) {
        return answerNow(lifetimeIsOver(part), onResult);
      }
    }
    if (waiting() + log.waiting() >= limit) {
      return refuseNow(new Refusal.Overloaded(limit), onResult);
    }
    if (!upkeep.isReady()) {
      return refuseNow(
          new Refusal.NotActive("this master still reads its log to find the streams in it"),
          onResult);
    }
    if (needsFence(request) && !context.config().mayCompact()) {
      return refuseNow(new Refusal.CompactionOff(), onResult);
    }
    return decide(request, null, onResult, readers);
  }

  private static StreamOutcome lifetimeIsOver(StreamRequest write) {
    return new StreamOutcome.Invalid(
        "a TTL of 0 or a time in the past would delete the stream at once. "
            + (write.action() instanceof SetLifetime
                ? "To delete it, send DELETE /v1/stream/NAME; to keep it for ever, call keep, which"
                    + " is DELETE /v1/lifetimes/NAME"
                : "To keep " + write.name() + " for ever, create it without ttl and expiresAt"));
  }

  /** A client may repeat the creation of a stream with caps while compaction is paused. */
  private boolean needsFence(StreamRequest request) {
    if (request.action() instanceof Commit commit) {
      return commit.writes().stream().anyMatch(this::needsFence);
    }
    Create create = request.creation();
    if (create != null && !create.caps().isNone()) {
      StreamRow row = overlay.row(request.name());
      return row == null || (request.action() instanceof Create && row.settings().caps().isNone());
    }
    return request.action() instanceof StreamRequest.Cut;
  }

  private Cancellable decide(
      StreamRequest request,
      @Nullable OffsetCheck check,
      Consumer<StreamOutcome> onResult,
      ReadExecutor readers) {
    StreamRules.Decision decision = upkeep.rules().decide(request, check);
    if (!(decision instanceof StreamRules.Write)
        && reliedOn(request) > context.localLog().lastSequence()) {
      log.flush(); // if the disk refuses these entries, others get their sequences
      decision = upkeep.rules().decide(request, check);
    }
    return switch (decision) {
      case StreamRules.Write _ when needsFence(request) && fence.get() != null -> {
        // only a request that would write may begin the fence
        Wait wait = new Wait(null, onResult);
        awaitFence(request, wait, readers);
        yield wait.handle();
      }
      case StreamRules.Write write -> append(request, write, onResult);
      case StreamRules.Answer(StreamOutcome outcome) -> confirm(request, outcome, onResult);
      case StreamRules.ReadSource(StreamRow source, int part)
          when checks.takeKnown(source, request.parts().get(part)) -> {
        OffsetCheck valid = new OffsetCheck.Valid(source);
        yield decide(request.withCheck(part, valid), valid, onResult, readers);
      }
      case StreamRules.ReadSource(StreamRow source, int part) -> {
        Wait wait = new Wait(request.timeout(), onResult);
        wait.check =
            checks.prepare(
                source,
                request.parts().get(part).action(),
                readers,
                (found, onDone) ->
                    decideAgain(request.withCheck(part, found), found, wait, readers, onDone),
                wait::refuse);
        wait.afterCommitOf(reliedOn(request), wait.check::start);
        yield wait.handle();
      }
    };
  }

  /**
   * Decides the request again once the fence is passed, or refuses it with what holds the fence.
   */
  private void awaitFence(StreamRequest request, Wait wait, ReadExecutor readers) {
    if (!waits.contains(wait)) {
      return;
    }
    Refusal unfenced = fence.get();
    Duration timeout = request.timeout();
    Duration waited = Duration.ofNanos(context.loop().nanoTime() - wait.sinceNanos);
    if (unfenced == null) {
      wait.end();
      wait.handle.attach(admit(request, wait.onResult, readers));
    } else if (waited.compareTo(FENCE_PATIENCE) >= 0
        || (timeout != null && waited.compareTo(timeout) >= 0)) {
      wait.refuse(unfenced);
    } else {
      context.loop().schedule(FENCE_POLL, () -> awaitFence(request, wait, readers));
    }
  }

  /** Returns the last entry that has changed one of the request's streams or its source, or 0. */
  private long reliedOn(StreamRequest request) {
    if (request.action() instanceof Commit commit) {
      return commit.writes().stream().mapToLong(this::reliedOn).max().orElseThrow();
    }
    long sequence = overlay.sequenceOf(request.name());
    return request.action() instanceof Create create && create.fork() != null
        ? Math.max(sequence, overlay.sequenceOf(create.fork().source()))
        : sequence;
  }

  private Cancellable append(
      StreamRequest request, StreamRules.Write write, Consumer<StreamOutcome> onResult) {
    long timestamp = log.timestamp();
    write.frame().stamp(timestamp);
    AppendRequest append = toAppend(write.frame(), request.timeout(), request.token());
    Refusal refusal = refusal(request, append.frameBytes(), write.addedBytes());
    if (refusal != null) {
      return refuseNow(refusal, onResult);
    }
    long limit = context.config().streams().memoryBytes();
    if (write.addedBytes() > 0 && overlay.memoryBytes() + write.addedBytes() > limit) {
      StreamApplier table = context.localLog().streams();
      boolean isMostlyProducers = table.producerBytes() > table.memoryBytes() / 2;
      return answerNow(new StreamOutcome.TableFull(limit, isMostlyProducers), onResult);
    }
    StreamOutcome success = write.outcome(); // the callback must not keep the frame in memory
    upkeep.uses().claimRoom();
    List<Runnable> upkeeps = new ArrayList<>(0);
    for (StreamRequest part : request.parts()) {
      String name = part.name();
      StreamRow after = write.frame().rows().get(name);
      if (part.creation() != null && after != null && overlay.row(name) == null) {
        upkeeps.add(() -> upkeep.onCreated(name));
      } else if (part.action() instanceof SetLifetime) {
        upkeeps.add(() -> upkeep.onLifetimeChanged(name));
      } else if (part.leavesDataAlone()
          && hasTtl(after)
          && requireNonNull(overlay.row(name)).isInWork()) {
        upkeeps.add(() -> upkeep.onPositionChanged(name));
      }
    }
    long first = log.nextSequence();
    Cancellable handle =
        log.append(append, timestamp, outcome -> onResult.accept(outcomeOf(outcome, success)));
    boolean hasSequence = record(write.frame(), first, write.addedBytes());
    if (hasSequence) {
      context.localLog().streams().recent().onSequenced(log.nextSequence() - 1, write);
      upkeeps.forEach(Runnable::run);
    }
    return handle;
  }

  private static boolean changesOnlyReaders(StreamRequest request) {
    return request.action() instanceof Commit commit
        ? commit.writes().stream().allMatch(StreamRequest::leavesDataAlone)
        : request.leavesDataAlone();
  }

  private static boolean hasTtl(@Nullable StreamRow row) {
    return row != null && row.settings().ttlSeconds() != null;
  }

  /**
   * Cuts and readers that exist may use the reserve, so that a worker can drain its stream. So may
   * the end of an expiry, or the stream would be lost. A TTL may not, because it records a use.
   */
  private @Nullable Refusal refusal(StreamRequest request, long frameBytes, long tableBytes) {
    if (overlay.isCrowded()) {
      return new Refusal.NotActive(
          "too many writes to streams with many producers wait for a majority");
    }
    if (request.action() instanceof StreamRequest.Delete) {
      return log.refusalOfDeletion();
    }
    Refusal refusal = log.refusalOfAll();
    if (refusal != null) {
      return refusal;
    }
    return request.action() instanceof StreamRequest.Cut
            || (tableBytes == 0 && changesOnlyReaders(request))
            || (request.action() instanceof SetLifetime lifetime && lifetime.ttlSeconds() == null)
        ? headroom.refusalWithinShare(frameBytes)
        : headroom.refusalOfStream(frameBytes, tableBytes);
  }

  /** Begins a frame for {@link #appendOwn}, which must follow before any other append. */
  StreamFrame newFrame() {
    return new StreamFrame(log.nextSequence());
  }

  /** Appends a frame that no client waits for. If that fails, a later scan finds its streams. */
  void appendOwn(StreamFrame frame, Consumer<AppendOutcome> onResult) {
    long first = log.nextSequence();
    log.appendOwn(toAppend(frame, null, null), onResult);
    record(frame, first, 0);
  }

  /** Adds the frame's rows to the overlay, unless a fault or the disk has refused it already. */
  private boolean record(StreamFrame frame, long firstSequence, long addedBytes) {
    boolean hasSequence = log.nextSequence() > firstSequence;
    if (hasSequence) {
      overlay.put(frame.rows(), log.nextSequence() - 1, addedBytes);
    }
    return hasSequence;
  }

  /** The protocol cannot withdraw an offset, so a majority must have each write on disk. */
  private static AppendRequest toAppend(
      StreamFrame frame, @Nullable Duration timeout, @Nullable String token) {
    return new AppendRequest(
        frame.payloads(), MAJORITY, true, timeout, null, StreamEntry.KEY, token);
  }

  private static StreamOutcome outcomeOf(AppendOutcome outcome, StreamOutcome success) {
    if (outcome instanceof AppendOutcome.Appended appended) {
      return appended.satisfied()
          ? success
          : new StreamOutcome.Failed(
              new AppendOutcome.Unknown(appended.firstSequence(), appended.epoch()));
    }
    return new StreamOutcome.Failed(outcome);
  }

  private Cancellable confirm(
      StreamRequest request, StreamOutcome outcome, Consumer<StreamOutcome> onResult) {
    if (log.refusalOfAll() instanceof Refusal.NotActive founding) {
      return refuseNow(founding, onResult); // a founder has no quorum to ask yet
    }
    Wait wait = new Wait(request.timeout(), onResult);
    long relied = reliedOn(request);
    log.requestReadIndex(
        permit -> {
          switch (permit) {
            case ReadPermit.Granted _ -> wait.afterCommitOf(relied, () -> wait.answer(outcome));
            case ReadPermit.NoQuorum(int needed, int available) ->
                wait.refuse(new Refusal.NoQuorum(needed, available));
            case ReadPermit.Overloaded _ ->
                wait.refuse(new Refusal.Overloaded(context.config().appends().maxWaiting()));
            case NotMaster(var active) -> wait.refuse(new Refusal.NotMaster(active));
          }
        });
    return wait.handle();
  }

  private void decideAgain(
      StreamRequest request, OffsetCheck check, Wait wait, ReadExecutor readers, Runnable onDone) {
    if (!wait.end()) {
      onDone.run();
      return;
    }
    if (reliedOn(request) > context.localLog().lastSequence()
        && check instanceof OffsetCheck.ForkStart) {
      log.flush(); // a refusal of the disk could bring another source back
    }
    StreamRow source = overlay.row(check.source().name());
    if (source != null && source.id() == check.source().id()) {
      wait.handle.attach(decide(request, check, wait.onResult.andThen(_ -> onDone.run()), readers));
    } else {
      onDone.run(); // the check of a recreated stream needs this place
      wait.handle.attach(decide(request, null, wait.onResult, readers));
    }
  }

  private static Cancellable refuseNow(Refusal why, Consumer<StreamOutcome> onResult) {
    return answerNow(StreamOutcome.refused(why), onResult);
  }

  private static Cancellable answerNow(StreamOutcome outcome, Consumer<StreamOutcome> onResult) {
    onResult.accept(outcome);
    return () -> {};
  }
}
