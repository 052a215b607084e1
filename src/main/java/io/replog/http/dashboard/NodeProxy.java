package io.replog.http.dashboard;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.NodeRole;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.replication.http.PeerCall;
import io.replog.replication.http.PeerHttp;
import jakarta.inject.Singleton;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a browser's request to another node of the cluster, for {@link NodeProxyController}. The
 * proxy looks up the node's id among the members that this node knows, so a request cannot choose
 * the target URL. A secondary knows only the master, so it lets the master forward requests for all
 * other nodes. A request is forwarded twice at most. Injected partitions do not affect the proxy,
 * because users inspect and clear faults through it. If a client disconnects, its request still
 * completes or times out: to cancel it would close the connection to the other node, and a new one
 * costs both nodes a TLS handshake.
 *
 * <p>Thread-safe.
 */
@Singleton
public final class NodeProxy {
  public static final String RELAYED_BY = "Replog-Relayed-By";

  /** Ends the query of a list, because the dashboard also shows a node's uncommitted entries. */
  static final String LOCAL = "&concern=local";

  private static final int MAX_REQUESTS = 64;

  /** A growing buffer and its copy take up to three times the length of a response. */
  private static final long COPIES = 3;

  private static final int MAX_RESPONSE_BYTES = 4 << 20;
  private static final Set<String> ALLOWED_TYPES =
      Set.of("application/json", "application/problem+json", "application/x-ndjson");

  private final Node node;
  private final OpenResponses openResponses;
  private final BufferedResponses bufferedResponses;
  private final ProxyTimeouts timeouts;
  private final boolean faultsEnabled;
  private final PeerHttp peers;
  private final Permits permits = new Permits(MAX_REQUESTS);

  NodeProxy(
      Node node,
      OpenResponses openResponses,
      BufferedResponses bufferedResponses,
      HttpSettings settings,
      PeerHttp peers) {
    this.timeouts = settings.proxy();
    this.faultsEnabled = settings.faultsEnabled();
    this.peers = peers;

    this.bufferedResponses = bufferedResponses;
    this.node = node;
    this.openResponses = openResponses;
  }

  /**
   * Forwards a GET request.
   *
   * @param waitMillis how long the request lets the other node wait before it responds
   */
  CompletableFuture<HttpResponse<?>> get(
      HttpRequest<?> request, String id, String path, long waitMillis) {
    return send(request, id, path, "GET", new byte[0], waitMillis);
  }

  CompletableFuture<HttpResponse<?>> put(
      HttpRequest<?> request, String id, String path, byte[] json) {
    return send(request, id, path, "PUT", json, 0);
  }

  CompletableFuture<HttpResponse<?>> post(
      HttpRequest<?> request, String id, String path, byte[] json) {
    return send(request, id, path, "POST", json, 0);
  }

  CompletableFuture<HttpResponse<?>> delete(HttpRequest<?> request, String id, String path) {
    return send(request, id, path, "DELETE", new byte[0], 0);
  }

  private CompletableFuture<HttpResponse<?>> send(
      HttpRequest<?> request, String id, String path, String method, byte[] json, long waitMillis) {
    URI target = target(request, id, path);
    ClientConnection connection = ClientConnection.of(request);
    if (!permits.tryAcquire()) {
      return CompletableFuture.completedFuture(
          permits.exceeded("requests to other nodes").response());
    }
    String accept = request.getHeaders().get(HttpHeaders.ACCEPT);
    var headers =
        RequestAuthenticator.onBehalfOf(connection.caller())
            .set(RELAYED_BY, node.id())
            .set(
                HttpHeaders.ACCEPT,
                wantsNdjson(accept) ? "application/x-ndjson" : "application/json");
    if (json.length > 0) {
      headers.set(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON);
    }
    PeerCall call =
        peers
            .send(HttpMethod.valueOf(method), target, headers, json, timeouts.connect())
            .limitSilence(timeouts.answer().plusMillis(waitMillis));
    call.onEnd(permits::release);
    call.onEnd(openResponses.add(call::cancel)::close);
    var memory = bufferedResponses.memory().newShare();
    return call.collect(MAX_RESPONSE_BYTES, length -> memory.require(COPIES * length))
        .handle(
            (body, failure) -> {
              memory.close();
              if (failure != null) {
                return failed(id, target, call, failure);
              }
              var head = call.head().resultNow();
              String type = head.headers().get(HttpHeaders.CONTENT_TYPE);
              if (!hasAllowedType(type, body)) {
                return unreachable(id, target, " sent a response of an unexpected media type");
              }
              var response =
                  bufferedResponses.of(
                      ListResponses.uncached(
                          HttpResponse.status(HttpStatus.valueOf(head.status().code()))),
                      body,
                      connection);
              return type == null ? response : response.contentType(type);
            });
  }

  private static boolean wantsNdjson(@Nullable String accept) {
    return accept != null && accept.startsWith("application/x-ndjson");
  }

  /** Returns the URL for a node id. Only this node's view of the cluster determines the host. */
  private URI target(HttpRequest<?> request, String id, String path) {
    ClusterView view = node.cluster();
    ClusterView.Active active = view.active();
    if (active != null && active.node().equals(id) && !id.equals(node.id())) {
      return URI.create(active.url() + path);
    }
    for (ClusterView.Master master : view.masters()) {
      if (master.node().equals(id)) {
        return URI.create(master.url() + path);
      }
    }
    for (ClusterView.Secondary secondary : view.nodes()) {
      if (secondary.node().equals(id)) {
        // An operator can register a name whose lookups stall only now and then. With injected
        // faults, the operator can stop the cluster anyway, and users must reach a partitioned
        // node.
        if (secondary.lastContactMs() == null && !faultsEnabled) {
          throw new ProblemException(
              new Problem(
                      Kind.NODE_UNREACHABLE,
                      id + " has not responded at " + secondary.url() + " yet")
                  .with("node", id));
        }
        return URI.create(secondary.url() + path);
      }
    }
    boolean wasForwarded = request.getHeaders().contains(RELAYED_BY);
    if (!wasForwarded
        && active != null
        && view.role() == NodeRole.SECONDARY
        && !id.equals(node.id())
        && isNodeId(id)) {
      // the master's relay names the concern itself
      return URI.create(active.url() + "/nodes/" + id + path.replace(LOCAL, ""));
    }
    throw new ProblemException(
        Problem.notFound("this node does not know another node with this id").with("node", id));
  }

  /** Returns whether an id is safe in a URL path without escaping. */
  private static boolean isNodeId(String id) {
    return id.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,252}");
  }

  /**
   * Returns whether a response has a media type that the API uses. A registered secondary chooses
   * its own URL, so an HTML page from there must not run with this node's origin.
   */
  private static boolean hasAllowedType(@Nullable String type, byte[] body) {
    if (type == null) {
      return body.length == 0;
    }
    return !type.contains(",") // a browser would use the last type of a list
        && ALLOWED_TYPES.contains(type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT));
  }

  private static HttpResponse<?> failed(String id, URI target, PeerCall call, Throwable failure) {
    if (failure instanceof ProblemException noMemory) {
      return noMemory.problem().response();
    }
    // a pooled connection to a node that has just stopped takes the request, and then closes
    boolean wasReached =
        call.hasBegun()
            && (failure instanceof TimeoutException || !call.head().isCompletedExceptionally());
    String why =
        wasReached
            ? " sent no complete response in time, or one above 4 MiB"
            : " cannot be reached"
                + (failure instanceof UnknownHostException ? ": its name does not resolve" : "");
    return unreachable(id, target, why);
  }

  private static HttpResponse<?> unreachable(String id, URI target, String why) {
    String at = target.getScheme() + "://" + target.getRawAuthority();
    return new Problem(Kind.NODE_UNREACHABLE, id + " at " + at + why).with("node", id).response();
  }
}
