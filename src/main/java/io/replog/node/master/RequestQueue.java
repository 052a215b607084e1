package io.replog.node.master;

import io.replog.core.Refusal;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.membership.MasterContext;
import io.replog.storage.disk.StorageException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings the requests of clients from their threads to the current {@link Phase}. During a {@link
 * ClockCorrection} it holds them, and then runs them in their order. It also holds the writes that
 * reach a master before its secondaries have had the time to register. Any thread may call the
 * public methods, and only the node's thread the others.
 */
public final class RequestQueue {
  /**
   * The queue of new appends is the one that grows under overload, since all later steps handle
   * many appends at once. It holds 16 appends of each of 64 clients, so that none waits long.
   */
  private static final Refusal.Overloaded QUEUE_FULL = new Refusal.Overloaded(1024);

  private static final Duration EARLY_CHECK = Duration.ofMillis(20);

  private final PhaseMachine phases;
  private final MasterContext context;
  private final Semaphore queuePlaces = new Semaphore(QUEUE_FULL.limit());
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();

  /** Kept apart from {@link #held}, because registrations must pass them. */
  private final ArrayDeque<Runnable> earlyWrites = new ArrayDeque<>();

  private boolean isHolding;

  RequestQueue(PhaseMachine phases, MasterContext context) {
    this.phases = phases;
    this.context = context;
  }

  /** Returns the refusal that a write would get now, or null. */
  public Refusal.@Nullable Overloaded overloaded() {
    return queuePlaces.availablePermits() == 0 ? QUEUE_FULL : null;
  }

  /** Queues a write. Held writes have the limit of waiting ones. */
  public Cancellable enqueue(
      Function<Phase, Cancellable> request,
      Consumer<Refusal> onRefused,
      Executor via,
      Runnable onTaken) {
    if (!queuePlaces.tryAcquire()) {
      onTaken.run();
      onRefused.accept(QUEUE_FULL);
      return () -> {};
    }
    DeferredCancellation handle = new DeferredCancellation();
    Runnable append =
        () -> {
          queuePlaces.release();
          int limit = context.config().appends().maxWaiting();
          if (held.size() + earlyWrites.size() >= limit) {
            onTaken.run();
            onRefused.accept(new Refusal.Overloaded(limit));
            return;
          }
          runOrHoldWrite(
              () -> {
                onTaken.run();
                start(request, onRefused, handle);
              });
        };
    via.execute(() -> context.loop().executeWithLowPriority(() -> afterDelay(append)));
    return handle;
  }

  /** Goes on with a write that has had its place in the queue, after the current task. */
  void resume(Supplier<Cancellable> request, Consumer<Refusal> onRefused) {
    execute(() -> start(_ -> request.get(), onRefused, new DeferredCancellation()));
  }

  /** Runs any other request on the node's thread. */
  public void execute(Runnable request) {
    context.loop().execute(() -> runOrHold(request));
  }

  /**
   * Runs {@code request} on the node's thread, and answers {@code onFailure} if the disk fails. A
   * disk failure can only occur before the request has been answered.
   */
  public <A> void executeOrAnswer(Consumer<A> onResult, A onFailure, Runnable request) {
    execute(
        () -> {
          try {
            request.run();
          } catch (StorageException failure) {
            onResult.accept(onFailure);
            throw failure;
          }
        });
  }

  void hold() {
    isHolding = true;
  }

  boolean isHolding() {
    return isHolding || !held.isEmpty();
  }

  void release() {
    isHolding = false;
    runHeld();
  }

  private void runOrHoldWrite(Runnable write) {
    if (earlyWrites.isEmpty() && !isEarly()) {
      runOrHold(write);
      return;
    }
    earlyWrites.add(write);
    if (earlyWrites.size() == 1) {
      releaseEarlyWrites();
    }
  }

  private boolean isEarly() {
    return context.secondLogGuard().awaitsSecondaries()
        && phases.phase() instanceof ActiveMaster
        && !phases.isRetired();
  }

  private void releaseEarlyWrites() {
    if (isEarly()) {
      context.loop().schedule(EARLY_CHECK, this::releaseEarlyWrites);
      return;
    }
    held.addAll(earlyWrites);
    earlyWrites.clear();
    if (!isHolding) {
      runHeld();
    }
  }

  private void runOrHold(Runnable request) {
    if (isHolding()) {
      held.add(request);
    } else {
      request.run();
    }
  }

  private void afterDelay(Runnable append) {
    if (context.faults().faults().delay().isZero()) {
      append.run();
    } else {
      context.faults().runDelayed(context.loop(), append);
    }
  }

  private void start(
      Function<Phase, Cancellable> request,
      Consumer<Refusal> onRefused,
      DeferredCancellation handle) {
    if (phases.isRetired() && phases.phase() instanceof ActiveMaster) {
      onRefused.accept(new Refusal.NotActive("this master is stopping"));
      return;
    }
    try {
      handle.attach(request.apply(phases.phase()));
    } catch (StorageException failure) {
      // the append has no sequence yet: the failure hit the search for an earlier append with the
      // same key
      onRefused.accept(new Refusal.NotActive(String.valueOf(failure.getMessage())));
      throw failure;
    }
  }

  /** A failure of the disk ends the request that meets it, but must not strand the others. */
  private void runHeld() {
    try {
      while (!held.isEmpty()) {
        held.removeFirst().run();
      }
    } finally {
      if (!held.isEmpty()) {
        context.loop().execute(this::runHeld);
      }
    }
  }
}
