package io.replog.node.claim;

import io.replog.core.stream.JobState;
import java.util.LinkedHashMap;
import java.util.Set;

/**
 * Finds the job of a pool that kills its workers. The leases of a dead worker run out together, so
 * each of their jobs is a suspect. After one such end, suspects still run together. After a second
 * one, or before its last attempt, a suspect gets a trial: it runs beside no other suspect. Jobs
 * that are no suspects never wait here. On the node's thread only.
 */
final class Suspects {
  /** A trial begins only while this is empty, so it is the first. */
  private final LinkedHashMap<String, Lease> running = new LinkedHashMap<>();

  /** The streams in the order of their turns, each with whether it needs a trial. Only a hint. */
  private final LinkedHashMap<String, Boolean> waiting = new LinkedHashMap<>();

  static boolean needsTrial(JobState job, int maxAttempts) {
    boolean isLastAttempt = maxAttempts > 0 && job.attempts() + 1 >= maxAttempts;
    return job.expiries() > (isLastAttempt ? 0 : 1);
  }

  void onChange(Lease lease) {
    if (lease.isActive() && lease.job.expiries() > 0) {
      running.put(lease.name, lease);
    } else {
      running.remove(lease.name);
    }
  }

  /** Returns whether a job may run now. If not, it waits for its turn. */
  boolean admit(String name, JobState job, int maxAttempts) {
    boolean needsTrial = needsTrial(job, maxAttempts);
    if (job.expiries() == 0
        || ((waiting.isEmpty() || first().equals(name)) && hasRoomFor(needsTrial))) {
      waiting.remove(name);
      return true;
    }
    waiting.put(name, needsTrial);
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

  private boolean hasRoomFor(boolean isTrial) {
    return running.isEmpty() || (!isTrial && !running.firstEntry().getValue().isTrial);
  }
}
