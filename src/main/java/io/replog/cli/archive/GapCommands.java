package io.replog.cli.archive;

import io.replog.archive.Archive;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedEra;
import io.replog.archive.Gap;
import io.replog.archive.ObjectStore;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands by which an operator gives up what an archive has lost. */
final class GapCommands {
  private static final String MASTER_ACTS =
      "The active master acts on it within seconds if it uses this URL; check with 'replog"
          + " status'.";

  private GapCommands() {}

  @Command(
      name = "accept-gaps",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = {
        "Gives up the entries and kept files that the archive lacks, so that the master stops"
            + " reporting them and resumes retention. Deletes nothing.",
        "Changes nothing without --accept-data-loss."
      },
      footer = {
        "",
        "Retention removes the oldest kept files from the disks, so only the archive has them. If"
            + " it loses such files, reads of their entries get 503, and retention and compaction"
            + " wait. Copy the files back from a backup if you can. This command gives up all"
            + " missing files at once, together with any gaps. Retention and compaction then go on,"
            + " and the files' entries stay unreadable. A file that is present but damaged, or that"
            + " belongs on the disks too, needs 'replog give-up-file'."
      })
  static final class Accept extends ReplogCommand {
    @Mixin private final SourceOptions source = new SourceOptions();

    @Option(names = "--era", paramLabel = "N", description = "The era. Default: the newest.")
    private @Nullable Long era;

    @Option(names = "--accept-data-loss", description = "Accept the gaps.")
    private boolean accepted;

    @Override
    public Integer call() {
      ArchivedCluster cluster = source.open();
      ArchivedEra chosen = cluster.era(era);
      List<Gap> open = chosen.gaps().stream().filter(gap -> !gap.isAccepted()).toList();
      // only a master can give up a file, and a replaced era has none
      List<Gap> files = cluster.current().contains(chosen) ? chosen.lostFiles() : List.of();
      chosen.damage().forEach(what -> escapingErr().println("Warning: " + what));
      if (open.isEmpty() && files.isEmpty()) {
        out().printf("Era %d has no open gap.%n", chosen.number());
        return ExitCodes.DONE;
      }
      if (!open.isEmpty()) {
        out().printf("Era %d lacks %s.%n", chosen.number(), RangeOptions.text(open));
      }
      if (!files.isEmpty()) {
        out().printf("Era %d lacks %s.%n", chosen.number(), RangeOptions.textOfFiles(files));
      }
      if (!accepted) {
        throw new CommandFailedException(
            "nothing was changed; put the objects back, or repeat the command with"
                + " --accept-data-loss to give these entries up");
      }
      open.forEach(chosen.log()::accept);
      if (!open.isEmpty()) {
        out().println("Accepted. A restore can take the entries before a gap, or those after it.");
      }
      if (!files.isEmpty()) {
        chosen.acceptLostFiles();
        out().println("Stored your consent to the loss of the kept files. " + MASTER_ACTS);
      }
      return ExitCodes.DONE;
    }
  }

  @Command(
      name = "begin",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description =
          "Lets the cluster of --cluster begin a new archive in place of one that has vanished.",
      footer = {
        "",
        "The active master begins the new archive within seconds. It also needs this command"
            + " if it finds a shorter archive in place of the real one, and the real one is lost.",
        "",
        "If an object 'origin' is damaged, and you have no backup of it, delete that object,"
            + " and run this command. The master then keeps all other objects, also those of the"
            + " earlier eras from which the cluster descends."
      })
  static final class Begin extends ReplogCommand {
    @Mixin private final SourceOptions source = new SourceOptions();

    @Override
    public Integer call() {
      UUID cluster = source.cluster();
      if (cluster == null) {
        throw usageError("give --cluster; 'replog status' and the master's error name its id");
      }
      ObjectStore store = source.store();
      if (ArchivedCluster.exists(store, cluster)) {
        err().println("Warning: the store has objects of this cluster; see 'replog archive list'");
      }
      Archive.allowNewArchive(store, cluster);
      out()
          .println(
              "Stored your consent to a new archive, which begins with what the master's disk has."
                  + " It lacks all older entries and kept files, also the appends of live streams"
                  + " among them.\n"
                  + MASTER_ACTS);
      return ExitCodes.DONE;
    }
  }
}
