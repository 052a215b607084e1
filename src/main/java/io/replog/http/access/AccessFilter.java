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
import io.replog.http.problem.Problem;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.route.RouteLookup;
import io.replog.http.settings.HttpSettings;
import io.replog.trust.Caller;
import io.replog.trust.Role;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the permission of each request that a controller serves. The decision uses the row of the
 * route that Micronaut has matched, never the text of the path, so a differently encoded path
 * cannot bypass it. The name of a stream is decoded as its controller decodes it.
 */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
@Order(Ordered.HIGHEST_PRECEDENCE) // later filters may act for the caller
@Requires(beans = HttpSettings.class) // as ServerPipeline, which finds the caller
final class AccessFilter {
  private static final Logger LOG = LoggerFactory.getLogger(AccessFilter.class);

  private final boolean hasOpenMetrics;
  private final RequestAuthenticator authenticator;

  AccessFilter(@Nullable AccessSettings access, RequestAuthenticator authenticator) {
    this.hasOpenMetrics = access != null && access.openMetrics();
    this.authenticator = authenticator;
  }

  /** Returns the rejection of a request, or nothing if the request may continue. */
  @RequestFilter
  Optional<HttpResponse<?>> check(HttpRequest<?> request) {
    RouteMatch<?> match = RouteAttributes.getRouteMatch(request).orElse(null);
    if (match == null) {
      return Optional.empty();
    }
    Route route = route(match.getRouteInfo(), request);
    if (route == null) {
      return Optional.of(Problem.notFound("this route has no row in RouteTable").response());
    }
    Caller caller = ClientConnection.of(request).caller();
    Permission permission = route.permission();
    if (!allows(caller, route, request)) {
      var denial = authenticator.denial(caller, permission);
      // do not read the rejected request's body, which may never end
      return Optional.of(
          request.getMethod().permitsRequestBody()
              ? denial.header(HttpHeaders.CONNECTION, "close")
              : denial);
    }
    if (Role.OPERATE.text().equals(caller.role()) && !permission.isGivenTo(Role.APPEND)) {
      LOG.info(
          "an operator sends {} {} token={} from={}",
          request.getMethodName(),
          "%.200s".formatted(request.getUri().getRawPath()),
          caller.token(),
          request.getRemoteAddress());
    }
    return Optional.empty();
  }

  private static @Nullable Route route(RouteInfo<?> matched, HttpRequest<?> request) {
    return matched instanceof UriRouteInfo<?, ?> of
        ? RouteLookup.ofController(
            of.getHttpMethodName(),
            of.getUriMatchTemplate().toPathString(),
            request.getContentType().map(MediaType::getName).orElse(""))
        : null;
  }

  private boolean allows(Caller caller, Route route, HttpRequest<?> request) {
    if (authenticator.allows(caller, route.permission())
        || (hasOpenMetrics && route.permission() == Permission.METRICS)) {
      return true;
    }
    String path = request.getUri().getRawPath();
    return authenticator.allowsOnStreams(caller, route)
        && switch (route.reach()) {
          case NONE -> false;
          case STREAM -> caller.reaches(StreamPath.name(path));
          case POSITION -> caller.reaches(StreamPath.position(path).name());
          case PREFIX, PREFIX_OR_SIGNED -> true;
        };
  }
}
