package io.replog.server;

import io.replog.config.HostNames;
import io.replog.config.NodeSettings;
import io.replog.config.NodeSettings.Certificate;
import io.replog.evidence.BadKeyException;
import io.replog.evidence.KeyRing;
import io.replog.evidence.NodeSigner;
import io.replog.http.access.AccessSettings;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.replication.http.PeerHttp;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.DurableFiles;
import io.replog.trust.BadTrustFileException;
import io.replog.trust.Certificates;
import io.replog.trust.ClientPolicy;
import io.replog.trust.ClusterAuthority;
import io.replog.trust.CredentialFile;
import io.replog.trust.FileAccess;
import io.replog.trust.MutualTls;
import io.replog.trust.NodeIdentity;
import io.replog.trust.SignedTokens;
import io.replog.trust.Tokens;
import io.replog.trust.WatchedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The credentials of a node: client tokens, the TLS identity that nodes use among themselves, and
 * the keys for signed statements. Reads them from the files in the settings, and again when these
 * files change.
 */
final class NodeTrust {
  private static final Logger LOG = LoggerFactory.getLogger(NodeTrust.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final int CHECKS_PER_EXPIRY_CHECK = 10;
  private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

  /** Empty files in the data directory that record which credentials the node has run with. */
  private static final String NEEDS_CERTIFICATE = "needs-certificate";

  private static final String NEEDS_TOKENS = "needs-tokens";

  private final NodeSettings.Trust settings;

  /** A pod has no other users, whatever the modes of its volumes are. */
  private final boolean isInPod;

  private final @Nullable WatchedFile<Tokens> tokens;
  private final @Nullable WatchedFile<SignedTokens> signed;
  private final @Nullable MutualTls tls;
  private final PeerHttp peers;
  private final @Nullable WatchedFile<NodeIdentity> identity;
  private final List<WatchedFile<?>> watched = new ArrayList<>();
  private volatile @Nullable DataDirectory directory;

  /**
   * Reads the files.
   *
   * @throws BadTrustFileException if a file cannot be used
   */
  NodeTrust(NodeSettings node) {
    this.settings = node.trust();
    this.isInPod = node.kubernetes() != null;
    Path file = settings.tokens();
    this.tokens =
        file == null
            ? null
            : new WatchedFile<>(file, Tokens.MAX_FILE_BYTES, Tokens::parse)
                .revoking(Tokens::retainListed);
    if (tokens != null) {
      watched.add(tokens);
    }
    this.signed = signedTokens(settings);
    if (signed != null) {
      watched.add(signed);
    }
    this.identity = identity(settings.certificate(), node.advertise().getHost(), signed);
    if (identity == null) {
      this.tls = null;
    } else {
      watched.add(identity);
      this.tls = new MutualTls(identity, this::clientPolicy);
      tls.handlers().load();
    }
    this.peers = new PeerHttp(tls);
  }

  /**
   * The chart gives all pods the same tokens, but a rolling upgrade mixes old and new pods. An old
   * pod has the log already. A new pod without tokens, as after a rollback, must not get the log.
   */
  private ClientPolicy clientPolicy() {
    if (strictTokens() != null) {
      return ClientPolicy.TOKENS;
    }
    DataDirectory open = directory;
    boolean hasLog =
        open != null && (open.state().everReconciled() || open.log().lastSequence() > 0);
    return (isInPod && hasLog) || settings.allowAnonymous()
        ? ClientPolicy.MIXED
        : ClientPolicy.ANONYMOUS;
  }

  /**
   * Returns the tokens if they exempt nobody, else null. Towards other nodes and in its data
   * directory, a node that exempts loopback counts as one without tokens. So the chart's default
   * can be rolled back, and cannot replace stricter tokens by omission.
   */
  private @Nullable WatchedFile<Tokens> strictTokens() {
    return settings.openLoopback() ? null : tokens;
  }

  private static @Nullable WatchedFile<SignedTokens> signedTokens(NodeSettings.Trust settings) {
    Path file = settings.jwtSecret();
    Function<String, SignedTokens> parser =
        text ->
            settings.certificate() instanceof Certificate.OfSecret(Path secret, _)
                ? SignedTokens.parse(text)
                    .distinctFrom(CredentialFile.read(secret, ClusterAuthority.MAX_FILE_BYTES))
                : SignedTokens.parse(text);
    return file == null
        ? null
        : new WatchedFile<>(file, SignedTokens.MAX_FILE_BYTES, parser)
            .revoking(SignedTokens::retainListed);
  }

  private static @Nullable WatchedFile<NodeIdentity> identity(
      @Nullable Certificate certificate,
      String advertised,
      @Nullable WatchedFile<SignedTokens> signed) {
    return switch (certificate) {
      case null -> null;
      case Certificate.OfSecret(Path secret, List<String> further) -> {
        Set<String> names = new LinkedHashSet<>(List.of("localhost", "127.0.0.1", "::1"));
        names.add(advertised.replaceAll("[\\[\\]]", ""));
        names.addAll(further);
        yield new WatchedFile<>(
            List.of(secret),
            ClusterAuthority.MAX_FILE_BYTES,
            files -> {
              if (signed != null) {
                var _ = signed.get().distinctFrom(files.getFirst());
              }
              return ClusterAuthority.identity(files.getFirst(), names);
            });
      }
      case Certificate.OfFiles(Path chain, Path key, Path authorities) ->
          new WatchedFile<>(
              List.of(chain, key, authorities),
              Certificates.MAX_FILE_BYTES,
              files -> NodeIdentity.read(files.get(0), files.get(1), files.get(2)));
    };
  }

  /** Mutual TLS between nodes; null if nodes do not authenticate each other. */
  @Nullable MutualTls tls() {
    return tls;
  }

  /** Returns the authorities that this node trusts now, as PEM; empty without TLS. */
  String authorities() {
    return identity == null
        ? ""
        : Stream.of(identity.get().nodes().getAcceptedIssuers())
            .map(Certificates::pem)
            .sorted()
            .collect(Collectors.joining());
  }

  /** The client for requests to other nodes. */
  PeerHttp peers() {
    return peers;
  }

  /** Called when the node has opened its data directory. */
  void onOpened(DataDirectory opened) {
    directory = opened;
  }

  /**
   * Reads the keys for signed statements.
   *
   * @param node this node's id
   * @throws BadKeyException if the keys cannot be used
   */
  EvidenceKeys keys(String node) {
    Path ring = settings.ring();
    Path key = settings.evidenceKey();
    KeyRing all = ring == null ? null : KeyRing.read(ring);
    NodeSigner own = key == null ? null : NodeSigner.read(key, node);
    try {
      return new EvidenceKeys(all, own);
    } catch (BadKeyException e) {
      throw new BadKeyException(key + ": " + e.getMessage(), e);
    }
  }

  /** Beans for the HTTP server. */
  List<Object> singletons() {
    return tls == null
        ? List.of(peers)
        : List.of(
            peers,
            tls,
            new AccessSettings(
                tokens,
                signed,
                tls,
                settings.tlsRequired(),
                settings.openMetrics(),
                settings.openLoopback(),
                settings.sharedLoopback(),
                settings.tokensSecret()));
  }

  /** Micronaut properties. */
  Map<String, Object> properties() {
    Map<String, Object> properties = new LinkedHashMap<>();
    if (tokens != null) {
      // only clients with a token see who belongs to the cluster; probes see UP or DOWN
      properties.put("endpoints.health.details-visible", "AUTHENTICATED");
    }
    return properties;
  }

  /**
   * Checks the files every second, and reads them again after a change, until the process ends.
   *
   * @param onChanged called after new tokens, secrets or certificates took effect, and every 10 s
   *     if the certificates of other nodes can expire
   */
  void watch(Runnable onChanged) {
    if (!watched.isEmpty()) {
      // a virtual thread could wait behind busy ones, and so delay a revocation
      Thread.ofPlatform().daemon(true).name("trust-files").start(() -> watchFiles(onChanged));
    }
  }

  private void watchFiles(Runnable onChanged) {
    Instant nextWarning = Instant.MIN;
    String logged = "";
    boolean canExpire = settings.certificate() instanceof Certificate.OfFiles;
    long checks = 0;
    try {
      while (true) {
        String fingerprint = identity == null ? "" : identity.get().fingerprint();
        if (!fingerprint.equals(
            logged)) { // users compare it before they accept a browser's warning
          LOG.info("the certificate of this node has the SHA-256 fingerprint {}", fingerprint);
          logged = fingerprint;
        }
        Instant now = Instant.now();
        if (!now.isBefore(nextWarning) && warnBeforeExpiry(now)) {
          nextWarning = now.plus(WARNING_INTERVAL);
        }
        Thread.sleep(CHECK_INTERVAL);
        boolean hasChanged = false;
        for (WatchedFile<?> file : watched) {
          hasChanged |=
              file.reloadIfChanged(settings.sharedFiles() ? _ -> {} : this::requirePrivate);
        }
        if (hasChanged || (canExpire && ++checks % CHECKS_PER_EXPIRY_CHECK == 0)) {
          onChanged.run();
        }
        if (hasChanged && !isInPod) {
          warnAboutReadableSecrets();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Logs a warning if the certificate expires soon. Returns whether it does. */
  private boolean warnBeforeExpiry(Instant now) {
    Optional<X509Certificate> expiry =
        identity == null ? Optional.empty() : identity.get().expiring(now);
    expiry.ifPresent(
        certificate ->
            LOG.warn(
                "the certificate of this node expires at {}, when {} ends. Then other nodes and"
                    + " clients reject it. Replace the file; no restart is needed",
                certificate.getNotAfter().toInstant(),
                certificate.getSubjectX500Principal()));
    return expiry.isPresent();
  }

  /**
   * Records the kinds of credentials. Logs warnings if the network or other users of this machine
   * can reach the node's data.
   */
  void onStarted(NodeSettings node) {
    String host = node.host();
    recordCredentials(node.data());
    if (!isInPod) {
      warnAboutReadableFiles(node.data());
    }
    if (HostNames.isLoopback(host)) {
      return;
    }
    if (tls == null) {
      LOG.warn(
          "NO AUTHENTICATION: everybody who reaches {} can read, append, change the cluster and"
              + " speak as a node. Set replog.cluster.secret-file and replog.auth.tokens-file, or"
              + " bind to 127.0.0.1 (docs/operate/security.md)",
          host);
    } else if (tokens == null) {
      LOG.warn(
          "NO AUTHENTICATION OF CLIENTS: everybody who reaches {} can read, append and change the"
              + " cluster. Set replog.auth.tokens-file (docs/operate/security.md)",
          host);
    } else if (!settings.tlsRequired()) {
      LOG.warn(
          "NO ENCRYPTION FOR CLIENTS: tokens and messages may cross the network of {} in clear"
              + " text. Set replog.tls.required=true (docs/operate/security.md)",
          host);
    }
  }

  private void warnAboutReadableFiles(Path data) {
    try {
      if (FileAccess.isReadableByOthers(data)) {
        LOG.warn(
            "other users of this machine can read the log in {}, or even change it: make the user"
                + " of this process its owner, and run chmod 700 {}",
            data,
            data);
      }
    } catch (IOException e) {
      LOG.warn("cannot read the permissions of a file: {}", e.getMessage());
    }
    warnAboutReadableSecrets();
  }

  private List<Path> secretFiles() {
    Path key =
        switch (settings.certificate()) {
          case null -> null;
          case Certificate.OfSecret(Path secret, _) -> secret;
          case Certificate.OfFiles(_, Path file, _) -> file;
        };
    return Stream.of(settings.tokens(), settings.jwtSecret(), key, settings.evidenceKey())
        .filter(Objects::nonNull)
        .toList();
  }

  /** Only warns, because a node that rejects a changed file would keep revoked credentials. */
  private void warnAboutReadableSecrets() {
    for (Path file : secretFiles()) {
      try {
        if (FileAccess.isReadableByOthers(file)) {
          LOG.warn(readableSecrets(file));
        }
      } catch (IOException e) {
        LOG.warn("cannot read the permissions of a file: {}", e.getMessage());
      }
    }
  }

  private static String readableSecrets(Path file) {
    return "other users of this machine can read the secrets in %s: make the user of this process its owner, and run chmod 600 %s"
        .formatted(file, file);
  }

  /**
   * Creates a missing data directory, and checks that no other user of the machine can replace the
   * directory or a file of credentials, or read a secret, as OpenSSH's {@code StrictModes} does.
   * Also checks that the node has the kinds of credentials with which it has run before. A pod
   * needs only the check of the tokens: it has no other users, and no omission turns its
   * certificate off.
   *
   * @throws BadTrustFileException if a check fails
   */
  void requirePrivateFiles(NodeSettings node) {
    if (!isInPod) {
      requireAsBefore(node.data().resolve(NEEDS_CERTIFICATE), tls, "a secret or a certificate", "");
    }
    if (!settings.allowAnonymous()) {
      requireAsBefore(
          node.data().resolve(NEEDS_TOKENS),
          strictTokens(),
          tokens == null ? "tokens" : "tokens for every address",
          ", or set replog.auth.allow-anonymous (docs/operate/security.md, \"Turning tokens"
              + " off\")");
    }
    if (isInPod) {
      return;
    }
    try {
      if (!settings.sharedFiles()) {
        reject(node.data(), FileAccess.createPrivate(node.data(), DurableFiles::createDirectories));
      }
      watched.forEach(file -> file.verify(this::requirePrivate));
      Optional.ofNullable(settings.evidenceKey()).ifPresent(this::requirePrivate);
      Path ring = settings.ring();
      if (ring != null) {
        try (Stream<Path> keys = Files.list(ring)) {
          reject(ring, FileAccess.createPrivate(ring, DurableFiles::createDirectories));
          keys.forEach(this::requirePrivate);
        }
      }
      for (Path file : secretFiles()) {
        if (!settings.sharedFiles() && FileAccess.isReadableByEverybody(file)) {
          throw new BadTrustFileException(readableSecrets(file));
        }
      }
    } catch (IOException e) {
      throw new BadTrustFileException("cannot use the data directory, a key or a secret: " + e, e);
    }
  }

  private static void requireAsBefore(
      Path marker, @Nullable Object credentials, String what, String alternative) {
    if (credentials == null && Files.exists(marker, LinkOption.NOFOLLOW_LINKS)) {
      throw new BadTrustFileException(
          "this node has run with %s, and would now start without. Repeat its settings (docs/operate/security.md). To turn this protection off, delete %s%s"
              .formatted(what, marker, alternative));
    }
  }

  /**
   * Records the kinds of credentials in the open data directory, for {@link #requirePrivateFiles}.
   */
  private void recordCredentials(Path data) {
    try {
      if (tls != null) {
        mark(data.resolve(NEEDS_CERTIFICATE));
      }
      if (strictTokens() != null) {
        mark(data.resolve(NEEDS_TOKENS));
      } else {
        DurableFiles.delete(data.resolve(NEEDS_TOKENS));
      }
    } catch (IOException e) { // a node with a full disk must still start
      LOG.warn("cannot record that this node needs credentials: {}", e.getMessage());
    }
  }

  private static void mark(Path marker) throws IOException {
    if (!Files.exists(marker, LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.replace(marker, "", DurableFiles.OWNER_ONLY);
    }
  }

  /**
   * Rejects a file that another user can replace. The node calls this at each reload too, because
   * in a directory like {@code /tmp} any user can create a file that its owner has deleted.
   */
  private void requirePrivate(Path file) {
    try {
      reject(file, isInPod ? Optional.empty() : FileAccess.replaceableAt(file));
    } catch (IOException e) {
      throw new BadTrustFileException("cannot read the permissions of " + file + ": " + e, e);
    }
  }

  private void reject(Path file, Optional<Path> replaceableAt) {
    if (replaceableAt.isEmpty()) {
      return;
    }
    String problem =
        "another user owns %s or may write to it, and so could replace or change %s"
            .formatted(replaceableAt.get(), file);
    if (!settings.sharedFiles()) {
      throw new BadTrustFileException(
          problem
              + ". Choose a place that only you can change. If you trust all users of this machine,"
              + " set REPLOG_CLUSTER_SHARED_DATA=true");
    }
    LOG.warn(problem);
  }
}
