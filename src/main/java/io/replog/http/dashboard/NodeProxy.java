package io.replog.http.dashboard;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.NodeRole;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.replication.http.HostResolver;
import io.replog.replication.http.PeerHttp;
import jakarta.inject.Singleton;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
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

  private static final int MAX_REQUESTS = 64;

  /**
   * How much longer a request counts toward {@link #MAX_REQUESTS} if it ends its connection, as a
   * response that is too long does. Bounds the rate of TLS handshakes.
   */
  private static final int RECONNECT_COST_SECONDS = 3;

  /**
   * After a response, a token keeps its permit for the response's length divided by this rate. The
   * client need not read the response, so nothing else bounds the traffic between the nodes.
   */
  private static final int TOKEN_BYTES_PER_MILLISECOND = 256;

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
  private final Supplier<HttpClient> client;

  NodeProxy(
      Node node,
      OpenResponses openResponses,
      BufferedResponses bufferedResponses,
      HttpSettings settings,
      PeerHttp peers) {
    this.timeouts = settings.proxy();
    this.faultsEnabled = settings.faultsEnabled();
    this.peers = peers;
    this.client = peers.currentClient(timeouts.connect());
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
    Duration timeout = timeouts.answer().plusMillis(waitMillis);
    java.net.http.HttpRequest.Builder builder =
        peers
            .request(target)
            .header(RELAYED_BY, node.id())
            .method(
                method,
                json.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(json));
    String accept = request.getHeaders().get(HttpHeaders.ACCEPT);
    builder.header(
        HttpHeaders.ACCEPT, wantsNdjson(accept) ? "application/x-ndjson" : "application/json");
    String role = connection.caller().role();
    if (role != null) {
      builder.header(RequestAuthenticator.ON_BEHALF_OF, role);
    }
    {
      String name = Objects.requireNonNullElse(connection.caller().token(), "");
      builder.header(RequestAuthenticator.TOKEN_NAME, name);
    }
    if (json.length > 0) {
      builder.header(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON);
    }
    // The client would resolve the name on its only thread, and so block the requests to all nodes.
    // After this lookup, the client usually finds the address in the JDK's cache.
    return HostResolver.resolve(target.getHost())
        .orTimeout(timeouts.answer().toMillis(), TimeUnit.MILLISECONDS)
        .handle((_, failure) -> failure == null)
        .thenCompose(
            resolved -> {
              if (resolved) {
                return exchange(id, builder.build(), timeout, connection);
              }
              permits.release();
              return CompletableFuture.completedFuture(
                  unreachable(id, target, " cannot be reached: its name does not resolve"));
            });
  }

  /** Sends a request for which the tenant has a permit, and releases the permit. */
  private CompletableFuture<HttpResponse<?>> exchange(
      String id, java.net.http.HttpRequest request, Duration timeout, ClientConnection connection) {
    URI target = request.uri();
    BoundedBodySubscriber body =
        new BoundedBodySubscriber(bufferedResponses.memory().newShare(), MAX_RESPONSE_BYTES);
    var sent = client.get().sendAsync(request, head -> body);

    Cancellable stopping = openResponses.add(() -> sent.cancel(true));
    // the timeout completes a copy: "sent" stays incomplete, so that cancelling it ends the
    // exchange
    return sent.copy()
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (received, failure) -> {
              long costMillis =
                  (PeerHttp.lostConnection(received, failure) ? RECONNECT_COST_SECONDS * 1000L : 0)
                      + (connection.caller().token() != null
                          ? body.countedBytes() / TOKEN_BYTES_PER_MILLISECOND
                          : 0);
              if (costMillis > 0) {
                CompletableFuture.delayedExecutor(costMillis, TimeUnit.MILLISECONDS)
                    .execute(() -> permits.release());
              } else {
                permits.release();
              }
              stopping.close();
              byte[] bytes = body.release();
              if (received == null) {
                sent.cancel(true);
                return failed(id, target, failure);
              }
              return hasAllowedType(received, bytes)
                  ? response(received, bytes, connection)
                  : unreachable(id, target, " sent a response of an unexpected media type");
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
      return URI.create(active.url() + "/nodes/" + id + path);
    }
    throw new ProblemException(
        Problem.notFound("this node does not know another node with this id").with("node", id));
  }

  /** Returns whether an id is safe in a URL path without escaping. */
  private static boolean isNodeId(String id) {
    return id.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,252}");
  }

  private HttpResponse<?> response(
      java.net.http.HttpResponse<?> received, byte[] body, ClientConnection connection) {
    MutableHttpResponse<?> response =
        bufferedResponses.of(
            HttpResponse.status(HttpStatus.valueOf(received.statusCode())), body, connection);
    String type = received.headers().firstValue(HttpHeaders.CONTENT_TYPE).orElse(null);
    if (type != null) {
      response.contentType(type);
    }
    return response;
  }

  /**
   * Returns whether a response has a media type that the API uses. A registered secondary chooses
   * its own URL, so an HTML page from there must not run with this node's origin.
   */
  private static boolean hasAllowedType(java.net.http.HttpResponse<?> received, byte[] body) {
    String type = received.headers().firstValue(HttpHeaders.CONTENT_TYPE).orElse(null);
    if (type == null) {
      return body.length == 0;
    }
    return !type.contains(",") // a browser would use the last type of a list
        && ALLOWED_TYPES.contains(type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT));
  }

  private static HttpResponse<?> failed(String id, URI target, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
    if (cause instanceof BoundedBodySubscriber.NoMemoryException
        || (cause != null && cause.getCause() instanceof BoundedBodySubscriber.NoMemoryException)) {
      return new Problem(Kind.OVERLOADED, "too many long responses at the same time, try again")
          .response();
    }
    String why =
        cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException
            ? " cannot be reached"
            : " sent no complete response in time, or one above 4 MiB";
    return unreachable(id, target, why);
  }

  private static HttpResponse<?> unreachable(String id, URI target, String why) {
    String at = target.getScheme() + "://" + target.getRawAuthority();
    return new Problem(Kind.NODE_UNREACHABLE, id + " at " + at + why).with("node", id).response();
  }
}
