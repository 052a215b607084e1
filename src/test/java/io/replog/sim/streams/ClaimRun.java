package io.replog.sim.streams;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.node.api.Node;
import io.replog.node.api.StreamApi;
import io.replog.node.claim.Claim;
import io.replog.node.claim.ClaimLimits;
import io.replog.node.claim.Claims;
import io.replog.node.claim.LeaseAction;
import io.replog.node.claim.PoolView;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.mutations.Mutation;
import io.replog.sim.streams.ClaimInvariants.Reading;
import io.replog.sim.streams.ClaimLeaseModel.Job;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A run in which the workers of two readers claim overlapping prefixes. Workers renew, release and
 * fail leases, also ones that have ended. They die, overrun their leases and withdraw claims. An
 * operator views pools, retries, skips and resets. Masters are killed, paused and cut off. Some
 * streams always have more work, fail with every worker, or cannot be read. With an odd seed, a
 * queue has room for two names. In half of the seeds, a claim takes three pages.
 */
public final class ClaimRun {
  /** Stands for a profile in {@link Mutation#LIST}. */
  public static final String NAME = "claims";

  private static final List<String> READERS = List.of("mailer", "biller");
  private static final List<String> ORDINARY =
      IntStream.range(0, 12).mapToObj(i -> "o/" + i % 2 + "/" + i).toList();

  /** The only stream whose positions go back. */
  private static final String RESET = "o/1/reset";

  /** More than the workers can lease at a time, so that these alone could fill a tiny queue. */
  private static final int BUSY_STREAMS = 12;

  private final SplittableRandom random;
  private final Scenario scenario;
  private final ClaimLimits limits;
  private final int maxPages;
  private final ClaimInvariants checks = new ClaimInvariants();
  private final ClaimLeaseModel leases = new ClaimLeaseModel();
  private final Map<Node, Claims> claimsOfProcess = new HashMap<>();
  private final Set<String> met = new TreeSet<>();
  private boolean isProducing = true;
  private boolean isFinishing = true;
  private boolean isClaiming = true;

  public ClaimRun(long seed) {
    this.random = new SplittableRandom(seed);
    this.scenario = new Scenario(2, 2, seed);
    this.maxPages = seed % 4 >= 2 ? 3 : 1;
    this.limits = seed % 2 == 0 ? ClaimLimits.DEFAULT : new ClaimLimits(3, 1000, 100);
  }

  /** Returns null if the run violates nothing. */
  public @Nullable Violation run() {
    try {
      scenario.start();
      List.of("o/0/poison", "o/0/unreadable", RESET, "other").forEach(this::create);
      IntStream.range(0, BUSY_STREAMS).forEach(i -> create("o/busy" + i));
      produce();
      operate();
      for (String reader : READERS) {
        work(reader, "o/");
        work(reader, "o/");
      }
      work("mailer", "o/0/");
      for (int i = 0; i < 3; i++) {
        disturb();
      }
      checkProgress();
      checkQuietPools();
      checkThatAForgottenPoolKeepsNoAttempts();
      if (limits.equals(ClaimLimits.DEFAULT)) { // the tiny limits have no room for a further pool
        checkThatClaimsWriteNothing();
      }
      return null;
    } catch (Violation found) {
      return found;
    }
  }

  /** Returns the kinds of outcomes and events that the run has had. */
  Set<String> met() {
    return met;
  }

  private void disturb() {
    scenario.pass(Duration.ofMillis(1000 + random.nextInt(2000)));
    SimNode master = anyMaster();
    switch (random.nextInt(4)) {
      case 0 -> master.powerFailure();
      case 1 -> master.pause();
      default -> scenario.partition(master);
    }
    scenario.pass(Duration.ofMillis(2000 + random.nextInt(7000)));
    master.start();
    master.resume();
    scenario.heal();
  }

  /** The busy streams go on, since their workers append to them. */
  private void checkProgress() {
    isProducing = false;
    scenario.pass(Duration.ofSeconds(6));
    IntStream.range(0, BUSY_STREAMS).forEach(i -> append("o/busy" + i));
    ORDINARY.forEach(this::append);
    scenario.pass(Duration.ofSeconds(1));
    for (int seconds = 0; !unhandled().isEmpty(); seconds++) {
      if (seconds == 90) {
        throw new Violation("C1+C5", "no worker gets the rest of " + unhandled());
      }
      scenario.pass(Duration.ofSeconds(1));
    }
  }

  private List<StreamRow> unhandled() {
    return ORDINARY.stream()
        .map(scenario.active().node().streams()::row)
        .filter(
            row ->
                row != null && !READERS.stream().allMatch(reader -> checks.hasHandled(reader, row)))
        .toList();
  }

  private void checkThatClaimsWriteNothing() {
    create("quiet/a");
    scenario.pass(Duration.ofSeconds(1));
    SimNode master = scenario.active();
    long before = master.node().log().lastSequence();
    Claim claim = new Claim("mailer", "quiet/", Duration.ofSeconds(9), 1, 1, new Page(master));
    Claim.Outcome outcome = scenario.answer(done -> claims(master).claim(claim, done));
    String id = ((Claim.Leased) outcome).grants().getFirst().lease();
    for (LeaseAction action : List.of(new LeaseAction.Renew(id), new LeaseAction.Release(id))) {
      scenario.<LeaseAction.Outcome>answer(
          done -> claims(master).act("mailer", "quiet/a", action, done));
    }
    scenario.pass(Duration.ofSeconds(10));
    if (master.node().log().lastSequence() != before) {
      throw new Violation("C6", "a lease that was released has written after " + before);
    }
  }

  private void checkQuietPools() {
    isFinishing = false;
    scenario.pass(Duration.ofSeconds(3));
    isClaiming = false;
    scenario.pass(Duration.ofSeconds(9));
    SimNode master = scenario.active();
    List<PoolView.Outcome> views = new ArrayList<>();
    READERS.forEach(reader -> claims(master).view(reader, "o/", views::add));
    scenario.await("the views", () -> views.size() == READERS.size());
    for (PoolView.Outcome view : views) {
      ClaimInvariants.viewed(master, (PoolView.Details) view);
      leases.checkQuiet(master, ((PoolView.Details) view).totals());
    }
  }

  private void checkThatAForgottenPoolKeepsNoAttempts() {
    SimNode master = scenario.active();
    PoolView.Outcome outcome =
        scenario.answer(done -> claims(master).forget(new PoolView.Name("biller", "o/"), done));
    List<StreamRow> inWork =
        master
            .node()
            .streams()
            .snapshot()
            .rows()
            .filter(row -> row.job("biller").isInWork())
            .toList();
    if (!(outcome instanceof PoolView.Forgotten) || !inWork.isEmpty()) {
      throw new Violation("C10", "after %s, these have attempts: %s".formatted(outcome, inWork));
    }
  }

  private void operate() {
    if (!isProducing) {
      return;
    }
    later(400, this::operate);
    SimNode master = anyMaster();
    String reader = READERS.get(random.nextInt(READERS.size()));
    if (random.nextInt(8) == 0) {
      var reset = new StreamRequest.StoreReader(reader, Offset.BEGINNING, null);
      write(new StreamRequest(RESET, reset, null, null), _ -> {});
    } else if (master.up()) {
      claims(master)
          .view(
              reader,
              random.nextBoolean() ? "o/" : "o/" + random.nextInt(2) + "/" + random.nextInt(10),
              outcome -> {
                if (outcome instanceof PoolView.Details view) {
                  ClaimInvariants.viewed(master, view);
                  view.behind().forEach(stream -> repair(reader, stream));
                }
              });
    }
  }

  /** Sends each skip twice, as an operator does who has got no answer. */
  private void repair(String reader, PoolView.Behind stream) {
    met.add(stream.state().name());
    String name = stream.row().name();
    if (random.nextInt(4) == 0 && stream.error() != null) {
      act(
          reader,
          name,
          new LeaseAction.Retry(stream.from(), false),
          (_, outcome) -> met.add("retry " + outcome.getClass().getSimpleName()));
    } else if (random.nextInt(4) == 0 && ORDINARY.contains(name)) {
      for (int i = 0; i < 2; i++) {
        later(50, () -> skip(reader, name, stream.from()));
      }
    }
  }

  private void skip(String reader, String name, Offset from) {
    SimNode master = anyMaster();
    boolean isForced = from.n() % 2 == 1;
    AtomicBoolean mayBeGood = new AtomicBoolean();
    Claim.Pages pages =
        (row, position, width) -> {
          Reading key = new Reading(reader, name, row.id());
          checks.handled(key, from, from.n() + 1);
          mayBeGood.set(!leases.mayHaveFailedAlone(master, key));
          return new Page(master).read(row, position, width);
        };
    if (master.up()) {
      var skip = new LeaseAction.Skip(from, isForced, pages, null, task -> later(5, task));
      claims(master)
          .act(
              reader,
              name,
              skip,
              outcome -> {
                met.add(outcome.getClass().getSimpleName());
                if (outcome instanceof LeaseAction.Skipped && mayBeGood.get() && !isForced) {
                  throw new Violation(
                      "C9", "a skip has passed an append of " + name + " that may be good");
                }
              });
    }
  }

  private void produce() {
    if (isProducing) {
      String name = ORDINARY.get(random.nextInt(ORDINARY.size()));
      switch (random.nextInt(10)) {
        case 0 -> write(new StreamWrite.Delete(name).request(null), _ -> {});
        case 1, 2, 3 -> create(name);
        default -> append(name);
      }
      later(200, this::produce);
    }
  }

  private void create(String name) {
    write(
        new StreamWrite.Create(name, false, "x", false, null, null, false).request(null), _ -> {});
  }

  private void append(String name) {
    write(new StreamWrite.Append(name, false, "x", false, null, null, null).request(null), _ -> {});
  }

  private void write(StreamRequest request, Consumer<StreamOutcome> onResult) {
    SimNode master = anyMaster();
    if (master.up()) {
      master.node().streams().write(request, onResult, Runnable::run, () -> {}, Runnable::run);
    }
  }

  /** Claims once, and then again. */
  private void work(String reader, String prefix) {
    AtomicBoolean isOver = new AtomicBoolean();
    Runnable again =
        () -> {
          if (!isOver.getAndSet(true) && isClaiming) {
            later(400, () -> work(reader, prefix));
          }
        };
    claim(random.nextInt(20) == 0 ? scenario.node("master-1") : anyMaster(), reader, prefix, again);
  }

  private void claim(SimNode master, String reader, String prefix, Runnable again) {
    if (!master.up()) {
      again.run();
      return;
    }
    Map<String, Page> pages = new HashMap<>();
    Claim claim =
        new Claim(
            reader,
            prefix,
            Duration.ofMillis(1000 + random.nextInt(500)),
            maxPages,
            0,
            (row, from, width) -> {
              pages.put(row.name(), new Page(master));
              return pages.get(row.name()).read(row, from, width);
            });
    Map<Reading, Long> before = checks.acknowledged();
    Consumer<Claim.Outcome> onOutcome =
        outcome -> {
          met.add(outcome.getClass().getSimpleName());
          for (Claim.Grant grant :
              outcome instanceof Claim.Leased leased ? leased.grants() : List.<Claim.Grant>of()) {
            Page page = pages.get(grant.name());
            Reading key = new Reading(reader, page.row.name(), page.row.id());
            checks.leased(
                master, claim, key, page.from, key.name().equals(RESET) ? Map.of() : before);
            Job job =
                new Job(
                    key,
                    page.from.n(),
                    page.next.n(),
                    grant.lease(),
                    claim.lease(),
                    grant.attempt());
            leases.leased(master, job, prefix);
            met.addAll(List.of(master.id(), key.name(), "attempt " + grant.attempt()));
            handle(job, page);
          }
          again.run();
        };
    Claims.Ticket ticket = claims(master).claim(claim, onOutcome);
    later(random.nextBoolean() ? 1 : 1000, ticket::endWait);
    later(
        random.nextInt(10) == 0 ? 50 : 6000,
        () -> {
          ticket.close();
          again.run();
        });
  }

  private void handle(Job job, Page page) {
    switch (random.nextInt(10)) {
      case 0 -> later(3000, () -> end(job, page)); // like a worker that cannot renew
      case 1 -> renew(job, page, random.nextInt(30));
      default -> later(20, () -> end(job, page));
    }
  }

  /** Renews through takeovers too, until a master says that the lease has ended. */
  private void renew(Job job, Page page, int times) {
    if (times == 0 || !isClaiming) {
      end(job, page);
      return;
    }
    send(job, new LeaseAction.Renew(job.id()), () -> page.isLost = true);
    later(600, () -> renew(job, page, page.isLost ? 0 : times - 1));
  }

  private void end(Job job, Page page) {
    int fate = random.nextInt(!isFinishing || job.key().name().endsWith("poison") ? 3 : 16);
    switch (fate) {
      case 0 -> met.add("death");
      case 1, 2 -> send(job, anyEnd(job), () -> {});
      default -> finish(job.key(), page);
    }
    if (random.nextInt(4) == 0) { // a request that was long under way
      LeaseAction late = random.nextBoolean() ? new LeaseAction.Renew(job.id()) : anyEnd(job);
      later(
          2000, () -> send(job, late, () -> met.add("refused " + late.getClass().getSimpleName())));
    }
  }

  private LeaseAction anyEnd(Job job) {
    Duration pause = job.attempt() < 3 ? null : Duration.ofMillis(random.nextInt(3) * 300L);
    return random.nextBoolean()
        ? new LeaseAction.Release(job.id())
        : new LeaseAction.Fail(job.id(), "no item", pause);
  }

  private void send(Job job, LeaseAction action, Runnable onRejected) {
    if (action instanceof LeaseAction.Fail) {
      leases.reportsFailure(job);
    }
    act(
        job.key().reader(),
        job.key().name(),
        action,
        (master, outcome) -> {
          if (outcome instanceof LeaseAction.Done && action instanceof LeaseAction.Fail) {
            met.add("Fail"); // the model learns of a failure from the table
          } else if (outcome instanceof LeaseAction.Done) {
            met.add(
                leases.accepted(master, job, action)
                    ? "adoption"
                    : action.getClass().getSimpleName());
          } else if (outcome instanceof LeaseAction.Rejected(StreamOutcome.Conflict _)) {
            leases.rejected(master, job);
            onRejected.run();
          }
        });
  }

  private void act(
      String reader,
      String name,
      LeaseAction action,
      BiConsumer<SimNode, LeaseAction.Outcome> onOutcome) {
    SimNode master = anyMaster();
    if (master.up()) {
      claims(master).act(reader, name, action, outcome -> onOutcome.accept(master, outcome));
    }
  }

  private void finish(Reading key, Page page) {
    if (key.name().contains("busy")) {
      append(key.name());
    }
    Offset next = page.next;
    checks.handled(key, page.from, next.n());
    write(
        new StreamRequest(
            key.name(), new StreamRequest.StoreReader(key.reader(), next, page.from), null, null),
        outcome -> {
          met.add(outcome.getClass().getSimpleName());
          if (outcome instanceof StreamOutcome.ReaderStored) {
            checks.stored(key, next);
            askDeposedMaster(key);
          }
        });
  }

  /** A master that has missed its deposition still has the finished page in its table. */
  private void askDeposedMaster(Reading key) {
    List<SimNode> leading =
        scenario.cluster().masters().stream().filter(node -> node.activeEpoch() > 0).toList();
    if (leading.size() > 1) {
      SimNode deposed = Collections.min(leading, Comparator.comparingLong(SimNode::activeEpoch));
      claim(deposed, key.reader(), "o/", () -> {});
    }
  }

  private Claims claims(SimNode master) {
    return claimsOfProcess.computeIfAbsent(
        master.node(),
        node -> {
          node.streams().onChange(new Positions(master));
          return new Claims(
              node, master.loop(), master.reads().index(), scan -> later(50, scan), limits);
        });
  }

  /** Chooses a master that considers itself active, which may be a deposed one. */
  private SimNode anyMaster() {
    List<SimNode> all = scenario.cluster().masters();
    List<SimNode> active = all.stream().filter(master -> master.activeEpoch() > 0).toList();
    List<SimNode> choices = active.isEmpty() ? all : active;
    return choices.get(random.nextInt(choices.size()));
  }

  private void later(int atMostMillis, Runnable task) {
    scenario.later(Duration.ofNanos(random.nextLong(atMostMillis * 1_000_000L)), task);
  }

  /** Tells the checks of each position that changes or ends in the table of a node. */
  private final class Positions implements StreamApi.Listener {
    private final Node node;

    private final SimNode master;

    Positions(SimNode master) {
      this.master = master;
      this.node = master.node();
    }

    @Override
    public void changed(StreamTable.Applied change) {
      StreamRow before = change.before();
      StreamRow after = change.after();
      for (String reader : before == null ? List.<String>of() : READERS) {
        Reading key = new Reading(reader, before.name(), before.id());
        long from = before.position(reader).n();
        long to = after == null ? -1 : after.position(reader).n();
        if (to != from) {
          checks.moved(key, from, to);
          leases.moved(node, key);
        } else if (after.job(reader).attempts() > before.job(reader).attempts()) {
          leases.failed(master, key, after.job(reader));
        } else if (key.name().equals(RESET)
            && after.job(reader).attempts() < before.job(reader).attempts()) {
          leases.resetInPlace(master, key);
        }
      }
    }

    @Override
    public void reset() {}
  }

  /** A page has one append, or reaches to the end of its row. Its read can outlast a lease. */
  private final class Page implements Claim.Pages {
    private final SimNode master;
    StreamRow row;
    Offset from;
    Offset next;
    boolean isLost;

    Page(SimNode master) {
      this.master = master;
    }

    @Override
    public CompletableFuture<Claim.Extent> read(
        StreamRow claimed, Offset position, Claim.Width width) {
      row = claimed;
      from = position;
      next = width == Claim.Width.ONE ? afterNextAppend() : claimed.end();
      Claim.Extent extent = new Claim.Extent(next, false);
      return CompletableFuture.supplyAsync(
          () -> {
            if (claimed.name().endsWith("unreadable")) {
              throw new IllegalStateException("the archive does not answer");
            }
            return extent;
          },
          task -> later(random.nextInt(15) == 0 ? 2000 : 20, task));
    }

    private Offset afterNextAppend() {
      try {
        return Links.page(row, from, 1, 0, this::payloadAt).next();
      } catch (UnreadableStreamException e) {
        throw new Violation("C2", "the master asks for " + from + " of " + row + ": " + e);
      }
    }

    private byte[] payloadAt(long sequence) {
      return master.node().log().frameAt(sequence).orElseThrow().entries().stream()
          .filter(entry -> entry.sequence() == sequence)
          .findFirst()
          .orElseThrow()
          .payload();
    }
  }
}
