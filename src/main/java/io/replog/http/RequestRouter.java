package io.replog.http;

import io.micronaut.http.MutableHttpResponse;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.admin.ReadIndexEndpoint;
import io.replog.http.append.AppendEndpoint;
import io.replog.http.connection.ClusterHeader;
import io.replog.http.connection.ConnectionLimit.Use;
import io.replog.http.connection.Cors;
import io.replog.http.connection.Exchange;
import io.replog.http.connection.FrameworkExchange;
import io.replog.http.connection.RequestCheck;
import io.replog.http.connection.ResponseWatch;
import io.replog.http.dashboard.OwnNodeRoutes;
import io.replog.http.metrics.ResponseMetrics;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.RequestBody;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.Route.Handler;
import io.replog.http.route.RouteLookup;
import io.replog.http.route.StorageOptions;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.stream.ReadExchange;
import io.replog.http.stream.StreamReads;
import io.replog.trust.Caller;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks and authenticates each request of one connection, finds its {@link Route}, and passes it
 * to the route's handler: {@link AppendEndpoint}, a {@link ReadExchange}, {@link ReadIndexEndpoint}
 * or the framework (Micronaut). On the event loop only.
 */
final class RequestRouter implements Exchange.Router {
  private final ClientConnection connection;
  private final List<String> origins;
  private final RequestCheck check;
  private final ClusterHeader cluster;
  private final RequestAuthenticator authenticator;
  private final AppendEndpoint appends;
  private final StreamReads reads;
  private final ReadIndexEndpoint confirmations;
  private final RequestBody bodies;
  private final ResponseWatch watch;

  RequestRouter(
      Channel channel,
      AllowedHosts hosts,
      RequestAuthenticator authenticator,
      AppendEndpoint appends,
      StreamReads reads,
      ReadIndexEndpoint confirmations,
      RequestBody bodies,
      ResponseMetrics metrics) {
    this.connection = new ClientConnection(channel);
    this.origins = hosts.origins();
    this.check = new RequestCheck(hosts);
    this.cluster = new ClusterHeader(reads.node());
    this.authenticator = authenticator;
    this.appends = appends;
    this.reads = reads;
    this.confirmations = confirmations;
    this.bodies = bodies;
    this.watch = new ResponseWatch(metrics, channel);
  }

  @Override
  public ResponseWatch watch() {
    return watch;
  }

  @Override
  public boolean mayOverlap(HttpRequest request) {
    return RouteLookup.of(request).handler() == Handler.APPEND_ENDPOINT;
  }

  @Override
  public Exchange route(HttpRequest request) {
    OwnNodeRoutes.redirect(request, reads.node().id());
    Route route = RouteLookup.of(request);
    Caller caller = authenticator.authenticate(request.headers(), connection);
    connection.channel().attr(ClientConnection.CALLER).set(caller);
    Use use = use(request, route, caller);
    if (use != Use.NODE || !RequestCheck.opensReplicationStream(request, route)) {
      connection.limitSendBuffer();
    }
    String origin = request.headers().get(HttpHeaderNames.ORIGIN, "");
    boolean isAllowedPage = origins.contains(origin);
    boolean isKnown = use != Use.IDLE;
    return exchange(request, route, caller, isKnown, isAllowedPage)
        .inCluster(isKnown ? cluster.value() : null)
        .from(use, isAllowedPage ? origin : null)
        .countedAs(route.label().of(request));
  }

  @Override
  public boolean letsGoAfterRefusal() {
    reads.isolation().checkSoon();
    return reads.isolation().letsGo();
  }

  private Exchange exchange(
      HttpRequest request, Route route, Caller caller, boolean isKnown, boolean isAllowedPage) {
    Problem problem = check.rejection(request, connection.channel());
    if (problem == null && route.handler() != Handler.APPEND_ENDPOINT) {
      problem = RequestCheck.longLists(request);
    }
    if (problem == null && isKnown) {
      problem = cluster.rejection(request);
    }
    if (problem == null && isKnown) {
      problem = StorageOptions.rejection(request, route);
    }
    if (problem != null) {
      return Exchange.rejected(request, problem.response());
    }
    MutableHttpResponse<?> preflight = isAllowedPage ? Cors.preflight(request) : null;
    if (preflight != null) {
      return Exchange.answered(request, preflight);
    }
    try {
      return switch (route.handler()) {
        case APPEND_ENDPOINT -> appends.begin(request, route, caller, connection);
        case READ_EXCHANGE -> ReadExchange.begin(request, route, authenticator, reads, connection);
        case READ_INDEX -> confirmations.begin(request, route, caller, connection);
        case CONTROLLER, REPLICATION ->
            new FrameworkExchange(request, route, connection, collector(request, route, caller));
      };
    } catch (ProblemException rejection) {
      return Exchange.answered(request, rejection.problem().response());
    }
  }

  /** Returns null if the body gets no memory. Operators and nodes may send a body to any path. */
  private @Nullable BodyCollector collector(HttpRequest request, Route route, Caller caller) {
    if (route.maxBodyBytes() > 0 && authenticator.allowsOnStreams(caller, route)) {
      return bodies.collector(request, route.maxBodyBytes(), false);
    }
    return (request.method().equals(HttpMethod.POST) || request.method().equals(HttpMethod.PUT))
            && (authenticator.allows(caller, Permission.OPERATE)
                || authenticator.allows(caller, Permission.JOIN))
        ? bodies.collector(request, BodyCollector.MAX_BYTES, false)
        : null;
  }

  private Use use(HttpRequest request, Route route, Caller caller) {
    if (!authenticator.knows(caller)) {
      return Use.IDLE;
    }
    // nodes without certificates differ from clients only by their requests
    return caller.isNode()
            || (authenticator.allows(caller, Permission.NODE)
                && RequestCheck.isBetweenNodes(request, route))
        ? Use.NODE
        : Use.CLIENT;
  }
}
