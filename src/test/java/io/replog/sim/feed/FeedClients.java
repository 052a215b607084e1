package io.replog.sim.feed;

import io.replog.archive.ArchiveException;
import io.replog.core.stream.Prefixes;
import io.replog.core.stream.SinceSearch;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.RolledBackException;
import io.replog.history.WholeLog;
import io.replog.node.read.FeedCursor;
import io.replog.node.read.FeedPage;
import io.replog.node.read.FeedWaiters;
import io.replog.node.read.View;
import io.replog.sim.feed.FeedModel.Appended;
import io.replog.sim.feed.FeedModel.Life;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.streams.TransferInvariants;
import io.replog.storage.kept.KeptFileException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Lets {@link FeedConsumer}s read the feed at any node, in the steps of the HTTP API. One follows
 * closely, two are away for long, and one begins anew again and again: with the oldest append, at a
 * time, or now.
 */
public final class FeedClients {
  private static final long SECOND = 1_000_000_000L;
  private static final Prefixes ALL = Prefixes.of(List.of());
  private static final Prefixes SOME = Prefixes.of(List.of("c/", TransferInvariants.PREFIX));

  private final SimClock clock;
  private final SimCluster cluster;
  private final FeedModel model;
  private final Function<SimNode, @Nullable WholeLog> withArchive;
  private final Map<String, Long> counts;
  private final RandomGenerator random;
  private final Map<SimNode, FeedWaiters> waiters = new HashMap<>();
  private final List<Client> clients;

  /**
   * @param withArchive returns a node's log with a copy of the archive, whose reads take no part in
   *     the run; null without an archive
   * @param counts gets what has occurred
   */
  public FeedClients(
      SimClock clock,
      SimCluster cluster,
      CommittedLog log,
      Function<SimNode, @Nullable WholeLog> withArchive,
      Map<String, Long> counts,
      RandomGenerator random) {
    this.clock = clock;
    this.cluster = cluster;
    this.model = new FeedModel(log);
    this.withArchive = withArchive;
    this.counts = counts;
    this.random = random;
    this.clients =
        List.of(
            new Client(random.nextBoolean() ? ALL : SOME, 0, false),
            new Client(ALL, 20, false),
            new Client(SOME, 10, false),
            new Client(ALL, 4, true));
  }

  public void started(SimNode node) {
    waiters.put(node, new FeedWaiters(node.node(), node.loop()::execute));
  }

  public void start(Duration length) {
    act(clock.nowNanos() + length.toNanos());
  }

  /** Call when all nodes are up to date. Each consumer must catch up, and so must a new one. */
  public void checkEnd() {
    clients.getLast().restart(ALL, new FeedPage.Oldest());
    clients.forEach(Client::hurry);
    for (int rounds = 0; !clients.stream().allMatch(client -> client.isCurrent); rounds++) {
      if (rounds == 600) {
        throw new Violation("R5", "a consumer does not catch up after the faults");
      }
      clients.stream().filter(client -> !client.isCurrent).forEach(Client::act);
      var _ =
          clock.until(Duration.ofSeconds(1), () -> clients.stream().noneMatch(Client::isAsking));
    }
    count("FEEDS");
  }

  private void act(long endNanos) {
    clients.forEach(Client::act);
    if (clock.nowNanos() < endNanos) {
      clock.in(random.nextLong(SECOND / 2), "consumers", "client", null, () -> act(endNanos));
    }
  }

  private void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  private long anyTime() {
    var _ = model.advance();
    return model.times().get(random.nextInt(model.times().size())) + random.nextInt(2);
  }

  /** One request. */
  private static final class Request {
    final SimNode node;
    final long incarnation;
    final FeedWaiters.Waiter waiter;
    @Nullable View view;
    FeedPage.@Nullable Table table;
    boolean isRefused;
    boolean isWaiting;

    Request(SimNode node, FeedWaiters.Waiter waiter) {
      this.node = node;
      this.incarnation = node.incarnation();
      this.waiter = waiter;
    }

    boolean isBroken() {
      return isRefused || !node.up() || node.incarnation() != incarnation;
    }

    void onView(View shown) {
      isRefused = shown.doubt() != null;
      view = shown;
      table = isRefused ? null : waiter.tableOf(shown);
    }
  }

  private final class Client {
    private int awaySeconds;
    private boolean restarts;
    private FeedConsumer consumer;
    private @Nullable Request request;
    private @Nullable FeedCursor resume;
    private long awayUntilNanos;
    private int mostChanges = 256;
    private boolean isCurrent;

    Client(Prefixes prefixes, int awaySeconds, boolean restarts) {
      this.consumer = new FeedConsumer(model, prefixes, new FeedPage.Oldest());
      this.awaySeconds = awaySeconds;
      this.restarts = restarts;
    }

    void restart(Prefixes prefixes, FeedPage.Start start) {
      endRequest();
      resume = null;
      consumer = new FeedConsumer(model, prefixes, start);
    }

    void hurry() {
      endRequest();
      awaySeconds = 0;
      awayUntilNanos = 0;
      restarts = false;
      isCurrent = false;
      mostChanges = 4096;
    }

    boolean isAsking() {
      return request != null && !request.isBroken() && !request.isWaiting && request.table == null;
    }

    /** The table ages between two calls, as it does while a page waits for a reader thread. */
    void act() {
      Request open = request;
      if (open == null || open.isBroken()) {
        ask();
      } else if (open.isWaiting) {
        if (open.waiter.isWoken() || random.nextInt(4) == 0) {
          count(open.waiter.isWoken() ? "feed woken" : "feed waited in vain");
          open.isWaiting = false;
          open.node.reads().index().revisit(open.view, open::onView);
        }
      } else if (open.table != null && !open.node.busy()) {
        FeedPage.Table table = open.table;
        open.table = null;
        open.node.read(() -> read(open, table));
        if (!open.isWaiting) {
          ask();
        }
      }
    }

    private void ask() {
      endRequest();
      SimNode node = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
      if (node.up() && clock.nowNanos() >= awayUntilNanos) {
        request = new Request(node, waiters.get(node).newWaiter(consumer.prefixes, () -> {}));
        node.reads().index().confirm(request::onView);
      }
    }

    private void endRequest() {
      if (request != null
          && request.node.up()
          && request.node.incarnation() == request.incarnation) {
        request.waiter.close();
      }
      request = null;
    }

    private void read(Request open, FeedPage.Table table) {
      long committed = model.advance();
      if (table.applied() > committed) {
        return; // the checks of the master's turn are still to come
      } else if (resume != null) {
        consumer.resume(resume, table.rows());
        resume = null;
      }
      try {
        try {
          read(open, table, open.node.node().wholeLog(), Reach.LONG_OLD);
        } catch (EntryLookup.OutOfReach elsewhere) {
          boolean isCertain = open.node.node().streams().appliedSequence() == committed;
          WholeLog whole = isCertain ? withArchive.apply(open.node) : null;
          if (whole != null) {
            count("feed from the archive");
            read(open, table, whole, Reach.LONG_ARCHIVE);
          }
        }
      } catch (KeptFileException | ArchiveException | RolledBackException unavailable) {
        count("feed unavailable");
      }
    }

    private void read(Request open, FeedPage.Table table, WholeLog whole, Reach reach) {
      long givenUpBefore = whole.givenUpBefore();
      long mayLackBefore = Math.max(givenUpBefore, open.node.node().log().firstSequence());
      long committed = model.advance();
      Predicate<Appended> mayLack =
          append ->
              !model.isShown(append, committed)
                  || (append.life().isTrimmedWithLog && append.sequence() < mayLackBefore);
      if (restarts) {
        checkSince(table, whole.lookup(reach), mayLack);
      }
      var changes = new FeedConsumer.Changes(Math.max(1, mostChanges >> random.nextInt(9)));
      FeedPage.Result result =
          FeedPage.read(
              consumer.prefixes,
              consumer.start(),
              table,
              whole.lookup(reach),
              changes,
              () -> random.nextInt(16) == 0);
      switch (result) {
        case FeedPage.Complete page -> {
          consumer.take(page, changes, table.applied(), mayLack, givenUpBefore);
          if (!changes.all.isEmpty() && page.cursor().position() < mayLackBefore) {
            count("feed before the segments");
          }
          isCurrent = page.isUpToDate();
          open.isWaiting = isCurrent && changes.all.isEmpty() && awaySeconds == 0;
          pause();
        }
        case FeedPage.DeletionsGone(FeedCursor cursor) -> {
          count("feed resumed");
          resume = cursor;
        }
        case FeedPage.Unsure _ -> count("feed unsure");
        case FeedPage.OtherLog _, FeedPage.EntriesLost _ ->
            throw new Violation(
                "R5", open.node.id() + " answers " + result + " after " + consumer.start());
      }
    }

    private void pause() {
      if (awaySeconds > 0 && (isCurrent || random.nextInt(8) == 0)) {
        awayUntilNanos = clock.nowNanos() + random.nextLong(awaySeconds * SECOND);
      }
      if (restarts && isCurrent) {
        restart(
            random.nextBoolean() ? ALL : SOME,
            switch (random.nextInt(5)) {
              case 0 -> new FeedPage.Now();
              case 1, 2 -> new FeedPage.Since(anyTime());
              default -> new FeedPage.Oldest();
            });
      }
    }

    /** A read of one stream with {@code since} begins with its first append of that time. */
    private void checkSince(
        FeedPage.Table table, EntryLookup entries, Predicate<Appended> mayLack) {
      List<StreamRow> rows = table.rows().streams("", "").toList();
      StreamRow row = rows.isEmpty() ? null : rows.get(random.nextInt(rows.size()));
      Life life = row == null ? null : model.life(row.name(), row.id());
      if (life == null || life.appends.isEmpty()) {
        return;
      }
      List<Appended> own = List.copyOf(life.appends.values());
      long millis = own.get(random.nextInt(own.size())).millis() + random.nextInt(2);
      SinceSearch.Step step = new SinceSearch.Step(0, false);
      try {
        while (!step.isFinal()) {
          step = SinceSearch.step(row, millis, step.skipped(), entries.times(), entries);
        }
      } catch (UnreadableStreamException e) {
        if (life.deletedAt > model.advance() && !row.forgets() && !life.isTrimmedWithLog) {
          throw new Violation("R6", "a search for a time cannot read " + row, e);
        }
        return;
      }
      for (Appended append : own) {
        boolean isOmitted = append.n() <= step.skipped() && append.millis() >= millis;
        boolean isEarly = append.n() == step.skipped() + 1 && append.millis() < millis;
        if ((isOmitted || isEarly)
            && append.sequence() <= table.applied()
            && !mayLack.test(append)) {
          throw new Violation(
              "R6",
              "a read since %d ends its search with %s, beside %s".formatted(millis, step, append));
        }
      }
    }
  }
}
