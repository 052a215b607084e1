package io.replog.http.follow;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.ResponseFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.replog.http.connection.ResponseWatch;
import io.replog.http.metrics.Failure;
import io.replog.http.response.ClientConnection;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns a 503 into an empty event stream for an {@code EventSource}, which gives up for good after
 * any status but 200, and reconnects after a stream has ended. Its standard makes it send {@code
 * Cache-Control: no-cache}. Other clients keep the 503, which tells them the cause.
 */
@ServerFilter({"/messages", "/cluster/events", "/v1/streams"})
public final class EventSourceRetry {
  /** The pause is random, so that rejected clients do not come back together. */
  private static final int MIN_RETRY_MILLIS = 1000;

  private static final int MAX_RETRY_MILLIS = 3000;

  @ResponseFilter
  HttpResponse<?> filter(HttpRequest<?> request, HttpResponse<?> response) {
    return response.code() == HttpStatus.SERVICE_UNAVAILABLE.getCode()
            && request.getMethod() == HttpMethod.GET
            && isEventSource(request.getHeaders()::get)
        ? response(ClientConnection.of(request), Failure.of(response))
        : response;
  }

  /** Returns the response in place of a 503. A new connection may lead to a better node. */
  public static MutableHttpResponse<?> response(ClientConnection client, Failure cause) {
    ResponseWatch.hides(client, cause);
    int millis = ThreadLocalRandom.current().nextInt(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS);
    return HttpResponse.ok(
            (": unavailable\nretry: " + millis + "\n\n").getBytes(StandardCharsets.UTF_8))
        .contentType(TailStreams.CONTENT_TYPE)
        .header(HttpHeaders.CACHE_CONTROL, TailStreams.CACHE_CONTROL)
        .header(HttpHeaders.CONNECTION, "close");
  }

  public static boolean isEventSource(Function<String, @Nullable String> headers) {
    return MediaType.TEXT_EVENT_STREAM.equalsIgnoreCase(headers.apply(HttpHeaders.ACCEPT))
        && "no-cache".equalsIgnoreCase(headers.apply(HttpHeaders.CACHE_CONTROL));
  }
}
