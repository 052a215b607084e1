package io.replog.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.tls.StrictSslContext;
import io.replog.trust.BadTrustFileException;
import io.replog.trust.Certificates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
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
  private static final Duration SILENCE = Duration.ofSeconds(20);

  /** Buffers hide the end of an upload, so it may be silent one second longer for each of these. */
  private static final int SLOWEST_BYTES_PER_SECOND = 128 << 10;

  private final Map<String, String> variables;
  private final Duration silence;

  public JdkHttpService() {
    this(System.getenv());
  }

  JdkHttpService(Map<String, String> variables) {
    this(variables, SILENCE);
  }

  JdkHttpService(Map<String, String> variables, Duration silence) {
    this.variables = variables;
    this.silence = silence;
  }

  @Override
  public JdkHttpService createHttpClientBuilder() {
    return this;
  }

  @Override
  public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
    ProxyVariables proxies = new ProxyVariables(variables);
    Authorities authorities = new Authorities(variables.getOrDefault("AWS_CA_BUNDLE", ""));
    return new Client(
        HttpClient.newBuilder()
            // bodies are in memory, so no task waits for them; a pool would switch threads for each
            // 16 KiB
            .executor(Runnable::run)
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(3))
            .sslContext(StrictSslContext.following(() -> authorities.context))
            .proxy(proxies)
            .build(),
        proxies,
        authorities,
        silence);
  }

  /** Keeps the JDK's authorities, since a private store's users may get credentials from Amazon. */
  private static @Nullable SSLContext trusting(String bundle) {
    if (bundle.isBlank()) {
      return null;
    }
    try {
      List<X509Certificate> authorities =
          new ArrayList<>(Certificates.parse(Files.readString(Path.of(bundle), ISO_8859_1)));
      authorities.addAll(List.of(Certificates.trustingPublicAuthorities().getAcceptedIssuers()));
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {Certificates.trusting(authorities)}, null);
      return context;
    } catch (BadTrustFileException e) {
      throw new ArchiveException("AWS_CA_BUNDLE " + bundle + ": " + e.getMessage(), e);
    } catch (IOException | GeneralSecurityException e) {
      throw new ArchiveException("AWS_CA_BUNDLE " + bundle + " is not readable: " + e, e);
    }
  }

  /** The authorities of {@code AWS_CA_BUNDLE}, which are read again after a failed handshake. */
  private static final class Authorities {
    private final String bundle;
    private volatile @Nullable SSLContext context;

    Authorities(String bundle) {
      this.bundle = bundle;
      this.context = trusting(bundle);
    }

    /** Returns the advice for the handshake's error. The archive repeats its request later. */
    String onFailedHandshake() {
      try {
        context = trusting(bundle);
        return "; for a private certificate authority, set AWS_CA_BUNDLE";
      } catch (ArchiveException e) {
        return "; " + e.getMessage();
      }
    }
  }

  private record Client(
      HttpClient http, ProxyVariables proxies, Authorities authorities, Duration silence)
      implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      SdkHttpRequest head = request.httpRequest();
      long length = Long.parseLong(head.firstMatchingHeader("Content-Length").orElse("0"));
      // the JDK would pass an empty path on to a proxy
      URI target =
          (head.encodedPath().isEmpty() ? head.toBuilder().encodedPath("/").build() : head)
              .getUri();
      Transfer transfer = new Transfer();
      HttpRequest.Builder out =
          HttpRequest.newBuilder(target)
              .method(
                  head.method().name(),
                  request
                      .contentStreamProvider()
                      .filter(_ -> length > 0)
                      .map(
                          body ->
                              BodyPublishers.fromPublisher(
                                  BodyPublishers.ofInputStream(
                                      () -> transfer.sending(body.newStream())),
                                  length))
                      .orElseGet(BodyPublishers::noBody));
      head.forEachHeader(
          (name, values) -> {
            if (!SET_BY_THE_JDK.matcher(name).matches()) {
              values.forEach(value -> out.header(name, value));
            }
          });
      // for HTTPS, the JDK sends this header only in the CONNECT request
      proxies.authorization(target).ifPresent(value -> out.header("Proxy-Authorization", value));
      return new Call(
          proxies.describe(target),
          authorities,
          transfer,
          silence.plusSeconds(length / SLOWEST_BYTES_PER_SECOND),
          http.sendAsync(
              out.build(),
              BodyHandlers.limiting(
                  _ -> transfer.receiving(BodySubscribers.ofByteArray()), MAX_RESPONSE_BYTES)));
    }

    @Override
    public void close() {
      http.shutdownNow();
    }
  }

  private record Call(
      String server,
      Authorities authorities,
      Transfer transfer,
      Duration silence,
      Future<HttpResponse<byte[]>> pending)
      implements ExecutableHttpRequest {
    @Override
    public HttpExecuteResponse call() throws IOException {
      try {
        HttpResponse<byte[]> response = transfer.await(pending, silence);
        return HttpExecuteResponse.builder()
            .response(
                SdkHttpResponse.builder()
                    .statusCode(response.statusCode())
                    .headers(response.headers().map())
                    .build())
            .responseBody(AbortableInputStream.create(new ByteArrayInputStream(response.body())))
            .build();
      } catch (ExecutionException e) {
        String hint =
            e.getCause() instanceof SSLHandshakeException ? authorities.onFailedHandshake() : "";
        throw new IOException("no answer from " + server + ": " + e.getCause() + hint, e);
      } catch (TimeoutException e) {
        abort();
        throw new IOException(
            "no answer from " + server + " within " + silence.toSeconds() + " s", e);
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
