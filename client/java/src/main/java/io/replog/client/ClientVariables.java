package io.replog.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The environment variables that configure a client, as in Python and TypeScript. */
final class ClientVariables {
  private static final String URL_RULE =
      "REPLOG_URL must have URLs such as https://host:8080, without a user or a query";

  private final Map<String, String> variables;

  ClientVariables(Map<String, String> variables) {
    this.variables = variables;
  }

  ReplogClient client() {
    List<URI> urls =
        Pattern.compile("[,\\s]+")
            .splitAsStream(Objects.requireNonNullElse(value("REPLOG_URL"), "localhost:8080"))
            .filter(text -> !text.isEmpty())
            .map(ClientVariables::url)
            .toList();
    if (urls.isEmpty()) {
      throw new IllegalArgumentException(URL_RULE);
    }
    Credentials first = credentials();
    if (first.token() != null
        && first.tls() != null
        && !urls.stream().allMatch(ReplogClient::isHttps)) {
      throw new IllegalArgumentException(
          "an http URL in REPLOG_URL would reveal the token although an authority is set; use"
              + " https");
    }
    return new ReplogClient(
        urls.getFirst(),
        Limits.DEFAULT,
        this::credentials,
        new Failover(Failover.DEFAULT.patience(), urls));
  }

  /** The error does not repeat the text, which may have a password. */
  private static URI url(String text) {
    URI url;
    try {
      url = new URI(text.contains("://") ? text : "http://" + text);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(URL_RULE + ": " + e.getReason());
    }
    if (url.getHost() == null
        || !String.valueOf(url.getScheme()).matches("(?i)https?")
        || url.getHost().matches("(?i)https?") // a mistyped scheme
        || url.getPort() > 65_535
        || url.getRawUserInfo() != null
        || url.getRawQuery() != null
        || url.getRawFragment() != null) {
      throw new IllegalArgumentException(URL_RULE);
    }
    return url;
  }

  private Credentials credentials() {
    String token = value("REPLOG_TOKEN");
    Credentials files =
        Credentials.read(
            token == null ? file("REPLOG_TOKEN_FILE") : null, file("REPLOG_TLS_CA_FILE"));
    return token == null ? files : new Credentials(token, files.tls());
  }

  private @Nullable Path file(String name) {
    String path = value(name);
    return path == null ? null : Path.of(path);
  }

  private @Nullable String value(String name) {
    String value = variables.getOrDefault(name, "").strip();
    return value.isEmpty() ? null : value;
  }
}
