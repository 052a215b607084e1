package io.replog.cli.pool;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;

import io.replog.cli.stream.Readers;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.Pool;
import io.replog.client.Pools;
import io.replog.client.Pools.Answer;
import io.replog.client.ReplogClient;
import io.replog.client.StreamPage;
import io.replog.core.stream.StreamName;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog pool}, and those of its commands that send one request. */
@Command(
    name = "pool",
    description =
        "Shows and repairs the work of pools. A pool is a reader with a prefix, whose streams"
            + " workers share.",
    subcommands = {
      PoolCommand.ListPools.class,
      PoolCommand.Show.class,
      RepairCommand.Retry.class,
      PoolCommand.Skip.class,
      RepairCommand.Reset.class,
      PoolCommand.Forget.class
    })
public final class PoolCommand extends ReplogCommand {
  @Override
  public Integer call() {
    throw usageError("say what to do: list, show, retry, skip, reset or forget");
  }

  @Command(name = "list", description = "Lists the pools that workers use, with their backlogs.")
  static final class ListPools extends PoolSubcommand {
    @Override
    void run(ReplogClient client) throws ClientException {
      Answer<List<Pool>> pools = client.pools().list();
      print(
          pools.json(),
          () -> {
            if (pools.value().isEmpty()) {
              out()
                  .println(
                      "No worker has claimed at this master lately. 'replog pool show' has the"
                          + " backlog of any reader.");
            } else {
              PoolText.printTotals(pools.value(), out());
            }
          });
    }
  }

  @Command(
      name = "show",
      description =
          "Shows a reader's backlog, and the streams that fail, are parked or have waited longest.",
      footer = {
        "",
        "Without --state, the command lists up to 100 streams.",
        "",
        "The master keeps the waiting times of a pool's streams in 164 KiB, which is enough for"
            + " about 700 streams with short names. Beyond that, it estimates these times from a"
            + " sample. The pool's counts stay exact.",
        "",
        "The master remembers the errors of the last 20,000 ended leases; the attempts and"
            + " waits are in the log. An error may have 1 KiB, and all errors 2 million characters."
            + " Of each further error, the master keeps only about the first 100 bytes."
      })
  static final class Show extends PoolSubcommand {
    /** The names are those of the option's values. */
    enum State {
      parked,
      deferred,
      failing
    }

    @Parameters(
        arity = "0..1",
        paramLabel = "PREFIX",
        description = "Such as orders/, or the name of a stream. Default: all streams.")
    private String prefix = "";

    @Option(names = "--reader", required = true, paramLabel = "NAME", description = "The reader.")
    private String reader = "";

    @Option(
        names = "--state",
        paramLabel = "parked|deferred|failing",
        description =
            "List all streams in this state, by name. JSON then has one document for each 100"
                + " streams.")
    private @Nullable State state;

    @Override
    void run(ReplogClient client) throws ClientException {
      if (state != null) {
        showAll(client.pools(), Pools.State.valueOf(state.name().toUpperCase(Locale.ROOT)));
        return;
      }
      Answer<Pool> answer = client.pools().show(reader, prefix);
      Pool pool = answer.value();
      print(
          answer.json(),
          () -> {
            printText(pool, pool.behind());
            printOmitted(pool);
          });
    }

    private void showAll(Pools pools, Pools.State wanted) throws ClientException {
      List<Pool.Behind> streams = new ArrayList<>();
      String after = null;
      do {
        Answer<Pool> answer = pools.show(reader, prefix, wanted, after);
        Pool page = answer.value();
        print(
            answer.json(),
            () -> {
              streams.addAll(page.behind());
              if (page.next() == null) {
                printText(page, streams);
              }
            });
        after = page.next();
      } while (after != null);
    }

    private void printText(Pool pool, List<Pool.Behind> streams) {
      PoolText.printTotals(List.of(pool), out());
      if (!streams.isEmpty()) {
        out().println();
        PoolText.printStreams(streams, out());
      }
    }

    private void printOmitted(Pool pool) {
      long parked = pool.parked() - shown(pool, State.parked);
      long deferred = pool.deferred() - shown(pool, State.deferred);
      long others =
          pool.streams()
              + pool.parked()
              + pool.deferred()
              - pool.behind().size()
              - parked
              - deferred;
      if (others > 0) {
        out().println("and " + PoolText.count(others, "more stream"));
      }
      printOmitted(parked, State.parked);
      printOmitted(deferred, State.deferred);
    }

    private void printOmitted(long streams, State omitted) {
      if (streams > 0) {
        escapingOut()
            .printf(
                "and %s; see: %s%n",
                PoolText.count(streams, omitted + " stream"),
                Readers.command("pool show", reader, prefix, "--state=" + omitted));
      }
    }

    private static long shown(Pool pool, State wanted) {
      return pool.behind().stream().filter(one -> one.state().equals(wanted.name())).count();
    }
  }

  @Command(
      name = "forget",
      description =
          "Makes the master stop reporting a retired pool, until a worker claims again. Appends"
              + " and positions stay.",
      footer = {
        "",
        "The master clears the pool's failed attempts, so that the TTLs of its streams count again."
            + " It refuses while the pool has a worker, or a deferred or parked job.",
        "",
        "With --output json, the document has 'reader' and 'prefix'."
      })
  static final class Forget extends PoolSubcommand {
    @Parameters(
        paramLabel = "PREFIX",
        description = "The pool's prefix, such as orders/. For a pool of all streams: ''.")
    private String prefix = "";

    @Option(names = "--reader", required = true, paramLabel = "NAME", description = "The reader.")
    private String reader = "";

    @Override
    void run(ReplogClient client) throws ClientException {
      var warning = Readers.warningIfUnknown(client, reader, prefix);
      client.pools().forget(reader, prefix);
      print(
          JsonText.of(new TreeMap<>(Map.of("reader", reader, "prefix", prefix))),
          () ->
              escapingOut()
                  .println(
                      escapeLineFeeds(
                          "The master has forgotten the pool of %s with the prefix '%s'. Appends and positions stay."
                              .formatted(reader, prefix))));
      warning.ifPresent(escapingErr()::println);
      for (Pool other : client.pools().list().value()) {
        if (other.reader().equals(reader)) {
          escapingErr()
              .println(
                  escapeLineFeeds(
                      "replog: warning: %s still has a pool with the prefix '%s'"
                          .formatted(reader, other.prefix())));
        }
      }
    }
  }

  @Command(
      name = "skip",
      description =
          "Moves a reader past the append that fails in one stream, and prints that append.")
  static final class Skip extends PoolSubcommand {
    @Parameters(paramLabel = "STREAM", description = "Such as orders/7.")
    private String name = "";

    @Option(names = "--reader", required = true, paramLabel = "NAME", description = "The reader.")
    private String reader = "";

    @Option(
        names = "--from",
        paramLabel = "OFFSET",
        description =
            "Skip only if the reader is still at this position, which 'pool show' prints. The"
                + " command is then safe to repeat.")
    private @Nullable String from;

    @Option(
        names = "--force",
        description = "Skip also an append that has not failed alone, such as one whose job hangs.")
    private boolean force;

    @Override
    void run(ReplogClient client) throws ClientException {
      try {
        var _ = StreamName.check(name);
      } catch (IllegalArgumentException e) {
        throw usageError("skip takes one stream, and no prefix: " + e.getMessage());
      }
      String stored = client.stream(name).position(reader); // also says if there is no stream
      String position = from == null ? stored : from;
      var warning = Readers.warningIfUnknown(client, reader, name);
      Answer<Pools.Skipped> skipped;
      try {
        skipped =
            force
                ? client.pools().forceSkip(reader, name, position)
                : client.pools().skip(reader, name, position);
      } catch (ClientException e) {
        if (!e.isOutcomeUnknown()) {
          throw e;
        }
        throw new CommandFailedException(
            "%s\n  the append may be skipped; this skips nothing more: %s"
                .formatted(
                    Failure.text(e),
                    Readers.command(
                        force ? "pool skip --force" : "pool skip",
                        reader,
                        name,
                        "--from=" + position)));
      }
      print(skipped.json(), () -> printText(position, skipped.value()));
      warning.ifPresent(escapingErr()::println);
    }

    private void printText(String position, Pools.Skipped skipped) {
      StreamPage page = skipped.page();
      String moved = "Moved %s in %s to %s".formatted(reader, name, skipped.next());
      if (page == null || page.isEmpty()) {
        escapingOut().println(escapeLineFeeds(moved) + ", past what cannot be read any more.");
        return;
      }
      escapingOut().println(escapeLineFeeds(moved) + ", past this append:");
      List<String> lines =
          StreamPage.isJson(page.contentType())
              ? page.jsonValues()
              : page.contentType().matches("(?i)text/.*|.*json.*")
                  ? page.text().lines().toList()
                  : List.of(
                      PoolText.count(page.data().length, "byte") + " of " + page.contentType());
      lines.forEach(line -> escapingOut().println("  " + PoolText.oneLine(line)));
      escapingOut()
          .println(
              "To go back to it: "
                  + Readers.command("stream reset", reader, name, "--offset=" + position));
    }
  }
}
