package io.replog.http.access;

import io.micronaut.core.convert.ArgumentConversionContext;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.bind.binders.TypedRequestArgumentBinder;
import io.replog.http.response.ClientConnection;
import io.replog.trust.Caller;
import io.replog.trust.Scope;
import jakarta.inject.Singleton;
import java.security.Principal;
import java.util.Optional;

/**
 * Tells Micronaut's health endpoint whether a caller may see details: it has valid credentials that
 * are not limited to streams.
 */
@Singleton
final class PrincipalBinder implements TypedRequestArgumentBinder<Principal> {
  @Override
  public Argument<Principal> argumentType() {
    return Argument.of(Principal.class);
  }

  @Override
  public BindingResult<Principal> bind(
      ArgumentConversionContext<Principal> context, HttpRequest<?> request) {
    Caller caller = ClientConnection.of(request).caller();
    String role = caller.scope() instanceof Scope.All ? caller.role() : null;
    return () -> role == null ? Optional.empty() : Optional.<Principal>of(() -> role);
  }
}
