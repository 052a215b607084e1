package io.replog.node.claim;

import io.replog.core.NodeRole;
import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.claim.Claim.Outcome;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.View;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Leases streams to workers, on the active master. Each reader and prefix has a {@link Pool}: a
 * {@link WorkQueue} and the claims that wait. When a pool has both, the master confirms its role,
 * reserves a stream for the oldest claim, reads the page after the stored position, and starts the
 * lease.
 *
 * <p>The log has the positions, with their attempts and waits, but no leases. So a new master has
 * none until it adopts them. A lease keeps its stream's TTL from ending. Any thread may call the
 * public methods, which call back on the node's thread.
 */
public final class Claims {
  /** How long claims pass over a stream that could not be read. */
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(1);

  /** How long a page that is ready waits for the further ones, which may lie in the archive. */
  private static final Duration WAIT_FOR_MORE_PAGES = Duration.ofMillis(100);

  private record ReservedPage(Lease lease, StreamRow row, CompletableFuture<Claim.Extent> extent) {}

  private final Node node;
  private final NodeLoop loop;
  private final ReadIndex readIndex;
  private final ClaimLimits limits;
  private final Leases leases;
  private final JobWrites jobs;
  private final Pools pools;
  private final Listings listings;
  private final LeaseActions actions;
  private final Retirement retirement;
  private final ParkedJobs parked;
  private long arrivals;
  private boolean isConfirming;

  /**
   * Creates the claims of a node, which do nothing until it is the active master.
   *
   * @param scanner scans the table, for a new pool, after its memory was full, and for a listing
   */
  public Claims(
      Node node, NodeLoop loop, ReadIndex readIndex, Executor scanner, ClaimLimits limits) {
    this.node = node;
    this.loop = loop;
    this.readIndex = readIndex;
    this.limits = limits;
    this.leases = new Leases(loop, this::onLeaseChange, this::onExpiry);
    this.jobs = new JobWrites(node, loop, leases);
    this.pools =
        new Pools(
            node,
            loop,
            scanner,
            limits,
            leases,
            this::advance,
            row -> updateQueues(row.name(), row));
    this.listings = new Listings(node, loop, scanner, pools);
    this.actions = new LeaseActions(node, loop, leases, jobs, limits);
    this.retirement = new Retirement(node, loop, scanner, pools, leases, jobs);
    this.parked = new ParkedJobs(node, loop, scanner, pools);
    node.streams().spare(leases::isLeased);
    var _ = node.onClusterChange(() -> loop.execute(this::checkRole));
    var _ =
        node.streams()
            .onChange(
                new StreamApi.Listener() {
                  @Override
                  public void changed(StreamTable.Applied change) {
                    pools.onChange(change);
                    parked.onChange(change);
                    leases.onChange(change.name(), change.after());
                    updateQueues(change.name(), change.after());
                  }

                  @Override
                  public void reset() {
                    dropAll();
                  }
                });
  }

  /**
   * Waits for work until {@link Ticket#endWait}.
   *
   * @param onOutcome called once on the node's thread, unless the ticket is closed before
   */
  public Ticket claim(Claim claim, Consumer<Outcome> onOutcome) {
    Ticket ticket = new Ticket(claim, onOutcome);
    loop.execute(() -> arrive(ticket));
    return ticket;
  }

  /** Changes the lease, the pause or the position of a reader in a stream. */
  public void act(
      String reader, String name, LeaseAction action, Consumer<LeaseAction.Outcome> onOutcome) {
    if (action instanceof LeaseAction.Renew(String id)) {
      loop.execute(() -> leases.renew(reader, name, id)); // a confirmation can outlast the lease
    }
    whenConfirmed(
        onOutcome,
        () -> {
          Lease lease = leases.find(reader, name);
          if (lease != null && lease.state == Lease.State.STORING) {
            lease.waiters.add(() -> act(reader, name, action, onOutcome));
          } else {
            actions.run(reader, name, action, onOutcome);
          }
        });
  }

  /** Shows a pool, also one without workers. The first request waits for a scan. */
  public void view(String reader, String prefix, Consumer<PoolView.Outcome> onOutcome) {
    view(reader, prefix, null, onOutcome);
  }

  /** Shows a pool. Each request with a filter waits for a scan. */
  public void view(
      String reader,
      String prefix,
      PoolView.@Nullable Filter filter,
      Consumer<PoolView.Outcome> onOutcome) {
    whenConfirmed(onOutcome, () -> pools.view(reader, prefix, filter, onOutcome));
  }

  /** Shows a pool with only one stream, whose name must have the pool's prefix. */
  public void viewStream(PoolView.Name pool, String stream, Consumer<PoolView.Outcome> onOutcome) {
    whenConfirmed(onOutcome, () -> pools.viewStream(pool, stream, onOutcome));
  }

  /**
   * Shows the pools that workers have claimed from, and the readers that are behind without one.
   */
  public void list(Consumer<PoolView.Outcome> onOutcome) {
    whenConfirmed(onOutcome, () -> listings.list(onOutcome));
  }

  /**
   * Clears the attempts of a pool without workers and waits, and stops reporting its work until its
   * next claim.
   */
  public void forget(PoolView.Name pool, Consumer<PoolView.Outcome> onOutcome) {
    whenConfirmed(onOutcome, () -> retirement.forget(pool, onOutcome));
  }

  /** Returns the pools that this master has been told to forget. */
  public List<PoolView.Name> forgotten() {
    return pools.forgotten();
  }

  /** Returns the listed pools, without a confirmation and without a wait for the node's thread. */
  public List<PoolView.Totals> totals() {
    return pools.totals();
  }

  /**
   * Returns the number of parked jobs outside the listed pools, for each reader with the folder of
   * these jobs. An outdated result starts a scan, whose result a later call returns.
   */
  public Map<PoolView.Name, Long> parkedWithoutPool() {
    return parked.counts();
  }

  public long startedLeases() {
    return leases.started.get();
  }

  public long expiredLeases() {
    return leases.expired.get();
  }

  private void whenConfirmed(Consumer<? super Claim.Refusal> onRefusal, Runnable next) {
    if (node.role() != NodeRole.MASTER) {
      loop.execute(() -> onRefusal.accept(new Claim.NotMaster()));
      return;
    }
    var _ =
        readIndex.confirm(
            confirmed -> {
              Doubt why = confirmed.doubt();
              if (!checkRole()) {
                onRefusal.accept(new Claim.NotMaster());
              } else if (why != null) {
                onRefusal.accept(new Claim.Unconfirmed(why));
              } else {
                next.run();
              }
            });
  }

  private void arrive(Ticket ticket) {
    if (!checkRole()) {
      answer(ticket, new Claim.NotMaster());
      return;
    }
    Pool pool = pools.forClaim(ticket.claim.reader(), ticket.claim.prefix());
    if (pool == null) {
      answer(ticket, pools.tooMany());
      return;
    }
    pool.open.add(ticket);
    ticket.pool = pool;
    ticket.number = ++arrivals;
    enqueue(pool, ticket);
  }

  private void enqueue(Pool pool, Ticket ticket) {
    pool.beginWaiting(ticket, ticket.isOverdue);
    advance(pool);
  }

  private void onExpiry(Lease lease) {
    jobs.expire(lease);
  }

  private void onLeaseChange(Lease lease) {
    pools.near(lease.name).forEach(pool -> pool.onChange(lease));
    updateQueues(lease.name, node.streams().row(lease.name));
  }

  private void updateQueues(String name, @Nullable StreamRow row) {
    for (Pool pool : pools.near(name)) {
      if (name.startsWith(pool.prefix)) {
        if (row != null && isFree(pool, row)) {
          pool.queue.offer(name);
        } else {
          pool.queue.remove(name);
          pool.suspects.remove(name);
        }
        advance(pool);
      }
    }
  }

  private boolean isFree(Pool pool, StreamRow row) {
    Cutoff now = new Cutoff(pools.wallMillis(pool) + 1, "");
    return now.judge(pool.reader, row) == Cutoff.Work.DUE
        && !leases.isHeld(pool.reader, row.name());
  }

  /** Begins what the waiting claims of a pool need next. */
  private void advance(Pool pool) {
    pools.scanIfNeeded(pool);
    if (!isConfirming && pool.next() != null) {
      isConfirming = true;
      long lastArrival = arrivals;
      var _ = readIndex.confirm(view -> onConfirmed(view, lastArrival));
    }
  }

  /** Serves only the claims that had arrived before the confirmation began. */
  private void onConfirmed(View view, long lastArrival) {
    checkRole();
    for (Pool pool : pools) {
      for (Ticket next = pool.next();
          next != null && next.number <= lastArrival;
          next = pool.next()) {
        serve(pool, next, view);
      }
    }
    isConfirming = false;
    pools.forEach(this::advance);
  }

  private void serve(Pool pool, Ticket ticket, View view) {
    Doubt doubt = view.doubt();
    if (doubt != null) {
      answer(ticket, new Claim.Unconfirmed(doubt));
    } else if (pool.available() == 0) {
      answer(ticket, ticket.withoutWork);
    } else if (leases.size() >= limits.leases()) {
      answer(ticket, new Claim.TooMany("leases", limits.leases()));
    } else {
      String name = pool.takeNext();
      read(pool, ticket, name, view.fullRow(name));
    }
  }

  private void read(Pool pool, Ticket ticket, String name, @Nullable StreamRow row) {
    ReservedPage page = reserve(pool, ticket, name, row, ticket.claim.pages());
    if (page != null) {
      pool.endWaiting(ticket);
      var _ =
          page.extent()
              .whenComplete((_, failure) -> loop.execute(() -> onRead(pool, ticket, failure)));
    }
  }

  /** Begins to read a stream's page for a claim, or returns null if no worker may get it. */
  private @Nullable ReservedPage reserve(
      Pool pool, Ticket ticket, String name, @Nullable StreamRow row, Claim.Pages pages) {
    if (row == null || !isFree(pool, row)) {
      pool.suspects.remove(name);
      return null;
    }
    JobState job = leases.job(pool.reader, row);
    if (!pool.suspects.admit(name, job)) {
      return null;
    }
    Lease lease = leases.reserve(pool.reader, row);
    lease.suspects = pool.suspects;
    if (node.streams().isBeingDeleted(row)) {
      leases.giveBack(lease, FAILURE_PAUSE); // the disk may still refuse the deletion
      return null;
    } else if (Lease.isUsedUp(lease.job, ticket.claim.maxAttempts())) {
      jobs.parkUsedUp(lease);
      return null;
    }
    var extent = pages.read(row.forReads(), row.position(pool.reader), lease.nextWidth());
    ticket.reserved.add(new ReservedPage(lease, row, extent));
    return ticket.reserved.getLast();
  }

  private void onRead(Pool pool, Ticket ticket, @Nullable Throwable failure) {
    checkRole();
    if (ticket.reserved.isEmpty()) {
      return; // the claim has ended meanwhile
    }
    if (failure == null) {
      readMore(pool, ticket);
      return;
    }
    ticket.withoutWork = new Claim.Unreadable(failure);
    leases.giveBack(ticket.reserved.removeFirst().lease(), FAILURE_PAUSE);
    if (ticket.isLongOverdue()) {
      answer(ticket, ticket.withoutWork);
    } else {
      enqueue(pool, ticket);
    }
  }

  /** Adds the pages that are there. Each other claim that waits still gets a stream. */
  private void readMore(Pool pool, Ticket ticket) {
    while (ticket.reserved.size() < ticket.claim.maxPages()
        && pool.available() > pool.waiting.size()
        && leases.size() < limits.leases()) {
      String name = pool.takeNext();
      var _ = reserve(pool, ticket, name, node.streams().row(name), ticket.claim.pages()::readMore);
    }
    var all =
        CompletableFuture.allOf(
            ticket.reserved.stream().map(ReservedPage::extent).toArray(CompletableFuture[]::new));
    if (all.isDone()) {
      lease(pool, ticket);
      return;
    }
    ReservedPage first = ticket.reserved.getFirst();
    Runnable leaseOnce =
        () -> {
          checkRole(); // the id of a lease must have the epoch in which this node leads
          if (ticket.reserved.contains(first)) {
            lease(pool, ticket);
          }
        };
    NodeLoop.Timer timer = loop.schedule(WAIT_FOR_MORE_PAGES, leaseOnce);
    var _ =
        all.whenComplete(
            (_, _) ->
                loop.execute(
                    () -> {
                      timer.cancel();
                      leaseOnce.run();
                    }));
  }

  /** Starts the leases of the pages that are ready. The other streams keep their turns. */
  private void lease(Pool pool, Ticket ticket) {
    List<Lease> started = new ArrayList<>();
    List<Claim.Grant> grants = new ArrayList<>();
    List<Lease> unread = new ArrayList<>();
    for (ReservedPage page : ticket.reserved) {
      Lease lease = page.lease();
      if (page.extent().state() != Future.State.SUCCESS) {
        unread.addFirst(lease);
      } else if (leases.isHeld(lease)) {
        Claim.Extent extent = page.extent().resultNow();
        if (extent.next() != null && !extent.isGone()) {
          node.streams().onOffsetRead(page.row(), extent.next());
        }
        LeaseId id =
            leases.start(lease, node.cluster().epoch(), extent, ticket.claim, page.row().end().n());
        pool.onStarted(lease);
        actions.noteUse(page.row());
        started.add(lease);
        grants.add(
            new Claim.Grant(
                lease.name, id.attempt(), id.toString(), renewalTime(ticket.claim, page.row())));
      }
    }
    ticket.reserved.clear();
    for (Lease lease : unread) {
      leases.giveBack(lease, Duration.ZERO);
      pool.queue.moveToFront(lease.name);
    }
    if (grants.isEmpty()) {
      enqueue(pool, ticket);
    } else {
      Runnable giveBack = () -> started.forEach(lease -> leases.giveBack(lease, Duration.ZERO));
      answer(ticket, new Claim.Leased(grants, () -> loop.execute(giveBack)));
    }
  }

  private static Duration renewalTime(Claim claim, StreamRow row) {
    Long ttl = row.settings().ttlSeconds();
    return ttl == null || ttl * 1000 >= claim.lease().toMillis()
        ? claim.lease()
        : Duration.ofSeconds(Math.max(1, ttl));
  }

  private void answer(Ticket ticket, Outcome outcome) {
    leave(ticket);
    ticket.onOutcome.accept(outcome);
  }

  private void leave(Ticket ticket) {
    Pool pool = ticket.pool;
    if (pool != null) {
      ticket.pool = null;
      pool.endWaiting(ticket);
      pool.open.remove(ticket);
      pool.claimedNanos = loop.nanoTime();
    }
    while (!ticket.reserved.isEmpty()) {
      leases.giveBack(ticket.reserved.removeFirst().lease(), Duration.ZERO);
    }
  }

  /** Returns whether this node is the active master, and drops all state if it is not. */
  private boolean checkRole() {
    boolean isMaster = node.role() == NodeRole.MASTER;
    if (!isMaster) {
      dropAll();
    }
    return isMaster;
  }

  private void dropAll() {
    leases.clear();
    for (Pool pool : pools) {
      List.copyOf(pool.open).forEach(ticket -> answer(ticket, new Claim.NotMaster()));
    }
    pools.clear();
    parked.clear();
  }

  /** A claim in progress. Closing it withdraws the claim, but ends no lease that has begun. */
  public final class Ticket implements Cancellable {
    private final Claim claim;
    private final Consumer<Outcome> onOutcome;

    /** Counts the claims in the order of their arrival. */
    long number;

    /** Null once the claim is answered or withdrawn. */
    private @Nullable Pool pool;

    /** The streams whose pages are being read. */
    private final List<ReservedPage> reserved = new ArrayList<>();

    private Outcome withoutWork = new Claim.NoWork();
    private boolean isOverdue;
    private long waitEndedNanos;

    private Ticket(Claim claim, Consumer<Outcome> onOutcome) {
      this.claim = claim;
      this.onOutcome = onOutcome;
    }

    /** Waits for no further work. The claim still gets what is there, also through a scan. */
    public void endWait() {
      loop.execute(
          () -> {
            isOverdue = true;
            waitEndedNanos = loop.nanoTime();
            if (pool != null && pool.waiting.contains(this)) {
              enqueue(pool, this);
            }
          });
    }

    @Override
    public void close() {
      loop.execute(() -> leave(this));
    }

    /** Streams that fail slowly come back in turns, and would keep the claim for ever. */
    private boolean isLongOverdue() {
      return isOverdue && loop.nanoTime() - waitEndedNanos >= FAILURE_PAUSE.toNanos();
    }
  }
}
