package io.replog.http;

import io.micronaut.http.MutableHttpResponse;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.access.AccessTable.Permission;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.admin.ReadIndexEndpoint;
import io.replog.http.append.AppendEndpoint;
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
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.stream.LeaseBody;
import io.replog.http.stream.PollBody;
import io.replog.http.stream.ReadExchange;
import io.replog.http.stream.StreamReads;
import io.replog.trust.Caller;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks and authenticates each request of one connection, and passes it to {@link AppendEndpoint},
 * to a {@link ReadExchange}, to {@link ReadIndexEndpoint} or to the framework (Micronaut). On the
 * event loop only.
 */
final class RequestRouter implements Exchange.Router {
  private final ClientConnection connection;
  private final List<String> origins;
  private final RequestCheck check;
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
    return AppendEndpoint.serves(request);
  }

  @Override
  public Exchange route(HttpRequest request) {
    OwnNodeRoutes.redirect(request, reads.node().id());
    Caller caller = authenticator.authenticate(request.headers(), connection);
    connection.channel().attr(ClientConnection.CALLER).set(caller);
    Use use = use(request, caller);
    if (use != Use.NODE || !RequestCheck.opensReplicationStream(request)) {
      connection.limitSendBuffer();
    }
    String origin = request.headers().get(HttpHeaderNames.ORIGIN, "");
    boolean isAllowedPage = origins.contains(origin);
    return exchange(request, caller, isAllowedPage).from(use, isAllowedPage ? origin : null);
  }

  @Override
  public boolean letsGoAfterRefusal() {
    reads.isolation().checkSoon();
    return reads.isolation().letsGo();
  }

  private Exchange exchange(HttpRequest request, Caller caller, boolean isAllowedPage) {
    boolean isAppend = AppendEndpoint.serves(request);
    Problem problem = check.rejection(request, connection.channel());
    if (problem == null && !isAppend) {
      problem = RequestCheck.longLists(request);
    }
    if (problem != null) {
      return Exchange.rejected(request, problem.response());
    }
    MutableHttpResponse<?> preflight = isAllowedPage ? Cors.preflight(request) : null;
    if (preflight != null) {
      return Exchange.answered(request, preflight);
    }
    if (ReadExchange.serves(request) && authenticator.mayReadStreams(caller)) {
      Exchange read = ReadExchange.begin(request, caller, reads, connection);
      if (read != null) {
        return read;
      }
    }
    try {
      if (confirmations.serves(request) && authenticator.allows(caller, Permission.NODE)) {
        return confirmations.begin(request, connection);
      }
      return isAppend
          ? appends.begin(request, caller, connection)
          : new FrameworkExchange(request, connection, collector(request, caller));
    } catch (ProblemException rejection) {
      return Exchange.answered(request, rejection.problem().response());
    }
  }

  private @Nullable BodyCollector collector(HttpRequest request, Caller caller) {
    if (request.method().equals(HttpMethod.POST)
        && StreamPath.isPoll(request.uri())
        && authenticator.mayReadStreams(caller)) {
      return bodies.collector(request, PollBody.MAX_BYTES, false);
    }
    if (request.method().equals(HttpMethod.POST)
        && request.uri().contains(StreamPath.LEASES)
        && authenticator.allowsOnStreams(caller, Permission.READ)) {
      return bodies.collector(request, LeaseBody.MAX_BYTES, false);
    }
    return needsBody(request, caller)
        ? bodies.collector(request, BodyCollector.MAX_BYTES, false)
        : null;
  }

  /**
   * Beside appends, polls and leases, only the requests of operators and nodes have bodies. Others
   * get no memory.
   */
  private boolean needsBody(HttpRequest request, Caller caller) {
    return (request.method().equals(HttpMethod.POST) || request.method().equals(HttpMethod.PUT))
        && (authenticator.allows(caller, Permission.OPERATE)
            || authenticator.allows(caller, Permission.JOIN));
  }

  private Use use(HttpRequest request, Caller caller) {
    if (!authenticator.knows(caller)) {
      return Use.IDLE;
    }
    // nodes without certificates differ from clients only by their requests
    return caller.isNode()
            || (authenticator.allows(caller, Permission.NODE)
                && RequestCheck.isBetweenNodes(request))
        ? Use.NODE
        : Use.CLIENT;
  }
}
