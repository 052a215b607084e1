package io.replog.node.claim;

import io.replog.core.NodeRole;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.claim.Claim.Outcome;
import io.replog.node.claim.Leases.Lease;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.View;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Leases streams to workers, on the active master. Each reader and prefix has a pool: a {@link
 * WorkQueue} and the claims that wait. When a pool has both, the master confirms its role, reserves
 * a stream for the oldest claim, reads the page after the stored position, and starts the lease.
 *
 * <p>Positions are the only durable state, so a new master has no leases. A claim writes no entry
 * and renews no TTL. Any thread may call the public methods.
 */
public final class Claims {
  /** A pool without a claim is dropped after this time. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(5);

  /** How long claims pass over a stream that could not be read. */
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(1);

  private final Node node;
  private final NodeLoop loop;
  private final ReadIndex readIndex;
  private final Executor scanner;
  private final ClaimLimits limits;
  private final Leases leases;
  private final List<Pool> pools = new CopyOnWriteArrayList<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private long arrivals;
  private boolean isConfirming;
  private boolean isScanning;

  /**
   * @param scanner scans the table, once for a new pool and after its queue was full
   */
  public Claims(
      Node node, NodeLoop loop, ReadIndex readIndex, Executor scanner, ClaimLimits limits) {
    this.node = node;
    this.loop = loop;
    this.readIndex = readIndex;
    this.scanner = scanner;
    this.limits = limits;
    this.leases = new Leases(loop, name -> updateQueues(name, node.streams().row(name)));
    var _ = node.onClusterChange(() -> loop.execute(this::checkRole));
    var _ =
        node.streams()
            .onChange(
                new StreamApi.Listener() {
                  @Override
                  public void changed(StreamTable.Applied change) {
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

  public long startedLeases() {
    return leases.started.get();
  }

  public long expiredLeases() {
    return leases.expired.get();
  }

  /** Returns the number of queued streams by reader. */
  public Map<String, Integer> queuedStreams() {
    return pools.stream()
        .collect(Collectors.toMap(pool -> pool.reader, pool -> pool.queue.size(), Integer::sum));
  }

  private void arrive(Ticket ticket) {
    if (!checkRole()) {
      answer(ticket, new Claim.NotMaster());
      return;
    }
    Pool pool = pools.stream().filter(known -> known.serves(ticket.claim)).findFirst().orElse(null);
    if (pool == null && pools.size() >= limits.queues()) {
      answer(ticket, new Claim.TooMany("pairs of a reader and a prefix", limits.queues()));
      return;
    }
    if (pool == null) {
      pool = new Pool(ticket.claim);
      pools.add(pool);
    }
    pool.idle.cancel();
    pool.open.add(ticket);
    ticket.pool = pool;
    ticket.number = ++arrivals;
    enqueue(pool, ticket);
  }

  private void enqueue(Pool pool, Ticket ticket) {
    pool.waiting.add(ticket);
    if (ticket.isOverdue) {
      pool.overdue.add(ticket);
    }
    advance(pool);
  }

  private void updateQueues(String name, @Nullable StreamRow row) {
    for (Pool pool : pools) {
      if (name.startsWith(pool.prefix)) {
        if (row != null && isFree(pool, row)) {
          pool.queue.offer(name);
        } else {
          pool.queue.remove(name);
        }
        advance(pool);
      }
    }
  }

  private boolean isFree(Pool pool, StreamRow row) {
    return pool.queue.hasWork(row) && !leases.isHeld(pool.reader, row.name());
  }

  /** Begins what the waiting claims of a pool need next. */
  private void advance(Pool pool) {
    if (!isScanning && !pool.waiting.isEmpty() && pool.queue.needsScan()) {
      scan(pool);
    }
    if (!isConfirming && pool.next() != null) {
      isConfirming = true;
      long lastArrival = arrivals;
      var _ = readIndex.confirm(view -> onConfirmed(view, lastArrival));
    }
  }

  /** Each scan keeps a copy of the table's slots, so the pools take turns. */
  private void scan(Pool pool) {
    isScanning = true;
    Supplier<Runnable> scan =
        pool.queue.beginScan(node.streams().snapshot(), leases.heldBy(pool.reader));
    var result = CompletableFuture.supplyAsync(scan, scanner);
    Runnable onScanned =
        () -> {
          isScanning = false;
          if (pools.remove(pool)) {
            pools.add(pool);
            result.join().run(); // a scan reads only memory, so a failure stops the node
          }
          pools.forEach(this::advance);
        };
    var _ = result.whenComplete((_, _) -> loop.execute(onScanned));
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
    } else if (pool.queue.isDrained()) {
      answer(ticket, ticket.withoutWork);
    } else if (leases.size() >= limits.leases()) {
      answer(ticket, new Claim.TooMany("leases", limits.leases()));
    } else {
      read(pool, ticket, view.fullRow(pool.queue.takeFirst()));
    }
  }

  private void read(Pool pool, Ticket ticket, @Nullable StreamRow row) {
    if (row != null && isFree(pool, row)) {
      pool.endWaiting(ticket);
      ticket.reserved = leases.reserve(pool.reader, row);
      updateQueues(row.name(), row); // takes it out of the reader's other queues
      var _ =
          ticket
              .claim
              .pages()
              .read(row.forReads(), row.position(pool.reader))
              .whenComplete((_, failure) -> loop.execute(() -> onRead(pool, ticket, failure)));
    }
  }

  private void onRead(Pool pool, Ticket ticket, @Nullable Throwable failure) {
    Lease lease = ticket.reserved;
    ticket.reserved = null;
    if (lease == null) {
      return; // the claim has ended meanwhile
    }
    if (failure != null) {
      ticket.withoutWork = new Claim.Unreadable(failure);
      leases.giveBack(lease, FAILURE_PAUSE);
    }
    if (failure == null && leases.isHeld(lease)) {
      leases.start(lease, ticket.claim.lease());
      Runnable giveBack = () -> loop.execute(() -> leases.giveBack(lease, Duration.ZERO));
      answer(ticket, new Claim.Leased(lease.attempt, giveBack));
    } else if (failure != null && ticket.isLongOverdue()) {
      answer(ticket, ticket.withoutWork);
    } else {
      enqueue(pool, ticket);
    }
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
      if (pool.open.isEmpty()) {
        pool.idle = loop.schedule(MAX_IDLE, () -> drop(pool));
      }
    }
    if (ticket.reserved != null) {
      leases.giveBack(ticket.reserved, Duration.ZERO);
      ticket.reserved = null;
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
    pools.forEach(this::drop);
  }

  private void drop(Pool pool) {
    List.copyOf(pool.open).forEach(ticket -> answer(ticket, new Claim.NotMaster()));
    pool.idle.cancel();
    pool.queue.clear();
    pools.remove(pool);
  }

  /** A claim in progress. Closing it withdraws the claim, but ends no lease that has begun. */
  public final class Ticket implements Cancellable {
    private final Claim claim;
    private final Consumer<Outcome> onOutcome;

    /** Null once the claim is answered or withdrawn. */
    private @Nullable Pool pool;

    /** Set while a page is read. */
    private @Nullable Lease reserved;

    private Outcome withoutWork = new Claim.NoWork();
    private long number;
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

  private final class Pool {
    final String reader;
    final String prefix;
    final WorkQueue queue;

    /** The claims that wait, and those whose page is being read. */
    final Set<Ticket> open = new LinkedHashSet<>();

    final TreeSet<Ticket> waiting =
        new TreeSet<>(Comparator.comparingLong((Ticket ticket) -> ticket.number));

    /** Those of {@link #waiting} whose wait is over. */
    final TreeSet<Ticket> overdue = new TreeSet<>(waiting.comparator());

    NodeLoop.Timer idle = () -> {};

    Pool(Claim first) {
      this.reader = first.reader();
      this.prefix = first.prefix();
      this.queue = new WorkQueue(reader, prefix, limits, queuedBytes);
    }

    boolean serves(Claim claim) {
      return reader.equals(claim.reader()) && prefix.equals(claim.prefix());
    }

    /** Returns the oldest claim that needs only a confirmation to go on, or null. */
    @Nullable Ticket next() {
      if (queue.size() > 0) {
        return waiting.isEmpty() ? null : waiting.getFirst();
      }
      return queue.isDrained() && !overdue.isEmpty() ? overdue.getFirst() : null;
    }

    void endWaiting(Ticket ticket) {
      waiting.remove(ticket);
      overdue.remove(ticket);
    }
  }
}
