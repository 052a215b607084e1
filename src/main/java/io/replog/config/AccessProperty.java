package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.directory;
import static io.replog.config.SettingType.file;
import static io.replog.config.SettingType.hosts;
import static io.replog.config.SettingType.number;
import static io.replog.config.SettingType.objectName;
import static io.replog.config.SettingType.secret;

import io.replog.config.Flag.Scope;
import java.nio.file.Path;
import java.util.List;

/** The constants of {@link Property} for authentication, TLS, evidence and limits. */
public final class AccessProperty {
  static final SettingTable TRUST = new SettingTable();
  static final SettingTable CLIENTS = new SettingTable();
  static final SettingTable LIMITS = new SettingTable();

  // Trust
  public static final Property<Path> TOKENS_FILE =
      TRUST
          .setting("auth.tokens-file", file())
          .describedAs(
              "A file with the tokens of clients, one `NAME ROLE TOKEN` per line. Default: clients"
                  + " need no token. Requires `cluster.secret-file` or `tls.certificate-file`.");
  public static final Property<Path> JWT_SECRET_FILE =
      TRUST
          .setting("auth.jwt-secret-file", file())
          .describedAs(
              "A file with up to four secrets, one per line, with which an application [signs read"
                  + " tokens](../operate/security.md#signed-tokens-for-users) for its users."
                  + " Requires `auth.tokens-file`.");
  public static final Property<Boolean> OPEN_METRICS =
      TRUST
          .setting("auth.open-metrics", bool(), "false")
          .describedAs("Serve `/prometheus` without a token even if other requests need one.");
  public static final Property<Boolean> OPEN_LOOPBACK =
      TRUST
          .setting("auth.open-loopback", bool(), "false")
          .describedAs(
              "A request from `127.0.0.1` or `::1` needs no token, and then has the role `operate`,"
                  + " if its `Host` is `localhost` or a loopback address, and it has none of a"
                  + " proxy's headers `Forwarded`, `X-Forwarded-*`, `X-Real-IP` and `Via`. Such a"
                  + " node also works"
                  + " with nodes that have no tokens, and may start without tokens later. The chart"
                  + " [sets this by default](../operate/security.md#kubernetes). Requires"
                  + " `auth.tokens-file`.");
  public static final Property<Boolean> SHARED_LOOPBACK =
      TRUST
          .setting("auth.shared-loopback", bool(), "false")
          .describedAs(
              "A request from loopback needs a token in spite of `auth.open-loopback`, whose other"
                  + " effects stay. The chart sets this in a pod with sidecars, because a proxy"
                  + " there may add no header.");
  public static final Property<String> TOKENS_SECRET =
      TRUST
          .setting("auth.kubernetes-secret", objectName())
          .describedAs(
              "The name of the Kubernetes Secret with the clients' tokens. The node only names it"
                  + " in its 401.");
  public static final Property<Boolean> ALLOW_ANONYMOUS =
      TRUST
          .setting("auth.allow-anonymous", bool(), "false")
          .describedAs(
              "Run without tokens even if the node has run with tokens before, or if other nodes"
                  + " have tokens.");
  public static final Property<Path> SECRET_FILE =
      TRUST
          .setting("cluster.secret-file", file())
          .describedAs(
              "A file with a secret that all nodes of the cluster share. Each node uses it to issue"
                  + " its own certificate, and nodes authenticate each other by mutual TLS. Without"
                  + " this setting and without `tls.certificate-file`, anybody who can connect to a"
                  + " node can act as a node.");
  public static final Property<Path> CERTIFICATE_FILE =
      TRUST
          .setting("tls.certificate-file", file())
          .describedAs(
              "The certificate of this node and its intermediate certificates (PEM), in place of"
                  + " `cluster.secret-file`. Requires `tls.key-file` and `tls.ca-file`. The node"
                  + " accepts every certificate of the CAs in `tls.ca-file` as a node, so"
                  + " list only the CA that issues them there, and no root above it.");
  public static final Property<Path> KEY_FILE =
      TRUST
          .setting("tls.key-file", file())
          .describedAs("The private key of the certificate: PEM, not encrypted.");
  public static final Property<Path> CA_FILE =
      TRUST
          .setting("tls.ca-file", file())
          .flag("--ca-file FILE", Scope.CLIENTS)
          .describedAs(
              "Trusted certificate authorities (PEM). Client commands"
                  + " accept nodes of these authorities; their default is the JDK's trust store.");
  public static final Property<Boolean> TLS_REQUIRED =
      TRUST
          .setting("tls.required", bool(), "true")
          .describedAs(
              "Clients must use TLS if nodes use TLS. With `false` clients may also send plain HTTP"
                  + " to the same port.");

  public static final Property<List<String>> TLS_NAMES =
      TRUST
          .setting("tls.names", hosts())
          .describedAs(
              "Additional host names and addresses for the certificate that a node issues to itself"
                  + " with `cluster.secret-file`. The certificate always contains `localhost`, the"
                  + " advertised host and `http.hosts`.");

  public static final Property<List<String>> HOSTS =
      TRUST
          .setting("http.hosts", hosts())
          .describedAs(
              "Additional host names by which clients and browsers may address this node, such as"
                  + " the name of a reverse proxy. The node rejects requests for other hosts (421)."
                  + " Default: a node on a loopback address accepts `localhost`, loopback addresses"
                  + " and the names in `host`, `advertise` and `url`; a node on another address"
                  + " accepts every name, except over the loopback interface. Without tokens,"
                  + " `replog cluster` sets it to `localhost`.");

  public static final Property<List<String>> ORIGINS =
      TRUST
          .setting("http.origins", SettingType.origins())
          .describedAs(
              "The origins of web pages that may use the API from a browser (CORS). Such a page"
                  + " needs a token like any client. Default: none.");

  // Evidence
  public static final Property<Path> EVIDENCE_RING =
      TRUST
          .setting("evidence.ring", directory())
          .flag("--evidence-ring DIR")
          .describedAs(
              "A directory with the public key of every node, one file `NODE.pub` each. It must be"
                  + " the same on all nodes and must never change. With the keys of at least four"
                  + " nodes, appends may ask for `w=certified`, and signatures can prove that a"
                  + " node lied.");
  public static final Property<Path> EVIDENCE_KEY =
      TRUST
          .setting("evidence.key-file", file())
          .flag("--evidence-key FILE")
          .describedAs(
              "The private key of this node, created by `replog keygen`. Only this node may read"
                  + " it. Without it the node checks the signatures of other nodes but signs"
                  + " nothing. Requires `evidence.ring`.");

  public static final Property<String> TOKEN =
      CLIENTS
          .setting("token", secret())
          .flag("--token TOKEN", Scope.CLIENTS)
          .describedAs(
              "The token that client commands send. Other users of the machine can see a command"
                  + " line, so prefer the variable or a token file.");
  public static final Property<Path> TOKEN_FILE =
      CLIENTS
          .setting("token-file", file())
          .flag("--token-file FILE", Scope.CLIENTS)
          .describedAs(
              "A file that contains only the token. Ignored if `token`"
                  + " is set, except that the option overrides `REPLOG_TOKEN`.");
  // Limits
  public static final Property<Integer> CONNECTIONS =
      LIMITS
          .setting("limits.connections", number(10, 1_000_000))
          .describedAs(
              "The maximum number of open connections. At the limit, a new connection [evicts"
                  + " another](limits.md), first of all one that has sent no valid request."
                  + " Default: [what the memory and `ulimit -n`"
                  + " allow](limits.md#connections-and-followers).");
  public static final Property<Integer> STREAMS =
      LIMITS
          .setting("limits.streams", number(1, 1_000_000))
          .describedAs(
              "The maximum number of open event streams and polls, not of named streams. The node"
                  + " rejects further ones as `overloaded`. Default: [derived from"
                  + " `limits.connections`](limits.md#connections-and-followers).");

  private AccessProperty() {}
}
