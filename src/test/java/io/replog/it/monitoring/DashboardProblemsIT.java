package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.replog.it.harness.Append;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Processes;
import io.replog.it.harness.RawClient;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.SmallDisks;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Causes incidents, and compares the dashboard's header in a real browser with {@code status}. */
@Timeout(300)
@Tag("slow")
class DashboardProblemsIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private static Chromium chromium;
  private final SmallDisks disks = new SmallDisks(processes);

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @AfterEach
  void assertNoPageErrors() {
    disks.unmount();
    // the page finds out by a 404 that faults are off
    assertThat(chromium.newErrors()).allMatch(error -> error.matches(".* 404 .*/faults:.*"));
  }

  @Test
  void aLeftoverDelayIsAFactUntilAnAppendWaitsForIt() throws Exception {
    TestCluster cluster = TestCluster.with(processes).make();
    cluster.secondary(0).process().setVariable("DELAY_MS", "2000");
    cluster.secondary(1).process().setVariable("DELAY_MS", "600000");
    cluster.start();
    assertThat(cluster.secondary(1).process().output())
        .contains("this node delays every entry node=secondary-1 delayMs=600000");

    try (var shown = through(cluster.master());
        var clients = new SteadyClients()) {
      assertThat(shown.await())
          .contains("secondary-0 delays every entry by 2000 ms")
          .contains("secondary-1 delays every entry by 600000 ms");
      assertThat(shown.page.locator("#stuck")).containsText("Nothing is stuck");
      var _ = cluster.api().appendLater(Append.of("waits"));
      // secondary-0 lags all the time, but stores entries
      clients.repeat(() -> cluster.api().append(Append.of("goes on").w("majority")).status());

      assertThat(shown.await("1 append has waited \\d+ s for secondary-1"))
          .contains("secondary-1: it answers, but has stored nothing for")
          .contains("Remedy: remove the node's delay")
          .containsPattern("If [^\n]*secondary-0 were lost now[^\n]*appends would stop")
          .containsPattern("If secondary-1 were lost now[^\n]*w=majority would go on");
      assertThat(shown.page.locator("#problems")).containsText("has stored nothing for");
      assertThat(shown.page.locator("[data-node=secondary-1].bad"))
          .containsText("Delays every entry by 600 s");
      assertThat(shown.page.locator("[data-node=secondary-1] .lagging")).isVisible();
      assertThat(shown.page.locator("[data-node=secondary-0].ok")).isVisible();
      assertFitsAPhone(shown.page, "waiting-append");
    }
  }

  @Test
  void anAppendThatTheMasterItselfDelaysIsAProblemToo() {
    TestCluster cluster =
        TestCluster.with(processes).secondaries(0).setting("DELAY_MS", "600000").make().start();
    var _ = cluster.api().appendLater(Append.of("waits"));
    try (var shown = through(cluster.master())) {
      assertThat(shown.await("1 append has waited \\d+ s for master-0"))
          .contains("master-0 delays every entry by 600000 ms")
          .contains("Remedy: restart master-0 without its delay")
          .doesNotContain("append with w=majority");
    }
  }

  @Test
  void anInjectedFaultIsAProblemAndTheRemedyOfWhatItCauses() {
    TestCluster cluster = TestCluster.with(processes).secondaries(1).faults().make().start();
    try (var shown = through(cluster.master())) {
      cluster.api().put("/faults", "{\"errorRate\":1}").expect(200);
      cluster.api().append("fails").expect(500);
      String errors = " has an injected fault: 100 % errors";
      assertThat(shown.await("master-0" + errors)).contains("Remedy: end the fault");
      assertThat(shown.page.locator("#facts .state")).containsText("appends fail");
      assertThat(
              ReleasedJar.previous(processes)
                  .run("status", "--url", cluster.master().url().toString()))
          .contains("Problem: master-0" + errors);

      cluster.api().delete("/faults").expect(204);
      cluster.secondary(0).api().put("/faults", "{\"errorRate\":1}").expect(200);
      var _ = cluster.api().appendLater(Append.of("waits"));
      String cause = "; secondary-0" + errors + ".";
      assertThat(shown.await("secondary-0" + errors, "1 append has waited \\d+ s for secondary-0"))
          .contains(cause, "Remedy: end the fault")
          .doesNotContain("delay", "append with w=majority");
      assertThat(shown.page.locator("#problems .bad")).containsText(cause + "RemedyEnd the fault");

      shown.page.locator("[data-faults=secondary-0]").getByText("End faults").click();
      assertThat(shown.page.locator("#stuck")).containsText("Nothing is stuck");
      assertThat(shown.page.locator("#facts .state")).containsText("takes appends");
    }
  }

  @Test
  void afterAHandoverTheTimelineEndsAndOneClickRepeatsTheAppend() {
    TestCluster cluster = TestCluster.with(processes).masters(2).faults().defaultTimeouts().make();
    cluster.start().awaitWhole();
    TestNode stalled = cluster.active();
    try (var shown = through(stalled)) {
      Page page = shown.page;
      assertThat(page.locator("#send")).isEnabled();
      stalled.api().put("/faults", "{\"fsyncDelayMs\":600000}").expect(200);
      page.locator("#message").fill("once");
      page.locator("#send").click();

      Locator answer = page.locator("#answers li").first();
      assertThat(answer).containsText("504");
      TestNode next = cluster.otherMaster(stalled);
      assertThat(page.locator(".verdict"))
          .hasText("! answered 504: committed in the log of " + next.id());
      assertThat(page.locator("[data-lane=secondary-0]")).containsText("durable");
      String key = answer.locator("code").textContent();
      assertThat(page.locator("#key")).hasValue(key);
      Chromium.assertAccessible(page, "unknown outcome");

      answer.getByText("Repeat").click();
      assertThat(answer).containsText("201");
      assertThat(page.locator(".verdict")).containsText("201");
      assertThat(page.locator("#message")).isEmpty();
      assertThat(next.api().messages()).containsExactly("once");
      assertThat(next.api().get("/messages/1").json().text("key")).isEqualTo(key);
    }
    assertThat(chromium.newErrors())
        .allMatch(error -> error.matches(".*status of (404|50[34]) .*"));
  }

  @Test
  void workThatANewMasterDoesNotKnowMayWaitUntilItsPoolIsForgotten() {
    TestCluster cluster = TestCluster.with(processes).secondaries(0).make().start();
    TestNode master = cluster.master();
    master.api().put("/v1/stream/orders/7", "1").expect(201);
    String next =
        master.api().post("/v1/claims/shipper?prefix=orders/", "").expect(200).json().text("next");
    master.api().put("/v1/readers/shipper/orders/7", next).expect(204);
    master.api().post("/v1/stream/orders/7", "2").expect(204);
    master.process().kill();
    master.start();
    master.awaitReady();

    try (var shown = through(master)) {
      String line =
          "Work may wait: shipper has at least 1 stream behind, and no worker has claimed at this"
              + " master";
      shown.page.locator("#stuck").getByText("Work may wait for shipper").click();
      assertThat(shown.page.locator("#pools")).containsText(line);
      assertThat(shown.page.locator("#behind")).containsText("orders/7");
      assertThat(shown.status()).contains(line);
      Chromium.assertAccessible(shown.page, "unclaimed work");

      String url = master.url().toString();
      assertThat(
              processes.run("pool", "forget", "orders/", "--reader", "shipper", "--url", url).out())
          .contains("has forgotten the pool of shipper");
      assertThat(shown.page.locator("#stuck")).containsText("Nothing is stuck");
      assertThat(shown.status()).doesNotContain("shipper");
      assertThat(master.api().get("/v1/readers/shipper/orders/7").body()).isEqualTo(next);
    }
  }

  @Test
  void theLimitOfASecondaryShowsThroughTheMasterAndItsLogNamesTheAddress() throws Exception {
    TestCluster cluster =
        TestCluster.with(processes).secondaries(1).setting("REPLOG_LIMITS_STREAMS", "4").make();
    TestNode crowded = cluster.start().secondary(0);
    try (var shown = through(cluster.master())) {
      try (var clients = new SteadyClients()) {
        clients.hold(
            4, crowded, RawClient.request("GET /cluster/events", "none", "Accept: */*", ""));

        shown.await("secondary-0 has reached its limit of followers");
        assertThat(crowded.api().get("/cluster/events").expect(503).body())
            .doesNotContain("127.0.0.1");
        assertThat(crowded.process().output())
            .contains("most followers at replog.limits.streams from=127.0.0.1 followers=4");
      }
      shown.await();
    }
  }

  @Test
  void nodesAtTheSameLimitShareOneEntry() throws Exception {
    TestCluster cluster =
        TestCluster.with(processes).setting("REPLOG_LIMITS_STREAMS", "4").make().start();
    try (var shown = through(cluster.master());
        var clients = new SteadyClients()) {
      for (TestNode crowded : cluster.secondaries()) {
        clients.hold(
            4, crowded, RawClient.request("GET /cluster/events", "none", "Accept: */*", ""));
      }
      assertThat(
              shown.await("secondary-. has reached its limit of followers \\(also secondary-.\\)"))
          .containsOnlyOnce("secondary-0 uses 100 %")
          .containsOnlyOnce("secondary-1 uses 100 %")
          .containsOnlyOnce("Remedy:");
    }
  }

  @Test
  void aDiskThatAnotherProgramFillsIsExplainedAlsoByAStandby() throws Exception {
    TestCluster cluster = TestCluster.with(processes).masters(2).faults().make();
    TestNode small = cluster.secondary(0);
    assumeTrue(disks.mount(small, "12m"), SmallDisks.NOT_PERMITTED);
    cluster.start().awaitWhole();
    TestNode active = cluster.active();
    Path filler = fill(small.data());
    for (int i = 0; i < 3; i++) {
      active.api().append(Append.of("x".repeat(900_000)).w("majority")).expect(201);
    }

    try (var shown = through(cluster.otherMaster(active))) {
      assertThat(shown.await("The disk of secondary-0 is full"))
          .containsPattern("secondary-0 +SECONDARY +SICK .* CANNOT_STORE")
          .containsPattern("Disk of secondary-0: .*\n  Other files take 1\\d.\\d MiB of this disk")
          .containsOnlyOnce("Remedy:")
          .contains("remove any other files from it. Only if neither")
          .doesNotContain("is catching up");
      assertThat(active.api().secondary(small.id()).text("state")).isEqualTo("CANNOT_STORE");
      shown.page.locator("#stuck a").click();
      assertThat(shown.page.locator("[data-disk=secondary-0]")).containsText("other files take");

      small.api().put("/faults", "{\"delayMs\":1}").expect(200);
      assertThat(shown.await("The disk of secondary-0 is full", ".* injected fault: delay 1 ms"))
          .contains("Remedy: enlarge the disk");
      assertThat(shown.page.locator("#problems")).containsText("RemedyEnlarge the disk");
      small.api().delete("/faults").expect(204);

      Files.delete(filler);
      shown.await();
    }
  }

  @Test
  void streamsThatFillAllDisksAreOneProblem() throws Exception {
    TestCluster cluster =
        TestCluster.with(processes)
            // a step would free a little, and so end the problem while the test looks at it
            .setting("REPLOG_COMPACTION_ENABLED", "false")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_RETENTION_BYTES", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make();
    for (TestNode node : cluster.nodes()) {
      assumeTrue(disks.mount(node, "16m"), SmallDisks.NOT_PERMITTED);
    }
    cluster.start().awaitWhole();
    var streams = new AtomicInteger();
    Wait.until(
        "the disks reach their reserves",
        TestNode.TO_LOAD,
        () -> {
          int status = put(cluster, streams.getAndIncrement(), 200_000);
          return status == 507 && cluster.api().cluster().list("conditions").size() == 3;
        });

    try (var shown = through(cluster.master())) {
      assertThat(shown.await("Appends have stopped: 3 disks are full"))
          .contains("Retention waits: the stream s0", "delete streams and trim the log");
      shown.page.locator("#stuck a").click();
      assertThat(shown.page.locator("#disks .meter .reserve")).hasCount(3);
      assertThat(shown.page.locator("#disks .meter.full").first()).isVisible();
      assertFitsAPhone(shown.page, "full-disks");
    }
  }

  /** A load balancer takes each of the page's files from any node. */
  @Test
  void duringAnUpgradeThePageLoadsWithFilesOfBothReleases() throws Exception {
    TestCluster cluster = TestCluster.with(processes).secondaries(1).make();
    TestNode older = cluster.secondary(0);
    older.process().setJar(ReleasedJar.previous(processes).path());
    cluster.start().awaitWhole();
    String version = cluster.api().cluster().text("version");
    assertThat(version).matches("\\d+\\.\\d+\\.\\d+.*");
    try (var shown = through(cluster.master())) {
      assertThat(shown.page.locator("[data-node=master-0] .numbers")).containsText(version);
      assertThat(shown.status())
          .contains(
              version + " on master-0", older.api().cluster().text("version") + " on secondary-0");
      for (String file : List.of("dashboard.js", "picture.js", "storage.js", "stuck.js")) {
        for (boolean isOlder : List.of(true, false)) {
          shown.page.navigate("about:blank");
          shown.page.unrouteAll();
          shown.page.route(
              url -> url.contains("/pages/") && url.endsWith("/" + file) == isOlder,
              route -> {
                String path = URI.create(route.request().url()).getPath();
                var there = new Route.FetchOptions().setUrl(older.url().resolve(path).toString());
                route.fulfill(new Route.FulfillOptions().setResponse(route.fetch(there)));
              });
          shown.page.navigate(cluster.master().url().toString());
          assertThat(shown.page.locator("#stuck")).containsText("Nothing is stuck");
          assertThat(shown.page.locator("[data-node=secondary-0].ok")).isVisible();
        }
      }
    }
  }

  private static int put(TestCluster cluster, int stream, int bytes) {
    byte[] body = "x".repeat(bytes).getBytes(UTF_8);
    return cluster.api().send("PUT", "/v1/stream/s" + stream, "text/plain", body).status();
  }

  private ShownProblems through(TestNode node) {
    return new ShownProblems(processes, chromium, node, null);
  }

  private static void assertFitsAPhone(Page page, String which) {
    Chromium.assertAccessibleAtEverySize(page, which);
    page.setViewportSize(400, 800);
    assertThat(page.locator("header").boundingBox().height).isLessThan(800 / 4.0);
  }

  private static Path fill(Path directory) {
    Path filler = directory.resolve("filler");
    try (OutputStream out = Files.newOutputStream(filler)) {
      while (true) {
        out.write(new byte[4096]);
      }
    } catch (IOException full) {
      assertThat(full).hasMessageContaining("No space left");
    }
    return filler;
  }
}
