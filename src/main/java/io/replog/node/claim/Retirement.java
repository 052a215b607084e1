package io.replog.node.claim;

import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.claim.PoolView.Name;
import io.replog.node.claim.PoolView.Outcome;
import io.replog.node.local.NodeLoop;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Forgets pools for {@link Claims}. Attempts and waits suspend a stream's TTL, and nothing reports
 * those of a forgotten pool. So the master clears the attempts, and refuses while a job is deferred
 * or parked. It leaves alone the streams that another pool of the reader has. On the node's thread
 * only.
 */
record Retirement(
    Node node, NodeLoop loop, Executor scanner, Pools pools, Leases leases, JobWrites jobs) {
  private static final int WRITES_AT_ONCE = 256;

  /** How many jobs wait, and the streams of the other jobs that suspend a TTL. */
  private record Found(long waits, List<String> toClear) {}

  void forget(Name pool, Consumer<Outcome> onOutcome) {
    if (isInUse(pool, onOutcome)) {
      return;
    }
    List<Name> others = pools.claimed().stream().filter(other -> !other.equals(pool)).toList();
    Predicate<String> isOwn =
        stream -> others.stream().noneMatch(other -> other.has(pool.reader(), stream));
    StreamTable.Snapshot table = node.streams().snapshot();
    long now = loop.currentTimeMillis();
    var scan = CompletableFuture.supplyAsync(() -> search(table, pool, isOwn, now), scanner);
    // a search reads only memory, so a failure stops the node
    var _ =
        scan.whenComplete(
            (_, _) -> loop.execute(() -> onFound(pool, scan.join(), isOwn, onOutcome)));
  }

  private void onFound(
      Name pool, Found found, Predicate<String> isOwn, Consumer<Outcome> onOutcome) {
    if (found.waits() > 0) {
      onOutcome.accept(new PoolView.HasWaits(found.waits()));
      return;
    }
    leases
        .all()
        .filter(lease -> pool.has(lease.reader, lease.name) && isOwn.test(lease.name))
        .toList()
        .forEach(leases::forgetEnded);
    clear(pool, found.toClear().iterator(), onOutcome);
  }

  /** Clears the next streams, and forgets the pool after the last one. */
  private void clear(Name pool, Iterator<String> streams, Consumer<Outcome> onOutcome) {
    if (isInUse(pool, onOutcome)) {
      return;
    } else if (!streams.hasNext()) {
      pools.forget(pool);
      onOutcome.accept(new PoolView.Forgotten());
      return;
    }
    List<CompletableFuture<Optional<Outcome>>> writes = new ArrayList<>();
    while (streams.hasNext() && writes.size() < WRITES_AT_ONCE) {
      StreamRow row = node.streams().row(streams.next());
      if (row != null) {
        writes.add(clear(pool.reader(), row));
      }
    }
    Runnable next =
        () ->
            writes.stream()
                .map(CompletableFuture::join)
                .flatMap(Optional::stream)
                .findFirst()
                .ifPresentOrElse(onOutcome, () -> clear(pool, streams, onOutcome));
    var _ =
        CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new))
            .thenRun(() -> loop.execute(next));
  }

  /** Completes with the failure of the write, if any. A job that has moved needs no write. */
  private CompletableFuture<Optional<Outcome>> clear(String reader, StreamRow row) {
    var result = new CompletableFuture<Optional<Outcome>>();
    long now = loop.currentTimeMillis();
    jobs.change(
        new Lease(reader, row, loop.nanoTime()),
        job -> isWaiting(job, row, now) ? job : job.cleared(),
        outcome ->
            result.complete(
                outcome instanceof StreamOutcome.Failed
                    ? Optional.of(new PoolView.NotCleared(row.name(), outcome))
                    : Optional.empty()));
    return result;
  }

  /** Answers the request if the pool has workers. */
  private boolean isInUse(Name pool, Consumer<Outcome> onOutcome) {
    int workers = pools.workers(pool);
    if (workers > 0) {
      onOutcome.accept(new PoolView.InUse(workers));
    }
    return workers > 0;
  }

  private static Found search(
      StreamTable.Snapshot table, Name pool, Predicate<String> isOwn, long nowMillis) {
    long waits = 0;
    List<String> toClear = new ArrayList<>();
    for (var rows = table.streams(pool.prefix(), "").iterator(); rows.hasNext(); ) {
      StreamRow row = rows.next();
      JobState job = row.job(pool.reader());
      if (job.isInWork() && isOwn.test(row.name())) {
        if (isWaiting(job, row, nowMillis)) {
          waits++;
        } else {
          toClear.add(row.name());
        }
      }
    }
    return new Found(waits, toClear);
  }

  private static boolean isWaiting(JobState job, StreamRow row, long nowMillis) {
    return job.hold() != JobState.Hold.PAUSED && job.dueMillis(row.end().n()) > nowMillis;
  }
}
