package io.replog.node.claim;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.StreamApi;
import io.replog.node.claim.Claims.Ticket;
import io.replog.node.claim.Cutoff.Work;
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
  private record Published(Totals totals, long oldestNanos) {}

  private static final String NO_ERROR = "this master has no text for the failure";

  final String reader;
  final String prefix;
  final WorkQueue queue;
  final Suspects suspects;
  Backlog backlog;
  Timetable timetable;

  /** Fires when the next job is due, which is at {@link #timerMillis}. */
  NodeLoop.Timer timer = () -> {};

  long timerMillis = Long.MAX_VALUE;

  /** The claims that wait, and those whose page is being read. */
  final Set<Ticket> open = new LinkedHashSet<>();

  final TreeSet<Ticket> waiting =
      new TreeSet<>(Comparator.comparingLong((Ticket ticket) -> ticket.number));

  /** The streams that a lease or a pause keeps from claims. */
  private final Set<String> held = new HashSet<>();

  /** The requests that wait for the first scan. */
  final List<Consumer<PoolView.Outcome>> viewers = new ArrayList<>();

  /** The requests that wait for the next scan. */
  final List<Search> searches = new ArrayList<>();

  /** False while the pool has only been viewed. */
  volatile boolean isClaimed;

  long claimedNanos;
  long viewedNanos;

  /** Those of {@link #waiting} whose wait is over. */
  private final TreeSet<Ticket> overdue = new TreeSet<>(waiting.comparator());

  private final Set<String> running = new HashSet<>();

  /** The streams whose lease {@link Lease#isActive}. */
  private final Set<String> active = new HashSet<>();

  /** The last lease that has begun as the only one, until another begins. */
  private @Nullable Lease onlyLease;

  /** In the order of their first failures. */
  private final LinkedHashMap<String, Lease> failing = new LinkedHashMap<>();

  /** Those of them whose rows have no attempts, because the log has had no room. */
  private final Set<String> failingInMemory = new HashSet<>();

  private final NodeLoop loop;
  private final ClaimLimits limits;
  private final AtomicLong timedBytes;
  private long dropped;
  private volatile @Nullable Published published;

  Pool(
      String reader,
      String prefix,
      NodeLoop loop,
      ClaimLimits limits,
      AtomicLong queuedBytes,
      AtomicLong timedBytes) {
    this.reader = reader;
    this.prefix = prefix;
    this.loop = loop;
    this.suspects = new Suspects(loop);
    this.queue = new WorkQueue(prefix, limits, queuedBytes);
    this.limits = limits;
    this.timedBytes = timedBytes;
    this.timetable = new Timetable(reader, limits, timedBytes, loop.currentTimeMillis());
    this.backlog = new Backlog(reader, timetable::cutoff, limits.queueBytes() / limits.queues());
  }

  /** Forgets what scans have found, so that the next one counts anew. */
  void clear() {
    queue.clear();
    timer.cancel();
    timerMillis = Long.MAX_VALUE;
    timetable.clear();
    timetable = new Timetable(reader, limits, timedBytes, loop.currentTimeMillis());
    backlog = new Backlog(reader, timetable::cutoff, limits.queueBytes() / limits.queues());
  }

  /** Ends the pool's listing, and its count of dropped appends. */
  void forget() {
    isClaimed = false;
    dropped = 0;
    publish();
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
    if (available() > 0) {
      return waiting.isEmpty() ? null : waiting.getFirst();
    }
    return queue.isDrained() && !overdue.isEmpty() ? overdue.getFirst() : null;
  }

  /** Returns how many streams a claim can try now. */
  int available() {
    return queue.size() + (suspects.isFirstDue() ? 1 : 0);
  }

  /** Returns the stream whose turn it is. One must be {@link #available}. */
  String takeNext() {
    return suspects.isFirstDue() ? suspects.first() : queue.takeFirst();
  }

  /** Returns the streams with work that a scan must leave out of the queue. */
  Set<String> unavailable() {
    Set<String> names = new HashSet<>(held);
    names.addAll(suspects.waiting());
    return names;
  }

  /** Learns that a claim of this pool has started a lease. */
  void onStarted(Lease lease) {
    if (running.size() == 1) {
      onlyLease = lease;
      lease.isOnlyLease = true;
    }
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

  /** Takes a change of a stream under the prefix, before the leases do. */
  void onChange(StreamTable.Applied change, Leases leases) {
    backlog.onChange(change, loop.nanoTime());
    timetable.onChange(change.before(), change.after());
    StreamRow before = change.before();
    StreamRow after = change.after();
    if (before != null && !before.gone()) {
      long goneUntil = after == null || after.gone() ? before.end().n() : after.floor().n();
      long doneUntil = Math.max(before.floor().n(), before.position(reader).n());
      Lease lease = goneUntil > doneUntil ? leases.find(reader, change.name()) : null;
      if (lease != null && lease.state == Lease.State.RUNNING) {
        doneUntil = Math.max(doneUntil, requireNonNull(lease.id).to()); // a handler may delete
      }
      dropped += Math.max(0, goneUntil - doneUntil);
    }
    publish();
  }

  /** Lets the next job of the timetable, which is in this row, count as due. */
  void release(StreamRow row) {
    Work before = timetable.cutoff().judge(reader, row);
    timetable.releaseNext();
    backlog.onReleased(row, before, loop.nanoTime());
    publish();
  }

  /** The lease may be of another pool, whose prefix overlaps this one. */
  void onChange(Lease lease) {
    if (lease.reader.equals(reader) && lease.name.startsWith(prefix)) {
      mark(held, lease.name, lease.blocksClaims());
      mark(running, lease.name, lease.state == Lease.State.RUNNING);
      if (lease.isActive() ? active.add(lease.name) : active.remove(lease.name)) {
        queue.countRunning(lease.name, lease.isActive() ? 1 : -1);
      }
      if (onlyLease != null && running.size() > 1) {
        onlyLease.isOnlyLease = false;
        onlyLease = null;
      }
      suspects.onChange(lease);
      mark(failingInMemory, lease.name, lease.isFailing() && lease.stored.attempts() == 0);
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
      JobCounts counts = backlog.counts();
      Totals totals =
          new Totals(
              reader,
              prefix,
              counts.streams,
              counts.appends,
              Math.max(0, counts.streams - counts.paused - held.size()),
              running.size(),
              counts.failing + failingInMemory.size(),
              waiting.size(),
              0,
              counts.deferred,
              counts.parked,
              dropped);
      published = new Published(totals, oldest);
    }
  }

  /** Returns null until the first scan has ended. */
  @Nullable Totals totals() {
    Published last = published;
    return last == null
        ? null
        : last.totals().withOldestWait(NANOSECONDS.toMillis(loop.nanoTime() - last.oldestNanos()));
  }

  /** Returns the view. The first scan must have ended. */
  PoolView.Details details(StreamApi streams, Leases leases) {
    Stream<String> names =
        Stream.of(
                failing.keySet().stream().limit(Backlog.SHOWN),
                backlog.troubled(),
                backlog.oldest())
            .flatMap(some -> some)
            .distinct();
    List<Behind> behind =
        describe(names, streams, leases)
            .sorted(
                Comparator.comparing((Behind stream) -> stream.error() == null)
                    .thenComparingLong(stream -> -stream.sinceMillis()))
            .toList();
    return new PoolView.Details(requireNonNull(totals()), behind, null);
  }

  /** Returns the view with what a {@link Search} has found, and the failures that no row has. */
  PoolView.Details details(
      PoolView.Filter filter, List<String> inRows, StreamApi streams, Leases leases) {
    if (filter.isByDueTime()) {
      return details(inRows, streams, leases);
    }
    Stream<String> inMemory =
        failingInMemory.stream()
            .filter(name -> filter.state() == State.FAILING && name.compareTo(filter.after()) > 0)
            .filter(name -> timetable.cutoff().judge(reader, streams.row(name)).isBacklog());
    List<String> found = Stream.concat(inRows.stream(), inMemory).distinct().sorted().toList();
    return new PoolView.Details(
        requireNonNull(totals()),
        describe(found.stream(), streams, leases).toList(),
        found.size() > Backlog.SHOWN ? found.get(Backlog.SHOWN - 1) : null);
  }

  /** Returns the view with those of these streams that have work. */
  PoolView.Details details(List<String> names, StreamApi streams, Leases leases) {
    return new PoolView.Details(
        requireNonNull(totals()), describe(names.stream(), streams, leases).toList(), null);
  }

  private Stream<Behind> describe(Stream<String> names, StreamApi streams, Leases leases) {
    return names
        .limit(Backlog.SHOWN)
        .map(streams::row)
        .filter(row -> timetable.cutoff().judge(reader, row) != Work.NONE)
        .map(row -> behind(requireNonNull(row), leases));
  }

  private Behind behind(StreamRow row, Leases leases) {
    long now = loop.nanoTime();
    Lease lease = requireNonNullElse(leases.find(reader, row.name()), new Lease(reader, row, now));
    Offset from = row.position(reader);
    Work work = timetable.cutoff().judge(reader, row);
    boolean isRunning = lease.state == Lease.State.RUNNING;
    boolean hasFailed = lease.isFailing() || work == Work.PARKED;
    State state;
    if (work == Work.PARKED || work == Work.DEFERRED) {
      state = work == Work.PARKED ? State.PARKED : State.DEFERRED;
    } else if (lease.isGone || (from.n() < row.floor().n() && !from.equals(Offset.BEGINNING))) {
      state = State.GONE;
    } else if (isRunning) {
      state = State.RUNNING;
    } else {
      state = hasFailed ? State.FAILING : State.WAITING;
    }
    Long retryInMillis = null;
    if (lease.state == Lease.State.PAUSED) {
      retryInMillis = NANOSECONDS.toMillis(Math.max(0, lease.pauseEndNanos - now));
    } else if (work.hasTime()) {
      retryInMillis = Math.max(0, lease.stored.untilMillis() - loop.currentTimeMillis());
    }
    return new Behind(
        row.forReads(),
        from,
        JobCounts.lag(reader, row),
        state,
        lease.job.attempts() + (isRunning ? 1 : 0),
        !hasFailed ? null : lease.error.isEmpty() ? NO_ERROR : lease.error,
        lease.hasFailedAlone(),
        NANOSECONDS.toMillis(now - Math.min(backlog.sinceNanos(row.name(), now), lease.firstNanos)),
        retryInMillis);
  }

  private static void mark(Set<String> names, String name, boolean isMember) {
    if (isMember) {
      names.add(name);
    } else {
      names.remove(name);
    }
  }
}
