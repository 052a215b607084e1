package io.replog.http.access;

import io.micronaut.core.convert.ArgumentConversionContext;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.bind.binders.TypedRequestArgumentBinder;
import io.replog.http.response.ClientConnection;
import jakarta.inject.Singleton;
import java.security.Principal;
import java.util.Optional;

/**
 * Tells Micronaut's health endpoint whether a caller has valid credentials, and so may see details.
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
    String role = ClientConnection.of(request).caller().role();
    return () -> role == null ? Optional.empty() : Optional.<Principal>of(() -> role);
  }
}
