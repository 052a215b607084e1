package io.replog.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings of a node's credentials for {@link Settings}. Rejects a configuration that
 * only looks safe.
 */
final class TrustSettings {
  /** Excludes the variables that Kubernetes sets for a Service such as {@code replog-tls}. */
  private static final Pattern SECURITY_SETTING =
      Pattern.compile(
          "(?i)^replog.(auth|tls|ssl|cert|tokens|(cluster.)?sec(ur|ret)|.*(tokens?|secret|key|ca).file)(?!.*_(SERVICE_|PORT))");

  private final Settings settings;
  private final Set<String> variables;

  /**
   * @param variables the names of all environment variables, also of empty ones
   */
  TrustSettings(Settings settings, Set<String> variables) {
    this.settings = settings;
    this.variables = variables;
  }

  /**
   * Returns the validated settings.
   *
   * @throws InvalidSettingException at the first invalid value
   */
  NodeSettings.Trust read() {
    List<String> misspelled =
        settings.unknown().stream().filter(SECURITY_SETTING.asPredicate()).toList();
    if (!misspelled.isEmpty()) {
      throw new InvalidSettingException(
          "unknown security setting %s; the node would run without this protection. docs/reference/settings.md lists the settings"
              .formatted(String.join(", ", misspelled)));
    }
    for (var file :
        List.of(
            AccessProperty.TOKENS_FILE,
            AccessProperty.JWT_SECRET_FILE,
            AccessProperty.SECRET_FILE,
            AccessProperty.CERTIFICATE_FILE)) {
      var variable = file.variables().stream().filter(variables::contains).findFirst();
      if (variable.isPresent() && settings.find(file).isEmpty()) {
        throw new InvalidSettingException(variable.get() + " is empty; name a file, or unset it");
      }
    }
    Path tokens = settings.find(AccessProperty.TOKENS_FILE).orElse(null);
    Path jwtSecret = settings.find(AccessProperty.JWT_SECRET_FILE).orElse(null);
    if (jwtSecret != null && tokens == null) {
      throw new InvalidSettingException(
          "%s requires %s; without it everybody may read every stream"
              .formatted(
                  settings.source(AccessProperty.JWT_SECRET_FILE),
                  AccessProperty.TOKENS_FILE.name()));
    }
    boolean openLoopback = settings.get(AccessProperty.OPEN_LOOPBACK);
    if (openLoopback && tokens == null) {
      throw new InvalidSettingException(
          "%s requires %s; without it no address needs a token"
              .formatted(
                  settings.source(AccessProperty.OPEN_LOOPBACK),
                  AccessProperty.TOKENS_FILE.name()));
    }
    NodeSettings.Certificate certificate = certificate();
    String requires =
        " requires %s or %s; without a certificate "
            .formatted(AccessProperty.SECRET_FILE.name(), AccessProperty.CERTIFICATE_FILE.name());
    if (tokens != null && certificate == null) {
      throw new InvalidSettingException(
          settings.source(AccessProperty.TOKENS_FILE)
              + requires
              + "anybody who can connect to a node could act as a node, without a token");
    }
    if (certificate == null
        && settings.isSet(AccessProperty.TLS_REQUIRED)
        && settings.get(AccessProperty.TLS_REQUIRED)) {
      throw new InvalidSettingException(
          settings.source(AccessProperty.TLS_REQUIRED) + requires + "the node serves plain HTTP");
    }
    if (tokens == null
        && certificate != null
        && settings.isSet(AccessProperty.TOKEN_FILE)
        && !settings.get(AccessProperty.ALLOW_ANONYMOUS)) {
      throw new InvalidSettingException(
          "%s is a setting of clients, and this node would require no token; unset it, or set %s"
              .formatted(
                  settings.source(AccessProperty.TOKEN_FILE), AccessProperty.TOKENS_FILE.name()));
    }
    Path ring = settings.find(AccessProperty.EVIDENCE_RING).orElse(null);
    Path key = settings.find(AccessProperty.EVIDENCE_KEY).orElse(null);
    if (key != null && ring == null) {
      throw new InvalidSettingException(
          "%s requires %s; a node signs only statements that the other nodes can check"
              .formatted(
                  settings.source(AccessProperty.EVIDENCE_KEY),
                  AccessProperty.EVIDENCE_RING.name()));
    }
    return new NodeSettings.Trust(
        tokens,
        jwtSecret,
        settings.get(AccessProperty.OPEN_METRICS),
        openLoopback,
        settings.get(AccessProperty.SHARED_LOOPBACK),
        settings.find(AccessProperty.TOKENS_SECRET).orElse(null),
        settings.get(AccessProperty.ALLOW_ANONYMOUS),
        certificate,
        settings.get(AccessProperty.TLS_REQUIRED),
        ring,
        key,
        settings.get(Property.CLUSTER_SHARED_DATA));
  }

  private NodeSettings.@Nullable Certificate certificate() {
    Path secret = settings.find(AccessProperty.SECRET_FILE).orElse(null);
    Path certificate = settings.find(AccessProperty.CERTIFICATE_FILE).orElse(null);
    Path key = settings.find(AccessProperty.KEY_FILE).orElse(null);
    Path authorities = settings.find(AccessProperty.CA_FILE).orElse(null);
    if (certificate == null && key == null) {
      List<String> names =
          Stream.of(AccessProperty.TLS_NAMES, AccessProperty.HOSTS)
              .flatMap(property -> settings.find(property).orElse(List.of()).stream())
              .toList();
      return secret == null ? null : new NodeSettings.Certificate.OfSecret(secret, names);
    }
    Property<Path> given =
        certificate == null ? AccessProperty.KEY_FILE : AccessProperty.CERTIFICATE_FILE;
    if (secret != null) {
      throw new InvalidSettingException(
          "%s and %s are both set; a node gets its certificate either from a file or from the secret"
              .formatted(settings.source(AccessProperty.SECRET_FILE), settings.source(given)));
    }
    if (certificate == null || key == null || authorities == null) {
      throw new InvalidSettingException(
          settings.source(given)
              + " is set; a certificate requires replog.tls.certificate-file, replog.tls.key-file"
              + " and replog.tls.ca-file");
    }
    return new NodeSettings.Certificate.OfFiles(certificate, key, authorities);
  }
}
