package io.replog.http.append;

import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.HttpResponse;
import io.opentelemetry.sdk.common.export.HttpSender;
import io.opentelemetry.sdk.common.export.HttpSenderConfig;
import io.opentelemetry.sdk.common.export.HttpSenderProvider;
import io.opentelemetry.sdk.common.export.MessageWriter;
import io.replog.tls.StrictSslContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.function.Consumer;

/**
 * Sends the requests of {@link SpanExporter} over HTTP/1.1, and reads only the status of a
 * response. OpenTelemetry's own sender trusts the collector: it offers HTTP/2, whose input the JDK
 * queues without a limit, and it logs the body of an error. Blocks the exporter's thread, and does
 * not retry.
 */
final class CollectorClient implements HttpSender {
  /** Makes an exporter use this class. */
  static final ComponentLoader LOADER =
      new ComponentLoader() {
        @Override
        public <T> Iterable<T> load(Class<T> service) {
          HttpSenderProvider provider = CollectorClient::new;
          return service.isInstance(provider) ? List.of(service.cast(provider)) : List.of();
        }
      };

  private final HttpSenderConfig config;
  private final HttpClient client;

  private CollectorClient(HttpSenderConfig config) {
    this.config = config;
    this.client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(config.getConnectTimeout())
            .sslContext(StrictSslContext.of(null))
            .build();
  }

  @Override
  public void send(
      MessageWriter spans, Consumer<HttpResponse> onResponse, Consumer<Throwable> onError) {
    try {
      var body = new ByteArrayOutputStream();
      spans.writeMessage(body);
      HttpRequest request =
          HttpRequest.newBuilder(config.getEndpoint())
              .timeout(config.getTimeout())
              .header("Content-Type", config.getContentType())
              .POST(BodyPublishers.ofByteArray(body.toByteArray()))
              .build();
      var response = client.send(request, BodyHandlers.ofInputStream());
      try (InputStream _ = response.body()) {
        onResponse.accept(new Status(response.statusCode()));
      }
    } catch (IOException | IllegalArgumentException e) {
      // the library does not escape the message, which may quote the collector
      onError.accept(new IOException(e.getClass().getName()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      onError.accept(e);
    }
  }

  @Override
  public CompletableResultCode shutdown() {
    client.shutdownNow();
    return CompletableResultCode.ofSuccess();
  }

  private record Status(int getStatusCode) implements HttpResponse {
    @Override
    public String getStatusMessage() {
      return "";
    }

    @Override
    public byte[] getResponseBody() {
      return new byte[0];
    }
  }
}
