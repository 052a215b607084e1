package io.replog.archive;

import io.replog.tls.StrictSslContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.utils.AttributeMap;

/**
 * Gives all clients of the AWS SDK the JDK's HTTP client. The SDK's own blocking clients use TLS
 * sockets, which {@link StrictSslContext} cannot protect against a server that poses as the store.
 */
public final class JdkHttpService implements SdkHttpService, SdkHttpClient.Builder<JdkHttpService> {
  private static final Pattern SET_BY_THE_JDK =
      Pattern.compile("(?i)host|content-length|expect|connection");
  private static final int MAX_RESPONSE_BYTES = 32 << 20;
  private static final int TIMEOUT_SECONDS = 20;

  /** An upload gets one more second for each of these bytes. */
  private static final int SLOWEST_BYTES_PER_SECOND = 128 << 10;

  @Override
  public JdkHttpService createHttpClientBuilder() {
    return this;
  }

  @Override
  public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
    return new Client(
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(3))
            .sslContext(StrictSslContext.of(null))
            .build());
  }

  private record Client(HttpClient http) implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      SdkHttpRequest head = request.httpRequest();
      long length = Long.parseLong(head.firstMatchingHeader("Content-Length").orElse("0"));
      HttpRequest.Builder out =
          HttpRequest.newBuilder(head.getUri())
              .method(
                  head.method().name(),
                  request
                      .contentStreamProvider()
                      .filter(_ -> length > 0)
                      .map(
                          body ->
                              BodyPublishers.fromPublisher(
                                  BodyPublishers.ofInputStream(body::newStream), length))
                      .orElseGet(BodyPublishers::noBody));
      head.forEachHeader(
          (name, values) -> {
            if (!SET_BY_THE_JDK.matcher(name).matches()) {
              values.forEach(value -> out.header(name, value));
            }
          });
      return new Call(
          head.getUri().getAuthority(),
          TIMEOUT_SECONDS + length / SLOWEST_BYTES_PER_SECOND,
          http.sendAsync(
              out.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_RESPONSE_BYTES)));
    }

    @Override
    public void close() {
      http.shutdownNow();
    }
  }

  private record Call(String server, long seconds, Future<HttpResponse<byte[]>> pending)
      implements ExecutableHttpRequest {
    @Override
    public HttpExecuteResponse call() throws IOException {
      try {
        HttpResponse<byte[]> response = pending.get(seconds, TimeUnit.SECONDS);
        return HttpExecuteResponse.builder()
            .response(
                SdkHttpResponse.builder()
                    .statusCode(response.statusCode())
                    .headers(response.headers().map())
                    .build())
            .responseBody(AbortableInputStream.create(new ByteArrayInputStream(response.body())))
            .build();
      } catch (ExecutionException e) {
        throw new IOException("no answer from " + server + ": " + e.getCause(), e);
      } catch (TimeoutException e) {
        abort();
        throw new IOException("no answer from " + server + " within " + seconds + " s", e);
      } catch (InterruptedException e) {
        abort();
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }

    @Override
    public void abort() {
      pending.cancel(true);
    }
  }
}
