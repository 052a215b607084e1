package io.replog.cluster.kubernetes;

import io.kubernetes.client.openapi.ApiClient;
import io.micronaut.context.annotation.Requires;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import okhttp3.Interceptor;
import okhttp3.Response;

/**
 * Tells whether the discovery client's informer fails, which the framework does not report. The
 * informer lists the namespace's Endpoints, and then watches them. After a failure it keeps its old
 * addresses, and lists again each second. So this class counts its requests since the last watch.
 */
@Singleton
@Requires(property = ApiPing.ACTIVE, value = "true")
final class InformerHealth implements BeanCreatedEventListener<ApiClient> {
  /** A working informer needs at most a watch that has expired, a list and a new watch. */
  private static final int MAX_REQUESTS = 3;

  private final AtomicInteger requestsSinceWatch = new AtomicInteger();

  @Override
  public ApiClient onCreated(BeanCreatedEvent<ApiClient> event) {
    ApiClient client = event.getBean();
    client.setHttpClient(client.getHttpClient().newBuilder().addInterceptor(this::count).build());
    return client;
  }

  boolean isFailing() {
    return requestsSinceWatch.get() > MAX_REQUESTS;
  }

  private Response count(Interceptor.Chain chain) throws IOException {
    requestsSinceWatch.incrementAndGet();
    Response response = chain.proceed(chain.request());
    if (response.isSuccessful() && "true".equals(chain.request().url().queryParameter("watch"))) {
      requestsSinceWatch.set(0);
    }
    return response;
  }
}
