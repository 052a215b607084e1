package io.replog.cli.access;

import io.replog.cli.terminal.SettingFlags;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.LostAnswerException;
import io.replog.client.ReplogClient;
import io.replog.client.UnreachableException;
import io.replog.config.AccessProperty;
import io.replog.config.HostNames;
import io.replog.config.InvalidSettingException;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.Settings;
import io.replog.trust.BadTrustFileException;
import io.replog.trust.Certificates;
import io.replog.trust.Tokens;
import io.replog.trust.WatchedFile;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Options of the commands that connect to one node, such as {@code append}: URL, access token and
 * trusted certificates.
 */
@Command
public final class ConnectionOptions {
  /** Has room for a signed token of 6 KiB in UTF-16, and for comments. */
  private static final int MAX_TOKEN_FILE_BYTES = 16 << 10;

  private static final Limits PROBE_LIMITS =
      new Limits(Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ZERO, 1);

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  private final SettingFlags flags = new SettingFlags();
  private boolean isChecked;

  @Spec
  void addFlags(CommandSpec options) {
    flags.addTo(
        options,
        List.of(
            Property.URL, AccessProperty.TOKEN, AccessProperty.TOKEN_FILE, AccessProperty.CA_FILE));
  }

  public boolean hasUrl() {
    return flags.given().get(Property.URL) != null;
  }

  /**
   * Returns a client that goes on with the next URL, if there are several. It reads the files of
   * the token and the authorities again when a node no longer fits them.
   */
  public ReplogClient client() {
    Failover failover = failover();
    return new ReplogClient(
        url(),
        Limits.DEFAULT,
        this::credentials,
        failover.otherNodes().size() > 1 ? failover : null);
  }

  /** Returns how a command goes on over a takeover: with each of its URLs, for half a minute. */
  public Failover failover() {
    return new Failover(Duration.ofSeconds(30), Settings.urls(flags.given().get(Property.URL)));
  }

  /**
   * Returns the first URL whose node answers now, or the last one if none does. Warns once if a
   * token would cross the network in clear text.
   */
  public URI url() {
    List<URI> urls = Settings.urls(flags.given().get(Property.URL));
    if (!isChecked) {
      boolean hasCaOption = flags.given().get(AccessProperty.CA_FILE) != null;
      checkEncryption(urls, this::credentials, hasCaOption, err());
      isChecked = true;
    }
    return urls.stream()
        .limit(urls.size() - 1L)
        .filter(this::answers)
        .findFirst()
        .orElse(urls.getLast());
  }

  /**
   * Checks the URLs of a command that uses {@link #credentialsFromEnvironment}. Warns if the token
   * would cross the network in clear text.
   *
   * @throws InvalidSettingException for an {@code http} URL, if a token and an authority are set
   */
  public static void checkEncryption(Collection<URI> urls, PrintWriter err) {
    checkEncryption(urls, ConnectionOptions::credentialsFromEnvironment, false, err);
  }

  /** A loopback address is refused too: another user of the machine may listen there. */
  private static void checkEncryption(
      Collection<URI> urls,
      Supplier<Credentials> credentials,
      boolean hasCaOption,
      PrintWriter err) {
    List<URI> plain = urls.stream().filter(one -> one.getScheme().equals("http")).toList();
    if (!plain.isEmpty()
        && (hasCaOption
            || (credentials.get().token() != null
                && credentials.get().tls() != null
                && !isBesidePlainNode()))) {
      throw new InvalidSettingException(
          "a certificate authority is set, but %s is not encrypted; use --url https://%s, or unset the authority"
              .formatted(plain.getFirst(), plain.getFirst().getRawAuthority()));
    }
    plain.stream()
        .filter(one -> !HostNames.isLoopback(one.getHost()) && credentials.get().token() != null)
        .findFirst()
        .ifPresent(
            one ->
                err.println(
                    "replog: %s is not encrypted, so others on the network can read the token; use https://%s"
                        .formatted(one, one.getRawAuthority())));
  }

  /**
   * Returns whether the command has the environment of a node that serves plain HTTP, as in a pod
   * of the chart. The authority then comes from the nodes' secret, and nobody has asked for TLS.
   */
  private static boolean isBesidePlainNode() {
    Settings settings = Settings.of(NodeKind.MASTER, Map.of());
    return settings.find(AccessProperty.CA_FILE).isEmpty()
        && !settings.get(AccessProperty.TLS_REQUIRED);
  }

  private PrintWriter err() {
    return TerminalWriter.escaping(Objects.requireNonNull(command).commandLine().getErr());
  }

  private boolean answers(URI one) {
    try (ReplogClient client = new ReplogClient(one, PROBE_LIMITS, credentials())) {
      client.health();
      return true;
    } catch (UnreachableException | LostAnswerException e) {
      err().println("replog: " + e.getMessage() + "; trying the next URL");
      return false;
    } catch (ClientException e) {
      return true; // the command reports what is wrong with the answer
    }
  }

  public Credentials credentials() {
    Map<Property<?>, @Nullable String> given = flags.given();
    String tokenFile = given.get(AccessProperty.TOKEN_FILE);
    if (given.get(AccessProperty.TOKEN) == null && tokenFile != null) {
      given.put(AccessProperty.TOKEN, readToken(Path.of(tokenFile)));
    }
    return credentials(given);
  }

  static Credentials credentials(Map<Property<?>, @Nullable String> given) {
    return credentials(Settings.of(NodeKind.MASTER, given));
  }

  /**
   * Returns the credentials that system properties and environment variables configure. For
   * commands without these options, such as {@code recover} and {@code scenario}.
   */
  public static Credentials credentialsFromEnvironment() {
    return credentials(Map.of());
  }

  private static Credentials credentials(Settings settings) {
    try {
      SSLContext tls =
          settings
              .find(AccessProperty.CA_FILE)
              .map(
                  file ->
                      trusting(
                          new WatchedFile<>(
                                  file, Certificates.MAX_FILE_BYTES, Certificates::parseUnexpired)
                              .get()))
              .or(
                  () ->
                      settings
                          .find(AccessProperty.SECRET_FILE)
                          .map(ConnectionOptions::trustingNodesOf))
              .orElse(null);
      return new Credentials(token(settings), tls);
    } catch (IllegalArgumentException | BadTrustFileException e) {
      throw new InvalidSettingException(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Trusts the certificate authority that the nodes derive from their shared secret. So commands
   * work in a node's container, which has the secret but no CA file.
   */
  private static SSLContext trustingNodesOf(Path secret) {
    return trusting(Certificates.parse(SecurityFiles.authorityPem(secret)));
  }

  private static SSLContext trusting(List<X509Certificate> authorities) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {Certificates.trusting(authorities)}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has TLS", e);
    }
  }

  private static @Nullable String token(Settings settings) {
    return settings
        .find(AccessProperty.TOKEN)
        .or(() -> settings.find(AccessProperty.TOKEN_FILE).map(ConnectionOptions::readToken))
        .orElse(null);
  }

  static String readToken(Path file) {
    try {
      return new WatchedFile<>(file, MAX_TOKEN_FILE_BYTES, Tokens::single).get();
    } catch (BadTrustFileException e) {
      throw new InvalidSettingException(String.valueOf(e.getMessage()));
    }
  }
}
