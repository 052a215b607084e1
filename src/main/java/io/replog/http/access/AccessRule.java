package io.replog.http.access;

import io.micronaut.context.annotation.Requires;
import io.micronaut.core.async.publisher.Publishers;
import io.micronaut.core.order.Ordered;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.MediaType;
import io.micronaut.security.authentication.Authentication;
import io.micronaut.security.rules.SecurityRule;
import io.micronaut.security.rules.SecurityRuleResult;
import io.micronaut.web.router.RouteAttributes;
import io.micronaut.web.router.RouteInfo;
import io.micronaut.web.router.RouteMatch;
import io.micronaut.web.router.UriRouteInfo;
import io.replog.http.access.AccessTable.Permission;
import io.replog.http.response.ClientConnection;
import io.replog.trust.Role;
import jakarta.inject.Singleton;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for Micronaut whether a request is allowed, by the permissions in {@link AccessTable}.
 * The decision uses the route that the framework has matched, never the text of the path, so a
 * differently encoded path cannot bypass it.
 */
@Singleton
@Requires(beans = AccessSettings.class)
final class AccessRule implements SecurityRule<HttpRequest<?>> {
  private static final Logger LOG = LoggerFactory.getLogger(AccessRule.class);

  /** The role of an authenticated node. */
  static final String NODE_ROLE = "node";

  private static final String PROMETHEUS = "/prometheus";

  private final AccessSettings access;

  AccessRule(AccessSettings access) {
    this.access = access;
  }

  /** Runs before all other rules, and its result is final. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public Publisher<SecurityRuleResult> check(
      @Nullable HttpRequest<?> request, @Nullable Authentication authentication) {
    return Publishers.just(
        request != null && allowed(request, authentication)
            ? SecurityRuleResult.ALLOWED
            : SecurityRuleResult.REJECTED);
  }

  private boolean allowed(HttpRequest<?> request, @Nullable Authentication authentication) {
    RouteMatch<?> match = RouteAttributes.getRouteMatch(request).orElse(null);
    if (match == null) {
      return true;
    }
    Permission permission = permission(match.getRouteInfo(), request).orElse(null);
    if (permission == null) {
      return false;
    }
    if (access.tokens() == null && permission != Permission.JOIN && permission != Permission.NODE) {
      return !ClientConnection.of(request).isNode() || authentication != null;
    }
    if (authentication != null && authentication.getRoles().contains(NODE_ROLE)) {
      return AccessTable.allowsNode(permission);
    }
    boolean isAllowed = AccessTable.allows(permission, role(authentication));
    if (isAllowed && authentication != null && !AccessTable.allows(permission, Role.APPEND)) {
      LOG.info(
          "an operator sends {} {} token={} from={}",
          request.getMethodName(),
          "%.200s".formatted(request.getUri().getRawPath()),
          authentication.getName(),
          request.getRemoteAddress());
    }
    return isAllowed;
  }

  /**
   * Returns the permission that a request needs, or nothing if {@link AccessTable} has no rule for
   * the route.
   */
  Optional<Permission> permission(RouteInfo<?> route, HttpRequest<?> request) {
    if (!(route instanceof UriRouteInfo<?, ?> of)) {
      return Optional.empty();
    }
    String path = of.getUriMatchTemplate().toPathString();
    if (path.equals(PROMETHEUS) && access.openMetrics()) {
      return Optional.of(Permission.OPEN);
    }
    return AccessTable.permission(
        of.getHttpMethodName(),
        path,
        request.getContentType().map(MediaType::getName).orElse(null));
  }

  private static @Nullable Role role(@Nullable Authentication authentication) {
    return authentication == null
        ? null
        : authentication.getRoles().stream()
            .flatMap(name -> Role.of(name).stream())
            .findFirst()
            .orElse(null);
  }
}
