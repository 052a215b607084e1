package io.replog.cli.recover;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ObjectStore;
import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.Home;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.Settings;
import io.replog.core.Era;
import io.replog.core.ForcedConfiguration;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.storage.recovery.OfflineKeptFiles;
import io.replog.storage.recovery.OfflineLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog recover}. */
@Command(
    name = "recover",
    description = {
      "Recovers a cluster that has permanently lost the majority of its data directories. Turns the"
          + " log in DIR into the log of a master that continues alone, or with --as-secondary into"
          + " the log that the next master takes over.",
      "First prints the state of this log and which messages may be lost. Changes nothing without"
          + " --accept-data-loss."
    },
    footer = {"", "With --output json, the document has the facts of the text report."})
public final class RecoverCommand extends ReplogCommand {
  @Parameters(
      paramLabel = "DIR",
      description = "The data directory of a stopped master or secondary.")
  private @Nullable Path directory;

  @Option(
      names = "--accept-data-loss",
      description = "Perform the recovery. Entries that only other nodes have are lost.")
  private boolean accepted;

  @Option(
      names = "--url",
      split = ",",
      paramLabel = "URL,URL",
      description =
          "Running nodes whose logs to compare with this one, in addition to the nodes of the"
              + " cluster's configuration in DIR.")
  private List<String> urls = List.of();

  @Option(
      names = "--archive",
      paramLabel = "URL|none",
      description = "The archive to compare with this log. Default: replog.archive.url.")
  private @Nullable String archive;

  @Option(
      names = "--even-if-behind",
      description =
          "Recover even if another node or the archive may have more entries, or a node of --url"
              + " did not respond, or kept files or streams may be missing.")
  private boolean evenIfBehind;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "The node id of the recovered master. Default: the id in DIR, or master-0 if DIR belongs"
              + " to a secondary.")
  private @Nullable String id;

  @Option(
      names = "--as-secondary",
      paramLabel = "URL",
      description =
          "Keep DIR as the directory of the secondary at this URL. That secondary gets the only"
              + " vote, so that a master with an empty disk takes its log over.")
  private @Nullable String secondaryUrl;

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: one JSON document.")
  private OutputFormat output = OutputFormat.text;

  private @Nullable ObjectStore store;

  @Override
  public Integer call() {
    Path data = Objects.requireNonNull(directory);
    Set<URI> urlsFromOption = new LinkedHashSet<>();
    urls.forEach(url -> urlsFromOption.addAll(Property.URL.type().require("--url", url)));
    ConnectionOptions.checkEncryption(urlsFromOption, err());
    if (id != null) {
      var _ = Property.ID.type().require("--id", id);
    }
    URI seatUrl =
        secondaryUrl == null
            ? null
            : Property.ADVERTISE.type().require("--as-secondary", secondaryUrl);
    URI archiveUrl =
        archive == null
            ? Settings.of(NodeKind.MASTER, Map.of()).find(Property.ARCHIVE_URL).orElse(null)
            : Property.ARCHIVE_URL.type().require("--archive", archive);
    OfflineLog offlineLog = read(data);
    if (seatUrl != null && (offlineLog.role() != NodeRole.SECONDARY || id != null)) {
      throw usageError("--as-secondary needs the directory of a secondary, which keeps its id");
    }
    RecoverReport report = report(data, offlineLog, urlsFromOption, archiveUrl);
    PrintWriter out = escapingOut();
    PrintWriter err = escapingErr();
    if (output == OutputFormat.text) {
      report.print(out);
    }
    boolean recovers = accepted && report.refusals().isEmpty();
    NodeState forced = recovers ? force(data, report, seatUrl) : null;
    if (output == OutputFormat.json) {
      out.println(report.json(accepted, forced));
    }
    if (forced == null) {
      report.refusals().forEach(why -> err.println("replog: " + why));
      err.println(
          accepted
              ? "replog: recovery refused; nothing was changed"
              : "replog: nothing was changed; repeat the command with --accept-data-loss to"
                  + " recover");
      return ExitCodes.FAILED;
    }
    if (output == OutputFormat.text) {
      report.printDone(out, forced);
    }
    return ExitCodes.DONE;
  }

  private static OfflineLog read(Path data) {
    if (!Files.isDirectory(data)) {
      throw new CommandFailedException(data + " is not a directory");
    }
    OfflineLog offlineLog;
    try {
      offlineLog = OfflineLog.read(new FileDisk(data));
    } catch (DamagedLogException e) {
      throw new CommandFailedException(
          "%s; nothing was changed. %s"
              .formatted(e.getMessage(), DamagedLogException.remedy(new FileDisk(data))));
    } catch (StorageException e) {
      throw new CommandFailedException(e.getMessage() + "; nothing was changed");
    }
    if (offlineLog.state().clusterId() == null) {
      throw new CommandFailedException(
          data + " belongs to no cluster, so it has no log to recover");
    }
    return offlineLog;
  }

  private RecoverReport report(
      Path data, OfflineLog offlineLog, Set<URI> urlsFromOption, @Nullable URI archiveUrl) {
    List<OtherNode> others = others(offlineLog, urlsFromOption);
    ArchivedCopy archived =
        ArchivedCopy.compare(archiveUrl, this::store, new FileDisk(data), offlineLog);
    List<KeptSource> sources = new ArrayList<>();
    others.stream()
        .filter(other -> other.node() != null && other.verdict() != OtherNode.Verdict.FOREIGN)
        .map(OtherNode::url)
        .forEach(
            url ->
                sources.add(
                    new KeptSource.OfNode(
                        () -> OtherNode.connect(url, urlsFromOption.contains(url)))));
    if (offlineLog.state().usesKeptFiles()
        && archiveUrl != null
        && archived != null
        && archived.verdict() != OtherNode.Verdict.UNKNOWN) {
      var cluster = new ArchivedCluster(store(archiveUrl), offlineLog.state().clusterId());
      sources.add(new KeptSource.OfArchive(cluster.keptFiles()));
    }
    return new RecoverReport(
        data,
        offlineLog,
        others,
        archived,
        keptCopy(data, offlineLog, sources),
        urlsFromOption,
        evenIfBehind);
  }

  /** Returns the same store each time, because its patience begins with its first success. */
  private ObjectStore store(URI archiveUrl) {
    if (store == null) {
      store = ObjectStore.ofCommand(archiveUrl, escapingErr());
    }
    return store;
  }

  private static KeptCopy keptCopy(Path data, OfflineLog log, List<KeptSource> sources) {
    try {
      return new KeptCopy(log, OfflineKeptFiles.read(new FileDisk(data), log.state()), sources);
    } catch (IOException | StorageException e) {
      throw new CommandFailedException(
          "cannot read the kept files in %s: %s; nothing was changed"
              .formatted(data, e.getMessage()));
    }
  }

  private void onLostFile(String loss) {
    if (!evenIfBehind) {
      throw new CommandFailedException(
          "the recovery would lose " + loss + RecoverReport.ADVICE_FOR_FILES);
    }
    escapingErr().println("Warning: the recovery loses " + loss);
  }

  /**
   * Requests the status of the nodes of {@code --url} and of all other nodes that have a seat in
   * the log's cluster configuration.
   */
  private static List<OtherNode> others(OfflineLog offlineLog, Set<URI> urlsFromOption) {
    Set<URI> all = new LinkedHashSet<>(urlsFromOption);
    Home home = Settings.of(NodeKind.MASTER, Map.of()).home();
    offlineLog.state().membership().inForce().stream()
        .flatMap(configuration -> configuration.seats().stream())
        .filter(seat -> !offlineLog.state().store().equals(seat.store()))
        .map(seat -> Home.relocateTo(home, seat.url()))
        .forEach(url -> Property.URL.type().read(url).ifPresent(all::addAll));
    List<OtherNode> others = new ArrayList<>();
    all.forEach(url -> others.add(OtherNode.ask(url, urlsFromOption.contains(url), offlineLog)));
    return others;
  }

  /**
   * Writes a configuration in which only this node counts. The log must not have changed since the
   * report.
   *
   * @param seatUrl the URL of this node as a secondary; null if it becomes the master
   */
  private NodeState force(Path data, RecoverReport report, @Nullable URI seatUrl) {
    OfflineLog shown = report.copy();
    String defaultId = shown.role() == NodeRole.MASTER ? shown.state().node() : "master-0";
    try (DataDirectory opened =
        DataDirectory.open(new FileDisk(data), null, UUID::randomUUID, LogOptions.DEFAULT)) {
      boolean same =
          opened.log().lastSequence() == shown.lastSequence()
              && opened.state().promisedEpoch() == shown.state().promisedEpoch()
              && opened.state().membership().equals(shown.state().membership());
      if (!same) {
        throw new CommandFailedException(
            data
                + " changed during this command because a node was running on it; stop the node and"
                + " try again");
      }
      report.kept().complete(opened.kept().directory(), this::onLostFile);
      // The new epoch skips a random number of eras. If two data directories are recovered by
      // mistake, one of the two masters then outranks the other (docs/internals/adr/0008).
      int skipped = new SecureRandom().nextInt(Era.MAX_SKIPPED);
      NodeState copy = shown.state();
      UUID store = UUID.randomUUID();
      long known = report.knownEpoch();
      NodeState forced =
          seatUrl == null
              ? ForcedConfiguration.of(copy, id == null ? defaultId : id, store, known, skipped)
              : ForcedConfiguration.ofSecondary(copy, seatUrl.toString(), store, known, skipped);
      opened.forceState(forced);
      return forced;
    } catch (StorageException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()));
    }
  }
}
