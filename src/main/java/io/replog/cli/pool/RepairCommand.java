package io.replog.cli.pool;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;
import static io.replog.client.NamedStream.BEGINNING;
import static io.replog.client.Pools.Retried.FAILED;
import static io.replog.client.Pools.Retried.FAILED_AND_DEFERRED;

import io.replog.cli.stream.Readers;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.JsonText;
import io.replog.client.ClientException;
import io.replog.client.ListedStream;
import io.replog.client.Pool;
import io.replog.client.Pools;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code replog pool retry} and {@code reset}, which change one stream, or all under a prefix. A
 * stream that refuses the change stops no other.
 */
abstract class RepairCommand extends PoolSubcommand {
  /** The stream was deleted, or a worker has moved its reader meanwhile. */
  private static final Set<Integer> OUTDATED = Set.of(404, 410, 412);

  @Parameters(
      paramLabel = "PREFIX|STREAM",
      description = "A prefix that ends with /, such as orders/, or one stream, such as orders/7.")
  String target = "";

  @Option(names = "--reader", required = true, paramLabel = "NAME", description = "The reader.")
  String reader = "";

  @Option(
      names = "--prefix",
      description = "Take the name as a prefix, also without a / at its end.")
  private boolean hasPrefixOption;

  private long changed;
  private long refused;

  /** A stream, the reader's position in it, and its end. */
  record Place(String name, String position, String end, boolean hasWork, boolean isStored) {}

  @Override
  final void run(ReplogClient client) throws ClientException {
    Optional<String> warning = Readers.warningIfUnknown(client, reader, target);
    try {
      repair(client);
    } catch (ClientException e) {
      if (changed > 0) {
        escapingErr().println(escapeLineFeeds(summary(changed)) + " Then a request has failed:");
      }
      throw e;
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("reader", reader);
    json.put(isPrefix() ? "prefix" : "stream", target);
    json.put("changed", changed);
    json.put("refused", refused);
    print(JsonText.of(json), () -> escapingOut().println(escapeLineFeeds(summary(changed))));
    warning.ifPresent(escapingErr()::println);
    if (refused > 0) {
      throw new CommandFailedException(PoolText.count(refused, "stream") + " refused the change");
    }
  }

  abstract void repair(ReplogClient client) throws ClientException;

  abstract String summary(long changedStreams);

  final boolean isPrefix() {
    return hasPrefixOption || target.endsWith("/");
  }

  interface Visit {
    void to(Place place) throws ClientException;
  }

  /** Visits the chosen streams while they are listed, and fails if there are none. */
  final void forEachPlace(ReplogClient client, Visit visit) throws ClientException {
    boolean[] isFound = {false};
    client.findStream(
        target,
        listed -> {
          if (isPrefix() || listed.stream().name().equals(target)) {
            isFound[0] = true;
            visit.to(placeIn(listed.stream()));
          }
          return !isPrefix(); // a name sorts before all that begin with it
        });
    if (!isFound[0]) {
      throw notFound();
    }
  }

  final CommandFailedException notFound() {
    return new CommandFailedException(
        escapeLineFeeds(
            isPrefix()
                ? "no stream begins with '%s'".formatted(target)
                : "there is no stream '%s'; for a prefix, add --prefix".formatted(target)));
  }

  private Place placeIn(ListedStream stream) {
    return stream.readers().stream()
        .filter(one -> one.name().equals(reader))
        .findFirst()
        .map(one -> new Place(stream.name(), one.offset(), stream.offset(), one.lag() > 0, true))
        .orElseGet(
            () ->
                new Place(stream.name(), BEGINNING, stream.offset(), stream.appends() > 0, false));
  }

  interface Change {
    void make() throws ClientException;
  }

  final void change(Place place, Change change) throws ClientException {
    if (isAccepted(place, change)) {
      countChange();
    }
  }

  final boolean isAccepted(Place place, Change change) throws ClientException {
    try {
      change.make();
      return true;
    } catch (ProblemException e) {
      int status = e.problem().status();
      if (status == 400 || status == 409) {
        countRefusal(place.name(), e);
      } else if (!OUTDATED.contains(status)) {
        throw e;
      }
      return false;
    }
  }

  final void countChange() {
    changed++;
  }

  final void countRefusal(String stream, ProblemException cause) {
    refused++;
    escapingErr().println("replog: " + escapeLineFeeds(stream) + ": " + Failure.text(cause));
  }

  @Command(
      name = "retry",
      description =
          "Lets parked and failing jobs run now. A parked job gets all its attempts back. A"
              + " deferred job runs only if you name its stream, or with --deferred.",
      footer = {
        "",
        "With --output json, the document has 'reader', 'prefix' or 'stream', and the numbers"
            + " of streams that were 'changed' and that 'refused'."
      })
  static final class Retry extends RepairCommand implements Pools.RetryListener {
    @Option(names = "--deferred", description = "Also end the waits of a prefix's deferred jobs.")
    private boolean includesDeferred;

    @Override
    void repair(ReplogClient client) throws ClientException {
      Pools pools = client.pools();
      if (!isPrefix()) {
        forEachPlace(
            client,
            place -> {
              if (isHeldBack(pools)) {
                change(place, () -> pools.retry(reader, target, place.position()));
              }
            });
      } else if (client.findStream(target, _ -> true) == null) {
        throw notFound();
      } else {
        pools.retryAll(reader, target, includesDeferred ? FAILED_AND_DEFERRED : FAILED, this);
      }
    }

    @Override
    public void onRetried(String stream) {
      countChange();
    }

    @Override
    public void onRefused(String stream, ProblemException cause) {
      countRefusal(stream, cause);
    }

    /** Asks for a state only if the plain view lacks the stream, because that costs a scan. */
    private boolean isHeldBack(Pools pools) throws ClientException {
      Pool pool = pools.show(reader, prefixFor(target)).value();
      Optional<Pool.Behind> found = targetIn(pool);
      for (Pools.State state : Pools.State.values()) {
        if (found.isEmpty() && mayOmit(pool, state)) {
          found = search(pools, state);
        }
      }
      return found.filter(Pool.Behind::isHeldBack).isPresent();
    }

    private static boolean mayOmit(Pool pool, Pools.State state) {
      return switch (state) {
        case FAILING ->
            pool.failing()
                > pool.behind().stream()
                    .filter(one -> one.error() != null && !one.isParked())
                    .count();
        case DEFERRED -> pool.deferred() > 0;
        case PARKED -> pool.parked() > 0;
      };
    }

    private Optional<Pool.Behind> search(Pools pools, Pools.State state) throws ClientException {
      String after = null;
      Pool page;
      do {
        page = pools.show(reader, prefixFor(target), state, after).value();
        after = page.next();
      } while (after != null && after.compareTo(target) < 0);
      return targetIn(page);
    }

    private Optional<Pool.Behind> targetIn(Pool pool) {
      return pool.behind().stream().filter(one -> one.name().equals(target)).findFirst();
    }

    @Override
    String summary(long changedStreams) {
      return changedStreams == 0
          ? "Changed nothing: %s has no %s job in %s."
              .formatted(
                  reader,
                  isPrefix() && !includesDeferred
                      ? "paused or parked"
                      : "paused, deferred or parked",
                  target)
          : "Ended the wait of %s in %s."
              .formatted(reader, PoolText.count(changedStreams, "stream"));
    }
  }

  @Command(
      name = "reset",
      description =
          "Moves a reader to the beginning of its streams, or to their end, and clears its attempts"
              + " and waits.",
      footer = {
        "",
        "The command also clears the attempts and waits where the reader is at the goal"
            + " already.",
        "",
        "With --output json, the document has 'reader', 'prefix' or 'stream', and the numbers"
            + " of streams that were 'changed' and that 'refused'. Only a position that has moved"
            + " counts as changed."
      })
  static final class Reset extends RepairCommand {
    /** The names are those of the option's values. */
    enum Goal {
      beginning,
      end
    }

    @Option(
        names = "--to",
        required = true,
        paramLabel = "beginning|end",
        description = "beginning: do all work again; end: give up all work that waits.")
    private Goal goal = Goal.beginning;

    /** The streams with work whose stored position was the goal already. */
    private long cleared;

    @Override
    void repair(ReplogClient client) throws ClientException {
      forEachPlace(
          client,
          place -> {
            String to = goal == Goal.end ? place.end() : BEGINNING;
            Change store = () -> client.stream(place.name()).storePosition(reader, to);
            if (goal == Goal.end
                ? place.hasWork() || (!isAtBeginning(place) && !place.position().equals(to))
                : !isAtBeginning(place)) {
              change(place, store);
            } else if (place.isStored() && place.hasWork() && isAccepted(place, store)) {
              cleared++; // the master writes nothing if the position has no attempts and no wait
            }
          });
    }

    /** A listing shows a stored {@code -1} as the offset after no append. */
    private static boolean isAtBeginning(Place place) {
      return place.position().matches("-1|0+-0+");
    }

    @Override
    String summary(long changedStreams) {
      return "Moved %s to the %s of %s."
              .formatted(reader, goal, PoolText.count(changedStreams, "stream"))
          + (cleared == 0
              ? ""
              : " Cleared any attempts and waits in %s where it was there already."
                  .formatted(PoolText.count(cleared, "stream")));
    }
  }
}
