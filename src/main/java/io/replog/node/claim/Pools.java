package io.replog.node.claim;

import io.replog.core.NodeRole;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The pools of the active master. It creates them, scans the table for them, and drops them. On the
 * node's thread only, except for {@link #totals} and {@link #forgotten}.
 */
final class Pools implements Iterable<Pool> {
  /** A pool keeps its place against new pools for so long after a claim. */
  private static final Duration PROTECTED = Duration.ofMinutes(5);

  /**
   * So long after a claim, the gauges still show a pool whose workers are all dead. With a parked
   * job, they show it for good.
   */
  private static final Duration LISTED = Duration.ofDays(1);

  /** So long after a view, the next one needs no scan. */
  private static final Duration VIEWED = Duration.ofHours(1);

  /** Also the shortest time between two scans for the streams that a view lacks. */
  private static final Duration UPKEEP_INTERVAL = Duration.ofSeconds(5);

  private static final int MAX_RELEASES_PER_TURN = 256;

  private final Node node;
  private final NodeLoop loop;
  private final Executor scanner;
  private final ClaimLimits limits;
  private final Leases leases;
  private final Consumer<Pool> onScanned;
  private final Consumer<StreamRow> onDue;
  private final List<Pool> pools = new CopyOnWriteArrayList<>();

  /** For the prefix of each pool, the pools whose prefixes it begins with. */
  private final TreeMap<String, List<Pool>> enclosing = new TreeMap<>();

  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong timedBytes = new AtomicLong();

  /** The pools that an operator has retired since their last claim, the oldest first. */
  private final List<PoolView.Name> forgotten = new CopyOnWriteArrayList<>();

  /** Each scan keeps a snapshot of the table, so the pools take turns. */
  private final LinkedHashSet<Pool> toScan = new LinkedHashSet<>();

  private @Nullable Pool scanning;
  private boolean isUpkeepDue;

  Pools(
      Node node,
      NodeLoop loop,
      Executor scanner,
      ClaimLimits limits,
      Leases leases,
      Consumer<Pool> onScanned,
      Consumer<StreamRow> onDue) {
    this.onDue = onDue;
    this.node = node;
    this.loop = loop;
    this.scanner = scanner;
    this.limits = limits;
    this.leases = leases;
    this.onScanned = onScanned;
  }

  @Override
  public Iterator<Pool> iterator() {
    return pools.iterator();
  }

  /**
   * Returns a few pools, among which are all whose prefix the name has. Each such prefix also
   * begins the last prefix that sorts before the name.
   */
  List<Pool> near(String name) {
    var last = enclosing.floorEntry(name);
    return last == null ? List.of() : last.getValue();
  }

  /** Returns the pool of a claim, or null if no pool can give up its place for it. */
  @Nullable Pool forClaim(String reader, String prefix) {
    Pool pool = findOrAdd(reader, prefix);
    if (pool != null) {
      if (!pool.isClaimed) {
        forgotten.remove(pool.name());
      }
      pool.isClaimed = true;
      pool.claimedNanos = loop.nanoTime();
    }
    return pool;
  }

  void view(
      String reader,
      String prefix,
      PoolView.@Nullable Filter filter,
      Consumer<PoolView.Outcome> onOutcome) {
    Pool pool = findOrAdd(reader, prefix);
    if (pool == null) {
      onOutcome.accept(tooMany());
      return;
    }
    pool.viewedNanos = loop.nanoTime();
    if (filter == null) {
      pool.viewers.add(onOutcome);
    } else {
      pool.searches.add(
          new Search(reader, filter, found -> onOutcome.accept(page(pool, filter, found))));
    }
    scanIfNeeded(pool);
    show(pool);
  }

  /** Shows a pool with only one stream, whose name must have the prefix. */
  void viewStream(PoolView.Name name, String stream, Consumer<PoolView.Outcome> onOutcome) {
    Pool pool = findOrAdd(name.reader(), name.prefix());
    view(
        name.reader(),
        name.prefix(),
        null,
        outcome ->
            onOutcome.accept(
                pool != null && outcome instanceof PoolView.Details
                    ? pool.details(List.of(stream), node.streams(), leases)
                    : outcome));
  }

  /** Returns the pools that workers have claimed from, once their first scan has ended. */
  List<PoolView.Totals> totals() {
    return pools.stream()
        .filter(pool -> pool.isClaimed)
        .map(Pool::totals)
        .filter(Objects::nonNull)
        .sorted(
            Comparator.comparing(PoolView.Totals::reader).thenComparing(PoolView.Totals::prefix))
        .toList();
  }

  /** Returns the number of a listed pool's open claims and running leases. */
  int workers(PoolView.Name name) {
    return pools.stream()
        .filter(pool -> pool.isClaimed && pool.name().equals(name))
        .mapToInt(Pool::workers)
        .sum();
  }

  /** Stops listing a pool until its next claim. The pool may be unknown, as after a takeover. */
  void forget(PoolView.Name name) {
    for (Pool pool : pools) {
      if (pool.name().equals(name)) {
        pool.forget();
      }
    }
    forgotten.remove(name);
    forgotten.add(name);
    if (forgotten.size() > limits.queues()) {
      forgotten.removeFirst();
    }
  }

  List<PoolView.Name> forgotten() {
    return List.copyOf(forgotten);
  }

  List<PoolView.Name> claimed() {
    return pools.stream().filter(pool -> pool.isClaimed).map(Pool::name).toList();
  }

  List<PoolView.Name> claimedOrForgotten() {
    return Stream.concat(claimed().stream(), forgotten.stream()).toList();
  }

  Claim.TooMany tooMany() {
    return new Claim.TooMany("pairs of a reader and a prefix", limits.queues());
  }

  void scanIfNeeded(Pool pool) {
    if (needsScan(pool) && !pool.equals(scanning)) {
      toScan.add(pool);
      scanNext();
    }
  }

  /** Takes a change of the table, before the leases do. */
  void onChange(StreamTable.Applied change) {
    for (Pool pool : near(change.name())) {
      if (change.name().startsWith(pool.prefix)) {
        pool.onChange(change, leases);
        scheduleRelease(pool);
      }
    }
  }

  /**
   * Returns the time on the wall clock. If that has gone back, jobs that count as due may wait
   * again, so the pool begins anew.
   */
  long wallMillis(Pool pool) {
    long now = loop.currentTimeMillis();
    Timetable outdated = pool.timetable;
    if (now < outdated.cutoff().millis()) {
      loop.execute(
          () -> {
            if (pools.contains(pool) && pool.timetable.equals(outdated)) {
              pool.clear();
              onScanned.accept(pool);
            }
          });
    }
    return now;
  }

  /** Drops all pools, because this node is not the active master. They must have no claims. */
  void clear() {
    pools.forEach(pool -> drop(pool, new Claim.NotMaster()));
    forgotten.clear();
  }

  private @Nullable Pool findOrAdd(String reader, String prefix) {
    for (Pool known : pools) {
      if (known.reader.equals(reader) && known.prefix.equals(prefix)) {
        return known;
      }
    }
    if (pools.size() >= limits.queues() && !dropLeastNeeded()) {
      return null;
    }
    Pool pool = new Pool(reader, prefix, loop, limits, queuedBytes, timedBytes);
    pool.viewedNanos = loop.nanoTime();
    leases.all().forEach(pool::onChange);
    pools.add(pool);
    index();
    scheduleUpkeep();
    return pool;
  }

  private void index() {
    enclosing.clear();
    for (Pool pool : pools) {
      enclosing.put(
          pool.prefix,
          pools.stream().filter(other -> pool.prefix.startsWith(other.prefix)).toList());
    }
  }

  /** Prefers a pool that was only viewed, and then one without a backlog. */
  private boolean dropLeastNeeded() {
    var least =
        pools.stream()
            .filter(pool -> isUnclaimedFor(pool, PROTECTED))
            .min(
                Comparator.comparing((Pool pool) -> pool.isClaimed)
                    .thenComparing(pool -> pool.isClaimed && pool.backlog.counts().streams > 0)
                    .thenComparingLong(
                        pool -> pool.isClaimed ? pool.claimedNanos : pool.viewedNanos));
    least.ifPresent(pool -> drop(pool, tooMany()));
    return least.isPresent();
  }

  private boolean isUnclaimedFor(Pool pool, Duration time) {
    return !pool.isClaimed
        || (pool.open.isEmpty() && loop.nanoTime() - pool.claimedNanos >= time.toNanos());
  }

  private void drop(Pool pool, Claim.Refusal why) {
    pools.remove(pool);
    index();
    toScan.remove(pool);
    pool.clear();
    answerViewers(pool, why);
    pool.searches.forEach(search -> search.result().run());
    pool.searches.clear();
  }

  private void scheduleUpkeep() {
    if (!isUpkeepDue && !pools.isEmpty()) {
      isUpkeepDue = true;
      loop.schedule(UPKEEP_INTERVAL, this::upkeep);
    }
  }

  private void upkeep() {
    isUpkeepDue = false;
    for (Pool pool : pools) {
      pool.isClaimed &= !isUnclaimedFor(pool, LISTED) || pool.backlog.counts().parked > 0;
      if (isUnclaimedFor(pool, PROTECTED)) {
        pool.queue.shrink();
      }
      if (!pool.isClaimed && loop.nanoTime() - pool.viewedNanos >= VIEWED.toNanos()) {
        drop(pool, tooMany());
      } else if ((pool.backlog.lacksStreams() || needsScan(pool)) && !pool.equals(scanning)) {
        toScan.add(pool);
      }
    }
    scanNext();
    scheduleUpkeep();
  }

  private void scheduleRelease(Pool pool) {
    long next = pool.timetable.nextMillis();
    if (next < pool.timerMillis) {
      pool.timer.cancel();
      pool.timerMillis = next;
      // the wall clock may jump meanwhile
      long millis = Math.clamp(next - loop.currentTimeMillis(), 0, UPKEEP_INTERVAL.toMillis());
      pool.timer = loop.schedule(Duration.ofMillis(millis), () -> release(pool));
    }
  }

  private void release(Pool pool) {
    pool.timerMillis = Long.MAX_VALUE;
    long now = wallMillis(pool);
    for (int i = 0; i < MAX_RELEASES_PER_TURN && pool.timetable.nextMillis() <= now; i++) {
      StreamRow row = Objects.requireNonNull(node.streams().row(pool.timetable.nextName()));
      pool.release(row);
      onDue.accept(row);
    }
    scanIfNeeded(pool);
    scheduleRelease(pool);
  }

  private PoolView.Outcome page(Pool pool, PoolView.Filter filter, List<String> found) {
    return pools.contains(pool) && pool.totals() != null
        ? pool.details(filter, found, node.streams(), leases)
        : node.role() == NodeRole.MASTER ? tooMany() : new Claim.NotMaster();
  }

  private boolean needsScan(Pool pool) {
    return !pool.backlog.isCounted()
        || needsQueue(pool)
        || !pool.searches.isEmpty()
        || pool.timetable.needsScan(wallMillis(pool));
  }

  private static boolean needsQueue(Pool pool) {
    return !pool.waiting.isEmpty() && pool.queue.needsScan();
  }

  private void scanNext() {
    while (scanning == null && !toScan.isEmpty()) {
      Pool pool = toScan.removeFirst();
      List<Scan> scans = new ArrayList<>();
      if (!pool.backlog.isCounted() || pool.backlog.lacksStreams()) {
        scans.add(pool.backlog.beginScan(node.streams()::row, loop.nanoTime()));
      }
      if (needsQueue(pool)) {
        scans.add(pool.queue.beginScan(pool.unavailable()));
      }
      if (pool.timetable.needsScan(loop.currentTimeMillis())) {
        scans.add(pool.timetable.beginScan(node.streams()::row));
      }
      List<Search> searches = List.copyOf(pool.searches);
      pool.searches.clear();
      scans.addAll(searches);
      if (!scans.isEmpty()) {
        Cutoff cutoff = pool.timetable.cutoff();
        scanning = pool;
        StreamTable.Snapshot table = node.streams().snapshot();
        var results =
            CompletableFuture.supplyAsync(() -> scan(table, pool, cutoff, scans), scanner);
        var _ =
            results.whenComplete((_, _) -> loop.execute(() -> endScan(pool, results, searches)));
      }
    }
  }

  private static List<Runnable> scan(
      StreamTable.Snapshot table, Pool pool, Cutoff cutoff, List<Scan> scans) {
    table
        .rows(pool.prefix)
        .forEach(
            row -> {
              Cutoff.Work work = cutoff.judge(pool.reader, row);
              if (work != Cutoff.Work.NONE) {
                scans.forEach(scan -> scan.visit(row, work));
              }
            });
    return scans.stream().filter(scan -> !(scan instanceof Search)).map(Scan::result).toList();
  }

  private void endScan(
      Pool pool, CompletableFuture<List<Runnable>> results, List<Search> searches) {
    scanning = null;
    if (pools.contains(pool)) {
      results
          .join()
          .forEach(Runnable::run); // a scan reads only memory, so a failure stops the node
      pool.publish();
      show(pool);
      scheduleRelease(pool);
      onScanned.accept(pool);
    }
    searches.forEach(search -> search.result().run());
    scanNext();
  }

  private void show(Pool pool) {
    if (pool.backlog.isCounted() && !pool.viewers.isEmpty()) {
      answerViewers(pool, pool.details(node.streams(), leases));
    }
  }

  private static void answerViewers(Pool pool, PoolView.Outcome outcome) {
    var viewers = List.copyOf(pool.viewers);
    pool.viewers.clear();
    viewers.forEach(viewer -> viewer.accept(outcome));
  }
}
