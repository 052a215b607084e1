package io.replog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.options.ColorScheme;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Real programs append with no other configuration than a URL and a token. A test is skipped if its
 * program is missing; {@code .ci/run} installs all of them from Debian's packages.
 */
class RealClientsIT {
  private static final String TOKEN = "token-of-an-ordinary-client";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static TestNode node;
  private static HttpServer pages;
  private static String url;
  @TempDir Path directory;
  private Process daemon;

  @BeforeAll
  static void start() throws IOException {
    pages = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    pages.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "text/html");
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    pages.start();
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    node =
        TestCluster.with(processes)
            .secondaries(0)
            .registering()
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                Files.writeString(files.resolve("tokens"), "web append " + TOKEN).toString())
            .setting(
                "REPLOG_CLUSTER_SECRET_FILE",
                Files.writeString(files.resolve("secret"), "s".repeat(40)).toString())
            .setting("REPLOG_TLS_REQUIRED", "false")
            .setting("REPLOG_HTTP_ORIGINS", "https://Shop.example:443, " + page("APP"))
            .make()
            .master();
    node.start();
    node.awaitReady();
    url = node.url() + "/messages";
  }

  @AfterEach
  void stopDaemon() throws InterruptedException {
    if (daemon != null) {
      daemon.destroyForcibly().waitFor();
    }
  }

  @AfterAll
  static void stopPages() {
    pages.stop(0);
  }

  @ParameterizedTest
  @CsvSource({"requests, data", "httpx, content"})
  void python(String library, String text) {
    requires("/usr/bin/python3 -c 'import " + library + "'");
    run(
        "/usr/bin/python3 -c",
        """
        import os, %1$s as http
        url, auth = os.environ["URL"], ("web", os.environ["TOKEN"])
        http.post(url, auth=auth, %2$s="%1$s 1").raise_for_status()
        http.post(url, auth=auth, params={"j": True}, json={"message": "%1$s 2", "key": None}).raise_for_status()
        listed = http.get(url, auth=auth)
        assert listed.headers["Content-Encoding"] == "gzip" and "%1$s 2" in listed.json()["messages"]
        """
            .formatted(library, text));

    assertThat(messages()).containsSubsequence(library + " 1", library + " 2");
  }

  @Test
  void nodesFetch() {
    requires("node -e fetch");
    String listed =
        run(
            "node --input-type=module -e",
            """
            const headers = {Authorization: `Bearer ${process.env.TOKEN}`};
            await fetch(process.env.URL, {method: "POST", headers, body: "from fetch"});
            console.log((await (await fetch(process.env.URL, {headers})).json()).messages.includes("from fetch"));
            """);

    assertThat(listed).isEqualTo("true\n");
  }

  @Test
  void onlyAPageOfAnAllowedOriginAppends() {
    String append =
        """
        ([url, token]) => fetch(url, {
          method: "POST",
          headers: {Authorization: `Bearer ${token}`, "Content-Type": "application/json"},
          body: JSON.stringify({message: location.hostname})
        }).then(response => response.headers.get("Location"), error => error.name)
        """;
    try (Chromium browser = Chromium.start()) {
      assertThat(
              browser
                  .open(page("app"), 800, ColorScheme.LIGHT)
                  .evaluate(append, List.of(url, TOKEN)))
          .asString()
          .startsWith("/messages/");
      assertThat(
              browser
                  .open(page("other"), 800, ColorScheme.LIGHT)
                  .evaluate(append, List.of(url, TOKEN)))
          .isEqualTo("TypeError");
    }
    assertThat(messages()).contains("app.localhost").doesNotContain("other.localhost");
    assertThat(
            node.api()
                .get("/health", "Origin", "https://shop.example")
                .header("Access-Control-Allow-Origin"))
        .hasValue("https://shop.example");
  }

  @Test
  void curlThroughADefaultNginx() throws IOException {
    int port = Ports.free();
    startDaemon(
        List.of("/usr/sbin/nginx", "-e", "stderr", "-p", directory.toString(), "-c"),
        """
        daemon off; master_process off; pid pid; events {}
        http {
          access_log off; client_body_temp_path a; proxy_temp_path b;
          fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
          server { listen 127.0.0.1:%d; location / { proxy_pass %s; } }
        }
        """
            .formatted(port, node.url()));
    String curl =
        "curl -sSf --retry 9 --retry-connrefused -u web:$TOKEN " + TestNode.url(port) + "/messages";
    String message = "n".repeat(50_000); // so that the node streams the list

    run(curl + " -d", message);

    assertThat(Json.parse(run(curl + " -X", "GET")).strings("messages")).contains(message);
  }

  @Test
  void collectd() throws IOException {
    startDaemon(
        List.of("/usr/sbin/collectd", "-f", "-C"),
        """
        Hostname "shipper"
        BaseDir "%s"
        Interval 0.2
        LoadPlugin memory
        LoadPlugin write_http
        <Plugin write_http>
          <Node "replog">
            URL "%s?body=array"
            Format "JSON"
          </Node>
        </Plugin>
        """
            .formatted(directory, url.replace("//", "//web:" + TOKEN + "@")));

    Wait.untilAsserted(
        "each value is a message",
        TestNode.TO_START,
        () ->
            assertThat(messages())
                .anyMatch(
                    message -> message.matches("\\{\"values\":[^{]*\"host\":\"shipper\"[^{]*}")));
  }

  private static URI page(String host) {
    return URI.create("http://" + host + ".localhost:" + pages.getAddress().getPort() + "/");
  }

  private static void requires(String check) {
    assumeTrue(
        processes.shell(Map.of(), check).exitCode() == 0,
        "not tested, because this fails: " + check);
  }

  private static String run(String command, String argument) {
    var finished =
        processes.shell(
            Map.of("URL", url, "TOKEN", TOKEN, "ARGUMENT", argument), command + " \"$ARGUMENT\"");
    assertThat(finished.exitCode()).as(finished.err()).isZero();
    return finished.out();
  }

  private void startDaemon(List<String> command, String configuration) throws IOException {
    requires("test -x " + command.getFirst());
    List<String> all = new ArrayList<>(command);
    all.add(Files.writeString(directory.resolve("configuration"), configuration).toString());
    daemon =
        new ProcessBuilder(all)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
  }

  private static List<String> messages() {
    return node.api()
        .get("/messages", "Authorization", "Bearer " + TOKEN)
        .expect(200)
        .json()
        .strings("messages");
  }
}
