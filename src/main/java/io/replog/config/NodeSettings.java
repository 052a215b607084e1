package io.replog.config;

import io.replog.core.WriteConcern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of one node. {@link Property} describes each of them.
 *
 * @param id the configured node id; null: use the id stored in the data directory, or {@code
 *     defaultId} if the directory is new
 * @param defaultId the node id for a new data directory if {@code id} is null
 * @param secondaries the URLs of a master's secondaries; null if secondaries register themselves
 * @param join whether a master never starts a new log
 * @param newCluster whether a master starts a new log even if some secondaries do not answer
 * @param master the master at which a secondary registers itself; null if it does not register
 * @param supervisedBy the id of a process whose end stops this node, or null
 * @param repairTimeout how long a node with a damaged log tries to fetch the damaged entries from
 *     other nodes
 * @param kubernetes the Kubernetes objects of the cluster; null outside Kubernetes
 * @param trust authentication and TLS
 * @param hosts additional host names by which clients may address this node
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
    Detection detection,
    Replication replication,
    long segmentBytes,
    Retention retention,
    Archive archive,
    Duration repairTimeout,
    Scrub scrub,
    boolean faultsEnabled,
    LogFormat logFormat,
    @Nullable URI tracingEndpoint,
    @Nullable Kubernetes kubernetes,
    Trust trust,
    List<String> hosts,
    List<String> origins,
    HttpLimits limits) {

  /**
   * Background checks of closed segments.
   *
   * @param bytesPerSecond the read rate; 0 disables the checks
   * @param pause the time between two checks of all closed segments
   */
  public record Scrub(long bytesPerSecond, Duration pause) {}

  /**
   * Defaults and limits for appends.
   *
   * @param journal the default of {@code j}: whether a copy counts only when it is fsynced
   * @param quorumNeeded whether the master rejects appends without a quorum
   * @param maxWaiting the number of appends that may wait for copies at the same time
   * @param maxTokenBytesPerSecond the rate of a token while other tokens append
   */
  public record Appends(
      WriteConcern writeConcern,
      boolean journal,
      boolean quorumNeeded,
      int maxWaiting,
      long maxTokenBytesPerSecond,
      DeduplicationMode deduplication,
      int deduplicationEntries,
      long deduplicationBytes,
      Duration deduplicationAge) {}

  /**
   * The part of the log that a master never trims automatically.
   *
   * @param bytes the minimum size; null: never trim by size
   * @param age the minimum age; null: never trim by age
   */
  public record Retention(@Nullable Long bytes, @Nullable Duration age) {}

  /**
   * The archive of the log.
   *
   * @param url null if it is not set
   */
  public record Archive(@Nullable URI url, Duration interval) {
    /** The URL with which an operator ends the use of an archive. */
    public static final URI NONE = URI.create("none");
  }

  /**
   * Authentication of clients and nodes.
   *
   * @param tokens the file with the tokens of clients; null: clients need no token
   * @param openMetrics whether {@code /prometheus} answers without a token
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
      boolean openMetrics,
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

  /** Timeouts of failure detection and elections. */
  public record Detection(
      Duration heartbeat, Duration suspected, Duration unhealthy, Duration electionTimeout) {}

  /**
   * The Kubernetes objects of the cluster that this node belongs to.
   *
   * @param api the API server; null: the API server of the pod's service account or of the
   *     kubeconfig
   * @param namespace the namespace of these objects
   * @param statefulSet the StatefulSet of the secondaries
   * @param service the headless Service of the secondaries
   * @param record the ConfigMap with the cluster record
   * @param scheme the scheme of the nodes' URLs
   * @param leaveWithin how long a stopping secondary keeps serving while the master removes it from
   *     the configuration
   * @param replacedWithin how long a stopping master keeps serving until the pod that replaces it
   *     needs the same data directory; zero if no pod shares the directory
   * @param clientService the Service that leads clients to this master, null if there is none
   */
  public record Kubernetes(
      @Nullable URI api,
      String namespace,
      String statefulSet,
      String service,
      String record,
      String scheme,
      Duration leaveWithin,
      Duration replacedWithin,
      @Nullable String clientService) {}

  /** Limits and retries of the replication to one secondary. */
  public record Replication(
      long inFlightBytes, Duration retryBase, Duration retryCeiling, Duration requestTimeout) {}
}
