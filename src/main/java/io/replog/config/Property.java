package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.delays;
import static io.replog.config.SettingType.directory;
import static io.replog.config.SettingType.duration;
import static io.replog.config.SettingType.host;
import static io.replog.config.SettingType.id;
import static io.replog.config.SettingType.milliseconds;
import static io.replog.config.SettingType.number;
import static io.replog.config.SettingType.processId;
import static io.replog.config.SettingType.seconds;
import static io.replog.config.SettingType.url;
import static io.replog.config.SettingType.urlOrUrls;
import static io.replog.config.SettingType.urls;
import static java.time.Duration.ofHours;

import io.micronaut.core.naming.NameUtils;
import io.replog.config.Flag.Scope;
import io.replog.core.WriteConcern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A setting. {@link Settings} reads its value, and a test generates {@code
 * docs/reference/settings.md} from {@link #byTopic}.
 *
 * <p>A value that reaches the node as it is, is declared in its group, with {@link Setting}. The
 * constants of this class, {@link AccessProperty} and {@link KubernetesProperty} declare the other
 * settings: those that commands read, or from which {@link Settings} derives values.
 *
 * @param name the name of the system property, as in {@code -Dreplog.heartbeat=250ms}
 * @param flag the command line option, or null
 * @param otherVariables environment variables that are read if the {@code REPLOG_*} variable is not
 *     set, in this order
 * @param type the type of the value
 * @param defaultText the default as a user would write it; null if there is no default or if it
 *     depends on other settings
 * @param description a description for users, in Markdown. It explains the default if {@code
 *     defaultText} is null
 */
public record Property<T>(
    String name,
    @Nullable Flag flag,
    List<Variable<T>> otherVariables,
    SettingType<T> type,
    @Nullable String defaultText,
    String description) {

  /**
   * An additional environment variable, for scripts that were written for similar programs.
   *
   * @param only the only kind of node that reads the variable; null: all nodes read it
   */
  public record Variable<T>(String name, SettingType<T> form, @Nullable NodeKind only) {}

  private static final SettingTable NODE = new SettingTable();
  private static final SettingTable ARCHIVE = new SettingTable();
  private static final SettingTable CLIENTS = new SettingTable();
  private static final SettingTable CLUSTER = new SettingTable();
  private static final Duration LONGEST_DELAY = ofHours(1);
  private static final SettingType<Integer> PORT_NUMBER = number(1, 65535);
  private static final SettingType<Integer> SECONDARY_COUNT =
      number(0, WriteConcern.MAX_COPIES - 1);

  // One node
  public static final Property<String> HOST =
      NODE.setting("host", host(), "127.0.0.1")
          .flag("--host HOST")
          .describedAs("The address to bind to.");
  public static final Property<Integer> PORT =
      NODE.setting("port", PORT_NUMBER)
          .flag("--port PORT")
          .variable("MASTER_PORT", PORT_NUMBER, NodeKind.MASTER)
          .variable("SECONDARY_PORT", PORT_NUMBER, NodeKind.SECONDARY)
          .variable("PORT", PORT_NUMBER, null)
          .describedAs("The port to listen on. Default: 8080 for a master, 8081 for a secondary.");
  public static final Property<Path> DATA =
      NODE.setting("data", directory())
          .flag("--data DIR")
          .describedAs("The data directory. Default: `replog-data/ID`.");
  public static final Property<String> ID =
      NODE.setting("id", id())
          .flag("--id ID")
          .variable("SERVER_ID", id(), null)
          .describedAs(
              "The node id. The node stores it in its data directory. Default: the stored id; for a"
                  + " new data directory `master-0` for a master and the advertised `HOST-PORT` for"
                  + " a secondary.");
  public static final Property<URI> ADVERTISE =
      NODE.setting("advertise", url())
          .flag("--advertise URL")
          .describedAs(
              "The URL at which other nodes and clients reach this node. Default: the address of"
                  + " `host` and the port, or this machine's host name if the node listens on all"
                  + " addresses (`0.0.0.0` or `::`).");
  public static final Property<String> ADVERTISED_HOST =
      NODE.setting("advertised-host", host())
          .variable("SECONDARY_HOST", host(), NodeKind.SECONDARY)
          .describedAs(
              "The host name in the default of `advertise`. Ignored if `advertise` is set.");
  public static final Property<List<URI>> SECONDARIES =
      NODE.setting("secondaries", urls())
          .flag("--secondaries URL,URL", Scope.MASTER)
          .variable("SECONDARIES", urls(), NodeKind.MASTER)
          .describedAs(
              "The URLs of all secondaries, for a master. Default: secondaries register themselves"
                  + " at the master.");
  public static final Property<Boolean> JOIN =
      NODE.setting("join", bool(), "false")
          .flag("--join", Scope.MASTER)
          .describedAs(
              "A master with an empty data directory joins an existing cluster and never starts a"
                  + " new log. Set it after a master's disk was replaced.");
  public static final Property<Boolean> NEW_CLUSTER =
      NODE.setting("new-cluster", bool(), "false")
          .flag("--new-cluster", Scope.MASTER)
          .describedAs(
              "A master starts a new log even if some secondaries do not answer, or have the log of"
                  + " another cluster. Only safe if none of these secondaries has a log that you"
                  + " need. Only valid for the master with the id `master-0`, except on"
                  + " Kubernetes.");
  public static final Property<URI> MASTER =
      NODE.setting("master", url())
          .flag("--master URL", Scope.SECONDARY)
          .variable("MASTER_URL", url(), NodeKind.SECONDARY)
          .describedAs(
              "The URL of the master at which a secondary registers itself. The secondary retries"
                  + " until the master has added it to the configuration.");
  public static final Property<Duration> DELAY =
      NODE.setting("delay", duration("0", SettingType.text(LONGEST_DELAY)), "0")
          .flag("--delay MS")
          .variable("DELAY_MS", milliseconds(LONGEST_DELAY), null)
          .variable("REPLICATION_DELAY", seconds(LONGEST_DELAY), null)
          .describedAs(
              "Artificial latency for experiments. A secondary waits this long before it stores"
                  + " received entries; a master waits before it assigns a sequence to an append.");
  public static final Property<Long> SUPERVISED_BY =
      NODE.setting("supervised-by", processId())
          .flag("--supervised-by PID", Scope.NODES_HIDDEN)
          .describedAs(
              "The node stops when the process with this id ends. `replog cluster` sets it.");
  public static final Property<Boolean> COMPACTION =
      NODE.setting("compaction.enabled", bool())
          .flag("--compaction", Scope.MASTER)
          .describedAs(
              "The active master frees the disk space of deleted streams, even behind older live"
                  + " data. Without this setting, compaction begins with the first stream, and the"
                  + " data then has format 2 for good. `true` begins it at once, and `false` holds"
                  + " or pauses it.");
  public static final Property<Boolean> FAULTS =
      NODE.setting("faults.enabled", bool(), "false")
          .describedAs(
              "Enable `/faults`, which makes this node slow, failing or partitioned, for"
                  + " experiments. Never enable it in production.");

  public static final Property<URI> ARCHIVE_URL =
      ARCHIVE
          .setting("archive.url", SettingType.archiveUrlOrNone())
          .describedAs(
              "Where the master copies the committed log, and where nodes read entries that their"
                  + " disks no longer have. The same on all nodes. `none` ends the use of an"
                  + " archive. Default: no archive.");

  // Commands
  public static final Property<List<URI>> URL =
      CLIENTS
          .setting("url", urlOrUrls(), "http://localhost:8080")
          .flag("--url URL[,URL]", Scope.CLIENTS)
          .describedAs(
              "The node to which client commands connect; of several, the first that answers. Any"
                  + " node answers reads; a standby forwards appends to the active master, a"
                  + " secondary rejects them.");
  public static final Property<Integer> CLUSTER_SECONDARIES =
      CLUSTER
          .setting("cluster.secondaries", SECONDARY_COUNT, "2")
          .flag("--secondaries N", Scope.CLUSTER)
          .variable("NUM_SECONDARIES", SECONDARY_COUNT, null)
          .describedAs("The number of secondaries that `replog cluster` starts.");
  public static final Property<Integer> CLUSTER_MASTERS =
      CLUSTER
          .setting("cluster.masters", number(1, 9), "1")
          .flag("--masters N", Scope.CLUSTER)
          .describedAs(
              "The number of masters that `replog cluster` starts. One becomes the active master,"
                  + " the others are standbys.");
  public static final Property<Boolean> CLUSTER_SHARED_DATA =
      NODE.setting("cluster.shared-data", bool(), "false")
          .describedAs(
              "Whether a node and `replog cluster` accept a data directory or a file of credentials"
                  + " that another user can replace, or secrets that every user can read. The image"
                  + " sets `true`: a container has no other users.");
  public static final Property<List<Duration>> CLUSTER_DELAYS =
      CLUSTER
          .setting("cluster.delays", delays(LONGEST_DELAY))
          .flag("--delays MS,MS", Scope.CLUSTER)
          .variable("SECONDARY_DELAYS", delays(LONGEST_DELAY), null)
          .describedAs(
              "The `delay` of each secondary that `replog cluster` starts, in order; secondaries"
                  + " without an item use `delay`. A secondary that is started alone and has no"
                  + " `delay` of its own uses the item for the number at the end of its id (`0` if"
                  + " there is none), or the only item.");

  /** All settings under the headings of the manual. */
  public static Map<String, List<Property<?>>> byTopic() {
    Map<String, List<Property<?>>> all = new LinkedHashMap<>();
    all.put("One node", NODE.rows());
    all.put("Appends", topic(List.of(), NodeSettings.Appends.class));
    all.put("Named streams", topic(List.of(), NodeSettings.Streams.class));
    all.put(
        "Between nodes",
        topic(List.of(), NodeSettings.Detection.class, NodeSettings.Replication.class));
    all.put("Storage", topic(List.of(), NodeSettings.Storage.class));
    all.put(
        "The archive and trimming",
        topic(ARCHIVE.rows(), NodeSettings.Archive.class, NodeSettings.Retention.class));
    all.put("Access and evidence", AccessProperty.TRUST.rows());
    all.put("Limits for clients", topic(AccessProperty.LIMITS.rows(), HttpLimits.class));
    all.put("Log output and traces", topic(List.of(), NodeSettings.Diagnostics.class));
    all.put("Kubernetes", topic(KubernetesProperty.ALL.rows(), NodeSettings.Kubernetes.class));
    all.put(
        "Client commands",
        Stream.of(CLIENTS, AccessProperty.CLIENTS).flatMap(one -> one.rows().stream()).toList());
    all.put("Local clusters", CLUSTER.rows());
    return all;
  }

  private static List<Property<?>> topic(List<Property<?>> constants, Class<?>... groups) {
    List<Property<?>> all = new ArrayList<>(constants);
    for (Class<?> group : groups) {
      all.addAll(SettingGroup.properties(group));
    }
    return all;
  }

  public static List<Property<?>> all() {
    return byTopic().values().stream().flatMap(List::stream).toList();
  }

  /** Returns the setting with this name, given without {@code replog.}. */
  public static Property<?> named(String name) {
    return all().stream()
        .filter(one -> one.name.equals("replog." + name))
        .findFirst()
        .orElseThrow();
  }

  /** The settings that have a flag in the command that runs this kind of node. */
  public static List<Property<?>> withFlagOf(NodeKind kind) {
    return all().stream().filter(one -> one.flag != null && one.flag.isOf(kind)).toList();
  }

  /** The properties that must differ between two nodes on one machine. */
  public static List<Property<?>> nodeProperties() {
    return List.of(
        PORT,
        DATA,
        ID,
        ADVERTISE,
        ADVERTISED_HOST,
        SECONDARIES,
        JOIN,
        NEW_CLUSTER,
        MASTER,
        DELAY,
        AccessProperty.EVIDENCE_KEY,
        SUPERVISED_BY);
  }

  /** The properties that only {@code replog cluster} reads. */
  public static List<Property<?>> clusterProperties() {
    return CLUSTER.rows();
  }

  /** The name of the flag, or null. */
  public @Nullable String option() {
    return flag == null ? null : flag.name();
  }

  /** All environment variables that set this property. */
  public List<String> allVariables() {
    return Stream.concat(variables().stream(), otherVariables.stream().map(Variable::name))
        .toList();
  }

  /**
   * The {@code REPLOG_*} variables that set this property. The documentation names the first one.
   */
  public List<String> variables() {
    String upper = name.toUpperCase(Locale.ROOT).replace('.', '_');
    return Stream.of(upper.replace('-', '_'), upper.replace("-", "")).distinct().toList();
  }

  /** The system properties that set this property. The documentation names the first one. */
  public List<String> systemProperties() {
    return Stream.of(name, NameUtils.camelCase(name)).distinct().toList();
  }

  /**
   * Returns whether a name looks like a setting, but is not among the given names of any property.
   */
  static boolean isUnknown(String name, Function<Property<?>, List<String>> names) {
    return name.matches("(?i)replog[._].*")
        && all().stream().noneMatch(property -> names.apply(property).contains(name));
  }
}
