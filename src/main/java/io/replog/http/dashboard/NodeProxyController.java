package io.replog.http.dashboard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.annotation.Put;
import io.replog.core.Cursor;
import io.replog.core.stream.StreamName;
import io.replog.http.admin.FaultsBody;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ReadParameters;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StreamPath;
import io.replog.http.response.MemoryBudget;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Faults;
import java.net.URLEncoder;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;

/**
 * Lets the dashboard reach the other nodes of the cluster through this node. A browser may send
 * requests only to the node that served the page, and behind a forwarded port it can reach no other
 * node. The proxy offers reads, the retry and the skip of a pool's stream, and changes of faults if
 * fault injection is enabled. Requests for this node itself go to {@link OwnNodeRoutes}.
 */
@Controller("/nodes/{id}")
@Produces(MediaType.ALL)
final class NodeProxyController {
  /** Most entries in one response, so that a page that follows a log receives small pieces. */
  static final long MAX_ENTRIES = 100;

  private static final long MAX_WAIT_MILLIS = 5_000;
  private static final String POOL = StreamPath.POOLS + "/";

  private final NodeProxy proxy;
  private final RequestBody bodies;
  private final boolean faultsEnabled;

  NodeProxyController(NodeProxy proxy, RequestBody bodies, HttpSettings settings) {
    this.proxy = proxy;
    this.bodies = bodies;
    this.faultsEnabled = settings.faultsEnabled();
  }

  @Get("/cluster")
  CompletableFuture<HttpResponse<?>> cluster(HttpRequest<?> request, @PathVariable String id) {
    QueryParameters.of(request, List.of());
    return proxy.get(request, id, "/cluster", 0);
  }

  @Get("/messages")
  CompletableFuture<HttpResponse<?>> messages(HttpRequest<?> request, @PathVariable String id) {
    QueryParameters query =
        QueryParameters.of(request, List.of("from", "after", "limit", "wait", "sparse", "show"));
    long limit = query.wholeNumber("limit", 1, MAX_ENTRIES, MAX_ENTRIES);
    long wait = query.wholeNumber("wait", 0, MAX_WAIT_MILLIS, 0);
    String path = "/messages?limit=%d&wait=%d".formatted(limit, wait);
    if (query.has("from")) {
      path += "&from=" + query.wholeNumber("from", 1, Long.MAX_VALUE, 1);
    }
    Cursor after = query.cursor("after");
    if (after != null) {
      path += "&after=" + after;
    }
    if (query.has("sparse") && query.bool("sparse")) {
      path += "&sparse=true";
    }
    if (query.has("show")) {
      path += "&show=" + ReadParameters.show(query);
    }
    return proxy.get(request, id, path + NodeProxy.LOCAL, wait);
  }

  @Get("/messages/{sequence}")
  CompletableFuture<HttpResponse<?>> message(
      HttpRequest<?> request, @PathVariable String id, @PathVariable String sequence) {
    QueryParameters.of(request, List.of());
    long wanted = QueryParameters.parse("a sequence", sequence, 0, Long.MAX_VALUE);
    return proxy.get(request, id, "/messages/" + wanted, 0);
  }

  @Get("/v1/pools")
  CompletableFuture<HttpResponse<?>> pools(HttpRequest<?> request, @PathVariable String id) {
    QueryParameters.of(request, List.of());
    return proxy.get(request, id, StreamPath.POOLS, 0);
  }

  @Get("/v1/pools/{reader:.*}")
  CompletableFuture<HttpResponse<?>> pool(HttpRequest<?> request, @PathVariable String id) {
    List<String> names = List.of("prefix", "state", "after", "order", "stream");
    QueryParameters.of(request, names);
    String reader = StreamPath.claimant(POOL, relayedPath(request));
    // QueryParameters takes an empty prefix, which stands for all streams, for no value
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (String name : names) {
      String value = request.getParameters().get(name);
      if (value != null) {
        query.add(name + "=" + URLEncoder.encode(value, UTF_8));
      }
    }
    return proxy.get(request, id, POOL + StreamName.toPath(reader) + query, 0);
  }

  /** The other node checks the body, and the permission of the client. */
  @Post(StreamPath.LEASES + StreamPath.READER_AND_NAME)
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> lease(ServerHttpRequest<?> request, @PathVariable String id) {
    QueryParameters.of(request, List.of());
    var stream = StreamPath.lease(relayedPath(request));
    String path =
        StreamPath.LEASES
            + StreamName.toPath(stream.reader())
            + "/"
            + StreamName.toPath(stream.name());
    return bodies
        .json(request, NodeProxyController::requireShort)
        .thenCompose(body -> proxy.post(request, id, path, body));
  }

  @Get("/faults")
  CompletableFuture<HttpResponse<?>> faults(HttpRequest<?> request, @PathVariable String id) {
    requireFaults(request);
    return proxy.get(request, id, "/faults", 0);
  }

  @Put("/faults")
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> setFaults(
      ServerHttpRequest<?> request, @PathVariable String id) {
    requireFaults(request);
    return bodies
        .json(request, NodeProxyController::validated)
        .thenCompose(body -> proxy.put(request, id, "/faults", body));
  }

  @Delete("/faults")
  CompletableFuture<HttpResponse<?>> clearFaults(HttpRequest<?> request, @PathVariable String id) {
    requireFaults(request);
    return proxy.delete(request, id, "/faults");
  }

  /** Returns the request's path after {@code /nodes/ID}, still percent-encoded. */
  private static String relayedPath(HttpRequest<?> request) {
    return request.getUri().getRawPath().replaceFirst("^/nodes/[^/]*", "");
  }

  /**
   * Returns the body unchanged if it is valid. The other node fills in the fields that the body
   * leaves out.
   */
  private static byte[] validated(byte[] body) {
    FaultsBody.read(requireShort(body), Faults.NONE);
    return body;
  }

  private static byte[] requireShort(byte[] body) {
    if (body.length > MemoryBudget.MIN_CHUNK_BYTES) { // the proxy keeps the body for seconds
      throw new ProblemException(
          new Problem(
              Problem.Kind.TOO_LARGE,
              "the body for another node has %d bytes; %d are allowed"
                  .formatted(body.length, MemoryBudget.MIN_CHUNK_BYTES)));
    }
    return body;
  }

  private void requireFaults(HttpRequest<?> request) {
    if (!faultsEnabled) {
      throw new ProblemException(
          Problem.notFound("faults are not enabled on this node (replog.faults.enabled)"));
    }
    QueryParameters.of(request, List.of());
  }
}
