package io.replog.http.route;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Names the requests that would work in place of one that the API does not have. {@link
 * ProblemResponses} lists them in 404 and 405 responses. The names and summaries come from {@code
 * openapi.yml}, which a test compares with the routes of the server.
 */
public final class SupportedRequests {
  private static final String DESCRIPTION = "/openapi.yml";
  private static final Set<String> METHODS = Set.of("get", "post", "put", "delete");
  private static final String SUMMARY = "summary: ";
  private static final String MESSAGES = "/messages";
  private static final int MIN_COMMON_LENGTH = 3;
  private static final int MAX_SHOWN_PATH = 80;

  /** Read at the first unsupported request. */
  private static final List<Supported> ALL = read();

  private SupportedRequests() {}

  private record Supported(String method, String path, String summary) {
    /** Returns whether a path is one of this route, which may have variables. */
    boolean matches(String asked) {
      String[] segments = path.split("/", -1);
      String[] given = asked.split("/", -1);
      boolean same = segments.length == given.length;
      for (int i = 0; same && i < segments.length; i++) {
        same = segments[i].startsWith("{") || segments[i].equals(given[i]);
      }
      return same;
    }

    /** Returns whether the first segment of one path is the beginning of the other's. */
    boolean resembles(String asked) {
      String own = first(path);
      String given = first(asked);
      return Math.min(own.length(), given.length()) >= MIN_COMMON_LENGTH
          && (own.startsWith(given) || given.startsWith(own));
    }

    private static String first(String path) {
      return path.replaceFirst("^/(v1/)?", "").replaceFirst("/.*", "");
    }

    @Override
    public String toString() {
      return "%s %s (%s%s)"
          .formatted(
              method, path, summary.substring(0, 1).toLowerCase(Locale.ROOT), summary.substring(1));
    }
  }

  /** Returns the detail of a 404 for a path that the API does not have. */
  public static String missing(String path) {
    return "there is no %s; supported are %s".formatted(abbreviate(path), insteadOf(path));
  }

  /** Returns the detail of a 405. */
  static String unsupported(String method, String path) {
    return "%s %s is not supported; supported are %s"
        .formatted(method, abbreviate(path), insteadOf(path));
  }

  private static String abbreviate(String path) {
    return path.length() <= MAX_SHOWN_PATH ? path : path.substring(0, MAX_SHOWN_PATH) + "...";
  }

  /**
   * Returns the supported requests for a path. If there are none, returns those for similar paths,
   * otherwise those that append and read.
   */
  private static String insteadOf(String path) {
    List<Supported> found = find(request -> request.matches(path));
    if (found.isEmpty()) {
      found = find(request -> request.resembles(path));
    }
    if (found.isEmpty()) {
      found = find(request -> request.path().equals(MESSAGES));
    }
    return String.join(", ", found.stream().map(Supported::toString).toList());
  }

  private static List<Supported> find(Predicate<Supported> condition) {
    return ALL.stream().filter(condition).toList();
  }

  /** Reads paths, methods and summaries by their indentation, which is much faster than YAML. */
  private static List<Supported> read() {
    List<Supported> all = new ArrayList<>();
    try (var lines =
        new BufferedReader(
            new InputStreamReader(
                Objects.requireNonNull(SupportedRequests.class.getResourceAsStream(DESCRIPTION)),
                UTF_8))) {
      String path = "";
      String method = "";
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String text = line.strip();
        String name = text.replaceFirst(":.*", "");
        switch (line.length() - line.stripLeading().length()) {
          case 2 -> path = name;
          case 4 -> method = name;
          case 6 -> {
            if (path.startsWith("/") && METHODS.contains(method) && text.startsWith(SUMMARY)) {
              all.add(
                  new Supported(
                      method.toUpperCase(Locale.ROOT), path, text.substring(SUMMARY.length())));
            }
          }
          default -> {}
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("reading " + DESCRIPTION + " from the program failed", e);
    }
    return List.copyOf(all);
  }
}
