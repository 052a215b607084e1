package io.replog.cli.cluster;

import io.replog.cli.access.SecurityFiles;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.SettingFlags;
import io.replog.config.ClusterSettings;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.Settings;
import io.replog.evidence.KeyRing;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code replog cluster}. */
@Command(
    name = "cluster",
    description = "Starts a cluster on this machine, with one process per node.",
    footer = {
      "",
      "Fault injection (PUT /faults) is enabled unless REPLOG_FAULTS_ENABLED=false. Nodes that stop"
          + " are not restarted. Ctrl-C stops the cluster.",
      "",
      "The command passes the settings in its environment to its nodes.",
      "",
      "The nodes also stop cleanly when you close the terminal. 'nohup replog cluster"
          + " >/dev/null &' keeps them running. If a node ends, the command prints how to start it"
          + " again. After a power cut, the next start completes unfinished secrets and keys.",
      "",
      "Each node logs to NODE.log in the data directory. Once that file exceeds 16 MiB, the"
          + " command copies it to NODE.log.1, and empties it. A line that the node writes at that"
          + " moment can be lost.",
      "",
      "A browser rejects the certificates of --secure. To try a page of your own, allow"
          + " plain HTTP and the page's origin with these variables, and let the page use"
          + " http://localhost:8080. Tokens are still required.",
      "  REPLOG_TLS_REQUIRED=false REPLOG_HTTP_ORIGINS=http://localhost:3000",
      "",
      "With --output json, the document has data, and nodes[] with id, kind, url, pid,"
          + " alive and log. The command keeps running."
    })
public final class ClusterCommand extends ReplogCommand {
  private final SettingFlags flags = new SettingFlags();

  // These three mean something else than for one node.
  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "Port of the first node. The other nodes use the following ports. Default: 8080.")
  private @Nullable String port;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description =
          "The address to which all nodes bind; 0.0.0.0 to reach them from other machines. Default:"
              + " 127.0.0.1.")
  private @Nullable String host;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory that contains the data directory of each node. Default: replog-data.")
  private @Nullable String data;

  @Option(
      names = "--certified",
      description =
          "Generate a signing key for each node, so that messages can be appended with w=certified,"
              + " which tolerates a Byzantine node. Changes the default of --secondaries to 3.")
  private boolean certified;

  @Option(
      names = "--secure",
      description =
          "Require an access token from clients and use TLS for all connections. Creates the files"
              + " that clients need in the directory 'security' below --data. Later starts with"
              + " this directory are secure too.")
  private boolean secure;

  @Option(
      names = "--ephemeral",
      description = "Use a temporary data directory and delete it at the end.")
  private boolean ephemeral;

  @Option(
      names = {"-v", "--verbose"},
      description =
          "Print all log lines of the nodes, not only warnings and errors. The steps of a message"
              + " show its text, unless REPLOG_LOG_APPENDS is set.")
  private boolean verbose;

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description =
          "text (default); json: one JSON document when all nodes are ready. Other output goes to"
              + " the standard error.")
  private OutputFormat output = OutputFormat.text;

  @Spec
  void addFlags(CommandSpec command) {
    flags.addTo(command, Property.clusterProperties());
    flags.addTo(command, List.of(Property.COMPACTION));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (ephemeral && data != null) {
      throw usageError("--ephemeral and --data cannot be combined");
    }
    Path directory =
        ephemeral
            ? Files.createTempDirectory("replog-")
            : Settings.of(NodeKind.MASTER, given(null)).clusterData();
    boolean mustBePrivate =
        !ephemeral && !Settings.of(NodeKind.MASTER, given(null)).get(Property.CLUSTER_SHARED_DATA);
    if (mustBePrivate && Files.exists(directory)) {
      SecurityFiles.checkPrivate(directory); // before anything reads the directory
    }
    SecurityFiles security = security(directory);
    ClusterSettings cluster = settings(security, directory).cluster();
    if (certified && cluster.masters() + cluster.secondaries() < KeyRing.MIN_NODES) {
      throw usageError(
          "--certified needs at least %d nodes to tolerate a Byzantine node; use --secondaries %d"
              .formatted(KeyRing.MIN_NODES, KeyRing.MIN_NODES - cluster.masters()));
    }
    PrintWriter out = out();
    PrintWriter err = err();
    boolean isText = output == OutputFormat.text;
    return new Supervisor(
            cluster,
            directory,
            ephemeral,
            certified,
            security,
            verbose,
            isText ? out : err,
            isText ? null : out)
        .run(mustBePrivate);
  }

  /** Returns the files for TLS and access tokens, null if the cluster has neither. */
  @Nullable SecurityFiles security(Path directory) {
    SecurityFiles files = new SecurityFiles(directory.resolve("security"));
    return secure || files.exist() ? files : null;
  }

  /**
   * Returns the settings. Without {@code --secondaries} and {@code --masters}, the cluster has at
   * least the nodes whose data is in the directory.
   */
  Settings settings(@Nullable SecurityFiles security, Path directory) {
    Map<Property<?>, @Nullable String> given = given(security);
    Settings settings = Settings.of(NodeKind.MASTER, given);
    int fewest = certified ? KeyRing.MIN_NODES - 1 : 1;
    useAtLeast(
        Math.max(fewest, existing(directory, "secondary-")),
        Property.CLUSTER_SECONDARIES,
        settings,
        given);
    useAtLeast(existing(directory, "master-"), Property.CLUSTER_MASTERS, settings, given);
    return Settings.of(NodeKind.MASTER, given);
  }

  private static void useAtLeast(
      int count,
      Property<Integer> property,
      Settings settings,
      Map<Property<?>, @Nullable String> given) {
    if (!settings.isSet(property) && count > settings.get(property)) {
      given.put(property, Integer.toString(count));
    }
  }

  /** Returns the number of data directories with this name and the numbers from 0 on. */
  private static int existing(Path directory, String name) {
    int count = 0;
    while (Files.isDirectory(directory.resolve(name + count))) {
      count++;
    }
    return count;
  }

  private Map<Property<?>, @Nullable String> given(@Nullable SecurityFiles security) {
    Map<Property<?>, @Nullable String> given =
        new LinkedHashMap<>(security == null ? Map.of() : security.settings());
    given.putAll(flags.given());
    given.put(Property.HOST, host);
    given.put(Property.PORT, port);
    given.put(Property.DATA, data);
    return given;
  }
}
