package io.replog.http.forward;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.ResponseFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.config.Spelling;
import io.replog.core.NodeRole;
import io.replog.http.connection.FrameworkExchange;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Forwards every request that a standby's controller has answered with 421 {@code not-master}:
 * linearizable reads, receipts and the requests of operators. Behind a Service, a client could not
 * follow that answer. The standby has checked the caller's permission and the parameters by then.
 */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
@Requires(beans = Node.class)
public final class StandbyFilter {
  private static final List<String> HEADERS =
      List.of(
          HttpHeaders.ACCEPT,
          HttpHeaders.ACCEPT_ENCODING,
          HttpHeaders.CONTENT_TYPE,
          "Last-Event-ID");

  /** The parameters by which a client limits the master's wait, in milliseconds. */
  private static final List<String> WAITS = List.of("wait", "timeoutMs");

  private final Node node;
  private final Forwarder forwarder;

  StandbyFilter(Node node, Forwarder forwarder) {
    this.node = node;
    this.forwarder = forwarder;
  }

  @ResponseFilter
  CompletableFuture<HttpResponse<?>> forwardMisdirected(
      HttpRequest<?> request, HttpResponse<?> response) {
    boolean isMisdirected =
        request.getMethodName().equals("HEAD") // has no body that names the problem
            ? response.code() == Kind.NOT_MASTER.status().getCode()
            : Kind.NOT_MASTER.matches(response);
    var forwarded = isMisdirected ? forward(request) : null;
    return forwarded == null ? CompletableFuture.completedFuture(response) : forwarded;
  }

  /**
   * Forwards a request that the framework serves. Returns null unless this node is a standby that
   * knows the active master, and may forward the request.
   */
  public @Nullable CompletableFuture<HttpResponse<?>> forward(HttpRequest<?> request) {
    String active = activeMasterFor(request.getHeaders());
    if (active == null) {
      return null;
    }
    ClientConnection connection = ClientConnection.of(request);
    URI url = request.getUri();
    var forwarded =
        new ForwardedRequest(
            HttpMethod.valueOf(request.getMethodName()),
            url.getRawPath() + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()),
            ForwardedRequest.select(request.getHeaders(), HEADERS),
            FrameworkExchange.body(connection),
            timeout(request),
            false);
    return forwarded.hasShortHead()
        ? forwarder.forward(active, forwarded, connection.caller(), connection)
        : null;
  }

  /** Returns the URL to which this node may forward a request with these headers, or null. */
  public @Nullable String activeMasterFor(HttpHeaders headers) {
    ClusterView.Active active = node.cluster().active();
    return node.role() != NodeRole.STANDBY || active == null || Forwarder.isForwarded(headers)
        ? null
        : active.url();
  }

  private static @Nullable Duration timeout(HttpRequest<?> request) {
    for (Map.Entry<String, List<String>> parameter : request.getParameters()) {
      if (WAITS.stream().anyMatch(parameter.getKey()::equalsIgnoreCase)) {
        return Spelling.wholeNumber(parameter.getValue().getFirst())
            .map(ms -> Duration.ofMillis(Math.clamp(ms, 0, Integer.MAX_VALUE)))
            .orElse(null);
      }
    }
    return null;
  }
}
