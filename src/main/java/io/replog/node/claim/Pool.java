package io.replog.node.claim;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.StreamApi;
import io.replog.node.claim.Claims.Ticket;
import io.replog.node.claim.PoolView.Behind;
import io.replog.node.claim.PoolView.State;
import io.replog.node.claim.PoolView.Totals;
import io.replog.node.local.NodeLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A reader with a prefix: its work, its claims and its leases. A view costs the same however many
 * streams there are. On the node's thread only, except for {@link #totals}.
 */
final class Pool {
  /** The totals as the node's thread has last published them. */
  private record Counts(
      long streams, long appends, int held, int running, int failing, int idle, long oldestNanos) {}

  final String reader;
  final String prefix;
  final WorkQueue queue;
  final Backlog backlog;

  /** The claims that wait, and those whose page is being read. */
  final Set<Ticket> open = new LinkedHashSet<>();

  final TreeSet<Ticket> waiting =
      new TreeSet<>(Comparator.comparingLong((Ticket ticket) -> ticket.number));

  /** The streams that a lease or a pause keeps from claims. */
  final Set<String> held = new HashSet<>();

  /** The requests that wait for the first scan. */
  final List<Consumer<PoolView.Outcome>> viewers = new ArrayList<>();

  /** False while the pool has only been viewed. */
  volatile boolean isClaimed;

  long claimedNanos;
  long viewedNanos;

  /** Those of {@link #waiting} whose wait is over. */
  private final TreeSet<Ticket> overdue = new TreeSet<>(waiting.comparator());

  private final Set<String> running = new HashSet<>();

  /** In the order of their first failures. */
  private final LinkedHashMap<String, Lease> failing = new LinkedHashMap<>();

  private final NodeLoop loop;
  private volatile @Nullable Counts counts;

  Pool(String reader, String prefix, NodeLoop loop, ClaimLimits limits, AtomicLong queuedBytes) {
    this.reader = reader;
    this.prefix = prefix;
    this.loop = loop;
    this.queue = new WorkQueue(limits, queuedBytes);
    this.backlog = new Backlog(reader, prefix, limits.queueBytes() / limits.queues());
  }

  PoolView.Name name() {
    return new PoolView.Name(reader, prefix);
  }

  /** Returns the number of open claims and running leases. */
  int workers() {
    return open.size() + running.size();
  }

  /** Returns the oldest claim that needs only a confirmation to go on, or null. */
  @Nullable Ticket next() {
    if (queue.size() > 0) {
      return waiting.isEmpty() ? null : waiting.getFirst();
    }
    return queue.isDrained() && !overdue.isEmpty() ? overdue.getFirst() : null;
  }

  void beginWaiting(Ticket ticket, boolean isOverdue) {
    waiting.add(ticket);
    if (isOverdue) {
      overdue.add(ticket);
    }
    publish();
  }

  void endWaiting(Ticket ticket) {
    waiting.remove(ticket);
    overdue.remove(ticket);
    publish();
  }

  void onChange(StreamTable.Applied change) {
    if (change.name().startsWith(prefix)) {
      backlog.onChange(change, loop.nanoTime());
      publish();
    }
  }

  /** The lease may be of another pool, whose prefix overlaps this one. */
  void onChange(Lease lease) {
    if (lease.reader.equals(reader) && lease.name.startsWith(prefix)) {
      mark(held, lease.name, lease.blocksClaims());
      mark(running, lease.name, lease.state == Lease.State.RUNNING);
      if (lease.isFailing()) {
        failing.put(lease.name, lease);
      } else {
        failing.remove(lease.name);
      }
      publish();
    }
  }

  /** Makes the current totals visible to other threads. */
  void publish() {
    if (backlog.isCounted()) {
      long oldest = backlog.oldestNanos();
      if (!failing.isEmpty()) {
        oldest = Math.min(oldest, failing.firstEntry().getValue().firstNanos);
      }
      counts =
          new Counts(
              backlog.streams(),
              backlog.appends(),
              held.size(),
              running.size(),
              failing.size(),
              waiting.size(),
              oldest);
    }
  }

  /** Returns null until the first scan has ended. */
  @Nullable Totals totals() {
    Counts last = counts;
    return last == null
        ? null
        : new Totals(
            reader,
            prefix,
            last.streams(),
            last.appends(),
            last.streams() - last.held(),
            last.running(),
            last.failing(),
            last.idle(),
            last.streams() == 0 ? 0 : NANOSECONDS.toMillis(loop.nanoTime() - last.oldestNanos()));
  }

  /** Returns the view. The first scan must have ended. */
  PoolView.Details details(StreamApi streams, Leases leases) {
    long now = loop.nanoTime();
    List<Behind> behind =
        Stream.concat(failing.keySet().stream(), backlog.oldest())
            .distinct()
            .limit(Backlog.SHOWN)
            .map(name -> behind(requireNonNull(streams.row(name)), leases.find(reader, name), now))
            .sorted(
                Comparator.comparing((Behind stream) -> stream.error() == null)
                    .thenComparingLong(stream -> -stream.sinceMillis()))
            .toList();
    return new PoolView.Details(requireNonNull(totals()), behind);
  }

  private Behind behind(StreamRow row, @Nullable Lease known, long now) {
    Lease lease = known == null ? new Lease(reader, row, now) : known;
    Offset from = row.position(reader);
    boolean isRunning = lease.state == Lease.State.RUNNING;
    State state;
    if (lease.isGone || (from.n() < row.floor().n() && !from.equals(Offset.BEGINNING))) {
      state = State.GONE;
    } else if (isRunning) {
      state = State.RUNNING;
    } else {
      state = lease.isFailing() ? State.FAILING : State.WAITING;
    }
    return new Behind(
        row.forReads(),
        from,
        backlog.lag(row),
        state,
        lease.failures + (isRunning ? 1 : 0),
        lease.isFailing() ? lease.error : null,
        lease.failedAloneUntil > 0,
        NANOSECONDS.toMillis(now - Math.min(backlog.sinceNanos(row.name(), now), lease.firstNanos)),
        lease.state == Lease.State.PAUSED
            ? NANOSECONDS.toMillis(Math.max(0, lease.pauseEndNanos - now))
            : null);
  }

  private static void mark(Set<String> names, String name, boolean isMember) {
    if (isMember) {
      names.add(name);
    } else {
      names.remove(name);
    }
  }
}
