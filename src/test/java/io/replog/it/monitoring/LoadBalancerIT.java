package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.HaProxy;
import io.replog.it.harness.HaProxy.Frontend;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the dashboard and {@code status} behind HAProxy, which leads to two masters in turn. */
@Timeout(400)
@Tag("slow")
class LoadBalancerIT {
  /** Counts the drawings of the header, and keeps each different text of its state and node. */
  private static final String WATCH_HEADER =
      """
      async () => {
        const { onCluster } = await import('./pages/cluster.js');
        Object.assign(window, { drawings: 0, headers: new Set() });
        const text = (selector) => document.querySelector(selector).textContent;
        onCluster(() => {
          drawings++;
          headers.add(`${text('#self')} ${text('#facts .state dd')}`);
        });
      }
      """;

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private static Chromium chromium;

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @Test
  void bothAreRightWhicheverNodeGetsARequest() throws IOException {
    TestCluster cluster = plan().make().start();
    try (HaProxy balancer = before(cluster, Frontend.HTTP_1)) {
      assertStatusIsRight(cluster, balancer);
      Page page = chromium.open(balancer.url(), 1280, ColorScheme.LIGHT);
      assertDashboardIsRight(cluster, page);
      assertThat(chromium.newErrors()).isEmpty();

      String own = page.locator("#self").textContent();
      TestNode killed = cluster.masters().get(own.equals("master-0") ? 0 : 1);
      killed.process().kill();
      assertThat(page.locator("#self")).hasText(cluster.otherMaster(killed).id());
      assertThat(page.locator("[data-node=" + own + "]")).containsText("does not answer");
      assertThat(page.locator("#facts")).containsText("takes appends");
      Chromium.closeWindow(page);
      assertThat(chromium.newErrors()).allMatch(text -> text.matches("(?s).*(50[23]|ERR_).*"));
    }
  }

  @Test
  void bothAreRightWhileTheActiveMasterRunsTheLastRelease() throws IOException {
    TestCluster cluster = plan().make();
    cluster.master().process().setJar(ReleasedJar.previous(processes).path());
    cluster.master().start();
    cluster.secondaries().forEach(TestNode::start);
    cluster.master().awaitReady();
    TestNode upgraded = cluster.otherMaster(cluster.master());
    upgraded.start();
    cluster.awaitWhole();
    try (HaProxy byConnection = before(cluster, Frontend.TCP);
        HaProxy balancer = before(cluster, Frontend.HTTP_1)) {
      assertStatusIsRight(cluster, byConnection);
      assertStatusIsRight(cluster, balancer);
      Page page = chromium.open(URI.create("about:blank"), 1280, ColorScheme.LIGHT);
      page.route("**/pages/*", route -> serveFrom(upgraded, route));
      page.navigate(balancer.url().toString());
      assertDashboardIsRight(cluster, page);
      Chromium.closeWindow(page);
      assertThat(chromium.newErrors()).isEmpty();
    }
  }

  private TestCluster.Plan plan() {
    return TestCluster.with(processes).masters(2).faults();
  }

  private HaProxy before(TestCluster cluster, Frontend frontend) throws IOException {
    return HaProxy.start(
        processes, frontend, cluster.masters().stream().map(TestNode::port).toList());
  }

  private static void serveFrom(TestNode node, Route route) {
    String url = node.url() + URI.create(route.request().url()).getPath();
    route.fulfill(
        new Route.FulfillOptions().setResponse(route.fetch(new Route.FetchOptions().setUrl(url))));
  }

  /** Runs the command until each master has got its first request once. */
  private void assertStatusIsRight(TestCluster cluster, HaProxy balancer) {
    TestNode active = cluster.awaitActive();
    TestNode standby = cluster.otherMaster(active);
    Wait.until(
        "the master hears the standby",
        TestNode.TO_START,
        () -> active.api().cluster().has("masters"));
    for (TestNode first : cluster.masters()) {
      Wait.until(
          first.id() + " is next",
          TestNode.TO_START,
          () -> nextNode(balancer).equals(cluster.otherMaster(first).id()));
      Processes.Finished status = processes.run("status", "--url", balancer.url().toString());
      assertThat(status.exitCode()).as(status.err()).isZero();
      assertThat(status.out())
          .containsPattern("URL\\R" + first.id())
          .containsPattern(active.id() + " +MASTER +HEALTHY +\\d.* " + active.url())
          .containsPattern(standby.id() + " +STANDBY +HEALTHY +\\d.* " + standby.url())
          .doesNotContain("does not answer");
    }
  }

  /** Takes one turn of the balancer, with a new connection. */
  private String nextNode(HaProxy balancer) {
    String url = balancer.url() + "/cluster";
    return Json.parse(processes.shell(Map.of(), "curl -sS " + url).out()).text("node");
  }

  private static void assertDashboardIsRight(TestCluster cluster, Page page) {
    assertThat(page.locator("#facts")).containsText("takes appends");
    page.evaluate(WATCH_HEADER);
    for (int delay = 1; delay <= 4; delay++) {
      for (TestNode chosen : cluster.masters()) {
        assertFaultReachesOnly(chosen, cluster, page, delay);
      }
    }
    page.waitForFunction("() => drawings >= 100");
    assertThat((List<?>) page.evaluate("[...headers]"))
        .singleElement()
        .asString()
        .endsWith("takes appends");
  }

  private static void assertFaultReachesOnly(
      TestNode chosen, TestCluster cluster, Page page, int delay) {
    Locator card = page.locator("[data-faults=" + chosen.id() + "]");
    card.locator("[name=delayMs]").fill(Integer.toString(delay));
    card.locator("[name=delayMs]").blur();
    awaitDelay(chosen, delay);
    assertThat(delayOf(cluster.otherMaster(chosen))).isZero();
    card.getByText("End faults").click();
    awaitDelay(chosen, 0);
  }

  private static void awaitDelay(TestNode node, int delay) {
    Wait.until(
        node.id() + " has the delay " + delay, TestNode.TO_START, () -> delayOf(node) == delay);
  }

  private static long delayOf(TestNode node) {
    return node.api().get("/faults").expect(200).json().number("delayMs");
  }
}
