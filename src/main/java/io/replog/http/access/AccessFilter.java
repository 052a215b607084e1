package io.replog.http.access;

import io.micronaut.context.annotation.Requires;
import io.micronaut.core.annotation.Order;
import io.micronaut.core.order.Ordered;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.web.router.RouteAttributes;
import io.micronaut.web.router.RouteInfo;
import io.micronaut.web.router.RouteMatch;
import io.micronaut.web.router.UriRouteInfo;
import io.replog.http.access.AccessTable.Permission;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.trust.Caller;
import io.replog.trust.Role;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@link AccessTable} to the requests that Micronaut serves. The decision uses the route
 * that the framework has matched, never the text of the path, so a differently encoded path cannot
 * bypass it. The name of a stream is decoded as its controller decodes it.
 */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
@Order(Ordered.HIGHEST_PRECEDENCE) // later filters may act for the caller
@Requires(beans = AccessSettings.class)
final class AccessFilter {
  private static final Logger LOG = LoggerFactory.getLogger(AccessFilter.class);

  private static final String STREAM_LIST = "/v1/streams";
  private static final String POLL = "/v1/poll";

  private final AccessSettings access;
  private final RequestAuthenticator authenticator;

  AccessFilter(AccessSettings access, RequestAuthenticator authenticator) {
    this.access = access;
    this.authenticator = authenticator;
  }

  /** Returns the rejection of a request, or nothing if the request may continue. */
  @RequestFilter
  Optional<HttpResponse<?>> check(HttpRequest<?> request) {
    RouteMatch<?> match = RouteAttributes.getRouteMatch(request).orElse(null);
    if (match == null) {
      return Optional.empty();
    }
    Caller caller = ClientConnection.of(request).caller();
    Permission permission = permission(match.getRouteInfo(), request).orElse(null);
    if (permission == null || !allows(caller, permission, match.getRouteInfo(), request)) {
      var denial =
          RequestAuthenticator.denial(caller, permission == null ? Permission.OPERATE : permission);
      // do not read the rejected request's body, which may never end
      return Optional.of(
          request.getMethod().permitsRequestBody()
              ? denial.header(HttpHeaders.CONNECTION, "close")
              : denial);
    }
    if (Role.OPERATE.text().equals(caller.role()) && !AccessTable.allows(permission, Role.APPEND)) {
      LOG.info(
          "an operator sends {} {} token={} from={}",
          request.getMethodName(),
          "%.200s".formatted(request.getUri().getRawPath()),
          caller.token(),
          request.getRemoteAddress());
    }
    return Optional.empty();
  }

  /** Listings, polls, claims, leases and pools apply the scope of a token themselves. */
  private boolean allows(
      Caller caller, Permission permission, RouteInfo<?> route, HttpRequest<?> request) {
    if (authenticator.allows(caller, permission)) {
      return true;
    }
    String path =
        route instanceof UriRouteInfo<?, ?> of ? of.getUriMatchTemplate().toPathString() : "";
    String asked = request.getUri().getRawPath();
    if (path.startsWith(StreamPath.PREFIX) || path.equals(POLL)) {
      return permission == Permission.READ
          && authenticator.mayReadStreams(caller)
          && (path.equals(POLL) || caller.reaches(StreamPath.name(asked)));
    }
    return authenticator.allowsOnStreams(caller, permission)
        && (path.startsWith(StreamPath.READERS)
            ? caller.reaches(StreamPath.position(asked).name())
            : path.equals(STREAM_LIST)
                || path.startsWith(StreamPath.CLAIMS)
                || path.startsWith(StreamPath.LEASES)
                || path.startsWith(StreamPath.POOLS));
  }

  /** Returns nothing if {@link AccessTable} has no rule for the route. */
  private Optional<Permission> permission(RouteInfo<?> route, HttpRequest<?> request) {
    if (!(route instanceof UriRouteInfo<?, ?> of)) {
      return Optional.empty();
    }
    String path = StreamPath.documented(of.getUriMatchTemplate().toPathString());
    if ((path.equals("/prometheus") || path.equals("/metrics")) && access.openMetrics()) {
      return Optional.of(Permission.OPEN);
    }
    return AccessTable.permission(
        of.getHttpMethodName(),
        path,
        request.getContentType().map(MediaType::getName).orElse(null));
  }
}
