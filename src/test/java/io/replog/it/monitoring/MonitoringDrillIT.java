package io.replog.it.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.RawClient;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.SegmentFiles;
import io.replog.it.harness.TcpRelay;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.trust.TestJwt;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Causes incidents under the eyes of a real {@link Prometheus}, and names the alert that each must
 * raise, and the problem that {@code status} and the dashboard's header must show. Two releases
 * share a namespace: {@code replog} has two masters and their secondaries, and {@code replog-audit}
 * has a single master with tokens and an archive. The tests build on each other, and the incidents
 * of one test happen side by side.
 */
@Tag("load")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MonitoringDrillIT {
  private static final String TOKEN = "the-token-of-the-drill";
  private static final String AUDIT_POD = "replog-audit-master-5d8f7c9b6d-x2k4p";
  private static final String EVENTS = "Accept: text/event-stream";
  private static final String ORDERS = "/v1/stream/orders";
  private static final int MAX_CONNECTIONS = 100;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private final List<TcpRelay> firewalls = new ArrayList<>();
  private final List<Expected> expected = new ArrayList<>();
  private TestCluster cluster;
  private TestNode audit;
  private Path archive;
  private Prometheus prometheus;
  private Chromium chromium;
  private int masterPods;

  /**
   * @param summary words of the alert's summary and description, of which one names the node
   */
  private record Expected(String incident, String alert, Instant due, List<String> summary) {}

  @BeforeAll
  void start() throws IOException {
    Prometheus.assumeInstalled();
    chromium = Chromium.start();
    Path released = ReleasedJar.previous(processes).path();
    startAudit();
    cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(3)
            .faults()
            .setting("REPLOG_LIMITS_CONNECTIONS", Integer.toString(MAX_CONNECTIONS))
            .make();
    Map<TestNode, String> pods = new HashMap<>(Map.of(audit, AUDIT_POD));
    for (TestNode master : cluster.masters()) {
      var firewall = new TcpRelay(master.port());
      firewalls.add(firewall);
      master.process().setVariable("REPLOG_ADVERTISE", TestNode.url(firewall.port()).toString());
      pods.put(master, newMasterPod());
    }
    declareSecondaries(2);
    cluster.secondaries().subList(0, 2).forEach(node -> pods.put(node, "replog-" + node.id()));
    for (TestNode node : cluster.nodes().subList(0, 4)) {
      node.process().setJar(released);
      node.start();
    }
    cluster.nodes().subList(0, 4).forEach(TestNode::awaitReady);
    awaitSecondaries(2);
    cluster.active().api().put(ORDERS, "[0]").expect(201);
    prometheus =
        new Prometheus(processes.newDirectory("prometheus"), pods, "replog", "replog-audit");
    prometheus.awaitScrapes();
  }

  @AfterAll
  void stop() throws IOException {
    if (chromium != null) {
      chromium.close();
    }
    if (prometheus != null) {
      prometheus.close();
    }
    for (TcpRelay firewall : firewalls) {
      firewall.close();
    }
  }

  @Test
  @Order(1)
  void routineRaisesNoAlert() throws Exception {
    TestNode third = cluster.secondary(2);
    third.start(); // it joins when the upgraded masters list it
    third.awaitLive();
    boolean hasRolledBack;
    try (var clients = new SteadyClients()) {
      Map<Integer, Set<Integer>> statuses = beginHealthyLoad(clients);

      prometheus.scrape(third, "replog-" + third.id());
      declareSecondaries(3);
      TestNode active = cluster.active();
      Stream.of(cluster.secondary(0), cluster.secondary(1), cluster.otherMaster(active), active)
          .forEach(this::upgrade);
      awaitSecondaries(3);

      TestNode crashed = cluster.active();
      crashed.process().kill();
      cluster.awaitActive();
      crashed.start();
      cluster.awaitWhole();
      hasRolledBack = crashed.process().output().contains("rolled back");

      declareSecondaries(2);
      cluster.active().api().delete("/secondaries/" + third.id());
      awaitSecondaries(2);
      for (TestNode surplus : List.of(third, crashed)) {
        prometheus.forget(surplus);
        surplus.process().stop();
      }
      // longer than the alerts on responses wait
      Thread.sleep(Prometheus.minutes(6));
      startInNewPod(crashed);
      cluster.masters().forEach(master -> assertShows(master));
      statuses.forEach((usual, got) -> assertThat(got).contains(usual));
    }
    Thread.sleep(Prometheus.minutes(6)); // an idle cluster
    cluster.masters().forEach(master -> assertShows(master));
    assertShows(audit);

    assertThat(prometheus.history("ALERTS{alertstate=\"firing\"}"))
        .filteredOn( // the alert is right if the crash has hit an append that was not committed
            alert -> !(hasRolledBack && alert.text("alertname").equals("ReplogEntriesRolledBack")))
        .isEmpty();
    assertThat(prometheus.brokenRules()).isEmpty();
  }

  @Test
  @Order(2)
  void whatClientsFeelRaisesAnAlert() throws Exception {
    TestNode active = cluster.active();
    TestNode standby = cluster.otherMaster(active);
    TestNode stuck = cluster.secondary(1);
    List<Set<Integer>> unavailable = new ArrayList<>();
    try (var clients = new SteadyClients()) {
      blockMasters(true);
      unavailable.add(clients.repeat(() -> standby.api().get(ORDERS + "?offset=now").status()));
      Set<Integer> writes = clients.repeat(() -> standby.api().append("lost").status());
      expect("a firewall, for reads", "RequestsFail", prometheus.pod(standby), "stream-read");
      expect("a firewall, for writes", "RequestsFail", prometheus.pod(standby), "append");

      stuck.api().put("/faults", "{\"delayMs\":3600000}").expect(200);
      active.api().append(Append.of("waits").w("all").timeoutMs(1000)).expect(202);
      expect("a secondary stores nothing", "SecondaryFallsBehind", stuck.id());

      clients.hold(MAX_CONNECTIONS, stuck, RawClient.request("GET /messages", TOKEN, EVENTS, ""));
      expect("too many connections", "LimitNear", prometheus.pod(stuck), "connections");

      clients.hold(4, audit, RawClient.request("GET /cluster/events", TOKEN, EVENTS, ""));
      unavailable.add(
          clients.repeat(
              () ->
                  audit
                      .api()
                      .post("/v1/poll?wait=0", "{\"streams\":{\"none\":\"now\"}}")
                      .status()));
      expect("too many followers", "LimitNear", AUDIT_POD, "followers");

      clients.hold(20, audit, RawClient.request("GET /v1/stream/large", TOKEN, "Accept: */*", ""));
      Set<Integer> uploads = clients.repeat(() -> upload("/v1/stream/none").status());
      expect("slow readers fill the memory", "LimitNear", AUDIT_POD, "memory");

      spoilOldestArchivedObject();
      unavailable.add(clients.repeat(() -> audit.api().get("/messages?from=1&limit=1").status()));
      expect("the archive fails reads", "RequestsFail", AUDIT_POD, "route read");

      String expired = TestJwt.sign("{'exp':1700000000,'replog':{'read':['large']}}");
      var user = new NodeApi(audit.url(), expired);
      Set<Integer> denied = clients.repeat(() -> user.get("/v1/stream/large").status());
      expect("tokens have expired", "RequestsDenied", AUDIT_POD, "stream-read");

      awaitExpectedAlerts();
      assertThat(unavailable).allSatisfy(statuses -> assertThat(statuses).contains(503));
      assertThat(uploads).contains(503);
      assertThat(writes).isNotEmpty().isSubsetOf(503, 504);
      assertThat(denied).containsExactly(401);
      assertThat(active.api().status(stuck.id())).isEqualTo("HEALTHY");

      // what the runbooks tell an operator to look for
      String stall = stuck.id() + " stores nothing";
      String fault = stuck.id() + " has an injected fault: delay 3600000 ms";
      String connections = stuck.id() + " (nears|has reached) its limit of connections";
      assertShows(
          audit,
          "The archive has a gap",
          "master-0 has reached its limit of followers",
          "master-0 (nears|has reached) its limit of memory");
      assertThat(standby.process().output())
          .contains("a request failed route=append", "route=stream-read", "could not forward");
      assertThat(stuck.process().output()).contains("evicted a connection");
      assertThat(audit.process().output())
          .contains("problem=archive-unavailable token=drill", "rejected credentials", "expired")
          .contains("most followers at replog.limits.streams token=drill followers=4")
          .doesNotContain(TOKEN, expired);
      assertThat(audit.api().get("/prometheus").body()).doesNotContain(TOKEN, expired, "large");
      assertThat(processes.run("status", "--url", active.url().toString()).out())
          .containsPattern(stuck.id() + " uses \\d+ % of its limit of connections");
      blockMasters(false);
      for (TestNode master : cluster.masters()) {
        assertThat(assertShows(master, stall, connections, fault))
            .contains(stuck.id() + " delays every entry by 3600000 ms");
      }
    } finally {
      blockMasters(false);
    }
  }

  @Test
  @Order(3)
  void whatNodesSufferRaisesAnAlert() {
    TestNode damaged = cluster.secondary(1);
    damaged.process().kill();
    SegmentFiles.flip(SegmentFiles.last(damaged), 200);
    damaged.start();
    damaged.awaitReady();
    awaitSecondaries(2);
    expect("a start repairs damage", "DamageFound", prometheus.pod(damaged));

    TestNode deposed = cluster.active();
    prometheus.forget(deposed);
    String cutOff = "{\"partitionedFrom\":[\"secondary-0\",\"secondary-1\"]}";
    deposed.api().put("/faults", cutOff).expect(200);
    deposed.api().append(Append.of("alone").w(1)).expect(201);
    deposed.process().kill();
    cluster.awaitActive().api().append(Append.of("instead").w("majority")).expect(201);
    deposed.start();
    Wait.until(
        "the old master rolls back",
        TestNode.TO_LOAD,
        () -> deposed.process().output().contains("rolled back"));
    prometheus.scrape(deposed, newMasterPod());
    expect("a new pod begins with a rollback", "EntriesRolledBack", prometheus.pod(deposed));
    awaitExpectedAlerts();

    deposed.process().kill();
    expect("the only standby is dead", "NodeDown", prometheus.pod(deposed));
    assertShows(cluster.otherMaster(deposed), deposed.id() + " does not answer");
    for (int crashes = 0; crashes < 3; crashes++) {
      audit.process().kill();
      audit.start();
      audit.awaitReady();
      String seen =
          "changes(process_start_time_seconds{pod=\"%s\"}[1h]) > %d".formatted(AUDIT_POD, crashes);
      Wait.until(
          "Prometheus sees the new process",
          TestNode.TO_START,
          () -> !prometheus.history(seen).isEmpty());
    }
    expect("a single master keeps crashing", "NodeRestarts", AUDIT_POD);
    awaitExpectedAlerts();
  }

  @Test
  @Order(4)
  void everyPanelShowsItsOwnRelease() throws IOException {
    Json dashboard =
        Json.parse(Files.readString(Path.of("helm/replog/files/grafana-dashboard.json")));
    List<String> empty = new ArrayList<>();
    for (Json panel : dashboard.list("panels")) {
      List<Json> series = new ArrayList<>();
      for (Json target : panel.list("targets")) {
        series.addAll(
            prometheus.history(
                target
                    .text("expr")
                    .replace("$namespace", "replog")
                    .replace("${release}", "replog")
                    .replace("$__rate_interval", "12s")));
      }
      assertThat(series).noneMatch(one -> one.has("pod") && one.text("pod").equals(AUDIT_POD));
      if (series.isEmpty()) {
        empty.add(panel.text("title"));
      }
    }
    assertThat(empty).containsExactly("Stream that holds retention back");
    assertThat(prometheus.history("ALERTS{alertname=\"ReplogTwoWritable\",alertstate=\"firing\"}"))
        .isEmpty();
    String added = "{__name__=~\"replog_(http|limit)_.*\"}";
    assertThat(prometheus.history("count by (pod) (%s)".formatted(added))).isNotEmpty();
    assertThat(prometheus.history("count by (pod) (%s) >= 500".formatted(added))).isEmpty();
    assertThat(prometheus.brokenRules()).isEmpty();
  }

  /**
   * Demands exactly these problems of a node's header and {@code status}, and returns the latter.
   */
  private String assertShows(TestNode node, String... problems) {
    try (var shown =
        new ShownProblems(processes, chromium, node, node.equals(audit) ? TOKEN : null)) {
      String status = shown.await(problems);
      assertThat(status + shown.page.content()).doesNotContain(TOKEN);
      return status;
    }
  }

  /** Starts a node whose first entries are only in its archive, and that has a large append. */
  private void startAudit() throws IOException {
    Path files = Files.createDirectories(processes.newDirectory("audit"));
    archive = files.resolve("archive");
    TestCluster alone =
        TestCluster.with(processes)
            .secondaries(0)
            .token(TOKEN)
            .setting("REPLOG_CLUSTER_SECRET_FILE", secret(files, "cluster", "s".repeat(44)))
            .setting("REPLOG_AUTH_TOKENS_FILE", secret(files, "tokens", "drill operate " + TOKEN))
            .setting("REPLOG_AUTH_JWT_SECRET_FILE", secret(files, "jwt", TestJwt.SECRET))
            .setting("REPLOG_AUTH_OPEN_METRICS", "true")
            .setting("REPLOG_TLS_REQUIRED", "false")
            .setting("REPLOG_LIMITS_STREAMS", "4")
            .setting("REPLOG_LIMITS_SLOW_READER", "1h")
            .setting("REPLOG_ARCHIVE_URL", "file://" + archive)
            .setting("REPLOG_ARCHIVE_INTERVAL", "100ms")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_RETENTION_BYTES", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make();
    audit = alone.start().master();
    for (int i = 0; i < 8; i++) {
      audit.api().append(i + "m".repeat(600_000)).expect(201);
    }
    Wait.until(
        "retention removes the first entry",
        TestNode.TO_LOAD,
        () -> audit.api().cluster().number("firstSequence") > 1);
    audit.api().send("PUT", "/v1/stream/large", "image/png", new byte[3 << 20]).expect(201);
  }

  private static String secret(Path directory, String name, String line) throws IOException {
    return Files.writeString(directory.resolve(name), line).toString();
  }

  /** Nodes no longer reach the masters. Replication goes on, since the masters connect for it. */
  private void blockMasters(boolean blocked) throws IOException {
    for (TcpRelay firewall : firewalls) {
      firewall.setBlocked(blocked);
    }
  }

  private Answer upload(String path) {
    return audit.api().send("POST", path, "image/png", new byte[3 << 20]);
  }

  private void spoilOldestArchivedObject() throws IOException {
    try (Stream<Path> files = Files.walk(archive)) {
      String firstEntry = "-%020d-".formatted(1);
      files
          .filter(object -> object.getFileName().toString().contains(firstEntry))
          .forEach(object -> SegmentFiles.flip(object, 100_000));
    }
  }

  /** Returns what each client has got so far, by the status that it usually gets. */
  private Map<Integer, Set<Integer>> beginHealthyLoad(SteadyClients clients) {
    NodeApi first = cluster.master().api();
    NodeApi second = cluster.masters().getLast().api();
    TestNode reader = cluster.secondary(0);
    byte[] follow = RawClient.request("GET " + ORDERS + "?offset=-1&live=sse", TOKEN, EVENTS, "");
    clients.repeat(
        () -> {
          try (Socket leaves = RawClient.connect(reader.port(), NodeApi.LONGEST)) {
            leaves.getOutputStream().write(follow);
            return leaves.getInputStream().read();
          }
        });
    // A worker that has only a stopped master would be an incident.
    ReplogProcess secondProcess = cluster.masters().getLast().process();
    clients.repeat(() -> shipOrders(secondProcess.isAlive() ? second : first));
    return Map.of(
        200, clients.repeat(() -> reader.api().get(ORDERS + "?offset=now").status()),
        201, clients.repeat(() -> first.append(Append.of("a").w("majority")).status()),
        204, clients.repeat(() -> second.post(ORDERS, "1").status()),
        404, clients.repeat(() -> reader.api().get("/v1/stream/none").status()),
        409,
            clients.repeat(
                () -> first.send("PUT", ORDERS, "text/csv", "a".getBytes(UTF_8)).status()),
        412, clients.repeat(() -> second.append(Append.of("a").expectedSequence(1)).status()));
  }

  /** Claims a page and finishes it. A lease that ran out would be an incident. */
  private static int shipOrders(NodeApi node) {
    Answer claim = node.post("/v1/claims/shipper?prefix=orders&wait=0&limit=100", "");
    if (claim.status() != 200) {
      return claim.status();
    }
    byte[] next = claim.json().text("next").getBytes(UTF_8);
    String from = claim.json().text("from");
    return node.send("PUT", "/v1/readers/shipper/orders", "text/plain", next, "If-Match", from)
        .status();
  }

  private void upgrade(TestNode node) {
    node.process().setJar(ReplogProcess.jar());
    if (cluster.masters().contains(node)) {
      prometheus.forget(node);
      node.process().stop();
      startInNewPod(node);
    } else {
      node.process().stop();
      node.start();
      node.awaitReady();
      prometheus.awaitScrapes();
    }
  }

  private void startInNewPod(TestNode master) {
    master.start();
    master.awaitReady();
    prometheus.scrape(master, newMasterPod());
  }

  private String newMasterPod() {
    return "replog-master-7c9b6d5d8f-%05d".formatted(masterPods++);
  }

  /** Takes effect at the next start of each master. */
  private void declareSecondaries(int count) {
    String urls =
        cluster.secondaries().stream()
            .limit(count)
            .map(node -> node.url().toString())
            .collect(Collectors.joining(","));
    cluster.masters().forEach(node -> node.process().setVariable("REPLOG_SECONDARIES", urls));
  }

  private void awaitSecondaries(int count) {
    Wait.untilAsserted(
        count + " secondaries are up to date",
        TestNode.TO_START,
        () -> cluster.active().api().assertUpToDate(count));
  }

  /** Notes that an incident has begun, and must raise this alert within 15 minutes. */
  private void expect(String incident, String alert, String... summary) {
    Instant due = Instant.now().plus(Prometheus.minutes(15));
    expected.add(new Expected(incident, "Replog" + alert, due, List.of(summary)));
  }

  private void awaitExpectedAlerts() {
    List<Expected> silent = new ArrayList<>(expected);
    List<Expected> missed = new ArrayList<>();
    expected.clear();
    Wait.until(
        "each incident has raised its alert, or is overdue",
        Prometheus.minutes(20),
        () -> {
          Instant now = Instant.now();
          List<Json> firing = prometheus.firing();
          silent.removeIf(one -> firing.stream().anyMatch(alert -> matches(alert, one)));
          silent.stream().filter(one -> now.isAfter(one.due)).forEach(missed::add);
          silent.removeAll(missed);
          return silent.isEmpty();
        });
    assertThat(missed).as("incidents without an alert, beside %s", prometheus.firing()).isEmpty();
  }

  private static boolean matches(Json alert, Expected one) {
    String text = alert.text("annotations", "summary") + alert.text("annotations", "description");
    String release = one.summary.contains(AUDIT_POD) ? "replog-audit" : "replog";
    return alert.text("labels", "alertname").equals(one.alert)
        && alert.text("labels", "release").equals(release)
        && one.summary.stream().allMatch(text::contains);
  }
}
