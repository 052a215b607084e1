package io.replog.cluster.kubernetes;

import io.kubernetes.client.openapi.ApiClient;
import io.micronaut.context.annotation.Requires;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import jakarta.inject.Singleton;
import java.time.Duration;

/**
 * Adds pings to the HTTP client of the discovery client, whose watch waits for the API server
 * without a timeout. The pings detect a dead connection within seconds instead of a minute.
 */
@Singleton
@Requires(property = ApiPing.ACTIVE, value = "true")
final class ApiPing implements BeanCreatedEventListener<ApiClient> {
  static final String ACTIVE = "replog.kubernetes.discovery";

  private static final Duration EVERY = Duration.ofSeconds(5);

  @Override
  public ApiClient onCreated(BeanCreatedEvent<ApiClient> event) {
    ApiClient client = event.getBean();
    client.setHttpClient(
        client
            .getHttpClient()
            .newBuilder()
            .connectionSpecs(KubernetesApi.CONNECTIONS)
            .pingInterval(EVERY)
            .build());
    return client;
  }
}
