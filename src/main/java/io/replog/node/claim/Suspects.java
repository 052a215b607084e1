package io.replog.node.claim;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.replog.core.stream.JobState;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the job of a pool that kills its workers. The leases of a dead worker run out together, so
 * each of their jobs is a suspect. After one expiry, suspects still run together. After a second
 * one, a suspect's lease is a trial, which begins without other suspects.
 *
 * <p>Trials grow like TCP's slow start. A trial passes when it ends with a result, or renews after
 * its probation. Each pass makes room for one more suspect, until a suspect's lease runs out. Each
 * expiry doubles a job's probation, and a pass counts only for jobs with no more expiries, so the
 * guilty job is alone in the end. Other jobs never wait here. On the node's thread only.
 */
final class Suspects {
  private static final int EXPIRIES_BEFORE_TRIAL = 2;
  private static final Duration FIRST_PROBATION = Duration.ofSeconds(30);

  /** A suspect's active lease. */
  private static final class Run {
    final Lease lease;
    final long expiries;
    final long beganNanos;
    long renewedNanos;
    boolean hasPassed;

    /** Whether the lease of another suspect has run out meanwhile. */
    boolean hasSeenExpiry;

    Run(Lease lease, long nowNanos) {
      this.lease = lease;
      this.expiries = lease.job.expiries();
      this.beganNanos = nowNanos;
      this.renewedNanos = nowNanos;
    }

    boolean hasOutlivedProbation(long ofExpiries) {
      long doublings = Math.clamp(ofExpiries - EXPIRIES_BEFORE_TRIAL, 0, 20);
      return renewedNanos - beganNanos >= FIRST_PROBATION.toNanos() << doublings;
    }
  }

  private final NodeLoop loop;
  private final Map<String, Run> running = new HashMap<>();

  /** The streams in the order of their turns, each with its expiries. Only a hint. */
  private final LinkedHashMap<String, Long> waiting = new LinkedHashMap<>();

  /** The number of passes since a suspect's lease has last run out, by their jobs' expiries. */
  private final TreeMap<Long, Long> passes = new TreeMap<>();

  Suspects(NodeLoop loop) {
    this.loop = loop;
  }

  /** Takes each change of a lease, and each renewal. */
  void onChange(Lease lease) {
    Run run = running.get(lease.name);
    if (run == null || !run.lease.equals(lease)) {
      running.remove(lease.name);
      if (lease.isActive() && lease.job.expiries() > 0) {
        running.put(lease.name, new Run(lease, loop.nanoTime()));
      }
    } else if (lease.state == Lease.State.RUNNING) {
      run.renewedNanos = loop.nanoTime();
      if (run.hasOutlivedProbation(run.expiries)) {
        pass(run);
      }
    } else if (lease.state == Lease.State.STORING && lease.pending.expiries() > run.expiries) {
      passes.clear();
      running.values().forEach(other -> other.hasSeenExpiry = true);
    } else if (!lease.isActive()) {
      running.remove(lease.name);
      if (lease.id != null && (lease.state == Lease.State.FORGOTTEN || lease.job.expiries() == 0)) {
        pass(run);
      }
    }
  }

  /** Returns whether a lease that runs out now is a trial that no other suspect can have ended. */
  boolean isToBlame(Lease lease) {
    Run trial = running.get(lease.name);
    if (trial == null || trial.expiries < EXPIRIES_BEFORE_TRIAL || trial.hasSeenExpiry) {
      return false;
    }
    // a suspect that has outlived a crash and still renews has another worker, and may never end
    long halfTime = loop.nanoTime() - MILLISECONDS.toNanos(requireNonNull(lease.id).millis()) / 2;
    return running.values().stream()
        .allMatch(run -> run.equals(trial) || (run.hasSeenExpiry && run.renewedNanos > halfTime));
  }

  /** Returns whether a job may run now. If not, it waits for its turn. */
  boolean admit(String name, JobState job) {
    if (job.expiries() == 0
        || ((waiting.isEmpty() || first().equals(name)) && hasRoomFor(job.expiries()))) {
      waiting.remove(name);
      return true;
    }
    waiting.put(name, job.expiries());
    return false;
  }

  /** Returns whether the turn of {@link #first} has come. */
  boolean isFirstDue() {
    return !waiting.isEmpty() && hasRoomFor(waiting.firstEntry().getValue());
  }

  String first() {
    return waiting.firstEntry().getKey();
  }

  /** Takes a stream out of the line, because no claim can get it. */
  void remove(String name) {
    waiting.remove(name);
  }

  Set<String> waiting() {
    return waiting.keySet();
  }

  private void pass(Run run) {
    if (!run.hasPassed) {
      run.hasPassed = true;
      passes.merge(run.expiries, 1L, Long::sum);
    }
  }

  /** Of two suspects, the one with more expiries decides how long they stay apart. */
  private boolean hasRoomFor(long expiries) {
    long most = expiries;
    int onProbation = 0;
    for (Run run : running.values()) {
      if (!run.hasOutlivedProbation(Math.max(expiries, run.expiries))) {
        most = Math.max(most, run.expiries);
        onProbation++;
      }
    }
    long room = passes.tailMap(most).values().stream().mapToLong(Long::longValue).sum();
    return most < EXPIRIES_BEFORE_TRIAL || onProbation <= room;
  }
}
