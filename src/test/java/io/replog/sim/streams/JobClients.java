package io.replog.sim.streams;

import io.replog.core.AppendOutcome;
import io.replog.core.Entry;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node;
import io.replog.node.claim.Claim;
import io.replog.node.claim.ClaimLimits;
import io.replog.node.claim.Claims;
import io.replog.node.claim.LeaseAction;
import io.replog.node.claim.PoolView;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.streams.JobInvariants.Job;
import io.replog.sim.streams.JobInvariants.Wait;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Adds jobs, of which some have a TTL, and runs workers that finish, fail, defer, park, renew and
 * abandon them. An operator retries jobs. They all tell the {@link JobInvariants} what they do.
 */
public final class JobClients {
  private static final String READER = "jobs";
  private static final int WORKERS = 2;
  private static final int MAX_STREAMS = 10;
  private static final long MILLI = 1_000_000;
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int MAX_ROUNDS = 5;

  private final SimClock clock;
  private final SimCluster cluster;
  private final JobInvariants invariants;
  private final List<Entry> committed;
  private final RandomGenerator random;
  private final ClaimLimits limits;
  private final Map<Node, Claims> claims = new HashMap<>();
  private int created;
  private int checked;
  private boolean isFinishing;
  private boolean hasEnded;

  /**
   * @param counts gets how often the run has met each kind of event
   */
  public JobClients(
      SimClock clock,
      SimCluster cluster,
      CommittedLog log,
      RandomGenerator random,
      Map<String, Long> counts) {
    this.clock = clock;
    this.cluster = cluster;
    this.invariants = new JobInvariants(counts);
    this.committed = log.forgetting().committed;
    this.random = random;
    // the small limits leave room for two names and two times, so that scans must find the others
    this.limits = random.nextBoolean() ? ClaimLimits.DEFAULT : new ClaimLimits(3, 700, 100);
  }

  /** Plans the jobs and the retries, spread over the given time, and starts the workers. */
  public void start(Duration length) {
    for (long i = 2 * length.toSeconds(); i > 0; i--) {
      later(length.toMillis(), random.nextInt(6) == 0 ? this::retryAny : this::addJob);
    }
    for (int i = 0; i < WORKERS; i++) {
      work();
    }
  }

  /** Call when the committed log has all that a node has committed in this turn. */
  public void afterTurn() {
    while (checked < committed.size()) {
      invariants.onCommitted(committed.get(checked++), clock.nowNanos());
    }
  }

  /**
   * Checks that each job runs, and that each TTL ends after that. Call when the faults have ended.
   */
  public void finish() {
    isFinishing = true;
    retryParked();
    // slow turns can still depose a master, and each takeover may add a minute to a TTL
    long epoch = committed.getLast().epoch();
    for (int round = 1; !clock.until(PATIENCE, () -> invariants.unfinished().isEmpty()); round++) {
      if (epoch == committed.getLast().epoch() || round == MAX_ROUNDS) {
        throw new Violation(
            "J7", invariants.unfinished() + " keep their work or outlive their TTL");
      }
      epoch = committed.getLast().epoch();
    }
    hasEnded = true;
  }

  private void addJob() {
    List<String> names = invariants.names();
    if (isFinishing) {
      return;
    } else if (names.isEmpty() || (names.size() < MAX_STREAMS && random.nextInt(3) == 0)) {
      String name =
          JobInvariants.PREFIX + (random.nextBoolean() ? "" : random.nextInt(2) + "/") + created++;
      Long ttl = random.nextBoolean() ? null : Long.valueOf(1 + random.nextInt(4));
      write(
          name,
          new StreamRequest.Create(
              StreamRequests.TEXT, StreamRequests.body("job"), false, ttl, null, null));
    } else {
      write(any(names), StreamRequests.append("news"));
    }
  }

  private void retryAny() {
    List<String> names = invariants.names();
    if (!names.isEmpty()) {
      retry(any(names), random.nextBoolean());
    }
  }

  /** Deferred jobs must return by themselves, unless a wall clock has been far ahead. */
  private void retryParked() {
    SimNode master = anyLeader();
    if (master != null) {
      claimsOf(master)
          .view(
              READER,
              JobInvariants.PREFIX,
              new PoolView.Filter(
                  random.nextBoolean() ? PoolView.State.PARKED : PoolView.State.DEFERRED, ""),
              outcome -> {
                if (outcome instanceof PoolView.Details view) {
                  view.behind().stream()
                      .filter(job -> job.state() == PoolView.State.PARKED || isFarAway(job))
                      .forEach(job -> later(1, () -> retry(job.row().name(), false)));
                }
              });
      for (String name : invariants.unfinished()) {
        StreamRow row = master.node().streams().row(name);
        if (row != null
            && row.job(READER).attempts() > 0
            && row.job(READER).untilMillis() > master.wallMillis() + 20_000) {
          retry(name, true);
        }
      }
    }
    later(4000, this::retryParked);
  }

  private static boolean isFarAway(PoolView.Behind job) {
    return job.retryInMillis() != null && job.retryInMillis() > 20_000;
  }

  private void retry(String name, boolean isOnlyFailed) {
    long position = invariants.positionOf(name);
    Runnable answered = invariants.onRetrySent(name, position, clock::nowNanos);
    var retry =
        new LeaseAction.Retry(Offset.parse(invariants.offset(name, position)), isOnlyFailed);
    boolean isSent =
        act(
            name,
            retry,
            outcome -> {
              if (!(outcome
                      instanceof LeaseAction.Rejected(StreamOutcome.Failed(AppendOutcome cause)))
                  || cause instanceof AppendOutcome.Refused) {
                answered.run();
              }
            });
    if (!isSent) {
      answered.run();
    }
  }

  /** Claims once, and then again, also if the master never answers. */
  private void work() {
    later(1200, this::work);
    SimNode master = anyLeader();
    if (master == null) {
      return;
    }
    long claimedNanos = clock.nowNanos();
    Map<String, Job> pages = new HashMap<>();
    Claim.Pages reads =
        (row, from, width) -> {
          long end = row.end().n();
          long to =
              width == Claim.Width.WIDE || (width == Claim.Width.USUAL && random.nextBoolean())
                  ? end
                  : from.n() + 1;
          pages.put(
              row.name(),
              new Job(
                  row.name(),
                  from.n(),
                  to,
                  end,
                  width == Claim.Width.WIDE,
                  master.loop().currentTimeMillis(),
                  "",
                  0));
          return CompletableFuture.supplyAsync(
              () -> new Claim.Extent(Offset.parse(invariants.offset(row.name(), to)), false),
              task -> clock.in(random.nextLong(5 * MILLI), "jobs", "reader", null, task));
        };
    int maxAttempts = isFinishing || random.nextBoolean() ? 0 : 2;
    Claims.Ticket ticket =
        claimsOf(master)
            .claim(
                new Claim(
                    READER, JobInvariants.PREFIX, LEASE, 1 + random.nextInt(3), maxAttempts, reads),
                outcome -> {
                  if (outcome instanceof Claim.Leased leased) {
                    leased
                        .grants()
                        .forEach(grant -> begin(pages.get(grant.name()), grant, claimedNanos));
                  }
                });
    later(800, ticket::endWait);
  }

  private void begin(Job page, Claim.Grant grant, long claimedNanos) {
    Job job =
        new Job(
            page.name(),
            page.from(),
            page.to(),
            page.end(),
            page.isWide(),
            page.wallMillis(),
            grant.lease(),
            grant.attempt());
    clock.trace().note("a worker gets " + job);
    afterTurn();
    invariants.onGranted(job, claimedNanos, LEASE.toNanos());
    invariants.onBegun(job, clock.nowNanos());
    int grants = invariants.grantsAt(job);
    run(job, grants, grant.length(), isFinishing || random.nextInt(5) > 0 ? 0 : random.nextInt(20));
  }

  private void run(Job job, int grants, Duration length, int renewals) {
    if (renewals == 0 || isFinishing) {
      later(50, () -> end(job, grants));
      return;
    }
    long sentNanos = clock.nowNanos();
    var _ =
        act(
            job.name(),
            new LeaseAction.Renew(job.lease()),
            outcome -> {
              if (outcome instanceof LeaseAction.Done) {
                invariants.onRenewed(job, sentNanos, LEASE.toNanos());
              }
            });
    clock.in(
        length.toNanos() / 3, "jobs", "worker", null, () -> run(job, grants, length, renewals - 1));
  }

  private void end(Job job, int grants) {
    int fate = isFinishing ? 9 : random.nextInt(10);
    if (fate > 0) { // otherwise the worker has died
      invariants.onEnding(job);
    }
    switch (fate) {
      case 0 -> {}
      case 1, 2 ->
          send(
              job,
              new LeaseAction.Fail(job.lease(), "no item", Duration.ofMillis(random.nextInt(2000))),
              null,
              grants,
              3);
      case 3 ->
          send(
              job,
              new LeaseAction.Park(job.lease(), "no such item"),
              new Wait(Long.MAX_VALUE, Long.MAX_VALUE, clock.nowNanos()),
              grants,
              3);
      case 4, 5, 6 -> {
        long until = job.wallMillis() + random.nextInt(8000);
        boolean wakes = random.nextBoolean();
        long wakeAfter = !wakes ? Long.MAX_VALUE : job.isWide() ? job.end() : job.to();
        send(
            job,
            new LeaseAction.Defer(job.lease(), until, false, wakes),
            new Wait(until, wakeAfter, clock.nowNanos()),
            grants,
            3);
      }
      default -> store(job);
    }
    if (fate > 0 && fate < 7 && random.nextInt(6) == 0) { // a finish that races with the wait
      later(5, () -> store(job));
    }
  }

  /** Repeats an action after a failure, and sometimes after its 204, as if that was lost. */
  private void send(Job job, LeaseAction action, @Nullable Wait wait, int grants, int attempts) {
    boolean[] isDone = {false};
    var _ =
        act(
            job.name(),
            action,
            outcome -> {
              isDone[0] = outcome instanceof LeaseAction.Done;
              if (isDone[0] && wait != null) {
                invariants.onWaiting(job, wait, grants, clock.nowNanos());
              }
            });
    if (attempts > 1) {
      later(
          1500,
          () -> {
            if (!isDone[0] || random.nextInt(3) == 0) {
              send(job, action, wait, grants, attempts - 1);
            }
          });
    }
  }

  private void store(Job job) {
    write(
        job.name(),
        new StreamRequest.StoreReader(
            READER,
            Offset.parse(invariants.offset(job.name(), job.to())),
            Offset.parse(invariants.offset(job.name(), job.from()))));
  }

  /** Returns false if no master has got the action. */
  private boolean act(String name, LeaseAction action, Consumer<LeaseAction.Outcome> onOutcome) {
    SimNode master = anyLeader();
    if (master != null) {
      clock.trace().note(master.id() + " is asked for " + action + " of " + name);
      claimsOf(master).act(READER, name, action, onOutcome);
    }
    return master != null;
  }

  private void write(String name, StreamRequest.Action action) {
    SimNode master = anyLeader();
    if (master != null) {
      DirectWrites.send(
          clock, random, master, new StreamRequest(name, action, null, null), _ -> {});
    }
  }

  private Claims claimsOf(SimNode master) {
    return claims.computeIfAbsent(
        master.node(),
        node ->
            new Claims(
                node,
                master.loop(),
                master.reads().index(),
                scan -> clock.in(random.nextLong(50 * MILLI), "jobs", "scanner", null, scan),
                limits));
  }

  private @Nullable SimNode anyLeader() {
    return DirectWrites.anyLeader(cluster, random);
  }

  private void later(long atMostMillis, Runnable task) {
    if (!hasEnded) {
      clock.in(random.nextLong(atMostMillis * MILLI), "jobs", "client", null, task);
    }
  }

  private <T> T any(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }
}
