package io.replog.http.access;

import io.micronaut.context.annotation.Replaces;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.micronaut.security.authentication.AuthorizationException;
import io.micronaut.security.authentication.DefaultAuthorizationExceptionHandler;
import io.micronaut.web.router.RouteAttributes;
import io.replog.http.access.AccessTable.Permission;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import jakarta.inject.Singleton;
import java.util.Optional;

/**
 * Responds to a request that {@link AccessRule} has rejected: with 401 if the credentials are
 * missing or not valid, and with 403 if the client lacks the permission or only nodes have it.
 */
@Singleton
@Requires(beans = AccessSettings.class)
@Replaces(DefaultAuthorizationExceptionHandler.class)
@Produces("application/problem+json")
final class AccessDeniedHandler
    implements ExceptionHandler<AuthorizationException, HttpResponse<?>> {
  private final AccessRule rule;

  AccessDeniedHandler(AccessRule rule) {
    this.rule = rule;
  }

  @Override
  @SuppressWarnings("rawtypes")
  public HttpResponse<?> handle(HttpRequest request, AuthorizationException refused) {
    return response((HttpRequest<?>) request, refused.isForbidden());
  }

  private HttpResponse<?> response(HttpRequest<?> request, boolean known) {
    Permission permission =
        RouteAttributes.getRouteMatch(request)
            .flatMap(match -> rule.permission(match.getRouteInfo(), request))
            .orElse(Permission.OPERATE);
    String why = RequestAuthenticator.rejectionReason(request);
    MutableHttpResponse<byte[]> response =
        known || permission == Permission.NODE
            ? new Problem(
                    Kind.FORBIDDEN,
                    "permission required: " + permission.text() + (why == null ? "" : "; " + why))
                .with("needs", permission.text())
                .response()
            : unauthenticated(request, permission);
    // do not read the rejected request's body, which may never end
    if (request.getMethod().permitsRequestBody()) {
      response.header(HttpHeaders.CONNECTION, "close");
    }
    return response;
  }

  private static MutableHttpResponse<byte[]> unauthenticated(
      HttpRequest<?> request, Permission permission) {
    Optional<String> why = Optional.ofNullable(RequestAuthenticator.rejectionReason(request));
    String challenge =
        RequestAuthenticator.BEARER
            + " realm=\"replog\""
            + (why.isPresent() ? ", error=\"invalid_token\"" : "");
    return new Problem(
            Kind.UNAUTHENTICATED, why.orElse("send a token: Authorization: Bearer TOKEN"))
        .with("needs", permission.text())
        .response()
        .header(HttpHeaders.WWW_AUTHENTICATE, challenge);
  }
}
