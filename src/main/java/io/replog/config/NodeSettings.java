package io.replog.config;

import io.replog.config.Setting.Doc;
import io.replog.config.Setting.Form;
import io.replog.core.WriteConcern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of one node. The groups below declare their settings with {@link Setting}.
 * The other components derive from the constants of {@link Property}.
 *
 * @param id the configured node id; null: use the id stored in the data directory, or {@code
 *     defaultId} if the directory is new
 * @param defaultId the node id for a new data directory if {@code id} is null
 * @param secondaries the URLs of a master's secondaries; null if secondaries register themselves
 * @param join whether a master never starts a new log
 * @param newCluster whether a master starts a new log even if some secondaries do not answer
 * @param master the master at which a secondary registers itself; null if it does not register
 * @param supervisedBy the id of a process whose end stops this node, or null
 * @param kubernetes the Kubernetes objects of the cluster; null outside Kubernetes
 * @param trust authentication and TLS
 * @param hosts additional host names by which clients may address this node
 * @param commandHosts the host names to which commands connect if they share these settings
 * @param origins origins of the web pages that may use the API
 * @param limits limits for client connections
 */
public record NodeSettings(
    NodeKind kind,
    @Nullable String id,
    String defaultId,
    Path data,
    String host,
    int port,
    URI advertise,
    @Nullable List<URI> secondaries,
    boolean join,
    boolean newCluster,
    @Nullable URI master,
    Duration delay,
    @Nullable Long supervisedBy,
    Appends appends,
    Streams streams,
    Detection detection,
    Replication replication,
    Storage storage,
    Retention retention,
    Archive archive,
    CompactionMode compaction,
    boolean faultsEnabled,
    Diagnostics diagnostics,
    @Nullable Kubernetes kubernetes,
    Trust trust,
    List<String> hosts,
    List<String> commandHosts,
    List<String> origins,
    HttpLimits limits) {

  public long segmentBytes() {
    return storage.segmentBytes();
  }

  /** Defaults and limits for appends. */
  public record Appends(
      @Setting(name = "write-concern.default", byDefault = "all")
          @Doc(
              "The write concern of an append without `w`: the number of copies that it waits for,"
                  + " the master's included.")
          WriteConcern writeConcern,
      @Setting(name = "write-concern.journal", byDefault = "true")
          @Doc(
              "The value of `j` for an append without `j`. `true`: a copy counts when it is"
                  + " fsynced. `false`: a copy counts when it is written, and the power cut of one"
                  + " machine can lose an append with `w=majority`.")
          boolean journal,
      @Setting(name = "quorum-append.enabled", byDefault = "true")
          @Doc(
              "Reject appends while the master has no quorum. With `false` the master accepts them,"
                  + " and they may be lost.")
          boolean quorumNeeded,
      @Setting(name = "max-waiting-appends", byDefault = "50000", min = "1", max = "10000000")
          @Doc(
              "The maximum number of appends that wait for copies at the same time. The master"
                  + " rejects further appends as `overloaded`.")
          int maxWaiting,
      @Setting(name = "max-token-bytes-per-second", byDefault = "16MiB", min = "1KiB", max = "1TiB")
          @Doc(
              "How much one token may append in a second, if another token has sent an append in"
                  + " the last 10 minutes. Each message counts with 160 bytes more than its text."
                  + " The master rejects further appends as `overloaded`.")
          long maxTokenBytesPerSecond,
      @Setting(name = "deduplication", byDefault = "key")
          @Doc(
              "When an append counts as a repetition of an earlier one. `key`: same"
                  + " `Idempotency-Key`. `content`: same key or same message. Must be the same on"
                  + " all nodes.")
          DeduplicationMode deduplication,
      @Setting(
              name = "deduplication-window.entries",
              byDefault = "100000",
              min = "1",
              max = "10000000")
          @Doc(
              "The master searches this many of the newest entries for repetitions. Must be the"
                  + " same on all nodes.")
          int deduplicationEntries,
      @Setting(
              name = "deduplication-window.bytes",
              byDefault = "256MiB",
              min = "1MiB",
              max = "1024TiB")
          @Doc(
              "An append leaves the window once this much newer log exists. No trim passes the"
                  + " window, so each disk must be larger. Must be the same on all nodes.")
          long deduplicationBytes,
      @Setting(name = "deduplication-window.age", byDefault = "24h", min = "1s", max = "3650d")
          @Doc(
              "How long the master recognizes a repetition. A key that leaves the window of entries"
                  + " or bytes before stays for at most three minutes. Must be the same on all"
                  + " nodes.")
          Duration deduplicationAge) {}

  /** Named streams. */
  public record Streams(
      @Setting(name = "streams.enabled", byDefault = "true")
          @Doc(
              "With `false` the master rejects every write to a named stream, except by `replog"
                  + " import`, and no stream expires. Existing streams stay readable.")
          boolean enabled,
      @Setting(name = "streams.memory", min = "1KiB", max = "1TiB")
          @Doc(
              "The memory for the state of named streams. Beyond it, the node rejects a request"
                  + " that adds a stream, a producer or a reader (507). Must fit the smallest node."
                  + " Default: a third of the heap.")
          @Nullable Long memory,
      @Setting(
              name = "streams.producer-age",
              byDefault = "never",
              min = "1s",
              max = "1h",
              form = Setting.Form.DURATION_OR_NEVER)
          @Doc(
              "While streams take over three quarters of `streams.memory`, the master forgets the"
                  + " keys and producers that have been idle for this long. It stores a later"
                  + " repetition again, so choose more than your clients' longest retry, such as"
                  + " `10m`. Give all masters the same value.")
          Duration producerAge,
      @Setting(name = "streams.long-poll", byDefault = "20s", min = "50ms", max = "1h")
          @Doc("How long a long poll of a named stream waits for new data.")
          Duration longPoll) {
    /** With their default patience, replog's clients give a call up within this time. */
    static final Duration LONGEST_RETRY = Duration.ofMinutes(5);

    /** Returns {@link #memory} or its default. */
    public long memoryBytes() {
      return memory != null ? memory : HeapShares.OF_PROCESS.table();
    }
  }

  /** Timeouts of failure detection and elections. */
  public record Detection(
      @Setting(name = "heartbeat", byDefault = "250ms", min = "10ms", max = "10m")
          @Doc("The interval at which a master sends heartbeats to an idle secondary.")
          Duration heartbeat,
      @Setting(name = "suspected", byDefault = "1s", min = "20ms", max = "10m")
          @Doc(
              "A secondary that has not answered for this long is SUSPECTED. Must be above"
                  + " `heartbeat`.")
          Duration suspected,
      @Setting(name = "unhealthy", byDefault = "3s", min = "30ms", max = "10m")
          @Doc(
              "A secondary that has not answered for this long is UNHEALTHY and does not count for"
                  + " a quorum. Must be above `suspected`.")
          Duration unhealthy,
      @Setting(name = "election-timeout", byDefault = "800ms", min = "20ms", max = "10m")
          @Doc(
              "How long the secondaries must not have heard from the master before a standby can"
                  + " take over. Each secondary adds a random time of up to the same length. Must"
                  + " be above `heartbeat`.")
          Duration electionTimeout,
      @Setting(name = "handover.when-slow", byDefault = "true")
          @Doc(
              "An active master with the condition `DISK_SLOW` or `SLOW` hands over to a standby"
                  + " that is better off. A master whose disk is full or stalled does so in any"
                  + " case.")
          boolean handsOverWhenSlow) {}

  /** Limits and retries of the replication to one secondary. */
  public record Replication(
      @Setting(name = "in-flight-limit", byDefault = "16MiB", min = "2MiB", max = "1GiB")
          @Doc(
              "The maximum number of bytes that a master has sent to a secondary without an"
                  + " acknowledgment. Further entries wait in the master's log. On a secondary, it"
                  + " limits what is on the way to a standby or a new master that copies from it."
                  + " On every node, it also limits the requested parts of a kept file.")
          long inFlightBytes,
      @Setting(name = "retry.base", byDefault = "50ms", min = "1ms", max = "10m")
          @Doc(
              "The longest wait before the first retry of a failed delivery to a secondary. It"
                  + " doubles with each further failure.")
          Duration retryBase,
      @Setting(name = "retry.ceiling", byDefault = "2s", min = "1ms", max = "10m")
          @Doc("The longest wait between two retries. Must not be below `retry.base`.")
          Duration retryCeiling,
      @Setting(name = "request-timeout", byDefault = "5s", min = "50ms", max = "10m")
          @Doc("The timeout of one request between nodes. An artificial `delay` does not count.")
          Duration requestTimeout) {}

  /** The log's files, their background checks and their repair. */
  public record Storage(
      @Setting(name = "segment-size", byDefault = "64MiB", min = "1MiB", max = "1GiB")
          @Doc(
              "The size limit of a log file (segment). The node starts a new segment when the next"
                  + " write would exceed it.")
          long segmentBytes,
      @Setting(name = "repair.timeout", byDefault = "30s", min = "0", max = "10m")
          @Doc(
              "How long a node with a damaged log tries to fetch the damaged entries from other"
                  + " nodes before it stops. `0`: the node stops at once.")
          Duration repairTimeout,
      @Setting(name = "scrub.rate", byDefault = "1MiB", min = "0", max = "1GiB")
          @Doc(
              "Bytes per second that the node reads to check closed segments for damage in the"
                  + " background. Unless you set it, the check of the segments that a start has"
                  + " skipped reads 16 MiB/s. `0`: no background check, and each start reads the"
                  + " whole log.")
          long scrubBytesPerSecond,
      @Setting(name = "scrub.pause", byDefault = "1h", min = "10ms", max = "365d")
          @Doc(
              "The pause between two background checks. The first check begins 10 s after the node"
                  + " is ready, or after this pause if that is shorter.")
          Duration scrubPause) {}

  /**
   * The part of the log that a master never trims automatically. If both {@code bytes} and {@code
   * age} are set, the master trims a segment that exceeds one of them.
   */
  public record Retention(
      @Setting(name = "retention.bytes", min = "1MiB", max = "1024TiB")
          @Doc(
              "The master trims the oldest segments as long as at least this much log remains."
                  + " Default: no trimming by size.")
          @Nullable Long bytes,
      @Setting(name = "retention.age", min = "1s", max = "36500d")
          @Doc(
              "The master trims segments whose last entry is this much older than the newest entry,"
                  + " so an idle log keeps all its entries. Default: no trimming by age.")
          @Nullable Duration age,
      @Setting(
              name = "retention.absent-after",
              byDefault = "10m",
              min = "1s",
              max = "36500d",
              form = Setting.Form.DURATION_OR_NEVER)
          @Doc(
              "How long retention, compaction and `trim` wait for a secondary that is down or makes"
                  + " no progress. They then go on with a majority, and sooner if a disk is low."
                  + " The secondary keeps its vote, and catches up when it returns. With `never`"
                  + " they wait for every secondary.")
          Duration absentAfter) {
    /** The value {@code never} of a setting, such as {@code absentAfter}. */
    public static final Duration NEVER = ChronoUnit.FOREVER.getDuration();
  }

  /**
   * The archive of the log.
   *
   * @param url null if it is not set
   */
  public record Archive(
      @Nullable URI url,
      @Setting(name = "archive.interval", byDefault = "10s", min = "50ms", max = "1h")
          @Doc("How long a committed entry waits at most before its upload to the archive begins.")
          Duration interval,
      @Setting(name = "archive.read-only", byDefault = "false", flag = "--archive-read-only")
          @Doc(
              "With `true` the node reads the archive, and changes no object. The master then"
                  + " trims, compacts and erases nothing. For the nodes of a restore drill.")
          boolean readOnly) {
    /** The URL with which an operator ends the use of an archive. */
    public static final URI NONE = URI.create("none");
  }

  /**
   * Authentication of clients and nodes.
   *
   * @param tokens the file with the tokens of clients; null: clients need no token
   * @param jwtSecret the file with the secrets of signed tokens; null: the node accepts none
   * @param openMetrics whether {@code /prometheus} answers without a token
   * @param openLoopback whether requests from 127.0.0.1 and ::1 need no token
   * @param sharedLoopback whether they need one all the same, because other programs relay from
   *     there
   * @param tokensSecret the Kubernetes Secret that a 401 names; null: none
   * @param allowAnonymous whether a node may lack tokens that it had, or that other nodes have
   * @param certificate with which nodes authenticate each other; null: no encryption, and anybody
   *     can act as a node
   * @param tlsRequired whether clients must use TLS if {@code certificate} is set
   * @param ring the directory with the nodes' public keys; null: the node neither signs nor checks
   *     statements
   * @param evidenceKey the file with this node's private key; null: the node signs nothing
   * @param sharedFiles whether the node accepts files and a data directory that others can replace
   */
  public record Trust(
      @Nullable Path tokens,
      @Nullable Path jwtSecret,
      boolean openMetrics,
      boolean openLoopback,
      boolean sharedLoopback,
      @Nullable String tokensSecret,
      boolean allowAnonymous,
      @Nullable Certificate certificate,
      boolean tlsRequired,
      @Nullable Path ring,
      @Nullable Path evidenceKey,
      boolean sharedFiles) {
    /** The scheme of this node's URL: {@code http} or {@code https}. */
    public String scheme() {
      return certificate != null && tlsRequired ? "https" : "http";
    }
  }

  /** The source of a node's certificate. */
  public sealed interface Certificate {
    /**
     * The node issues its own certificate. The private key of the certificate authority is derived
     * from the shared secret.
     *
     * @param secret the file with the secret that all nodes share
     * @param names additional host names in the certificate
     */
    record OfSecret(Path secret, List<String> names) implements Certificate {}

    /**
     * The certificate is read from PEM files.
     *
     * @param authorities the trusted certificate authorities; they must issue certificates only to
     *     nodes of this cluster
     */
    record OfFiles(Path certificate, Path key, Path authorities) implements Certificate {}
  }

  /** The program log and traces. */
  public record Diagnostics(
      @Setting(name = "log.format", byDefault = "text")
          @Doc("The format of the program log on standard error: text lines or JSON objects.")
          LogFormat logFormat,
      @Setting(name = "log.level", byDefault = "info")
          @Doc("The lowest level of the lines that replog writes to its program log.")
          LogLevel logLevel,
      @Setting(name = "log.appends", byDefault = "steps")
          @Doc(
              "What the node logs about up to ten appends a second, at the level `info`. `steps`:"
                  + " each step of a message, with its sequence. `text`: also the first 60"
                  + " characters of the message. Writes to streams are never logged.")
          AppendLogMode appendLog,
      @Setting(name = "tracing.endpoint", form = Setting.Form.URL_WITH_PATH)
          @Doc(
              "The base URL of an OTLP/HTTP collector. The node adds `/v1/traces` unless the URL"
                  + " ends so, and sends there the spans of appends with a sampled `traceparent`.")
          @Nullable URI tracingEndpoint,
      TracingHeaders tracingHeaders) {}

  /**
   * The Kubernetes objects of the cluster that this node belongs to.
   *
   * @param namespace the namespace of these objects
   * @param scheme the scheme of the nodes' URLs
   * @param clientService the Service that leads clients to this master, null if there is none
   */
  public record Kubernetes(
      @Setting(name = "kubernetes.api")
          @Doc(
              "The URL of an API server that needs no credentials, for tests. Default: the API"
                  + " server of the pod's service account, else of `KUBECONFIG`.")
          @Nullable URI api,
      String namespace,
      @Setting(
              name = "kubernetes.stateful-set",
              byDefault = "replog-secondary",
              form = Form.OBJECT_NAME)
          @Doc(
              "The StatefulSet of the secondaries. Its `spec.replicas` is the number of secondaries"
                  + " that the cluster should have.")
          String statefulSet,
      @Setting(name = "kubernetes.service", byDefault = "replog-secondary", form = Form.OBJECT_NAME)
          @Doc(
              "The headless Service of the secondaries. It needs a port named `http` and"
                  + " `publishNotReadyAddresses`.")
          String service,
      @Setting(name = "kubernetes.record", byDefault = "replog-cluster", form = Form.OBJECT_NAME)
          @Doc(
              "The ConfigMap with the cluster record, which names the master that founded the"
                  + " cluster. Keep it as long as the data.")
          String record,
      String scheme,
      @Setting(name = "kubernetes.leave-within", byDefault = "20s", min = "0", max = "10m")
          @Doc(
              "The longest time that a stopping secondary keeps serving while the master removes it"
                  + " from the configuration. Must be below the pod's termination grace period.")
          Duration leaveWithin,
      @Setting(name = "kubernetes.replaced-within", byDefault = "0s", min = "0", max = "10m")
          @Doc(
              "The longest time that a stopping master keeps serving until the pod that replaces it"
                  + " has started and needs the same data directory. `0s`: no pod shares the"
                  + " directory. Must be below the pod's termination grace period.")
          Duration replacedWithin,
      @Setting(name = "kubernetes.ephemeral-disk", byDefault = "false")
          @Doc(
              "This master's disk ends with its pod. Zero replicas of the StatefulSet are then a"
                  + " pause, in which the secondaries keep their votes, unless they lose their"
                  + " PVCs. Compaction keeps the log shorter, because each new pod copies it."
                  + " The Helm chart sets it.")
          boolean ephemeralDisk,
      @Setting(name = "kubernetes.ephemeral-storage", min = "0", max = "1048576TiB")
          @Doc(
              "The limit for `ephemeral-storage` of a master whose disk is an emptyDir, in bytes. A"
                  + " standby is not ready before it has all kept files unless they fit, and leave"
                  + " 15 % of the file system free. `status` warns at 80 % of the limit. Default:"
                  + " no emptyDir. 0 is an emptyDir without a limit. The Helm chart sets it.")
          @Nullable Long ephemeralStorage,
      @Setting(name = "kubernetes.exit-zero", byDefault = "false")
          @Doc(
              "After SIGTERM and an orderly stop, the node ends with 0 instead of 143, which"
                  + " `kubectl get pods` shows as `Error`. The Helm chart sets it.")
          boolean exitsWithZero,
      @Nullable String clientService) {
    Home home() {
      return new Home(statefulSet, service, namespace);
    }
  }

  /** Returns where the secondaries of this node's cluster run in Kubernetes; null elsewhere. */
  public @Nullable Home home() {
    if (kubernetes == null) {
      return null;
    }
    return kind == NodeKind.MASTER ? kubernetes.home() : Home.of(advertise.toString());
  }
}
