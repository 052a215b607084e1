package io.replog.node.claim;

import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.StoreJob;
import io.replog.node.api.Node;
import io.replog.node.claim.LeaseAction.Done;
import io.replog.node.claim.LeaseAction.Outcome;
import io.replog.node.claim.LeaseAction.Rejected;
import io.replog.node.claim.LeaseAction.WaitRefused;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Ends leases with an entry that stores the job's attempts and its wait. The stream stays held
 * until the table has that entry. On the node's thread only.
 */
record JobWrites(Node node, NodeLoop loop, Leases leases) {
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

  /** How long claims pass over a stream whose entry the master could not store for certain. */
  private static final Duration TRY_AGAIN = Duration.ofSeconds(5);

  private static final String EXPIRED = "the lease has ended without a result from its worker";

  /** Without room for an entry, the attempt and the pause stay in memory. */
  void fail(Lease lease, LeaseAction.Fail action, Consumer<Outcome> onOutcome) {
    long doubled = FIRST_PAUSE.toMillis() << Math.min(lease.job.attempts(), 20);
    Duration pause =
        action.pause() == null
            ? Duration.ofMillis(Math.min(doubled, LONGEST_PAUSE.toMillis()))
            : action.pause();
    JobState paused = lease.failed().paused(loop.currentTimeMillis() + pause.toMillis());
    storeFailure(
        lease,
        paused,
        action.error(),
        outcome -> {
          if (outcome instanceof WaitRefused) {
            leases.endInMemory(lease, paused, pause);
          } else if (isNotStored(outcome)) {
            leases.resume(lease);
          }
          onOutcome.accept(outcome instanceof WaitRefused ? new Done() : outcome);
        });
  }

  /** Counts the attempt of a lease that has run out. */
  void expire(Lease lease) {
    JobState failed = lease.expired();
    storeFailure(
        lease,
        failed,
        EXPIRED,
        outcome -> {
          if (isNotStored(outcome)) {
            leases.endInMemory(lease, failed, Duration.ZERO);
          }
        });
  }

  void defer(Lease lease, LeaseAction.Defer action, Consumer<Outcome> onOutcome) {
    long now = loop.currentTimeMillis();
    long until = Math.max(now, action.isRelative() ? now + action.millis() : action.millis());
    JobState deferred =
        lease.ended().deferred(until, action.wakesOnAppend() ? lease.seenUntil() : 0);
    storeOrResume(lease, deferred, "", onOutcome);
  }

  void park(Lease lease, String error, Consumer<Outcome> onOutcome) {
    storeOrResume(lease, lease.failed().parked(), error, onOutcome);
  }

  /** Parks the job of a reserved stream, whose attempts are used up. */
  void parkUsedUp(Lease lease) {
    store(
        lease,
        lease.job.parked(),
        lease.error,
        outcome -> {
          if (isNotStored(outcome)) {
            leases.endInMemory(lease, lease.job, TRY_AGAIN);
          }
        });
  }

  /** Changes the state of a job at a position, whatever lease it has. */
  void change(Lease at, UnaryOperator<JobState> change, Consumer<StreamOutcome> onOutcome) {
    var action = new StoreJob(at.reader, at.streamId, at.from, change);
    var _ =
        node.streams()
            .write(
                new StreamRequest(at.name, action, null, null),
                onOutcome,
                Runnable::run,
                () -> {},
                Runnable::run);
  }

  /** A job that the master cannot park still gets its attempt. */
  private void storeFailure(
      Lease lease, JobState failed, String error, Consumer<Outcome> onOutcome) {
    if (!Lease.isUsedUp(failed, lease.maxAttempts)) {
      store(lease, failed, error, onOutcome);
      return;
    }
    store(
        lease,
        failed.parked(),
        error,
        outcome -> {
          if (outcome instanceof WaitRefused && lease.state == Lease.State.STORING) {
            store(lease, failed, error, onOutcome);
          } else {
            onOutcome.accept(outcome);
          }
        });
  }

  private void storeOrResume(
      Lease lease, JobState next, String error, Consumer<Outcome> onOutcome) {
    store(
        lease,
        next,
        error,
        outcome -> {
          if (isNotStored(outcome)) {
            leases.resume(lease);
          }
          onOutcome.accept(outcome);
        });
  }

  private void store(Lease lease, JobState next, String error, Consumer<Outcome> onOutcome) {
    leases.beginStoring(lease, next, error);
    change(
        lease,
        _ -> next,
        stored -> {
          Outcome outcome = outcomeOf(stored);
          if (!isNotStored(outcome)) {
            leases.awaitEntry(lease, TRY_AGAIN);
          }
          onOutcome.accept(outcome);
        });
  }

  /** Returns false if the job has its new state, or may get it, or is done or gone. */
  private static boolean isNotStored(Outcome outcome) {
    return outcome instanceof WaitRefused
        || (outcome instanceof Rejected(StreamOutcome.Failed(AppendOutcome cause))
            && (cause instanceof AppendOutcome.Refused
                || cause.equals(new AppendOutcome.Injected(false))));
  }

  private static Outcome outcomeOf(StreamOutcome outcome) {
    String lasting = lastingRefusal(outcome);
    if (lasting != null) {
      return new WaitRefused(lasting);
    }
    return switch (outcome) {
      case StreamOutcome.ReaderStored() -> new Done();
      case StreamOutcome.Failed failed -> new Rejected(failed);
      default -> LeaseActions.HAS_MOVED;
    };
  }

  private static @Nullable String lastingRefusal(StreamOutcome outcome) {
    return switch (outcome) {
      case StreamOutcome.Conflict(String why) -> why;
      case StreamOutcome.TableFull _ -> "the streams use all of replog.streams.memory";
      default -> outcome.refusal() instanceof Refusal.DiskFull(String detail) ? detail : null;
    };
  }
}
