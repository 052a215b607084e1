package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.deduplication;
import static io.replog.config.SettingType.delays;
import static io.replog.config.SettingType.directory;
import static io.replog.config.SettingType.duration;
import static io.replog.config.SettingType.host;
import static io.replog.config.SettingType.id;
import static io.replog.config.SettingType.logFormat;
import static io.replog.config.SettingType.milliseconds;
import static io.replog.config.SettingType.number;
import static io.replog.config.SettingType.processId;
import static io.replog.config.SettingType.seconds;
import static io.replog.config.SettingType.size;
import static io.replog.config.SettingType.url;
import static io.replog.config.SettingType.urlOrUrls;
import static io.replog.config.SettingType.urls;
import static io.replog.config.SettingType.writeConcern;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.replog.core.WriteConcern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A setting. The constants of this class and of {@link AccessProperty} are all settings; a test
 * generates {@code docs/configuration.md} from them. {@link Settings} reads their values.
 *
 * @param name the name of the system property, as in {@code -Dreplog.heartbeat=250ms}
 * @param option the command line option, or null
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
    @Nullable String option,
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

  private static final SettingTable ALL = new SettingTable();
  private static final Duration LONGEST_DELAY = ofHours(1);
  static final Duration LONGEST_TIMEOUT = ofMinutes(10);
  private static final SettingType<Integer> PORT_NUMBER = number(1, 65535);
  private static final SettingType<Integer> SECONDARY_COUNT =
      number(0, WriteConcern.MAX_COPIES - 1);

  // One node
  public static final Property<String> HOST =
      ALL.setting("host", host(), "127.0.0.1")
          .option("--host")
          .describedAs("The address to bind to.");
  public static final Property<Integer> PORT =
      ALL.setting("port", PORT_NUMBER)
          .option("--port")
          .variable("MASTER_PORT", PORT_NUMBER, NodeKind.MASTER)
          .variable("SECONDARY_PORT", PORT_NUMBER, NodeKind.SECONDARY)
          .variable("PORT", PORT_NUMBER, null)
          .describedAs("The port to listen on. Default: 8080 for a master, 8081 for a secondary.");
  public static final Property<Path> DATA =
      ALL.setting("data", directory())
          .option("--data")
          .describedAs(
              "The data directory. Default: `replog-data/ID`. `replog cluster` creates one"
                  + " directory per node in it; its default is `replog-data`.");
  public static final Property<String> ID =
      ALL.setting("id", id())
          .option("--id")
          .variable("SERVER_ID", id(), null)
          .describedAs(
              "The node id. The node stores it in its data directory. Default: the stored id; for a"
                  + " new data directory `master-0` for a master and the advertised `HOST-PORT` for"
                  + " a secondary.");
  public static final Property<URI> ADVERTISE =
      ALL.setting("advertise", url())
          .option("--advertise")
          .describedAs(
              "The URL at which other nodes and clients reach this node. Default: the address of"
                  + " `host` and the port, or this machine's host name if the node listens on all"
                  + " addresses (`0.0.0.0` or `::`).");
  public static final Property<String> ADVERTISED_HOST =
      ALL.setting("advertised-host", host())
          .variable("SECONDARY_HOST", host(), NodeKind.SECONDARY)
          .describedAs(
              "The host name in the default of `advertise`. Ignored if `advertise` is set.");
  public static final Property<List<URI>> SECONDARIES =
      ALL.setting("secondaries", urls())
          .option("--secondaries")
          .variable("SECONDARIES", urls(), NodeKind.MASTER)
          .describedAs(
              "The URLs of all secondaries, for a master. Default: secondaries register themselves"
                  + " at the master.");
  public static final Property<Boolean> JOIN =
      ALL.setting("join", bool(), "false")
          .option("--join")
          .describedAs(
              "A master with an empty data directory joins an existing cluster and never starts a"
                  + " new log. Set it after a master's disk was replaced.");
  public static final Property<Boolean> NEW_CLUSTER =
      ALL.setting("new-cluster", bool(), "false")
          .option("--new-cluster")
          .describedAs(
              "A master starts a new log even if some secondaries do not answer. Only safe if none"
                  + " of these secondaries has a log. Only valid for the master with the id"
                  + " `master-0`, except on Kubernetes.");
  public static final Property<URI> MASTER =
      ALL.setting("master", url())
          .option("--master")
          .variable("MASTER_URL", url(), NodeKind.SECONDARY)
          .describedAs(
              "The URL of the master at which a secondary registers itself. The secondary retries"
                  + " until the master has added it to the configuration.");
  public static final Property<Duration> DELAY =
      ALL.setting("delay", duration(Duration.ZERO, LONGEST_DELAY), "0")
          .option("--delay")
          .variable("DELAY_MS", milliseconds(LONGEST_DELAY), null)
          .variable("REPLICATION_DELAY", seconds(LONGEST_DELAY), null)
          .describedAs(
              "Artificial latency for experiments. A secondary waits this long before it stores"
                  + " received entries; a master waits before it assigns a sequence to an append.");
  public static final Property<Long> SUPERVISED_BY =
      ALL.setting("supervised-by", processId())
          .option("--supervised-by")
          .describedAs(
              "The node stops when the process with this id ends. `replog cluster` sets it.");

  // Appends
  public static final Property<WriteConcern> WRITE_CONCERN =
      ALL.setting("write-concern.default", writeConcern(), "all")
          .describedAs(
              "The write concern of an append without `w`: the number of copies that it waits for,"
                  + " the master's included.");
  public static final Property<Boolean> JOURNAL =
      ALL.setting("write-concern.journal", bool(), "true")
          .describedAs(
              "The value of `j` for an append without `j`. `true`: a copy counts when it is"
                  + " fsynced. `false`: a copy counts when it is written.");
  public static final Property<Boolean> QUORUM_APPEND =
      ALL.setting("quorum-append.enabled", bool(), "true")
          .describedAs(
              "Reject appends while the master has no quorum. With `false` the master accepts them,"
                  + " and they may be lost.");
  public static final Property<DeduplicationMode> DEDUPLICATION =
      ALL.setting("deduplication", deduplication(), "key")
          .describedAs(
              "When an append counts as a repetition of an earlier one. `key`: same"
                  + " `Idempotency-Key`. `content`: same key or same message. Must be the same on"
                  + " all nodes.");
  public static final Property<Integer> DEDUPLICATION_ENTRIES =
      ALL.setting("deduplication-window.entries", number(1, 10_000_000), "100000")
          .describedAs(
              "The master searches this many of the newest entries for repetitions. Must be the"
                  + " same on all nodes.");
  public static final Property<Long> DEDUPLICATION_BYTES =
      ALL.setting("deduplication-window.bytes", size(1 << 20, 1L << 50), "256MiB")
          .describedAs(
              "An append leaves the window once this much newer log exists. No trim passes the"
                  + " window, so each disk must be larger. Must be the same on all nodes.");
  public static final Property<Duration> DEDUPLICATION_AGE =
      ALL.setting("deduplication-window.age", duration(ofSeconds(1), ofDays(3650)), "24h")
          .describedAs(
              "How long the master recognizes a repetition, unless it has left the window of"
                  + " entries or bytes before. Must be the same on all nodes.");
  public static final Property<Integer> MAX_WAITING_APPENDS =
      ALL.setting("max-waiting-appends", number(1, 10_000_000), "50000")
          .describedAs(
              "The maximum number of appends that wait for copies at the same time. The master"
                  + " rejects further appends as `overloaded`.");
  public static final Property<Long> MAX_TOKEN_BYTES_PER_SECOND =
      ALL.setting("max-token-bytes-per-second", size(1 << 10, 1L << 40), "16MiB")
          .describedAs(
              "How much one token may append in a second, if another token has sent an append in"
                  + " the last 10 minutes. Each message counts with 160 bytes more than its text."
                  + " The master rejects further appends as `overloaded`.");

  // Between nodes
  public static final Property<Duration> HEARTBEAT =
      ALL.setting("heartbeat", duration(ofMillis(10), LONGEST_TIMEOUT), "250ms")
          .describedAs("The interval at which a master sends heartbeats to an idle secondary.");
  public static final Property<Duration> SUSPECTED =
      ALL.setting("suspected", duration(ofMillis(20), LONGEST_TIMEOUT), "1s")
          .describedAs(
              "A secondary that has not answered for this long is SUSPECTED. Must be above"
                  + " `heartbeat`.");
  public static final Property<Duration> UNHEALTHY =
      ALL.setting("unhealthy", duration(ofMillis(30), LONGEST_TIMEOUT), "3s")
          .describedAs(
              "A secondary that has not answered for this long is UNHEALTHY and does not count for"
                  + " a quorum. Must be above `suspected`.");
  public static final Property<Duration> ELECTION_TIMEOUT =
      ALL.setting("election-timeout", duration(ofMillis(20), LONGEST_TIMEOUT), "800ms")
          .describedAs(
              "How long the secondaries must not have heard from the master before a standby can"
                  + " take over. Each secondary adds a random time of up to the same length. Must"
                  + " be above `heartbeat`.");
  public static final Property<Duration> REQUEST_TIMEOUT =
      ALL.setting("request-timeout", duration(ofMillis(50), LONGEST_TIMEOUT), "5s")
          .describedAs(
              "The timeout of one request between nodes. An artificial `delay` does not count.");
  public static final Property<Duration> RETRY_BASE =
      ALL.setting("retry.base", duration(ofMillis(1), LONGEST_TIMEOUT), "50ms")
          .describedAs(
              "The longest wait before the first retry of a failed delivery to a secondary. It"
                  + " doubles with each further failure.");
  public static final Property<Duration> RETRY_CEILING =
      ALL.setting("retry.ceiling", duration(ofMillis(1), LONGEST_TIMEOUT), "2s")
          .describedAs("The longest wait between two retries. Must not be below `retry.base`.");
  public static final Property<Long> IN_FLIGHT_LIMIT =
      ALL.setting("in-flight-limit", size(2 << 20, 1 << 30), "16MiB")
          .describedAs(
              "The maximum number of bytes that a master has sent to a secondary without an"
                  + " acknowledgment. Further entries wait in the master's log.");

  // Storage and trials
  public static final Property<Long> SEGMENT_SIZE =
      ALL.setting("segment-size", size(1 << 20, 1 << 30), "64MiB")
          .describedAs(
              "The size limit of a log file (segment). The node starts a new segment when the next"
                  + " write would exceed it.");
  public static final Property<Long> RETENTION_BYTES =
      ALL.setting("retention.bytes", size(1 << 20, 1L << 50))
          .describedAs(
              "The master trims the oldest segments as long as at least this much log remains. It"
                  + " only trims segments that every secondary has. Default: no trimming by size.");
  public static final Property<Duration> RETENTION_AGE =
      ALL.setting("retention.age", duration(ofSeconds(1), ofDays(36500)))
          .describedAs(
              "The master trims segments whose last entry is this much older than the newest entry,"
                  + " so an idle log keeps all its entries. It only trims segments that every"
                  + " secondary has. Default: no trimming by age.");
  public static final Property<URI> ARCHIVE_URL =
      ALL.setting("archive.url", SettingType.archiveUrlOrNone())
          .describedAs(
              "Where the master copies the committed log, and where nodes read entries that their"
                  + " disks no longer have. The same on all nodes. `none` ends the use of an"
                  + " archive. Default: no archive.");
  public static final Property<Duration> ARCHIVE_INTERVAL =
      ALL.setting("archive.interval", duration(Duration.ofMillis(50), Duration.ofHours(1)), "10s")
          .describedAs(
              "How long a committed entry waits at most before its upload to the archive begins.");
  public static final Property<Duration> REPAIR_TIMEOUT =
      ALL.setting("repair.timeout", duration(Duration.ZERO, LONGEST_TIMEOUT), "30s")
          .describedAs(
              "How long a node with a damaged log tries to fetch the damaged entries from other"
                  + " nodes before it stops. `0`: the node stops at once.");
  public static final Property<Long> SCRUB_RATE =
      ALL.setting("scrub.rate", size(0, 1L << 30), "1MiB")
          .describedAs(
              "Bytes per second that the node reads to check closed segments for damage in the"
                  + " background. `0`: no background check.");
  public static final Property<Duration> SCRUB_PAUSE =
      ALL.setting("scrub.pause", duration(Duration.ofMillis(10), Duration.ofDays(365)), "1h")
          .describedAs(
              "The pause between two background checks, and between the start of the node and the"
                  + " first one. The node checks the whole log when it starts.");
  public static final Property<Boolean> FAULTS =
      ALL.setting("faults.enabled", bool(), "false")
          .describedAs(
              "Enable `/faults`, which makes this node slow, failing or partitioned, for"
                  + " experiments. Never enable it in production.");
  public static final Property<LogFormat> LOG_FORMAT =
      ALL.setting("log.format", logFormat(), "text")
          .describedAs(
              "The format of the program log on standard error: text lines or JSON objects.");
  public static final Property<URI> TRACING_ENDPOINT =
      ALL.setting("tracing.endpoint", url())
          .describedAs(
              "The URL of an OTLP/HTTP collector. The node sends it the spans of appends with a"
                  + " sampled `traceparent`.");

  // Commands
  public static final Property<List<URI>> URL =
      ALL.setting("url", urlOrUrls(), "http://localhost:8080")
          .option("--url")
          .describedAs(
              "The node to which client commands connect. Of several URLs, they use the first"
                  + " that answers.");
  public static final Property<Integer> CLUSTER_SECONDARIES =
      ALL.setting("cluster.secondaries", SECONDARY_COUNT, "2")
          .option("--secondaries")
          .variable("NUM_SECONDARIES", SECONDARY_COUNT, null)
          .describedAs("The number of secondaries that `replog cluster` starts.");
  public static final Property<Integer> CLUSTER_MASTERS =
      ALL.setting("cluster.masters", number(1, 9), "1")
          .option("--masters")
          .describedAs(
              "The number of masters that `replog cluster` starts. One becomes the active master,"
                  + " the others are standbys.");
  public static final Property<Boolean> CLUSTER_SHARED_DATA =
      ALL.setting("cluster.shared-data", bool(), "false")
          .describedAs(
              "Whether a node and `replog cluster` accept a data directory or a file of credentials"
                  + " that another user can replace, or secrets that every user can read. The image"
                  + " sets `true`: a container has no other users.");
  public static final Property<List<Duration>> CLUSTER_DELAYS =
      ALL.setting("cluster.delays", delays(LONGEST_DELAY))
          .option("--delays")
          .variable("SECONDARY_DELAYS", delays(LONGEST_DELAY), null)
          .describedAs(
              "The `delay` of each secondary that `replog cluster` starts, in order; secondaries"
                  + " without an item use `delay`. A secondary that is started alone and has no"
                  + " `delay` of its own uses the item for the number at the end of its id (`0` if"
                  + " there is none), or the only item.");

  /** All properties, in the order of the table in the documentation. */
  public static List<Property<?>> all() {
    return Stream.of(ALL, KubernetesProperty.ALL, AccessProperty.ALL)
        .flatMap(table -> table.rows().stream())
        .toList();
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
    return List.of(CLUSTER_SECONDARIES, CLUSTER_MASTERS, CLUSTER_DELAYS);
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
    return Stream.of(name, SettingType.camelCase(name)).distinct().toList();
  }

  /**
   * Returns whether a name looks like a setting, but is not among the given names of any property.
   */
  static boolean isUnknown(String name, Function<Property<?>, List<String>> names) {
    return name.matches("(?i)replog[._].*")
        && all().stream().noneMatch(property -> names.apply(property).contains(name));
  }
}
