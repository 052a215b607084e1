package io.replog.sim.streams;

import io.replog.core.Entry;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.Violation;
import io.replog.sim.seeds.Hazard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the attempts and waits of jobs, and the TTLs of their streams. It knows only what {@link
 * JobClients} have sent and got, and the text of the committed entries.
 */
public final class JobInvariants {
  /** The {@link ForgettingModel} checks the data of streams with this prefix. */
  public static final String PREFIX = ForgettingModel.PREFIX + "job-";

  private static final long SECOND = 1_000_000_000L;

  /**
   * A page that a worker has got.
   *
   * @param end the number of appends of the stream at the claim
   * @param wallMillis the master's time when it chose the stream
   */
  record Job(
      String name,
      long from,
      long to,
      long end,
      boolean isWide,
      long wallMillis,
      String lease,
      int attempt) {
    long epoch() {
      return Long.parseLong(lease.split("-", 2)[0], 16);
    }

    /** Returns the lease's epoch and serial, as an entry has them. */
    String writer() {
      return epoch() + "," + Long.parseLong(lease.split("-", 3)[1], 16);
    }
  }

  /**
   * An acknowledged wait.
   *
   * @param wakeAfter {@link Long#MAX_VALUE} if no append ends it
   */
  record Wait(long untilMillis, long wakeAfter, long sentNanos) {}

  /** One position of one stream. */
  private static final class Position {
    @Nullable Wait wait;
    long acknowledgedNanos;
    int openRetries;
    long retryAnsweredNanos = -1;
    long lastRetryNanos = -1;
    int grants;

    /** The attempts in the committed log, and since when it has had them. */
    int attempts;

    long attemptsNanos;
  }

  private static final class Life {
    final List<String> offsets = new ArrayList<>();
    final Map<Long, Position> positions = new HashMap<>();

    /** Until when each lease runs at least. */
    final Map<Job, Long> running = new HashMap<>();

    @Nullable Long ttl;
    long position;
    boolean isInWork;
    boolean isDeleted;
    long renewedNanos;

    Position at(long n) {
      return positions.computeIfAbsent(n, _ -> new Position());
    }
  }

  private final Map<String, Long> counts;
  private final Map<String, Life> lives = new TreeMap<>();

  /** The leases that have run beside another, each as its epoch and its serial. */
  private final Set<String> accompanied = new HashSet<>();

  JobInvariants(Map<String, Long> counts) {
    this.counts = counts;
  }

  /** Returns the streams that exist. */
  List<String> names() {
    return lives.keySet().stream().filter(name -> !lives.get(name).isDeleted).toList();
  }

  /** Returns the streams that still have work or a TTL. */
  List<String> unfinished() {
    return names().stream()
        .filter(
            name ->
                lives.get(name).ttl != null
                    || lives.get(name).position < lives.get(name).offsets.size())
        .toList();
  }

  long positionOf(String name) {
    return lives.get(name).position;
  }

  /** Returns the offset after so many appends, or null if the committed log has fewer. */
  @Nullable String offset(String name, long n) {
    Life life = lives.get(name);
    return n == 0
        ? StreamModel.BEGINNING
        : life == null || n > life.offsets.size() ? null : life.offsets.get((int) n - 1);
  }

  /**
   * @param claimedNanos when the worker has sent its claim
   */
  void onGranted(Job job, long claimedNanos, long lengthNanos) {
    Life life = lives.get(job.name());
    Position at = life.at(job.from());
    Wait wait = at.wait;
    if (wait != null && claimedNanos > at.acknowledgedNanos) {
      checkEndOf(wait, job, at);
    }
    at.wait = null;
    boolean wasReset = at.lastRetryNanos >= 0;
    if (job.attempt() > ++at.grants
        || (claimedNanos > at.attemptsNanos && job.attempt() <= at.attempts && !wasReset)) {
      throw new Violation(
          "J3",
          "%s follows %d leases, and %d stored attempts"
              .formatted(job, at.grants - 1, at.attempts));
    }
    count(job.attempt() > 1 ? "repeated job" : "job");
    life.running.put(job, claimedNanos + lengthNanos);
  }

  /** Notes the leases that certainly still run while a job begins. */
  void onBegun(Job job, long nowNanos) {
    for (Life life : lives.values()) {
      life.running.forEach(
          (other, untilNanos) -> {
            if (!other.name().equals(job.name())
                && other.epoch() == job.epoch()
                && other.from() == life.position
                && nowNanos < untilNanos) {
              accompanied.addAll(List.of(job.writer(), other.writer()));
            }
          });
    }
  }

  void onRenewed(Job job, long sentNanos, long lengthNanos) {
    Life life = lives.get(job.name());
    life.running.computeIfPresent(job, (_, _) -> sentNanos + lengthNanos);
    life.renewedNanos = Math.max(life.renewedNanos, sentNanos);
  }

  /** Called before a worker sends anything that ends its lease. */
  void onEnding(Job job) {
    lives.get(job.name()).running.remove(job);
  }

  /**
   * Takes the first 204 for a deferral or a parking.
   *
   * @param grants what {@link #grantsAt} has returned for the job; after a later lease, the wait
   *     may be over
   */
  void onWaiting(Job job, Wait wait, int grants, long nowNanos) {
    Position at = lives.get(job.name()).at(job.from());
    if (at.grants == grants) {
      at.wait = wait;
      at.acknowledgedNanos = nowNanos;
      count(Hazard.JOBS.name());
    }
  }

  int grantsAt(Job job) {
    return lives.get(job.name()).at(job.from()).grants;
  }

  /** Returns what to call once the retry can no longer take effect. */
  Runnable onRetrySent(String name, long position, LongSupplier nanos) {
    Position at = lives.get(name).at(position);
    at.openRetries++;
    at.lastRetryNanos = nanos.getAsLong();
    return () -> {
      at.openRetries--;
      at.retryAnsweredNanos = nanos.getAsLong();
    };
  }

  /** Takes the next committed entry. */
  void onCommitted(Entry entry, long nowNanos) {
    StreamText text = ForgettingModel.concerns(entry) ? StreamText.of(entry) : null;
    if (text == null || !text.name().startsWith(PREFIX)) {
      return;
    }
    Life life = lives.computeIfAbsent(text.name(), _ -> new Life());
    if (text.is("create")) {
      life.ttl = text.has("ttl") ? Long.valueOf(text.fields().get("ttl")) : null;
    } else if (text.is("append")) {
      life.offsets.add(text.offset());
    } else if (text.is("delete")) {
      checkExpiry(life, text, nowNanos);
      life.isDeleted = true;
    } else if (text.has("reader")) {
      onPosition(life, text, nowNanos);
    }
  }

  private void onPosition(Life life, StreamText text, long nowNanos) {
    long position = Long.parseLong(text.fields().get("reader").split("[,-]", -1)[1]);
    String[] job = text.fields().getOrDefault("job", "reader,0,0,0,0").split(",", -1);
    int attempts = Integer.parseInt(job[1]);
    boolean isInWork = attempts > 0 || !job[4].equals("0");
    Position at = life.at(position);
    if (position < life.position) {
      throw new Violation("J4", text + " moves the position back from " + life.position);
    } else if (text.is("state") && (attempts != at.attempts || isInWork != life.isInWork)) {
      throw new Violation("J3", text + " changes the job, which had the attempts " + at.attempts);
    } else if (attempts > at.grants + 1) { // a worker may have missed the answer to its claim
      throw new Violation("J3", text + " has more attempts than the leases " + at.grants);
    }
    if (job[4].equals("3")
        && job[6].matches("[12]")
        && accompanied.contains(job[8] + "," + job[9])) {
      throw new Violation(
          "J8", text + " parks a job before a trial, although others have run beside it");
    }
    life.position = position;
    life.isInWork = isInWork;
    if (attempts != at.attempts) {
      at.attempts = attempts;
      at.attemptsNanos = nowNanos;
    }
  }

  private void checkEndOf(Wait wait, Job job, Position at) {
    boolean isRetried = at.openRetries > 0 || at.retryAnsweredNanos >= wait.sentNanos();
    boolean isWoken = job.end() > wait.wakeAfter();
    if (job.wallMillis() < wait.untilMillis() && !isWoken && !isRetried) {
      throw new Violation(
          wait.untilMillis() == Long.MAX_VALUE ? "J2" : "J1", job + " runs during " + wait);
    } else if (wait.wakeAfter() < Long.MAX_VALUE && !job.isWide()) {
      throw new Violation("J5", job + " lacks the news after " + wait);
    }
    count(isWoken ? "woken job" : isRetried ? "retried job" : "due job");
  }

  private void checkExpiry(Life life, StreamText deletion, long nowNanos) {
    if (life.isInWork) {
      throw new Violation("J6", deletion + " ends a job that has attempts or a wait");
    }
    life.running.forEach(
        (job, untilNanos) -> {
          if (job.epoch() == deletion.entry().epoch()
              && job.from() == life.position
              && nowNanos < untilNanos) {
            throw new Violation("J6", deletion + " ends the running " + job);
          }
        });
    if (life.ttl == null || nowNanos - life.renewedNanos < life.ttl * SECOND / 2) {
      throw new Violation("J6", deletion + " follows a renewal at " + life.renewedNanos + " ns");
    }
    count(life.position < life.offsets.size() ? "job expired undone" : "finished job expired");
  }

  private void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }
}
