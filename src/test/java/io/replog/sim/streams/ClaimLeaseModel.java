package io.replog.sim.streams;

import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node;
import io.replog.node.claim.LeaseAction;
import io.replog.node.claim.PoolView;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.streams.ClaimInvariants.Reading;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Derives the leases of each master from its answers alone, and checks each further answer. */
final class ClaimLeaseModel {
  /** A page that a worker has got. */
  record Job(Reading key, long from, long to, String id, Duration length, int attempt) {
    boolean isSingle() {
      return to <= from + 1;
    }
  }

  private record Place(Node master, long epoch, Reading key) {}

  private record Begun(Place place, String id) {}

  /** The newest lease of a place, at the current position. */
  private static final class Newest {
    Job job;
    int failures;
    boolean isRunning;
    boolean isRenewed;
    boolean isReportedAsFailed;
    boolean hasFailedAlone;

    /** The earliest end of the lease, or of the pause after it. */
    long untilNanos;
  }

  private final Map<Place, Newest> newest = new HashMap<>();
  private final Set<Begun> begun = new HashSet<>();

  void leased(SimNode master, Job job) {
    Newest last = newest.get(place(master, job));
    if (last != null && now(master) < last.untilNanos) {
      throw new Violation(
          last.isRunning && last.isRenewed ? "C7" : "C3",
          "%s leases %s during the lease or the pause of %s".formatted(master.id(), job, last.job));
    }
    if (last != null && (last.isRunning || last.isReportedAsFailed) && !job.isSingle()) {
      throw new Violation(
          "C9", "%s leases %s after the failure of %s".formatted(master.id(), job, last.job));
    }
    int failures = begin(master, job).failures;
    if (job.attempt() != failures + 1) {
      throw new Violation(
          "C3", "%s leases %s after %d failures".formatted(master.id(), job, failures));
    }
  }

  /** Takes note of a 204. Returns whether the master has adopted the lease for it. */
  boolean accepted(SimNode master, Job job, LeaseAction action) {
    Newest lease = newest.get(place(master, job));
    boolean isAdopted = lease == null || !lease.isRunning || !lease.job.equals(job);
    if (isAdopted) {
      StreamRow row = master.node().streams().row(job.key().name());
      if (begun.contains(new Begun(place(master, job), job.id()))
          || row == null
          || row.id() != job.key().id()
          || row.position(job.key().reader()).n() != job.from()) {
        throw new Violation(
            "C8", "%s takes %s for the ended %s".formatted(master.id(), action, job));
      } else if (lease != null && now(master) < lease.untilNanos) {
        throw new Violation(
            "C7", "%s adopts %s in place of %s".formatted(master.id(), job, lease.job));
      }
      lease = begin(master, job);
      lease.failures = Math.max(lease.failures, job.attempt() - 1);
    }
    lease.isRenewed = true;
    lease.isRunning = action instanceof LeaseAction.Renew;
    lease.untilNanos = now(master) + (lease.isRunning ? job.length().toNanos() : 0);
    if (action instanceof LeaseAction.Fail(_, _, Duration pause)) {
      lease.isReportedAsFailed = true;
      lease.hasFailedAlone = job.isSingle();
      Duration doubled = Duration.ofSeconds(Math.min(300, 1L << lease.failures++));
      lease.untilNanos += (pause == null ? doubled : pause).toNanos();
    }
    return isAdopted;
  }

  void rejected(SimNode master, Job job) {
    Newest lease = newest.get(place(master, job));
    if (lease != null
        && lease.isRunning
        && lease.job.equals(job)
        && now(master) < lease.untilNanos) {
      throw new Violation("C7", "%s has ended %s before its time".formatted(master.id(), job));
    }
  }

  void retried(SimNode master, String reader, String name) {
    Reading key = new Reading(reader, name, master.node().streams().row(name).id());
    Newest lease = newest.get(new Place(master.node(), master.activeEpoch(), key));
    if (lease != null && !lease.isRunning) {
      lease.untilNanos = now(master);
    }
  }

  /** Returns false unless a page with only the next append has failed, or may have run out. */
  boolean mayHaveFailedAlone(SimNode master, Reading key) {
    Newest lease = newest.get(new Place(master.node(), master.activeEpoch(), key));
    return lease != null
        && (lease.hasFailedAlone
            || (lease.isRunning && now(master) >= lease.untilNanos && lease.job.isSingle()));
  }

  /** The position has changed in a node's table, or the stream is deleted. */
  void moved(Node node, Reading key) {
    newest.keySet().removeIf(place -> place.master().equals(node) && place.key().equals(key));
  }

  /** Checks a pool over all streams, once its workers have left and their leases have ended. */
  void checkQuiet(SimNode master, PoolView.Totals pool) {
    long failing =
        newest.entrySet().stream()
            .filter(one -> one.getKey().equals(place(master, one.getValue().job)))
            .map(Map.Entry::getValue)
            .filter(lease -> lease.job.key().reader().equals(pool.reader()))
            .filter(lease -> lease.isRunning || lease.failures > 0)
            .count();
    if (pool.failing() != failing || pool.running() != 0 || pool.idleWorkers() != 0) {
      throw new Violation(
          "C10", "all is quiet and %d streams fail, but the view is %s".formatted(failing, pool));
    }
  }

  /** An earlier lease that no worker has ended has expired, which is a failure. */
  private Newest begin(SimNode master, Job job) {
    Newest lease = newest.computeIfAbsent(place(master, job), _ -> new Newest());
    if (lease.isRunning) {
      lease.failures++;
      lease.hasFailedAlone = lease.job.isSingle();
    }
    lease.job = job;
    lease.isRunning = true;
    lease.isRenewed = false;
    lease.isReportedAsFailed = false;
    lease.untilNanos = now(master) + job.length().toNanos();
    begun.add(new Begun(place(master, job), job.id()));
    return lease;
  }

  private static Place place(SimNode master, Job job) {
    return new Place(master.node(), master.activeEpoch(), job.key());
  }

  private static long now(SimNode master) {
    return master.loop().nanoTime();
  }
}
