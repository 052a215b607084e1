package io.replog.cli.archive;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedLog;
import io.replog.archive.Restore;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.core.LogStart;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog archive}. */
@Command(
    name = "archive",
    description = "Lists, checks or prunes an archive. Needs no node.",
    footer = {
      "",
      "Nodes and commands read these environment variables:",
      "- AWS_ENDPOINT_URL or AWS_ENDPOINT_URL_S3 names a server other than Amazon's.",
      "- AWS_REGION names the region. Default: AWS_DEFAULT_REGION, then the profile's"
          + " region, then us-east-1.",
      "- AWS_S3_ADDRESSING_STYLE=path puts the bucket into the path, and virtual into the"
          + " host name. Default: path with an endpoint, else virtual. Alibaba OSS and Tencent COS"
          + " need virtual.",
      "- AWS_PROFILE may also name a profile of 'aws sso login' or 'aws login'.",
      "- AWS_CA_BUNDLE names a PEM file with private certificate authorities, which replog"
          + " trusts in addition to the JDK's. A node reads it again after a failed handshake.",
      "- HTTPS_PROXY and HTTP_PROXY name the proxy for https: and for http: endpoints, as"
          + " http://HOST:PORT, or as http://USER:PASSWORD@HOST:PORT with percent-encoding.",
      "- NO_PROXY lists the servers that need no proxy, separated by commas: domains with"
          + " their subdomains, addresses, either with :PORT, networks such as 10.0.0.0/8, or *. A"
          + " server on localhost needs an entry too.",
      "",
      "A proxy's variable in lower case overrides the one in upper case, and the JDK's"
          + " https.proxyHost and http.proxyHost override both. The proxy and the authorities also"
          + " apply to the services that issue credentials. Nodes reach each other directly.",
      "",
      "Errors name three kinds of objects. A 'tail' has the entries of one interval, a"
          + " 'pack' replaces many tails, and the 'origin' says where an era begins.",
      "",
      "The URL takes no options after a '?'; replog only opens an archive that already"
          + " exists under such a name. Conditional writes (If-None-Match) are optional. Without"
          + " them, as on Backblaze B2, the master logs a warning, and reads before each write. In"
          + " a directory, the master creates files with the mode 640 and directories with 750. To"
          + " restore as another user, join their group.",
      "",
      "Once the storage has served one request, these commands, restore and recover wait"
          + " out its outages. They print a warning, and repeat a request for two minutes after"
          + " 429, a 5xx or a lost connection. A download fails after 20 s without a byte, however"
          + " long it has taken. With REPLOG_ARCHIVE_READ_ONLY=true, these commands change no"
          + " object.",
      "",
      "A node checks every hash before it serves an archived entry. The reader gets 503 if"
          + " an object is missing or damaged, if the storage fails or is silent for 30 s, or if"
          + " the node lacks the archive's settings. A response that has begun breaks off. The"
          + " archive's cache, read-ahead and uploads take up to an estimated 50 MiB with the"
          + " default heap, and up to 80 MiB with a heap of 480 MiB or more.",
      "",
      "REPLOG_ARCHIVE_URL=none ends an archive only once the logs of the master and of"
          + " every secondary have the remaining appends of all live streams. Streams with"
          + " 'Replog-Retention: log' do not count for this. Until then the master trims nothing,"
          + " as it does if you merely omit the URL. To go on:",
      "1. Bring back or remove every absent secondary.",
      "2. If the error remains, set the URL again.",
      "3. Copy the stream that 'replog status' names to a new name if you need it, and"
          + " delete it. Then set none again."
    },
    subcommands = {
      ListCommand.class,
      ArchiveCommand.Verify.class,
      ArchiveCommand.Prune.class,
      GapCommands.Accept.class,
      GapCommands.Begin.class
    })
public final class ArchiveCommand extends ReplogCommand {
  @Override
  public Integer call() {
    throw usageError("say what to do: list, verify, prune, accept-gaps or begin");
  }

  @Command(
      name = "verify",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Downloads the log as a restore would, and checks every hash. Writes nothing.",
      footer = {
        "",
        "The command also checks the kept files. It stops at the first damaged object, and"
            + " names that object's entries. 'replog archive list' and the dry run of 'replog"
            + " restore' are quicker, but they notice only missing objects."
      })
  static final class Verify extends ReplogCommand {
    @Mixin private final SourceOptions source = new SourceOptions();
    @Mixin private final RangeOptions options = new RangeOptions();

    @Override
    public Integer call() {
      Restore range = options.select(source.open(), RangeOptions.Packs.ALL, this);
      ArchivedLog log = range.source();
      Progress progress = new Progress(err());
      LogStart end;
      try {
        end =
            range.verify(
                sequence ->
                    progress.show(
                        () -> "checked up to entry %d of %d".formatted(sequence, range.last())));
      } finally {
        progress.clear();
      }
      out()
          .printf(
              "Cluster %s, era %d: entries %d to %d are intact.%nThe last is of %s, hash %s%n",
              log.cluster(),
              log.era(),
              range.from(),
              end.before(),
              Instant.ofEpochMilli(end.timestampBefore()),
              end.hashBefore());
      return ExitCodes.DONE;
    }
  }

  @Command(
      name = "prune",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Deletes the objects whose entries 'replog trim' has given up.",
      footer = {
        "",
        "'replog trim' marks the archived entries as deleted, even if it frees no segment on"
            + " the disks. Within 10 s, each node answers 410 for the trimmed entries that its disk"
            + " lacks. Until you prune, you can undo a trim: delete its mark in the archive's"
            + " directory floor/, and restart the nodes.",
        "",
        "The command keeps:",
        "- the object with the last trimmed entry;",
        "- the objects that another era needs, such as a restored copy of the cluster;",
        "- the later entries that a restore to an earlier point has left behind.",
        "",
        "In a directory, the command also deletes the uploads that a crash has left"
            + " unfinished. After an interruption, run it again."
      })
  static final class Prune extends ReplogCommand {
    @Mixin private final SourceOptions source = new SourceOptions();

    @Option(names = "--dry-run", description = "Only print the objects.")
    private boolean dryRun;

    @Override
    public Integer call() {
      AtomicLong count = new AtomicLong();
      ArchivedCluster cluster = source.open();
      cluster.prune(
          dryRun,
          key -> {
            count.incrementAndGet();
            out().println(key);
          });
      cluster.warnings().forEach(warning -> escapingErr().println("Warning: " + warning));
      long firstPruned = cluster.firstPrunedEra();
      if (firstPruned > cluster.eras().getFirst().number()) {
        err()
            .printf(
                "Warning: the eras below %d keep all objects until its origin is back%n",
                firstPruned);
      }
      if (cluster.keepsVersions()) {
        err()
            .println(
                "Warning: the bucket keeps versions, so deleted objects stay until they expire");
      }
      out().printf("Objects %s: %d%n", dryRun ? "to delete" : "deleted", count.get());
      return ExitCodes.DONE;
    }
  }
}
