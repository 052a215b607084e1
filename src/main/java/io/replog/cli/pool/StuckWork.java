package io.replog.cli.pool;

import io.replog.cli.stream.Readers;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Failover;
import io.replog.client.Pool;
import io.replog.client.Pools;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The lines of {@code replog status} about pools whose work fails, is parked, was dropped, or has
 * waited for long. A deferred job is no problem.
 */
public final class StuckWork {
  private static final Duration LONG_WAIT = Duration.ofMinutes(1);
  private static final int MAX_POOLS = 5;

  /** The token may not see pools, or the node is a secondary. */
  private static final Set<Integer> NOT_AVAILABLE = Set.of(401, 403, 421);

  private StuckWork() {}

  /** Prints nothing if no work waits. A failure costs one line, and not the whole status. */
  public static void print(ReplogClient client, ClusterView view, PrintWriter to) {
    if (view.streams() == null || view.role().equals("SECONDARY")) {
      return;
    }
    PrintWriter out = TerminalWriter.escaping(to);
    to.flush(); // the master may be slow to answer
    Pools pools = client.pools(new Failover(Duration.ZERO, List.of(client.currentUrl())));
    try {
      List<Pool> stuck =
          pools.list().value().stream()
              .filter(pool -> isStuck(pool) || pool.parked() > 0 || pool.dropped() > 0)
              .sorted(Comparator.comparing(Pool::oldestWait).reversed())
              .toList();
      for (Pool pool : stuck.subList(0, Math.min(stuck.size(), MAX_POOLS))) {
        print(pool, pools, out);
      }
      if (stuck.size() > MAX_POOLS) {
        out.printf(
            "Work is stuck, parked or dropped in %s; see: replog pool list%n",
            PoolText.count(stuck.size() - MAX_POOLS, "more pool"));
      }
      printUnclaimed(pools.unclaimed(), out);
    } catch (ClientException e) {
      if (!(e instanceof ProblemException refused
          && NOT_AVAILABLE.contains(refused.problem().status()))) {
        out.println("The state of the pools of workers is unknown: " + Failure.message(e));
      }
    }
  }

  private static void printUnclaimed(List<Pools.Unclaimed> all, PrintWriter out) {
    for (Pools.Unclaimed work : all.subList(0, Math.min(all.size(), MAX_POOLS))) {
      out.printf(
          "Work may wait: %s has at least %s behind, and no worker has claimed at this master%n",
          PoolText.oneLine(work.reader()), PoolText.count(work.streams(), "stream"));
      out.println("  see: " + Readers.command("pool show", work.reader(), work.prefix()));
    }
    if (all.size() > MAX_POOLS) {
      out.printf(
          "Work may wait for %s; see: replog stream list%n",
          PoolText.count(all.size() - MAX_POOLS, "more reader"));
    }
  }

  /** A long job is not stuck, as long as all streams with work have a worker. */
  private static boolean isStuck(Pool pool) {
    return pool.failing() > 0
        || (pool.streams() > pool.running() && pool.oldestWait().compareTo(LONG_WAIT) >= 0);
  }

  private static void print(Pool pool, Pools pools, PrintWriter out) throws ClientException {
    List<Pool.Behind> behind = pools.show(pool.reader(), pool.prefix()).value().behind();
    if (isStuck(pool)) {
      printStuck(pool, behind, out);
    }
    if (pool.parked() > 0) {
      printParked(pool, behind, out);
    }
    if (pool.dropped() > 0) {
      out.printf(
          "Work was dropped: an expiry, a deletion, a cap or a cut has taken %s that %s had not"
              + " finished%n",
          PoolText.count(pool.dropped(), "append"), PoolText.oneLine(pool.reader()));
      out.println("  see: " + Readers.command("pool show", pool.reader(), pool.prefix()));
    }
  }

  private static void printParked(Pool pool, List<Pool.Behind> behind, PrintWriter out) {
    String totals =
        "%s has given up in %s".formatted(pool.reader(), PoolText.count(pool.parked(), "stream"));
    String cause =
        behind.stream()
            .filter(Pool.Behind::isParked)
            .findFirst()
            .map(StuckWork::causeOf)
            .orElse("");
    String retry = pool.prefix().endsWith("/") ? "pool retry" : "pool retry --prefix";
    out.println("Work is parked: " + PoolText.oneLine(totals + cause));
    out.println(
        "  see: " + Readers.command("pool show", pool.reader(), pool.prefix(), "--state=parked"));
    out.println(
        "  after you have fixed the cause: "
            + Readers.command(retry, pool.reader(), pool.prefix()));
  }

  private static String causeOf(Pool.Behind stream) {
    return "; %s, attempt %d: %s".formatted(stream.name(), stream.attempt(), stream.error());
  }

  private static void printStuck(Pool pool, List<Pool.Behind> behind, PrintWriter out) {
    String totals =
        "%s has %s behind, oldest %s"
            .formatted(
                pool.reader(),
                PoolText.count(pool.streams(), "stream"),
                PoolText.time(pool.oldestWait()));
    String cause =
        behind.stream()
            .filter(stream -> stream.error() != null && !stream.isParked())
            .findFirst()
            .map(StuckWork::causeOf)
            .orElse(pool.running() + pool.idleWorkers() == 0 ? "; no worker runs" : "");
    out.println("Work is stuck: " + PoolText.oneLine(totals + cause));
    out.println("  see: " + Readers.command("pool show", pool.reader(), pool.prefix()));
  }
}
