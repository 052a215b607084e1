package io.replog.cli.archive;

import static java.util.Objects.requireNonNull;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ObjectStore;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.SettingType;
import io.replog.config.Settings;
import java.io.PrintWriter;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The parameter and option that name a cluster in an archive. */
final class SourceOptions {
  private static final Pattern INSIDE_A_CLUSTER =
      Pattern.compile("(.*[^/])/+(" + ArchivedCluster.ID + ")(/+\\d{20}(/.*)?|/*)");

  @Parameters(
      index = "0",
      paramLabel = "URL",
      description = "The archive: s3://BUCKET/PREFIX or file:///DIRECTORY.")
  private String url = "";

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description = "The cluster, if the archive has several.")
  private @Nullable UUID cluster;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  URI url() {
    return SettingType.archiveUrl().require("URL", url);
  }

  @Nullable UUID cluster() {
    return cluster;
  }

  /**
   * A command that runs with the settings of a drill must not change the real cluster's archive.
   */
  ObjectStore store() {
    PrintWriter err = requireNonNull(command).commandLine().getErr();
    ObjectStore store = ObjectStore.ofCommand(url(), TerminalWriter.escaping(err));
    Object isReadOnly =
        Settings.of(NodeKind.MASTER, Map.of()).get(Property.named("archive.read-only"));
    return isReadOnly.equals(true) ? store.readOnly() : store;
  }

  ArchivedCluster open() {
    return new ArchivedCluster(archive(), cluster);
  }

  /** Returns the cluster of the option, or else all clusters that have an era. */
  Map<UUID, ArchivedCluster> openAll() {
    ObjectStore store = archive();
    Map<UUID, ArchivedCluster> all = new LinkedHashMap<>();
    for (UUID id : cluster == null ? ArchivedCluster.idsIn(store) : List.of(cluster)) {
      if (cluster != null || ArchivedCluster.exists(store, id)) {
        all.put(id, new ArchivedCluster(store, id));
      }
    }
    if (all.isEmpty()) {
      throw new CommandFailedException("there is no archive at this URL: its clusters have no era");
    }
    return all;
  }

  private ObjectStore archive() {
    ObjectStore store = store();
    if (ArchivedCluster.idsIn(store).isEmpty()) {
      throw new CommandFailedException("there is no archive at this URL; " + suggestion(store));
    }
    return store;
  }

  private String suggestion(ObjectStore store) {
    Matcher inside = INSIDE_A_CLUSTER.matcher(url);
    List<String> directories =
        store.list("", "", 10).stream().filter(name -> name.endsWith("/")).toList();
    if (inside.matches()) {
      return "it lies inside the directory of a cluster, so give %s with --cluster %s"
          .formatted(inside.group(1), inside.group(2));
    }
    return "give the value of replog.archive.url"
        + (directories.isEmpty()
            ? ""
            : ". Below this URL lie "
                + TerminalWriter.escapeLineFeeds(String.join(", ", directories)));
  }
}
