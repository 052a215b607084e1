package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Append;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the dashboard's view Replication in a real browser. {@code -Ddashboard.screenshot=write}
 * writes the README's screenshot.
 */
@Timeout(120)
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
class DashboardIT {
  private static final Path PICTURE = Path.of("docs", "images", "dashboard.png");
  private static final Pattern NODE_DOWN =
      Pattern.compile(".*(502|ERR_CONNECTION|ERR_SOCKET_NOT_CONNECTED|ERR_INCOMPLETE).*");

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Chromium chromium;
  private static TestCluster cluster;
  private Page page;

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
    cluster = TestCluster.with(processes).faults().make().start();
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @BeforeEach
  void open() {
    page = chromium.open(cluster.master().url(), 1280, ColorScheme.LIGHT);
    assertThat(node("master-0")).containsText("healthy");
    assertThat(page.locator("#send")).isEnabled();
  }

  @AfterEach
  void assertNoPageErrors() {
    Chromium.closeWindow(page);
    releaseSecondary();
    assertThat(chromium.newErrors()).isEmpty();
  }

  /** Lets the second secondary store nothing, although it still answers. */
  private static void holdSecondary() {
    cluster.secondary(1).api().put("/faults", "{\"errorRate\":1}").expect(200);
  }

  private static void releaseSecondary() {
    cluster.secondary(1).api().delete("/faults").expect(204);
  }

  private Locator node(String id) {
    return page.locator("[data-node=" + id + "]");
  }

  private Locator lane(String id) {
    return page.locator("[data-lane=" + id + "]");
  }

  private Locator faults(String id) {
    return page.locator("[data-faults=" + id + "]");
  }

  /** Returns the cells of one sequence in the log table, one cell a node. */
  private Locator cells(long sequence) {
    return page.locator("#logs tr[data-sequence='" + sequence + "'] td");
  }

  private void choose(String w) {
    page.locator("#w input[value='" + w + "']").check(new Locator.CheckOptions().setForce(true));
  }

  private long last() {
    return cluster.api().cluster().number("lastSequence");
  }

  @Test
  void oneClickShowsAnAppendCrossTheNodes() {
    long sequence = last() + 1;
    holdSecondary();
    page.locator("#example").click();

    // the secondary's own log does not have the entry yet
    assertThat(cells(sequence).nth(2)).hasText("not yet");
    releaseSecondary();
    assertThat(awaitAnswer("201")).isEqualTo(sequence);
    assertThat(page.locator(".headline")).containsText("Entry " + sequence);
    assertThat(page.locator(".flag")).containsText("answer 201");
    assertThat(lane("secondary-0")).containsText("durable");
    assertThat(cells(sequence).nth(2)).not().hasText("not yet");
    assertThat(lane("secondary-1")).containsText("durable");
    assertThat(page.locator("#logs tr[data-sequence='" + sequence + "']"))
        .containsText("committed");
    page.locator("#events summary").click();
    for (String event :
        List.of("sequenced", "sent", "stored", "visible", "durable", "acknowledged")) {
      assertThat(page.locator("#events table")).containsText(event);
    }
  }

  private long awaitAnswer(String status) {
    Locator answer = page.locator("#answers li").first();
    assertThat(answer.locator(".result")).containsText(status);
    return Long.parseLong(answer.locator(".sequence").textContent());
  }

  @Test
  @Order(1) // the picture shows the first entry
  void anAppendThatWaitsIsShownAsWaiting() {
    cluster.secondary(1).api().put("/faults", "{\"delayMs\":4000}").expect(200);
    choose("all");
    page.locator("#message").fill("wait for the slow secondary");
    page.locator("#send").click();

    assertThat(page.locator(".headline")).containsText("waits: 2 of 3 copies");
    assertThat(lane("secondary-1")).containsText("on the way");
    if ("write".equals(System.getProperty("dashboard.screenshot"))) {
      takePicture();
    }
    awaitAnswer("201");
    assertThat(page.locator(".flag")).containsText("w=all");
    assertThat(page.locator("#say")).not().isEmpty();
  }

  private void takePicture() {
    page.setViewportSize(1280, 1040); // shows the first row of the logs too
    page.screenshot(new Page.ScreenshotOptions().setPath(PICTURE));
    try {
      assertThat(Files.size(PICTURE)).isLessThan(300_000);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Test
  void anAppendOfAnotherClientIsShownAcrossTheNodes() {
    cluster.api().append(Append.of("from elsewhere").w(1)).expect(201);
    assertThat(page.locator(".headline q")).hasText("from elsewhere");
    assertThat(lane("secondary-0")).containsText("durable");
  }

  @Test
  void theTimelineOrdersTheNodesByNumber() {
    page.route(
        Pattern.compile("/messages/\\d+$"),
        route -> {
          String entry = route.fetch().text();
          String renamed =
              entry.replace("secondary-1", "secondary-2").replace("secondary-0", "secondary-10");
          route.fulfill(
              new Route.FulfillOptions().setContentType("application/json").setBody(renamed));
        });
    page.locator("#example").click();
    assertThat(page.locator(".lane-name"))
        .hasText(new String[] {"master-0", "secondary-2", "secondary-10"});
  }

  @Test
  void aLogThatWasNotReadYetIsNotCalledEmpty() {
    page.route("**/messages?*", route -> {}); // never answered
    page.reload();
    assertThat(page.locator("#logs")).hasText("Loading …");
  }

  @Test
  void aGapInTheArchiveIsShownAsAnError() {
    String archive =
        "{\"archive\":{\"url\":\"s3://b\",\"archivedSequence\":9,\"lagMs\":0,"
            + "\"lastError\":\"the archive lacks entries 3 to 5\"},";
    String problem =
        """
        "problems":[{"kind":"ARCHIVE_FAILS","severity":"CRITICAL","nodes":[],"view":"storage",
         "summary":"The archive has a problem","cause":"a gap","remedy":"act","runbook":"there"}]\
        """;
    String view =
        archive
            + cluster
                .api()
                .get("/cluster")
                .body()
                .substring(1)
                .replace("\"problems\":", problem + ",\"own\":");
    page.route(
        "**/cluster",
        route ->
            route.fulfill(
                new Route.FulfillOptions().setContentType("application/json").setBody(view)));
    assertThat(page.locator("#facts .archived .bad")).containsText("lacks entries 3 to 5");
    page.locator("#stuck").getByText("The archive has a problem").click();
    assertThat(page.locator("#archive")).containsText("lacks entries 3 to 5");
  }

  @Test
  void presentModeShowsARejectedAppend() {
    page.locator("#present").click();
    page.locator("#quick").getByText("Disk full").click();
    awaitFaults(cluster.master(), "\"diskFull\":true");
    assertThat(node("master-0")).containsText("Fault: disk full");
    page.locator("#example").click();
    assertThat(page.locator("#answers li").first()).containsText("507");
    assertThat(page.locator("#answers li").first()).isVisible();
    page.locator("#quick").getByText("End faults").click();
    awaitFaults(cluster.master(), "\"diskFull\":false");
    ignoreErrors(".*507.*");
  }

  @Test
  void theHeaderAndTheCardShowAStalledDisk() {
    Locator delay = faults("secondary-1").locator("[name=fsyncDelayMs]");
    delay.fill("600000");
    delay.blur();
    assertThat(node("secondary-1")).containsText("Fault: fsync delay 600 s");
    choose("majority");
    page.locator("#example").click();

    assertThat(page.locator("#stuck")).containsText("secondary-1: disk stalled");
    assertThat(node("secondary-1")).containsText("disk stalled for");
    assertThat(node("secondary-1")).not().containsText("healthy");
    faults("secondary-1").getByText("End faults").click();
    assertThat(delay).hasValue("0");
    assertThat(node("secondary-1")).containsText("healthy");
  }

  @Test
  void eachNodeShowsTheEffectOfItsLoss() {
    assertThat(node("master-0")).containsText("no entry gone, appends stop");
    assertThat(node("secondary-0")).containsText("no entry gone, appends go on");
    holdSecondary();
    faults("secondary-0").locator("[name=diskFull]").check();
    awaitFaults("secondary-0", "\"diskFull\":true");
    choose("1");
    page.locator("#example").click();
    long sequence = awaitAnswer("201");

    assertThat(node("master-0"))
        .containsText("entry " + sequence + " gone (1 acknowledged), appends stop");
    faults("secondary-0").getByText("End faults").click();
    assertThat(node("master-0")).containsText("no entry gone");
  }

  @Test
  void everyControlOfTheFormHasAnEffect() {
    assertThat(page.locator("#w input:checked")).hasValue("all");
    holdSecondary();
    choose("3");
    page.locator("#j").uncheck();
    page.locator("#timeout").fill("100");
    page.locator("#key").fill("a key of mine");
    page.locator("#message").fill("by hand");
    page.keyboard().press("Enter");
    long sequence = awaitAnswer("202");
    Json record = cluster.api().poll("/messages/" + sequence).json();
    assertThat(record.text("key")).isEqualTo("a key of mine");
    assertThat(record.text("message")).isEqualTo("by hand");
    assertThat(page.locator("#answers li").first().locator(".asked")).hasText("w=3");

    choose("1");
    page.locator("#timeout").fill("");
    page.locator("#key").fill("a key of mine");
    page.locator("#message").fill("by hand");
    page.locator("#send").click();
    assertThat(awaitAnswer("201 a repetition")).isEqualTo(sequence);
    assertThat(page.locator(".verdict")).containsText("as a repetition");
    assertThat(lane("master-0")).isVisible();
    assertThat(page.locator(".flag")).hasCount(0);

    page.locator("#key").fill("a key of mine");
    page.locator("#message").fill("another");
    page.locator("#send").click();
    assertThat(page.locator("#answers li").first()).containsText("422");
    assertThat(page.locator(".verdict")).hasText("✕ a later append got 422");
    ignoreErrors(".*422.*");

    choose("all");
    page.locator("#example").click();
    page.locator("#answers [data-stop]").click();
    assertThat(page.locator("#answers li").first()).containsText("no longer waiting");
    page.locator("#linear").check();
    page.locator("#theme").click();
    assertThat(page.locator("html")).hasAttribute("data-theme", "dark");
  }

  @Test
  void messagesAreShownAsTextAndNotAsHtml() {
    String evil = "<img src=x onerror=alert(1)><script>alert(2)</script>";
    page.locator("#message").fill(evil);
    page.locator("#send").dblclick();
    long sequence = awaitAnswer("201");
    assertThat(page.locator("#append-obstacle")).isHidden();

    assertThat(cells(sequence).first()).hasText(evil);
    assertThat(page.locator(".headline q")).hasText(Pattern.compile("<img.*"));
    assertThat(page.locator("img, main script")).hasCount(0);
  }

  /**
   * In JSON, the message is longer than the relay of {@code /nodes/...} allows. The test runs last,
   * because the message stays in the log.
   */
  @Test
  @Order(Integer.MAX_VALUE)
  void aLongMessageDoesNotStopTheTable() {
    long before = cluster.api().append("before").expect(201).sequence();
    assertThat(cells(before).nth(1)).hasText("before");

    cluster.api().send("POST", "/messages", "text/plain", new byte[700_000]).expect(201);
    assertThat(cells(before + 1).nth(1)).hasText("…");
    cluster.api().append("after");

    assertThat(cells(before + 2).nth(1)).hasText("after");
    ignoreErrors(".*502.*");
  }

  @Test
  @Order(Integer.MAX_VALUE - 1)
  void longEntriesShowOnEveryNode() {
    page.navigate("about:blank");
    long last = 0;
    for (int i = 0; i < 10; i++) {
      last = cluster.api().append(i + "x".repeat(900_000)).expect(201).sequence();
    }
    page.navigate(cluster.master().url().toString());

    for (int i = 0; i < 10; i++) {
      assertThat(page.locator("#logs").getByText(i + "x".repeat(78) + "…")).hasCount(3);
      assertThat(page.locator("#logs").innerText()).doesNotContain("does not answer");
    }
    page.locator("#open-" + last).click();
    page.locator("#whole-entry summary").click();
    page.waitForFunction(
        "document.querySelector('#whole-entry pre').textContent.length === 900001");
    Chromium.closeWindow(page);
    page = chromium.open(URI.create("about:blank"), 1280, ColorScheme.LIGHT);
    for (int i = 0; i < 12; i++) {
      cluster.api().append("the other tests' pages need not read the long entries").expect(201);
    }
    ignoreErrors(".*502.*");
  }

  @Test
  void theFormAppendsOrSaysWhyNotAndKeepsARefusedText() {
    Locator message = page.locator("#message");
    long before = last();
    message.press("Enter");
    assertThat(page.locator("#append-obstacle")).hasText("Type a message first.");

    for (String text : List.of("first", "second")) {
      page.locator("#key").fill("ключ Р");
      message.fill(text);
      message.press("Enter");
      assertThat(page.locator("#answers li").first())
          .containsText(text.equals("first") ? "201" : "422");
    }
    assertThat(message).hasValue("second");
    assertThat(page.locator("#key")).hasValue("ключ Р");
    assertThat(page.locator("#append-obstacle")).isHidden();
    assertThat(last()).isEqualTo(before + 1);
    assertThat(cluster.api().get("/messages/" + last()).json().text("key")).isEqualTo("ключ Р");
    ignoreErrors(".*422.*");

    page.navigate("about:blank");
    page.navigate(cluster.secondary(0).url().toString());
    assertThat(page.locator("#append-hint")).isVisible();
    message.fill("stays");
    message.press("Enter");
    assertThat(page.locator("#append-obstacle")).containsText("A secondary takes no appends");
    assertThat(message).hasValue("stays");
  }

  @Test
  void anAppendLeavesTheFocusOnALink() {
    Locator link = node("secondary-1").locator("a");
    link.focus();
    long sequence = cluster.api().append("moves the numbers").expect(201).sequence();
    assertThat(node("secondary-1").locator(".last dd")).hasText(String.valueOf(sequence));
    assertThat(link).isFocused();
  }

  /** The character U+202E reverses the text after it. */
  @Test
  void aMessageCannotShowTextBackwards() {
    page.locator("#message").fill("\u202eevil");
    page.locator("#send").click();

    assertThat(cells(awaitAnswer("201")).first()).hasText("\\u202eevil");
  }

  @Test
  void faultsCanBeSwitchedOnForAnyNode() {
    Locator card = faults("secondary-0");
    card.locator("[name=delayMs]").fill("70");
    card.locator("[name=delayMs]").blur();
    awaitFaults("secondary-0", "\"delayMs\":70");
    card.locator("[name=errorRate]").selectOption("0.5");
    card.locator("[name=errorPhase]").selectOption("after");
    awaitFaults("secondary-0", "\"errorRate\":0.5,\"errorPhase\":\"after\"");
    card.locator("[name=drop]").selectOption("0.1");
    card.locator("[name=diskFull]").check();
    awaitFaults("secondary-0", "\"drop\":0.1,\"partitionedFrom\":[],\"diskFull\":true");
    assertThat(card).containsText("in force");
    card.getByText("End faults").click();
    awaitFaults("secondary-0", "\"delayMs\":0,\"errorRate\":0.0");
    assertThat(card.locator("[name=diskFull]")).not().isChecked();

    faults("master-0").locator("[name=partitionedFrom][value=secondary-0]").check();
    assertThat(node("secondary-0")).containsText("does not answer");
    faults("master-0").getByText("End faults").click();
    assertThat(node("secondary-0")).containsText("healthy");
  }

  @Test
  void aRefusedFaultLeavesItsField() {
    page.route(
        "**/faults",
        route -> {
          if (route.request().method().equals("PUT")) {
            route.fulfill(new Route.FulfillOptions().setStatus(403));
          } else {
            route.resume();
          }
        });
    Locator delay = faults("secondary-0").locator("[name=delayMs]");
    delay.fill("70");
    delay.press("Enter");

    assertThat(delay).hasValue("0");
    ignoreErrors(".*403.*");
  }

  private void awaitFaults(String id, String expected) {
    awaitFaults(cluster.secondary(Integer.parseInt(id.substring(id.length() - 1))), expected);
  }

  private static void awaitFaults(TestNode node, String expected) {
    Wait.untilAsserted(
        "the faults of " + node.id(),
        java.time.Duration.ofSeconds(10),
        () -> assertThat(node.api().poll("/faults").body()).contains(expected));
  }

  @Test
  void theCrashAndRestartOfANodeAreShown() {
    cluster.secondary(0).process().kill();
    assertThat(node("secondary-0")).containsText("does not answer");
    assertThat(page.locator("#facts")).containsText("2 of 3 answer");
    assertThat(page.locator("#stuck")).containsText("secondary-0 does not answer");
    assertThat(page.locator("#say")).containsText("secondary-0");

    choose("majority");
    page.locator("#example").click();
    long sequence = awaitAnswer("201");
    assertThat(cells(sequence).nth(1)).hasText("does not answer");

    cluster.secondary(0).start();
    cluster.secondary(0).awaitReady();
    assertThat(node("secondary-0")).containsText("healthy");
    assertThat(cells(sequence).nth(1)).not().hasText("does not answer");
    assertThat(lane("secondary-0")).containsText("durable");
    ignoreErrors(NODE_DOWN.pattern());
  }

  /** Ignores console messages that the browser itself writes for error responses. */
  private static void ignoreErrors(String pattern) {
    assertThat(chromium.newErrors()).allMatch(text -> text.matches("(?s)" + pattern));
  }

  @Test
  void everyPageIsAccessibleAtEverySize() {
    page.locator("#example").click();
    awaitAnswer("201");
    page.locator("#logs [data-open]").first().click();
    assertThat(page.locator(".lane")).hasCount(3);
    assertThat(page.locator(".fault-card:not([disabled])")).hasCount(3);
    Chromium.assertAccessibleAtEverySize(page, "replication");

    Map<String, String> whileEmpty =
        Map.of(
            "streams", "There is no stream yet",
            "workers", "No worker has claimed work",
            "storage", "because no retention is set");
    whileEmpty.forEach(
        (view, text) -> {
          page.locator("[data-view=" + view + "]").click();
          assertThat(page.locator("#view-" + view)).containsText(text);
          Chromium.assertAccessible(page, view + " while empty");
        });
  }

  /**
   * Cuts the active master off, and checks that the page shows both masters and which one leads.
   */
  @Test
  void aSplitBrainIsShownAtEverySize() {
    TestCluster split =
        TestCluster.with(processes)
            .masters(2)
            .faults()
            .setting("REPLOG_QUORUM_APPEND_ENABLED", "false")
            .setting("REPLOG_WRITE_CONCERN_DEFAULT", "majority")
            .make()
            .start();
    TestNode old = split.active();
    TestNode other = split.otherMaster(old);
    Chromium.closeWindow(page);
    page = chromium.open(old.url().resolve("/?present"), 1280, ColorScheme.LIGHT);
    Page lecture = page;
    assertThat(lecture.locator("[data-node=" + other.id() + "]")).containsText("standby");
    assertThat(lecture.locator("#w input:checked")).hasValue("majority");
    String partition = "{\"partitionedFrom\":[\"secondary-0\",\"secondary-1\"]}";
    other.api().put("/faults", partition).expect(200);
    assertThat(lecture.locator("[data-node=" + other.id() + "]")).containsText("cut off");
    other.api().delete("/faults").expect(204);
    assertThat(lecture.locator("[data-node=" + other.id() + "]")).containsText("healthy");
    assertThat(lecture.locator("#quick-node")).hasValue(old.id());
    lecture.locator("#w input[value='1']").check(new Locator.CheckOptions().setForce(true));
    Locator cut = lecture.locator("#quick").getByText("Cut off");
    cut.click();
    assertThat(cut).hasAttribute("aria-pressed", "true");
    old.api().append(Append.of("lost").w(1)).expect(201);
    assertThat(lecture.locator("[data-node=" + old.id() + "]")).containsText("last1");
    String verdict = old.id() + " believes that it leads";
    lecture.locator("#example").click();
    assertThat(lecture.locator("#split")).containsText(verdict);
    assertThat(lecture.locator("#stuck")).containsText(verdict);
    assertThat(lecture.locator("#facts")).containsText("no longer leads");
    assertThat(lecture.locator(".headline")).containsText("lost after the answer 201");
    assertThat(lecture.locator("[data-lane=" + old.id() + "]")).isVisible();
    lecture.setViewportSize(1280, 720);
    assertThat(lecture.evaluate("document.documentElement.scrollHeight")).isEqualTo(720);
    Chromium.assertAccessible(lecture, "present");

    split.awaitActive().api().append(Append.of("kept").w("majority")).expect(201);
    assertThat(lecture.locator("[data-node=" + other.id() + "]")).containsText("last1");
    lecture.locator("#example").click();
    assertThat(lecture.locator("#answers .text").allTextContents())
        .hasSize(2)
        .doesNotHaveDuplicates();
    // the page draws the times of the old master also for an append after the takeover
    assertThat(lecture.locator(".headline")).containsText(Pattern.compile("Entry 3.*lost after"));
    assertThat(lecture.locator("[data-lane=" + old.id() + "]")).isVisible();
    Page look = chromium.open(other.url(), 400, ColorScheme.LIGHT);
    for (int width : List.of(400, 1920)) {
      look.setViewportSize(width, 900);
      assertThat(look.locator("#split")).containsText(verdict);
      assertThat(look.locator("td.differs")).hasText("differs: lost");
      assertThat(look.evaluate("document.documentElement.scrollWidth")).isEqualTo(width);
    }
    Chromium.closeWindow(look);
    assertAllFitsOnAProjector(other);
    assertRejectionIsShownUntilAppendsWork(lecture, old);
    old.process().kill();
    assertThat(lecture.locator("#facts")).hasText("state✕ " + old.id() + " does not answer");
    assertThat(lecture.locator("[data-node=" + old.id() + "]")).containsText("does not answer");
    assertThat(lecture.getByText("not known here")).hasCount(3);
    lecture.locator("[data-node=" + other.id() + "] a").click();
    assertThat(lecture).hasURL(other.url() + "/?present=&w=1");
    assertThat(lecture.locator("#w input:checked")).hasValue("1");
    assertThat(lecture.locator("[data-node=" + old.id() + "]")).containsText("role unknown");
    Chromium.closeWindow(lecture);
    split.nodes().forEach(node -> node.process().kill());
    // the new master does not have every entry that the page requests
    ignoreErrors(".*( of (404|409|50[237])|ERR_(CONNECTION|SOCKET_NOT_CONNECTED|INCOMPLETE)).*");
  }

  /** Checks that the timeline is on the screen while several nodes have faults. */
  private static void assertAllFitsOnAProjector(TestNode master) {
    Page look = chromium.open(master.url().resolve("/?present"), 1280, ColorScheme.LIGHT);
    look.setViewportSize(1280, 720);
    assertThat(look.locator("#quick")).isVisible();
    look.locator("#w input[value='1']").check(new Locator.CheckOptions().setForce(true));
    look.locator("#example").click();
    for (String id : List.of("secondary-0", master.id())) {
      look.locator("#quick-node").selectOption(id);
      for (String fault : List.of("Slow", "Disk full")) {
        look.locator("#quick").getByText(fault).click();
        assertThat(look.locator("#quick").getByText(fault)).hasAttribute("aria-pressed", "true");
      }
    }
    look.locator("#example").click();
    assertThat(look.locator("#answers li").first()).containsText("507");
    assertThat(look.locator("[data-node=secondary-0] .condition")).containsText("disk full");
    assertThat(look.locator(".legend")).isVisible();
    assertThat(look.evaluate("document.documentElement.scrollHeight")).isEqualTo(720);
    Chromium.closeWindow(look);
  }

  private static void assertRejectionIsShownUntilAppendsWork(Page lecture, TestNode old) {
    Locator answers = lecture.locator("#answers li");
    lecture.locator("#quick").getByText("Disk full").click();
    assertThat(lecture.locator("[data-node=" + old.id() + "].bad .injected"))
        .containsText("disk full");
    lecture.locator("#example").click();
    assertThat(answers.first()).containsText("507");
    assertThat(answers.first()).isVisible();
    lecture.locator("#quick").getByText("End faults").click();
    assertThat(answers.first()).isHidden();
  }

  @Test
  void theDashboardWorksWithoutAMouse() {
    page.keyboard().press("Tab");
    assertThat(page.locator(".skip")).isFocused();
    page.keyboard().press("Enter");
    assertThat(page.locator("main")).isFocused();
    Locator message = page.locator("#message");
    for (int i = 0;
        i < 12 && !message.evaluate("e => e === document.activeElement").equals(true);
        i++) {
      page.keyboard().press("Tab");
    }
    assertThat(message).isFocused();
    long before = last();
    page.keyboard().type("by key");
    page.keyboard().press("Enter");
    assertThat(awaitAnswer("201")).isEqualTo(before + 1);
  }

  @Test
  void aSecondaryShowsTheSameClusterAndTakesNoAppends() {
    Page secondaryPage = chromium.open(cluster.secondary(0).url(), 1280, ColorScheme.LIGHT);
    assertThat(secondaryPage.locator("[data-node=secondary-0]")).containsText("you are here");
    assertThat(secondaryPage.locator("[data-node=secondary-1]")).containsText("healthy");
    assertThat(secondaryPage.locator("#send")).isDisabled();
    assertThat(secondaryPage.locator("#append-hint a"))
        .hasAttribute("href", cluster.master().url() + "/");

    page.locator("#message").fill("seen from everywhere");
    page.locator("#send").click();
    long sequence = awaitAnswer("201");
    Locator row = secondaryPage.locator("#logs tr[data-sequence='" + sequence + "'] td");
    for (int column = 0; column < 3; column++) {
      assertThat(row.nth(column)).hasText("seen from everywhere");
    }
    Chromium.closeWindow(secondaryPage);
  }

  @Test
  void theApiPageWorksOffline() {
    Page api = chromium.open(cluster.master().url().resolve("/api"), 1280, ColorScheme.LIGHT);
    assertThat(api.locator(".opblock").first()).isVisible();
    assertThat(api.locator("#operations-log-append")).isVisible();
    api.locator(".info summary").first().click();
    assertThat(api.locator(".info table").first()).isVisible();
    assertThat(api.locator(".info table").first()).containsText("unknown-outcome");
    api.locator("#operations-cluster-cluster .opblock-summary-control").click();
    api.locator("#operations-cluster-cluster .try-out__btn").click();
    api.locator("#operations-cluster-cluster .execute").click();
    assertThat(api.locator(".live-responses-table")).containsText("READ_WRITE");
    Chromium.closeWindow(api);
  }
}
