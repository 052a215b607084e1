package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TcpRelay;
import io.replog.it.harness.TestCertificates;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.it.streams.ChatExampleIT;
import io.replog.trust.TestJwt;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the programs of {@code docs/use} behind the nginx of {@code proxies.md}. Only addresses and
 * the paths of certificates differ from the printed text.
 */
@Tag("slow")
@Timeout(400)
class ClientsPageIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String PRINTED = "http://localhost:8080";
  private static final String CHAT = "/v1/stream/chat/42";
  private static final String JSON = "application/json";
  private static final int LONG_VALUES = 15;
  private static final int ROUND = 20;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final List<TcpRelay> relays = new ArrayList<>();
  private static TestCluster cluster;
  private static PrintedPrograms programs;
  private static Chromium chromium;
  private static int proxy;

  private final List<Program> writers = new ArrayList<>();
  private final List<Program> readers = new ArrayList<>();
  private Page writingPage;
  private Page readingPage;
  private int written;

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES.resolve("venv"))
            && Files.exists(Path.of("/usr/sbin/nginx")),
        "needs nginx, and what src/build/outside-clients installs");
    chromium = Chromium.start("--ignore-certificate-errors");
    cluster = TestCluster.with(processes).masters(2).make().start();
    Path tls = Files.createDirectories(processes.newDirectory("tls"));
    programs = new PrintedPrograms(processes, tls.resolve("tls.crt"));
    proxy = Ports.free();
    String recipe =
        blocks("operate/proxies.md", "HTTP/2 for browsers", "nginx")
            .getFirst()
            .replace("master-0:8080", cluster.masters().get(0).url().getAuthority())
            .replace("master-1:8080", cluster.masters().get(1).url().getAuthority())
            .replace("443 ssl", "127.0.0.1:" + proxy + " ssl")
            .replace("/etc/nginx", tls.toString());
    programs.start(
        "nginx.conf",
        """
        daemon off; master_process off; pid pid; events {}
        http {
          access_log off; client_body_temp_path a; proxy_temp_path b;
          fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
          %s
        }
        """
            .formatted(recipe),
        """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy \
          -addext subjectAltName=IP:127.0.0.1 -keyout '%1$s/tls.key' -out '%1$s/tls.crt'
        exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf
        """
            .formatted(tls));
    Awaitility.await("nginx listens")
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), proxy).close());
  }

  @AfterAll
  static void stop() throws IOException {
    try (var _ = chromium;
        var _ = programs) {
      for (TcpRelay relay : relays) {
        relay.close();
      }
    }
  }

  @Test
  void everyProgramPassesALongStreamABrokenConnectionAndAKilledMaster() throws Exception {
    List<String> history = writeMoreThanAPage();
    List<Program> workers = List.of(worker("A pool of workers"), worker("A pool of workers"));
    Program mailer = worker("A worker");
    create("orders/broken", "{}");
    startClients();
    write();
    awaitReaders();
    assertThat(relays).as("each reader has lost a page halfway").allMatch(TcpRelay::hasBroken);

    relays.forEach(relay -> relay.breakAfter(0));
    write();
    awaitReaders();
    assertThat(relays).as("each program has lost a response").allMatch(TcpRelay::hasBroken);
    giveWork("before", mailer, workers);
    Wait.untilAsserted(
        "the pool shows the broken order",
        PATIENCE,
        () ->
            assertThat(api().get("/v1/pools/shipper?prefix=orders/").body())
                .contains("orders/broken", "the order has no item"));

    TestNode master = cluster.awaitActive();
    write();
    master.process().kill();
    write();
    Program eraser = recipe("A key for each person");
    for (Program writer : writers) {
      writer.finish();
    }
    awaitReaders();
    giveWork("after", mailer, workers);
    for (String path : List.of(CHAT, "/v1/stream/jobs/mail")) {
      api().post(path, "", "Stream-Closed", "true").expect(204);
    }

    assertAllHaveReadEachValueOnce(history);
    assertThat(eraser.finish()).containsExactly("[ { name: 'Ann' } ]");
    assertThat(mailer.drain()).containsExactly("sending before", "sending after");
  }

  @Test
  void tenLiveReadsBlockNoRequestBehindTheProxy() {
    try (Page page = open(https(proxy))) {
      Object seen =
          page.evaluate(
              """
              async () => {
                const url = '/v1/stream/ten', headers = { 'Content-Type': 'text/plain' };
                const created = await fetch(url, { method: 'PUT', headers });
                const all = [...'0123456789'].map((n) => new EventSource(`${url}?offset=-1&live=sse&n=${n}`));
                const next = (type) => Promise.all(all.map((one) => new Promise((got, fail) => {
                  one.addEventListener(type, (event) => got(event.data));
                  one.onerror = fail;
                })));
                await next('control');
                const data = next('data');
                await fetch(url, { method: 'POST', headers, body: 'x' });
                const protocol = performance.getEntriesByType('navigation')[0].nextHopProtocol;
                return [protocol, created.headers.get('Location'), (await data).join('')];
              }
              """);
      assertThat(seen).isEqualTo(List.of("h2", https(proxy) + "/v1/stream/ten", "x".repeat(10)));
    }
  }

  /** This recipe needs a node with tokens. {@link ChatExampleIT} polls over a takeover. */
  @Test
  void aUserGetsOnlyHerOwnChats() throws Exception {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("jwt-secret"), TestJwt.SECRET + "\n");
    String token = "token-of-the-backend";
    TestNode node =
        TestCluster.with(processes)
            .secondaries(0)
            .registering()
            .setting("REPLOG_AUTH_JWT_SECRET_FILE", "" + secret)
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                "" + Files.writeString(files.resolve("tokens"), "app append " + token))
            .setting(
                "REPLOG_CLUSTER_SECRET_FILE",
                "" + Files.writeString(files.resolve("secret"), "s".repeat(40)))
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make()
            .master();
    node.start();
    node.awaitReady();

    String setup = "cp '%s' .; export REPLOG_TOKEN=%s;".formatted(secret, token);
    assertThat(recipe("Private chats", node.url().toString(), setup).finish())
        .containsExactly("{ author: 'bob', text: 'Hello, Ann' }");

    TestCertificates.write(secret, "s".repeat(40));
    Wait.until(
        "the node refuses the cluster secret",
        PATIENCE,
        () -> node.process().output().contains("must differ from the cluster secret"));
    TestCertificates.write(secret, "n".repeat(40));
    String[] old = {"Authorization", "Bearer " + TestJwt.sign("{}")};
    Wait.until(
        "the old secret is gone",
        PATIENCE,
        () -> node.api().get(CHAT, old).body().contains("wrong signature"));
    node.process().kill();
  }

  /** Random data stays long when it is compressed. */
  private static List<String> writeMoreThanAPage() {
    create("chat/42", "");
    List<String> values = new ArrayList<>();
    byte[] bytes = new byte[450_000];
    for (int i = 0; i < LONG_VALUES; i++) {
      new Random(i).nextBytes(bytes);
      values.add('"' + Base64.getEncoder().encodeToString(bytes) + '"');
      api().post(CHAT, values.getLast()).expect(204);
    }
    return values;
  }

  private void startClients() throws IOException {
    for (String job : List.of("write", "read")) {
      boolean reads = job.equals("read");
      List<Program> all = reads ? readers : writers;
      all.add(
          programs.start(
              "chat.mts",
              blocks("use/protocol-clients.md", "TypeScript", "ts")
                  .get(reads ? 1 : 0)
                  .replace(PRINTED, relay(reads)),
              "exec node chat.mts"));
      all.add(
          programs.start(
              "chat.py",
              client("Python", "python", relay(reads)),
              "exec venv/bin/python chat.py " + job));
      if (Files.exists(PrintedPrograms.LIBRARIES.resolve("go-client"))) {
        all.add(
            programs.start(
                "chat.go",
                blocks("use/protocol-clients.md", "Go", "go")
                    .getFirst()
                    .replace(PRINTED, relay(reads)),
                "go build chat.go; exec ./chat " + job));
      }
    }
    writingPage = openModule(relay(false));
    readingPage = openModule(relay(true));
    readingPage.evaluate(
        "() => { window.lines = []; window.done = chat.follow((value) =>"
            + " lines.push(JSON.stringify(value))); }");
  }

  private void write() throws IOException {
    writingPage.evaluate(
        "(lines) => lines.forEach((line) => chat.append(JSON.parse(line)))",
        values(writers.size(), written, written + ROUND));
    for (int writer = 0; writer < writers.size(); writer++) {
      writers.get(writer).type(String.join("\n", values(writer, written, written + ROUND)));
    }
    written += ROUND;
  }

  private static List<String> values(int writer, int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(n -> "\"%d: Grüße\\n👋 %d\"".formatted(writer, n))
        .toList();
  }

  private int total() {
    return LONG_VALUES + written * (writers.size() + 1);
  }

  private void awaitReaders() {
    readingPage.waitForFunction("(n) => lines.length >= n", total());
    for (Program reader : readers) {
      Wait.untilAsserted(
          reader.directory() + " has every value",
          PATIENCE,
          () -> assertThat(reader.lines().size()).as(reader.errors()).isEqualTo(total()));
    }
  }

  private void assertAllHaveReadEachValueOnce(List<String> history) throws Exception {
    List<String> lines =
        readingPage.evaluate("done.then(() => lines.join('\\n'))").toString().lines().toList();
    assertThat(lines.size()).isEqualTo(total());
    assertThat(lines.subList(0, LONG_VALUES).equals(history)).as("the long values").isTrue();
    for (int writer = 0; writer <= writers.size(); writer++) {
      String prefix = "\"" + writer + ":";
      assertThat(lines.stream().filter(line -> line.startsWith(prefix)))
          .isEqualTo(values(writer, 0, written));
    }
    for (Program reader : readers) {
      assertThat(reader.finish().equals(lines))
          .as("%s equals the browser", reader.directory())
          .isTrue();
    }
  }

  private static void giveWork(String item, Program mailer, List<Program> pool) {
    create("jobs/mail", "");
    api().post("/v1/stream/jobs/mail", '"' + item + '"').expect(204);
    List<String> expected = new ArrayList<>();
    for (int order = 0; order < 5; order++) {
      create("orders/%23" + item + order, "{\"item\":\"" + item + "\"}");
      expected.add("shipping orders/#" + item + order + " " + item);
    }
    Wait.untilAsserted(
        "the workers have done their work",
        PATIENCE,
        () -> {
          assertThat(mailer.lines()).contains("sending " + item);
          assertThat(Stream.concat(pool.get(0).lines().stream(), pool.get(1).lines().stream()))
              .containsAll(expected);
          assertThat(api().get("/v1/readers/shipper/orders/%23" + item + 4).expect(200).body())
              .isNotEqualTo("-1");
        });
  }

  private static Program worker(String heading) throws IOException {
    return programs.worker(heading, https(proxy), "");
  }

  private static Program recipe(String heading) throws IOException {
    return recipe(heading, https(proxy), "");
  }

  private static Program recipe(String heading, String url, String setup) throws IOException {
    return programs.recipe(heading, url, setup);
  }

  private static String client(String heading, String language, String url) throws IOException {
    return blocks("use/clients.md", heading, language).getFirst().replace(PRINTED, url);
  }

  /** Returns an address of the proxy for one program. */
  private static String relay(boolean breaksFirstPage) throws IOException {
    relays.add(new TcpRelay(proxy));
    if (breaksFirstPage) {
      relays.getLast().breakAfter(200_000);
    }
    return https(relays.getLast().port());
  }

  private static Page openModule(String url) throws IOException {
    Page page = open(url);
    Path library = PrintedPrograms.LIBRARIES.resolve("node_modules/replog/dist");
    page.route(
        url + "/replog/*",
        route ->
            route.fulfill(
                new Route.FulfillOptions()
                    .setPath(library.resolve(route.request().url().replaceFirst(".*/", "")))));
    page.evaluate(
        "async (source) => { window.chat = await import(URL.createObjectURL(new Blob([source], {"
            + " type: 'text/javascript' }))); }",
        client("Browser", "js", url).replace("/replog/", url + "/replog/"));
    page.unrouteAll();
    return page;
  }

  private static Page open(String url) {
    Page page = chromium.open(URI.create(url + "/health/liveness"), 800, ColorScheme.LIGHT);
    page.setDefaultTimeout((double) PATIENCE.toMillis());
    return page;
  }

  private static void create(String name, String body) {
    assertThat(api().send("PUT", "/v1/stream/" + name, JSON, body.getBytes(UTF_8)).status())
        .isIn(200, 201);
  }

  private static NodeApi api() {
    return cluster.awaitActive().api();
  }

  private static String https(int port) {
    return "https://127.0.0.1:" + port;
  }
}
