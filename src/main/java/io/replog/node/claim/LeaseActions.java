package io.replog.node.claim;

import io.replog.core.stream.JobState;
import io.replog.core.stream.JobState.Hold;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.node.api.Node;
import io.replog.node.claim.LeaseAction.Done;
import io.replog.node.claim.LeaseAction.Outcome;
import io.replog.node.claim.LeaseAction.Rejected;
import io.replog.node.claim.LeaseAction.Skip;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Carries out {@link LeaseAction}s on the node's thread, once the master has confirmed its role.
 */
record LeaseActions(Node node, NodeLoop loop, Leases leases, JobWrites jobs, ClaimLimits limits) {
  static final Outcome HAS_MOVED =
      conflict(
          "the lease has ended: the position has changed or the stream was deleted. Or the lease"
              + " belongs to another reader or stream");

  /** How long a skip waits for a majority. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private static final String MAY_BE_GOOD =
      "the next append has not failed alone, so it may be a good one. After a failure, the master"
          + " hands out one append at a time: retry a parked job, and let the workers run until one"
          + " append has failed. To skip the next append anyway, for example because its job hangs"
          + " or wakes on appends, add --force to the command, or \"force\":true to the body";

  void run(String reader, String name, LeaseAction action, Consumer<Outcome> onOutcome) {
    switch (action) {
      case LeaseAction.Renew(String id) ->
          withLease(reader, name, id, Set.of(), onOutcome, _ -> renew(reader, name, id, onOutcome));
      case LeaseAction.Release(String id) ->
          withLease(
              reader,
              name,
              id,
              Set.of(),
              onOutcome,
              lease -> {
                leases.giveBack(lease, Duration.ZERO);
                onOutcome.accept(new Done());
              });
      case LeaseAction.Fail fail ->
          withLease(
              reader,
              name,
              fail.lease(),
              Set.of(Hold.PAUSED, Hold.PARKED),
              onOutcome,
              lease -> jobs.fail(lease, fail, onOutcome));
      case LeaseAction.Defer defer ->
          withLease(
              reader,
              name,
              defer.lease(),
              Set.of(Hold.DEFERRED),
              onOutcome,
              lease -> jobs.defer(lease, defer, onOutcome));
      case LeaseAction.Park(String id, String error) ->
          withLease(
              reader,
              name,
              id,
              Set.of(Hold.PARKED),
              onOutcome,
              lease -> jobs.park(lease, error, onOutcome));
      case LeaseAction.Retry(Offset from, boolean isOnlyFailed) ->
          atPosition(
              reader, name, from, onOutcome, row -> retry(reader, row, isOnlyFailed, onOutcome));
      case Skip skip ->
          atPosition(
              reader, name, skip.from(), onOutcome, row -> skip(reader, row, skip, onOutcome));
    }
  }

  /** Counts a lease as a use of its stream, so that a later master knows of that. */
  void noteUse(@Nullable StreamRow row) {
    if (row != null && row.settings().ttlSeconds() != null) {
      node.streams().renew(row.name());
    }
  }

  /**
   * Passes on the running lease with this id, which it adopts if necessary; or else answers.
   *
   * @param results what the action leaves in the job's state, by which its repetition is known
   */
  private void withLease(
      String reader,
      String name,
      String text,
      Set<Hold> results,
      Consumer<Outcome> onOutcome,
      Consumer<Lease> next) {
    Lease lease = leases.running(reader, name, text);
    if (lease != null) {
      next.accept(lease);
      return;
    }
    LeaseId id = LeaseId.parse(text);
    StreamRow row = node.streams().row(name);
    if (id == null) {
      onOutcome.accept(
          conflict("the lease is unknown; send the member \"lease\" of a claimed page"));
    } else if (row == null || !id.fits(reader, row) || node.streams().isBeingDeleted(row)) {
      onOutcome.accept(HAS_MOVED);
    } else if (id.isLeaseOf(row.job(reader)) && results.contains(row.job(reader).hold())) {
      onOutcome.accept(new Done());
    } else if (id.epoch() == node.cluster().epoch() || !leases.mayAdopt(reader, row, id)) {
      onOutcome.accept(conflict("the lease has ended, and another worker may have the page"));
    } else if (leases.size() >= limits.leases()) {
      onOutcome.accept(new Claim.TooMany("leases", limits.leases()));
    } else {
      next.accept(leases.adopt(reader, row, id));
    }
  }

  private void renew(String reader, String name, String id, Consumer<Outcome> onOutcome) {
    leases.renew(reader, name, id);
    noteUse(node.streams().row(name));
    onOutcome.accept(new Done());
  }

  private void retry(
      String reader, StreamRow row, boolean isOnlyFailed, Consumer<Outcome> onOutcome) {
    leases.endPause(reader, row.name());
    long now = loop.currentTimeMillis();
    UnaryOperator<JobState> retried =
        job ->
            job.dueMillis(row.end().n()) <= now || (isOnlyFailed && job.hold() == Hold.DEFERRED)
                ? job
                : job.retried();
    if (retried.apply(row.job(reader)).equals(row.job(reader))) {
      onOutcome.accept(new Done());
    } else {
      jobs.change(
          new Lease(reader, row, loop.nanoTime()),
          retried,
          outcome ->
              onOutcome.accept(
                  outcome instanceof StreamOutcome.ReaderStored
                      ? new Done()
                      : new Rejected(outcome)));
    }
  }

  private void atPosition(
      String reader,
      String name,
      Offset from,
      Consumer<Outcome> onOutcome,
      Consumer<StreamRow> next) {
    StreamRow row = node.streams().row(name);
    if (row == null || row.gone()) {
      onOutcome.accept(
          new Rejected(row == null ? new StreamOutcome.NotFound() : new StreamOutcome.Gone()));
    } else if (StreamRules.isSameOffset(from, row.position(reader))) {
      next.accept(row);
    } else {
      onOutcome.accept(new Rejected(new StreamOutcome.WrongOffset(row.position(reader))));
    }
  }

  /** The new position ends the lease, the pause and the attempts, as a finish does. */
  private void skip(String reader, StreamRow row, Skip skip, Consumer<Outcome> onOutcome) {
    Offset position = row.position(reader);
    if (position.n() >= row.end().n()) {
      onOutcome.accept(conflict("the reader is at the stream's end, and has nothing to skip"));
      return;
    }
    JobState job = leases.job(reader, row);
    var _ =
        skip.pages()
            .read(row.forReads(), position, Claim.Width.ONE)
            .whenComplete(
                (page, failure) ->
                    loop.execute(
                        () -> {
                          if (failure != null) {
                            onOutcome.accept(new Claim.Unreadable(failure));
                          } else if (!skip.isForced() && mayBeGood(page, job)) {
                            onOutcome.accept(conflict(MAY_BE_GOOD));
                          } else {
                            store(reader, row.name(), page.next(), skip, onOutcome);
                          }
                        }));
  }

  /**
   * Returns whether a page of one append has data that has not failed alone. The position does not
   * tell which append that is, because a cap moves the append that follows the beginning.
   */
  private static boolean mayBeGood(Claim.Extent page, JobState job) {
    Offset next = page.next();
    return !page.isGone() && next != null && next.n() != job.failedAloneUntil();
  }

  private void store(
      String reader, String name, @Nullable Offset next, Skip skip, Consumer<Outcome> onOutcome) {
    if (next == null) {
      onOutcome.accept(new LeaseAction.Damaged());
      return;
    }
    var position = new StreamRequest.StoreReader(reader, next, skip.from());
    var _ =
        node.streams()
            .write(
                new StreamRequest(name, position, WRITE_TIMEOUT, skip.token()),
                outcome ->
                    onOutcome.accept(
                        outcome instanceof StreamOutcome.ReaderStored
                            ? new LeaseAction.Skipped(next)
                            : new Rejected(outcome)),
                loop::execute,
                () -> {},
                skip.readers());
  }

  private static Outcome conflict(String why) {
    return new Rejected(new StreamOutcome.Conflict(why));
  }
}
