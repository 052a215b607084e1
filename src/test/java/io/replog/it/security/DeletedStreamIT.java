package io.replog.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.http.route.Route;
import io.replog.http.route.RouteTable;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** No token below the role operate gets the data of a deleted stream, on any route. */
@Tag("slow")
class DeletedStreamIT {
  private static final String OPERATOR = "operator-token-0123456789";
  private static final String APPENDER = "appender-token-0123456789";
  private static final String SECRET = "the-deleted-data";
  private static final String EVENTS = "text/event-stream";
  private static final List<String> QUERIES =
      List.of("", "?from=1", "?show=entries", "?show=entries&sparse=true&from=2");

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private TestCluster cluster;
  private long last;

  @Test
  void onlyAnOperatorGetsTheDataOfADeletedStream() throws Exception {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "s".repeat(40));
    Path tokens =
        Files.writeString(
            files.resolve("tokens"), "admin operate " + OPERATOR + "\napp append " + APPENDER);
    cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .token(OPERATOR)
            .setting("REPLOG_CLUSTER_SECRET_FILE", secret.toString())
            .setting("REPLOG_AUTH_TOKENS_FILE", tokens.toString())
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make()
            .start();
    NodeApi master = cluster.api();
    master.append("first").expect(201);
    master.send("PUT", "/v1/stream/dead", "text/plain", SECRET.getBytes(UTF_8)).expect(201);
    master.send("POST", "/v1/stream/dead", "text/plain", SECRET.getBytes(UTF_8)).expect(204);
    master.delete("/v1/stream/dead").expect(204);
    last = master.append("last").expect(201).sequence();
    cluster.assertEqualLogs();

    assertThat(routesWithTheSecret(APPENDER)).isEmpty();
    assertThat(routesWithTheSecret(OPERATOR))
        .containsExactlyInAnyOrder(
            "GET /messages",
            "GET /messages/{sequence}",
            "GET /frames",
            "GET /nodes/{id}/messages",
            "GET /nodes/{id}/messages/{sequence}");

    NodeApi appender = new NodeApi(master.url(), APPENDER);
    assertThat(appender.messages()).containsOnly("first", "last", "m"); // the search appends m
    Json raw = appender.get("/messages/2").expect(200).json();
    assertThat(raw.text("message")).isEmpty();
    assertThat(raw.number("epoch")).isPositive();
    assertThat(raw.list("copies")).hasSize(2);
    assertThat(tail(appender)).contains("last").doesNotContain(SECRET);
    assertThat(tail(master)).contains(SECRET);

    Path export = Files.writeString(files.resolve("export"), "{\"seq");
    Processes.Finished refused =
        processes.run(
            Map.of("REPLOG_TOKEN", APPENDER),
            "",
            "export",
            "--file=" + export,
            "--url=" + master.url());
    assertThat(refused.exitCode()).isOne();
    assertThat(refused.err()).contains("operate");
    assertThat(export).hasContent("{\"seq");
  }

  private String tail(NodeApi api) {
    return api.get("/messages?show=entries&limit=" + last, "Accept", EVENTS).expect(200).body();
  }

  private Set<String> routesWithTheSecret(String token) throws IOException {
    Set<String> found = new TreeSet<>();
    for (Route route : RouteTable.ROUTES) {
      // the operator only shows that the search works, and must not change the cluster
      if (token.equals(OPERATOR) && !route.method().equals("GET")) {
        continue;
      }
      for (TestNode node : cluster.nodes()) {
        for (String target : targets(route)) {
          if (response(new NodeApi(node.url(), token), route, target).contains(SECRET)) {
            found.add(route.name());
          }
        }
      }
    }
    return found;
  }

  private Set<String> targets(Route route) {
    Set<String> targets = new TreeSet<>();
    for (TestNode node : cluster.nodes()) {
      for (long sequence = 1; sequence <= last; sequence++) {
        String path =
            route
                .path()
                .replace("{id}", node.id())
                .replace("{sequence}", "" + sequence)
                .replaceAll("\\{\\w+}", "dead");
        QUERIES.forEach(query -> targets.add(path + query));
      }
    }
    return targets;
  }

  private static String response(NodeApi api, Route route, String target) throws IOException {
    if (route.path().equals("/cluster/events")) {
      try (InputStream endless = api.open(target, "Accept", EVENTS).body()) {
        return new String(endless.readNBytes(100), UTF_8);
      }
    } else if (route.method().equals("GET")) {
      return api.get(target).body() + api.get(target, "Accept", "application/x-ndjson").body();
    }
    String body =
        route.path().equals("/v1/poll") ? "{\"streams\":{\"dead\":\"-1\"}}" : "{\"message\":\"m\"}";
    return api.send(
            route.method(),
            target,
            "application/json",
            body.getBytes(UTF_8),
            "Prefer",
            "return=representation")
        .body();
  }
}
