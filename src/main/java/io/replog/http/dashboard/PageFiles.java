package io.replog.http.dashboard;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;

/**
 * Serves the dashboard, the API page and the files that these pages load, from one directory in the
 * jar, for {@link PagesController}. Each file is read once and stays in memory, 2 MB in all. The
 * response headers forbid the browser to load anything from other hosts.
 *
 * <p>Reads from the jar, so event loops must not call it.
 */
final class PageFiles {
  static final String DASHBOARD = "index.html";
  static final String API = "api.html";

  /**
   * Forbids inline scripts and styles, other origins, frames and forms. The API page needs {@code
   * data:} images for its arrows.
   */
  static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /**
   * The class loader must not see names from requests: it caches every name that it does not find.
   */
  private static final Set<String> NAMES =
      Set.of(
          "api.html",
          "api.js",
          "append.js",
          "chart.umd.min.js",
          "cluster.js",
          "conditions.js",
          "confirm.js",
          "dashboard.js",
          "documents.js",
          "dom.js",
          "faults.js",
          "format.js",
          "icon.svg",
          "index.html",
          "job.js",
          "logs.js",
          "nodes.js",
          "picture.js",
          "plots.js",
          "pools.js",
          "storage.js",
          "streams.js",
          "stuck.js",
          "style.css",
          "swagger-ui-bundle.js",
          "swagger-ui.css",
          "timeline.js",
          "token.js",
          "views.js",
          "widgets.js",
          "workers.js");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html;charset=utf-8",
          "js", "text/javascript;charset=utf-8",
          "css", "text/css;charset=utf-8",
          "svg", "image/svg+xml");

  private static final Map<String, PageFile> CACHE = new ConcurrentHashMap<>();

  /** {@code skaffold dev} replaces the files while the node runs. */
  private static final boolean MAY_CHANGE = System.getenv("DEV_CLASSES") != null;

  private PageFiles() {}

  /**
   * A file from the jar.
   *
   * @param tag checksum of the file, as an entity tag (RFC 9110, 8.8.3)
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared, never changed
  private record PageFile(byte[] bytes, String tag) {}

  /**
   * Returns the response with a file, or 304 if the browser has the current version.
   *
   * @throws ProblemException if no file has this name
   */
  static HttpResponse<?> response(
      HttpRequest<?> request, String name, BufferedResponses responses) {
    if (!NAMES.contains(name)) {
      throw new ProblemException(Problem.notFound("no page or file has this name"));
    }
    PageFile file = file("/pages/" + name);
    boolean known = file.tag().equals(request.getHeaders().get(HttpHeaders.IF_NONE_MATCH));
    MutableHttpResponse<?> response =
        known
            ? HttpResponse.notModified()
            : responses.ofCached(
                HttpResponse.ok()
                    .contentType(
                        MediaType.of(
                            requireNonNull(TYPES.get(name.substring(name.lastIndexOf('.') + 1))))),
                file.bytes(),
                ClientConnection.of(request));
    return response
        .header(HttpHeaders.ETAG, file.tag())
        .header(HttpHeaders.CACHE_CONTROL, "no-cache")
        .header("Content-Security-Policy", CONTENT_SECURITY_POLICY)
        .header("X-Content-Type-Options", "nosniff")
        .header("X-Frame-Options", "DENY")
        .header("Document-Policy", "force-load-at-top") // no link may scroll to a button
        .header("Referrer-Policy", "no-referrer")
        .header("Cross-Origin-Opener-Policy", "same-origin")
        .header("Cross-Origin-Resource-Policy", "same-origin");
  }

  /** Returns the content of a file in the jar. */
  static byte[] bytes(String path) {
    return file(path).bytes();
  }

  private static PageFile file(String path) {
    return MAY_CHANGE ? read(path) : CACHE.computeIfAbsent(path, PageFiles::read);
  }

  private static PageFile read(String path) {
    try (InputStream file = PageFiles.class.getResourceAsStream(path)) {
      byte[] bytes = Objects.requireNonNull(file, path + " in the jar").readAllBytes();
      CRC32C sum = new CRC32C();
      sum.update(bytes);
      return new PageFile(bytes, "\"" + HexFormat.of().toHexDigits((int) sum.getValue()) + "\"");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
