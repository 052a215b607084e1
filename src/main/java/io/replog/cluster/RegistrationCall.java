package io.replog.cluster;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.client.HttpClient;
import io.micronaut.http.client.exceptions.HttpClientException;
import io.micronaut.http.client.exceptions.HttpClientResponseException;
import io.micronaut.retry.annotation.Retryable;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import jakarta.inject.Singleton;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Sends the registration request. The request is idempotent, so it is retried if there is no
 * response.
 */
@Singleton
@Requires(beans = SelfRegistration.Target.class)
class RegistrationCall {
  private final HttpClient http;
  private final @Nullable MutualTls tls;

  RegistrationCall(HttpClient http, @Nullable MutualTls tls) {
    this.http = http;
    this.tls = tls;
  }

  /**
   * Registers a secondary.
   *
   * @throws HttpClientResponseException if the master rejects the registration
   * @throws HttpClientException if the master does not respond to three attempts
   */
  @Retryable(
      attempts = "3",
      delay = "100ms",
      multiplier = "2.0",
      jitter = "0.5",
      includes = HttpClientException.class,
      excludes = HttpClientResponseException.class)
  HttpStatus post(URI master, SelfRegistration.Registration body) {
    URI url = master.resolve("/secondaries");
    return http.toBlocking()
        .exchange(
            tls == null
                ? HttpRequest.POST(url, body)
                : HttpRequest.POST(MutualTls.secured(url), body)
                    .header(ClientPolicy.HEADER, tls.clientPolicy().name()))
        .status();
  }
}
