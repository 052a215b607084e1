package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.directory;
import static io.replog.config.SettingType.duration;
import static io.replog.config.SettingType.file;
import static io.replog.config.SettingType.hosts;
import static io.replog.config.SettingType.number;
import static io.replog.config.SettingType.secret;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The settings for authentication, TLS, evidence and limits: the second half of the table of {@link
 * Property}.
 */
public final class AccessProperty {
  static final SettingTable ALL = new SettingTable();

  // Trust
  public static final Property<Path> TOKENS_FILE =
      ALL.setting("auth.tokens-file", file())
          .describedAs(
              "A file with the tokens of clients, one `NAME ROLE TOKEN` per line. Default: clients"
                  + " need no token. Requires `cluster.secret-file` or `tls.certificate-file`.");
  public static final Property<Boolean> OPEN_METRICS =
      ALL.setting("auth.open-metrics", bool(), "false")
          .describedAs("Serve `/prometheus` without a token even if other requests need one.");
  public static final Property<Boolean> ALLOW_ANONYMOUS =
      ALL.setting("auth.allow-anonymous", bool(), "false")
          .describedAs(
              "Run without tokens even if the node has run with tokens before, or if other nodes"
                  + " have tokens.");
  public static final Property<Path> SECRET_FILE =
      ALL.setting("cluster.secret-file", file())
          .describedAs(
              "A file with a secret that all nodes of the cluster share. Each node uses it to issue"
                  + " its own certificate, and nodes authenticate each other by mutual TLS. Without"
                  + " this setting and without `tls.certificate-file`, anybody who can connect to a"
                  + " node can act as a node.");
  public static final Property<Path> CERTIFICATE_FILE =
      ALL.setting("tls.certificate-file", file())
          .describedAs(
              "The certificate of this node and its intermediate certificates (PEM), in place of"
                  + " `cluster.secret-file`. Requires `tls.key-file` and `tls.ca-file`.");
  public static final Property<Path> KEY_FILE =
      ALL.setting("tls.key-file", file())
          .describedAs("The private key of the certificate: PEM, not encrypted.");
  public static final Property<Path> CA_FILE =
      ALL.setting("tls.ca-file", file())
          .option("--ca-file")
          .describedAs(
              "Trusted certificate authorities (PEM). A node with `tls.certificate-file` accepts"
                  + " every certificate of these authorities as a node, so list only the authority"
                  + " that issues them, and no root above it. Client commands accept nodes of these"
                  + " authorities; their default is the JDK's trust store.");
  public static final Property<Boolean> TLS_REQUIRED =
      ALL.setting("tls.required", bool(), "true")
          .describedAs(
              "Clients must use TLS if nodes use TLS. With `false` clients may also send plain HTTP"
                  + " to the same port.");

  public static final Property<List<String>> TLS_NAMES =
      ALL.setting("tls.names", hosts())
          .describedAs(
              "Additional host names and addresses for the certificate that a node issues to itself"
                  + " with `cluster.secret-file`. The certificate always contains `localhost`, the"
                  + " advertised host and `http.hosts`.");

  public static final Property<List<String>> HOSTS =
      ALL.setting("http.hosts", hosts())
          .describedAs(
              "Additional host names by which clients and browsers may address this node, such as"
                  + " the name of a reverse proxy. The node rejects requests for other hosts (421)."
                  + " Default: a node on a loopback address accepts `localhost`, loopback addresses"
                  + " and the names in `host` and `advertise`; a node on another address accepts"
                  + " every name.");

  public static final Property<List<String>> ORIGINS =
      ALL.setting("http.origins", SettingType.origins())
          .describedAs(
              "The origins of web pages that may use the API from a browser (CORS). Such a page"
                  + " needs a token like any client. Default: none.");

  // Evidence
  public static final Property<Path> EVIDENCE_RING =
      ALL.setting("evidence.ring", directory())
          .option("--evidence-ring")
          .describedAs(
              "A directory with the public key of every node, one file `NODE.pub` each. It must be"
                  + " the same on all nodes and must never change. With the keys of at least four"
                  + " nodes, appends may ask for `w=certified`, and signatures can prove that a"
                  + " node lied.");
  public static final Property<Path> EVIDENCE_KEY =
      ALL.setting("evidence.key-file", file())
          .option("--evidence-key")
          .describedAs(
              "The private key of this node, created by `replog keygen`. Only this node may read"
                  + " it. Without it the node checks the signatures of other nodes but signs"
                  + " nothing.");

  public static final Property<String> TOKEN =
      ALL.setting("token", secret())
          .option("--token")
          .describedAs(
              "The token that client commands send. Other users of the machine can see a command"
                  + " line, so prefer the environment variable or `token-file`.");
  public static final Property<Path> TOKEN_FILE =
      ALL.setting("token-file", file())
          .option("--token-file")
          .describedAs(
              "A file that contains only the token. Ignored if `token` is set, except that the"
                  + " option overrides `REPLOG_TOKEN`.");
  // Limits
  public static final Property<Integer> CONNECTIONS =
      ALL.setting("limits.connections", number(10, 1_000_000))
          .describedAs(
              "The maximum number of open connections. At the limit, a new connection replaces the"
                  + " one that has been idle longest, or else the oldest request of a client."
                  + " Default: what the memory and `ulimit -n` allow, at least 2000. A heap of 384"
                  + " MiB allows 11000, in a container of 1 GiB 7000; on a node with TLS, 5000 and"
                  + " 4000.");
  public static final Property<Integer> STREAMS =
      ALL.setting("limits.streams", number(1, 1_000_000))
          .describedAs(
              "The maximum number of open event streams. The node rejects further streams as"
                  + " `overloaded`. Default: 1000 fewer than `limits.connections`, at least 1000.");
  public static final Property<Duration> IDLE =
      ALL.setting("limits.idle", duration(ofMillis(50), ofHours(1)), "75s")
          .describedAs(
              "The node closes a connection on which no complete request head arrives for this"
                  + " long. Choose a value above the time for which clients keep unused"
                  + " connections.");
  public static final Property<Duration> REQUEST_TIME =
      ALL.setting("limits.request-time", duration(ofMillis(50), ofHours(1)), "60s")
          .describedAs(
              "The time limit for receiving a request body. The node answers 408 after it. The"
                  + " limit does not apply to the streams between nodes.");
  public static final Property<Duration> SLOW_READER =
      ALL.setting("limits.slow-reader", duration(ofMillis(50), ofHours(1)), "30s")
          .describedAs(
              "The node closes the connection of a client that reads nothing of its response for"
                  + " this long. A client can resume an event stream with `Last-Event-ID`.");

  private AccessProperty() {}
}
