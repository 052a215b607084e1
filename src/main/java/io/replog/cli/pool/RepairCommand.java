package io.replog.cli.pool;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;
import static io.replog.client.NamedStream.BEGINNING;

import io.replog.cli.stream.Readers;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.JsonText;
import io.replog.client.ClientException;
import io.replog.client.ListedStream;
import io.replog.client.Pool;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.util.LinkedHashMap;
import java.util.List;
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
  record Place(String name, String position, String end, boolean hasWork) {}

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
      throw new CommandFailedException(
          escapeLineFeeds(
              isPrefix()
                  ? "no stream begins with '%s'".formatted(target)
                  : "there is no stream '%s'; for a prefix, add --prefix".formatted(target)));
    }
  }

  private Place placeIn(ListedStream stream) {
    return stream.readers().stream()
        .filter(one -> one.name().equals(reader))
        .findFirst()
        .map(one -> new Place(stream.name(), one.offset(), stream.offset(), one.lag() > 0))
        .orElseGet(
            () -> new Place(stream.name(), BEGINNING, stream.offset(), stream.appends() > 0));
  }

  interface Change {
    void make() throws ClientException;
  }

  final void change(Place place, Change change) throws ClientException {
    try {
      change.make();
      changed++;
    } catch (ProblemException e) {
      int status = e.problem().status();
      if (status == 400 || status == 409) {
        refused++;
        escapingErr().println("replog: " + escapeLineFeeds(place.name()) + ": " + Failure.text(e));
      } else if (!OUTDATED.contains(status)) {
        throw e;
      }
    }
  }

  @Command(name = "retry", description = "Ends the pauses of streams whose work has failed.")
  static final class Retry extends RepairCommand {
    /** Set if the pool's view has no room for all streams that fail. */
    private boolean isEveryStream;

    @Override
    void repair(ReplogClient client) throws ClientException {
      String prefix = isPrefix() ? target : prefixFor(target);
      Pool pool = client.pools().show(reader, prefix).value();
      List<Pool.Behind> failing =
          pool.behind().stream().filter(one -> one.error() != null || isPaused(one)).toList();
      isEveryStream = pool.failing() > failing.size();
      List<String> paused =
          failing.stream().filter(Retry::isPaused).map(Pool.Behind::name).toList();
      forEachPlace(
          client,
          place -> {
            if (isEveryStream ? place.hasWork() : paused.contains(place.name())) {
              change(place, () -> client.pools().retry(reader, place.name(), place.position()));
            }
          });
    }

    private static boolean isPaused(Pool.Behind stream) {
      return stream.retryIn() != null;
    }

    @Override
    String summary(long changedStreams) {
      return changedStreams == 0
          ? "Changed nothing: %s has no pause in %s.".formatted(reader, target)
          : "Ended %s of %s in %s."
              .formatted(
                  isEveryStream ? "every pause" : "the pause",
                  reader,
                  PoolText.count(changedStreams, "stream"));
    }
  }

  @Command(
      name = "reset",
      description = "Moves a reader to the beginning of its streams, or to their end.")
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

    @Override
    void repair(ReplogClient client) throws ClientException {
      forEachPlace(
          client,
          place -> {
            String to = goal == Goal.end ? place.end() : BEGINNING;
            if (goal == Goal.end
                ? place.hasWork() || (!isAtBeginning(place) && !place.position().equals(to))
                : !isAtBeginning(place)) {
              change(place, () -> client.stream(place.name()).storePosition(reader, to));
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
          .formatted(reader, goal, PoolText.count(changedStreams, "stream"));
    }
  }
}
