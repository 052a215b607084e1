package io.replog.http.admin;

import io.micronaut.serde.annotation.Serdeable;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StrictJsonReader;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The parsed body of a secondary's registration. {@link SecondariesController} also sends it back
 * as the response.
 */
@Serdeable.Serializable
public record SecondaryBody(String id, String url) {
  private static final List<String> MEMBERS = List.of("id", "url");
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,127}");
  private static final int MAX_PORT = 65_535;

  /** Enough for the longest host name. The master stores the URL and sends it to all nodes. */
  private static final int MAX_URL_LENGTH = 300;

  /**
   * Parses a request body.
   *
   * @throws ProblemException if the body is not valid
   */
  public static SecondaryBody read(byte[] bytes) {
    Map<String, String> members =
        StrictJsonReader.members(
            bytes, MEMBERS, (name, value) -> name.equals("id") ? id(value) : url(value));
    String id = members.get("id");
    String url = members.get("url");
    if (id == null || url == null) {
      throw ProblemException.invalid("\"id\" and \"url\" are required");
    }
    return new SecondaryBody(id, url);
  }

  private static String id(StrictJsonReader value) {
    String text = value.text();
    if (!ID.matcher(text).matches()) {
      throw value.invalidValue(
          "must be 1 to 128 letters, digits, '.', '_' or '-', the first a letter or digit");
    }
    return text;
  }

  private static String url(StrictJsonReader value) {
    String text = value.text();
    if (text.length() > MAX_URL_LENGTH) {
      throw value.invalidValue("may have at most " + MAX_URL_LENGTH + " characters");
    }
    if (!isBaseUrl(text)) {
      throw value.invalidValue("must be a URL such as http://localhost:8081");
    }
    return text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
  }

  private static boolean isBaseUrl(String text) {
    try {
      URI uri = new URI(text);
      return ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))
          && uri.getHost() != null
          && uri.getPort() != 0
          && uri.getPort() <= MAX_PORT
          && (uri.getRawPath().isEmpty() || uri.getRawPath().equals("/"))
          && uri.getRawQuery() == null
          && uri.getRawFragment() == null
          && uri.getRawUserInfo() == null;
    } catch (URISyntaxException e) {
      return false;
    }
  }
}
