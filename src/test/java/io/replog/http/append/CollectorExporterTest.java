package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.replog.config.TracingHeaders;
import io.replog.trust.Impostor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class CollectorExporterTest {
  private static final TracingHeaders KEY = new TracingHeaders(Map.of("Api-Key", "s3cret"));

  /** The target and the key of each request. */
  private final List<String> requests = new CopyOnWriteArrayList<>();

  private final Queue<Integer> errors = new ConcurrentLinkedQueue<>();
  private HttpServer collector;

  @BeforeEach
  void start() throws IOException {
    collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    collector.createContext(
        "/",
        exchange -> {
          String key = exchange.getRequestHeaders().getFirst("Api-Key");
          requests.add(exchange.getRequestURI() + " " + key);
          exchange.sendResponseHeaders(Objects.requireNonNullElse(errors.poll(), 200), 0);
          // a google.rpc.Status whose message quotes the key
          exchange.getResponseBody().write(("\022\006" + key).getBytes(UTF_8));
          exchange.close();
        });
    collector.start();
  }

  @AfterEach
  void stop() {
    collector.stop(0);
  }

  @ParameterizedTest
  @CsvSource({"'', /v1/traces", "/otlp, /otlp/v1/traces", "/otlp/v1/traces, /otlp/v1/traces"})
  void aRequestHasThePathAndTheHeaders(String given, String path) {
    assertThat(exports(given)).isTrue();
    assertThat(requests).containsExactly(path + " s3cret");
  }

  @Test
  void aTransientErrorIsRetried() {
    errors.add(503);
    assertThat(exports("")).isTrue();
    assertThat(requests).hasSize(2);
  }

  /** A request to a proxy would have the whole URL as its target. */
  @Test
  void theProxyOfTheJdkIsIgnored() {
    ProxySelector before = ProxySelector.getDefault();
    ProxySelector.setDefault(ProxySelector.of(collector.getAddress()));
    try {
      assertThat(exports("")).isTrue();
    } finally {
      ProxySelector.setDefault(before);
    }
    assertThat(requests).containsExactly("/v1/traces s3cret");
  }

  @Test
  void aRefusalIsLoggedWithoutTheCollectorsText() {
    var logger = (Logger) LoggerFactory.getLogger(CollectorExporter.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.WARN); // the level of the other tests may be higher
    logger.addAppender(log);
    errors.add(401);
    assertThat(exports("")).isFalse();
    logger.detachAppender(log);

    assertThat(requests).hasSize(1);
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .containsExactly("cannot export spans why=status code 401");
    assertThat(java.util.logging.Logger.getLogger("io.opentelemetry.exporter"))
        .matches(library -> !library.getUseParentHandlers(), "writes nothing to standard error");
  }

  @Test
  void aServerWithoutAKeyIsRejected() throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var exporter =
            CollectorExporter.of(
                URI.create("https://127.0.0.1:" + listening.getLocalPort()), KEY)) {
      CompletableResultCode result = exporter.export(List.of());
      assertThat(Impostor.isTrustedAt(listening, List.of(), 4096)).isFalse();
      assertThat(result.join(30, TimeUnit.SECONDS).getFailureThrowable())
          .hasStackTraceContaining("may be an impostor");
    }
  }

  private boolean exports(String path) {
    URI url = URI.create("http://127.0.0.1:" + collector.getAddress().getPort() + path);
    try (var exporter = CollectorExporter.of(url, KEY)) {
      CompletableResultCode result = exporter.export(List.of());
      return result.join(30, TimeUnit.SECONDS).isSuccess();
    }
  }
}
