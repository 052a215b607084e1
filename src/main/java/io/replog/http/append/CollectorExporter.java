package io.replog.http.append;

import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.common.export.ProxyOptions;
import io.replog.config.TracingHeaders;
import io.replog.tls.StrictSslContext;
import java.net.URI;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates OpenTelemetry's exporter for OTLP over HTTP, and moves its failures to the program log.
 * The library repeats a request after a transient error, and limits the rate of its warnings.
 */
final class CollectorExporter {
  private static final Logger LOG = LoggerFactory.getLogger(CollectorExporter.class);
  private static final String PATH = "/v1/traces";

  /** The JDK forgets the handlers of a logger that no field refers to. */
  private static final java.util.logging.Logger LIBRARY_LOG =
      java.util.logging.Logger.getLogger("io.opentelemetry.exporter");

  static {
    LIBRARY_LOG.setUseParentHandlers(false);
    LIBRARY_LOG.addHandler(new Failures());
  }

  private CollectorExporter() {}

  /**
   * Returns an exporter that uses no proxy.
   *
   * @param endpoint URL of the collector, with or without {@code /v1/traces}, and no final slash
   */
  static OtlpHttpSpanExporter of(URI endpoint, TracingHeaders headers) {
    return OtlpHttpSpanExporter.builder()
        .setEndpoint(endpoint + (endpoint.getRawPath().endsWith(PATH) ? "" : PATH))
        .setHeaders(headers::byName)
        .setProxy(ProxyOptions.create(HttpClient.Builder.NO_PROXY))
        .setSslContext(StrictSslContext.of(null), defaultTrust())
        .build();
  }

  private static X509TrustManager defaultTrust() {
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot read the JDK's certificate authorities", e);
    }
  }

  /**
   * Logs only the status or the exception's class. The library's text quotes the collector's
   * response, which may quote a header.
   */
  private static final class Failures extends Handler {
    private static final Pattern STATUS = Pattern.compile("status code \\d{3}");

    @Override
    public void publish(LogRecord record) {
      Throwable failure = record.getThrown();
      while (failure instanceof RuntimeException && failure.getCause() != null) {
        failure = failure.getCause();
      }
      Matcher status = STATUS.matcher(record.getMessage());
      if (failure != null || status.find()) {
        LOG.warn(
            "cannot export spans why={}",
            failure != null ? failure.getClass().getSimpleName() : status.group());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
