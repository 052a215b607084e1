package io.replog.http.dashboard;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import jakarta.inject.Named;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/**
 * Serves the web pages: the dashboard, and the API page on which users can read and try the API.
 */
@Controller
@Produces(MediaType.ALL)
final class PagesController {
  /** The query parameter with which {@code confirm.js} asks the user before the first change. */
  private static final String LINKED = "linked";

  private final Node node;
  private final BufferedResponses responses;
  private final ExecutorService readers;
  private final RequestAuthenticator authenticator;

  PagesController(
      Node node,
      BufferedResponses responses,
      @Named(ReaderThreads.READERS) ExecutorService readers,
      RequestAuthenticator authenticator) {
    this.authenticator = authenticator;
    this.node = node;
    this.responses = responses;
    this.readers = readers;
  }

  /**
   * Returns the dashboard to a browser, and a short text with the most important paths to other
   * clients.
   */
  @Get
  CompletableFuture<HttpResponse<?>> root(HttpRequest<?> request) {
    boolean browser =
        request.accept().stream()
            .anyMatch(
                type -> type.matches(MediaType.TEXT_HTML_TYPE) && !type.getType().equals("*"));
    if (browser) {
      return document(request, PageFiles.DASHBOARD);
    }
    return CompletableFuture.completedFuture(
        HttpResponse.ok(text(!authenticator.knows(ClientConnection.of(request).caller())))
            .contentType(MediaType.TEXT_PLAIN_TYPE)
            .header(HttpHeaders.VARY, HttpHeaders.ACCEPT));
  }

  private String text(boolean needsToken) {
    return """
    replog: %s

    /           in a browser: the dashboard
    /messages   the log (Accept: application/json, application/x-ndjson or text/event-stream)
    /cluster    the cluster as this node knows it
    /health     whether this node is ready for requests
    /api        in a browser: the API documentation (for programs: /openapi.yml)
    """
        .formatted(
            needsToken
                ? "send a token for the log and the cluster"
                : node.id() + " (" + node.role() + ")");
  }

  @Get("/api")
  CompletableFuture<HttpResponse<?>> api(HttpRequest<?> request) {
    QueryParameters.of(request, List.of(LINKED));
    return document(request, PageFiles.API);
  }

  /** Returns the OpenAPI description of this API. */
  @Get("/openapi.yml")
  @Produces("application/yaml")
  CompletableFuture<HttpResponse<?>> openApi(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    ClientConnection connection = ClientConnection.of(request);
    return connection.supply(
        readers,
        () -> responses.ofCached(HttpResponse.ok(), PageFiles.bytes("/openapi.yml"), connection));
  }

  /** Returns a file that the pages load. */
  @Get("/pages/{file}")
  CompletableFuture<HttpResponse<?>> file(HttpRequest<?> request, @PathVariable String file) {
    QueryParameters.of(request, List.of());
    return page(request, file);
  }

  /**
   * Returns an HTML page, or redirects a link of another origin to {@code ?linked=1}. The page
   * needs this parameter, because a script cannot read {@code Sec-Fetch-Site}.
   */
  private CompletableFuture<HttpResponse<?>> document(HttpRequest<?> request, String name) {
    String query = request.getUri().getRawQuery();
    String mark = LINKED + "=1";
    String site = request.getHeaders().get("Sec-Fetch-Site");
    if (!("cross-site".equals(site) || "same-site".equals(site))
        || (query != null && query.startsWith(mark))) {
      return page(request, name);
    }
    return CompletableFuture.completedFuture(
        HttpResponse.status(HttpStatus.SEE_OTHER)
            .header(HttpHeaders.LOCATION, "?" + mark + (query == null ? "" : "&" + query)));
  }

  private CompletableFuture<HttpResponse<?>> page(HttpRequest<?> request, String name) {
    return ClientConnection.of(request)
        .supply(readers, () -> PageFiles.response(request, name, responses));
  }
}
