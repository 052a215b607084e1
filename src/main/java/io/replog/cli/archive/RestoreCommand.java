package io.replog.cli.archive;

import static java.util.Objects.requireNonNull;

import io.replog.archive.ArchivedCatalog;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.Restore;
import io.replog.cli.cluster.LaunchCommand;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.Property;
import io.replog.core.LogStart;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog restore}. */
@Command(
    name = "restore",
    description = {
      "Restores a log from its archive into the data directory of a master that continues alone."
          + " Sequences, hashes, timestamps, keys and cursors stay the same.",
      "Changes nothing without --accept-data-loss."
    },
    footer = {
      "",
      "After an interruption, also by a power cut, run the command again. It begins again,"
          + " or says that the directory is complete. No node starts on an incomplete restore.",
      "",
      "If a master's clock was once wrong, the log's timestamps can jump back, and so reach"
          + " --to-time at several sequences. The command then names them; repeat it with one as"
          + " --to-sequence. If a trim, a prune or an erasure has taken your point, the command"
          + " names the earliest one that remains.",
      "",
      "With --from or --newest, the nodes read the older entries from the archive, so keep"
          + " its URL. The master recognizes only the idempotency keys of the restored part. A"
          + " node must find every live stream in its log, so the restore may begin earlier than"
          + " you ask. In a compacted log, these options have no effect: the command writes the"
          + " kept files that the nodes had on their disks at the chosen point, and the log after"
          + " these files. The nodes read any older kept files from the archive.",
      "",
      "If the archive is damaged, and you cannot put its objects back:",
      "- If it has a gap, choose a side. --to-sequence restores the part before the gap,"
          + " and --from the part after it. The command names both numbers before it writes"
          + " anything.",
      "- If a stream needs a damaged object, move that object out of the archive. That"
          + " leaves a gap, and you can restore the part after it.",
      "- If a kept file is missing or damaged, choose an earlier point. As a last resort,"
          + " give --skip-lost-files, which names each file that it leaves out. Then start the"
          + " master, and give these files up: see 'replog help archive accept-gaps'.",
      "",
      "If a trim or a gap has taken the entry with a stream's settings, that stream is"
          + " lost, and the command warns."
    })
public final class RestoreCommand extends ReplogCommand {
  @Mixin private final SourceOptions source = new SourceOptions();

  @Parameters(index = "1", paramLabel = "DIR", description = "An empty or new directory.")
  private @Nullable Path directory;

  @Option(
      names = "--accept-data-loss",
      description = "Perform the restore. Entries after the last restored one are lost.")
  private boolean accepted;

  @Mixin private final RangeOptions range = new RangeOptions();

  @Option(
      names = "--id",
      paramLabel = "ID",
      description = "The node id of the master. Default: master-0.")
  private String id = "master-0";

  @Option(
      names = "--if-empty",
      description = "Succeed without a restore if DIR is a node's data directory already.")
  private boolean ifEmpty;

  @Override
  public Integer call() {
    Path data = requireNonNull(directory);
    if (Files.exists(data) && !Files.isDirectory(data)) {
      throw new CommandFailedException(data + " is not a directory");
    }
    if (ifEmpty && Files.exists(data.resolve(LogFiles.STATE))) {
      out().println(data + " is a data directory already; nothing was restored");
      return ExitCodes.DONE;
    }
    Progress progress = new Progress(err());
    try {
      restore(data, Property.ID.type().require("--id", id), progress);
      return ExitCodes.DONE;
    } catch (IOException e) {
      throw new CommandFailedException(
          String.valueOf(StorageException.of(data.toString(), e).getMessage()));
    } catch (StorageException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()));
    } finally {
      progress.clear();
    }
  }

  private void restore(Path data, String node, Progress progress) throws IOException {
    FileDisk disk = new FileDisk(data);
    Restore.requireEmpty(disk);
    ArchivedCluster cluster = source.open();
    Restore restore = range.select(cluster, RangeOptions.Packs.AFTER_KEPT_FILES, this);
    LogStart end = restore.end();
    Restore.requireHash(end, restore.expectedHash());
    ArchivedCatalog kept = ArchivedCatalog.at(restore.source(), restore.last()).orElse(null);
    out()
        .printf(
            "Cluster %s, era %d: entries %d to %d. Later entries will be lost, and the restored"
                + " master deposes any master of this cluster.%nThe last entry is of %s.%n",
            restore.source().cluster(),
            restore.source().era(),
            kept == null ? restore.from() : kept.start(),
            end.before(),
            Instant.ofEpochMilli(end.timestampBefore()));
    if (kept != null && kept.localFrom() > Math.min(kept.start(), restore.source().first())) {
      out()
          .printf(
              "The nodes will read the entries before %d from the archive.%n", kept.localFrom());
    }
    long messagesFrom = kept == null ? 0 : Math.min(kept.messagesFrom(), restore.source().first());
    if (kept != null && messagesFrom > kept.start()) {
      out().printf("The messages before %d have been given up.%n", messagesFrom);
    }
    if (!accepted) {
      out().println("The listing has all these entries; 'replog archive verify' checks each.");
      throw new CommandFailedException(
          "nothing was changed; repeat the command with --accept-data-loss to restore");
    }
    Mark mark =
        restore.into(
            disk,
            LogOptions.DEFAULT.withoutPreallocation(),
            restore.masterState(node, cluster.highestEra(), new SecureRandom()),
            source.url().toString(),
            sequence ->
                progress.show(
                    () -> "restored up to entry %d of %d".formatted(sequence, restore.last())));
    progress.clear();
    out()
        .printf(
            "Restored entries %d to %d, hash %s.%n",
            kept == null ? mark.firstSequence() : kept.start(),
            mark.committedSequence(),
            mark.committedHash());
    if (!ifEmpty) { // with this option a script or an init container starts the master next
      out()
          .printf(
              "Start the master with%n  ./replog master --data %s%nand its other settings, and the"
                  + " other nodes on empty directories. For a drill, give every node"
                  + " REPLOG_ARCHIVE_READ_ONLY=true.%n",
              LaunchCommand.shellQuote(List.of(data.toString())));
    }
  }
}
