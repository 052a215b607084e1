package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.assertions.LocatorAssertions.HasCountOptions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Append;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares the states that the dashboard shows with faults and real appends, in a browser. */
@Timeout(120)
@Tag("slow")
class DashboardHeaderIT {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final int START_DELAY_MS = 200;

  /** Each fault at its worst, by the names of the controls in a node's card of faults. */
  private static final List<Map<String, ?>> FAULTS =
      List.of(
          Map.of("delayMs", 600_000),
          Map.of("errorRate", 1, "errorPhase", "before"),
          Map.of("errorRate", 1, "errorPhase", "after"),
          Map.of("drop", 1),
          Map.of("partitionedFrom", List.of("master-0", "secondary-0", "secondary-1")),
          Map.of("diskFull", true),
          Map.of("fsyncDelayMs", 600_000));

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Chromium chromium;
  private static TestCluster cluster;
  private final List<Page> pages = new ArrayList<>();
  private Page page;

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
    cluster = TestCluster.with(processes).delaysMs(0, START_DELAY_MS).faults().make().start();
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @BeforeEach
  void openTheMastersPage() {
    page = open(cluster.master(), "");
    awaitGreen();
  }

  @AfterEach
  void assertNoPageErrors() {
    pages.forEach(Chromium::closeWindow);
    cluster.nodes().forEach(DashboardHeaderIT::endFaults);
    // the browser itself logs the requests that a stopped node has not answered
    assertThat(chromium.newErrors()).allMatch(text -> text.startsWith("Failed to load resource"));
  }

  @Test
  void theHeaderSaysThatAppendsWaitAndWhy() {
    Map.of(
            "{\"errorRate\":1}", "is missing on secondary-0 and secondary-1",
            "{\"fsyncDelayMs\":600000}", "no majority has fsynced entry")
        .forEach(
            (fault, why) -> {
              cluster.secondaries().forEach(node -> node.api().put("/faults", fault).expect(200));
              CompletableFuture<Boolean> append = append();
              assertThat(state(page).locator(".bad")).containsText(why, withinTheLimit());
              assertThat(state(page)).containsText("appends wait");
              assertThat(append).isNotDone();

              cluster.secondaries().forEach(DashboardHeaderIT::endFaults);
              awaitGreen();
            });
  }

  @Test
  void moreWaitingAppendsThanTheBrowserHasConnectionsLeaveThePageUsable() {
    Locator card = page.locator("[data-faults=secondary-0]");
    card.locator("[name=errorRate]").selectOption("1");
    assertThat(page.locator("[data-node=secondary-0].warn")).containsText("injected fault");
    long before = cluster.api().cluster().number("lastSequence");
    Page otherTab = page.context().newPage();
    otherTab.setViewportSize(400, 200); // needs less CPU time
    otherTab.navigate(cluster.master().url().toString());
    assertThat(otherTab.locator("[data-node=master-0]")).isVisible();
    otherTab.locator("#example").dispatchEvent("click");
    assertThat(otherTab.locator("#answers .waiting .sequence")).hasCount(1);
    otherTab.locator("[data-view=streams]").dispatchEvent("click");
    page.locator("#example").click(new Locator.ClickOptions().setClickCount(7));

    Locator results = page.locator("#answers .result");
    assertThat(page.locator("#answers .waiting .sequence")).hasCount(6);
    assertThat(state(page)).containsText("takes appends");
    card.getByText("End faults").click();

    assertThat(results.locator(".ok")).hasCount(6);
    assertThat(results.first()).containsText("201");
    assertThat(results.last()).containsText("has its copies");
    assertThat(otherTab.locator("#answers")).containsText("has its copies");
    assertThat(cluster.api().cluster().number("lastSequence")).isEqualTo(before + 8);
  }

  @Test
  void storageSaysThatDisksAreStalled() {
    page.locator("[data-view=storage]").click();
    cluster
        .secondaries()
        .forEach(node -> node.api().put("/faults", "{\"fsyncDelayMs\":600000}").expect(200));
    var _ = append();

    for (TestNode node : cluster.secondaries()) {
      assertThat(disk(page, node).locator(".bad")).containsText("disk stalled");
      assertThat(disk(page, node)).not().containsText("in order");
    }
    Chromium.assertAccessibleAtEverySize(page, "stalled-disks");
    page.setViewportSize(320, 480);
    page.locator("#erasure").scrollIntoViewIfNeeded();
    assertThat(Chromium.isInView(page.locator("[data-view=storage]"))).isTrue();
  }

  @Test
  void thePageOfASecondaryBlamesOnlyTheMasterThatIsAway() {
    Page other = open(cluster.secondary(1), "?w=2");
    assertThat(state(other)).containsText("takes appends");
    cluster.master().process().kill();
    try {
      assertThat(other.locator("#problems"))
          .containsText(Pattern.compile("master-0 is away.*RemedyStart the masters"));
      assertThat(other.locator("#logs thead")).containsText("secondary-0not known");
      assertThat(other.locator("#w input:checked")).hasValue("2");
      other.locator("[data-view=storage]").click();
      assertThat(disk(other, cluster.secondary(0)))
          .containsText(Pattern.compile("not known.*master-0 is away"));
    } finally {
      cluster.master().start();
    }
    awaitGreen();
  }

  @Test
  void aPageThatOpensWhileAnAppendWaitsIsNeverGreen() {
    cluster
        .secondaries()
        .forEach(node -> node.api().put("/faults", "{\"errorRate\":1}").expect(200));
    cluster.api().append(Append.of("uncommitted").w(1)).expect(201);
    page.addInitScript(
        """
        window.wasGreen = false;
        new MutationObserver(() => { wasGreen ||= document.querySelector('header .ok') !== null; })
          .observe(document, { subtree: true, childList: true });
        """);
    page.reload();

    assertThat(state(page)).containsText("appends wait");
    assertThat(page.evaluate("wasGreen")).isEqualTo(false);
    Chromium.assertAccessibleAtEverySize(page, "appends-wait");
  }

  @Test
  void thePageOfAFrozenMasterSaysThatItsFactsAreOld() {
    assertThat(page.locator("#facts")).containsText("3 of 3 answer");
    cluster.master().process().pause();
    try {
      assertThat(page.locator("#banner")).containsText("are old", withinTheLimit());
      assertThat(page.locator("#facts")).hasText("state✕ master-0 does not answer");
      assertThat(isGreen(page)).isFalse();
      page.locator("[data-view=storage]").click();
      assertThat(disk(page, cluster.master())).containsText("not known");
    } finally {
      cluster.master().process().resume();
    }
    awaitGreen();
    assertThat(page.locator("#banner")).isHidden();
  }

  @Test
  void endFaultsKeepsTheDelayWithWhichANodeHasStarted() {
    Locator node = page.locator("[data-node=secondary-1] .injected");
    Locator card = page.locator("[data-faults=secondary-1]");
    String setting = "Delays every entry by 0.2 s (a setting)";
    assertThat(card.locator(".fault-state")).hasText("none; the delay is a setting");
    assertThat(node).hasText(setting);

    card.locator("[name=errorRate]").selectOption("1");
    assertThat(node).hasText(new String[] {"Fault: 100 % errors", setting});
    card.getByText("End faults").click();

    assertThat(card.locator("[name=errorRate]")).hasValue("0");
    assertThat(node).hasText(setting);
    Json faults = cluster.secondary(1).api().get("/faults").json();
    assertThat(faults.number("delayMs")).isEqualTo(START_DELAY_MS);
    assertThat(faults.fraction("errorRate")).isZero();
  }

  @Test
  @Timeout(900)
  void noHeaderIsGreenWhileAnAppendDoesNotFinishAndNoNodeWhileItHasAFault() {
    assertFaultsAreAllThatTheCardOffers();
    page.locator("[data-view=storage]").click(); // the hidden cards stay current
    open(cluster.secondary(1), "?view=storage");
    for (Map<String, ?> fault : FAULTS) {
      String body = Json.object(fault);
      onEachSetOfNodes(
          body, node -> node.api().put("/faults", body).expect(200), DashboardHeaderIT::endFaults);
    }
    onEachSetOfNodes("frozen", node -> node.process().pause(), node -> node.process().resume());
    onEachSetOfNodes("killed", node -> node.process().kill(), TestNode::start);
    awaitGreen();
  }

  private void assertFaultsAreAllThatTheCardOffers() {
    Locator card = page.locator("[data-faults=master-0]");
    assertThat(card).isVisible();
    List<String> controls =
        card.locator("input, select, textarea").all().stream()
            .map(control -> control.getAttribute("name"))
            .toList();
    assertThat(controls)
        .hasSameElementsAs(FAULTS.stream().flatMap(fault -> fault.keySet().stream()).toList());
    assertThat(card.locator("[name=errorPhase] option")).hasCount(2);
    assertThat(card.locator("button")).hasText("End faults of master-0");
  }

  private void onEachSetOfNodes(String trouble, Consumer<TestNode> begin, Consumer<TestNode> end) {
    for (List<TestNode> nodes :
        List.of(
            cluster.masters(),
            List.of(cluster.secondary(0)),
            List.of(cluster.master(), cluster.secondary(0)),
            cluster.secondaries(),
            cluster.nodes())) {
      awaitGreen();
      assertGreenMarks(cluster.nodes(), 2, TestNode.TO_START, "before " + trouble);
      nodes.forEach(begin);
      try {
        String which = trouble + " on " + nodes.stream().map(TestNode::id).toList();
        assertAnAppendSucceedsOrNoHeaderIsGreen(which);
        assertGreenMarks(nodes, 0, LIMIT, which);
      } finally {
        nodes.forEach(end);
      }
    }
  }

  /**
   * Looks at the headers only after the limit, because a header may turn green again before it. An
   * append that fails is sent again, so a header must not be green beside errors either.
   */
  private void assertAnAppendSucceedsOrNoHeaderIsGreen(String which) {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    CompletableFuture<Boolean> append = append();
    while (System.nanoTime() - deadline < 0 && !append.getNow(false)) {
      if (append.isDone() && !append.join()) {
        append = append();
      }
      page.waitForTimeout(100);
    }
    assertThat(pages.stream().anyMatch(DashboardHeaderIT::isGreen) && !append.getNow(false))
        .as("a header is green after %s with %s", LIMIT, which)
        .isFalse();
  }

  /** Counts on each page the green states of each node: in its card, and in its row of Storage. */
  private void assertGreenMarks(List<TestNode> nodes, int count, Duration limit, String which) {
    var options = new HasCountOptions().setTimeout((double) limit.toMillis());
    for (Page each : pages) {
      for (TestNode node : nodes) {
        Locator marks =
            each.locator("[data-node=%s].ok, [data-disk=%1$s] .ok".formatted(node.id()));
        assertThatCode(() -> assertThat(marks).hasCount(count, options))
            .as("%s at %s, %s", node.id(), each.url(), which)
            .doesNotThrowAnyException();
      }
    }
  }

  /** Waits until all nodes work, so that no case profits from the trouble of the one before. */
  private void awaitGreen() {
    cluster.awaitWhole();
    Wait.until(
        "all nodes store an append",
        TestNode.TO_START,
        () -> cluster.api().append(Append.of("all").w("all").timeoutMs(2000)).status() == 201);
    pages.forEach(each -> assertThat(state(each).locator(".ok")).containsText("takes appends"));
  }

  /** Completes with whether the append has succeeded. */
  private static CompletableFuture<Boolean> append() {
    return cluster
        .api()
        .appendLater(Append.of("majority").w("majority"))
        .handle((answer, failure) -> failure == null && answer.status() == 201);
  }

  private Page open(TestNode node, String query) {
    pages.add(chromium.open(node.url().resolve("/" + query), 1280, ColorScheme.LIGHT));
    return pages.getLast();
  }

  private static Locator state(Page page) {
    return page.locator("#facts .state");
  }

  private static Locator disk(Page page, TestNode node) {
    return page.locator("[data-disk=" + node.id() + "]");
  }

  private static boolean isGreen(Page page) {
    return page.locator("header .ok").count() > 0;
  }

  private static ContainsTextOptions withinTheLimit() {
    return new ContainsTextOptions().setTimeout((double) LIMIT.toMillis());
  }

  private static void endFaults(TestNode node) {
    node.api().delete("/faults").expect(204);
  }
}
