package io.replog.node.claim;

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
import java.util.Set;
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

  /** So long after a claim, the gauges still show a pool whose workers are all dead. */
  private static final Duration LISTED = Duration.ofDays(1);

  /** So long after a view, the next one needs no scan. */
  private static final Duration VIEWED = Duration.ofHours(1);

  /** Also the shortest time between two scans for the streams that a view lacks. */
  private static final Duration UPKEEP_INTERVAL = Duration.ofSeconds(5);

  private final Node node;
  private final NodeLoop loop;
  private final Executor scanner;
  private final ClaimLimits limits;
  private final Leases leases;
  private final Consumer<Pool> onScanned;
  private final List<Pool> pools = new CopyOnWriteArrayList<>();
  private final AtomicLong queuedBytes = new AtomicLong();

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
      Consumer<Pool> onScanned) {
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

  void view(String reader, String prefix, Consumer<PoolView.Outcome> onOutcome) {
    Pool pool = findOrAdd(reader, prefix);
    if (pool == null) {
      onOutcome.accept(tooMany());
      return;
    }
    pool.viewedNanos = loop.nanoTime();
    pool.viewers.add(onOutcome);
    scanIfNeeded(pool);
    show(pool);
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

  /**
   * Stops listing a pool until its next claim. Positions, pauses and attempts stay. The pool may be
   * unknown, as after a takeover.
   */
  PoolView.Outcome forget(PoolView.Name name) {
    for (Pool pool : pools) {
      if (pool.isClaimed && pool.name().equals(name)) {
        if (pool.workers() > 0) {
          return new PoolView.InUse(pool.workers());
        }
        pool.isClaimed = false;
      }
    }
    forgotten.remove(name);
    forgotten.add(name);
    if (forgotten.size() > limits.queues()) {
      forgotten.removeFirst();
    }
    return new PoolView.Forgotten();
  }

  List<PoolView.Name> forgotten() {
    return List.copyOf(forgotten);
  }

  List<PoolView.Name> claimedOrForgotten() {
    return Stream.concat(
            pools.stream().filter(pool -> pool.isClaimed).map(Pool::name), forgotten.stream())
        .toList();
  }

  Claim.TooMany tooMany() {
    return new Claim.TooMany("pairs of a reader and a prefix", limits.queues());
  }

  void scanIfNeeded(Pool pool) {
    if ((!pool.backlog.isCounted() || needsQueue(pool)) && !pool.equals(scanning)) {
      toScan.add(pool);
      scanNext();
    }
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
    Pool pool = new Pool(reader, prefix, loop, limits, queuedBytes);
    pool.viewedNanos = loop.nanoTime();
    leases.all().forEach(pool::onChange);
    pools.add(pool);
    scheduleUpkeep();
    return pool;
  }

  /** Prefers a pool that was only viewed, and then one without a backlog. */
  private boolean dropLeastNeeded() {
    var least =
        pools.stream()
            .filter(pool -> isUnclaimedFor(pool, PROTECTED))
            .min(
                Comparator.comparing((Pool pool) -> pool.isClaimed)
                    .thenComparing(pool -> pool.isClaimed && pool.backlog.streams() > 0)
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
    toScan.remove(pool);
    pool.queue.clear();
    answerViewers(pool, why);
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
      pool.isClaimed = !isUnclaimedFor(pool, LISTED);
      if (isUnclaimedFor(pool, PROTECTED)) {
        pool.queue.shrink();
      }
      if (!pool.isClaimed && loop.nanoTime() - pool.viewedNanos >= VIEWED.toNanos()) {
        drop(pool, tooMany());
      } else if (pool.backlog.lacksStreams() && !pool.equals(scanning)) {
        toScan.add(pool);
      }
    }
    scanNext();
    scheduleUpkeep();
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
        scans.add(pool.queue.beginScan(Set.copyOf(pool.held)));
      }
      if (!scans.isEmpty()) {
        scanning = pool;
        StreamTable.Snapshot table = node.streams().snapshot();
        var results = CompletableFuture.supplyAsync(() -> scan(table, pool, scans), scanner);
        var _ = results.whenComplete((_, _) -> loop.execute(() -> endScan(pool, results)));
      }
    }
  }

  private static List<Runnable> scan(StreamTable.Snapshot table, Pool pool, List<Scan> scans) {
    table
        .rows(pool.prefix)
        .filter(pool.backlog::hasWork)
        .forEach(row -> scans.forEach(scan -> scan.visit(row)));
    return scans.stream().map(Scan::result).toList();
  }

  private void endScan(Pool pool, CompletableFuture<List<Runnable>> results) {
    scanning = null;
    if (pools.contains(pool)) {
      results
          .join()
          .forEach(Runnable::run); // a scan reads only memory, so a failure stops the node
      pool.publish();
      show(pool);
      onScanned.accept(pool);
    }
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
