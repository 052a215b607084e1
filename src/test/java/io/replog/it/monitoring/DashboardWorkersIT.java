package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.core.stream.StreamName;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the dashboard's view Workers, its header, and the way between its views, in a real browser.
 * Each test leaves no stuck stream. {@code -Ddashboard.screenshot=write} writes the manual's
 * picture.
 */
@Timeout(120)
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
class DashboardWorkersIT {
  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Chromium chromium;
  private static TestCluster cluster;
  private static NodeApi master;
  private Page page;

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
    cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(1)
            .faults() // else the browser logs the 404 of /faults
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    master = cluster.active().api();
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @AfterEach
  void assertNoPageErrors() {
    Chromium.closeWindow(page);
    assertThat(chromium.newErrors()).isEmpty();
  }

  @Test
  @Order(0)
  void anEmptyLogHasNoOldestEntry() {
    open(master.url(), "?view=storage");
    assertThat(page.locator("#oldest")).hasText("The log is empty.");
  }

  @Test
  @Order(1) // the picture shows one pool
  void twoClicksLeadToAStuckOrderWhichTheUserSkips() {
    write("orders/7", "{\"order\":7,\"item\":\"B-404\",\"id\":12345678901234567890}", "\"paid\"");
    failOnce("shipper", "orders/", "the warehouse does not answer");
    lease("shipper", "orders/7", Map.of("action", "retry", "from", "-1")).expect(204);
    failOnce("shipper", "orders/", "no item B-404 in the catalog\n    at ship (ship.js:12)");
    open(master.url(), "");

    page.locator("#stuck").getByText("1 stream stuck in shipper").click();
    page.locator("#behind").getByText("orders/7").click();

    assertThat(page.locator("#job .error")).containsText("no item B-404 in the catalog");
    assertThat(page.locator("#job")).containsText("The append that fails");
    assertThat(page.locator("#job .content"))
        .hasText("{\"order\":7,\"item\":\"B-404\",\"id\":12345678901234567890}");
    assertThat(page.locator("#backlog-now")).hasText("Now shipper · orders/*: 2");
    Chromium.assertAccessibleAtEverySize(page, "workers");
    if ("write".equals(System.getProperty("dashboard.screenshot"))) {
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("docs/images/dashboard-workers.png")));
    }

    page.locator("#skip").click();
    assertThat(page.locator("#question")).containsText("B-404");
    Chromium.assertAccessibleAtEverySize(page, "skip");
    page.keyboard().press("Enter"); // the focus is on Cancel
    assertThat(page.locator("#question")).isHidden();
    assertThat(master.get("/v1/readers/shipper/orders/7").body()).isEqualTo("-1");

    confirm("#skip");
    assertThat(page.locator("#job-result")).containsText("Skipped.");
    assertThat(page.locator("#job .content")).hasText("\"paid\"");
    assertThat(page.locator("#stuck")).not().containsText("stuck in");

    failOnce("shipper", "orders/", "the bank does not answer");
    assertThat(page.locator("#job .error")).hasText("the bank does not answer");
    assertThat(page.locator("#job-result")).isEmpty();
    confirm("#retry");
    assertThat(page.locator("#job-result")).containsText("Retried.");
    assertThat(finish("shipper", "orders/").strings("messages")).containsExactly("paid");
    assertThat(page.locator("#behind")).hasText("The workers have finished every append.");
  }

  @Test
  void everyNodeRetriesAndShowsErrorsAndAppendsAsText() {
    String name = "mail/" + MARKUP + " ?#%é+&";
    String error = MARKUP + "\n\u001b[31mred\u202e<script>alert(2)</script>";
    write(name, "\"" + MARKUP + "\\n\"");
    for (TestNode node : cluster.nodes()) {
      failOnce("<b>", "mail/", error);
      open(node.url(), "?view=workers");
      page.locator("#behind").getByText(name).click();

      assertThat(page.locator("#job .error")).isVisible();
      assertThat(page.locator("#job .error").innerText())
          .isEqualTo(MARKUP + "\n\\u001b[31mred\\u202e<script>alert(2)</script>");
      assertThat(page.locator("#job .content")).hasText("\"" + MARKUP + "\\n\"");
      assertThat(page.locator("#stuck")).containsText("1 stream stuck in <b>");
      assertThat(page.locator("body :is(img, script, b)")).hasCount(0);
      confirm("#retry");
      assertThat(page.locator("#job-result")).containsText("Retried.");
    }
    assertThat(finish("<b>", "mail/").number("attempt")).isEqualTo(4);
  }

  @Test
  @Order(Integer.MAX_VALUE - 2) // the header keeps the dropped appends
  void parkedDeferredAndDroppedJobsCountApartAndTheUserEndsTheirWaits() {
    String timer = "hooks/" + MARKUP;
    write(timer, "\"remind\"");
    endLease(Map.of("action", "defer", "delayMs", 1_830_000));
    open(cluster.secondary(0).url(), "?view=workers&reader=caller&prefix=hooks/");
    Locator header = page.locator("#stuck");
    Locator state = page.locator("#pools .chosen .state");
    assertThat(header).containsText("1 job deferred in caller");
    assertThat(header.locator(":is(.bad, .warn):has-text('caller')")).hasCount(0);
    assertThat(state).containsText(Pattern.compile("nothing due.*1 deferred"));
    assertThat(page.locator("#behind")).containsText(Pattern.compile("due in (30|29) min"));

    for (String name : List.of("hooks/retry", "hooks/skip", "hooks/lose")) {
      write(name, "\"first\"", "\"second\"");
      endLease(Map.of("action", "park", "error", MARKUP));
    }
    assertThat(header.locator(".bad")).containsText("3 jobs parked in caller");
    assertThat(header).not().containsText("Nothing is stuck");
    assertThat(state).containsText("3 parked");
    assertThat(state.locator(".ok")).hasCount(0);

    master.delete("/v1/stream/hooks/lose").expect(204);
    assertThat(header).containsText("2 appends dropped in caller");
    assertThat(page.locator("#behind-count")).hasText("3 streams, 2 parked, 1 deferred");
    choose("hooks/retry");
    assertThat(page.locator("#job .error")).hasText(MARKUP);
    assertThat(page.locator("body :is(img, script, b)")).hasCount(0);
    Chromium.assertAccessibleAtEverySize(page, "jobs");
    assertThat(page.locator("#job .figures")).containsText(Pattern.compile("waits\\d+ s"));
    parkAgainBeforeThePageLooks();
    confirm("#retry");
    assertThat(page.locator("#job-result")).containsText("Retried.");
    assertThat(finish("caller", "hooks/").number("attempt")).isEqualTo(1);
    assertThat(finish("caller", "hooks/").strings("messages")).containsExactly("second");

    // a finished stream leaves the list, which moves the other rows
    assertThat(page.locator("#behind-count")).hasText("2 streams, 1 parked, 1 deferred");
    choose("hooks/skip");
    confirm("#skip");
    assertThat(page.locator("#job-result")).containsText("Skipped.");
    assertThat(finish("caller", "hooks/").strings("messages")).containsExactly("second");

    assertThat(page.locator("#behind-count")).hasText("1 stream, 1 deferred");
    choose(timer);
    assertThat(page.locator("#retry")).hasText("Run now …");
    assertThat(page.locator("#skip")).isDisabled();
    confirm("#retry");
    assertThat(page.locator("#job-result")).containsText("The job is due.");
    assertThat(finish("caller", "hooks/").strings("messages")).containsExactly("remind");

    assertThat(state).hasText("! 2 appends dropped");
    assertThat(page.locator("#behind")).containsText("No other append waits.");
    assertThat(header).not().containsText(Pattern.compile("parked|deferred"));
  }

  /** The job then has the same state, position and attempt as before the retry. */
  private void parkAgainBeforeThePageLooks() {
    page.route(
        "**/v1/leases/**",
        route -> {
          var retried = route.fetch();
          endLease(Map.of("action", "park", "error", "once more"));
          route.fulfill(new Route.FulfillOptions().setResponse(retried));
        });
    confirm("#retry");
    assertThat(page.locator("#job .error")).hasText("once more");
    assertThat(page.locator("#retry")).isEnabled();
    assertThat(page.locator("#job-result")).isEmpty();
    page.unrouteAll();
  }

  @Test
  @Order(Integer.MAX_VALUE - 1) // leaves stuck streams
  void aLargePoolListsParkedJobsFirstAndDeferredOnesByTimeAndOpensEveryJob() {
    for (int i = 100; i < 210; i++) {
      master.put("/v1/stream/hooks/deferred-" + i, "1").expect(201);
      endLease(Map.of("action", "defer", "delayMs", Duration.ofDays(212 - i).toMillis()));
      master.put("/v1/stream/hooks/failing-" + i, "1").expect(201);
      failOnce("caller", "hooks/", "error " + i);
    }
    write("hooks/parked", "1");
    endLease(Map.of("action", "park", "error", "given up"));
    String pool = "?view=workers&reader=caller&prefix=hooks/&stream=hooks/";
    open(cluster.secondary(0).url(), pool + "parked");

    Locator rows = page.locator("#behind tbody tr");
    assertThat(page.locator("#job .error")).hasText("given up");
    assertThat(rows.first()).containsText("hooks/parked");
    assertThat(rows.filter(new Locator.FilterOptions().setHasText("deferred")).first())
        .containsText(Pattern.compile("deferred-209.*due in 3 days"));
    assertThat(rows.getByText(Pattern.compile("failing-209|deferred-100"))).hasCount(0);

    open(cluster.secondary(0).url(), pool + "failing-209");
    assertThat(page.locator("#job .error")).hasText("error 209");
    open(cluster.otherMaster(cluster.active()).url(), pool + "deferred-100");
    assertThat(page.locator("#job .figures")).containsText("in 112 days");
  }

  @Test
  void aSkipAfterAWorkerHasMovedOnSkipsNothing() {
    write("jobs/1", "\"first\"");
    Json first = claim("runner", "jobs/");
    lease("runner", "jobs/1", Map.of("action", "fail", "lease", first.text("lease"))).expect(204);
    open(cluster.secondary(0).url(), "?view=workers&reader=runner&prefix=jobs/&stream=jobs/1");
    assertThat(page.locator("#job .content")).hasText("\"first\"");
    page.locator("#skip").click();

    master.post("/v1/stream/jobs/1", "\"second\"").expect(204);
    store("runner", first);
    assertThat(page.locator("#job .content")).hasText("\"second\"");
    page.locator("#question-yes").click();

    assertThat(page.locator("#job-result")).containsText("Nothing was changed.");
    assertThat(finish("runner", "jobs/").strings("messages")).containsExactly("second");
    ignoreErrors("412");
  }

  @Test
  void aNewStreamDoesNotShowTheAppendOfADeletedOneWithItsName() {
    write("carts/1", "\"old\"");
    open(master.url(), "?view=workers&reader=packer&prefix=carts/&stream=carts/1");
    assertThat(page.locator("#job .content")).hasText("\"old\"");

    master.delete("/v1/stream/carts/1").expect(204);
    assertThat(page.locator("#job")).containsText("nothing left to do");
    write("carts/1", "\"new\"");

    assertThat(page.locator("#job .content")).hasText("\"new\"");
  }

  @Test
  void aLongAppendIsCutUntilTheUserAsksForAll() {
    String value = '"' + "v".repeat(25_000) + "end\"";
    write("long/1", value);
    open(master.url(), "?view=workers&reader=printer&prefix=long/&stream=long/1");
    assertThat(page.locator("#job .content")).containsText("v…");

    page.locator("#job-whole").click();
    assertThat(page.locator("#job .content")).hasText(value);
    assertThat(page.locator("#job-whole")).isHidden();
  }

  @Test
  void viewsSurviveAReloadAndTheBackButtonBehindAPathPrefix() {
    page = chromium.open(URI.create("about:blank"), 1280, ColorScheme.LIGHT);
    String root = master.url() + "/";
    page.route(
        "**",
        route -> {
          String url = route.request().url();
          if (url.startsWith(root + "log/")) {
            route.resume(new Route.ResumeOptions().setUrl(url.replace(root + "log/", root)));
          } else {
            route.abort();
          }
        });
    page.navigate(root + "log/");
    assertShown("replication");
    for (String view : List.of("streams", "workers", "storage")) {
      page.locator("[data-view=" + view + "]").click();
      assertThat(page).hasURL(root + "log/?view=" + view);
      assertShown(view);
    }
    page.locator("#theme").click();

    page.reload();
    assertShown("storage");
    assertThat(page.locator("#compaction")).containsText(Pattern.compile("live.*B.*dead.*B"));
    assertThat(page.locator("#disks").getByText("in order")).hasCount(3);
    for (String view : List.of("workers", "streams", "replication")) {
      page.goBack();
      assertShown(view);
    }
    assertThat(page).hasURL(root + "log/?theme=dark");
  }

  @Test
  @Order(Integer.MAX_VALUE) // ends the masters
  void withoutAMasterEveryViewSaysWhatIsUnknown() {
    open(cluster.secondary(0).url(), "?view=workers");
    assertThat(page.locator("#stuck li")).not().hasCount(0);
    assertThat(page.locator("#facts .copies")).containsText("2 of 2 answer,");
    cluster.masters().forEach(node -> node.process().kill());

    assertThat(page.locator("#pools")).containsText("No master leads now");
    assertThat(page.locator("#facts .copies")).containsText("old: 2 of 2 answered master-");
    page.locator("[data-view=storage]").click();
    assertThat(page.locator("#compaction")).hasText("Unknown, because no master leads now.");
    assertThat(page.locator("[data-disk=secondary-0]")).containsText("in order");
    assertThat(page.locator("#disks")).containsText("does not answer");
    page.locator("#stuck").getByText("No master leads: master-0 and master-1 are away").click();
    assertShown("replication");
    ignoreErrors("404|50[23]");
  }

  private void open(URI node, String query) {
    if (page != null) {
      Chromium.closeWindow(page);
    }
    page = chromium.open(node.resolve("/" + query), 1280, ColorScheme.LIGHT);
  }

  private void choose(String stream) {
    page.locator("#behind a").getByText(stream).click();
    assertThat(page.locator("#h-job")).hasText(stream);
  }

  private void confirm(String button) {
    page.locator(button).click();
    page.locator("#question-yes").click();
  }

  private void assertShown(String view) {
    assertThat(page.locator("#views [aria-current]")).hasAttribute("data-view", view);
    Locator shown = page.locator(".view:has(section:visible)");
    assertThat(shown).hasId("view-" + view);
  }

  /** Ignores the browser's own messages about responses with these statuses. */
  private void ignoreErrors(String statuses) {
    Chromium.closeWindow(page);
    assertThat(chromium.newErrors())
        .allMatch(text -> text.matches("(?s).*status of (" + statuses + ") .*"));
  }

  private static void write(String name, String... appends) {
    String path = "/v1/stream/" + StreamName.toPath(name);
    master.put(path, "").expect(201);
    for (String append : appends) {
      master.post(path, append).expect(204);
    }
  }

  private static Json claim(String reader, String prefix) {
    String path = "/v1/claims/" + StreamName.toPath(reader) + "?lease=600000&prefix=" + prefix;
    return master.post(path, "").expect(200).json();
  }

  /** Claims a page, and fails it with a pause that only a retry ends in time. */
  private static void failOnce(String reader, String prefix, String error) {
    Json claimed = claim(reader, prefix);
    var body =
        Map.of(
            "action", "fail", "lease", claimed.text("lease"), "error", error, "pauseMs", 300_000);
    lease(reader, claimed.text("name"), body).expect(204);
  }

  /** Claims a page of the pool {@code caller}, and ends its lease with this action. */
  private static void endLease(Map<String, ?> action) {
    Json claimed = claim("caller", "hooks/");
    Map<String, Object> body = new HashMap<>(action);
    body.put("lease", claimed.text("lease"));
    lease("caller", claimed.text("name"), body).expect(204);
  }

  private static Answer lease(String reader, String name, Map<String, ?> body) {
    return master.post("/v1/leases/" + pathOf(reader, name), Json.object(body));
  }

  private static Json finish(String reader, String prefix) {
    Json claimed = claim(reader, prefix);
    store(reader, claimed);
    return claimed;
  }

  private static void store(String reader, Json claimed) {
    master
        .put("/v1/readers/" + pathOf(reader, claimed.text("name")), claimed.text("next"))
        .expect(204);
  }

  private static String pathOf(String reader, String name) {
    return StreamName.toPath(reader) + "/" + StreamName.toPath(name);
  }
}
