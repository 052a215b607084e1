package io.replog.node.claim;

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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries out {@link LeaseAction}s on the node's thread, once the master has confirmed its role.
 */
record LeaseActions(Node node, NodeLoop loop, Leases leases, ClaimLimits limits) {
  /** How long a skip waits for a majority. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private static final String MAY_BE_GOOD =
      "the next append has not failed alone, so it may be a good one. After a failure, the master"
          + " hands out one append at a time: let the workers run until one has failed. To skip the"
          + " next append anyway, for example because its job hangs, add --force to the command, or"
          + " \"force\":true to the body";

  void run(String reader, String name, LeaseAction action, Consumer<Outcome> onOutcome) {
    switch (action) {
      case LeaseAction.Renew(String id) ->
          onOutcome.accept(withLease(reader, name, id, _ -> leases.renew(reader, name, id)));
      case LeaseAction.Release(String id) ->
          onOutcome.accept(
              withLease(reader, name, id, lease -> leases.giveBack(lease, Duration.ZERO)));
      case LeaseAction.Fail(String id, String error, var pause) ->
          onOutcome.accept(withLease(reader, name, id, lease -> leases.fail(lease, error, pause)));
      case LeaseAction.Retry(Offset from) ->
          atPosition(
              reader,
              name,
              from,
              onOutcome,
              _ -> {
                leases.endPause(reader, name);
                onOutcome.accept(new Done());
              });
      case Skip skip ->
          atPosition(
              reader, name, skip.from(), onOutcome, row -> skip(reader, row, skip, onOutcome));
    }
  }

  private Outcome withLease(String reader, String name, String text, Consumer<Lease> change) {
    Lease lease = leases.running(reader, name, text);
    if (lease == null) {
      LeaseId id = LeaseId.parse(text);
      StreamRow row = node.streams().row(name);
      if (id == null) {
        return conflict("the lease is unknown; send the member \"lease\" of a claimed page");
      } else if (row == null || !id.fits(reader, row)) {
        return conflict(
            "the lease has ended: the position has changed or the stream was deleted. Or the lease"
                + " belongs to another reader or stream");
      } else if (id.epoch() == node.cluster().epoch() || !leases.mayAdopt(reader, row, id)) {
        return conflict("the lease has ended, and another worker may have the page");
      } else if (leases.size() >= limits.leases()) {
        return new Claim.TooMany("leases", limits.leases());
      }
      lease = leases.adopt(reader, row, id);
    }
    change.accept(lease);
    return new Done();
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
    Lease lease = leases.find(reader, row.name());
    long failedAloneUntil = lease == null ? 0 : lease.failedAloneUntil;
    var _ =
        skip.pages()
            .read(row.forReads(), position, true)
            .whenComplete(
                (page, failure) ->
                    loop.execute(
                        () -> {
                          if (failure != null) {
                            onOutcome.accept(new Claim.Unreadable(failure));
                          } else if (!skip.isForced() && mayBeGood(page, failedAloneUntil)) {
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
  private static boolean mayBeGood(Claim.Extent page, long failedAloneUntil) {
    Offset next = page.next();
    return !page.isGone() && next != null && next.n() != failedAloneUntil;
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
