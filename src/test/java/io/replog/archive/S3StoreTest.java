package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/** Stores that differ from Amazon's, played by a server on loopback. */
class S3StoreTest {
  private static final int LOST = -1;

  private final Map<String, String> objects = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile String conditions = "honours";
  private volatile boolean namesVersions;
  private volatile boolean leavesMarkers;
  private volatile int outage;
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::serve);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({"honours, PUT-IF", "ignores, GET PUT", "501, GET PUT", "400, GET PUT"})
  void writesAnObjectOnceWhateverTheStoreDoesWithConditions(String kind, String laterWrite) {
    conditions = kind;
    objects.put("/bucket/old", "old");
    ObjectStore store = connect("bucket", Map.of());

    assertThat(store.create("old", bytes("other"))).isFalse();
    assertThat(store.create("a", bytes("a"))).isTrue();
    assertThat(store.create("a", bytes("other"))).isFalse();
    requests.clear();
    assertThat(store.create("b", bytes("b"))).isTrue();

    assertThat(String.join(" ", requests)).isEqualTo(laterWrite);
    assertThat(objects).isEqualTo(Map.of("/bucket/old", "old", "/bucket/a", "a", "/bucket/b", "b"));
  }

  @Test
  void theDeletionOfAMissingKeySucceedsButNotInAMissingBucket() {
    connect("bucket", Map.of()).delete("missing");
    assertThat(requests).containsExactly("DELETE");
    assertThatThrownBy(() -> connect("gone", Map.of()).delete("missing"))
        .hasMessageContaining("404 NoSuchBucket");
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, true", "true, false", "false, true"})
  void learnsThatABucketKeepsVersionsFromReadsAndThenFromDeletions(boolean names, boolean leaves) {
    namesVersions = names;
    leavesMarkers = leaves;
    objects.put("/bucket/old", "old");
    ObjectStore store = connect("bucket", Map.of());

    assertThat(store.read("old", 0, 3)).hasSize(3);
    assertThat(store.keepsVersions()).isEqualTo(names);
    store.delete("old");
    assertThat(store.keepsVersions()).isEqualTo(leaves);
  }

  @Test
  void refusesOptionsInTheUrlUnlessAnArchiveHasThemInItsPrefix() {
    ObjectStore store = connect("bucket/q?region=eu-west-1", Map.of());
    assertThatThrownBy(() -> store.create("a", bytes("a")))
        .hasMessageContainingAll("takes no options", "AWS_REGION", "AWS_ENDPOINT_URL");
    assertThatThrownBy(() -> store.list("", "", 1)).hasMessageContaining("takes no options");
    assertThat(objects).isEmpty();

    objects.put("/bucket/q?region=eu-west-1/old", "old");
    assertThat(store.list("", "", 1)).containsExactly("old");
    assertThat(store.create("a", bytes("a"))).isTrue();
    assertThat(connect("bucket/why?", Map.of()).create("a", bytes("a"))).isTrue();
  }

  @Test
  void namesABundleThatIsMissingOrHasNoCertificate(@TempDir Path directory) throws IOException {
    Path bundle = directory.resolve("ca.pem");
    ObjectStore store = connect("bucket", Map.of("AWS_CA_BUNDLE", bundle.toString()));
    assertThatThrownBy(() -> store.list("", "", 1))
        .hasMessageContaining("AWS_CA_BUNDLE " + bundle + " is not readable");
    Files.write(bundle, new byte[] {0x30, (byte) 0x82});
    assertThatThrownBy(() -> store.list("", "", 1))
        .hasMessageContaining("AWS_CA_BUNDLE " + bundle + ": must contain a certificate in PEM");
  }

  @Test
  void theAddressingStyleOverridesThatOfAnEndpoint() {
    String style = "AWS_S3_ADDRESSING_STYLE";
    assertThat(S3Store.isPathStyle(Map.of())).isFalse();
    assertThat(S3Store.isPathStyle(Map.of(style, "Path"))).isTrue();
    assertThat(S3Store.isPathStyle(Map.of("AWS_ENDPOINT_URL", "e"))).isTrue();
    assertThat(S3Store.isPathStyle(Map.of("AWS_ENDPOINT_URL", "e", style, "virtual"))).isFalse();
    assertThatThrownBy(() -> S3Store.isPathStyle(Map.of(style, "dns")))
        .hasMessage(style + " must be path, virtual or auto, not dns");
  }

  @ParameterizedTest
  @ValueSource(ints = {429, 500, 503, LOST})
  void aCommandWaitsOutAnOutageAfterItsFirstSuccess(int status) {
    objects.put("/bucket/old", "old");
    List<String> warnings = new ArrayList<>();
    ObjectStore store =
        new PatientStore(
            connect("bucket", Map.of()),
            Duration.ofMinutes(2),
            warning -> {
              warnings.add(warning);
              outage = 0;
            });
    assertThat(store.list("", "", 1)).containsExactly("old");
    outage = status;

    assertThat(store.read("old", 0, 3)).asString(UTF_8).isEqualTo("old");
    assertThat(warnings).singleElement().asString().contains("bucket/old", "again for 120 s");
  }

  @Test
  void aCommandGivesUpBeforeItsFirstSuccessAtARefusalAndAfterItsPatience() {
    List<String> warnings = new ArrayList<>();
    ObjectStore store = new PatientStore(connect("bucket", Map.of()), Duration.ZERO, warnings::add);
    outage = 500;
    assertThatThrownBy(() -> store.list("", "", 1)).hasMessageContaining("500");
    outage = 0;
    assertThat(store.list("", "", 1)).isEmpty();
    outage = 403;
    assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("403");
    assertThat(warnings).isEmpty();

    outage = 500;
    assertThatThrownBy(() -> store.create("a", bytes("a"))).hasMessageContaining("500");
    assertThat(warnings).hasSize(1);
  }

  @Test
  void aDownloadMayTakeLongerThanTheTimeoutButMayNotFallSilent() throws IOException {
    server.createContext(
        "/slow",
        exchange -> {
          exchange.sendResponseHeaders(200, 40);
          for (int i = Integer.parseInt(exchange.getRequestURI().getQuery()); i > 0; i--) {
            exchange.getResponseBody().write('x');
            exchange.getResponseBody().flush();
            LockSupport.parkNanos(100_000_000);
          }
        });

    assertThat(download("/slow?40", Duration.ofSeconds(3))).hasSize(40);
    assertThatThrownBy(() -> download("/slow?1", Duration.ofSeconds(1)))
        .hasMessageEndingWith("within 1 s");
  }

  @Test
  void anUploadMayTakeLongerThanTheTimeout() throws Exception {
    Transfer transfer = new Transfer();
    InputStream body = transfer.sending(new ByteArrayInputStream(new byte[30]));
    FutureTask<String> response =
        new FutureTask<>(
            () -> {
              while (body.read(new byte[1]) > 0) {
                Thread.sleep(100);
              }
              return "stored";
            });
    Thread.startVirtualThread(response);

    assertThat(transfer.await(response, Duration.ofSeconds(2))).isEqualTo("stored");
  }

  private byte[] download(String path, Duration silence) throws IOException {
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + path);
    var get = SdkHttpRequest.builder().method(SdkHttpMethod.GET).uri(url).build();
    try (var http = new JdkHttpService(Map.of(), silence).build()) {
      var response = http.prepareRequest(HttpExecuteRequest.builder().request(get).build()).call();
      return response.responseBody().orElseThrow().readAllBytes();
    }
  }

  private ObjectStore connect(String place, Map<String, String> variables) {
    return S3Stores.connect(
        "http://127.0.0.1:" + server.getAddress().getPort(), place, "secret", variables);
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }

  private void serve(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestURI().getPath();
    String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    boolean isConditional = exchange.getRequestHeaders().containsKey("If-None-Match");
    requests.add(exchange.getRequestMethod() + (isConditional ? "-IF" : ""));
    exchange.getResponseHeaders().add("x-amz-version-id", namesVersions ? "v1" : "null");
    if (outage == LOST) {
      exchange.close();
    } else if (outage != 0) {
      answer(exchange, outage, error(outage == 503 ? "SlowDown" : "Other"));
    } else if (key.startsWith("/gone/")) {
      answer(exchange, 404, error("NoSuchBucket"));
    } else if (exchange.getRequestMethod().equals("DELETE")) {
      exchange.getResponseHeaders().add("x-amz-delete-marker", Boolean.toString(leavesMarkers));
      boolean existed = objects.remove(key) != null;
      answer(exchange, existed ? 200 : 404, existed ? "" : error("NoSuchKey"));
    } else if (key.equals("/bucket")) {
      answer(
          exchange,
          200,
          objects.keySet().stream()
              .map(
                  path ->
                      "<Contents><Key>" + path.substring("/bucket/".length()) + "</Key></Contents>")
              .collect(joining("", "<ListBucketResult>", "</ListBucketResult>")));
    } else if (exchange.getRequestMethod().equals("GET")) {
      answer(
          exchange,
          objects.containsKey(key) ? 200 : 404,
          objects.getOrDefault(key, error("NoSuchKey")));
    } else if (isConditional && conditions.matches("\\d+")) {
      answer(exchange, Integer.parseInt(conditions), error("NotImplemented"));
    } else if (isConditional && conditions.equals("honours") && objects.containsKey(key)) {
      answer(exchange, 412, error("PreconditionFailed"));
    } else {
      objects.put(key, body);
      answer(exchange, 200, "");
    }
  }

  private static String error(String code) {
    return "<Error><Code>" + code + "</Code></Error>";
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }
}
