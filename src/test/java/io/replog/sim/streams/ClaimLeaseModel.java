package io.replog.sim.streams;

import io.replog.core.stream.JobState;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the leases of each master from its answers and from the failures in its table, and checks
 * each further answer.
 */
final class ClaimLeaseModel {
  /** Is below the master's, which counts from before it reads the page. */
  private static final Duration PROBATION = Duration.ofSeconds(20);

  /** A page that a worker has got. */
  record Job(Reading key, long from, long to, String id, Duration length, int attempt) {
    boolean isSingle() {
      return to <= from + 1;
    }
  }

  private record Place(Node master, long epoch, Reading key) {}

  private record Position(Reading key, long from) {}

  private record Begun(Place place, String id) {}

  /** The newest lease of a place, at the current position. */
  private static final class Newest {
    Job job;
    int failures;
    boolean isRunning;
    boolean isRenewed;
    boolean hasFailedAlone;

    /** The prefix of the claim; null for an adopted lease. */
    @Nullable String prefix;

    /** The earliest end of the lease. */
    long untilNanos;

    long beganNanos;
  }

  private final Map<Place, Newest> newest = new HashMap<>();
  private final Map<String, Job> byLease = new HashMap<>();

  /** The positions whose last stored failure had only one append. */
  private final Set<Position> failedAlone = new HashSet<>();

  private final Set<Begun> begun = new HashSet<>();

  /** The jobs whose worker has sent {@code fail}. Any other job fails only when its lease ends. */
  private final Set<Job> reported = new HashSet<>();

  /** The jobs whose lease has run out twice in a row, also if only a master's memory has that. */
  private final Set<Reading> tried = new HashSet<>();

  /** The readers that may have had a trial that passed. */
  private final Set<String> passed = new HashSet<>();

  void leased(SimNode master, Job job, String prefix) {
    byLease.put(String.join("-", List.of(job.id().split("-", 3)).subList(0, 2)), job);
    Newest last = newest.get(place(master, job));
    if (last != null && now(master) < last.untilNanos) {
      throw new Violation(
          last.isRunning && last.isRenewed ? "C7" : "C3",
          "%s leases %s during the lease of %s".formatted(master.id(), job, last.job));
    }
    if (((last != null && last.isRunning) || stored(master, job.key()).attempts() > 0)
        && !job.isSingle()) {
      throw new Violation("C9", "%s leases %s after a failure".formatted(master.id(), job));
    }
    checkSuspects(master, job, prefix);
    Newest lease = begin(master, job);
    lease.prefix = prefix;
    int failures = lease.failures;
    if (job.attempt() != failures + 1) {
      throw new Violation(
          "C3", "%s leases %s after %d failures".formatted(master.id(), job, failures));
    }
  }

  /**
   * Until a trial has passed, a job whose lease has run out twice runs beside no other whose lease
   * has run out, unless that one has run for its probation.
   */
  private void checkSuspects(SimNode master, Job job, String prefix) {
    long expiries = stored(master, job.key()).expiries();
    newest.forEach(
        (place, other) -> {
          if (expiries > 0
              && !passed.contains(job.key().reader())
              && isOnProbation(master, other)
              && place.equals(place(master, other.job))
              && other.job.key().reader().equals(job.key().reader())
              && prefix.equals(other.prefix)
              && now(master) < other.untilNanos) {
            long ofOther = stored(master, other.job.key()).expiries();
            if (ofOther > 0 && Math.max(expiries, ofOther) > 1) {
              throw new Violation(
                  "C11",
                  "%s leases %s beside the suspect %s".formatted(master.id(), job, other.job));
            }
          }
        });
  }

  private static boolean isOnProbation(SimNode master, Newest lease) {
    return now(master) - lease.beganNanos < PROBATION.toNanos();
  }

  private void mayPass(Reading key) {
    if (tried.contains(key)) {
      passed.add(key.reader());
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
    if (!(action instanceof LeaseAction.Renew) || !isOnProbation(master, lease)) {
      mayPass(job.key());
    }
    lease.isRenewed = true;
    lease.isRunning = action instanceof LeaseAction.Renew;
    lease.untilNanos = now(master) + (lease.isRunning ? job.length().toNanos() : 0);
    return isAdopted;
  }

  void reportsFailure(Job job) {
    reported.add(job);
  }

  /** A node's table has got a further failed attempt. */
  void failed(SimNode master, Reading key, JobState state) {
    Job job = byLease.get("%x-%x".formatted(state.leaseEpoch(), state.leaseSerial()));
    if (state.expiries() > 1) {
      tried.add(key);
    } else if (state.expiries() == 0) {
      mayPass(key);
    }
    if (job == null || job.isSingle()) { // a worker may have withdrawn its claim too late
      failedAlone.add(new Position(key, row(master, key).position(key.reader()).n()));
    }
    if (job != null && !reported.contains(job) && state.expiries() == 0) {
      throw new Violation(
          "C11", "%s does not note that %s has run out".formatted(master.id(), job));
    }
    Place place = new Place(master.node(), master.activeEpoch(), key);
    Newest lease = newest.remove(place);
    if (job == null) {
      return;
    } else if (lease != null && lease.isRunning && lease.job.equals(job)) {
      if (!reported.contains(job) && now(master) < lease.untilNanos) {
        throw new Violation("C7", "%s lets %s expire before its time".formatted(master.id(), job));
      }
      return;
    } else if (begun.contains(new Begun(place, job.id()))) {
      throw new Violation("C8", "%s counts a failure of the ended %s".formatted(master.id(), job));
    } else if (lease != null && now(master) < lease.untilNanos) {
      throw new Violation(
          "C7", "%s adopts %s in place of %s".formatted(master.id(), job, lease.job));
    }
    begun.add(new Begun(place, job.id()));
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

  /** Returns false unless a page with only the next append has failed, or may have run out. */
  boolean mayHaveFailedAlone(SimNode master, Reading key) {
    Newest lease = newest.get(new Place(master.node(), master.activeEpoch(), key));
    return failedAlone.contains(new Position(key, row(master, key).position(key.reader()).n()))
        || (lease != null
            && (lease.hasFailedAlone
                || (lease.isRunning && now(master) >= lease.untilNanos && lease.job.isSingle())));
  }

  /** The position has changed in a node's table, or the stream is deleted. */
  void moved(Node node, Reading key) {
    mayPass(key);
    newest.keySet().removeIf(place -> place.master().equals(node) && place.key().equals(key));
  }

  /** A reset to the present position has cleared the attempts in a node's table. */
  void resetInPlace(SimNode master, Reading key) {
    mayPass(key);
    Newest lease = newest.get(new Place(master.node(), master.activeEpoch(), key));
    if (lease != null) {
      lease.failures = 0;
    }
  }

  /** Checks a pool over all streams, once its workers have left and their leases have ended. */
  void checkQuiet(SimNode master, PoolView.Totals pool) {
    Stream<String> inMemory =
        newest.entrySet().stream()
            .filter(one -> one.getKey().equals(place(master, one.getValue().job)))
            .map(Map.Entry::getValue)
            .filter(lease -> lease.job.key().reader().equals(pool.reader()))
            .filter(lease -> lease.isRunning || lease.failures > 0)
            .map(lease -> lease.job.key().name());
    Stream<String> stored =
        master
            .node()
            .streams()
            .snapshot()
            .rows()
            .filter(row -> row.job(pool.reader()).attempts() > 0)
            .map(StreamRow::name);
    long failing = Stream.concat(inMemory, stored).distinct().count();
    if (pool.failing() != failing || pool.running() != 0 || pool.idleWorkers() != 0) {
      throw new Violation(
          "C10", "all is quiet and %d streams fail, but the view is %s".formatted(failing, pool));
    }
  }

  /** An earlier lease that no worker has ended has expired, which is a failure. */
  private Newest begin(SimNode master, Job job) {
    Newest lease = newest.computeIfAbsent(place(master, job), _ -> new Newest());
    lease.failures = Math.max(lease.failures, stored(master, job.key()).attempts());
    if (lease.isRunning) {
      lease.failures++;
      lease.hasFailedAlone = lease.job.isSingle();
    }
    if (job.attempt() > Math.max(2, stored(master, job.key()).attempts() + 1)) {
      tried.add(job.key());
    }
    lease.job = job;
    lease.beganNanos = now(master);
    lease.prefix = null;
    lease.isRunning = true;
    lease.isRenewed = false;
    lease.untilNanos = now(master) + job.length().toNanos();
    begun.add(new Begun(place(master, job), job.id()));
    return lease;
  }

  private static StreamRow row(SimNode master, Reading key) {
    return master.node().streams().row(key.name());
  }

  private static JobState stored(SimNode master, Reading key) {
    return row(master, key).job(key.reader());
  }

  private static Place place(SimNode master, Job job) {
    return new Place(master.node(), master.activeEpoch(), job.key());
  }

  private static long now(SimNode master) {
    return master.loop().nanoTime();
  }
}
